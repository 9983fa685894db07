//! Multi-Paxos: one instance of Paxos for each slot of a log, with a leader that runs phase 1 for all slots at once.
//!
//! **Source.** Leslie Lamport, [*Paxos Made Simple*] (2001), section 3; request handling follows Robbert van Renesse
//! and Deniz Altinbuken, *Paxos Made Moderately Complex* (2015).
//!
//! **Modelled.** Replicas that are proposers, acceptors and learners; phase 1 for all slots; a new leader that proposes
//! reported commands again and fills holes with no-ops; several open slots at once; execution in order; read-only
//! requests, which go through the log like all others; stable storage. Clients and leaders resend unanswered messages.
//!
//! **Leader and acceptor.** By default a leader votes in the same step in which it asks the others for their votes: its
//! vote is on disk before the messages leave. With `separate_acceptor` the two roles of a replica are separate
//! processes, as in van Renesse and Altinbuken: the leader asks its own acceptor by a message, which may arrive late,
//! and it continues although that acceptor has promised a higher ballot. Only its own promise remains one step with the
//! request for the others': it must be on disk first, or a leader that crashes could begin the same ballot twice.
//!
//! # Not modelled
//!
//! - The moment between a write to the disk and the messages that depend on it. A crash in that moment looks like a
//!   crash after which the messages get lost. The network may delay any message forever, so no run is missing.
//! - Failure detection. A leader stays until it hears of a higher ballot, and any candidate may begin one at any
//!   moment.
//! - Changes of the membership through the log, and a limit to the open slots (alpha), which matters only to those.
//! - Reports from some slot on, instead of all slots: they only shorten phase 1.
//! - Catching up. The leader announces once how much is chosen. A follower that lacks a chosen command waits: the next
//!   leader asks for votes in all slots.
//!
//! Parameters bound the rounds and the slots; within these bounds the search is complete.
//!
//! | file | what |
//! |---|---|
//! | `message` | ballots, slots, commands, the messages |
//! | `stored` | what survives a crash |
//! | `replica` | a replica's state, its disk, and the rule for each message |
//! | `voting` | phases 1 and 2 |
//! | `execution` | executing chosen commands |
//! | `start` | states to start from |
//! | `client` | a client |
//! | `member` | replicas and clients as one actor |
//! | `ghost` | what the observer records |
//! | `properties` | the properties |
//!
//! [*Paxos Made Simple*]: https://lamport.azurewebsites.net/pubs/paxos-simple.pdf

mod client;
mod execution;
mod ghost;
mod member;
mod message;
mod properties;
mod replica;
mod start;
mod stored;
mod voting;

use quorate::model::{
    Deviations, Environment, Facts, Hints, NetworkKind, Node, Property, Protocol, ProtocolInfo, Reductions, Roster,
    Step, Symmetry,
};
use quorate::system::Linearization;
use quorate::{Envelope, Id};

use super::tally::{Operation, Tally};
pub use client::Client;
pub use ghost::{Fact, Ghost};
pub use member::{Member, State};
#[doc(hidden)]
pub use message::Timer::Lead;
pub use message::{Ballot, Command, Msg, Request, Slot, Timer, Vote, Votes};
pub use replica::{Proposer, Replica, ReplicaState, Role};
pub use start::Start;
pub use stored::{Commands, Durable, Stored};

quorate::params! {
    /// The size of the cluster, and the bounds of the search.
    pub struct Params {
        /// Number of replicas.
        pub replicas: usize = 3, in 1..=5;
        /// How many replicas, from the first on, may become leader; 0 for all.
        pub candidates: usize = 2, in 0..=5;
        /// Number of rounds: each replica may begin one ballot in each.
        pub rounds: usize = 1, in 1..=4;
        /// Number of slots in the log; 0 for no limit. A leader whose log is full ignores new requests.
        pub slots: usize = 0, in 0..=6;
        /// Whether the leader and the acceptor of a replica are separate processes that exchange messages. Otherwise a
        /// leader votes in the step in which it asks the others.
        pub separate_acceptor: bool = false;
        /// Number of clients that write.
        pub clients: usize = 1, in 0..=3;
        /// Number of clients that read.
        pub readers: usize = 0, in 0..=2;
        /// Number of requests of each client, one after the other.
        pub operations: usize = 1, in 1..=3;
        /// Whether clients and leaders resend unanswered messages. Only `progress` needs this, and it makes the
        /// liveness search much longer.
        pub resends: bool = true;
        /// The state in which a run starts.
        pub start: Start = Start::Empty;
    }
}

impl Params {
    /// Whether the log has this slot.
    fn has_slot(&self, slot: Slot) -> bool {
        self.slots == 0 || slot <= self.slots
    }

