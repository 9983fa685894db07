//! A flawed three-phase commit: a participant that has waited too long for the last phase aborts.
//!
//! ```text
//! quorate check three-phase-timeout-abort --property agreement -p multicast=at-once
//! ```
//!
//! The shortest counterexample has 14 steps. Both participants confirm PreCommit. participant0 times out and aborts.
//! participant1 receives DoCommit and commits.
//!
//! # What is wrong
//!
//! A common mistake: a participant aborts on its own when DoCommit is late, although another may already have
//! committed.
//!
//! A participant in the last phase knows that all are willing, but not which participants have received DoCommit. With
//! one late DoCommit it aborts what another has committed. No other timeout helps: the coordinator may crash between
//! two sends of DoCommit, so this happens even if every timeout is right. In
//! [`three_phase`](crate::commit::three_phase) a participant never aborts on its own once it has voted Yes. It asks the
//! others (the module `termination`), whichever node has crashed.
//!
//! The scheme has no such termination protocol: a participant that has answered Yes and receives nothing more waits
//! indefinitely, and so does a coordinator that lacks an answer.
//!
//! # The flawed scheme
//!
//! - *CanCommit*: the coordinator asks all participants whether they can execute the transaction. If all answer Yes, it
//!   continues with PreCommit; otherwise it rolls back.
//! - *PreCommit*: when the coordinator has the confirmations, it permits execution. The participants check for
//!   conflicts.
//! - *DoCommit*: after successful checks the coordinator instructs all participants to commit. A participant that
//!   cannot commit in time reports a timeout to the coordinator and interrupts the transaction.
//!
//! Timeouts are supposed to end the transaction within a given time.
//!
//! # What is modelled, and what the scheme leaves open
//!
//! Only the wait for DoCommit ends by timeout. The coordinator's reaction to the report is open: with `report =
//! "noted"` it does nothing; with `"rolled-back"` it stops sending DoCommit and rolls back all. A participant that has
//! committed does not roll back. Crashes and the two readings of time, `detector`, are those of
//! [`three_phase`](crate::commit::three_phase). The scheme has no recovery, so a crash is permanent.

use std::borrow::Cow;
use std::collections::BTreeSet;

use quorate::model::{Environment, Gather, Hints, Node, Property};
use quorate::system::Evidence;
use quorate::{Actor, Id, Out, choice_param};
use serde::Serialize;
use stateright::actor::model_timeout;

use crate::commit::decision::{Multicast, Outcome};
use crate::commit::properties::{self, Deciding};

choice_param! {
    /// What the coordinator does with the report of a timeout.
    pub enum Report {
        /// Nothing.
        Noted = "noted",
        /// It stops sending DoCommit, and rolls back all participants.
        RolledBack = "rolled-back",
    }
}

choice_param! {
    /// How a node learns that another has crashed.
    pub enum Detector {
        /// It is notified after the last message from the crashed node has arrived.
        Perfect = "perfect",
        /// It may suspect a node that it waits for at any moment.
        Absent = "none",
    }
}

quorate::protocol! {
    /// Flawed three-phase commit: a late DoCommit causes an abort.
    pub protocol ThreePhaseTimeoutAbort;
    source "a common mistake; the correct protocol: Skeen, Nonblocking Commit Protocols (1981), \
            https://doi.org/10.1145/582318.582339";
    modelled "Three phases, a check before the commit, a participant that interrupts the transaction when it cannot \
              commit in time, permanent crashes. A multicast is one send per step.";
    left_out "Recovery and lost messages, for which there is no rule.";

    /// The number of participants, and what the scheme leaves open.
    params Sizes {
        /// Number of participants.
        participants = 2 in 1..=5,
        /// How a participant finds that it cannot commit in time: when the coordinator has crashed, or at any moment.
        detector = Detector::Absent,
        /// How a message to all participants is sent.
        multicast = Multicast::OneByOne,
        /// What the coordinator does with the report of a timeout.
        report = Report::Noted,
    }

    role coordinator: Member =
        Member::Coordinator(Coordinator { participants: participant.iter().copied().gather(), sizes: params.clone() });
    role participant: [Member; params.participants] =
        Member::Participant(Participant { coordinator, peers: peers.into_iter().gather(), sizes: params.clone() });
    network Fifo;
    properties all_properties();

    labels {
        message {
            Msg::Answer(true) => "vote Yes",
            Msg::Answer(false) => "vote No",
            Msg::Checked(true) => "the check succeeded",
            Msg::Checked(false) => "the check failed",
            Msg::Down => "the sender has crashed",
        }
        timer {
            TooLate => "stops waiting",
        }
        choice {
            Pick::SendTo(to) => "sends next to {to:?}",
            Pick::Answer(true) => "votes Yes",
            Pick::Answer(false) => "votes No",
            Pick::Check(true) => "its check succeeds",
            Pick::Check(false) => "its check fails",
        }
    }

    impl {

        fn hints(_: &Self::Params, _: &Environment) -> Hints {
            Hints::default().violated_by_default(
                "a participant that has waited too long for the last phase aborts",
                Some("-p participants=1"),
            )
        }
    }
}

