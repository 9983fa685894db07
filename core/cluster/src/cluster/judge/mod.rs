//! Which properties have a finding in a state or a step, and which assumptions are broken there?
//!
//! A *condition* is the code of a property, of its trigger, or of an assumption. It *finds* something if it returns
//! evidence: of a violation, a witness, a missing goal or a trigger. [`Judge`] calls that code as rarely as it can.
//!
//! Take "at most one leader" for three nodes. Its *reading* of a node is all that it needs of it, as a number: 0 for a
//! follower and 1 for a leader, whatever their terms and logs are.
//!
//! | step | readings afterwards | the condition is |
//! |---|---|---|
//! | node 1 is elected | `[0, 1, 0]` | called, and finds nothing |
//! | node 2 appends an entry | `[0, 1, 0]` | not evaluated: the step is *invisible* |
//! | on another run, node 1 is elected in a later term | `[0, 1, 0]` | answered by the cache |
//! | node 0 is elected too | `[1, 1, 0]` | called, and finds a violation |
//!
//! A condition on the history is cached for each history. One on the *world*, which includes the messages in flight, is
//! called in every state.
//!
//! | file | what |
//! |---|---|
//! | `conditions` | how conditions are numbered, and their caches |
//! | `readings` | the readings of nodes, and the cache keys made of them |
//! | `findings` | the results for states and steps |
//! | `panics` | the calls of the code, and what a panic means |
//! | `symmetry`, `images` | whether conditions ignore the names of nodes: for the full search, and for the reductions |
//! | `unread` | whether a proof may leave facts out of the history |
//! | `vacuity`, `activity` | whether a property that holds had anything to judge |

mod activity;
mod conditions;
mod findings;
mod images;
mod panics;
mod readings;
mod symmetry;
mod unread;
mod vacuity;

use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};

use quorate_system::refusal::Breakdown;
use quorate_system::store::table::Table;
use quorate_system::store::{Chunks, Pages};

pub(crate) use self::activity::Activity;
use self::conditions::Conditions;
pub use self::conditions::handlers_behave;
pub(crate) use self::images::ConditionImages;
use self::unread::UnreadFacts;
pub(crate) use self::vacuity::vacuity;
use super::nodes::NodeGraphs;
use super::orbits::{OrbitTables, Orbits};
use super::rules::{Layout, Rules};
use super::words::Words;
pub use crate::behaviour::HANDLERS_BEHAVE;
use crate::error::BuildError;

/// The conditions of a cluster, and what they have read.
pub(crate) struct Judge {
    words: Words,
    orbit_tables: OrbitTables,
    conditions: Conditions,
    unread: UnreadFacts,
    /// By history. Each costs a panic to compute.
    history_failures: Table<Option<Box<Breakdown>>>,
    /// By node.
    nodes: Vec<NodeReadings>,
    /// Number of conditions that read nodes.
    reading_stride: usize,
    /// Whether the code of any condition has panicked.
    has_panicked: AtomicBool,
    /// The evaluations of a state that no cache has answered. Only those of a dynamic protocol are worth counting.
    evaluation_count: Option<AtomicU64>,
}

/// What the conditions have read of one node.
#[derive(Default)]
struct NodeReadings {
    /// The readings of each state, at `state * reading_stride + reading_ix`. The module `readings` has the encodings of
    /// all three tables.
    readings: Chunks<AtomicU32>,
    /// By state: the number of the list of its readings for the conditions of the search.
    classes: Chunks<AtomicU32>,
    /// By word: the first eight readings, a byte each.
    small_readings: Pages<AtomicU64>,
}

impl Judge {
    /// A judge with empty caches.
    ///
    /// # Errors
    /// If an assumption does not hold initially, or a reduction hides what it reads.
    pub(crate) fn new(words: Words) -> Result<Self, BuildError> {
        let conditions = Conditions::new(words.graphs().behaviour().outline());
        if let Some(name) = conditions.assumption_by_world().filter(|_| words.rules().drops_stale()) {
            let obstacle = format!("assumption `{name}` reads the whole state, messages in flight included");
            return Err(BuildError::StaleMessages { obstacle });
        }

        let judge = Self {
            orbit_tables: OrbitTables::new(words.rules().node_count()),
            nodes: (0..words.rules().node_count()).map(|_| NodeReadings::default()).collect(),
            reading_stride: conditions.reading_count(),
            has_panicked: AtomicBool::new(false),
            evaluation_count: words.graphs().behaviour().is_dynamic().then(AtomicU64::default),
            conditions,
            unread: UnreadFacts::default(),
            history_failures: Table::default(),
            words,
        };

        // From here on, an assumption is evaluated only after a step that changes what it reads. That is an induction,
        // and this is its base.
        if judge.conditions.assume_any()
            && let Some(name) = judge.broken_assumption(&judge.words.initial())
        {
            return Err(BuildError::FalseAssumption { name: name.to_string() });
        }
        Ok(judge)
    }

    pub(crate) fn conditions(&self) -> &Conditions {
        &self.conditions
    }

    pub(crate) fn unread_facts(&self) -> &UnreadFacts {
        &self.unread
    }

    /// The work of the conditions that have run in another process, in steps of the full search.
    pub(crate) fn condition_work(&self) -> u64 {
        self.evaluation_count.as_ref().map_or(0, |count| count.load(Ordering::Relaxed) * self.graphs().call_work())
    }

    /// `None` without the symmetry reduction.
    pub(crate) fn orbits(&self) -> Option<Orbits<'_>> {
        Orbits::of(&self.words, &self.orbit_tables)
    }

    pub(crate) fn words(&self) -> &Words {
        &self.words
    }

    pub(crate) fn graphs(&self) -> &NodeGraphs {
        self.words.graphs()
    }

    pub(crate) fn rules(&self) -> &Rules {
        self.words.rules()
    }

    pub(crate) fn layout(&self) -> &Layout {
        self.rules().layout()
    }

    /// Whether any handler or condition has failed. Until one does, states need not be checked for failures.
    fn some_failed(&self) -> bool {
        self.graphs().some_failed() || self.has_panicked.load(Ordering::Relaxed)
    }

    /// Size of the tables in bytes, with those of the layers below.
    pub(crate) fn bytes(&self) -> usize {
        let of_nodes = self.nodes.iter().map(|it| it.readings.bytes() + it.classes.bytes() + it.small_readings.bytes());
        let below = self.words.bytes() + self.orbits().map_or(0, |orbits| orbits.bytes());
        below + self.conditions.bytes() + of_nodes.sum::<usize>()
    }
}
