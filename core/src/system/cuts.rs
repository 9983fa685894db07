//! Runs that a bound has cut, and what that leaves undecided.
//!
//! A step beyond a bound is [ruled out](Successors::rule_out): it is enabled, and has no transition. No search counts a
//! run that needs it as a counterexample. So "nothing was found" is not yet "holds", and this file has the difference.

use rustc_hash::FxHashSet;

use super::{PropertyKind, PropertySet, Successors, TransitionSystem, Word};
use crate::traversal::{Ended, Order, Traversal};

type State = Box<[Word]>;

/// Whether a cut leaves a property undecided for which a search has found nothing.
///
/// | kind | is undecided if |
/// |---|---|
/// | `eventually`, `leads-to` | a run is cut while it waits for the goal |
/// | `eventually-always` | a run is cut in a state that misses the goal |
/// | `always-possible` | only a step that is cut can lead from some state to the goal |
/// | `no-deadlock` | only a step that is cut can lead on from a state in which work remains |
///
/// Everything else holds up to the bound. `may_continue` gets the number of states so far. If it ends the search, the
/// property is undecided.
pub(crate) fn is_cut_before_goal(
    system: &dyn TransitionSystem,
    property_ix: usize,
    may_continue: &dyn Fn(usize) -> bool,
) -> bool {
    let kind = system.properties()[property_ix].kind;
    if matches!(kind, PropertyKind::Always | PropertyKind::AlwaysStep | PropertyKind::Sometimes) {
        return false;
    }
    let own = PropertySet::EMPTY.with(property_ix);
    let mut exits = Exits { system, own, kind, may_continue, known: FxHashSet::default() };
    // Each state comes with whether a request was waiting before it. Depth first, because bounds are far from the start.
    let starts = system.initial().into_iter().map(|state| (state, false));
    let mut successors = Successors::default();
    let ended = Traversal::new(starts, Order::DepthFirst).search(may_continue, |(state, was_asked), graph| {
        let is_missing = || !system.findings(state, own).is_empty();
        if kind == PropertyKind::Eventually && !is_missing() {
            return None;
        }
        let is_asked =
            kind == PropertyKind::LeadsTo && is_missing() && (*was_asked || !system.asks(state, own).is_empty());
        system.successors(state, &mut successors);
        let is_open = match kind {
            PropertyKind::NoDeadlock => successors.escapes() && !exits.exists_from(state),
            PropertyKind::AlwaysPossible => successors.may_escape() && !exits.exists_from(state),
            PropertyKind::LeadsTo => successors.has_cut() && is_asked,
            _ => successors.has_cut() && is_missing(),
        };
        for (index, step) in successors.iter().enumerate() {
            graph.add(index, (step.after(state), is_asked));
        }
        is_open.then_some(())
    });
    ended != Ended::Exhausted
}

/// Finds ways out of a deadlock or a trap that stay within the bounds.
struct Exits<'a> {
    system: &'a dyn TransitionSystem,
    own: PropertySet,
    kind: PropertyKind,
    may_continue: &'a dyn Fn(usize) -> bool,
    /// States that have one.
    known: FxHashSet<State>,
}

impl Exits<'_> {
    fn exists_from(&mut self, start: &[Word]) -> bool {
        let is_of_deadlocks = self.kind == PropertyKind::NoDeadlock;
        let mut successors = Successors::default();
        let ended =
            Traversal::new([State::from(start)], Order::DepthFirst).search(self.may_continue, |state, graph| {
                if self.known.contains(state)
                    || is_of_deadlocks && **state != *start && !self.system.is_idle(start, state)
                    || self.system.findings(state, self.own).is_empty()
                {
                    self.known.insert(start.into());
                    return Some(());
                }
                self.system.successors(state, &mut successors);
                for (index, step) in successors.ways_on().filter(|(_, step)| !is_of_deadlocks || step.is_onward()) {
                    graph.add(index, step.after(state));
                }
                None
            });
        ended == Ended::Found(())
    }
}
