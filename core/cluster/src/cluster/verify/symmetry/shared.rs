//! The orbits that have passed, for all reductions of a check.
//!
//! Suppose that the decoupled search has compared "the store gets `EXEC` from the first client" with its 719 images. When
//! the reduced search needs any of these calls, it runs none of them again. Each search numbers values in its own way, so an
//! orbit is stored by content: the arguments of one of its calls are copied into tables that no search uses. A hash only
//! chooses that call, and `Eq` decides whether it is known.
//!
//! An entry counts only for the same exchanges. A search that needs fairness takes only entries that cover it.
//!
//! Entries become visible when a turn ends, so counts do not depend on threads. Each reduction still renames its own
//! values, and verifies its own conditions.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use parking_lot::{Mutex, MutexGuard};
use quorate_system::store::{Interner, grown};
use rustc_hash::FxHashMap;

use super::calls::Call;
use super::names::{Exchange, Name, Named, Names};
use crate::behaviour::Kind;
use crate::cluster::nodes::NodeGraphs;

/// An orbit, in the numbers of [`PassedOrbits`].
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct OrbitKey {
    call: Call,
    exchanges: u32,
}

/// The first turn in which an orbit has passed, and the first in which it has passed with fairness.
struct Passed {
    steps: u32,
    fairness: u32,
}

const NEVER: u32 = u32::MAX;

/// What the verifiers of one check share.
pub struct PassedOrbits {
    graphs: NodeGraphs,
    values: Interner<Named>,
    exchanges: Interner<Vec<[usize; 2]>>,
    passed: Mutex<FxHashMap<OrbitKey, Passed>>,
    turn: AtomicU32,
}

impl PassedOrbits {
    /// Keeps its values in these graphs, which must be of the same instance as those of the searches.
    pub(in crate::cluster) fn new(graphs: NodeGraphs) -> Arc<Self> {
        Arc::new(Self {
            graphs,
            values: Interner::default(),
            exchanges: Interner::default(),
            passed: Mutex::default(),
            turn: AtomicU32::new(0),
        })
    }

    /// Makes the orbits so far visible. No search may run meanwhile, so that their work does not depend on threads.
    pub fn end_turn(&self) {
        self.turn.fetch_add(1, Ordering::Relaxed);
    }

    fn passed(&self) -> MutexGuard<'_, FxHashMap<OrbitKey, Passed>> {
        self.passed.lock()
    }

    fn import(&self, from: &NodeGraphs, value: Named) -> Name {
        self.values.intern(match value {
            Named::State(node, state) => Named::State(node, self.graphs.import_state(from, node.into(), state)),
            Named::Message(node, sent) => Named::Message(node, self.graphs.import_message(from, node.into(), sent)),
            Named::History(history) => Named::History(self.graphs.import_history(from, history)),
            Named::Facts(facts) => Named::Facts(self.graphs.import_value(from, Kind::Facts, facts)),
        })
    }
}

/// The access of one verifier to the [`PassedOrbits`].
pub(super) struct Sharing<'a> {
    orbits: &'a PassedOrbits,
    exchanges: u32,
    /// By name: a hash of the value's content, and the name of its copy.
    hashes: Vec<Option<u32>>,
    copies: Vec<Option<Name>>,
}

impl<'a> Sharing<'a> {
    pub(super) fn new(orbits: &'a PassedOrbits) -> Self {
        Self { orbits, exchanges: orbits.exchanges.intern(Vec::new()), hashes: Vec::new(), copies: Vec::new() }
    }

    /// The access for a verifier with other names.
    pub(super) fn emptied(&self) -> Self {
        Self::new(self.orbits)
    }

    pub(super) fn use_exchanges(&mut self, exchanges: &[Exchange]) {
        self.exchanges = self.orbits.exchanges.intern(exchanges.iter().map(Exchange::pair).collect());
    }

    /// `None` if the calls are of a kind that is not shared.
    pub(super) fn key(&mut self, names: &Names<'_>, orbit: &[Call]) -> Option<OrbitKey> {
        let mut hash = |name| *grown(&mut self.hashes, name as usize, || None).get_or_insert_with(|| names.hash(name));
        let least = orbit.iter().min_by_key(|call| call.translated(&mut hash))?;
        let call = least.translated(|name| {
            let copy = grown(&mut self.copies, name as usize, || None);
            *copy.get_or_insert_with(|| self.orbits.import(names.graphs(), names.value(name)))
        })?;
        Some(OrbitKey { call, exchanges: self.exchanges })
    }

    pub(super) fn has_passed(&self, key: OrbitKey, with_fairness: bool) -> bool {
        let turn = self.orbits.turn.load(Ordering::Relaxed);
        self.orbits.passed().get(&key).is_some_and(|it| turn > if with_fairness { it.fairness } else { it.steps })
    }

    pub(super) fn add(&self, key: OrbitKey, with_fairness: bool) {
        let turn = self.orbits.turn.load(Ordering::Relaxed);
        let mut all = self.orbits.passed();
        let passed = all.entry(key).or_insert(Passed { steps: turn, fairness: NEVER });
        if with_fairness {
            passed.fairness = passed.fairness.min(turn);
        }
    }
}
