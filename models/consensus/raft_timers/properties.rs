//! The properties of Raft's timers.

use quorate::Id;
use quorate::model::{Ids, Node, Property, Topology, World};
use quorate::system::Evidence;

use super::{Hears, RaftTimers, Role, Server};

pub(super) fn all() -> Vec<Property<RaftTimers>> {
    vec![
        Property::eventually_always("majority-led", "A connected majority gets a leader that can commit")
            .by_topology(leaderless),
        Property::always("one-active-leader", "No two leaders have a lease at once").by_nodes(lease, two_leases),
        Property::sometimes("timed-out", "An election timer fires").by_nodes(
            |_, node: &Node<'_, Server>| {
                node.state.is_some_and(|me| matches!(me.role, Role::PreCandidate(_) | Role::Candidate(_)))
            },
            |_, asks| Some(Evidence::new(format!("{:?} has timed out", Id::from(asks.iter().position(|asks| *asks)?)))),
        ),
        Property::sometimes("replaced", "A leader of a later term can commit").by_nodes(lease, replaced),
    ]
}

/// A majority of servers that are up, each of which is connected to each other.
fn connected_majority(world: &World<'_, RaftTimers>, links: &Topology) -> Option<Ids> {
    let count = world.nodes.len();
    let sets = (0..1_u32 << count).filter(|set| set.count_ones() as usize == count / 2 + 1);
    let mut sets = sets.map(|set| (0..count).filter(|ix| set >> ix & 1 == 1).map(Id::from).collect::<Ids>());
    let is_in = |one, set: Ids| world.node(one).state.is_some() && set.iter().all(|other| links.connects(one, other));
    sets.find(|set| set.iter().all(|one| is_in(one, *set)))
}

fn leaderless(raft: &RaftTimers, world: &World<'_, RaftTimers>, links: &Topology) -> Option<Evidence> {
    let up = || world.nodes.iter().filter_map(|node| Some((node.id, node.state?)));
    let can_commit = |leader, term| {
        let followers = up().filter(|(id, me)| me.durable.term == term && links.connects(leader, *id));
        followers.count() > world.nodes.len() / 2
    };
    if up().any(|(id, me)| me.has_lease() && can_commit(id, me.durable.term)) {
        return None;
    }
    let majority = connected_majority(world, links)?;
    let members = || up().filter(|(id, _)| majority.contains(*id));
    let held = members().find_map(|(id, me)| match me.hears {
        Hears::Leader(leader) => Some(format!("; {id:?} still hears {leader:?}")),
        Hears::Nothing | Hears::Unknown => None,
    });
    let is_over = members().any(|(_, me)| me.durable.term == raft.params.terms);
    let reason = held.or(is_over.then(|| "; no term is left, so try more `terms`".to_owned())).unwrap_or_default();
    let names: Vec<String> = majority.iter().map(|id| format!("{id:?}")).collect();
    Some(Evidence::new(format!("{} are connected, and no leader can commit{reason}", names.join(" and "))))
}

/// The term and the id of a leader that has a lease.
fn lease(_: &RaftTimers, node: &Node<'_, Server>) -> Option<(usize, Id)> {
    node.state.filter(|me| me.has_lease()).map(|me| (me.durable.term, node.id))
}

fn two_leases(_: &RaftTimers, leases: &[Option<(usize, Id)>]) -> Option<Evidence> {
    let mut leases = leases.iter().flatten();
    let (term, one) = leases.next()?;
    let (other_term, other) = leases.next()?;
    Some(Evidence::new(format!("{one:?} has a lease in term {term}, and {other:?} in term {other_term}")))
}

fn replaced(_: &RaftTimers, leases: &[Option<(usize, Id)>]) -> Option<Evidence> {
    let (term, leader) = leases.iter().flatten().find(|(term, _)| *term > 1)?;
    Some(Evidence::new(format!("{leader:?} can commit in term {term}")))
}
