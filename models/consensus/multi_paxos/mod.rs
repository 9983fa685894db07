//! Multi-Paxos: one instance of Paxos for each slot of a log, with a leader that runs phase 1 for all slots at once.
//!
//! How can replicas execute the same commands in the same order, with one round trip for each, although leaders crash?
//!
//! There are three replicas. Replica 0 gets a quorum of promises for its ballot, once. It then proposes a request in
//! slot 1 and another in slot 2, and votes for both. Replica 2 votes only in slot 2, and replica 0 crashes. Replica 1
//! prepares a higher ballot. The promises report the vote in slot 2, which may be chosen, so replica 1 proposes that
//! request again. They report no vote in slot 1, so nothing is chosen there. Replica 1 fills this *hole* with a no-op,
//! because slot 2 cannot be executed before slot 1.
//!
//! **Why it works.** Each slot is safe for the same reason as single-decree Paxos, whose module explains ballots,
//! promises and *chosen*. Phase 1 does not depend on the command, so one Prepare serves all slots.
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
//! - Failure detection. A leader stays until it hears of a higher ballot, and any candidate (a replica that the
//!   parameter `candidates` allows to lead) may begin one at any moment.
//! - Changes of the membership through the log, and a limit to the open slots (alpha), which matters only to those.
//! - Reports from some slot on, instead of all slots: they only shorten phase 1.
//! - Catching up. The leader announces how much is chosen as votes arrive, but no timer resends that notice. A follower
//!   that lacks a chosen command waits: the next leader asks for votes in all slots.
//!
//! Parameters bound the rounds and the slots; within these bounds the search is complete.
//!
//! | file | what |
//! |---|---|
//! | `message` | ballots, slots, commands, the messages |
//! | `stored` | what survives a crash |
//! | `replica` | a replica's status, its disk, and the rule for each message |
//! | `voting` | phases 1 and 2 |
//! | `execution` | executing chosen commands |
//! | `start` | states to start from |
//! | `client` | a client |
//! | `ghost` | what the observer records |
//! | `properties` | the properties |
//!
//! [*Paxos Made Simple*]: https://lamport.azurewebsites.net/pubs/paxos-simple.pdf

mod client;
mod execution;
mod ghost;
mod message;
mod properties;
mod replica;
mod start;
mod stored;
mod voting;

use quorate::Envelope;
use quorate::model::{Environment, Facts, Hints, Node, Step, Symmetry};
use quorate::system::Linearization;

use super::tally::{Operation, Tally};
pub use ghost::{Fact, Ghost};
#[doc(hidden)]
pub use message::Timer::Lead;
pub use message::{Ballot, Command, Request, Slot, Vote, Votes};
pub use replica::{Proposer, Status};
pub use start::Start;
pub use stored::{Durable, Stored};

