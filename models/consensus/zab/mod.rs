//! Zab, the atomic broadcast of ZooKeeper: the primary of an epoch broadcasts transactions, and the next primary first
//! brings a quorum to one history.
//!
//! How can servers deliver a primary's transactions in its order, and lose none that was delivered, although primaries fail?
//!
//! Server 0 leads epoch 1. It proposes a transaction, server 1 acknowledges it, and server 0 delivers it and fails. Server 2
//! never got the transaction, and now leads. It has server 1 accept epoch 2, which ends epoch 1, and server 1 reports its
//! history. Server 2 adopts that history, and proposes nothing new until a quorum has it.
//!
//! **Source.** Flavio Junqueira, Benjamin Reed, Marco Serafini, [*Zab: High-performance broadcast for primary-backup
//! systems*](https://doi.org/10.1109/DSN.2011.5958223) (DSN 2011), sections 3 to 5; André Medeiros, *ZooKeeper's atomic
//! broadcast protocol* (2012). Rules are named as in the paper: l.1.1 is the first rule of the leader in phase 1.
//!
//! **Modelled.** Phases 1 (discovery), 2 (synchronisation) and 3 (broadcast), recovery from disk, followers that join
//! late, connections between a leader and its followers that deliver in order or break. The packets of a broken
//! connection are never delivered. A client repeats a request that is not answered.
//!
//! **Retransmission.** A server ignores a packet that overtakes another. TCP would send it again, so the model declares
//! that a packet is retransmitted while its sender keeps the connection open. `progress` rests on this. The declaration
//! needs `resends` and a duplicating network, which are the defaults.
//!
//! **Election.** By default phase 0 is an oracle, as in the paper: any server may become leader at any moment. With
//! `election = "fast"` it is ZooKeeper's fast leader election: servers exchange votes in rounds, and join a leader that
//! others follow. The safety of the other phases does not depend on it, since discovery selects the history again. So
//! its own properties are: a vote goes to a history that is not behind, a leader has the votes of a quorum in one
//! round, and a server joins only a leader that was elected.
//!
//! **Writes and messages.** A server writes to its disk before it sends what depends on the write, and both are one
//! step. A crash between them looks like a crash after which the connection breaks, and it may break at any moment. The
//! exception in ZooKeeper is the primary, which proposes a transaction while its own disk writes it. With
//! `parallel_write` that write is a step of its own, and the primary counts itself only after that.
//!
//! **What the paper leaves open.** A follower that has accepted an epoch already, from this leader or from another that
//! chose the same one, must not accept it again. As in ZooKeeper (Zab 1.0) it answers, so that the leader can
//! synchronise it, and the answer does not count. Clients ask all servers, and the primary answers; it does not
//! broadcast a request that its history has.
//!
//! **Symmetry.** With the oracle, servers that lead or follow equally often are interchangeable, and so are clients.
//! Servers are not where the fast election compares their ids, or where the start says which server did what.
//!
//! # Not modelled
//!
//! - Observers, weights of votes, and the tie-breaker for two servers (ZOOKEEPER-3922).
//! - Heartbeats. They only detect broken connections, and here a connection may break at any moment.
//! - A crash between a write and its messages. "Writes and messages" above explains why no run is missing.
//! - The ways to send a part of a history (difference, snapshot, truncation), which all result in the same history.
//! - Separate writes for the history and the current epoch. Step f.2.1 requires them to be atomic, and here they are
//!   one save. The deviation `epoch-before-history` shows what happens if the epoch reaches the disk first.
//! - The leader's messages to itself. It accepts its own epoch and history in the step that sends them to the
//!   followers, and every quorum of phases 1 and 2 includes it. The paper also allows quorums without the leader.
//! - `sync`, by which a client of ZooKeeper has its server catch up before it reads.
//! - The epoch that ZooKeeper raises in votes when the leader is established (ZOOKEEPER-1732), after which it compares
//!   such votes by leader and epoch only (ZOOKEEPER-1805). Here they must be equal in all fields, and the round as
//!   well, so that fewer servers join a leader. With the oracle any server may follow any leader, which includes what
//!   the others would do. A server beside a leader with a quorum may wait forever by this rule; no property promises
//!   that it joins.
//! - Joining on the leader's word from another round. ZooKeeper's `checkLeader` accepts any notification in which the
//!   leader says that it leads; here it must carry the same round and vote. `joins-who-leads` relies on this stricter
//!   rule, so it says less about ZooKeeper than the other properties do.
//! - The paper's integrity property, that what is delivered was broadcast: only a primary makes transactions, and
//!   messages are not forged.
//!
//! Parameters bound how often servers lead or follow; within these bounds the search is complete.
//!
//! | file | what |
//! |---|---|
//! | `message` | epochs, transactions, connections, the messages |
//! | `stored` | what survives a crash |
//! | `state` | what a server remembers |
//! | `server` | a server's disk and connections, and the rule for each message |
//! | `election` | phase 0, and the oracle |
//! | `fast` | the fast election |
//! | `discovery` | phases 1 and 2 |
//! | `broadcast` | phase 3, and reads |
//! | `start` | states to start from |
//! | `client` | a client |
//! | `stale` | messages that will never change anything |
//! | `ghost` | what the observer records |
//! | `properties` | the properties |

