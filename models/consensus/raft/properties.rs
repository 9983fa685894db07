//! The properties of Raft: the five of figure 3, those that they rest on, progress, and the witnesses.

use std::collections::BTreeSet;

use quorate::model::{Node, Property};
use quorate::system::Evidence;
use quorate::{Id, fields};

use super::config::{Config, Members};
use super::ghost::{Breach, Calls, Committed, Ghost, Won};
use super::log::{Entry, Log, Term};
use super::state::{Read, Server, Status};
use super::{Member, Membership, Params, Raft, Start, State};
use crate::consensus::tally::Tally;

/// The properties that apply without extensions too.
pub(super) fn all() -> Vec<Property<Raft>> {
    vec![
        Property::always("election-safety", "No term has two leaders")
            .by_fields(fields!(Ghost { won }, two_leaders_in_one_term)),
        Property::always("votes-once", "No server votes for two candidates in one term")
            .by_fields(fields!(Ghost { voted_twice }, two_votes)),
        Property::always("leader-append-only", "A leader removes or replaces no entry of its own log")
            .by_fields(fields!(Ghost { breaches }, overwritten)),
        Property::always(
            "log-matching",
            "Two logs that have an entry of the same index and term are the same up to that entry",
        )
        .by_nodes(replica, unmatched),
        Property::always("terms-in-order", "No entry of a log is of an earlier term than the one before")
            .by_nodes(falls, first_found),
        Property::always("leader-completeness", "Every later leader has in its log what was committed in a term")
            .by_fields(fields!(Ghost { won, committed }, leader_without)),
        Property::always("state-machine-safety", "No two entries are committed at the same index")
            .by_fields(fields!(Ghost { committed }, two_at_one_index)),
        Property::always("commit-monotone", "The commit index of a server that is up never falls")
            .by_fields(fields!(Ghost { breaches }, commit_fell)),
        Property::always("reads-current", "A read returns everything that was committed when it began")
            .by_fields(fields!(Ghost { stale_read }, read_behind)),
        Property::always(
            "linearizable",
            "The answers of clients are linearizable, where each client has the leader of one term",
        )
        .by_fields(fields!(Ghost { calls }, not_linearizable)),
        Property::always(
            "undisturbed",
            "With pre-votes, no server starts an election while a majority is up and hears from the leader",
        )
        .by_fields(fields!(Ghost { silent, stood }, disturbed)),
        Property::always(
            "steps-down",
            "A leader steps down when it knows that a configuration without it is committed",
        )
        .by_nodes(leads_from_outside, first_found),
        Property::no_deadlock(
            "progress",
            "In a final state with a majority up, the entries of a leader's own term are committed",
        )
        .by_nodes(summary, uncommitted),
        Property::no_deadlock(
            "reads-answered",
            "In a final state with a majority up, every read that a leader accepted is answered",
        )
        .by_nodes(summary, unanswered),
        Property::no_deadlock(
            "elects",
            "In a final state with a majority up that includes a candidate, there is a leader or no term is left",
        )
        .by_nodes(summary, leaderless),
        Property::sometimes("elected", "A server becomes leader").by_fields(fields!(Ghost { won }, elected)),
        Property::sometimes("committed", "An entry is committed")
            .by_fields(fields!(Ghost { committed }, has_committed)),
        Property::sometimes("next-leader-commits", "Entries are committed in two terms")
            .by_fields(fields!(Ghost { committed }, committed_in_two_terms)),
        Property::sometimes("old-entry-committed", "An entry is committed by a leader of a later term")
            .by_fields(fields!(Ghost { committed }, committed_late)),
        Property::sometimes("conflict-removed", "A server removes an entry that conflicts with its leader's log")
            .by_fields(fields!(Ghost { truncated }, removed)),
        Property::sometimes("change-committed", "A configuration other than the first is committed")
            .by_fields(fields!(Ghost { committed }, change_committed)),
        Property::sometimes("change-undone", "A server returns to its previous configuration")
            .by_fields(fields!(Ghost { undone }, has_undone)),
        Property::sometimes("leader-removed", "A leader steps down because it is not in the configuration")
            .by_fields(fields!(Ghost { stepped_down }, has_stepped_down)),
        Property::sometimes("installed", "A server installs a snapshot that is longer than its log")
            .by_fields(fields!(Ghost { installed }, has_installed)),
        Property::sometimes("two-leaders", "Two servers lead at once, in different terms").by_nodes(leads, two_lead),
        Property::sometimes("answered", "A read returns at least one entry").by_nodes(answers, answered),
    ]
}

