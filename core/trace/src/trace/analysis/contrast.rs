//! The contrast: the same schedule on the protocol without its deviations, and where the two runs diverge.

use quorate_search::endless::evidence;
use quorate_search::engine::{self, Path};
use quorate_system::cancel;
use quorate_system::running::quietly;
use quorate_system::system::{
    Action, CALL_TAG, Explain, PropertyKind, PropertySet, Snapshot, Successor, Successors, Value, Word,
};
use rustc_hash::FxHashSet;
use serde::Serialize;
use serde_json::Value as Json;

use crate::trace::format::json;
use crate::trace::record::step_between;
use crate::trace::replay::{Replay, comparable_start, nearest, retake};
use crate::trace::written::Written;
use crate::trace::{Bounds, Contrast, Ending, Part, Step, Trace};

/// How the parts of two runs are compared.
#[derive(Clone, Copy)]
pub(in crate::trace) enum Likeness {
    Exact,
    /// Without the tags of calls. They name places in the code, so they differ between the branches of a deviation.
    Untagged,
}

impl Likeness {
    fn of(self, part: &impl Serialize) -> Json {
        fn untag(json: &mut Json) {
            match json {
                Json::Object(members) => {
                    members.shift_remove(CALL_TAG);
                    members.values_mut().for_each(untag);
                }
                Json::Array(items) => items.iter_mut().for_each(untag),
                _ => {}
            }
        }
        let mut json = json(part);
        if let Self::Untagged = self {
            untag(&mut json);
        }
        json
    }
}

/// Replays `trace` in `system`, the same instance without its deviations, until the runs diverge.
pub fn contrast(system: &dyn Explain, trace: &Trace) -> Contrast {
    divergence(system, trace, &Bounds::NONE).expect("there are no limits")
}

/// Like [`contrast`]. Returns `None` if a limit is reached first, or if quorate refuses the step at which the runs
/// diverge. What the protocol would do there is unknown, and may be the same.
pub fn contrast_within(system: &dyn Explain, trace: &Trace, bounds: &Bounds<'_>) -> Option<Contrast> {
    divergence(system, trace, bounds).filter(|contrast| !is_by_refusal(system, trace, contrast))
}

/// Whether the run of `system` differs because it ends with a refusal.
fn is_by_refusal(system: &dyn Explain, trace: &Trace, contrast: &Contrast) -> bool {
    match contrast {
        Contrast::AtStart => system.initial().iter().any(|state| is_refused(system, state)),
        Contrast::Otherwise { step, .. } => {
            let prefix = Trace { steps: trace.steps[..*step].to_vec(), ..trace.clone() };
            let path = follow(system, &prefix, Likeness::Untagged, &Bounds::NONE, &|_, _| true);
            path.and_then(|mut path| path.states.pop()).is_some_and(|state| is_refused(system, &state))
        }
        Contrast::NotPossible { .. } | Contrast::StillPossible { .. } | Contrast::Never => false,
    }
}

/// Whether a handler was refused on the way to this state.
fn is_refused(system: &dyn Explain, state: &[Word]) -> bool {
    let failures = system.report_internals().failures;
    let mut breakdowns = (0..system.properties().len()).filter_map(|ix| failures.breakdown(None, state, ix));
    failures.has_failed_node(state) && breakdowns.any(|breakdown| breakdown.refusal().is_some())
}

/// Where the runs diverge, for any reason. `None` if a limit is reached first.
fn divergence(system: &dyn Explain, trace: &Trace, bounds: &Bounds<'_>) -> Option<Contrast> {
    let ends = trace.kind == PropertyKind::NoDeadlock || matches!(trace.ending, Some(Ending::Stop { .. }));
    if let Some(action) = ends.then(|| still_possible(system, trace, bounds)).flatten() {
        return Some(Contrast::StillPossible { action });
    }
    part(system, &trace.start, &trace.steps, trace.instance.environment.keeps_delivered(), bounds)
}

