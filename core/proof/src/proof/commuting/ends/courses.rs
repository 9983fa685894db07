//! What happens within one edge of a finished round?
//!
//! An edge has one or more *moves*, each an event at one node, and the states between them are not stored. Deadlocks
//! and fairness depend on those states too. So the moves are replayed, and summed up in the *course* of the edge.
//!
//! An *instance* is the unit to which fairness applies: a message, a timer, a restart, or a choice with all its
//! options. A *reading* is what one property reads of one node. For example, an edge begins in a state with a running
//! timer and the messages `a` and `b`:
//!
//! ```text
//! move       effect                                   enabled after it
//! take a     cancels the timer, and sends c           b, c
//! take c     sets the timer, and changes a reading    b, timer
//! ```
//!
//! The timer is enabled at both ends of the edge, but not between the moves. So the edge *keeps* only `b` waiting. It
//! changes the readings of one property, and it is not idle.
//!
//! `lacks(Guard::…)` is `true` only in a test, which switches that rule off to show that it is needed.

use quorate_system::system::{Handling, PropertySet, Word};
use rustc_hash::FxHashMap;

use crate::proof::bits::Bits;
use crate::proof::commuting::graphs::SlotStep;
use crate::proof::commuting::guards::Guard;
use crate::proof::commuting::knowledge::Knowledge;
use crate::proof::commuting::network::SearchState;
use crate::proof::commuting::round::Round;
use crate::proof::commuting::stored::{EdgeIx, StoredGraph};

/// The summary of all moves of one edge.
pub(super) struct Course {
    /// The instances that are enabled in every state of the edge, and that it does not take. They have the names that
    /// the source state uses.
    pub(super) kept: Bits,
    /// The properties for which some move changes a reading, or the history if they read that.
    pub(super) changes: PropertySet,
    /// Whether no move changes the history, or more of its node than timers and choices.
    pub(super) is_idle: bool,
}

/// The courses that have been needed so far.
#[derive(Default)]
pub(super) struct Courses {
    by_edge: FxHashMap<EdgeIx, Course>,
}

impl Courses {
    /// Returns the course of an edge of this round, which is computed the first time.
    pub(super) fn of(&mut self, round: &mut Round<'_, '_>, edge: EdgeIx) -> &Course {
        self.by_edge.entry(edge).or_insert_with(|| trace_course(round.knowledge, &round.stored, edge))
    }
}

/// Takes the moves of an edge again, from its source state, and returns their summary.
///
/// A round never changes an answer that it has used, so the moves lead through the same states as the first time.
fn trace_course(knowledge: &mut Knowledge<'_>, stored: &StoredGraph, edge: EdgeIx) -> Course {
    let history = knowledge.network.graphs.node_count();
    let mut state = SearchState::from(stored.state(stored.edge(edge).from));
    let mut course = Course { kept: enabled_instances(knowledge, &state), changes: PropertySet::EMPTY, is_idle: true };

    for &label in stored.labels(edge) {
        let (next, step) = knowledge.network.follow(&state, label).expect("the answers of a round do not change");
        course.kept = course.kept.intersection(&enabled_instances(knowledge, &next));

        // The move serves its instance, even if that is enabled again at once. Only a duplicate does not: the original
        // message is still owed.
        let graphs = &knowledge.network.graphs;
        let (event, handling) = label;
        if handling != Handling::Duplicate {
            course.kept.remove(graphs.event(event).instance);
        }

        if let Some(step) = step {
            let SlotStep { from, to, changes, .. } = *graphs.step(step);
            let [from, to] = [from, to].map(|slot| graphs.slot(slot));
            course.changes = course.changes.union(changes);
            course.is_idle &= graphs.nodes().is_idle_between(from.node, from.word, to.word);
        }
        if next[history] != state[history] {
            course.changes = course.changes.union(knowledge.conditions.history_readers());
            course.is_idle = false;
        }

        state = next;
    }
    course
}

/// Returns the instances that fairness asks for in a state: those with a move that is no fault, and that no assumption
/// blocks. It looks at all moves of the state, also if the round has expanded it by fewer.
pub(super) fn enabled_instances(knowledge: &mut Knowledge<'_>, state: &[Word]) -> Bits {
    let node_count = knowledge.network.graphs.node_count();
    knowledge.network.graphs.add_work(node_count as u64);

    let mut instances = Bits::default();
    for node in 0..node_count {
        let row = knowledge.network.row(state, node);
        for node_move in row.moves.iter().filter(|node_move| !node_move.is_fault()) {
            if knowledge.allows(state, node_move) || knowledge.network.graphs.lacks(Guard::BlockedInstances) {
                instances.insert(knowledge.network.graphs.event(node_move.event).instance);
            }
        }
    }
    instances
}
