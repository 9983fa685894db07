//! Copies of messages, and messages that were overtaken. Their labels alone would not show why they matter.

use std::collections::VecDeque;

use rustc_hash::FxHashMap;

use crate::system::{ActionKind, InFlight, Snapshot, Value};
use crate::trace::Step;

/// A message in flight. Steps count from 1, and 0 is the start.
struct Flight {
    sent: usize,
    /// The step in which it first arrived.
    arrived: Option<usize>,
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
    let mut sent = &start.network;
    let mut remarks = Vec::new();
    for (before, step) in steps.iter().enumerate() {
        sent.iter()
            .for_each(|one| flights.entry(key(one)).or_default().push_back(Flight { sent: before, arrived: None }));
        for one in &step.lost {
            flights.entry(key(one)).or_default().pop_front();
        }
        sent = &step.sent;
        remarks.push(step.action.message().and_then(|(from, to, message)| {
            let equal = flights.get_mut(&(from, to, message))?;
            let Flight { sent, arrived } = equal.pop_front()?;
            if step.action.leaves_in_flight(keeps) {
                equal.push_back(Flight { sent, arrived: arrived.or(Some(before + 1)) });
            }
            if step.action.kind() == ActionKind::Drop {
                return None;
            }
            let newest = newest.entry((from, to)).or_insert(sent);
            *newest = sent.max(*newest);
            match (arrived, sent) {
                (Some(step), _) => Some(format!("the copy from step {step}")),
                (None, sent) if sent == *newest => None,
                (None, 0) => Some("late, from the start".to_owned()),
                (None, step) => Some(format!("late, from step {step}")),
            }
        }));
    }
    remarks
}
