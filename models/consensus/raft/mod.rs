//! Raft: servers elect a leader, which replicates one log.
//!
//! How can servers apply the same entries in the same order, and never lose a committed one, although leaders crash?
//!
//! Server 0 wins term 1 with the vote of server 1. It appends an entry, server 1 copies it, and with two of three it is
//! committed. Server 0 crashes. Server 2, which lacks the entry, campaigns in term 2, and server 1 refuses, because its own
//! log is more up-to-date. Only a server with the entry can win, and it then copies its log to the others.
//!
//! **Source.** Diego Ongaro and John Ousterhout, [*In Search of an Understandable Consensus Algorithm*] (extended
//! version, 2014), cited by "section" and "figure". Ongaro's [thesis], *Consensus: Bridging Theory and Practice*
//! (2014), with the correction of chapter 4 that its errata list.
//!
//! **Modelled.** Elections, the log, commitment, stable storage, crashes and restarts, rule by rule as in figure 2. A
//! leader sends whenever it has something new for a follower. With a duplicating network (the default) a message stands
//! for itself and all its repetitions, any of which may arrive late or never.
//!
//! | parameter | adds | thesis | file |
//! |---|---|---|---|
//! | | elections | 3.4, 3.6.1 | `election` |
//! | | replication and commitment | 3.5, 3.6.2 | `replication` |
//! | | stable storage and restarts | 3.8 | `server` |
//! | `refusals` | an answer to a vote request of an old term | 3.3 | `election` |
//! | `hints` | a refused append says where the logs may agree | 3.5, 4.2.1 | `replication` |
//! | `transfer` | transfer of leadership | 3.10 | `transfer` |
//! | `membership` | changes by one server, or by joint consensus | 4.1, 4.2.2, 4.3 | `membership` |
//! | `stored_config` | a copy of the configuration, apart from the log | | `stored_config` |
//! | `learners` | servers that catch up before they are added | 4.2.1 | `membership` |
//! | `sticky` | no votes against a leader that is heard | 4.2.3 | `contact` |
//! | `compaction` | snapshots | 5.1 | `snapshot` |
//! | `check_quorum` | a leader without a quorum steps down | 6.2 | `contact` |
//! | `reads`, `follower_reads` | reads by read index | 6.4 | `reading` |
//! | `leases` | reads under a lease, in timed mode | 6.4.1 | `lease` |
//! | `pre_vote` | pre-votes | 9.6 | `election` |
//! | `parallel_write` | the leader sends while its disk writes | 10.2.1 | `server` |
//! | `fast_heartbeats` | heartbeats that bypass the main thread | | `replication` |
//!
//! With `clients` each leader serves one client in its term, which sends one request after the other. The answers are
//! checked against a list to which clients append and whose length they read.
//!
//! **Writes and messages.** A server writes to its disk before it sends what depends on the write, and both are one
//! step. A crash between them looks like a crash after which the messages get lost, which the network allows anyway.
//! There is one exception in practice: a leader may send an entry to its followers while its own disk writes it
//! (thesis, 10.2.1). With `parallel_write` the leader's write is a step of its own, and the leader counts itself for an
//! entry only after that.
//!
//! # Differences from the thesis
//!
//! - A leader commits an entry of its term before it changes the configuration. Section 4.1 lacks this rule, and is
//!   unsafe without it (`change-before-commit`).
//! - A server answers a pre-vote request of an old term with its own term. Section 9.6 does not mention this, and
//!   elections can stall without it (`pre-vote-silent-to-late`).
//! - Leases need two more rules than 6.4.1 gives: a server waits after a restart before it votes
//!   (`vote-after-restart`), and an aborted transfer does not restore leases (`lease-after-transfer`).
//! - A follower may vote for the leader that it hears. In 4.2.3 it waits for its timeout even then.
//! - A hint is the last position at which the logs may agree. Section 3.5 suggests the start of the conflicting term,
//!   and 4.2.1 the length of the log.
//! - A learner has caught up when it has all committed entries. Section 4.2.1 times rounds of replication instead.
//! - The heartbeats that confirm a read or a lease are messages of their own, not empty appends.
//!
//! # Not modelled
//!
//! - Sessions of clients (thesis, 6.3). A timer of the leader takes an entry or a read, an entry names no command, and
//!   the state machine is the list of committed entries. A client whose leader is gone gets no answer and does not ask
//!   another leader: a retry needs a table of requests, which is part of the state machine.
//! - The no-op entry with which a leader begins its term (thesis, 6.4), to learn what is committed. An entry of
//!   a client does that here, and a leader without one answers no read.
//! - Several reads in one term. A follower's read that the leader does not accept stays unanswered.
//! - A state machine that lags behind the commit index. It would apply the same entries later, and a read would wait
//!   for it (thesis, 6.4, step 4).
//! - A crash between a write and its messages. "Writes and messages" above explains why no run is missing.
//! - Refusals of votes within the candidate's term. They change nothing at the candidate.
//! - The first configuration as an entry: every log would begin with the same one.
//! - Learners as entries of the configuration. With `learners`, every server that is not a member is one.
//! - A server that has lost its disk (thesis, 3.8). A removed server that is added again has its old log.
//! - Chunks of snapshots (thesis, 5.1). A snapshot takes effect only with its last chunk. Saving it and discarding the
//!   log are one write here, so an implementation must recover from a crash between the two.
//! - Pipelined appends (thesis, 10.2.2). A follower applies the same consistency check to each of them.
//! - Durations other than those of leases and of the minimum election timeout. Other timers may fire at any moment, so
//!   with `check_quorum` even a well-connected leader may step down, and `progress` then says little.
//!
//! Parameters bound terms and entries; within these bounds the search is complete. To make a search smaller, use
//! `start`, `candidates`, `write_terms` and `read_term`.
//!
//! [*In Search of an Understandable Consensus Algorithm*]: https://raft.github.io/raft.pdf
//! [thesis]: https://github.com/ongardie/dissertation