/// A message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Msg {
    /// Can you execute the transaction?
    CanCommit,
    /// The answer to it.
    Answer(bool),
    /// Permits execution, and requests the check.
    PreCommit,
    /// Whether it does.
    Checked(bool),
    /// Commit.
    DoCommit,
    /// Roll back.
    Rollback,
    /// A participant could not commit in time.
    TimedOut,
    /// The failure detector: the sender has crashed, and nothing else from it is in flight.
    Down,
}

/// DoCommit does not come in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct TooLate;

/// A non-deterministic choice of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Pick {
    /// The next receiver of the coordinator's multicast.
    SendTo(Id),
    /// Whether a participant can execute the transaction.
    Answer(bool),
    /// Whether its check succeeds.
    Check(bool),
}

/// The name of the choice of the next receiver.
const NEXT: &str = "next";

/// The last record in a node's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Log {
    /// It takes part.
    Started,
    /// A participant has ended the transaction.
    Ended(Outcome),
}

/// The coordinator.
#[derive(Clone, Debug)]
pub struct Coordinator {
    /// The size of the cluster, and the fixes.
    pub participants: BTreeSet<Id>,
    /// What the scheme leaves open.
    pub sizes: Sizes,
}

/// The stage of the coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct CoordinatorState {
    /// The phase.
    pub stage: Stage,
    /// The participants that were not yet sent its message.
    pub unsent: BTreeSet<Id>,
    /// The participants that have not replied. Empty if no reply is expected.
    pub unanswered: BTreeSet<Id>,
}

/// A phase.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Stage {
    /// Phase 1.
    CanCommit,
    /// Phase 2.
    PreCommit,
    /// Phase 3.
    DoCommit,
    /// Replaces phase 2 or 3.
    Rollback,
}

impl Stage {
    fn msg(self) -> Msg {
        match self {
            Self::CanCommit => Msg::CanCommit,
            Self::PreCommit => Msg::PreCommit,
            Self::DoCommit => Msg::DoCommit,
            Self::Rollback => Msg::Rollback,
        }
    }
}

impl Coordinator {
    fn begin(&self, stage: Stage, out: &mut Out<Member>) -> CoordinatorState {
        let answered = matches!(stage, Stage::CanCommit | Stage::PreCommit);
        let unanswered = if answered { self.participants.clone() } else { BTreeSet::new() };
        let mut state = CoordinatorState { stage, unsent: self.participants.clone(), unanswered };
        if self.sizes.multicast == Multicast::AtOnce {
            out.broadcast(&state.unsent, &stage.msg());
            state.unsent.clear();
        }
        offer(&state, out);
        state
    }

    fn on_msg(&self, state: &mut CoordinatorState, src: Id, msg: Msg, out: &mut Out<Member>) {
        match (state.stage, msg) {
            (Stage::CanCommit, Msg::Answer(true)) => self.count(state, src, Stage::PreCommit, out),
            (Stage::PreCommit, Msg::Checked(true)) => self.count(state, src, Stage::DoCommit, out),
            (Stage::CanCommit, Msg::Answer(false)) | (Stage::PreCommit, Msg::Checked(false)) => {
                *state = self.begin(Stage::Rollback, out);
            }
            (Stage::PreCommit | Stage::DoCommit, Msg::TimedOut) if self.sizes.report == Report::RolledBack => {
                *state = self.begin(Stage::Rollback, out);
            }
            (Stage::CanCommit | Stage::PreCommit | Stage::DoCommit | Stage::Rollback, _) => {}
        }
    }

