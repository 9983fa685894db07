//! The properties: one leader at a time, and a successor for each.

use quorate::Id;
use quorate::model::{Node, Property, PropertyBuilder};
use quorate::system::Evidence;

use super::{Candidate, LeaseElection, Member, Phase, State};

/// All properties.
pub(super) fn all() -> Vec<Property<LeaseElection>> {
    vec![
        Property::always("one-leader", "At most one candidate acts as the leader").by_nodes(
            |_, node| candidate(node, Candidate::is_leader),
            |_, nodes| {
                let mut leaders = nodes.iter().flatten();
                Some(Evidence::new(format!("{:?} and {:?} both act as the leader", leaders.next()?, leaders.next()?)))
            },
        ),
        Property::always("no-false-loss", "A leader reports its lease as taken only if the record no longer names it")
            .by_nodes(
                |_, node| (candidate(node, |me| me.phase == Phase::Deposed), holder(node)),
                |_, nodes| {
                    let holder = nodes.iter().find_map(|(_, holder)| *holder)?;
                    let (deposed, _) = nodes[usize::from(holder)];
                    Some(Evidence::new(format!("{:?} has given up a lease that it still holds", deposed?)))
                },
            ),
        by_candidate(
            Property::eventually_always("succession", "Every candidate that reaches the store eventually leads"),
            |me| me.phase == Phase::Standby,
            "waits for the lease",
        ),
        by_candidate(
            Property::sometimes("renewed", "A leader renews its lease"),
            |me| matches!(me.phase, Phase::Leader { renewals: 1.. }),
            "has renewed its lease",
        ),
        by_candidate(
            Property::sometimes("expiry", "A candidate sees a lease expire"),
            |me| me.expired,
            "has seen the same record for a whole lease",
        ),
    ]
}

/// A property whose evidence is the first candidate that passes `test`.
fn by_candidate(
    property: PropertyBuilder<LeaseElection>,
    test: fn(&Candidate) -> bool,
    text: &'static str,
) -> Property<LeaseElection> {
    property.by_nodes(
        move |_, node| candidate(node, test),
        move |_, nodes| nodes.iter().flatten().next().map(|id| Evidence::new(format!("{id:?} {text}"))),
    )
}

fn candidate(node: &Node<'_, Member>, test: fn(&Candidate) -> bool) -> Option<Id> {
    matches!(node.state, Some(State::Candidate(me)) if test(me)).then_some(node.id)
}

fn holder(node: &Node<'_, Member>) -> Option<Id> {
    if let State::Store(record) = node.state? { record.holder } else { None }
}
