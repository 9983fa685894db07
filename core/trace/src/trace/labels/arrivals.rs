//! Copies of messages, and messages that were overtaken. Their labels alone would not show why they matter.

use std::collections::VecDeque;

use quorate_system::system::{Action, InFlight, Snapshot, StepKind, Value};
use rustc_hash::FxHashMap;

use crate::trace::Step;

/// A message in flight. Steps count from 1, and 0 is the start.
struct Flight {
    sent: usize,
    /// The step in which it first arrived.
    arrived: Option<usize>,
    /// When an equal message was sent that was still in flight when the sender restarted. A trace does not show which
    /// life of a node a message belongs to, so this may be either of them.
    twin: Option<usize>,
}

fn moment(step: usize) -> String {
    if step == 0 { "the start".to_owned() } else { format!("step {step}") }
}

/// For each step, what is special about the arrival of its message. `keeps` is whether delivered messages stay in
/// flight.
pub(super) fn arrivals(start: &Snapshot, steps: &[Step], keeps: bool) -> Vec<Option<String>> {
    fn key(one: &InFlight) -> (&str, &str, &Value) {
        (&one.from, &one.to, &one.message)
    }
    let mut flights: FxHashMap<_, VecDeque<Flight>> = FxHashMap::default();
    // By sender and receiver: when the newest message that has arrived was sent.
    let mut newest = FxHashMap::default();
    // By node: the step of its latest restart.
    let mut restarts = FxHashMap::default();
    let mut sent = &start.network;
    let mut remarks = Vec::new();
    for (before, step) in steps.iter().enumerate() {
        for one in sent {
            let equal = flights.entry(key(one)).or_default();
            let restart = restarts.get(&one.from).copied().unwrap_or(0);
            let twin = equal.iter().map(|flight| flight.sent).find(|sent| *sent < restart);
            equal.push_back(Flight { sent: before, arrived: None, twin });
        }
        if let Action::Restart { node } = &step.action {
            restarts.insert(node, before + 1);
        }
        for one in &step.lost {
            flights.entry(key(one)).or_default().pop_front();
        }
        sent = &step.sent;
        remarks.push(step.action.message().and_then(|(from, to, message)| {
            let equal = flights.get_mut(&(from, to, message))?;
            let Flight { sent, arrived, twin } = equal.pop_front()?;
            if step.action.leaves_in_flight(keeps) {
                equal.push_back(Flight { sent, arrived: arrived.or(Some(before + 1)), twin });
            }
            if step.action.kind() == StepKind::Drop {
                return None;
            }
            let newest = newest.entry((from, to)).or_insert(sent);
            *newest = sent.max(*newest);
            match (arrived, twin) {
                (Some(step), _) => Some(format!("the copy from step {step}")),
                (None, _) if sent == *newest => None,
                (None, None) => Some(format!("late, from {}", moment(sent))),
                (None, Some(twin)) => Some(format!("late, from {} or {}", moment(twin), moment(sent))),
            }
        }));
    }
    remarks
}
