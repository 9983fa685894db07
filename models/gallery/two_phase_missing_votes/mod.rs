//! A flawed two-phase commit: participants that do not answer are not counted.
//!
//! ```text
//! quorate check two-phase-missing-votes --property commit-validity
//! ```
//!
//! The shortest counterexample has 4 steps. participant0 votes Yes, and the call to participant1 times out. The manager
//! commits at participant0.
//!
//! # What is wrong
//!
//! A common mistake: the coordinator drops missing answers before it checks that all answers are Yes, so it commits
//! without participants that were never prepared.
//!
//! `transaction_id` is not defined: taken literally, the first line raises `NameError`. With it defined (R1), a call
//! without an answer is dropped before the check (R2). A participant that was never prepared does not stop the commit.
//! One that never committed does not stop the report of success, even if that is all of them, since `all([])` is true.
//! In [`two_phase`](crate::commit::two_phase) the coordinator counts all participants, not all answers (its rule
//! `count`), and silence is a reason to abort (`give_up`). Here no message aborts, and `prepare` cannot refuse.
//!
//! `decision` is one variable for all transactions, which the last call of `commit` overwrites: two managers leave the
//! participants with different decisions. In `two_phase` a participant that has decided ignores a second outcome (its
//! rule `learn`).
//!
//! # The flawed scheme
//!
//! ```text
//! Participant.prepare(transaction_id, value):
//!     execute the local transaction; return the vote (transaction_id, value)
//!
//! Participant.commit(transaction_id, values):
//!     if all values are equal: decision := that value; return True
//!     return False
//!
//! TransactionManager.two_phase_commit(value):
//!     call prepare(transaction_id, value) of every participant; drop answers that are None
//!     if every remaining answer has this transaction_id and a value:
//!         call commit(transaction_id, values of the answers) of every participant; drop answers that are None
//!         if every remaining answer is True: return True
//!     return False
//! ```
//!
//! # Modelled
//!
//! A call is a request and a reply, one at a time in the order of the list. R1: `transaction_id` is a parameter of
//! `two_phase_commit`, different for each manager; without R1 the model is literal. R2: a call may remain unanswered,
//! after any time, and then returns `None`; a later answer is ignored. Each manager proposes a value of its own: with
//! the same value everywhere, different decisions would not show. Crashes are left out, since the scheme has no rule
//! for them.
//!
//! | file | what |
//! |---|---|
//! | `members` | the participant and the transaction manager |
//! | `properties` | what the observer records, and the properties |

mod members;
mod properties;

use std::borrow::Cow;

pub use members::{ManagerState, ParticipantState, TransactionManager, Unanswered};
pub use properties::{Fact, Ledger};
use quorate::model::{
    Deviations, Environment, Facts, Gather, Hints, NoDeviation, Property, Protocol, ProtocolInfo, Roster, Step,
};
use quorate::{Actor, Id, Out, params};
use serde::Serialize;

params! {
    /// How many members there are, and which repairs are made.
    pub struct Sizes {
        /// Number of participants.
        pub participants: usize = 2, in 1..=4;
        /// Number of managers, each with one transaction and a value of its own.
        pub managers: usize = 1, in 1..=3;
        /// Repair R1: `transaction_id` is bound.
        pub r1_transaction_id: bool = true;
        /// Repair R2: a call may go unanswered, and is then None.
        pub r2_lost_calls: bool = true;
    }
}

/// A `transaction_id`: that of the manager with this number.
pub type TransactionId = usize;

/// A `proposal_value`, one letter for each manager.
pub type Proposal = char;

/// Calls and their returns.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Msg {
    /// `p.prepare(transaction_id, proposal_value)`.
    Prepare(TransactionId, Proposal),
    /// `p.prepare(...)` returns the vote.
    Prepared(TransactionId, Proposal),
    /// `p.commit(transaction_id, prepared_proposal_values)`.
    Commit(TransactionId, Vec<Proposal>),
    /// `p.commit(...)` returns.
    Committed(bool),
}

/// A member of the cluster.
#[derive(Clone, Debug)]
pub enum ClassActor {
    /// It runs `two_phase_commit`.
    Manager(TransactionManager),
    /// It runs `prepare` and `commit`.
    Participant,
}