    /// When all have answered Yes, the next phase begins.
    fn count(&self, state: &mut CoordinatorState, src: Id, next: Stage, out: &mut Out<Member>) {
        state.unanswered.remove(&src);
        if state.unanswered.is_empty() {
            *state = self.begin(next, out);
        }
    }
}

/// Offers the choice of the next receiver.
fn offer(state: &CoordinatorState, out: &mut Out<Member>) {
    out.choose_random(NEXT, state.unsent.iter().copied().map(Pick::SendTo).collect());
}

/// The state of a participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum ParticipantState {
    /// It has not answered.
    Asked,
    /// It has answered Yes.
    Willing,
    /// Its check succeeded, and it waits for DoCommit.
    PreCommitted,
    /// It has ended the transaction.
    Ended(Outcome),
}

/// A participant.
#[derive(Clone, Debug)]
pub struct Participant {
    /// The candidate.
    pub coordinator: Id,
    /// The other participants.
    pub peers: BTreeSet<Id>,
    /// What the scheme leaves open.
    pub sizes: Sizes,
}

impl Participant {
    fn on_msg(&self, state: &mut ParticipantState, src: Id, msg: Msg, out: &mut Out<Member>) {
        match (*state, msg) {
            (ParticipantState::Asked, Msg::CanCommit) => {
                out.choose_random("execute", vec![Pick::Answer(true), Pick::Answer(false)]);
            }
            (ParticipantState::Willing, Msg::PreCommit) => {
                out.choose_random("check", vec![Pick::Check(true), Pick::Check(false)]);
            }
            (ParticipantState::PreCommitted, Msg::DoCommit) => end(state, Outcome::Commit, out),
            (ParticipantState::PreCommitted, Msg::Down) if src == self.coordinator => self.interrupt(state, out),
            (ParticipantState::Asked | ParticipantState::Willing | ParticipantState::PreCommitted, Msg::Rollback) => {
                end(state, Outcome::Abort, out);
            }
            (
                ParticipantState::Asked
                | ParticipantState::Willing
                | ParticipantState::PreCommitted
                | ParticipantState::Ended(_),
                _,
            ) => {}
        }
    }

    fn answer(&self, state: &mut ParticipantState, yes: bool, out: &mut Out<Member>) {
        out.send(self.coordinator, Msg::Answer(yes));
        if yes {
            *state = ParticipantState::Willing;
        } else {
            end(state, Outcome::Abort, out);
        }
    }

    fn check(&self, state: &mut ParticipantState, well: bool, out: &mut Out<Member>) {
        out.send(self.coordinator, Msg::Checked(well));
        if !well {
            return end(state, Outcome::Abort, out);
        }
        *state = ParticipantState::PreCommitted;
        match self.sizes.detector {
            Detector::Perfect => {}
            Detector::Absent => out.set_timer(TooLate, model_timeout()),
        }
    }

    /// A participant that cannot commit in time reports that, and interrupts the transaction.
    fn interrupt(&self, state: &mut ParticipantState, out: &mut Out<Member>) {
        out.send(self.coordinator, Msg::TimedOut);
        end(state, Outcome::Abort, out);
    }
}

fn end(state: &mut ParticipantState, outcome: Outcome, out: &mut Out<Member>) {
    out.save(Log::Ended(outcome));
    out.cancel_timer(TooLate);
    out.remove_random("execute");
    out.remove_random("check");
    *state = ParticipantState::Ended(outcome);
}

/// A member of the cluster.
#[derive(Clone, Debug)]
pub enum Member {
    /// The coordinator.
    Coordinator(Coordinator),
    /// It executes.
    Participant(Participant),
}

/// The state of a member.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum State {
    /// It has crashed, and that is noticed.
    Buried,
    /// The state of the coordinator.
    #[serde(untagged)]
    Coordinator(CoordinatorState),
    /// The state of a participant.
    #[serde(untagged)]
    Participant(ParticipantState),
}

impl Member {
    fn others(&self) -> BTreeSet<Id> {
        match self {
            Self::Coordinator(me) => me.participants.clone(),
            Self::Participant(me) => me.peers.iter().copied().chain([me.coordinator]).gather(),
        }
    }
}