fn two_leaders_in_one_term(_: &Raft, won: &Won) -> Option<Evidence> {
    let mut pairs = won.iter().zip(won.iter().skip(1));
    let ((term, one, _), (_, other, _)) = pairs.find(|(one, other)| one.0 == other.0 && one.1 != other.1)?;
    Some(Evidence::new(format!("{one:?} and {other:?} were both elected in term {term}")))
}

fn two_votes(_: &Raft, voted_twice: &Option<Breach>) -> Option<Evidence> {
    let Some(Breach::VotedTwice { voter, term, candidates: (one, other) }) = voted_twice else { return None };
    Some(Evidence::new(format!("{voter:?} votes for {one:?} and then for {other:?} in term {term}")))
}

fn overwritten(_: &Raft, breaches: &BTreeSet<Breach>) -> Option<Evidence> {
    breaches.iter().find_map(|breach| {
        let Breach::Overwrote(leader) = breach else { return None };
        Some(Evidence::new(format!("{leader:?} removes an entry of its log while it leads")))
    })
}

fn commit_fell(_: &Raft, breaches: &BTreeSet<Breach>) -> Option<Evidence> {
    breaches.iter().find_map(|breach| {
        let Breach::CommitFell(server, from, to) = breach else { return None };
        Some(Evidence::new(format!("the commit index of {server:?} falls from {from} to {to}")))
    })
}

fn read_behind(_: &Raft, stale_read: &Option<Breach>) -> Option<Evidence> {
    let Some(Breach::StaleRead(leader, index, due)) = stale_read else { return None };
    Some(Evidence::new(format!(
        "the read of {leader:?} shows what was committed up to index {index}, and {due} were committed when it was taken"
    )))
}

fn not_linearizable(_: &Raft, calls: &Calls) -> Option<Evidence> {
    let holds = calls.is_linearizable(Tally::default());
    (!holds).then(|| Evidence::new(format!("no order explains these answers: {calls}")))
}

/// What Log Matching reads of a server that is up.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Replica {
    id: Id,
    log: Log,
    /// The term in which it would append a request now.
    appends_in: Option<Term>,
}

fn replica(raft: &Raft, node: &Node<'_, Member>) -> Option<Replica> {
    let me = node.state.map(State::server)?;
    let appends_in = me.leads().filter(|_| me.may_propose(raft));
    Some(Replica { id: node.id, log: me.durable.log.clone(), appends_in })
}

fn unmatched(_: &Raft, replicas: &[Option<Replica>]) -> Option<Evidence> {
    let up = replicas.iter().flatten();
    let mut pairs = up.clone().flat_map(|one| up.clone().map(move |other| (one, other)));
    pairs.find_map(|(one, other)| mismatch(one, other).or_else(|| reused_position(one, other)))
}

/// Two requests that one leader appends at the same index and term would be equal entries here, and different ones in
/// reality. So they are distinguished just before the second is appended.
fn reused_position(leader: &Replica, other: &Replica) -> Option<Evidence> {
    let index = leader.log.len() + 1;
    let earlier = other.log.get(index)?;
    (earlier.leader == leader.id && Some(earlier.term) == leader.appends_in).then(|| {
        Evidence::new(format!(
            "{:?} has {earlier} at index {index}, but {:?} has lost it, and gives its next request that index and term",
            other.id, leader.id
        ))
    })
}

fn mismatch(Replica { id: one, log, .. }: &Replica, Replica { id: other, log: its, .. }: &Replica) -> Option<Evidence> {
    let index = log.mismatch(its)?;
    Some(Evidence::new(format!(
        "the logs of {one:?} and {other:?} have an entry of the same term at index {index}, and are not the same up to \
         there"
    )))
}

fn falls(_: &Raft, node: &Node<'_, Member>) -> Option<Evidence> {
    let log = &node.state.map(State::server)?.durable.log;
    let index = log.fall()?;
    let before = log.get(index - 1)?;
    let entry = log.get(index)?;
    Some(Evidence::new(format!("the log of {:?} has {before} and then, at index {index}, {entry}", node.id)))
}

fn leader_without(_: &Raft, won: &Won, committed: &Committed) -> Option<Evidence> {
    committed.iter().find_map(|((index, entry), committed_in)| {
        let later = won.iter().filter(|(term, ..)| term > committed_in);
        let (term, leader, _) = later.into_iter().find(|(_, _, log)| log.get(*index) != Some(*entry))?;
        Some(Evidence::new(format!(
            "{entry} is committed at index {index} in term {committed_in}, and {leader:?} becomes leader of term {term} \
             without it"
        )))
    })
}

