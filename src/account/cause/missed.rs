//! Which messages does a run miss that never reaches its goal?
//!
//! The coordinator of two-phase commit crashes, and a participant stays prepared forever. A model in Rust does not say what
//! that participant waits for. So the run is [replayed](super::rerun) without its faults, and continued until it reaches
//! the goal. In that run the participant gets `Commit`, which is a *missed* message.

use std::collections::{BTreeMap, BTreeSet};

use quorate_core::system::{Action, Explain, InFlight, StepKind};
use quorate_core::trace::{Labels, Trace};

use super::rerun::{Move, Rerun, ask, delivery, message_of};

/// The most steps that continue the run.
const ADDED_STEPS_MAX: usize = 100;

/// The messages that arrive only in a run without the faults, in their order. Empty unless that run reaches the goal.
pub(crate) fn missed_messages(system: &dyn Explain, trace: &Trace, labels: &Labels) -> Vec<InFlight> {
    let is_fault = Vec::from_iter(trace.steps.iter().enumerate().map(|(ix, step)| labels.is_fault(ix, &step.action)));
    if !is_fault.contains(&true) || labels.has_own_faults() {
        return Vec::new();
    }

    let missed = ask(system, trace, |mut rerun| {
        let taken = faultless_run(&mut rerun, &is_fault)?;
        let own = BTreeSet::from_iter(&rerun.actions);
        let added = taken.iter().filter(|action| action.kind() == StepKind::Deliver && !own.contains(action));
        Some(added.filter_map(message_of).collect())
    });
    missed.unwrap_or_default()
}

/// The actions of a run without faults that reaches the goal.
fn faultless_run(rerun: &mut Rerun<'_>, is_fault: &[bool]) -> Option<Vec<Action>> {
    let mut state = rerun.path.states[0].clone();
    let mut taken = Vec::new();

    for (action, is_fault) in rerun.actions.clone().into_iter().zip(is_fault) {
        let Some(wanted) = (if *is_fault { without_fault(action) } else { Some(action) }) else { continue };
        let moves = rerun.moves(&state)?;
        if let Some(step) = rerun.counterpart(&moves, &wanted) {
            state = step.after.clone();
            taken.push(step.action.clone());
        }
    }

    let faults = rerun.actions.iter().zip(is_fault).filter(|(_, is_fault)| **is_fault);
    let hit = Vec::from_iter(faults.filter_map(|(action, _)| action.place()).map(str::to_owned));
    // By action: when it was last taken.
    let mut turns = BTreeMap::new();
    for turn in 0..ADDED_STEPS_MAX {
        if !rerun.is_bad(&state) {
            return Some(taken);
        }

        let moves = rerun.moves(&state)?;
        let step = next_step(&moves, &turns, &hit)?;
        turns.insert(step.action.clone(), turn);
        state = step.after.clone();
        taken.push(step.action.clone());
    }
    None
}

/// The step that a fault has replaced, if there is one.
fn without_fault(action: Action) -> Option<Action> {
    match action {
        Action::CrashWithin { step, .. } => Some(*step),
        other => message_of(&other).map(delivery),
    }
}

/// The owed step that has waited longest. Timers come last, so that no node gives up while an answer is on its way. The
/// nodes that a fault has `hit` come first, so that a message comes from them, and not through a third node.
fn next_step<'m>(moves: &'m [Move], turns: &BTreeMap<Action, usize>, hit: &[String]) -> Option<&'m Move> {
    let is_timer = |one: &Move| matches!(one.action.kind(), StepKind::Timeout | StepKind::Tick);
    let is_of_hit = |one: &Move| one.action.nodes().first().is_some_and(|node| hit.iter().any(|other| other == node));
    moves.iter().filter(|one| one.is_owed).min_by_key(|one| (turns.get(&one.action), is_timer(one), !is_of_hit(one)))
}
