//! Finds what the last step of a node has done that the search does not explore.

use super::journal::{Fact, Journal};
use super::neighbours::DEEP_INPUTS_MAX;
use super::past::Past;
use super::sandbox::{Facility, without};
use crate::message::Msg;
use crate::program::{Cx, Program};
use crate::service::Service;
use crate::task::{Effect, Place, Watch};

/// `cx` is that of the process which has taken the steps. `input_count` counts the inputs since the checkpoint.
pub(super) fn inspect<P: Program>(journal: &Journal, past: &Past<'_, P>, cx: &Cx<P>, input_count: usize) {
    let Some(step) = past.steps.last() else { return };
    let outcome = &step.outcome;
    let polled = &step.decisions.polled;
    for effect in &outcome.effects {
        if let Effect::Send(to, Msg::Request(_, request)) = effect
            && usize::from(*to) >= past.setup.node_count
        {
            P::Service::not_explored(request).into_iter().for_each(|phrase| journal.add(Fact::Store(phrase), None));
        }
    }
    if polled.tasks.len() > 1 {
        polled.tasks.iter().for_each(|(_, spawn)| journal.add(Fact::SeveralTasks, spawn.map(Place::from)));
    }
    let sleeps = replay(journal, past);
    let shared = cx.shared();
    let call_count = outcome.view.awaited().count();
    let event_count = outcome.view.events.len();
    let accepts = !shared.acceptors.is_empty() && !outcome.view.has_ended;
    let source_count = call_count + event_count + usize::from(accepts);
    let facts = [
        (Fact::Selects, !polled.buckets.is_empty()),
        (Fact::Sleeps, sleeps),
        (Fact::SeveralCalls, call_count > 1),
        (Fact::OtherInputs, source_count > call_count.max(1) || accepts && shared.takes_requests),
        (Fact::HidesValue, shared.has_hidden_value),
        (Fact::LongPast, input_count > DEEP_INPUTS_MAX),
        (Fact::Waits, past.steps.len() > 1),
        (Fact::Accepts, accepts),
        (Fact::Returns, shared.has_returned),
        (Fact::Stuck, !shared.has_returned && source_count == 0 && !sleeps && !outcome.is_behind),
    ];
    facts.into_iter().filter(|(_, is_so)| *is_so).for_each(|(fact, _)| journal.add(fact, None));
}

/// Replays the steps to see which facilities they use. Returns whether a task waits for a timer afterwards.
fn replay<P: Program>(journal: &Journal, past: &Past<'_, P>) -> bool {
    let plans = past.plans();
    let run = || match past.replay(&plans, Watch::of_trial()) {
        Ok((process, _)) => Ok(process.next_deadline().is_some()),
        Err(diverged) => Err(diverged.process.watch().panic_place()),
    };
    let confined = without(&Facility::ALL, run);
    if let Some(Ok(sleeps)) = confined {
        return sleeps;
    }
    // If this fails too, the node is not deterministic, which other replays report.
    let Ok(sleeps) = run() else { return true };
    if confined.is_none() {
        journal.add(Fact::NoSandbox, None);
        return sleeps;
    }
    for facility in Facility::ALL {
        if let Some(Err(place)) = without(&[facility], run) {
            journal.add(Fact::Uses(facility), place);
        }
    }
    sleeps
}
