//! The properties, and the history that they read.

use quorate::model::{Ids, Node, Property, Protocol, Step};
use quorate::system::Evidence;
use quorate::{Actor, Id};
use serde::Serialize;

use super::state::{Durable, Role, ServerState};

/// The terms and leaders of all elections that were won, sorted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct History(Vec<(usize, Id)>);

impl quorate::model::History for History {
    type Fact = (usize, Id);

    const IS_ON_DEMAND: bool = true;

    fn record(&mut self, election: &(usize, Id)) {
        if let Err(place) = self.0.binary_search(election) {
            self.0.insert(place, *election);
        }
    }
}

/// The protocol, with or without its guards.
pub(super) trait Etcd: Protocol<Actor: Actor<State = ServerState, Storage = Durable>> {
    /// The size of the first configuration.
    fn members(&self) -> usize;
    fn elections(history: &Self::History) -> &History;
}

/// The election that a step wins.
pub(super) fn election<A: Actor<State = ServerState>>(step: &Step<'_, A>) -> Option<(usize, Id)> {
    let [before, after] = [step.before, step.after].map(|state| state.and_then(ServerState::leads));
    after.filter(|_| after != before).map(|term| (term, step.node))
}

pub(super) fn all<P: Etcd>() -> Vec<Property<P>> {
    vec![
        Property::always("election-safety", "No term has two leaders").by_history(two_leaders),
        Property::always(
            "leader-completeness",
            "A leader has every entry that a server in its term or an earlier one has committed",
        )
        .by_nodes(view, incomplete_leader),
        Property::always("state-machine-safety", "No two servers commit different entries at the same index")
            .by_nodes(view, disagreement),
        Property::always("commit-in-log", "No server commits beyond the end of its log").by_nodes(view, beyond_log),
        Property::always("one-change-at-a-time", "A leader has at most one uncommitted change of membership")
            .by_nodes(view, two_changes),
        Property::sometimes("committed", "A server commits an entry of an elected leader").by_nodes(view, committed),
        Property::sometimes("re-elected", "Two terms have leaders").by_history(two_terms),
        Property::sometimes("change-applied", "A server applies a change of membership").by_nodes(view, changed),
        Property::eventually_always(
            "catches-up",
            "A leader in the latest term replicates its log to each voter that is up",
        )
        .by_nodes(replication, lagging),
    ]
}

/// What the properties read of a server, also while it is down.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct View {
    id: Id,
    leads: bool,
    durable: Durable,
}

fn view<P: Etcd>(_: &P, node: &Node<'_, P::Actor>) -> View {
    let durable = node.state.map(|state| &state.durable).or(node.storage).cloned().unwrap_or_default();
    View { id: node.id, leads: node.state.is_some_and(|state| state.leads().is_some()), durable }
}

/// Two servers, and an index up to `end` at which their logs differ.
fn difference(views: &[View], end: fn(&View, &View) -> usize) -> Option<(Id, Id, usize)> {
    let mut pairs = views.iter().flat_map(|one| views.iter().map(move |other| (one, other)));
    pairs.find_map(|(one, other)| {
        let differs = |index: &usize| one.durable.log.term(*index) != other.durable.log.term(*index);
        Some((one.id, other.id, (1..=end(one, other)).find(differs)?))
    })
}

fn two_leaders<P: Etcd>(_: &P, history: &P::History) -> Option<Evidence> {
    let history = P::elections(history);
    let pair = history.0.windows(2).find(|pair| pair[0].0 == pair[1].0)?;
    Some(Evidence::new(format!("{:?} and {:?} are both elected in term {}", pair[0].1, pair[1].1, pair[0].0)))
}

fn incomplete_leader<P: Etcd>(_: &P, views: &[View]) -> Option<Evidence> {
    let (leader, other, index) =
        difference(
            views,
            |one, other| {
                if one.leads && one.durable.term >= other.durable.term { other.durable.commit } else { 0 }
            },
        )?;
    Some(Evidence::new(format!("{leader:?} leads without the entry that {other:?} has committed at index {index}")))
}

fn disagreement<P: Etcd>(_: &P, views: &[View]) -> Option<Evidence> {
    let (one, other, index) = difference(views, |one, other| one.durable.commit.min(other.durable.commit))?;
    Some(Evidence::new(format!("{one:?} and {other:?} have committed different entries at index {index}")))
}

fn beyond_log<P: Etcd>(_: &P, views: &[View]) -> Option<Evidence> {
    let View { id, durable, .. } = views.iter().find(|view| view.durable.commit > view.durable.log.last_index())?;
    Some(Evidence::new(format!(
        "{id:?} commits index {}, but its log ends at {}",
        durable.commit,
        durable.log.last_index()
    )))
}

fn two_changes<P: Etcd>(_: &P, views: &[View]) -> Option<Evidence> {
    let view = views.iter().find(|view| view.leads && view.durable.log.changes_after(view.durable.commit).len() > 1)?;
    Some(Evidence::new(format!("{:?} has two uncommitted changes of membership", view.id)))
}

fn committed<P: Etcd>(raft: &P, views: &[View]) -> Option<Evidence> {
    let view = views.iter().find(|view| view.durable.commit > raft.members())?;
    Some(Evidence::new(format!("{:?} commits index {}", view.id, view.durable.commit)))
}

fn two_terms<P: Etcd>(_: &P, history: &P::History) -> Option<Evidence> {
    let history = P::elections(history);
    let (first, _) = history.0.first()?;
    let (last, _) = history.0.last()?;
    (first < last).then(|| Evidence::new(format!("terms {first} and {last} have leaders")))
}

fn changed<P: Etcd>(raft: &P, views: &[View]) -> Option<Evidence> {
    let view = views.iter().find(|view| view.durable.applied > raft.members())?;
    Some(Evidence::new(format!("{:?} applies the change at index {}", view.id, view.durable.applied)))
}

/// What `catches-up` reads of a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Replication {
    is_up: bool,
    term: usize,
    /// The voters that have not acknowledged its whole log. Empty unless it leads.
    behind: Ids,
}

fn replication<P: Etcd>(raft: &P, node: &Node<'_, P::Actor>) -> Replication {
    let durable = view(raft, node).durable;
    let behind = match node.state.map(|state| &state.role) {
        Some(Role::Leader { progress, .. }) => {
            progress.iter().filter(|one| one.matched < durable.log.last_index()).map(|one| one.voter).collect()
        }
        Some(Role::Follower { .. } | Role::Candidate { .. } | Role::PreCandidate { .. }) | None => Ids::EMPTY,
    };
    Replication { is_up: node.state.is_some(), term: durable.term, behind }
}

fn lagging<P: Etcd>(_: &P, servers: &[Replication]) -> Option<Evidence> {
    let latest = servers.iter().map(|server| server.term).max()?;
    servers.iter().enumerate().filter(|(_, server)| server.term == latest).find_map(|(ix, leader)| {
        let voter = leader.behind.iter().find(|voter| servers[usize::from(*voter)].is_up)?;
        Some(Evidence::new(format!("{voter:?} has not acknowledged the log of {:?}", Id::from(ix))))
    })
}
