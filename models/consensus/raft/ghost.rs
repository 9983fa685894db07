//! What the observer remembers: elections, votes, commitments, and the few steps that must never be taken.
//!
//! On a duplicating network most of it follows from the messages ever sent, so it hardly multiplies states.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;

use quorate::model::{CallFact, Cause, Facts, Operations, Step};
use quorate::{Id, Rename, history};
use serde::{Serialize, Serializer};

use super::config::{Config, Members};
use super::extension::Extension;
use super::log::{Entry, Log, Term};
use super::message::Msg;
use super::state::{FollowerRead, Read, Server, Status, Timer, is_default};
use super::{Member, Raft, State};
use crate::consensus::tally::Operation;

pub(super) type Won = BTreeSet<(Term, Id, Log)>;
pub(super) type Committed = BTreeMap<(usize, Entry), Term>;
pub(super) type Calls = Operations<Operation, usize>;

/// What happened so far.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Rename)]
#[serde(remote = "Self")]
pub struct Ghost {
    /// The term, leader and log of each election that was won.
    pub won: Won,
    /// The first vote, by term and voter.
    pub votes: BTreeMap<(Term, Id), Id>,
    /// What was committed at which index, and the lowest term of a server that committed it.
    pub committed: Committed,
    /// Whether a server has removed an entry that conflicted with its leader's.
    pub truncated: bool,
    /// Whether a server has removed a configuration from its log, and gone back to the one before.
    pub undone: bool,
    /// Whether a leader has stepped down because it was removed.
    pub stepped_down: bool,
    /// Whether a server has replaced its log by a snapshot.
    pub installed: bool,
    /// How much was committed when each server took the read that it has not answered.
    pub reads: BTreeMap<Id, usize>,
    /// The servers that had an election timeout, a restart or a failed quorum check. Recorded only with pre-votes.
    pub silent: BTreeSet<Id>,
    /// The term of the latest election. Recorded only with pre-votes.
    pub stood: Term,
    /// The requests of clients and their answers. Recorded only with `clients`.
    pub calls: Calls,
    /// The first breach of each kind that a step shows by itself. The other kinds have their own fields, so that a
    /// property depends only on the facts of its kind.
    pub breaches: BTreeSet<Breach>,
    /// The first [`Breach::VotedTwice`].
    #[serde(skip)]
    pub voted_twice: Option<Breach>,
    /// The first [`Breach::StaleRead`].
    #[serde(skip)]
    pub stale_read: Option<Breach>,
    /// The first [`Breach::OutOfContact`].
    #[serde(skip)]
    pub out_of_contact: Option<Breach>,
    /// Pairs of a leader and a server that has answered it since its last quorum check.
    #[serde(skip_serializing_if = "is_default")]
    pub contacts: BTreeSet<(Id, Id)>,
    /// The extensions that have acted, sorted.
    #[serde(skip_serializing_if = "is_default")]
    pub used: Vec<Extension>,
}

/// A step that must never be taken.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub enum Breach {
    /// A server voted twice in one term.
    VotedTwice {
        /// The server.
        voter: Id,
        /// The term.
        term: Term,
        /// Its first and its second vote.
        candidates: (Id, Id),
    },
    /// A leader removed or replaced an entry of its own log.
    Overwrote(Id),
    /// The commit index of a server that is up fell.
    CommitFell(Id, usize, usize),
    /// A server answered a read up to the first index, although the second was committed when the read began.
    StaleRead(Id, usize, usize),
    /// A leader passed its quorum check, although only these servers had answered.
    OutOfContact(Id, Members),
    /// A follower refused a pre-vote to its leader, whose log was up to date.
    LeaderRefused(Id, Id),
}

/// What the observer records of a step.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Fact {
    /// A server became leader of a term, with this log.
    Won(Term, Id, Log),
    /// A server voted in a term, for this one.
    Voted(Term, Id, Id),
    /// A server in this term committed an entry.
    Committed(Term, usize, Entry),
    /// A server removed an entry from its log.
    Truncated,
    /// A server removed a configuration from its log.
    Undone,
    /// A leader stepped down because it was removed.
    SteppedDown,
    /// A server replaced its log by a snapshot.
    Installed,
    /// A server took a read.
    Asked(Id),
    /// A server answered its read with what is committed up to an index.
    Answered(Id, usize),
    /// A server had an election timeout, a restart or a failed quorum check.
    Silent(Id),
    /// A server started an election for this term.
    Stood(Term),
    /// A client's request or answer.
    Call(CallFact<Operation, usize>),
    /// A forbidden step.
    Breach(Breach),
    /// A leader received an answer from this server.
    Contact(Id, Id),
    /// A leader passed its quorum check in this configuration.
    PassedCheck(Id, Config),
    /// A leader's contacts no longer count: it has checked them, or it no longer leads.
    ContactsExpired(Id),
    /// An extension acted.
    Used(Extension),
}