/// A step that is enabled only in `system` after the actions of the trace, if the run does not end there.
fn still_possible(system: &dyn Explain, trace: &Trace, bounds: &Bounds<'_>) -> Option<Action> {
    let here = follow(system, trace, Likeness::Exact, bounds, &|_, _| true)?.states.pop()?;
    let property_ix = system.properties().iter().position(|card| card.name == trace.property);
    if property_ix.is_some_and(|ix| matches!(retake(system, trace, ix).0, Replay::Confirmed { .. })) {
        return None;
    }
    let is_new = |action: &Action| match &trace.ending {
        Some(Ending::Stop { possible, .. }) => possible.iter().all(|other| json(other) != json(action)),
        Some(Ending::Loop { .. } | Ending::Trap) | None => true,
    };

    // A deadlock may have idle steps too. Such a step explains nothing if `system` has no work left for it to do.
    let is_done = trace.kind == PropertyKind::NoDeadlock
        && property_ix.is_some_and(|ix| system.findings(&here, PropertySet::EMPTY.with(ix)).is_empty());
    let is_idle = |step: &Successor<'_>| system.internals().idling.is_idle(&here, &step.after(&here));
    let continues = |step: &Successor<'_>| step.is_onward() && !(is_done && is_idle(step));

    let mut successors = Successors::default();
    system.successors(&here, &mut successors);
    let onward = successors.iter().zip(system.actions(&here, successors.len())).filter(|(step, _)| continues(step));
    let actions = onward.map(|(step, action)| {
        // The deadlock itself may still have an idle step, so a step that makes progress says more.
        let is_weak = trace.kind == PropertyKind::NoDeadlock && is_idle(&step);
        (is_weak, action.written())
    });
    actions.filter(|(_, action)| is_new(action)).min().map(|(_, action)| action)
}

/// The path on which another system takes exactly the actions of `trace`, whatever their effects. `fits` gets a number
/// of steps, and accepts the states after that many.
pub(in crate::trace) fn follow(
    system: &dyn Explain,
    trace: &Trace,
    likeness: Likeness,
    bounds: &Bounds<'_>,
    fits: &dyn Fn(usize, &[Word]) -> bool,
) -> Option<Path> {
    let start = initial(system, &trace.start, likeness)?;
    let mut path = Path { states: vec![start], steps: Vec::new(), ending: engine::Ending::Found };
    // By step: the other transitions with its action. A torn save and a power failure may have the same one.
    let mut others: Vec<Vec<(usize, Box<[Word]>)>> = Vec::new();
    let mut dead_ends = FxHashSet::default();
    while let Some(recorded) = trace.steps.get(path.steps.len()) {
        cancel::point();
        if !bounds.allow(system, 0) {
            return None;
        }
        let ix = path.steps.len();
        if others.len() == ix {
            others.push(taking(system, &path.states[ix], &recorded.action, likeness).into_iter().rev().collect());
        }
        match others[ix].pop() {
            Some((index, next)) if fits(ix + 1, &next) && !dead_ends.contains(&(ix + 1, next.clone())) => {
                path.steps.push(index);
                path.states.push(next);
            }
            Some(_) => {}
            None => {
                others.pop();
                path.steps.pop()?;
                dead_ends.insert((ix, path.states.pop()?));
            }
        }
    }
    Some(path)
}

/// The path of the trace's own system. Where several take its actions, it prefers one that ends in the finding.
pub(in crate::trace) fn path_of(system: &dyn Explain, trace: &Trace) -> Option<Path> {
    let path = follow(system, trace, Likeness::Exact, &Bounds::NONE, &|_, _| true)?;
    let property_ix = system.properties().iter().position(|card| card.name == trace.property);
    let is_missed = |ix: &usize| trace.ending.is_none() && evidence(system, &path, *ix).is_err();
    quietly(|| property_ix.filter(is_missed).and_then(|ix| retake(system, trace, ix).1)).or(Some(path))
}