fn two_at_one_index(_: &Raft, committed: &Committed) -> Option<Evidence> {
    let mut pairs = committed.keys().zip(committed.keys().skip(1));
    let ((index, one), (_, other)) = pairs.find(|(one, other)| one.0 == other.0)?;
    Some(Evidence::new(format!("{one} and {other} are both committed at index {index}")))
}

/// Whether `undisturbed` applies: the history shows who hears the first leader of a fixed configuration, and no other.
pub(super) fn watches_first_leader(params: &Params) -> bool {
    params.pre_vote
        && matches!(params.start, Start::Leader | Start::Committed)
        && params.membership == Membership::Fixed
}

fn disturbed(raft: &Raft, silent: &BTreeSet<Id>, stood: &Term) -> Option<Evidence> {
    let params = &raft.params;
    // In these cases the leader itself may begin the next term.
    let has_resigned = params.transfer || params.sticky && silent.contains(&Id::from(0));
    let members = silent.iter().copied().fold(Members::default(), Members::with);
    let is_disturbed =
        watches_first_leader(params) && !has_resigned && *stood > 1 && !params.first().has_majority(members);
    is_disturbed.then(|| {
        Evidence::new(format!("term {stood} has begun, and only {silent:?} may have ceased to hear of the leader"))
    })
}

/// The latest configuration in a server's log.
fn config(raft: &Raft, me: &Server) -> Config {
    let log = &me.durable.log;
    log.config(log.len()).map_or(raft.params.first(), |(_, config)| config)
}

fn leads_from_outside(_: &Raft, node: &Node<'_, Member>) -> Option<Evidence> {
    let me = node.state.map(State::server)?;
    let log = &me.durable.log;
    let (index, config) = log.config(log.len())?;
    let is_outside = index <= me.commit && me.leads().is_some() && !config.contains(node.id);
    is_outside.then(|| Evidence::new(format!("{:?} leads, and has committed {config}", node.id)))
}

/// The evidence of the first node that has any.
pub(super) fn first_found(_: &Raft, found: &[Option<Evidence>]) -> Option<Evidence> {
    found.iter().flatten().next().cloned()
}

/// What the conditions on final states read of a server that is up.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Summary {
    id: Id,
    term: Term,
    leads: bool,
    config: Config,
    /// The length of its log and its commit index, if it leads and has an entry of its own term to commit.
    backlog: Option<(usize, usize)>,
    waits_to_read: bool,
    waits_for_leader: bool,
    /// The follower whose read it has answered as a leader.
    answered_follower: Option<Id>,
}

fn summary(raft: &Raft, node: &Node<'_, Member>) -> Option<Summary> {
    let me = node.state.map(State::server)?;
    let log = &me.durable.log;
    let has_backlog = me.leads() == Some(log.end().term) && me.commit < log.len();
    Some(Summary {
        id: node.id,
        term: me.durable.term,
        leads: me.leads().is_some(),
        config: config(raft, me),
        backlog: has_backlog.then_some((log.len(), me.commit)),
        waits_to_read: me.waits_to_read(),
        waits_for_leader: me.has_open_follower_read(),
        answered_follower: match &me.role {
            Status::Leader { read: Some(read), .. } if read.is_answered => read.follower,
            _ => None,
        },
    })
}

/// The servers that are up, if they are a majority of the configuration of each of them that is not a learner.
fn majority(raft: &Raft, servers: &[Option<Summary>]) -> Option<Vec<Summary>> {
    let up: Vec<Summary> = servers.iter().flatten().copied().collect();
    let ids = up.iter().map(|me| me.id).fold(Members::default(), Members::with);
    let is_learner = |me: &Summary| raft.params.learners && !me.leads && !me.config.contains(me.id);
    let can_decide = up.iter().all(|me| is_learner(me) || me.config.has_majority(ids));
    (!up.is_empty() && can_decide).then_some(up)
}

fn uncommitted(raft: &Raft, servers: &[Option<Summary>]) -> Option<Evidence> {
    let (leader, (len, commit)) = majority(raft, servers)?.iter().find_map(|me| Some((me.id, me.backlog?)))?;
    Some(Evidence::new(format!(
        "{leader:?} has {len} entries, of which only {commit} are ever committed, with a majority up"
    )))
}