    /// Whether a replica may become leader.
    fn may_lead(&self, replica: Id) -> bool {
        self.candidates == 0 || usize::from(replica) < self.candidates
    }
}

quorate::deviations! {
    /// Mistakes of a replica.
    pub enum Deviation {
        /// Quorums are one replica too small.
        Minority = "minority" breaks "agreement";
        /// The leader ignores the reported votes, as if it had skipped the prepare phase, and reuses the first slots.
        IgnoreReports = "ignore-reports" breaks "agreement";
        /// The leader fills all slots up to the last that is reported with no-ops.
        NoOpOverVote = "no-op-over-vote" breaks "agreement";
        /// The leader does not fill the slots for which nothing is reported.
        LeaveHoles = "leave-holes" breaks "progress";
        /// A replica reports no votes of slots that it has executed.
        ReportOpenOnly = "report-open-only" breaks "agreement";
        /// A replica that promises reports the empty record of the next slot as a vote.
        BlankReport = "blank-report" breaks "validity";
        /// A replica votes in any ballot.
        AcceptNoCheck = "accept-no-check" breaks "agreement";
        /// A replica does not save what it promised.
        ForgetPromise = "forget-promise" breaks "agreement";
        /// A replica does not save what it voted for.
        ForgetVotes = "forget-votes" breaks "agreement";
        /// With `separate_acceptor`, a leader counts the vote of its own acceptor before the acceptor has voted.
        CountOwnVoteEarly = "count-own-vote-early" breaks "executed-chosen";
        /// On a commit notice, a replica executes its own votes without checking their ballot.
        CommitIndexBlind = "commit-index-blind" breaks "executed-chosen";
        /// The leader answers reads from what it has executed, without a slot.
        LocalRead = "local-read" breaks "linearizable";
        /// A request that is chosen for two slots takes effect in both.
        NoClientTable = "no-client-table" breaks "executed-once";
    }
}

/// Multi-Paxos with these parameters and deviations.
#[derive(Clone, Debug)]
pub struct MultiPaxos {
    params: Params,
    deviations: Deviations<Deviation>,
}

impl MultiPaxos {
    fn replica_ids(&self) -> Vec<Id> {
        Id::vec_from(0..self.params.replicas)
    }

    fn replica(&self, id: Id) -> Replica {
        let peers = self.replica_ids().into_iter().filter(|peer| *peer != id).collect();
        Replica { id, peers, params: self.params.clone(), deviations: self.deviations }
    }

    fn client(&self, reads: bool) -> Member {
        let repeats = self.params.resends;
        Member::Client(Client { replicas: self.replica_ids(), operations: self.params.operations, reads, repeats })
    }

    /// The operation of a client. The result is unused for a replica.
    fn operation(&self, node: Id) -> Operation {
        let reads = usize::from(node) >= self.params.replicas + self.params.clients;
        if reads { Operation::Read } else { Operation::Append }
    }
}