const ROLE_KEPT: &str = "a node keeps its role";

impl Actor for Member {
    type Msg = Msg;
    type Timer = TooLate;
    type State = State;
    type Storage = Log;
    type Random = Pick;

    fn on_start(&self, _: Id, log: &Option<Log>, out: &mut Out<Self>) -> State {
        if log.is_some() {
            out.broadcast(&self.others(), &Msg::Down);
            return State::Buried;
        }
        out.save(Log::Started);
        match self {
            Self::Coordinator(me) => State::Coordinator(me.begin(Stage::CanCommit, out)),
            Self::Participant(_) => State::Participant(ParticipantState::Asked),
        }
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, State>, src: Id, msg: Msg, out: &mut Out<Self>) {
        match (self, state.to_mut()) {
            (_, State::Buried) => {}
            (Self::Coordinator(me), State::Coordinator(state)) => me.on_msg(state, src, msg, out),
            (Self::Participant(me), State::Participant(state)) => me.on_msg(state, src, msg, out),
            (Self::Coordinator(_), State::Participant(_)) | (Self::Participant(_), State::Coordinator(_)) => {
                unreachable!("{ROLE_KEPT}")
            }
        }
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<'_, State>, _: &TooLate, out: &mut Out<Self>) {
        match (self, state.to_mut()) {
            (Self::Participant(me), State::Participant(state)) => me.interrupt(state, out),
            (Self::Coordinator(_) | Self::Participant(_), _) => unreachable!("{ROLE_KEPT}"),
        }
    }

    fn on_random(&self, _: Id, state: &mut Cow<'_, State>, pick: &Pick, out: &mut Out<Self>) {
        match (self, state.to_mut(), *pick) {
            (Self::Coordinator(_), State::Coordinator(state), Pick::SendTo(to)) => {
                state.unsent.remove(&to);
                out.send(to, state.stage.msg());
                offer(state, out);
            }
            (Self::Participant(me), State::Participant(state), Pick::Answer(yes)) => me.answer(state, yes, out),
            (Self::Participant(me), State::Participant(state), Pick::Check(well)) => me.check(state, well, out),
            (Self::Coordinator(_) | Self::Participant(_), _, _) => unreachable!("{ROLE_KEPT}"),
        }
    }
}

fn all_properties() -> Vec<Property<ThreePhaseTimeoutAbort>> {
    vec![
        properties::agreement(),
        non_blocking(),
        all("all-commit", "All participants commit", Outcome::Commit),
        all("all-abort", "All participants abort", Outcome::Abort),
    ]
}

impl Deciding for ThreePhaseTimeoutAbort {
    fn outcome(log: &Log) -> Option<Outcome> {
        match log {
            Log::Started => None,
            Log::Ended(outcome) => Some(*outcome),
        }
    }
}

/// The outcome of a participant, if it has one; `None` for all other nodes.
fn ended(_: &ThreePhaseTimeoutAbort, node: &Node<'_, Member>) -> Option<Option<Outcome>> {
    (node.id != Id::from(0)).then(|| ThreePhaseTimeoutAbort::logged(node))
}

/// Timeouts are supposed to end the transaction within a given time.
fn non_blocking() -> Property<ThreePhaseTimeoutAbort> {
    let claim = "In a final state, every participant that is up has ended the transaction";
    Property::no_deadlock("non-blocking", claim).by_nodes(
        |_: &ThreePhaseTimeoutAbort, node| match node.state {
            Some(State::Participant(ParticipantState::Ended(_)) | State::Coordinator(_) | State::Buried) | None => {
                false
            }
            Some(State::Participant(_)) => true,
        },
        |_, waits| {
            let id = Id::from(waits.iter().position(|waits| *waits)?);
            Some(Evidence::new(format!("{id:?} has not ended the transaction, and no further step is possible")))
        },
    )
}

fn all(name: &str, about: &str, outcome: Outcome) -> Property<ThreePhaseTimeoutAbort> {
    Property::sometimes(name, about).by_nodes(ended, move |_, logs| {
        let all = logs.iter().flatten().all(|log| *log == Some(outcome));
        all.then(|| Evidence::new(format!("all participants have ended the transaction with {outcome:?}")))
    })
}
