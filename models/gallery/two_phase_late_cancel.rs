//! A flawed two-phase commit: a coordinator that finds a later transaction cancels its own while it commits.
//!
//! ```text
//! quorate check two-phase-late-cancel --property agreement
//! ```
//!
//! The shortest counterexample has 13 steps. participant0 commits transaction 1 and reports that it has seen
//! transaction 2. The coordinator then cancels transaction 1 at participant1.
//!
//! # What is wrong
//!
//! A common mistake: the coordinator revokes a decision that some participants have already carried out.
//!
//! The coordinator has sent some commits when an answer reports a later number. The participant that answered has
//! committed, and those that were not asked yet are cancelled. This needs no crash and no lost message. In
//! [`two_phase`](crate::commit::two_phase) the outcome is written once, when the votes are counted, and never changes
//! after that (the rule `count` of the coordinator). If the coordinator applies the rule only once, to the answers of
//! the first phase (`rule = "before-commit"`), it does no harm.
//!
//! The coordinator also waits until all participants agree: after one refusal it waits indefinitely, and so do all
//! participants that have executed. The same happens when it crashes.
//!
//! # The flawed scheme
//!
//! - *Prepare*: the coordinator asks the participants whether they can execute the transaction, and waits until all
//!   agree. A participant executes it and answers with the result.
//! - *Commit*: when the coordinator has all answers, it asks all participants to commit. A participant commits and
//!   confirms.
//! - *Cancel*: if, in the commit phase, the coordinator's number from the first phase is less than that of any
//!   participant, the coordinator cancels the transaction and releases its resources.
//!
//! # What is modelled, and what the scheme leaves open
//!
//! Each coordinator has one transaction, and its number is its place among the coordinators. A participant's number is
//! the greatest that it has received, and each of its answers contains it. A parameter says when the coordinator
//! compares. The order in which it sends is open. A cancelled participant undoes what it has executed; one that has
//! committed cannot. Participants execute several transactions at a time, since the scheme has no locks.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use quorate::model::{Environment, Gather, Hints, Node, Property};
use quorate::system::Evidence;
use quorate::{Actor, Id, Out, choice_param};
use serde::Serialize;

choice_param! {
    /// When a coordinator compares its number with those of the participants.
    pub enum Rule {
        /// Whenever an answer comes, also to a commit.
        Always = "always",
        /// Once, when all have agreed.
        BeforeCommit = "before-commit",
    }
}

quorate::protocol! {
    /// Flawed two-phase commit: a commit is cancelled halfway.
    pub protocol TwoPhaseLateCancel;
    source "a common mistake; the correct protocol: Gray, Notes on Data Base Operating Systems (1978), \
            https://doi.org/10.1007/3-540-08755-9_9";
    modelled "Both phases and the rule that cancels; several coordinators; a multicast is one send per step; permanent \
              crashes of coordinators.";
    left_out "Timeouts, recovery, lost messages and locks, for which there is no rule.";

    /// The nodes that take part, and what the scheme leaves open.
    params Sizes {
        /// Number of participants.
        participants = 2 in 1..=4,
        /// Number of coordinators.
        coordinators = 2 in 1..=3,
        /// When they compare numbers.
        rule = Rule::Always,
        /// Whether a participant may fail to execute.
        may_fail = false,
    }

    role coordinator: [SequenceActor; params.coordinators] = SequenceActor::Coordinator(Coordinator {
        number: index as Number + 1,
        participants: participant.iter().copied().gather(),
        rule: params.rule,
    });
    role participant: [SequenceActor; params.participants] = SequenceActor::Participant { may_fail: params.may_fail };
    network Fifo;
    properties all_properties();

    labels {
        message {
            Msg::Prepare(number) => "prepare transaction {number}",
            Msg::Executed(number, true, own) => "transaction {number} succeeded, own number {own}",
            Msg::Executed(number, false, own) => "transaction {number} failed, own number {own}",
            Msg::Commit(number) => "commit transaction {number}",
            Msg::Committed(number, own) => "transaction {number} committed, own number {own}",
            Msg::Cancel(number) => "cancel transaction {number}",
        }
        choice {
            Pick::SendTo(to) => "sends next to {to:?}",
            Pick::Execute(number, true) => "transaction {number} succeeds",
            Pick::Execute(number, false) => "transaction {number} fails",
        }
    }

    impl {

        fn hints(_: &Self::Params, _: &Environment) -> Hints {
            Hints::default().violated_by_default(
                "a coordinator that finds a later transaction cancels its own while it commits",
                Some("-p rule=before-commit"),
            )
        }
    }
}

/// A coordinator's number, and so its transaction's.
pub type Number = u8;

