//! What does one property say of one real state, or of one real step?
//!
//! Every kind of property gives an [`Evaluation`]. A finding of safety shows at once. For deadlocks and liveness, the
//! evaluation only has the facts that are needed later, on the whole graph. For "a request leads to the lock", whose
//! *trigger* is that the client waits and whose *goal* is that it holds the lock:
//!
//! ```text
//! state or step          misses   asks   lapses
//! idle                   yes      no
//! waiting                yes      yes
//! holding                no       no
//! waiting -> holding                     no
//! waiting -> idle                        yes: the trigger has ended, and the goal is still due
//! ```

use quorate_system::system::{Explain, PropertyKind, PropertySet, ShowsIn, Word, built_in_ix};

/// What a property says of a state, or of a step.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(in crate::proof::decoupled) struct Evaluation {
    /// The properties that have a finding here: this one, or the built-in one if a witness panics. A liveness property
    /// has one only where its code panics.
    pub(in crate::proof::decoupled) shows: PropertySet,
    /// For a state: whether the goal does not hold. For a deadlock: whether work remains.
    pub(in crate::proof::decoupled) misses: bool,
    /// For a state: whether the property demands its goal from here, as when its trigger holds.
    pub(in crate::proof::decoupled) asks: bool,
    /// For a step: whether it ends the trigger without reaching the goal.
    pub(in crate::proof::decoupled) lapses: bool,
}

impl Evaluation {
    /// Evaluates a property by calls of its conditions. For a state, `before` and `after` are the same. `is_step` says
    /// whether the property reads something different in them.
    pub(super) fn of(
        system: &dyn Explain,
        property_ix: usize,
        [before, after]: &[Box<[Word]>; 2],
        is_step: bool,
    ) -> Self {
        let own = PropertySet::EMPTY.with(property_ix);
        let kind = system.properties()[property_ix].kind;

        match kind.shows_in() {
            // The panic of a witness is a finding of the built-in property, which is the last one.
            ShowsIn::State if kind.is_witness() => {
                Self::showing(system.findings(before, own.with(built_in_ix(system.properties()))))
            }
            ShowsIn::State => Self::showing(system.findings(before, own)),
            ShowsIn::Step => Self::showing(system.step_findings(before, after, own)),
            ShowsIn::Deadlock | ShowsIn::Graph if is_step => {
                let from = Self::of_goal(system, property_ix, before);
                let to = Self::of_goal(system, property_ix, after);
                Self { lapses: from.is_waiting() && to.misses && !to.asks, ..Self::default() }
            }
            ShowsIn::Deadlock | ShowsIn::Graph => Self::of_goal(system, property_ix, before),
        }
    }

    /// The evaluation of a safety property or a witness, which has nothing but findings.
    fn showing(shows: PropertySet) -> Self {
        Self { shows, ..Self::default() }
    }

    /// Evaluates the goal and the trigger of a deadlock or liveness property in one state. For these kinds, the system
    /// calls a state without the goal a finding. A kind without a trigger demands its goal wherever it is missed.
    fn of_goal(system: &dyn Explain, property_ix: usize, state: &[Word]) -> Self {
        let own = PropertySet::EMPTY.with(property_ix);
        let kind = system.properties()[property_ix].kind;

        let misses = !system.findings(state, own).is_empty();
        let asks = match kind {
            PropertyKind::LeadsTo => !system.internals().conditions.asks(state, own).is_empty(),
            PropertyKind::AlwaysPossible => !system.internals().conditions.is_exempt(state, property_ix),
            _ => misses,
        };

        // The condition of a deadlock counts only in a deadlock, and so does its panic.
        let panics = kind != PropertyKind::NoDeadlock && system.internals().conditions.panics(state, property_ix);
        let shows = if panics { own } else { PropertySet::EMPTY };

        Self { shows, misses, asks, lapses: false }
    }

    /// Whether the property demands its goal in this state, and the state lacks it. A counterexample to liveness has
    /// such a state.
    pub(in crate::proof::decoupled) fn is_waiting(self) -> bool {
        self.misses && self.asks
    }

    /// Whether this evaluation, which comes from calls, is the one that the decision diagrams of the property predict.
    ///
    /// `results` says for each diagram whether it has evidence: a finding, a missed goal, or a trigger that holds. The
    /// first one is for the condition itself. For liveness, the first half is for the state before a step and the
    /// second for the state after it, each with the goal and then the trigger, if there is one.
    pub(super) fn agrees_with(self, results: &[bool], property_ix: usize, kind: PropertyKind, is_step: bool) -> bool {
        match kind.shows_in() {
            ShowsIn::State | ShowsIn::Step => self.shows.contains(property_ix) == results[0],
            ShowsIn::Deadlock => is_step || self.misses == results[0],
            ShowsIn::Graph => {
                let (before, after) = results.split_at(results.len() / 2);
                if is_step {
                    self.lapses == (predicts_waiting(before) && after[0] && !predicts_waiting(after))
                } else {
                    // A diagram knows no result where its condition panics. So a panic contradicts any result.
                    self.shows.is_empty() && self.misses == before[0] && self.is_waiting() == predicts_waiting(before)
                }
            }
        }
    }
}

/// Whether the diagrams of one state predict [`Evaluation::is_waiting`]: that of the goal has evidence, and so does
/// that of the trigger if there is one.
fn predicts_waiting(results: &[bool]) -> bool {
    !results.contains(&false)
}