/// The state of a member.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(untagged)]
pub enum State {
    /// The state of a manager.
    Manager(ManagerState),
    /// The state of a participant.
    Participant(ParticipantState),
}

impl Actor for ClassActor {
    type Msg = Msg;
    type Timer = Unanswered;
    type State = State;
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> State {
        match self {
            Self::Manager(me) => State::Manager(me.prepare(0, Vec::new(), out)),
            Self::Participant => State::Participant(ParticipantState::default()),
        }
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, State>, src: Id, msg: Msg, out: &mut Out<Self>) {
        match (self, state.to_mut()) {
            (Self::Manager(me), State::Manager(state)) => me.on_msg(state, src, &msg, out),
            (Self::Participant, State::Participant(state)) => state.on_msg(src, &msg, out),
            (Self::Manager(_), State::Participant(_)) | (Self::Participant, State::Manager(_)) => {
                unreachable!("a node keeps its role")
            }
        }
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<'_, State>, Unanswered: &Unanswered, out: &mut Out<Self>) {
        if let (Self::Manager(me), State::Manager(state)) = (self, state.to_mut()) {
            me.on_timeout(state, out);
        }
    }
}

/// Two-phase commit that ignores missing votes.
#[derive(Clone, Debug)]
pub struct TwoPhaseMissingVotes {
    sizes: Sizes,
}

impl TwoPhaseMissingVotes {
    const PROPOSALS: [Proposal; 3] = ['X', 'Y', 'Z'];

    fn participants(&self) -> impl Iterator<Item = Id> {
        (0..self.sizes.participants).map(|n| Id::from(self.sizes.managers + n))
    }

    fn manager(&self, number: usize) -> TransactionManager {
        TransactionManager {
            participants: self.participants().collect(),
            transaction_id: self.sizes.r1_transaction_id.then_some(number),
            proposal_value: Self::PROPOSALS[number],
            calls_may_be_lost: self.sizes.r2_lost_calls,
        }
    }
}

impl Protocol for TwoPhaseMissingVotes {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "two-phase-missing-votes",
        title: "Flawed two-phase commit: missing votes are ignored",
        source: "a common mistake; the correct protocol: Gray, Notes on Data Base Operating Systems (1978), \
                 https://doi.org/10.1007/3-540-08755-9_9",
        modelled: "Every step of both roles, calls as request and reply; literal, or with R1 (transaction_id is \
                   bound) and R2 (a call may go unanswered, and is None).",
        left_out: "Crashes, for which there is no rule.",
    };

    type Params = Sizes;
    type Deviation = NoDeviation;
    type Actor = ClassActor;
    type History = Ledger;

    fn new(sizes: Sizes, _: Deviations<NoDeviation>) -> Result<Self, String> {
        Ok(Self { sizes })
    }

    fn roster(&self) -> Roster<ClassActor> {
        let managers = (0..self.sizes.managers).map(|number| ClassActor::Manager(self.manager(number)));
        Roster::new()
            .role("manager", managers)
            .role("participant", vec![ClassActor::Participant; self.sizes.participants])
    }

    fn history(&self) -> Ledger {
        let of = |id| self.participants().map(move |node| (id, node));
        let unprepared = (0..self.sizes.managers).flat_map(of).gather();
        Ledger { unprepared, unvoted: None, replaced: None }
    }

    fn observe(&self, step: &Step<'_, ClassActor>, facts: &mut Facts<Fact>) {
        properties::observe(step, facts);
    }

    fn properties() -> Vec<Property<Self>> {
        properties::properties()
    }

    fn hints(_: &Self::Params, _: &Environment) -> Hints {
        Hints::default().violated_by_default(
            "participants that do not answer are not counted",
            Some("-p r2_lost_calls=false --property commit-validity,success-is-true"),
        )
    }

    quorate::labels! {
        message {
            Msg::Prepare(id, value) => "prepare({id}, {value})",
            Msg::Prepared(id, value) => "prepared {value} for {id}",
            Msg::Commit(id, values) => "commit({id}, {values:?})",
            Msg::Committed(result) => "commit returns {result}",
        }
        timer {
            _ => "its call times out",
        }
    }
}