quorate::protocol! {
    /// Multi-Paxos.
    pub protocol MultiPaxos;
    source "Lamport, Paxos Made Simple (2001), section 3, https://lamport.azurewebsites.net/pubs/paxos-simple.pdf; van \
            Renesse and Altinbuken, Paxos Made Moderately Complex (2015)";
    modelled "a log with one leader at a time, phase 1 for all slots at once, no-ops in holes, execution in order, \
              reads through the log, stable storage";
    left_out "membership changes; leader election (a timer may make any candidate lead at any moment); partial reports \
              in phase 1 (they only save bytes)";

    /// The size of the cluster, and the bounds of the search.
    params {
        /// Number of replicas.
        replicas = 3 in 1..=5,
        /// How many replicas, from the first on, may become leader; 0 for all.
        candidates = 2 in 0..=5,
        /// Number of rounds: each replica may begin one ballot in each.
        rounds = 1 in 1..=4,
        /// Number of slots in the log; 0 for no limit. A leader whose log is full ignores new requests.
        slots = 0 in 0..=6,
        /// Whether the leader and the acceptor of a replica are separate processes that exchange messages. Otherwise a
        /// leader votes in the step in which it asks the others.
        separate_acceptor = false,
        /// Number of clients that write.
        clients = 1 in 0..=3,
        /// Number of clients that read.
        readers = 0 in 0..=2,
        /// Number of requests of each client, one after the other.
        operations = 1 in 1..=3,
        /// Whether clients and leaders resend unanswered messages. Only `progress` needs this, and it makes the
        /// liveness search much longer.
        resends = true,
        /// The state in which a run starts.
        start = Start::Empty,
    }

    /// Mistakes of a replica.
    deviations {
        /// Quorums are one replica too small.
        Minority breaks agreement,
        /// The leader ignores the reported votes, as if it had skipped the prepare phase, and reuses the first slots.
        IgnoreReports breaks agreement,
        /// The leader fills all slots up to the last that is reported with no-ops.
        NoOpOverVote breaks agreement,
        /// The leader does not fill the slots for which nothing is reported.
        LeaveHoles breaks progress,
        /// A replica reports no votes of slots that it has executed.
        ReportOpenOnly breaks agreement,
        /// A replica that promises reports the empty record of the next slot as a vote.
        BlankReport breaks validity,
        /// A replica votes in any ballot.
        AcceptNoCheck breaks agreement,
        /// A replica does not save what it promised.
        ForgetPromise breaks agreement,
        /// A replica does not save what it voted for.
        ForgetVotes breaks agreement,
        /// With `separate_acceptor`, a leader counts the vote of its own acceptor before the acceptor has voted.
        CountOwnVoteEarly breaks executed_chosen,
        /// On a commit notice, a replica executes its own votes without checking their ballot.
        CommitIndexBlind breaks executed_chosen,
        /// The leader answers reads from what it has executed, without a slot.
        LocalRead breaks linearizable,
        /// A request that is chosen for two slots takes effect in both.
        NoClientTable breaks executed_once,
    }

    require params.candidates <= params.replicas,
        "`candidates` is {}, but there are only {} replicas", params.candidates, params.replicas;
    require params.clients + params.readers > 0, "`clients` and `readers` are both 0: there must be at least one client";
    require params.start != Start::Hole || params.replicas == 3 && params.clients >= 2,
        "the start `hole` needs 3 replicas and at least 2 clients that write";
    require params.start != Start::Hole || params.has_slot(2), "the start `hole` needs at least 2 slots";
    let quorum: usize = params.replicas / 2 + usize::from(!deviations.has(Deviation::Minority));

    /// A message.
    type Msg = message::Msg;
    /// A timer.
    type Timer = message::Timer;

    /// A replica's state.
    role replica: [Replica; params.replicas] {
        /// The state that survives a crash.
        durable: Durable = params.start.durable(id, params.replicas),
        /// Its role in the promised ballot.
        role: Status = Status::Follower,
        /// The commands that it has executed, slot by slot from 1.
        ///
        /// Invariant: each is chosen for its slot.
        executed: Vec<Command>,
        /// With `separate_acceptor`, the replica's state as a proposer. Absent in JSON before its first ballot.
        #[serde(skip_serializing_if = "Option::is_none")]
        proposer: Option<Proposer>,
    }
    /// A client.
    role client: [Client; params.clients] {
        /// The number of its open request, from 1. One past the last when all are answered.
        request: usize = 1,
    }
    role reader: [Client; params.readers];
    storage Stored;
    tagged;
    symmetric client, reader;
    // A message may come late, more than once, or never.
    network Duplicating;
    history Ghost = params.start.ghost(params.replicas);
    properties properties::all();

    labels {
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

    impl {
        /// Its paper promises progress only if the messages between nodes arrive in the end.
        fn assumes_reliable_links(&self) -> bool {
            true
        }

        fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
            ghost::observe(self, step, facts);
        }

        /// Replicas that never lead are interchangeable, because no ballot contains their ids. So are clients of one kind.
        fn symmetry(&self) -> Option<Symmetry<Self>> {
            if self.params.start != Start::Empty {
                return None;
            }
            let voters = self.replica.iter().copied().filter(|id| !self.params.may_lead(*id)).collect();
            Some(Symmetry::of_groups([voters, self.client.to_vec(), self.reader.to_vec()]))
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
                (Some(State::Client(Client { request })), _) | (None, Some(Stored::Client { request })) => *request,
                _ => 0,
            };
            let (role, own) = match node.state {
                Some(State::Replica(me)) => (&me.role, me.ballot()),
                _ => (&Status::Follower, promised),
            };
            match &message.msg {
                Msg::Prepare(ballot) => durable.is_some_and(|durable| durable.is_past(*ballot)),
                Msg::Promise { ballot, .. } => {
                    let waits = matches!(role, Status::Preparing { .. });
                    Some(*ballot) < own || Some(*ballot) == own && !waits
                }
                Msg::Accepted(slot, ballot) => {
                    let counts = match role {
                        Status::Follower => false,
                        Status::Preparing { .. } => true,
                        Status::Leading { voters, .. } => voters.get(slot).is_none_or(|known| !known.contains(&message.src)),
                    };
                    Some(*ballot) < own || Some(*ballot) == own && !counts
                }
                Msg::Accept(_, vote) => Some(vote.ballot) < promised,
                Msg::Reply { number, .. } => *number < open,
                Msg::Request { .. } => {
                    let will_lead = self.may_begin(node.id, promised);
                    matches!(role, Status::Follower) && !will_lead
                }
                Msg::Commit(..) => false,
            }
        }

        fn linearization(ghost: &Ghost) -> Option<Linearization> {
            Some(ghost.calls.linearization(Tally::default()))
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
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<MultiPaxos>;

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

impl MultiPaxos {
    /// Whether a replica with this promise may begin another ballot.
    fn may_begin(&self, replica: Id, promised: Option<Ballot>) -> bool {
        self.params.may_lead(replica) && Ballot::next(replica, promised).round <= self.params.rounds
    }

    /// The operation of a client. The result is unused for a replica.
    fn operation(&self, node: Id) -> Operation {
        if self.reader.contains(&node) { Operation::Read } else { Operation::Append }
    }
}

impl State {
    /// The state of a replica.
    pub fn replica(&self) -> Option<&Replica> {
        match self {
            Self::Replica(me) => Some(me),
            Self::Client(_) => None,
        }
    }
}