history! {
    Ghost records Fact;

    Fact::Won(term, leader, log) => writes(won) { won.insert((*term, *leader, log.clone())); }
    &Fact::Voted(term, voter, candidate) => writes(votes, voted_twice) {
        let first = *votes.entry((term, voter)).or_insert(candidate);
        if first != candidate {
            voted_twice.get_or_insert(Breach::VotedTwice { voter, term, candidates: (first, candidate) });
        }
    }
    &Fact::Committed(term, index, entry) => writes(committed) {
        let earliest = committed.entry((index, entry)).or_insert(term);
        *earliest = term.min(*earliest);
    }
    Fact::Truncated => writes(truncated) { *truncated = true; }
    Fact::Undone => writes(undone) { *undone = true; }
    Fact::SteppedDown => writes(stepped_down) { *stepped_down = true; }
    Fact::Installed => writes(installed) { *installed = true; }
    Fact::Asked(leader) => writes(reads) reads(committed) {
        let index = committed.keys().map(|(index, _)| *index).max();
        reads.insert(*leader, index.unwrap_or(0));
    }
    &Fact::Answered(leader, index) => writes(reads, stale_read) {
        let due = reads.remove(&leader).unwrap_or(0);
        if index < due {
            stale_read.get_or_insert(Breach::StaleRead(leader, index, due));
        }
    }
    Fact::Silent(server) => writes(silent) { silent.insert(*server); }
    Fact::Stood(term) => writes(stood) { *stood = *term.max(stood); }
    Fact::Call(call) => writes(calls) { calls.record(call); }
    // One kind of breach must not hide another.
    Fact::Breach(breach) => writes(breaches) {
        if breaches.iter().all(|earlier| discriminant(earlier) != discriminant(breach)) {
            breaches.insert(breach.clone());
        }
    }
    Fact::Contact(leader, server) => writes(contacts) { contacts.insert((*leader, *server)); }
    Fact::PassedCheck(leader, config) => writes(out_of_contact) reads(contacts) {
        let own = contacts.iter().filter(|(of, _)| of == leader);
        let answered = own.fold(Members::default(), |all, (_, server)| all.with(*server));
        if !config.has_majority(answered.with(*leader)) {
            out_of_contact.get_or_insert(Breach::OutOfContact(*leader, answered));
        }
    }
    Fact::ContactsExpired(leader) => writes(contacts) { contacts.retain(|(of, _)| of != leader); }
    Fact::Used(extension) => writes(used) {
        if let Err(place) = used.binary_search(extension) {
            used.insert(place, *extension);
        }
    }
}

impl Ghost {
    /// The first breach of each kind. Traces and checkpoints have them as one set.
    pub(super) fn all_breaches(&self) -> BTreeSet<Breach> {
        let derived = [&self.voted_twice, &self.stale_read, &self.out_of_contact].into_iter().flatten();
        self.breaches.iter().chain(derived).cloned().collect()
    }
}

impl Serialize for Ghost {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // This calls the derived function, which `remote` has made an inherent one.
        Self::serialize(&Self { breaches: self.all_breaches(), ..self.clone() }, serializer)
    }
}

/// What a step adds to the ghost.
pub(super) fn observe(raft: &Raft, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
    let params = &raft.params;
    facts.extend(Extension::enabled(params).filter(|extension| extension.acts_in(raft, step)).map(Fact::Used));
    if params.check_quorum {
        of_contacts(raft, step, facts);
    }
    if params.sticky {
        facts.extend(refused_leader(step).map(Fact::Breach));
    }
    let before = step.before.map(State::server);
    let Some(after) = step.after.map(State::server) else { return };
    of_election(step.node, before, after, facts);
    of_commitment(step.node, before, after, facts);
    let steps_down = before.and_then(Server::leads) == Some(after.durable.term) && after.leads().is_none();
    let fails_check = steps_down && matches!(step.cause, Cause::Timeout(Timer::CheckQuorum));
    if steps_down && !fails_check {
        facts.push(Fact::SteppedDown);
    }
    of_log(step.node, before, after, facts);
    of_read(step.node, before, after, facts);
    of_follower_read(step.node, before, after, facts);
    if let Some(before) = before.filter(|_| params.clients) {
        of_client(params.servers, before, after, facts);
    }
    if !params.pre_vote {
        return;
    }
    if fails_check || matches!(step.cause, Cause::Timeout(Timer::Election | Timer::Silence) | Cause::Restart) {
        facts.push(Fact::Silent(step.node));
    }
    let stands = |state: &Server| (state.durable.voted_for == Some(step.node)).then_some(state.durable.term);
    if stands(after) != before.and_then(stands) {
        facts.extend(stands(after).map(Fact::Stood));
    }
}

fn of_election(server: Id, before: Option<&Server>, after: &Server, facts: &mut Facts<Fact>) {
    let vote = |me: &Server| me.durable.voted_for.map(|candidate| (me.durable.term, candidate));
    if let Some((term, candidate)) = vote(after)
        && before.and_then(vote) != Some((term, candidate))
    {
        facts.push(Fact::Voted(term, server, candidate));
    }
    if let Some(term) = after.leads()
        && before.and_then(Server::leads) != Some(term)
    {
        facts.push(Fact::Won(term, server, after.durable.log.clone()));
    }
}

