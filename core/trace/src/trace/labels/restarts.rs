//! Which timers never fire in a run without an end, because an event starts them again and again?
//!
//! A worker sets the timer `work` whenever it gets `go`, and a duplicating network delivers `go` forever. That run is fair,
//! although the timer never fires. The copies change nothing else, so they are no steps, and the run would not show
//! why it fails. The event may also be a step of the run's loop, such as a heartbeat.

use quorate_search::engine::Path;
use quorate_system::system::{Action, Explain, InFlight, Labeller, Snapshot, Successors, Value, Word};
use rustc_hash::FxHashSet;

use crate::trace::Written;

/// A timer that stays set forever, and never fires.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::trace) struct RestartedTimer {
    pub(in crate::trace) node: String,
    pub(in crate::trace) timer: Value,
    /// The event that starts it again.
    pub(in crate::trace) by: Action,
}

/// The restarted timers of a run that repeats its states from the index `first` on, each with one event.
pub(super) fn restarted_timers(system: &dyn Explain, path: &Path, first: usize) -> Vec<RestartedTimer> {
    let Some(labeller) = system.report_internals().notes.labeller() else { return Vec::new() };
    let states = &path.states[first..];
    let steps = Vec::from_iter(states.iter().zip(&path.steps[first..]).map(|(state, ix)| system.action(state, *ix)));

    // An event that is no step counts only where fairness has excused a timer for it.
    let mut events = Vec::from_iter(steps.iter().cloned().zip(states));
    let mut always_set = set_timers(system.snapshot(&states[0]));
    for state in states {
        let snapshot = system.snapshot(state);

        // The system learns from the steps which timers its handlers restart.
        system.successors(state, &mut Successors::default());
        if !system.internals().timers.timer_claims(state).postponed.is_empty() {
            events.extend(silent_events(&*labeller, state, &snapshot).map(|event| (event, state)));
        }

        let set_here = set_timers(snapshot);
        always_set.retain(|timer| set_here.contains(timer));
    }

    let taken = FxHashSet::from_iter(&steps);
    let mut restarted: Vec<RestartedTimer> = Vec::new();
    for (by, state) in events {
        let Some(node) = by.place() else { continue };
        for timer in labeller.timers_set(&by, state) {
            let firing = Action::Timeout { node: node.to_owned(), timer: timer.clone() };
            let is_starved = by != firing && !taken.contains(&firing) && always_set.contains(&firing);
            let timer = timer.written();
            if is_starved && !restarted.iter().any(|known| known.node == node && known.timer == timer) {
                restarted.push(RestartedTimer { node: node.to_owned(), timer, by: by.clone().written() });
            }
        }
    }

    // A timer that fires without being a step is not starved.
    let causes = Vec::from_iter(restarted.iter().map(|it| it.by.clone()));
    restarted.retain(|it| !causes.contains(&Action::Timeout { node: it.node.clone(), timer: it.timer.clone() }));
    restarted
}

/// The deliveries and timeouts of a state that leave their node's state as it is.
fn silent_events(labeller: &dyn Labeller, state: &[Word], snapshot: &Snapshot) -> impl Iterator<Item = Action> {
    let messages = snapshot.network.iter().cloned();
    let deliveries = messages.map(|InFlight { from, to, message }| Action::Deliver { from, to, message });
    let timeouts = snapshot.nodes.iter().flat_map(|node| {
        node.timers.iter().map(|timer| Action::Timeout { node: node.name.clone(), timer: timer.clone() })
    });

    deliveries.chain(timeouts).filter(move |event| labeller.keeps_state(event, state))
}

/// The timeout of each timer that is set.
fn set_timers(snapshot: Snapshot) -> FxHashSet<Action> {
    let mut timeouts = FxHashSet::default();
    for node in snapshot.nodes {
        timeouts.extend(node.timers.into_iter().map(|timer| Action::Timeout { node: node.name.clone(), timer }));
    }
    timeouts
}
