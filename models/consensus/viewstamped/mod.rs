//! Viewstamped Replication Revisited: a primary orders the requests of clients, and a new one takes over with the most
//! recent log of a majority.
//!
//! How can replicas keep every request that a client saw committed, although the primary fails and nothing is on disk?
//!
//! Replica 0, the primary of view 0, sends Prepare for a request. Replica 2 acknowledges it. Two of three now have the
//! request, so it is committed, and the client gets its reply. Replica 0 fails. Replica 1, the primary of view 1, collects
//! the logs of two replicas. One of any two has the request, so view 1 begins with it.
//!
//! **Source.** Barbara Liskov and James Cowling, [*Viewstamped Replication Revisited*] (MIT-CSAIL-TR-2012-021),
//! sections 4.1 (normal operation), 4.2 (view changes), 4.3 (recovery), 5.2 (state transfer).
//!
//! **Modelled.** Clients with one request open each, including reads, which go through the log; the primary, the
//! backups, commitment; view changes; recovery of a replica that has lost everything; state transfer. A client repeats
//! a request that is not answered (section 4).
//!
//! **Retransmission.** The paper assumes that senders repeat messages that get no response, and leaves that out of its
//! rules (section 4). So does the model: it declares that a replica retransmits the messages of its current view to
//! the other replicas, and its Recovery while it recovers. `progress` rests on this. Without it, a backup that ignores
//! a Prepare which overtakes StartView would never get that request. The declaration needs `resends` and a
//! duplicating network, which are the defaults.
//!
//! # Not modelled
//!
//! - Checkpoints and log collection (5.1), which make recovery cheap, and reconfiguration (7).
//! - The operations. The result of a request is the number of writes up to it, so a lost or repeated write is visible.
//!   For the same reason there are no non-deterministic operations (4.4), whose outcome the primary would choose in
//!   advance.
//! - Reads at the primary under leases, or at a backup (6.3). They depend on clocks, or guarantee less.
//! - Partial logs in view changes (5.3) and batches (6.2), which save messages; witnesses (6.1), which save storage.
//! - Client recovery (4.5). A client keeps its request-number on disk, and repeats its request after a restart.
//! - The view-number in replies, which only saves messages. A request goes to all replicas, as a retry does.
//! - State transfer from a backup (5.2). A replica asks the primary, whose message showed that it is behind. Without
//!   `state_transfer` it waits for the missing messages instead.
//! - The time between commit and execution. They are one step, and the reply may be delayed instead.
//! - The client-table (figure 2). The primary looks a request up in its log, which holds the same information because
//!   there is no log collection.
//! - A crash within a step. A replica changes its state and sends its messages in one step. It has no disk, so a crash
//!   between them destroys the state, and looks like a crash after which the messages get lost. With `durable_view` the
//!   view is on disk before the messages leave.
//!
//! A parameter bounds the views; within this bound the search is complete.
//!
//! # Notes on the paper
//!
//! **Departures.** The paper counts the new primary's own among the f + 1 DoViewChange messages; here any f + 1
//! suffice, which allows more runs. The primary repeats its reply to any executed request, not only to the client's
//! latest one; the client ignores the others. It sends Commit after every commit, not only when it is idle. A replica
//! that completes a recovery or a state transfer acknowledges the uncommitted entries that it received: this stands
//! for its reply to a repeated Prepare.
//!
//! **Symmetry.** Clients are interchangeable. Replicas are not: the number of a view determines its primary.
//!
//! **Stale messages.** With `durable_view` a replica never reacts to a message of an earlier view; without it, a
//! replica that recovers may go through that view again.
//!
//! **What the paper leaves open.** A replica that is normal in a view ignores the StartViewChange of that view. Of the
//! answers to a recovering replica, the latest from each other replica counts. State transfer is described in
//! `transfer`, with the reasons for its departures from the text.
//!
//! **A flaw in the paper.** Two replicas that crash and recover during a view change can lose a committed request: the
//! first forgets that it began the change, so that the second, which also forgets, does not learn of it when it
//! recovers; its vote is still in flight. See Michael, Ports, Sharma, Szekeres, *Recovering Shared Objects Without
//! Stable Storage* (DISC 2017). With `durable_view` each replica writes the number of its view to disk before it acts
//! in it, and resumes its view change after recovery.
//!
//! | file | what |
//! |---|---|
//! | `message` | views, the log, the messages |
//! | `stored` | what survives a crash |
//! | `replica` | a replica's status, and the rule for each message |
//! | `normal` | section 4.1 |
//! | `view_change` | section 4.2 |
//! | `recovery` | section 4.3 |
//! | `transfer` | section 5.2 |
//! | `start` | states to start from |
//! | `client` | a client |
//! | `ghost` | what the observer records |
//! | `properties` | the properties |
//!
//! [*Viewstamped Replication Revisited*]: https://pmg.csail.mit.edu/papers/vr-revisited.pdf

