//! The cluster's tables and its constructor.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use hashbrown::{HashMap, HashSet};
use rustc_hash::FxBuildHasher;

use super::conditions::Conditions;
use super::faults::{Layout, Targets};
use super::inbox::InboxRules;
use super::log::Log;
use super::measures::Measures;
use super::node::Lists;
use super::quotient::Quotient;
use super::split::Splits;
use super::stale::Stale;
use super::tables::NodeTables;
use crate::behaviour::{Behaviour, Input, MemberInfo, Reaction};
use crate::model::{Environment, NetworkKind, Reductions};
use crate::running;
use crate::store::Interner;
use crate::store::memo::PairMemo;
use crate::system::{Observation, TransitionSystem};

/// Below this number of states, all steps are cached.
const ALWAYS_CACHE_STATES: u64 = 1 << 15;

/// By node, actor state and input.
type Reactions = HashMap<(usize, u32, Input), Reaction, FxBuildHasher>;

/// By node: messages by their numbers in the behaviour.
pub(super) type Messages = Vec<HashSet<u32, FxBuildHasher>>;

/// The transition system of any protocol in an environment. [The module documentation](super) defines the rules.
///
/// It accesses the protocol only through the numbers of its [`Behaviour`].
pub struct AnyCluster {
    pub(super) behaviour: Arc<dyn Behaviour>,
    pub(super) environment: Environment,
    pub(super) rules: InboxRules,
    pub(super) targets: Targets,
    pub(super) splits: Splits,
    pub(super) layout: Layout,
    /// By node.
    pub(super) nodes: Vec<NodeTables>,
    pub(super) lists: Lists,
    /// Histories and facts by their numbers in the behaviour.
    pub(super) histories: Interner<u32>,
    pub(super) facts: Interner<u32>,
    /// (history, facts) -> history.
    pub(super) recorded: PairMemo,
    pub(super) conditions: Conditions,
    pub(super) measures: Measures,
    /// Whether any handler has failed.
    failed: AtomicBool,
    /// Whether some node is a [real one](crate::machine), once that is known.
    pub(super) real_nodes: OnceLock<bool>,
    /// What the comparison of twins has shown, once it has passed.
    pub(super) observation: OnceLock<Observation>,
    /// What handlers did during the search, if there are real nodes. It saves rebuilding them for the test of twins.
    real_reactions: Mutex<Reactions>,
    /// The key under which running handlers are registered.
    pub(super) running_key: u16,
    /// Number of calls of handlers.
    pub(super) calls: AtomicU64,
    pub(super) log: Log,
    /// In the [second search](super::missed): the messages that follow the rules of `no_op = "consume"`.
    pub(super) tracked: Option<Messages>,
    /// Present under the stale-message reduction.
    pub(super) stale: Option<Stale>,
    /// Present under the symmetry reduction.
    pub(super) quotient: Option<Quotient>,
}

impl std::fmt::Debug for AnyCluster {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("AnyCluster").field("environment", &self.environment).finish_non_exhaustive()
    }
}

impl AnyCluster {
    /// The cluster of a protocol in `environment`.
    ///
    /// # Errors
    /// If a fault targets an unknown role, faults conflict, an assumption does not hold initially, or a reduction does
    /// not apply.
    pub(super) fn new(
        behaviour: Arc<dyn Behaviour>,
        environment: &Environment,
        reductions: Reductions,
        tracked: Option<Messages>,
    ) -> Result<Self, String> {
        let outline = behaviour.outline();
        let node_count = outline.members.len();
        let conditions = Conditions::new(outline);
        let targets = Targets::new(outline, environment)?;
        let layout = Layout::new(node_count, environment);
        let stale = match reductions.stale_messages {
            true if outline.reductions.stale_messages => Some(Stale::new(environment, node_count)?),
            true => return Err("this protocol does not support `stale-messages`".to_owned()),
            false => None,
        };
        let quotient = match reductions.symmetry {
            true if outline.reductions.symmetry => Some(Quotient::new(outline, layout.word_count())?),
            true => return Err("this protocol does not support `symmetry`".to_owned()),
            false => None,
        };
        let cluster = Self {
            rules: InboxRules::new(environment, tracked.is_some())?,
            tracked,
            splits: Splits::shaped(&targets.cut_off, &environment.partitions, &environment.fault_options())?,
            targets,
            layout,
            nodes: (0..node_count).map(|_| NodeTables::new(conditions.reading_count())).collect(),
            lists: Lists::new(),
            histories: Interner::default(),
            facts: Interner::default(),
            recorded: PairMemo::default(),
            failed: AtomicBool::new(false),
            real_nodes: OnceLock::new(),
            observation: OnceLock::new(),
            real_reactions: Mutex::default(),
            running_key: running::key(outline.protocol),
            calls: AtomicU64::new(0),
            log: Log::default(),
            stale,
            quotient,
            conditions,
            measures: Measures::new(&outline.observables, node_count),
            environment: environment.clone(),
            behaviour,
        };
        if let (Some(name), Some(_)) = (cluster.conditions.assumption_by_world(), &cluster.stale) {
            return Err(format!(
                "`stale-messages` cannot be used here: assumption `{name}` reads the whole state, messages in flight included"
            ));
        }
        let broken = || cluster.initial().iter().find_map(|state| cluster.broken_assumption(state));
        match cluster.conditions.assume_any().then(broken).flatten() {
            Some(name) => Err(format!("assumption `{name}` does not hold at the start")),
            None => Ok(cluster),
        }
    }

    pub(super) fn real_reactions(&self) -> MutexGuard<'_, Reactions> {
        self.real_reactions.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Size of the table of reactions in bytes, excluding their commands.
    pub(super) fn real_reaction_bytes(&self) -> usize {
        self.real_reactions().allocation_size()
    }

    pub(super) fn members(&self) -> &[MemberInfo] {
        &self.behaviour.outline().members
    }

    /// The name of a node.
    pub(super) fn name(&self, node: usize) -> &str {
        &self.members()[node].name
    }

    /// Whether any handler has failed. Until one does, states need not be checked for failures.
    pub(super) fn some_failed(&self) -> bool {
        self.failed.load(Ordering::Relaxed)
    }

    pub(super) fn note_failed(&self, failed: bool) {
        if failed {
            self.failed.store(true, Ordering::Relaxed);
        }
    }

    /// Whether the declared symmetry has turned out to be wrong.
    pub(super) fn is_asymmetric(&self) -> bool {
        self.quotient.as_ref().is_some_and(|quotient| quotient.asymmetry.get().is_some())
    }

    /// Whether messages keep their order on a channel.
    pub(super) fn has_channels(&self) -> bool {
        self.environment.network == NetworkKind::Fifo
    }

    /// Decides for each node whether to cache its steps. Reductions and real nodes always cache, because they need
    /// every step again after the search.
    pub(super) fn update_caching(&self, distinct: u64) {
        if self.stale.is_some() || self.quotient.is_some() || self.has_real_nodes() {
            return;
        }
        for tables in &self.nodes {
            tables.remember(distinct < ALWAYS_CACHE_STATES || tables.words.len() as u64 * 2 < distinct);
        }
    }
}