/// A message about the transaction with this number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Msg {
    /// Can you execute the transaction?
    Prepare(Number),
    /// The result, and the participant's own number.
    Executed(Number, bool, Number),
    /// Commit.
    Commit(Number),
    /// Done, and the participant's own number.
    Committed(Number, Number),
    /// Undo it.
    Cancel(Number),
}

/// A non-deterministic choice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Pick {
    /// The next receiver of a coordinator's multicast.
    SendTo(Id),
    /// The result of executing a transaction.
    Execute(Number, bool),
}

/// The phase of a coordinator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Phase {
    /// The first phase.
    Prepare,
    /// The second.
    Commit,
    /// It cancels.
    Cancel,
}

/// The state of a coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct CoordinatorState {
    /// Its phase.
    pub phase: Phase,
    /// The participants that were not yet sent the message of this phase.
    pub unsent: BTreeSet<Id>,
    /// The participants that have not agreed.
    pub unanswered: BTreeSet<Id>,
    /// The greatest number that a participant has reported.
    pub told: Number,
}

/// The status of a transaction at a participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Stage {
    /// It has the request, and has not executed it.
    Asked,
    /// It could not execute it.
    Failed,
    /// It has executed it, and holds its resources.
    Executed,
    /// It has committed it.
    Committed,
    /// It has undone it.
    Cancelled,
}

/// The state of a participant.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct ParticipantState {
    /// Its number.
    pub number: Number,
    /// The transactions that it knows of.
    pub transactions: BTreeMap<Number, Stage>,
}

/// A coordinator.
#[derive(Clone, Debug)]
pub struct Coordinator {
    number: Number,
    participants: BTreeSet<Id>,
    rule: Rule,
}

type Output = Out<SequenceActor>;

impl Coordinator {
    fn begin(&self, phase: Phase, told: Number, out: &mut Output) -> CoordinatorState {
        let all = || self.participants.clone();
        let state = CoordinatorState { phase, unsent: all(), unanswered: all(), told };
        Self::offer(&state, out);
        state
    }

    fn offer(state: &CoordinatorState, out: &mut Output) {
        out.choose_random("next", state.unsent.iter().copied().map(Pick::SendTo).collect());
    }

    fn send(&self, state: &mut CoordinatorState, to: Id, out: &mut Output) {
        state.unsent.remove(&to);
        out.send(
            to,
            match state.phase {
                Phase::Prepare => Msg::Prepare(self.number),
                Phase::Commit => Msg::Commit(self.number),
                Phase::Cancel => Msg::Cancel(self.number),
            },
        );
        Self::offer(state, out);
    }

    fn on_msg(&self, state: &mut CoordinatorState, src: Id, msg: Msg, out: &mut Output) {
        match (state.phase, msg) {
            (Phase::Prepare, Msg::Executed(_, true, number)) => self.count(state, src, number, out),
            (Phase::Commit, Msg::Committed(_, number)) if self.rule == Rule::Always && self.is_late(number) => {
                *state = self.begin(Phase::Cancel, number, out);
            }
            // The scheme has no rule for a refusal.
            (Phase::Prepare | Phase::Commit | Phase::Cancel, _) => {}
        }
    }

    /// The coordinator waits until all agree. If its number is less than that of any participant, it cancels.
    fn count(&self, state: &mut CoordinatorState, src: Id, number: Number, out: &mut Output) {
        state.unanswered.remove(&src);
        state.told = state.told.max(number);
        if state.unanswered.is_empty() {
            let phase = if self.is_late(state.told) { Phase::Cancel } else { Phase::Commit };
            *state = self.begin(phase, state.told, out);
        }
    }

    fn is_late(&self, number: Number) -> bool {
        self.number < number
    }
}

/// What a participant does.
fn participant_on_msg(me: &mut ParticipantState, may_fail: bool, src: Id, msg: Msg, out: &mut Output) {
    match msg {
        Msg::Prepare(of) => {
            me.number = me.number.max(of);
            me.transactions.insert(of, Stage::Asked);
            if may_fail {
                let ways = vec![Pick::Execute(of, true), Pick::Execute(of, false)];
                out.choose_random(format!("execute {of}"), ways);
            } else {
                execute(me, of, true, out);
            }
        }
        Msg::Commit(of) => {
            me.transactions.insert(of, Stage::Committed);
            out.send(src, Msg::Committed(of, me.number));
        }
        Msg::Cancel(of) if me.transactions.get(&of) == Some(&Stage::Executed) => {
            me.transactions.insert(of, Stage::Cancelled);
        }
        Msg::Cancel(_) | Msg::Executed(..) | Msg::Committed(..) => {}
    }
}

