//! Which steps must stay in their order, because a property or an assumption can see it?
//!
//! A *reading* is what one property reads of one node. A *fact* is what a step adds to the history. The search moves
//! steps of one node ahead of steps of other nodes. That is only sound for a step whose position nothing observes.
//!
//! For example, the step property "a node takes the lock only while no other holds it" reads whether each node holds
//! the lock. If A's release were moved ahead of B's acquisition, a violation would disappear. So the property is
//! *watched*, and neither step is ever moved. A step that only forwards a request changes no reading, and may be moved.
//!
//! `lacks(Guard::…)` is `true` only in a test, which switches that rule off to show that it is needed.

use quorate_system::system::PropertySet;

use super::graphs::{Graphs, SlotStep, StepId};
use super::guards::Guard;

/// The open properties of a round, by what the reduction must preserve for them. A property can be in several sets.
#[derive(Clone, Copy)]
pub(super) struct PropertyNeeds {
    /// The properties whose findings in single states must be preserved: invariants and witnesses, and the liveness
    /// properties, which are violated wherever their code panics.
    pub(super) in_states: PropertySet,
    /// The properties that may be evaluated in made-up states, which no run has.
    pub(super) speculated: PropertySet,
    /// The properties that need every change of their readings in its order: step properties, and those liveness
    /// properties that an earlier round could not decide otherwise.
    pub(super) watched: PropertySet,
    /// The properties that assume fairness and are not watched. A change of their readings may move, but not vanish.
    pub(super) goals: PropertySet,
    /// Whether some property assumes fairness, watched or not. Then no step may be added to a fair run.
    pub(super) has_fairness: bool,
}

impl PropertyNeeds {
    /// Returns whether a step is *unseen*: no assumption and no watched property can tell when it happens.
    ///
    /// - It records no fact, because the history keeps the order of facts.
    /// - It changes no reading of an assumption. So it is never blocked, and does not change which other steps are.
    /// - It changes no reading of a watched property.
    pub(super) fn is_unseen(self, graphs: &Graphs<'_>, step: StepId) -> bool {
        let SlotStep { facts, changes, is_blockable, .. } = graphs.step(step);

        (facts.is_none() || graphs.lacks(Guard::Facts))
            && (!is_blockable || graphs.lacks(Guard::AssumedReadings))
            && (changes.intersection(self.watched).is_empty() || graphs.lacks(Guard::Watched))
    }
}
