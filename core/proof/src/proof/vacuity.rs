//! Does a real run put a proved property to the test?
//!
//! The report says "not tested" if a goal was never false, or a trigger never true. The system concludes that from the
//! states in which it was asked, and a reduction also has states of no real run.
//!
//! # Example
//!
//! A client sends `Hello` and then `Data` on a FIFO network. The property says that an error leads to a retry, and only
//! `Data` before `Hello` causes an error. The reduced search has that order, so the property would look tested.
//!
//! So a proof counts only if the property is vacuous even in the reduction, or a random walk of the real system tests it.

use quorate_search::engine::StopReason;
use quorate_system::rng::WalkRng;
use quorate_system::system::{EventSystem, PropertyKind, PropertySet, Successors, TransitionSystem, Word};
use rustc_hash::FxHashSet;

use crate::proof::Ledger;

const WALKS_MAX: u64 = 1 << 10;
const WALK_STEPS_MAX: usize = 1 << 7;
/// After so many walks in a row without a new state, the system has probably no further one.
const FRUITLESS_WALKS_MAX: u32 = 32;
/// The work of listing one successor, in steps of the full search. Few of them are cached.
const SUCCESSOR_WORK: u64 = 8;

/// Returns those of the proved properties that the reduction has tested, and no walk does.
///
/// # Errors
/// At a limit.
pub(super) fn tested_only_in_proof(
    ledger: &mut Ledger<'_>,
    events: &dyn EventSystem,
    proved: PropertySet,
) -> Result<PropertySet, StopReason> {
    let system = ledger.system();
    let mut walks = TestWalks {
        system,
        events,
        start: system.initial().remove(0),
        seen: FxHashSet::default(),
        untested: proved.filter(|ix| system.internals().conditions.vacuity(ix).is_none()),
    };

    let mut fruitless_count = 0;
    for number in 0..WALKS_MAX {
        if walks.untested.is_empty() || fruitless_count == FRUITLESS_WALKS_MAX {
            break;
        }
        let seen_count = walks.seen.len();
        walks.take(ledger, WalkRng::of(0, number))?;
        fruitless_count = if walks.seen.len() > seen_count { 0 } else { fruitless_count + 1 };
    }
    Ok(walks.untested)
}

/// Random walks of the real system.
struct TestWalks<'w> {
    system: &'w dyn TransitionSystem,
    events: &'w dyn EventSystem,
    start: Box<[Word]>,
    seen: FxHashSet<Box<[Word]>>,
    /// The properties that no state so far has tested.
    untested: PropertySet,
}

impl TestWalks<'_> {
    /// Takes one walk from the start.
    fn take(&mut self, ledger: &mut Ledger<'_>, mut rng: WalkRng) -> Result<(), StopReason> {
        let mut state = self.start.clone();
        let mut successors = Successors::default();

        for _ in 0..WALK_STEPS_MAX {
            if self.seen.insert(state.clone()) {
                self.untested = self.untested.filter(|ix| !self.tests(&state, ix));
            }

            self.system.successors(&state, &mut successors);
            ledger.spend(successors.len() as u64 * SUCCESSOR_WORK, 0, || self.seen.len() * size_of_val(&*state))?;
            if self.untested.is_empty() || successors.is_empty() {
                break;
            }
            successors.iter().nth(rng.below(successors.len())).expect("the index is in range").apply(&mut state);
        }
        Ok(())
    }

    /// Returns whether a state keeps a property from being vacuous: it waits for its goal there. For a deadlock property
    /// it is enough that what it reads has changed.
    fn tests(&self, state: &[Word], property_ix: usize) -> bool {
        let is_missed = !self.system.findings(state, PropertySet::EMPTY.with(property_ix)).is_empty();

        if self.system.properties()[property_ix].kind == PropertyKind::NoDeadlock {
            is_missed || self.readings(state, property_ix) != self.readings(&self.start, property_ix)
        } else {
            is_missed && !self.system.internals().conditions.is_exempt(state, property_ix)
        }
    }

    /// Returns what a property reads of each node of a real state, and of its history.
    fn readings(&self, state: &[Word], property_ix: usize) -> Vec<[u32; 2]> {
        let node_count = self.events.node_count();
        let of_nodes = (0..node_count).map(|node| self.events.readings(property_ix, node, state[node]));
        of_nodes.chain([self.events.history_readings(property_ix, state[node_count])]).collect()
    }
}