/// The initial state with these nodes and messages. What an observer records is no behaviour of the protocol, so the
/// history only decides between several such states.
fn initial(system: &dyn Explain, start: &Snapshot, likeness: Likeness) -> Option<Box<[Word]>> {
    let unobserved =
        |state: Snapshot| likeness.of(&Snapshot { history: Value::Unit, ..comparable_start(system, state) });
    let wanted = unobserved(start.clone());
    let alike = system.initial().into_iter().filter(|state| unobserved(system.snapshot(state)) == wanted);
    alike.min_by_key(|state| json(&system.snapshot(state).history) != json(&start.history))
}

/// A step without its changes of the history.
fn unobserved(step: &Step) -> Json {
    let mut step = step.clone();
    step.changes.retain(|change| change.part != Part::History);
    Likeness::Untagged.of(&step)
}

/// The transitions out of `here` that are written as `action`, each with its index and its target. `likeness` applies
/// only if none is exactly equal.
fn taking(system: &dyn Explain, here: &[Word], action: &Action, likeness: Likeness) -> Vec<(usize, Box<[Word]>)> {
    let mut successors = Successors::default();
    system.successors(here, &mut successors);
    let alike = |likeness: Likeness, action_of: &dyn Fn(usize) -> Option<Action>| -> Vec<_> {
        let wanted = likeness.of(action);
        let all = successors.iter().enumerate();
        let taken = all.filter(|(index, _)| action_of(*index).is_some_and(|own| likeness.of(&own) == wanted));
        let with_target = taken.map(|(index, successor)| {
            let mut next = Box::from(here);
            successor.apply(&mut next);
            (index, next)
        });
        with_target.collect()
    };
    let actions = system.actions(here, successors.len());
    let current = |index: usize| Some(actions[index].clone());
    let mut taken = alike(Likeness::Exact, &current);
    if taken.is_empty() {
        taken = alike(likeness, &current);
    }
    if taken.is_empty() {
        taken = alike(Likeness::Exact, &|index| system.report_internals().former.former_action(here, index));
    }
    taken
}

/// Like [`contrast`], for any sequence of steps. `keeps_delivered` is whether delivered messages stay in flight.
pub fn contrast_of(system: &dyn Explain, start: &Snapshot, steps: &[Step], keeps_delivered: bool) -> Contrast {
    part(system, start, steps, keeps_delivered, &Bounds::NONE).expect("there are no limits")
}

fn part(
    system: &dyn Explain,
    start: &Snapshot,
    steps: &[Step],
    keeps_delivered: bool,
    bounds: &Bounds<'_>,
) -> Option<Contrast> {
    let Some(mut here) = initial(system, start, Likeness::Untagged) else {
        return Some(Contrast::AtStart);
    };
    // A deviation may only record a fact, such as a commit. That counts if the nodes never behave differently.
    let mut in_history = None;
    for (ix, recorded) in steps.iter().enumerate() {
        if !bounds.allow(system, 0) {
            return None;
        }
        cancel::point();
        let before = system.snapshot(&here);
        let with_effects = |(index, next): (usize, Box<[Word]>)| {
            let action = system.action(&here, index);
            (step_between(action, &before, &system.snapshot(&next), keeps_delivered).written(), next)
        };
        let taken = taking(system, &here, &recorded.action, Likeness::Untagged);
        let mut taken: Vec<_> = taken.into_iter().map(with_effects).collect();
        match taken.iter().position(|(there, _)| unobserved(there) == unobserved(recorded)) {
            Some(same) => {
                let (there, next) = taken.swap_remove(same);
                if in_history.is_none() && Likeness::Untagged.of(&there) != Likeness::Untagged.of(recorded) {
                    in_history = Some(Contrast::Otherwise { step: ix + 1, there });
                }
                here = next;
            }
            None if taken.is_empty() => {
                let mut successors = Successors::default();
                system.successors(&here, &mut successors);
                let possible = system.actions(&here, successors.len());
                let nearest = nearest(&recorded.action, &possible.written()).cloned();
                return Some(Contrast::NotPossible { step: ix + 1, action: recorded.action.clone(), nearest });
            }
            None => return Some(Contrast::Otherwise { step: ix + 1, there: taken.swap_remove(0).0 }),
        }
    }
    Some(in_history.unwrap_or(Contrast::Never))
}