mod config;
mod contact;
mod deviation;
mod disk;
mod election;
mod extension;
mod extension_properties;
mod ghost;
mod hash;
mod lease;
mod log;
mod membership;
mod message;
mod notes;
mod params;
mod properties;
mod reading;
mod replication;
mod server;
mod snapshot;
mod start;
mod state;
mod stored_config;
mod transfer;

use quorate::Envelope;
use quorate::model::{Cause, Environment, Facts, Hints, LogInvariant, Node, Step, StoragePart, Symmetry};
use quorate::system::Linearization;

use super::tally::Tally;

pub use config::{Config, Members};
pub use deviation::Deviation;
pub use extension::Extension;
pub use ghost::{Breach, Fact, Ghost};
pub use log::{Entry, Log, Position, Term};
pub use params::{Direction, Membership, Params, Start};
pub use state::{Durable, FollowerRead, Lease, Read, Server, Status, Transfer};

quorate::protocol! {
    /// Raft.
    pub protocol Raft;
    source "Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm (ATC 2014; extended version), \
            sections 5 to 8; Ongaro's thesis (2014), chapters 3 and 4, 5.1, 6.2, 6.4, 9.6 and 10.2.1";
    modelled "leader election, log replication, commitment, stable storage, pre-votes, check-quorum, transfer of \
              leadership, reads by read index, under leases and at followers, clients of one leader each, changes of \
              the membership, one server at a time or by joint consensus, learners, snapshots";
    left_out "client sessions; the empty entry that begins a term, so a leader without a request serves no read; \
              several reads in one term; a state machine that lags behind the commit index; pipelining; chunks of \
              snapshots; commands, because leader, term and index identify an entry";

    params Params;
    deviations Deviation;

    require params.candidates <= params.servers,
        "{} candidates are more than the {} servers", params.candidates, params.servers;
    require params.members <= params.servers, "{} members are more than the {} servers", params.members, params.servers;
    /// The initial configuration.
    let first: Config = params.first();
    require params.start.unmet_size(&params).is_none(),
        "this start needs {}", params.start.unmet_size(&params).unwrap_or_default();
    require !params.clients || matches!(params.start, Start::Empty | Start::Leader),
        "`clients` needs a start without entries: `empty` or `leader`";
    require params.requests <= 8 || !matches!(params.start, Start::Figure8 | Start::Deposed),
        "this start puts all requests into a log: it needs bounds, and `requests` of at most 8";
    require params.leases == 0 || params.sticky,
        "`leases` needs `sticky=true`: followers must not vote while they hear a leader";
    require !(params.clients && params.fast_heartbeats),
        "`clients` cannot be combined with `fast_heartbeats`: turn one of them off";

    /// A message.
    type Msg = message::Msg;
    /// What may happen to a server at any moment.
    type Timer = state::Timer;

    role server: [Server; params.servers] from params.start.state(id, params);
    storage Durable;
    symmetric server;
    // A message may come late, more than once, or never (section 5.1: servers repeat what is not answered).
    network Duplicating;
    history Ghost = params.start.ghost();
    properties properties::all().into_iter().chain(extension_properties::all()).collect::<Vec<_>>();

    labels {
        message {
            Msg::RequestVote { term, by_transfer: true, .. } => "RequestVote term {term}, by transfer",
            Msg::RequestVote { term, end, .. } => "RequestVote term {term}, {end}",
            Msg::Vote { term } => "vote granted, term {term}",
            Msg::RequestPreVote { term, end } => "PreVote term {term}, {end}",
            Msg::PreVote { term } => "pre-vote granted, term {term}",
            Msg::Behind { term } => "refused: the term is {term}",
            Msg::Append { term, prev, entries, commit } => ("AppendEntries term {term}, {}{}", match entries.len() {
                0 if prev.index == 0 => "no entries".to_owned(),
                0 => format!("no entries after {}", prev.index),
                1 => format!("entry {}", prev.index + 1),
                count => format!("entries {}-{}", prev.index + 1, prev.index + count),
            }, if *commit > 0 { format!(", commit {commit}") } else { String::new() }),
            Msg::InstallSnapshot { term, snapshot } => ("InstallSnapshot term {term}, up to {}", snapshot.len()),
            Msg::Appended { term, matched } => "appended up to {matched}, term {term}",
            Msg::NotAppended { term, hint: None } => "append refused, term {term}",
            Msg::NotAppended { term, hint: Some(hint) } => ("append refused, term {term}, hint {}", hint.index),
            Msg::Confirm { term } => "heartbeat for a read, term {term}",
            Msg::Confirmed { term } => "leader confirmed, term {term}",
            Msg::RequestLease { term, round } => "heartbeat {round} for a lease, term {term}",
            Msg::LeaseAck { term, round } => "lease {round} granted, term {term}",
            Msg::RequestReadIndex { term } => "ReadIndex? term {term}",
            Msg::ReadIndex { term, index } => "ReadIndex {index}, term {term}",
            Msg::TimeoutNow { term } => "TimeoutNow term {term}",
        }
        timer {
            Timer::Election => "election timeout",
            Timer::Request => "a client proposes an entry",
            Timer::Change(members) => "change the members to {members:?}",
            Timer::LeaveJoint => "leaves the joint configuration",
            Timer::Compact => "takes a snapshot",
            Timer::Read | Timer::FollowerRead => "a client reads",
            Timer::Resend => "resends",
            Timer::Write => "its disk has written the log",
            Timer::Silence => "has not heard from a leader",
            Timer::CheckQuorum => "checks its quorum",
            Timer::Lease => "asks for a lease",
            Timer::Transfer(to) => "transfer the leadership to {to:?}",
            Timer::AbortTransfer => "the transfer times out",
            Timer::Dispatch => "appends the accepted entry",
        }
        action {
            Timer::Request | Timer::Change(_) | Timer::LeaveJoint | Timer::Compact | Timer::Read | Timer::FollowerRead
                | Timer::Write | Timer::CheckQuorum | Timer::Lease | Timer::Transfer(_) | Timer::Dispatch
        }
    }

    impl {
        /// A real server repeats each request until it is answered. The model leaves those copies out.
        fn assumes_reliable_links(&self) -> bool {
            true
        }

        const LOG_INVARIANTS: &'static [LogInvariant] = &[
            LogInvariant::one_node("election-safety", "role", "Leader", "durable.term"),
            LogInvariant::one_choice("votes-once", "durable.voted_for", "durable.term"),
        ];

        fn storage_parts(&self) -> Vec<StoragePart<Durable>> {
            vec![disk::LOG]
        }

        fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
            ghost::observe(self, step, facts);
        }

        fn linearization(ghost: &Ghost) -> Option<Linearization> {
            ghost.calls.calls().next().map(|_| ghost.calls.linearization(Tally::default()))
        }

        /// Servers are interchangeable unless they differ in their election timer, reads, membership or initial state.
        fn symmetry(&self) -> Option<Symmetry<Self>> {
            let is_first_leader = |ix: usize| match self.params.start {
                Start::Empty => Some(false),
                Start::Leader | Start::Committed => Some(ix == 0),
                Start::Figure8
                | Start::Overwritten
                | Start::Removed
                | Start::Begun
                | Start::Deposed
                | Start::Diverged
                | Start::Contested
                | Start::Promoted => None,
            };
            let mut kinds: BTreeMap<(bool, bool, bool, bool), Vec<Id>> = BTreeMap::new();
            for ix in 0..self.params.servers {
                let server = Id::from(ix);
                let kind = (
                    is_first_leader(ix)?,
                    self.params.campaigns(server),
                    self.params.first().contains(server),
                    self.params.is_reader(server),
                );
                kinds.entry(kind).or_default().push(server);
            }
            Some(Symmetry::of_groups(kinds.into_values()))
        }

        /// Votes, requests for votes and replies to a leader are stale if their term is over for their receiver: it ignores
        /// them, and its term survives a crash. Other requests are not stale, since the receiver answers them with its own
        /// term.
        fn is_stale(&self, node: &Node<'_, Member>, message: &Envelope<Msg>) -> bool {
            let term = node.state.map(|State::Server(me)| me.durable.term).or_else(|| node.storage.map(|saved| saved.term));
            let over = |of: Term| term.is_some_and(|term| of < term);
            match message.msg {
                // Every message makes the main thread append its entry first.
                _ if self.params.fast_heartbeats => false,
                Msg::Vote { term }
                | Msg::Appended { term, .. }
                | Msg::Confirmed { term }
                | Msg::NotAppended { term, .. }
                | Msg::LeaseAck { term, .. }
                | Msg::RequestReadIndex { term }
                | Msg::ReadIndex { term, .. }
                | Msg::TimeoutNow { term } => over(term),
                Msg::RequestVote { term, .. } => over(term) && !self.params.refusals,
                Msg::RequestLease { .. }
                | Msg::PreVote { .. }
                | Msg::RequestPreVote { .. }
                | Msg::Behind { .. }
                | Msg::Append { .. }
                | Msg::InstallSnapshot { .. }
                | Msg::Confirm { .. } => false,
            }
        }

        fn hints(params: &Self::Params, environment: &Environment) -> Hints {
            // A leader begins a change only after it has committed an entry of its own term.
            let can_commit = params.requests > 0 || matches!(params.start, Start::Committed | Start::Removed);
            // Another configuration may be so small that it needs each of its members.
            let has_all = params.membership == Membership::Fixed && params.members == 0;
            let half = if has_all { params.servers.div_ceil(2) } else { 1 };

            Hints::default()
                .conditional(
                    environment.may_lose_nodes(half),
                    &["progress", "elects", "reads-answered"],
                    "a majority is up",
                )
                .unused_unless(params.membership != Membership::Fixed, &["membership", "changes", "direction"])
                .unused_unless(params.leases > 0, &["lease_ticks"])
                .unused_unless(params.start != Start::Empty, &["start"])
                // The heading has the bounds themselves.
                .unused_unless(false, &["bounded"])
                .secondary(&[
                    "votes-once",
                    "leader-append-only",
                    "terms-in-order",
                    "match-accurate",
                    "config-current",
                    "extensions-used",
                ])
                .off_unless(params.membership == Membership::Fixed || can_commit, &["leader-completeness"], "-p requests=1")
                .off_unless(
                    params.reads || params.follower_reads || params.leases > 0,
                    &["reads-current", "reads-answered", "answered"],
                    "-p reads=true",
                )
                .off_unless(params.clients, &["linearizable"], "-p clients=true")
                .off_unless(properties::watches_first_leader(params), &["undisturbed"], "-p pre_vote=true -p start=leader")
                .off_unless(
                    params.membership != Membership::Fixed || matches!(params.start, Start::Removed | Start::Begun),
                    &["steps-down", "change-committed", "change-undone", "leader-removed"],
                    "-p membership=single -p start=leader",
                )
                .off_unless(params.compaction, &["installed"], "-p compaction=true")
                .off_unless(params.hints, &["match-accurate"], "-p hints=true")
                .off_unless(params.check_quorum, &["in-contact"], "-p check_quorum=true")
                .off_unless(params.sticky && params.pre_vote, &["leader-recognised"], "-p sticky=true -p pre_vote=true")
                .off_unless(params.leases > 0, &["lease-exclusive"], "-p leases=1 -p sticky=true")
                .off_unless(params.transfer, &["transfer-ready"], "-p transfer=true")
                .off_unless(params.stored_config, &["config-current"], "-p stored_config=true")
                .progress_assumes_if(
                    !params.resends && !environment.loss.total.allows_any(),
                    &["progress"],
                    "no message is lost",
                    "quorate check raft -p start=leader -p terms=1 --loss 2",
                )
                .progress_assumes(
                    "elects",
                    "split votes end before the last term",
                    r#"quorate check raft-timers --timing '{mode="timed",delay=0}' --crashes '{total=1,in_flight="lost"}'"#,
                )
        }

        fn applies(&self, property: &str) -> bool {
            property != "undisturbed" || properties::watches_first_leader(&self.params)
        }

        fn step_note(&self, step: &Step<'_, Member>) -> Option<String> {
            match step.cause {
                Cause::Start => notes::start(self, step.after?.server()),
                _ => notes::step(self, step.before?.server(), step.after?.server()),
            }
        }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<Raft>;

impl State {
    /// The state of the server: every node is one.
    pub fn server(&self) -> &Server {
        let Self::Server(me) = self;
        me
    }
}