/// The participant executes the transaction, and answers with the result. The coordinator of number n is node n - 1.
fn execute(me: &mut ParticipantState, of: Number, well: bool, out: &mut Output) {
    me.transactions.insert(of, if well { Stage::Executed } else { Stage::Failed });
    out.send(Id::from(usize::from(of) - 1), Msg::Executed(of, well, me.number));
}

/// A member of the cluster.
#[derive(Clone, Debug)]
pub enum SequenceActor {
    /// A client.
    Coordinator(Coordinator),
    /// It executes.
    Participant {
        /// Whether its execution may fail.
        may_fail: bool,
    },
}

/// The state of a member.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(untagged)]
pub enum State {
    /// The state of a coordinator.
    Coordinator(CoordinatorState),
    /// The state of a participant.
    Participant(ParticipantState),
}

impl Actor for SequenceActor {
    type Msg = Msg;
    type Timer = ();
    type State = State;
    type Storage = ();
    type Random = Pick;

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> State {
        match self {
            Self::Coordinator(me) => State::Coordinator(me.begin(Phase::Prepare, 0, out)),
            Self::Participant { .. } => State::Participant(ParticipantState::default()),
        }
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, State>, src: Id, msg: Msg, out: &mut Out<Self>) {
        match (self, state.to_mut()) {
            (Self::Coordinator(me), State::Coordinator(state)) => me.on_msg(state, src, msg, out),
            (Self::Participant { may_fail }, State::Participant(me)) => {
                participant_on_msg(me, *may_fail, src, msg, out);
            }
            (Self::Coordinator(_), State::Participant(_)) | (Self::Participant { .. }, State::Coordinator(_)) => {
                unreachable!("a node keeps its role")
            }
        }
    }

    fn on_random(&self, _: Id, state: &mut Cow<'_, State>, pick: &Pick, out: &mut Out<Self>) {
        match (self, state.to_mut(), *pick) {
            (Self::Coordinator(me), State::Coordinator(state), Pick::SendTo(to)) => me.send(state, to, out),
            (Self::Participant { .. }, State::Participant(me), Pick::Execute(of, well)) => execute(me, of, well, out),
            (Self::Coordinator(_) | Self::Participant { .. }, ..) => unreachable!("a node keeps its role"),
        }
    }
}

fn all_properties() -> Vec<Property<TwoPhaseLateCancel>> {
    vec![
        agreement(),
        termination(),
        all_end("commits", "all participants commit a transaction", Stage::Committed),
        all_end("cancels", "all participants cancel a transaction", Stage::Cancelled),
    ]
}

/// The transactions of a participant; `None` for a coordinator.
type Reading = Option<BTreeMap<Number, Stage>>;

fn read(_: &TwoPhaseLateCancel, node: &Node<'_, SequenceActor>) -> Reading {
    match node.state {
        Some(State::Participant(me)) => Some(me.transactions.clone()),
        Some(State::Coordinator(_)) | None => None,
    }
}

/// A participant at which a transaction has this status.
fn with(readings: &[Reading], of: Number, stage: Stage) -> Option<Id> {
    let stands = |reading: &Reading| reading.as_ref().and_then(|all| all.get(&of)) == Some(&stage);
    readings.iter().position(stands).map(Id::from)
}

fn agreement() -> Property<TwoPhaseLateCancel> {
    let claim = "no participant commits a transaction that another cancels";
    Property::always("agreement", claim).by_nodes(read, |commit: &TwoPhaseLateCancel, readings| {
        (1..=commit.params.coordinators as Number).find_map(|of| {
            let committed = with(readings, of, Stage::Committed)?;
            let cancelled = with(readings, of, Stage::Cancelled)?;
            Some(Evidence::new(format!("{committed:?} has committed transaction {of}, {cancelled:?} has cancelled it")))
        })
    })
}

fn termination() -> Property<TwoPhaseLateCancel> {
    let claim = "in a final state, no participant holds a transaction that is neither committed nor cancelled";
    Property::no_deadlock("termination", claim).by_nodes(read, |commit: &TwoPhaseLateCancel, readings| {
        (1..=commit.params.coordinators as Number).find_map(|of| {
            let holder = with(readings, of, Stage::Executed)?;
            Some(Evidence::new(format!("{holder:?} has executed transaction {of}, and will never learn the outcome")))
        })
    })
}

fn all_end(name: &str, about: &str, stage: Stage) -> Property<TwoPhaseLateCancel> {
    Property::sometimes(name, about).by_nodes(read, move |commit: &TwoPhaseLateCancel, readings| {
        let ends = |reading: &BTreeMap<Number, Stage>, of| reading.get(&of) == Some(&stage);
        let mut numbers = 1..=commit.params.coordinators as Number;
        let of = numbers.find(|of| readings.iter().flatten().all(|reading| ends(reading, *of)))?;
        Some(Evidence::new(format!("all participants have transaction {of} {stage:?}")))
    })
}