mod client;
mod ghost;
mod message;
mod normal;
mod properties;
mod recovery;
mod replica;
mod start;
mod stored;
mod transfer;
mod view_change;

use quorate::Envelope;
use quorate::model::{Cause, Environment, Facts, Hints, Node, Retransmission, Step, Symmetry};
use quorate::system::Linearization;

use super::tally::{Operation, Tally};
pub use ghost::{Fact, Ghost};
pub use message::{Entry, Log, Record, Response, View, Vote};
pub use replica::Status;
pub use start::Start;
pub use stored::Stored;

quorate::protocol! {
    /// Viewstamped Replication Revisited.
    pub protocol Viewstamped;
    name "viewstamped-replication";
    source "Liskov and Cowling, Viewstamped Replication Revisited (2012), sections 4 and 5.2";
    modelled "clients, reads through the log, normal operation, view changes, recovery of replicas without a disk, \
              state transfer";
    left_out "checkpoints and log collection, which save time and space; reconfiguration; the operations (a result is \
              a position in the log); reads under leases or at backups; non-deterministic operations; recovery of \
              clients that have lost their request-number; witnesses, batches and shorter messages";

    /// The size of the cluster, and the bounds of the search.
    params {
        /// Number of replicas, 2f + 1.
        replicas = 3 in 3..=7,
        /// Number of clients that write.
        clients = 1 in 1..=3,
        /// Number of clients that read.
        readers = 0 in 0..=2,
        /// Number of requests of each client, one after the other.
        operations = 1 in 1..=3,
        /// Number of requests of each reader; 0 stands for `operations`.
        reads = 0 in 0..=3,
        /// Number of views. No view change starts in the last one.
        views = 2 in 1..=6,
        /// How many replicas, from the last on, begin view changes by themselves; 0 stands for all. The others join.
        watchers = 0 in 0..=7,
        /// Whether a replica that hears of a later view, or lacks a request, fetches the missing entries. Otherwise it
        /// waits.
        state_transfer = false,
        /// Whether a replica writes the number of its view to disk before it acts in it. The paper has nothing on disk.
        durable_view = false,
        /// Whether a client resends an unanswered request, and replicas retransmit. Only `progress` needs this.
        resends = true,
        /// The state in which a run starts.
        start = Start::Empty,
    }

    /// Mistakes of a replica.
    deviations {
        /// The primary commits with one acknowledgement less than it needs.
        CommitEarly breaks committed_kept,
        /// The primary answers before the request is committed.
        ReplyEarly breaks linearizable,
        /// The primary answers reads from what it has executed, without the backups.
        LocalRead breaks linearizable,
        /// The primary appends a request that is already in its log.
        NoClientTable breaks executed_once,
        /// A backup appends a request although it lacks an earlier one.
        PrepareWithGap breaks agreement,
        /// The new primary begins with one vote less than it needs.
        DoViewChangeF breaks committed_kept,
        /// The new primary keeps its own log.
        OwnLog breaks committed_kept,
        /// The new primary takes a log of the latest view, not the longest of those.
        ViewOnly breaks committed_kept,
        /// The new primary takes the longest log, regardless of its view.
        LongestLog breaks committed_kept,
        /// A replica sends DoViewChange without waiting for StartViewChange messages.
        NoStartViewChangeWait breaks committed_kept,
        /// A replica obeys the StartView of an earlier view.
        OldStartView breaks view_monotone,
        /// A backup does not acknowledge the uncommitted entries in the log of a new view.
        NoAckAfterStartView breaks progress,
        /// A restarted replica takes part without waiting for its recovery.
        RecoveringParticipates breaks committed_kept,
        /// A replica that recovers waits for one answer less than it needs.
        RecoveryF breaks committed_kept,
        /// A replica that recovers takes the log of any primary that answers, although another answer names a later
        /// view.
        RecoveryAnyView breaks committed_kept,
        /// A recovered replica does not acknowledge the uncommitted entries that it received.
        NoAckAfterRecovery breaks progress,
        /// A replica uses the same nonce each time that it recovers.
        NoNonce breaks committed_kept,
        /// A replica that learns of a later view truncates its log to the commit-number, and enters that view before it
        /// has the view's log.
        StateTransferLiteral breaks committed_kept,
    }

    require params.replicas % 2 == 1, "`replicas` is {}, but must be odd (2f + 1)", params.replicas;
    require params.watchers <= params.replicas,
        "`watchers` is {}, but there are only {} replicas", params.watchers, params.replicas;
    require params.start == Start::Empty || params.replicas == 3 && params.views >= 2,
        "a start other than `empty` needs 3 replicas and at least 2 views";
    /// The number of replicas that may fail, out of 2f + 1.
    let f: usize = params.replicas / 2;

    /// A message.
    type Msg = message::Msg;
    /// A timer.
    type Timer = message::Timer;

    /// A replica's state (figure 2), all of which a crash destroys.
    role replica: [Replica; params.replicas] {
        /// How often it has started.
        incarnation: usize,
        /// The view-number.
        ///
        /// Invariant: it never decreases while the replica is up.
        view: View,
        /// Its status.
        status: Status = Status::Normal { prepared: BTreeMap::new() },
        /// The log and the commit-number.
        record: Record,
        /// The latest view in which its status was normal.
        last_normal: View,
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
    // A message may come late, and more than once.
    network Duplicating;
    history Ghost;
    properties properties::all();

    labels {
        message {
            Msg::Request { request, reads: true } => "REQUEST {request}: read",
            Msg::Request { request, reads: false } => "REQUEST {request}: write",
            Msg::Reply { request, answer } => "REPLY to {request}: {answer}",
            Msg::Prepare { view, op, entry, .. } => "PREPARE view {view}, op {op}: {entry}",
            Msg::PrepareOk { view, op } => "PREPAREOK view {view}, op {op}",
            Msg::Commit { view, commit } => "COMMIT view {view}, up to op {commit}",
            Msg::StartViewChange { view } => "STARTVIEWCHANGE view {view}",
            Msg::DoViewChange { view, vote } =>
                ("DOVIEWCHANGE view {view}, op {} of view {}", vote.record.log.len(), vote.last_normal),
            Msg::StartView { view, record } =>
                ("STARTVIEW view {view}, op {}, commit {}", record.log.len(), record.commit),
            Msg::Recovery { nonce } => "RECOVERY nonce {nonce}",
            Msg::RecoveryResponse { nonce, response: Response { view, record: None } } =>
                "RECOVERYRESPONSE nonce {nonce}, view {view}",
            Msg::RecoveryResponse { nonce, response: Response { view, record: Some(record) } } =>
                ("RECOVERYRESPONSE nonce {nonce}, view {view}, op {}", record.log.len()),
            Msg::GetState { view, op } => "GETSTATE view {view}, after op {op}",
            Msg::NewState { view, after, entries, .. } =>
                ("NEWSTATE view {view}, op {after} to {}", after + entries.len()),
        }
        timer {
            Timer::ViewChange => "suspects the primary",
            Timer::Resend => "resends its request",
        }
    }

    impl {
        /// Its paper promises progress only if the messages between nodes arrive in the end.
        fn assumes_reliable_links(&self) -> bool {
            true
        }

        const RETRANSMISSION: Option<Retransmission<Self>> =
            Some(Retransmission::new("replicas retransmit the messages of their view, and Recovery", retransmits));

        fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
            ghost::observe(self.params.replicas, self.operation(step.node), step, facts);
        }

        fn linearization(ghost: &Ghost) -> Option<Linearization> {
            Some(ghost.calls.linearization(Tally::default()))
        }

        /// Clients of one kind are interchangeable.
        fn symmetry(&self) -> Option<Symmetry<Self>> {
            if self.params.start == Start::Handover {
                return None;
            }
            Some(Symmetry::of_groups([self.client.to_vec(), self.reader.to_vec()]))
        }

        /// These messages are stale: a second reply to a client, a response to an earlier recovery, and, with
        /// `durable_view`, any message of an earlier view.
        fn is_stale(&self, node: &Node<'_, Member>, message: &Envelope<Msg>) -> bool {
            let (incarnation, view) = match (node.state, node.storage) {
                (Some(State::Client(Client { request: open })), _) | (None, Some(Stored::Client { request: open })) => {
                    return matches!(message.msg, Msg::Reply { request, .. } if request < *open);
                }
                (Some(State::Replica(me)), _) => (me.incarnation, me.view_on_disk()),
                (None, Some(Stored::Replica { incarnation, view })) => (*incarnation, *view),
                (None, None) => return false,
            };
            match message.msg {
                Msg::RecoveryResponse { nonce, .. } => nonce < incarnation && !self.has(Deviation::NoNonce),
                Msg::Prepare { view: of, .. }
                | Msg::PrepareOk { view: of, .. }
                | Msg::Commit { view: of, .. }
                | Msg::StartViewChange { view: of }
                | Msg::DoViewChange { view: of, .. }
                | Msg::StartView { view: of, .. }
                | Msg::GetState { view: of, .. }
                | Msg::NewState { view: of, .. } => self.params.durable_view && of < view,
                Msg::Request { .. } | Msg::Reply { .. } | Msg::Recovery { .. } => false,
            }
        }

        fn hints(params: &Self::Params, environment: &Environment) -> Hints {
            let is_disturbed = params.start != Start::Empty || environment.has_faults();
            let request_count = params.clients * params.operations + params.readers * params.operations.max(params.reads);
            Hints::default()
                .conditional(environment.has_faults(), &["progress"], "the primary and a quorum are in the latest view")
                .unused_unless(params.start != Start::Empty, &["start"])
                .off_unless(environment.crashes.total.allows_any(), &["recovered"], "--crashes 1")
                .off_unless(params.state_transfer, &["transferred"], "-p state_transfer=true")
                .off_unless(request_count > 1 || is_disturbed, &["agreement"], "-p operations=2")
                .off_unless(params.views > 2 || params.state_transfer || is_disturbed, &["view-monotone"], "-p views=3")
        }

        fn step_note(&self, step: &Step<'_, Member>) -> Option<String> {
            let (Cause::Start, Some(State::Replica(me))) = (&step.cause, step.after) else { return None };
            (me.view > 0 || !me.record.log.is_empty())
                .then(|| format!("{:?} in view {}, op {}", me.status, me.view, me.record.log.len()))
        }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<Viewstamped>;

impl Params {
    /// The number of requests of a client.
    fn requests(&self, is_reader: bool) -> usize {
        if is_reader && self.reads > 0 { self.reads } else { self.operations }
    }
}

impl Viewstamped {
    /// The operation of a client. The result is unused for a replica.
    fn operation(&self, node: Id) -> Operation {
        if self.reader.contains(&node) { Operation::Read } else { Operation::Append }
    }
}

/// Responses are not retransmitted: a repeated request causes another one.
fn retransmits(protocol: &Viewstamped, sender: &State, message: &Envelope<Msg>) -> bool {
    let (State::Replica(me), true) = (sender, protocol.params.resends) else { return false };
    let is_recovering = matches!(me.status, Status::Recovering { .. });
    match message.msg {
        Msg::Recovery { .. } => is_recovering,
        Msg::Prepare { view, .. }
        | Msg::Commit { view, .. }
        | Msg::StartViewChange { view }
        | Msg::DoViewChange { view, .. }
        | Msg::StartView { view, .. }
        | Msg::GetState { view, .. } => view == me.view && !is_recovering,
        Msg::Request { .. }
        | Msg::Reply { .. }
        | Msg::PrepareOk { .. }
        | Msg::RecoveryResponse { .. }
        | Msg::NewState { .. } => false,
    }
}
