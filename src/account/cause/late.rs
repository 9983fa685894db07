//! Which message has come too late?
//!
//! A primary acknowledges a write, and a client then reads the old value from the backup. No step of that run is wrong.
//! The bug is the copy of the write, which is still in flight, and so has no step.
//!
//! Each such message is delivered before a step of the run, the last step first, and the [other steps](super::rerun)
//! follow. Then the messages that only this new run has are delivered, so that a violation is not merely postponed. If
//! no step violates the property, the message is *late*.
//!
//! Almost any message can derail a run: a server that votes first does not become a candidate. So it must stay the
//! same run: all steps are possible, and at most one message is different.

use std::collections::BTreeSet;

use quorate_core::system::{Action, Explain, InFlight, ShowsIn, StepKind};
use quorate_core::trace::{Labels, Outcome, Trace, Written};

use super::rerun::{Rerun, State, ask, delivery, message_of, sent_messages};

/// The most new messages that are delivered after the steps of the run.
const ADDED_STEPS_MAX: usize = 32;
/// The most steps of the new run that have another message, such as the answer to the stale read.
const REPLACED_STEPS_MAX: usize = 1;

/// A message that is still in flight at a violation, and whose arrival would have prevented it.
#[derive(Clone, Debug)]
pub(crate) struct LateMessage {
    pub(crate) message: InFlight,
    /// The step before which it had to arrive, from 1.
    pub(crate) before: usize,
}

impl LateMessage {
    /// Whether a run can have one. This needs no system.
    pub(super) fn is_possible(trace: &Trace, labels: &Labels) -> bool {
        trace.verdict == Outcome::Violated
            && matches!(trace.kind.shows_in(), ShowsIn::State | ShowsIn::Step)
            && labels.refusal().is_none()
            // Each new step of an unmodified program would run that program.
            && !labels.has_own_faults()
            && !undelivered(trace).is_empty()
    }

    /// The late message of a counterexample to a safety property, if it has one.
    pub(crate) fn of(system: &dyn Explain, trace: &Trace, labels: &Labels) -> Option<Self> {
        if !Self::is_possible(trace, labels) {
            return None;
        }

        ask(system, trace, |mut rerun| latest(&mut rerun, &undelivered(trace)))
    }
}

/// The messages that are sent, and never delivered or lost.
fn undelivered(trace: &Trace) -> Vec<InFlight> {
    let mut ended = BTreeSet::new();
    for step in &trace.steps {
        let action = if let Action::CrashWithin { step, .. } = &step.action { step } else { &step.action };
        ended.extend(message_of(action));
        ended.extend(step.lost.clone().written());
    }
    sent_messages(trace).filter(|message| !ended.contains(message)).collect()
}

/// The latest delivery that prevents the violation.
fn latest(rerun: &mut Rerun<'_>, messages: &[InFlight]) -> Option<LateMessage> {
    for step_ix in (0..rerun.actions.len()).rev() {
        for message in messages {
            if may_matter_before(&rerun.actions, step_ix, message) && prevents(rerun, message, step_ix)? {
                return Some(LateMessage { message: message.clone(), before: step_ix + 1 });
            }
        }
    }
    None
}

/// Whether it can make a difference that a message arrives before a step, and not after it. An ordinary step of another
/// node commutes with the delivery, but the last one ends the run.
fn may_matter_before(actions: &[Action], step_ix: usize, message: &InFlight) -> bool {
    let action = &actions[step_ix];
    step_ix + 1 == actions.len() || action.kind().is_fault() || action.place().is_none_or(|node| node == message.to)
}

/// Whether the run has no violation if a message arrives before the step with this index. `None` at the limit on states.
fn prevents(rerun: &mut Rerun<'_>, message: &InFlight, step_ix: usize) -> Option<bool> {
    let mut state = rerun.path.states[step_ix].clone();
    let arrival = delivery(message.clone());
    if !rerun.moves(&state)?.iter().any(|one| one.action == arrival) {
        return Some(false);
    }

    let mut replaced_count = 0;
    for wanted in [&[arrival], &rerun.actions[step_ix..]].concat() {
        let moves = rerun.moves(&state)?;
        let Some(step) = rerun.counterpart(&moves, &wanted) else { return Some(false) };

        replaced_count += usize::from(step.action != wanted);
        if replaced_count > REPLACED_STEPS_MAX || rerun.goes_wrong(&state, &step.after) {
            return Some(false);
        }
        state = step.after.clone();
    }
    Some(!new_messages_go_wrong(rerun, state)?)
}

/// Whether the property is violated when the messages arrive that the counterexample does not have.
fn new_messages_go_wrong(rerun: &mut Rerun<'_>, mut state: State) -> Option<bool> {
    for _ in 0..ADDED_STEPS_MAX {
        let moves = rerun.moves(&state)?;
        let mut deliveries = moves.iter().filter(|one| one.action.kind() == StepKind::Deliver);
        let Some(step) = deliveries.find(|one| rerun.has_new_message(&one.action)) else { break };

        if rerun.goes_wrong(&state, &step.after) {
            return Some(true);
        }
        state = step.after.clone();
    }
    Some(false)
}
