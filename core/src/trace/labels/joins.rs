//! Steps that can share a row with the step before them.

use rustc_hash::FxHashSet;
use serde::Serialize;

use crate::system::{Action, Snapshot, Value};
use crate::trace::{Part, Step, causes_of};

/// Why a delivery can share the row of the step before it, which has sent its message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Join {
    /// That step delivers a request, and this one the reply.
    Reply,
    /// That step does nothing but send the message.
    Sent,
}

/// The join of each step. `keeps` is whether delivered messages stay in flight.
///
/// A reply often causes the next request, and those two are no pair. So between two roles, the node that sends first
/// makes all requests. Between peers, each message is a request unless it answers one.
pub(super) fn joins(
    start: &Snapshot,
    steps: &[Step],
    keeps: bool,
    are_peers: &dyn Fn(&str, &str) -> bool,
) -> Vec<Option<Join>> {
    let mut joins = vec![None; steps.len()];
    // By step: the sender and the receiver of its request.
    let mut requests = vec![None; steps.len()];
    let mut callers = FxHashSet::default();
    for (ix, causes) in causes_of(start, steps, keeps).iter().enumerate() {
        let Some((from, to, _)) = steps[ix].action.message().filter(|(from, to, _)| from != to) else { continue };
        let answers = causes.first().is_some_and(|sent| requests[*sent] == Some((to, from)));
        if !answers && (are_peers(from, to) || !callers.contains(&(to, from))) {
            requests[ix] = Some((from, to));
            callers.insert((from, to));
        }
        let is_delivery = |step: &Step| matches!(step.action, Action::Deliver { .. });
        joins[ix] = match causes[..] {
            [sent] if sent + 1 != ix || !is_delivery(&steps[ix]) => None,
            [sent] if answers && is_delivery(&steps[sent]) => Some(Join::Reply),
            [sent] if only_sends(&steps[sent]) => Some(Join::Sent),
            _ => None,
        };
    }
    joins
}

/// Whether a node picks the next receiver of a multicast: it takes that node off a list, and sends it one message.
pub(super) fn only_sends(step: &Step) -> bool {
    let (Action::Choose { .. }, [sent]) = (&step.action, &step.sent[..]) else { return false };
    let data = Vec::from_iter(step.changes.iter().filter(|change| matches!(change.part, Part::State | Part::Storage)));
    let [change] = data[..] else { return false };
    matches!((&change.before, &change.after), (Some(Value::Name(name) | Value::Text(name)), None) if *name == sent.to)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::trace::script::{acquire, deliver, in_flight};

    #[test]
    fn a_late_reply_is_not_paired_with_the_next_request() {
        let answered = |(from, to)| Step {
            action: deliver(from, to, &acquire()),
            changes: Vec::new(),
            sent: vec![in_flight(to, from, &acquire())],
            lost: Vec::new(),
        };
        let steps = [("a", "db"), ("b", "db"), ("db", "a"), ("a", "db"), ("db", "a")].map(answered);
        for are_peers in [false, true] {
            let found = joins(&Snapshot::default(), &steps, false, &|_, _| are_peers);
            assert_eq!(found, [None, None, None, None, Some(Join::Reply)]);
        }
    }
}
