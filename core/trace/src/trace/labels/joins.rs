//! Steps that can share a row with the step before them.

use quorate_system::system::{Action, Value};
use rustc_hash::FxHashSet;
use serde::Serialize;

use crate::trace::{Part, Step};

/// Why a delivery can share the row of the step before it, which has sent its message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Join {
    /// That step delivers a request, and this one the reply.
    Reply,
    /// That step does nothing but send the message.
    Sent,
}

/// For each step, whether its message answers a request. `causes` has the [causes](crate::trace::causes) of each.
///
/// A reply often causes the next request, and those two are no pair. So between two roles, the node that sends first
/// makes all requests. Between peers, each message is a request unless it answers one.
pub(super) fn replies(steps: &[Step], causes: &[Vec<usize>], are_peers: &dyn Fn(&str, &str) -> bool) -> Vec<bool> {
    let mut replies = vec![false; steps.len()];
    // By step: the sender and the receiver of its request.
    let mut requests = vec![None; steps.len()];
    let mut callers = FxHashSet::default();

    for (ix, causes) in causes.iter().enumerate() {
        let Some((from, to, _)) = steps[ix].action.message().filter(|(from, to, _)| from != to) else { continue };
        replies[ix] = causes.first().is_some_and(|sent| requests[*sent] == Some((to, from)));
        if !replies[ix] && (are_peers(from, to) || !callers.contains(&(to, from))) {
            requests[ix] = Some((from, to));
            callers.insert((from, to));
        }
    }
    replies
}

/// The join of each step, given the causes and the [`replies`].
pub(super) fn joins(steps: &[Step], causes: &[Vec<usize>], replies: &[bool]) -> Vec<Option<Join>> {
    Vec::from_iter(causes.iter().enumerate().map(|(ix, causes)| match causes[..] {
        [sent] if sent + 1 != ix || !is_delivery_to_other(&steps[ix]) => None,
        [sent] if replies[ix] && is_delivery_to_other(&steps[sent]) => Some(Join::Reply),
        [sent] if only_sends(&steps[sent]) => Some(Join::Sent),
        _ => None,
    }))
}

fn is_delivery_to_other(step: &Step) -> bool {
    matches!(&step.action, Action::Deliver { from, to, .. } if from != to)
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
    use quorate_system::system::Snapshot;

    use super::*;
    use crate::trace::causes_of;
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
        let causes = causes_of(&Snapshot::default(), &steps, false);
        for are_peers in [false, true] {
            let found = joins(&steps, &causes, &replies(&steps, &causes, &|_, _| are_peers));
            assert_eq!(found, [None, None, None, None, Some(Join::Reply)]);
        }
    }
}
