//! Practical Byzantine Fault Tolerance: replicas execute the same requests in the same order although some of them lie.
//!
//! How can correct replicas execute the same request under each number, if the primary may propose a different one to
//! each?
//!
//! Of four replicas, the primary lies: it proposes one request to two backups, and another to the third. A request is
//! prepared with the prepares of two backups, so only the first can be. A replica executes it when three have sent
//! their commits. Any three view changes then include its certificate, so the next view proposes it again.
//!
//! **Source.** Miguel Castro and Barbara Liskov, [*Practical Byzantine Fault Tolerance*] (OSDI 1999), section 4: 4.1
//! (the client), 4.2 (normal-case operation), 4.3 (garbage collection), 4.4 (view changes), 4.5 (correctness).
//!
//! **Modelled.** Two requests, which all replicas have from the start, since clients send them to all replicas
//! eventually. The three phases; checkpoints, and water marks that move with them; view changes with certificates and
//! null requests; clients that wait for f + 1 equal answers; replicas that crash and restart with what is on their
//! disks. Messages may arrive late and more than once, or get lost where a check allows it. A parameter bounds the
//! views; within that bound the search is complete.
//!
//! **How replicas lie.** The faulty replicas act together. They send each node any message, or none, and may send
//! different messages to different nodes: as primaries any pre-prepare and any new view, as backups any prepare,
//! commit, checkpoint and view change. A lie matters only when it completes a count, so a node counts all liars at once
//! at that moment and stores no lie.
//!
//! **How signatures bind them.** Correct replicas send what they sign to all. So a liar can present to a node only what
//! that node can have received itself: the certificate in its view change needs the prepares of correct backups, and
//! its new view needs the view changes of correct replicas. The node believes the lie once it *has* received these;
//! whether they come directly or with the lie makes no difference to what can be believed. The later version of the
//! protocol, without signatures, refers to view changes in the same way. Certificates that correct replicas show are
//! genuine by construction.
//!
//! **Proofs of checkpoints.** A liar can send its checkpoint to one replica alone, which then moves its water marks
//! while the others cannot. So a replica whose checkpoint becomes stable forwards the proof, where others may wait for
//! their water marks (`window` below `numbers`). The paper has no such message, and its promise of progress with a
//! small window rests on it. Only correct replicas send it, so its content is believed.
//!
//! **Retransmission.** A sender repeats a message until it is received (section 3). With `resends` a replica repeats
//! what it has said in its view, or for the next one: a receiver ignores what it cannot use yet, and takes a later
//! copy.
//!
//! **What progress means.** Clients get answers; not every correct replica executes every request. A replica that gives
//! up a view alone, while the others finish with the help of a liar that then falls silent, waits until something else
//! makes the others change the view too.
//!
//! # Not modelled
//!
//! - The operations. The result of a request is its position in the order of execution.
//! - Fetching a request that a backup lacks: all have both.
//! - Fetching the state of a stable checkpoint. A replica gets it in the same step as the proof. At least f + 1 correct
//!   replicas have that state, so the fetch would succeed (section 4.4).
//! - The rules for timers (sections 4.4 and 4.5.2). Here the primary has a timer too, and a replica may time out in a
//!   view change before it has 2f + 1 view changes. Both add runs. The last view has no timeout, which stands for the
//!   growing timeouts that liveness needs.
//! - Checkpoints in the view changes of liars, and more than one certificate: f + 1 correct replicas have each
//!   checkpoint that a liar could prove.
//! - MACs in place of signatures, tentative execution and the read-only optimisation (section 5), proactive recovery.
//! - The moment between a write to the disk and the messages that depend on it. A crash in that moment looks like a
//!   crash after which the messages get lost. The network may delay any message forever, so no run is missing.
//! - A new view of a liar for a replica that has not asked for that view. The 2f + 1 view changes in it include those
//!   of f + 1 other correct replicas; these make the replica ask for the view first, and it may do so at any moment.
//!
//! | file | what |
//! |---|---|
//! | `message` | views, sequence numbers, requests, messages and lies |
//! | `replica` | a correct replica: its state, and the rule for each message |
//! | `normal` | section 4.2 |
//! | `checkpoint` | section 4.3 |
//! | `view_change` | section 4.4 |
//! | `lies` | what liars can say |
//! | `client` | a client |
//! | `member` | correct replicas and liars as one role |
//! | `stale` | messages that will never change anything |
//! | `properties` | the properties |
//! | `witnesses` | the situations that checks must reach |
//!
//! [*Practical Byzantine Fault Tolerance*]: https://pmg.csail.mit.edu/papers/osdi99.pdf

mod checkpoint;
mod client;
mod lies;
mod member;
mod message;
mod normal;
mod properties;
mod replica;
mod stale;
mod view_change;
mod witnesses;

use quorate::model::{Environment, Gather, Hints, Node};
use quorate::stateright::actor::Envelope;

