//! The properties of the extensions. Each invariant holds trivially while its extension is off.

use std::collections::BTreeSet;

use quorate::model::{Node, Property};
use quorate::system::Evidence;
use quorate::{Id, fields};

use super::extension::Extension;
use super::ghost::{Breach, Ghost};
use super::log::{Log, Term};
use super::properties::first_found;
use super::state::{Status, Transfer};
use super::{Member, Raft, State};

/// The properties of all extensions.
pub(super) fn all() -> Vec<Property<Raft>> {
    vec![
        Property::always("match-accurate", "With `hints`, a follower has every entry that its leader counts it for")
            .by_nodes(matches, lacks_entries),
        Property::always("in-contact", "A leader passes its quorum check only if a quorum has answered since the last")
            .by_fields(fields!(Ghost { out_of_contact }, too_few_answers)),
        Property::always(
            "leader-recognised",
            "With `sticky`, a follower grants a pre-vote to its own leader if that has an up-to-date log",
        )
        .by_fields(fields!(Ghost { breaches }, leader_refused)),
        Property::always("lease-exclusive", "While a leader holds a lease, no server leads in a later term")
            .by_nodes(lease, superseded),
        Property::always("transfer-ready", "While a leader waits for its successor's election, that has its whole log")
            .by_nodes(successor, lacks_entries),
        Property::always("config-current", "With `stored_config`, a server uses the latest configuration in its log")
            .by_nodes(outdated_config, first_found),
        // One witness serves all extensions. With one for each, every check would have to list those that are off.
        Property::sometimes("extensions-used", "Every extension that is on has had its effect, in one run")
            .by_fields(fields!(Ghost { used }, all_used)),
    ]
}

/// A server's log, and what it assumes about the logs of others.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Replica {
    id: Id,
    term: Term,
    log: Log,
    /// Followers, each with the index up to which it must have this log.
    relies_on: Vec<(Id, usize)>,
}

fn matches(raft: &Raft, node: &Node<'_, Member>) -> Option<Replica> {
    let me = node.state.map(State::server).filter(|_| raft.params.hints)?;
    let relies_on = match &me.role {
        Status::Leader { matched, .. } => (0..).map(Id::from).zip(matched.iter().copied()).collect(),
        _ => Vec::new(),
    };
    Some(Replica { id: node.id, term: me.durable.term, log: me.durable.log.clone(), relies_on })
}

fn successor(raft: &Raft, node: &Node<'_, Member>) -> Option<Replica> {
    let me = node.state.map(State::server).filter(|_| raft.params.transfer)?;
    let relies_on = match me.role {
        Status::Leader { transfer: Some(Transfer::Sent(target)), .. } => vec![(target, me.durable.log.len())],
        _ => Vec::new(),
    };
    Some(Replica { id: node.id, term: me.durable.term, log: me.durable.log.clone(), relies_on })
}

fn lacks_entries(_: &Raft, replicas: &[Option<Replica>]) -> Option<Evidence> {
    replicas.iter().flatten().find_map(|leader| {
        // A follower in a later term may have replaced the entries since.
        let lacks = |follower: &Replica, index| {
            follower.term <= leader.term && !follower.log.extends(&leader.log.prefix(index))
        };
        let (follower, index) = leader.relies_on.iter().find(|(follower, index)| {
            replicas[usize::from(*follower)].as_ref().is_some_and(|follower| lacks(follower, *index))
        })?;
        let leader = leader.id;
        Some(Evidence::new(format!("{leader:?} wrongly assumes that {follower:?} has its log up to index {index}")))
    })
}

fn too_few_answers(_: &Raft, out_of_contact: &Option<Breach>) -> Option<Evidence> {
    let Some(Breach::OutOfContact(leader, answered)) = out_of_contact else { return None };
    Some(Evidence::new(format!("{leader:?} passes its quorum check with answers only from {answered:?}")))
}

fn leader_refused(_: &Raft, breaches: &BTreeSet<Breach>) -> Option<Evidence> {
    breaches.iter().find_map(|breach| {
        let Breach::LeaderRefused(follower, leader) = breach else { return None };
        Some(Evidence::new(format!("{follower:?} refuses a pre-vote to {leader:?}, the leader that it hears")))
    })
}

/// A leader's term and id, and whether it holds a lease.
fn lease(raft: &Raft, node: &Node<'_, Member>) -> Option<(Term, Id, bool)> {
    let me = node.state.map(State::server).filter(|_| raft.params.leases > 0)?;
    Some((me.leads()?, node.id, me.holds_lease(node.id, raft)))
}

fn superseded(_: &Raft, leaders: &[Option<(Term, Id, bool)>]) -> Option<Evidence> {
    let (latest, leader, _) = leaders.iter().flatten().max()?;
    let (term, holder, _) = leaders.iter().flatten().find(|(term, _, has_lease)| *has_lease && term < latest)?;
    Some(Evidence::new(format!("{holder:?} holds a lease in term {term}, and {leader:?} leads in term {latest}")))
}

fn outdated_config(raft: &Raft, node: &Node<'_, Member>) -> Option<Evidence> {
    let me = node.state.map(State::server).filter(|_| raft.params.stored_config)?;
    let [used, latest] = [me.config, me.durable.log.latest_config()]
        .map(|found| found.map_or(raft.params.first(), |(_, config)| config));
    (used != latest).then(|| Evidence::new(format!("{:?} uses the members {used}, and its log has {latest}", node.id)))
}

fn all_used(raft: &Raft, used: &[Extension]) -> Option<Evidence> {
    let is_complete = Extension::enabled(&raft.params).all(|extension| used.contains(&extension));
    is_complete.then(|| match used.is_empty() {
        true => Evidence::new("no extension is on"),
        false => Evidence::new(format!("these extensions have acted: {used:?}")),
    })
}