impl Protocol for MultiPaxos {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "multi-paxos",
        title: "Multi-Paxos",
        source: "Lamport, Paxos Made Simple (2001), section 3, \
                 https://lamport.azurewebsites.net/pubs/paxos-simple.pdf; van Renesse and Altinbuken, Paxos Made \
                 Moderately Complex (2015)",
        modelled: "a log with one leader at a time, phase 1 for all slots at once, no-ops in holes, execution in order, \
                   reads through the log, stable storage",
        left_out: "membership changes; leader election (a timer may make any candidate lead at any moment); partial \
                   reports in phase 1 (they only save bytes)",
    };

    const REDUCTIONS: Reductions = Reductions::SYMMETRY.and(Reductions::STALE_MESSAGES);

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Member;
    type History = Ghost;

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        if params.candidates > params.replicas {
            return Err(format!(
                "`candidates` is {}, but there are only {} replicas",
                params.candidates, params.replicas
            ));
        }
        if params.clients + params.readers == 0 {
            return Err("`clients` and `readers` are both 0: there must be at least one client".to_owned());
        }
        if params.start == Start::Hole && (params.replicas != 3 || params.clients < 2) {
            return Err("the start `hole` needs 3 replicas and at least 2 clients that write".to_owned());
        }
        if params.start == Start::Hole && !params.has_slot(2) {
            return Err("the start `hole` needs at least 2 slots".to_owned());
        }
        Ok(Self { params, deviations })
    }

    fn roster(&self) -> Roster<Member> {
        Roster::new()
            .role("replica", self.replica_ids().into_iter().map(|id| Member::Replica(self.replica(id))))
            .role("client", (0..self.params.clients).map(|_| self.client(false)))
            .role("reader", (0..self.params.readers).map(|_| self.client(true)))
    }

    /// A message may come late, more than once, or never.
    fn network(&self) -> NetworkKind {
        NetworkKind::Duplicating
    }

    fn history(&self) -> Ghost {
        self.params.start.ghost(self.params.replicas)
    }

    fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
        let replica = self.replica(step.node);
        let effects = |executed: &[Command]| replica.effects(executed).collect::<Vec<_>>().into_iter();
        ghost::observe(self.operation(step.node), effects, step, facts);
    }

    /// Replicas that never lead are interchangeable, because no ballot contains their ids. So are clients of one kind.
    fn symmetry(&self) -> Option<Symmetry<Self>> {
        if self.params.start != Start::Empty {
            return None;
        }
        let voters = self.replica_ids().into_iter().filter(|id| !self.params.may_lead(*id)).collect();
        let clients = |from: usize, count: usize| Id::vec_from(from..from + count);
        let first = self.params.replicas;
        let readers = clients(first + self.params.clients, self.params.readers);
        Some(Symmetry::of_groups([voters, clients(first, self.params.clients), readers]))
    }

    /// These messages are stale: a Prepare or an Accept below the ballot that the replica has promised; a Prepare of a
    /// ballot in which the replica has voted; an answer in a ballot that its leader has left, or an answer that the
    /// leader no longer needs; a request to a replica that will never lead; a second answer to a client. Promises and
    /// answered requests survive a crash, and a leader that has lost its ballot in a crash does not resume it.
    fn is_stale(&self, node: &Node<'_, Member>, message: &Envelope<Msg>) -> bool {
        let durable = match (node.state, node.storage) {
            (Some(State::Replica(me)), _) => Some(&me.durable),
            (None, Some(Stored::Replica(durable))) => Some(durable),
            _ => None,
        };
        let promised = durable.and_then(|durable| durable.promised);
        let open = match (node.state, node.storage) {
            (Some(State::Client { request }), _) | (None, Some(Stored::Client { request })) => *request,
            _ => 0,
        };
        let (role, own) = match node.state {
            Some(State::Replica(me)) => (&me.role, me.ballot()),
            _ => (&Role::Follower, promised),
        };
        match &message.msg {
            Msg::Prepare(ballot) => durable.is_some_and(|durable| durable.is_past(*ballot)),
            Msg::Promise { ballot, .. } => {
                let waits = matches!(role, Role::Preparing { .. });
                Some(*ballot) < own || Some(*ballot) == own && !waits
            }
            Msg::Accepted(slot, ballot) => {
                let counts = match role {
                    Role::Follower => false,
                    Role::Preparing { .. } => true,
                    Role::Leading { voters, .. } => voters.get(slot).is_none_or(|known| !known.contains(&message.src)),
                };
                Some(*ballot) < own || Some(*ballot) == own && !counts
            }
            Msg::Accept(_, vote) => Some(vote.ballot) < promised,
            Msg::Reply { number, .. } => *number < open,
            Msg::Request { .. } => {
                let will_lead = self.replica(node.id).may_begin(promised);
                matches!(role, Role::Follower) && !will_lead
            }
            Msg::Commit(..) => false,
        }
    }

    fn linearization(ghost: &Ghost) -> Option<Linearization> {
        Some(ghost.calls.linearization(Tally::default()))
    }

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    fn hints(params: &Self::Params, environment: &Environment) -> Hints {
        Hints::default()
            .conditional(environment.has_faults(), &["progress"], "a leader has a quorum")
            .unused_unless(params.start != Start::Empty, &["start"])
            .progress_assumes("progress", "no leader outbids the last ballot", "quorate check paxos-duel")
            .off_unless(
                params.clients * params.operations > 1
                    || params.slots > 1
                    || params.rounds > 1
                    || params.start != Start::Empty,
                &["hole-filled"],
                "-p clients=2 -p resends=false",
            )
    }

    quorate::labels! {
        message {
            Msg::Request { number, reads: true } => "request {number}: read",
            Msg::Request { number, reads: false } => "request {number}: write",
            Msg::Reply { number, answer } => "reply to {number}: {answer}",
            Msg::Prepare(ballot) => "Prepare {ballot}",
            Msg::Promise { ballot, votes } if votes.is_empty() => "Promise {ballot}, no votes",
            Msg::Promise { ballot, votes } => ("Promise {ballot}, voted in {:?}", votes.keys()),
            Msg::Accept(slot, vote) => ("Accept slot {slot}, {}: {}", vote.ballot, vote.command),
            Msg::Accepted(slot, ballot) => "Accepted slot {slot}, {ballot}",
            Msg::Commit(slot, ballot) => "Commit up to slot {slot}, {ballot}",
        }
        timer {
            Timer::Lead => "tries to become leader",
            Timer::Resend => "resends",
        }
        action { Timer::Lead }
    }
}