fn of_commitment(server: Id, before: Option<&Server>, after: &Server, facts: &mut Facts<Fact>) {
    // Entries in a snapshot are applied, so they count as committed.
    let reached = |me: &Server| me.commit.max(me.durable.snapshot);
    let known = before.map_or(0, reached);
    let new = (known + 1..=reached(after)).filter_map(|index| Some((index, after.durable.log.get(index)?)));
    facts.extend(new.map(|(index, entry)| Fact::Committed(after.durable.term, index, entry)));
    if reached(after) < known {
        facts.push(Fact::Breach(Breach::CommitFell(server, known, reached(after))));
    }
}

fn of_log(server: Id, before: Option<&Server>, after: &Server, facts: &mut Facts<Fact>) {
    let Some(before) = before else { return };
    let was = &before.durable.log;
    let is = &after.durable.log;
    if after.durable.snapshot > was.len() {
        facts.push(Fact::Installed);
    }
    if is.extends(was) {
        return;
    }
    facts.push(Fact::Truncated);
    if was.config(was.len()).is_some_and(|(index, _)| is.get(index) != was.get(index)) {
        facts.push(Fact::Undone);
    }
    if before.leads().is_some() && before.leads() == after.leads() {
        facts.push(Fact::Breach(Breach::Overwrote(server)));
    }
}

fn of_read(server: Id, before: Option<&Server>, after: &Server, facts: &mut Facts<Fact>) {
    let (was, Some(is)) = (before.and_then(read_of), read_of(after)) else { return };
    if was.is_none() {
        facts.push(Fact::Asked(server));
    }
    if is.is_answered && !was.is_some_and(|was| was.is_answered) {
        facts.push(Fact::Answered(server, is.index));
    }
}

fn of_follower_read(server: Id, before: Option<&Server>, after: &Server, facts: &mut Facts<Fact>) {
    match (before.is_some_and(Server::has_open_follower_read), after.follower_read) {
        (false, Some(FollowerRead::Asked(_))) => facts.push(Fact::Asked(server)),
        (true, Some(FollowerRead::Closed)) => facts.push(Fact::Answered(server, after.commit)),
        _ => {}
    }
}

/// Records the answers that reach a leader, independently of the leader's own count.
fn of_contacts(raft: &Raft, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
    let Some(term) = step.before.map(State::server).and_then(Server::leads) else { return };
    let Some(after) = step.after.map(State::server).filter(|after| after.leads().is_some()) else {
        return facts.push(Fact::ContactsExpired(step.node));
    };
    match step.cause {
        Cause::Deliver { src, msg } if msg.is_follower_answer(term) => facts.push(Fact::Contact(step.node, src)),
        Cause::Timeout(Timer::CheckQuorum) => {
            facts.extend([Fact::PassedCheck(step.node, after.config(raft)), Fact::ContactsExpired(step.node)]);
        }
        _ => {}
    }
}

fn refused_leader(step: &Step<'_, Member>) -> Option<Breach> {
    let Cause::Deliver { src, msg: Msg::RequestPreVote { term, end } } = step.cause else { return None };
    let me = step.after.map(State::server)?;
    let is_due = me.leader == Some(src) && *term > me.durable.term && *end >= me.durable.log.end();
    (is_due && step.sent.is_empty()).then_some(Breach::LeaderRefused(step.node, src))
}

/// Records the requests and answers of the leader's client. Clients are not nodes: they are numbered by term, after the
/// servers.
fn of_client(servers: usize, before: &Server, after: &Server, facts: &mut Facts<Fact>) {
    let Some(term) = after.leads().filter(|_| before.leads() == after.leads()) else { return };
    let client = Id::from(servers + term - 1);
    let was = &before.durable.log;
    let is = &after.durable.log;
    if is.requests_of(term) > was.requests_of(term) {
        facts.push(Fact::Call(CallFact::Invoked(client, Operation::Append)));
    }
    let is_own = |entry: Entry| entry.term == term && entry.config.is_none();
    let new = (before.commit + 1..=after.commit).filter(|index| is.get(*index).is_some_and(is_own));
    facts.extend(new.map(|index| Fact::Call(CallFact::Returned(client, is.requests_up_to(index)))));
    let (was_read, Some(read)) = (read_of(before), read_of(after)) else { return };
    if was_read.is_none() {
        facts.push(Fact::Call(CallFact::Invoked(client, Operation::Read)));
    }
    if read.is_answered && !was_read.is_some_and(|was| was.is_answered) {
        facts.push(Fact::Call(CallFact::Returned(client, is.requests_up_to(read.index))));
    }
}

/// The read that a leader has taken from its own client.
fn read_of(me: &Server) -> Option<Read> {
    match &me.role {
        Status::Leader { read, .. } => read.clone().filter(|read| read.follower.is_none()),
        Status::Follower | Status::PreCandidate { .. } | Status::Candidate { .. } => None,
    }
}