fn unanswered(raft: &Raft, servers: &[Option<Summary>]) -> Option<Evidence> {
    let up = majority(raft, servers)?;
    let waits_for = |leader: &Summary, follower: Id| {
        let gets_log = raft.params.learners || leader.config.contains(follower);
        gets_log && up.iter().any(|me| me.id == follower && me.term == leader.term && me.waits_for_leader)
    };
    let server = up.iter().find_map(|me| match me.answered_follower {
        Some(follower) => waits_for(me, follower).then_some(follower),
        None => me.waits_to_read.then_some(me.id),
    })?;
    Some(Evidence::new(format!("{server:?} has taken a read and never answers it, with a majority up")))
}

fn leaderless(raft: &Raft, servers: &[Option<Summary>]) -> Option<Evidence> {
    let up = majority(raft, servers)?;
    let is_led = up.iter().any(|me| me.leads);
    let is_over = up.iter().any(|me| me.term >= raft.params.terms);
    let has_candidate = up.iter().any(|me| raft.params.campaigns(me.id) && me.config.contains(me.id));
    (!is_led && !is_over && has_candidate)
        .then(|| Evidence::new("there is no leader and will be none, with a majority up and terms left"))
}

fn elected(_: &Raft, won: &Won) -> Option<Evidence> {
    let (term, leader, _) = won.first()?;
    Some(Evidence::new(format!("{leader:?} leads in term {term}")))
}

fn has_committed(_: &Raft, committed: &Committed) -> Option<Evidence> {
    let ((index, entry), term) = committed.first_key_value()?;
    Some(Evidence::new(format!("{entry} is committed at index {index} in term {term}")))
}

fn committed_in_two_terms(_: &Raft, committed: &Committed) -> Option<Evidence> {
    let first = committed.values().min()?;
    let last = committed.values().max()?;
    (first < last).then(|| Evidence::new(format!("entries are committed in term {first} and in term {last}")))
}

fn committed_late(_: &Raft, committed: &Committed) -> Option<Evidence> {
    let ((index, entry), term) = committed.iter().find(|((_, entry), term)| entry.term < **term)?;
    Some(Evidence::new(format!("{entry} is committed at index {index} in term {term}")))
}

fn removed(_: &Raft, truncated: &bool) -> Option<Evidence> {
    truncated.then(|| Evidence::new("a server has removed an entry that was not its leader's"))
}

fn change_committed(_: &Raft, committed: &Committed) -> Option<Evidence> {
    let is_change = |entry: &Entry| matches!(entry.config, Some(Config::Simple(_)));
    let ((index, entry), term) = committed.iter().find(|((_, entry), _)| is_change(entry))?;
    Some(Evidence::new(format!("{entry} is committed at index {index} in term {term}")))
}

fn has_undone(_: &Raft, undone: &bool) -> Option<Evidence> {
    undone.then(|| Evidence::new("a server has removed a configuration from its log"))
}

fn has_installed(_: &Raft, installed: &bool) -> Option<Evidence> {
    installed.then(|| Evidence::new("a server has taken over a snapshot"))
}

fn has_stepped_down(_: &Raft, stepped_down: &bool) -> Option<Evidence> {
    stepped_down.then(|| Evidence::new("a leader that was removed has stepped down"))
}

fn leads(_: &Raft, node: &Node<'_, Member>) -> Option<(Term, Id)> {
    Some((node.state.map(State::server)?.leads()?, node.id))
}

fn two_lead(_: &Raft, leaders: &[Option<(Term, Id)>]) -> Option<Evidence> {
    let mut leaders = leaders.iter().flatten();
    let (term, one) = leaders.next()?;
    let (other_term, other) = leaders.find(|(other, _)| other != term)?;
    Some(Evidence::new(format!("{one:?} leads in term {term}, and {other:?} in term {other_term}")))
}

fn answers(_: &Raft, node: &Node<'_, Member>) -> Option<(Id, usize)> {
    match node.state.map(State::server)?.role {
        Status::Leader { read: Some(Read { is_answered: true, index, .. }), .. } => Some((node.id, index)),
        _ => None,
    }
}

fn answered(_: &Raft, answers: &[Option<(Id, usize)>]) -> Option<Evidence> {
    let (leader, index) = answers.iter().flatten().find(|(_, index)| *index > 0)?;
    Some(Evidence::new(format!("{leader:?} answers a read with what is committed up to index {index}")))
}
