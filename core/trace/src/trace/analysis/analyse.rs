//! Adds the point of no return and the contrast to a trace.

use quorate_cluster::cluster::{Entry, Instance};
use quorate_cluster::model::NoOpDelivery;
use quorate_search::engine::Path;
use quorate_system::system::{Explain, Word};

use super::contrast::{Likeness, follow};
use super::no_return::{Effort, no_return_with};
use crate::trace::{Bounds, NoReturn, Trace, contrast_within};

/// The default state limit of the search for a point of no return.
pub const NO_RETURN_STATES_MAX: usize = 200_000;

/// Analyses `trace`, the record of `path` through `system`. Adds the point of no return, searching at most `states_max`
/// states. If the instance has deviations, also adds the contrast with the correct protocol of `entry`. Without
/// an entry, the point of no return covers only the runs of `system`, in which an ignored message may stay in flight.
pub fn analysed(
    trace: Trace,
    system: &dyn Explain,
    path: &Path,
    entry: Option<&dyn Entry>,
    states_max: usize,
) -> Trace {
    analysed_within(trace, system, path, entry, states_max, &Bounds::NONE)
}

/// Like [`analysed`], within `bounds`.
pub fn analysed_within(
    trace: Trace,
    system: &dyn Explain,
    path: &Path,
    entry: Option<&dyn Entry>,
    states_max: usize,
    bounds: &Bounds<'_>,
) -> Trace {
    analyse(trace, system, path, entry, Effort::of_states(states_max), bounds)
}

/// Like [`analysed_within`], for a run that a search has just found in `system`. It costs little more than that search.
pub fn analysed_after_search(
    trace: Trace,
    system: &dyn Explain,
    path: &Path,
    entry: &dyn Entry,
    states_max: usize,
    bounds: &Bounds<'_>,
) -> Trace {
    analyse(trace, system, path, Some(entry), Effort::of_states(states_max).after_search(system), bounds)
}

fn analyse(
    trace: Trace,
    system: &dyn Explain,
    path: &Path,
    entry: Option<&dyn Entry>,
    effort: Effort,
    bounds: &Bounds<'_>,
) -> Trace {
    let no_return = no_return_in_any_run(&trace, system, path, entry, effort, bounds);
    let correct = Instance { deviations: Vec::new(), ..trace.instance.clone() };
    let deviates = correct != trace.instance && bounds.should_continue();
    let correct = entry.filter(|_| deviates).and_then(|entry| entry.build(&correct).ok());
    let contrast = correct.and_then(|correct| contrast_within(&*correct, &trace, bounds));
    Trace { no_return, contrast, ..trace }
}

/// The point of no return. A run may also avoid a violation because a message arrives while it is ignored, or does not
/// arrive again. A system in which messages wait lacks those runs, so the search uses one that consumes them.
fn no_return_in_any_run(
    trace: &Trace,
    system: &dyn Explain,
    path: &Path,
    entry: Option<&dyn Entry>,
    effort: Effort,
    bounds: &Bounds<'_>,
) -> Option<NoReturn> {
    let search = |system: &dyn Explain, path: &Path| {
        let property_ix = system.properties().iter().position(|card| card.name == trace.property)?;
        no_return_with(system, path, property_ix, effort, bounds)
    };
    let Some(entry) = entry.filter(|_| !trace.instance.environment.consumes_no_ops()) else {
        return search(system, path);
    };
    let mut instance = trace.instance.clone();
    instance.environment.no_op = NoOpDelivery::Consume;
    // A model that is not made of actors may refuse the setting, and has no ignored messages.
    let Ok(consuming) = entry.build(&instance) else { return search(system, path) };
    let is_same = |steps: usize, state: &[Word]| {
        let here = system.snapshot(&path.states[steps]);
        let there = consuming.snapshot(state);
        (here.nodes, here.history) == (there.nodes, there.history)
    };
    search(&*consuming, &Path { ending: path.ending, ..follow(&*consuming, trace, Likeness::Exact, bounds, &is_same)? })
}