pub use member::Participant;
pub use message::{Certificate, Lie, Proof, Request, Seq, View};
pub use replica::{Phase, Replica, Slot};

quorate::protocol! {
    /// Practical Byzantine Fault Tolerance.
    pub protocol Pbft;
    source "Castro and Liskov, Practical Byzantine Fault Tolerance (OSDI 1999), section 4, \
            https://pmg.csail.mit.edu/papers/osdi99.pdf";
    modelled "normal operation, checkpoints, view changes with certificates, clients, crashes with a disk; faulty \
              replicas that collude and send each node anything that signatures allow";
    left_out "the operations (a result is a position in the order of execution); fetching the state of a checkpoint \
              (it arrives with the proof); how requests reach replicas; MACs; tentative execution and reads without \
              agreement; proactive recovery";

    /// The size of the group, the liars, and the bounds.
    params {
        /// Number of replicas. The protocol needs at least 3f + 1.
        replicas = 4 in 3..=7,
        /// How many liars the quorums tolerate: f.
        tolerated = 1 in 1..=2,
        /// Number of replicas that lie.
        liars = 1 in 0..=2,
        /// The id of the first liar; replica 0 is the primary of the first view.
        first_liar = 0 in 0..=6,
        /// Whether liars only stay silent, as if they had crashed.
        silent = false,
        /// Number of views. No view change starts in the last one.
        views = 2 in 1..=4,
        /// Whether the run starts when all correct replicas have timed out in view 0, before any message has arrived.
        timed_out = false,
        /// Number of sequence numbers.
        numbers = 1 in 1..=2,
        /// Number of sequence numbers between the water marks: the paper's k.
        window = 2 in 1..=2,
        /// Whether replicas take a checkpoint after each request.
        checkpoints = false,
        /// Number of clients that wait for an answer.
        clients = 0 in 0..=2,
        /// Whether replicas resend their messages. Only `progress` needs this, and it makes the liveness search much
        /// longer.
        resends = true,
    }

    /// Mistakes of a correct replica or a client.
    deviations {
        /// 2f - 1 prepares make a certificate, instead of 2f.
        PrepareQuorumSmall breaks prepared_unique,
        /// 2f commits are enough, instead of 2f + 1.
        CommitQuorumSmall breaks agreement,
        /// A replica executes a request as soon as it is prepared, without the commit phase.
        ExecuteOnPrepared breaks agreement,
        /// A replica counts all prepares for a sequence number, also those for another request.
        DigestNotChecked breaks prepared_unique,
        /// A backup accepts a second pre-prepare for the same sequence number.
        AcceptTwo breaks prepared_unique,
        /// A backup accepts a request that no client has signed.
        RequestNotSigned breaks validity,
        /// A replica executes a committed request although an earlier sequence number is not committed.
        ExecuteWithGap breaks same_order,
        /// A replica executes a request twice if it is committed under two sequence numbers.
        ExecuteAgain breaks executed_once,
        /// A replica continues in the old view after it has sent its view change.
        NoStopOldView breaks agreement,
        /// A replica enters a new view although it has asked for a later one.
        ReturnToOldView breaks view_change_safe,
        /// 2f view changes make a new view, instead of 2f + 1.
        ViewChangeQuorumSmall breaks agreement,
        /// A new view ignores the certificates in its view changes.
        NoCertificates breaks agreement,
        /// A view change contains no certificates.
        OmitCertificates breaks agreement,
        /// A replica does not check the certificates in a view change.
        ForgedCertificate breaks agreement,
        /// A replica that has executed all requests does not join the view change of others.
        NoJoin breaks progress,
        /// A new view ignores the checkpoints in its view changes.
        IgnoreCheckpoint breaks view_change_safe,
        /// A checkpoint is stable when f + 1 replicas have it, instead of 2f + 1.
        CheckpointSmall breaks stable_backed,
        /// A replica discards its certificates when it takes a checkpoint, before that is stable.
        DiscardEarly breaks view_change_safe,
        /// A replica discards nothing when a checkpoint is stable.
        KeepLog breaks within_marks,
        /// A backup accepts a number above the high water mark.
        AcceptAbove breaks within_marks,
        /// A replica does not forward the proof of a stable checkpoint.
        KeepProof breaks progress,
        /// A replica saves nothing, and starts from the beginning after a crash.
        Forget breaks agreement,
        /// A client accepts the first answer, instead of f + 1 equal ones.
        AcceptOneAnswer breaks answer_true,
    }

    require params.first_liar + params.liars <= params.replicas,
        "there are only {} replicas, too few for the liars", params.replicas;
    require params.window >= params.numbers || params.checkpoints,
        "without `checkpoints` the water marks never move: `window` must be at least `numbers`";
    require params.views >= 2 || !params.timed_out, "`timed_out` needs at least 2 views";

    /// A message.
    type Msg = message::Msg;
    /// A timer.
    type Timer = message::Timer;
    /// A lie is a choice of its receiver.
    type Choice = Lie;

    /// The liars. The model uses them to generate lies; the protocol does not know them.
    let liars: BTreeSet<Id> = (params.first_liar..).take(params.liars).map(Id::from).gather();
    /// The liars that send messages. A silent one never completes a count.
    let active_liars: BTreeSet<Id> = if params.silent { BTreeSet::new() } else { liars.clone() };
    /// All lies that a replica may receive.
    let replica_lies: Vec<Lie> = lies::to_replica(&params, &active_liars);
    /// All lies that a client may receive.
    let client_lies: Vec<Lie> = lies::to_client(active_liars.len(), params.numbers);

    role replica: [Participant; params.replicas]
        from if liars.contains(&id) { Participant::Liar } else { Participant::Correct(Replica::default()) };
    /// A client. It has made a request, and waits for the answer.
    role client: [Client; params.clients] {
        /// The answers of correct replicas, until it accepts one.
        answers: BTreeSet<(usize, Id)>,
        /// The answer that it accepts: its request was executed as the one with this number.
        accepted: Option<usize>,
    }
    // A replica saves its whole state.
    storage Replica;
    asymmetric;
    // A message may arrive late, more than once, or never.
    network Duplicating;
    properties properties::all().into_iter().chain(witnesses::all()).collect();

    labels {
        message {
            Msg::PrePrepare(Certificate { seq, view, request }) => "PRE-PREPARE view {view}, n {seq}: {request}",
            Msg::Prepare(Certificate { seq, view, request }) => "PREPARE view {view}, n {seq}: {request}",
            Msg::Commit(Certificate { seq, view, request }) => "COMMIT view {view}, n {seq}: {request}",
            Msg::Checkpoint(executed) => "CHECKPOINT {executed:?}",
            Msg::ViewChange { view, proof } => ("VIEW-CHANGE view {view}, {} prepared", proof.prepared.len()),
            Msg::NewView { view, .. } => "NEW-VIEW view {view}",
            Msg::Reply(seq) => "REPLY n {seq}",
            Msg::Stable(executed) => "stable checkpoint {executed:?}",
        }
        timer {
            Timer::ViewChange => "suspects the primary",
            Timer::Resend => "resends",
        }
        forged { _ }
        choice {
            Lie::PrePrepare(seq, request) => "the faulty send PRE-PREPARE n {seq}: {request}",
            Lie::Prepare(seq) => "the faulty send PREPARE n {seq}",
            Lie::Commit(seq) => "the faulty send COMMIT n {seq}",
            Lie::Checkpoint(seq) => "the faulty send CHECKPOINT n {seq}",
            Lie::ViewChange(None) => "the faulty send VIEW-CHANGE, none prepared",
            Lie::ViewChange(Some(Certificate { seq, request, .. })) =>
                "the faulty send VIEW-CHANGE, n {seq}: {request}",
            Lie::NewView(None, with) => "the faulty send NEW-VIEW with {with:?}",
            Lie::NewView(Some(Certificate { seq, request, .. }), _) => "the faulty send NEW-VIEW, n {seq}: {request}",
            Lie::Reply(seq) => "the faulty send REPLY n {seq}",
        }
    }

    impl {
        /// Its paper promises progress only if the messages between nodes arrive in the end.
        fn assumes_reliable_links(&self) -> bool {
            true
        }

        fn forgers(&self, _: Id, state: &State, lie: &Lie) -> Vec<Id> {
            match (state.correct(), lie) {
                (Some(me), Lie::PrePrepare(..)) => vec![Id::from(me.view % self.params.replicas)],
                (Some(me), Lie::NewView(..)) => vec![Id::from(me.goal() % self.params.replicas)],
                _ => self.liars.iter().copied().collect(),
            }
        }

        fn is_stale(&self, node: &Node<'_, Member>, message: &Envelope<Msg>) -> bool {
            self.is_over(node, message)
        }

        fn hints(params: &Self::Params, _: &Environment) -> Hints {
            Hints::default()
                .off_unless(params.checkpoints, &["stable-backed", "stable"], "-p checkpoints=true -p views=1")
                .off_unless(params.clients > 0, &["answer-true", "answered"], "-p clients=2 -p views=1")
                .off_unless(
                    params.numbers > 1,
                    &["executed-once", "skipped"],
                    "-p numbers=2 -p first_liar=3 -p silent=true -p resends=false",
                )
        }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<Pbft>;

impl Params {
    /// The size of a quorum: 2f + 1 for the paper's 3f + 1 replicas. With more replicas it grows, so that any two
    /// quorums still share f + 1 members, one of which is correct.
    fn quorum(&self) -> usize {
        (2 * self.tolerated + 1).max((self.replicas + self.tolerated) / 2 + 1)
    }
}