mod broadcast;
mod client;
mod discovery;
mod election;
mod fast;
mod ghost;
mod message;
mod properties;
mod server;
mod stale;
mod start;
mod state;
mod stored;

use quorate::Envelope;
use quorate::model::{Assumption, Cause, Environment, Facts, Hints, Node, Retransmission, Step, Symmetry};
use quorate::system::Linearization;

use super::tally::{Operation, Tally};
pub use election::Method;
pub use ghost::{Fact, Ghost};
pub use message::{Body, Epoch, History, Link, Standing, Txn, Vote, Zxid};
pub use start::Start;
pub use state::{Election, Learner, Phase, Progress, Status};
pub use stored::{Durable, Stored};

quorate::protocol! {
    /// ZooKeeper Atomic Broadcast.
    pub protocol Zab;
    source "Junqueira, Reed, Serafini, Zab: High-performance broadcast for primary-backup systems (DSN 2011); \
            Medeiros, ZooKeeper's atomic broadcast protocol (2012)";
    modelled "the fast election, or an oracle in its place, discovery, synchronisation, broadcast, recovery from disk, \
              connections that break, followers that join late, reads at any server";
    left_out "heartbeats, since a connection may break at any moment; the ways to send only a part of a history; \
              observers and weights; sync; epochs that are raised in votes after the election, without which fewer \
              servers join; integrity, since messages are not forged";

    /// The size of the cluster, and the bounds of the search.
    params {
        /// Number of servers.
        servers = 3 in 1..=5,
        /// How many servers, from the first on, may become leader; 0 for all.
        candidates = 2 in 0..=5,
        /// How often each of these leads or follows at most.
        candidate_attempts = 1 in 1..=5,
        /// How often each other server follows at most.
        attempts = 2 in 1..=5,
        /// Whether a primary proposes a transaction while its own disk still writes it: the write is a step of its own.
        /// Otherwise the primary writes and proposes in one step.
        parallel_write = false,
        /// Number of clients that write.
        clients = 1 in 0..=3,
        /// Number of clients that read, from any server. ZooKeeper does not claim that such reads are linearizable.
        readers = 0 in 0..=2,
        /// Number of requests of each client, one after the other.
        operations = 1 in 1..=3,
        /// Whether a client resends an unanswered request, and packets are retransmitted. Only `progress` needs this.
        resends = true,
        /// How the leader is elected. In the fast election all servers are candidates.
        election = Method::Oracle,
        /// The state in which a run starts.
        start = Start::Empty,
    }

    /// Mistakes of a server.
    deviations {
        /// The leader chooses the latest epoch that the quorum has accepted, not a later one. On its own this only
        /// keeps the next epoch from beginning: no server accepts an epoch twice.
        EpochNotIncremented harmless,
        /// A follower accepts any epoch, also one earlier than what it has accepted.
        NewEpochNoCheck breaks leadership,
        /// A follower accepts an epoch that it has already accepted from another leader.
        AcceptEpochTwice breaks leadership,
        /// The leader keeps its own history.
        OwnHistory breaks delivered_kept,
        /// The leader takes a history of the latest epoch, not the longest of those.
        PickByEpochOnly breaks delivered_kept,
        /// The leader takes the history with the latest transaction, regardless of the server's current epoch.
        PickByZxidOnly breaks primary_integrity,
        /// A server does not save its history.
        HistoryLost breaks delivered_kept,
        /// A server does not save which epoch it has accepted.
        AcceptedEpochLost breaks epoch_monotone,
        /// A server saves its new current epoch before it saves that epoch's history.
        EpochBeforeHistory breaks delivered_kept,
        /// The primary delivers a transaction without waiting for a quorum.
        CommitAlone breaks delivered_kept,
        /// With `parallel_write`, a primary counts itself for a transaction that its own disk has not written yet.
        CountUnwritten breaks delivered_kept,
        /// The primary answers before the transaction is delivered.
        ReplyEarly breaks linearizable,
        /// A follower handles packets out of order.
        NonFifo breaks local_primary_order,
        /// The leader appends its own extra transactions to the best history, instead of dropping them.
        KeepOwnTail breaks global_primary_order,
        /// A looking server votes for the greater id, regardless of histories.
        VoteById breaks votes_not_behind,
        /// A looking server counts votes from any round.
        AnyRound breaks elected_in_a_round,
        /// A server joins a leader that others report, before that leader itself says that it leads. The leader may be
        /// gone, or may not know yet that it is elected. No other property breaks, since the server finds no leader,
        /// and looks again.
        NoLeaderCheck breaks joins_who_leads,
        /// The leader does not deliver the history with which its epoch begins.
        InitialHistoryOpen breaks progress,
        /// A follower acknowledges a new leader before it has saved that leader's epoch and history.
        AckBeforeHistory breaks delivered_kept,
    }

    require params.candidates <= params.servers,
        "`candidates` is {}, but there are only {} servers", params.candidates, params.servers;
    require params.clients + params.readers > 0, "`clients` and `readers` are both 0: there must be at least one client";
    require params.start == Start::Empty || params.servers == 3 && params.clients > 0,
        "a start other than `empty` needs 3 servers and a client that writes";

    /// A message.
    type Msg = message::Msg;
    /// A timer.
    type Timer = message::Timer;

    /// A server's state.
    role server: [Server; params.servers] {
        /// The state that survives a crash.
        durable: Durable = params.start.durable(id, params.servers),
        /// How many transactions of the history it has delivered.
        delivered: usize,
        /// Its status.
        role: Status = Status::Looking,
        /// Its state in the fast election; `None` with the oracle.
        election: Option<Election>,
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
    // Packets that come too early are retransmitted.
    network Duplicating;
    history Ghost = params.start.ghost(params.servers);
    properties properties::all();

    labels {
        message {
            Msg::Request { request, reads: true } => "request {request}: read",
            Msg::Request { request, reads: false } => "request {request}: write",
            Msg::Reply { request, place } => "reply to {request}: position {place}",
            Msg::Lead { attempt } => "connect to me, attempt {attempt}",
            Msg::Notification { standing, round, vote } =>
                ("{standing:?}, round {round}: vote for {:?}, epoch {}", vote.leader, vote.epoch),
            Msg::Packet { body: Body::CEpoch(epoch), .. } => "CEPOCH {epoch}",
            Msg::Packet { body: Body::NewEpoch(epoch), .. } => "NEWEPOCH {epoch}",
            Msg::Packet { body: Body::AckEpoch { current, history, .. }, .. } =>
                ("ACK-E epoch {current}, history of {}", history.len()),
            Msg::Packet { body: Body::NewLeader { epoch, history }, .. } =>
                ("NEWLEADER epoch {epoch}, history of {}", history.len()),
            Msg::Packet { body: Body::AckLeader(length), .. } => "ACK-LD history of {length}",
            Msg::Packet { body: Body::CommitLeader(length), .. } => "COMMIT-LD up to {length}",
            Msg::Packet { body: Body::Propose(Txn { zxid, client, request }), .. } =>
                ("PROPOSE {}.{}: request {request} of {client:?}", zxid.epoch, zxid.counter),
            Msg::Packet { body: Body::Ack(position), .. } => "ACK up to {position}",
            Msg::Packet { body: Body::Commit(position), .. } => "COMMIT up to {position}",
        }
        timer {
            Timer::Lead => "tries to become leader",
            Timer::Elect => "ends the election",
            Timer::Leave => "gives up its connection",
            Timer::Write => "its disk has written the history",
            Timer::Resend => "resends its request",
        }
        action { Timer::Lead | Timer::Elect | Timer::Write }
    }

    impl {
        /// Its paper promises progress only if the messages between nodes arrive in the end.
        fn assumes_reliable_links(&self) -> bool {
            true
        }

        const RETRANSMISSION: Option<Retransmission<Self>> =
            Some(Retransmission::new("TCP retransmits the packets of open connections", retransmits));
        const RETRY_BOUND: Option<&'static str> = Some("enough-resends");

        fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
            ghost::observe(self.operation(step.node), step, facts);
        }

        fn linearization(ghost: &Ghost) -> Option<Linearization> {
            Some(ghost.calls.linearization(Tally::default()))
        }

        /// Clients of one kind are interchangeable. For servers, see the module documentation.
        fn symmetry(&self) -> Option<Symmetry<Self>> {
            if self.params.start != Start::Empty {
                return None;
            }
            let (candidates, others): (Vec<Id>, Vec<Id>) =
                self.server.iter().copied().partition(|id| self.params.is_candidate(*id));
            let servers = if self.params.election == Method::Oracle { vec![candidates, others] } else { Vec::new() };
            Some(Symmetry::of_groups(servers.into_iter().chain([self.client.to_vec(), self.reader.to_vec()])))
        }

        fn is_stale(&self, node: &Node<'_, Member>, message: &Envelope<Msg>) -> bool {
            stale::is_stale(&self.params, node, message)
        }

        fn assumptions() -> Vec<Assumption<Self>> {
            vec![properties::enough_resends()]
        }

        fn hints(params: &Self::Params, environment: &Environment) -> Hints {
            let has_two_transactions = params.clients * params.operations > 1 || params.start != Start::Empty;
            let has_late_epochs = params.attempts > 2 || params.candidate_attempts > 1 || params.start != Start::Empty;
            let with_reads = "-p readers=1 -p operations=2";
            Hints::default()
                .conditional(environment.has_faults(), &["progress"], "a primary is connected to a quorum")
                .unused_unless(params.start != Start::Empty, &["start"])
                .off_unless(
                    params.election == Method::Fast,
                    &["votes-not-behind", "elected-in-a-round", "joins-who-leads", "elected", "joined"],
                    "-p election=fast -p attempts=1",
                )
                .off_unless(has_two_transactions, &["local-primary-order", "next-epoch-delivers"], "-p operations=2")
                .off_unless(
                    params.candidate_attempts > 1 || params.candidates > 2 || params.start != Start::Empty,
                    &["dropped"],
                    "-p start=fork",
                )
                .off_unless(has_two_transactions, &["global-primary-order"], "-p start=fork")
                .off_unless(has_late_epochs || environment.has_faults(), &["epoch-monotone"], "--crashes 1")
                .off_unless(has_two_transactions, &["linearizable"], with_reads)
                .assumes_if(has_two_transactions && params.readers == 0, "no client reads", with_reads)
                // All first requests begin at once, so only a second read can miss a write that has been answered.
                .assumes_if(
                    has_two_transactions && params.readers > 0 && params.operations == 1,
                    "no client reads twice",
                    with_reads,
                )
        }

        fn step_note(&self, step: &Step<'_, Member>) -> Option<String> {
            if let (Some(State::Server(before)), Some(State::Server(after))) = (step.before, step.after) {
                return ghost::milestones(step.node, before, after);
            }

            let (Cause::Start, Some(State::Server(me))) = (&step.cause, step.after) else { return None };
            (me.durable.accepted > 0)
                .then(|| format!("epoch {}, history of {}", me.durable.current, me.durable.history.len()))
        }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<Zab>;

impl Params {
    /// Whether the server is one of those that the oracle may name.
    fn is_candidate(&self, server: Id) -> bool {
        usize::from(server) < self.candidates || self.candidates == 0
    }

    fn may_be_elected(&self, server: Id) -> bool {
        self.election == Method::Fast || self.is_candidate(server)
    }

    /// How often the server leads or follows at most.
    fn attempts_of(&self, server: Id) -> usize {
        if self.is_candidate(server) { self.candidate_attempts } else { self.attempts }
    }
}

impl Zab {
    /// The operation of a client. The result is unused for a server.
    fn operation(&self, node: Id) -> Operation {
        if self.reader.contains(&node) { Operation::Read } else { Operation::Append }
    }
}

/// Whether a message is a packet of a connection that its sender has not closed.
fn retransmits(protocol: &Zab, sender: &State, message: &Envelope<Msg>) -> bool {
    let (State::Server(me), Msg::Packet { link, .. }, true) = (sender, &message.msg, protocol.params.resends) else {
        return false;
    };
    match &me.role {
        Status::Following { leader, link: open, .. } => *leader == message.dst && open == link,
        Status::Leading { learners, .. } => learners.get(&message.dst).is_some_and(|learner| learner.link == *link),
        Status::Looking => false,
    }
}

impl State {
    /// The state of a server.
    pub fn server(&self) -> Option<&Server> {
        match self {
            Self::Server(me) => Some(me),
            Self::Client(_) => None,
        }
    }
}
