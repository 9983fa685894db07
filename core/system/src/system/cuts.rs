//! Does a bound of the model leave a property undecided?
//!
//! A step beyond a bound is *cut*: it is enabled, but has no transition (see [`Successors::rule_out`]). No search
//! counts a run that needs such a step as a counterexample. So "nothing was found" is not yet "holds".
//!
//! # Example
//!
//! A counter starts at 0, each step adds 1, and a bound allows values up to 2:
//!
//! ```text
//! 0 ---> 1 ---> 2 - - -> (3 is cut)
//! ```
//!
//! A search finds no counterexample to "eventually the counter is 2", and none to "eventually it is 5". The first
//! holds, because the run reaches its goal before the cut. The second is undecided: the run is cut while it still
//! waits.
//!
//! # Rules
//!
//! A state *misses the goal* if the property has a [finding](TransitionSystem::findings) in it. For `no-deadlock`, that
//! means that work remains.
//!
//! | kind | is undecided if |
//! |---|---|
//! | `eventually`, `leads-to` | a run is cut while it waits for the goal |
//! | `eventually-always` | a run is cut in a state that misses the goal |
//! | `always-possible` | only a step that is cut can lead from some state to the goal |
//! | `no-deadlock` | only a step that is cut can lead on from a state in which work remains |
//!
//! The other kinds are about single states and steps. They hold up to the bound.

use rustc_hash::FxHashSet;

use super::{PropertyKind, PropertySet, Successors, TransitionSystem, Word};
use crate::traversal::{Ended, Order, Traversal};

type State = Box<[Word]>;

/// Whether a cut leaves a property undecided for which a search has found nothing.
///
/// It visits the reachable states again, and looks for one that meets the rule for the property's kind. `may_continue`
/// gets the number of states so far. If it ends the search, such a state may still exist, so the result is `true`.
pub fn is_cut_before_goal(
    system: &dyn TransitionSystem,
    property_ix: usize,
    may_continue: &dyn Fn(usize) -> bool,
) -> bool {
    let kind = system.properties()[property_ix].kind;
    if matches!(kind, PropertyKind::Always | PropertyKind::AlwaysStep | PropertyKind::Sometimes) {
        return false;
    }

    let property = PropertySet::EMPTY.with(property_ix);
    let mut search = CutSearch { system, property, kind, may_continue, states_with_exit: FxHashSet::default() };
    let mut successors = Successors::default();
    let starts = system.initial().into_iter().map(|state| Arrival { state, was_waiting: false });

    // Depth first, because bounds are far from the start.
    let ended = Traversal::new(starts, Order::DepthFirst)
        .search(may_continue, |arrival, traversal| search.visit(arrival, &mut successors, traversal).then_some(()));
    ended != Ended::Exhausted
}

/// A state, with what the search must know about the run that has led to it.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Arrival {
    state: State,
    /// Whether a request of a `leads-to` property was waiting in the state before. Always `false` for other kinds.
    was_waiting: bool,
}

/// The search for a cut that matters to one property.
struct CutSearch<'a> {
    system: &'a dyn TransitionSystem,
    /// A set of that one property.
    property: PropertySet,
    kind: PropertyKind,
    may_continue: &'a dyn Fn(usize) -> bool,
    /// The states for which [`has_exit`](Self::has_exit) has returned `true`.
    states_with_exit: FxHashSet<State>,
}

impl CutSearch<'_> {
    /// Adds the successors of a state to `traversal`. Returns whether a cut in that state leaves the property
    /// undecided.
    fn visit(&mut self, arrival: &Arrival, successors: &mut Successors, traversal: &mut Traversal<Arrival>) -> bool {
        let state = &arrival.state;

        // A run that has reached the goal once satisfies `eventually`, however it continues.
        if self.kind == PropertyKind::Eventually && !self.misses_goal(state) {
            return false;
        }

        let is_waiting = self.kind == PropertyKind::LeadsTo && self.is_request_waiting(arrival);
        self.system.successors(state, successors);
        let is_undecided = match self.kind {
            // The search has taken the cut step as a way out of a deadlock or a trap. That is justified only if there
            // is also one within the bounds.
            PropertyKind::NoDeadlock => successors.escapes() && !self.has_exit(state),
            PropertyKind::AlwaysPossible => successors.may_escape() && !self.has_exit(state),
            // These are claims about every run, so any cut step counts, even a fault.
            PropertyKind::LeadsTo => successors.has_cut() && is_waiting,
            _ => successors.has_cut() && self.misses_goal(state),
        };

        for (index, step) in successors.iter().enumerate() {
            traversal.add(index, Arrival { state: step.after(state), was_waiting: is_waiting });
        }
        is_undecided
    }

    fn misses_goal(&self, state: &[Word]) -> bool {
        !self.system.findings(state, self.property).is_empty()
    }

    /// Whether the trigger of a `leads-to` property has held, here or earlier in the run, and the goal has not held
    /// since.
    fn is_request_waiting(&self, Arrival { state, was_waiting }: &Arrival) -> bool {
        self.misses_goal(state)
            && (*was_waiting || !self.system.internals().conditions.asks(state, self.property).is_empty())
    }

    /// Whether steps within the bounds lead from `start` to an [exit](Self::is_exit), so that it is no deadlock or trap
    /// even without the cut steps. Returns `false` if the limit ends the search first, which leaves the property
    /// undecided.
    ///
    /// It follows no fault and no optional step, because a run cannot rely on those. For `always-possible` it does
    /// follow the [voluntary](Successors::mark_voluntary) ones.
    fn has_exit(&mut self, start: &[Word]) -> bool {
        let follows_voluntary = self.kind != PropertyKind::NoDeadlock;
        let mut successors = Successors::default();
        let mut traversal = Traversal::new([State::from(start)], Order::DepthFirst);
        let ended = traversal.search(self.may_continue, |state, traversal| {
            if self.is_exit(start, state) {
                return Some(());
            }

            self.system.successors(state, &mut successors);
            for (index, step) in successors.ways_on().filter(|(_, step)| follows_voluntary || step.is_onward()) {
                traversal.add(index, step.after(state));
            }
            None
        });

        let has_exit = ended == Ended::Found(());
        if has_exit {
            self.states_with_exit.insert(start.into());
        }
        has_exit
    }

    /// Whether reaching `state` shows that `start` is no deadlock or trap. It does if `state` is known to be none, or
    /// meets the goal. A deadlock is also refuted by any progress, that is by a change which is not
    /// [idle](IdleSteps::is_idle).
    fn is_exit(&self, start: &[Word], state: &[Word]) -> bool {
        self.states_with_exit.contains(state)
            || (self.kind == PropertyKind::NoDeadlock
                && state != start
                && !self.system.internals().idling.is_idle(start, state))
            || !self.misses_goal(state)
    }
}
