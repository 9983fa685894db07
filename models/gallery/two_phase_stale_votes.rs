//! A flawed two-phase commit: the set of prepared participants is never emptied.
//!
//! ```text
//! quorate check two-phase-stale-votes --property commit-validity -p participants=1
//! ```
//!
//! The shortest counterexample has 6 steps. The first transaction commits. The coordinator then commits the second one
//! without sending Prepare.
//!
//! # What is wrong
//!
//! A common mistake: the set V of prepared participants is shared by all transactions, so a later transaction commits
//! at participants that were never asked.
//!
//! After the first commit V contains all participants. In each later transaction `prepare` returns true for them
//! without asking: they commit what they have not executed, and would have refused. In
//! [`two_phase`](crate::commit::two_phase) a vote is a message of one transaction, and counts for that transaction
//! alone (the rule `count` of the coordinator).
//!
//! When the caller of `commit` stops between two participants, the second is never informed: there are no records from
//! which to restart, and a participant has no way to ask (the rules `take_up` of the coordinator and `ask` of a
//! participant in `two_phase`). A variant has no rollback at all: with `rollback = "nobody"` one refusal
//! leaves the other participants prepared indefinitely.
//!
//! # The flawed scheme
//!
//! T is the set of all participants, V the global set of prepared ones.
//!
//! ```text
//! prepare(p):
//!     if p is in V: return true
//!     otherwise execute the local transaction of p, and return its result
//!
//! commit():
//!     if prepare(p) is true for every p in T:
//!         commit at every p in T
//!         V := T
//!     otherwise roll back
//! ```
//!
//! # What is modelled, and what the scheme leaves open
//!
//! One caller of `commit`, for one transaction after another. `prepare` and the commit of a participant are a request
//! and a reply each. V is read and written only by what `commit` calls, one call at a time: the caller keeps it, and a
//! `prepare` that it answers from V sends no message. The caller asks all participants in order, also after a refusal.
//! The scheme does not say which participants roll back: here all do. It has no timeout, no recovery and no rule for
//! lost messages, so only the caller may crash, permanently. There is no property that all participants end a
//! transaction alike: one caller that takes one branch cannot violate it.

use std::borrow::Cow;
use std::collections::BTreeSet;

use quorate::model::{Cause, Environment, Facts, Gather, Hints, History, Property, Step};
use quorate::system::Evidence;
use quorate::{Actor, Id, Out, choice_param};
use serde::Serialize;

choice_param! {
    /// Which participants are rolled back when one refuses.
    pub enum Rollback {
        /// All participants.
        All = "all",
        /// None: there is no rollback.
        Nobody = "nobody",
    }
}

quorate::protocol! {
    /// Flawed two-phase commit: old votes count again.
    pub protocol TwoPhaseStaleVotes;
    source "a common mistake; the correct protocol: Gray, Notes on Data Base Operating Systems (1978), \
            https://doi.org/10.1007/3-540-08755-9_9";
    modelled "One caller of commit(), one transaction after another, calls as request and reply; the set V of prepared \
              participants is never emptied.";
    left_out "Timeouts, recovery and lost messages, for which there is no rule.";

    /// How many participants and transactions there are.
    params Sizes {
        /// Number of participants.
        participants = 2 in 1..=4,
        /// How often `commit` is called.
        transactions = 2 in 1..=3,
        /// Which participants are rolled back when one refuses.
        rollback = Rollback::All,
    }

    role coordinator: BlockActor = BlockActor::Coordinator(Coordinator {
        participants: participant.to_vec(),
        rollback: params.rollback,
        transactions: params.transactions,
    });
    role participant: [BlockActor; params.participants] = BlockActor::Participant { caller: coordinator };
    history Ledger;
    properties vec![commit_validity(), termination(), commits(), rolls_back()];

    labels {
        message {
            Msg::Prepared(true) => "vote Yes",
            Msg::Prepared(false) => "vote No",
        }
        choice {
            true => "votes Yes",
            false => "votes No",
        }
    }

    impl {

        fn observe(&self, step: &Step<'_, BlockActor>, facts: &mut Facts<(Id, LocalTransaction)>) {
            if let (Cause::Deliver { msg: Msg::Commit, .. }, Some(State::Participant(local))) =
                (&step.cause, step.before)
                && *local != Some(true)
            {
                facts.push((step.node, *local));
            }
        }

        fn hints(_: &Self::Params, _: &Environment) -> Hints {
            Hints::default()
                .violated_by_default("the set of prepared participants is never emptied", Some("-p transactions=1"))
        }
    }
}

/// Calls and their returns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Msg {
    /// `p.prepare()`.
    Prepare,
    /// `p.prepare()` returns.
    Prepared(bool),
    /// `p.commit()`.
    Commit,
    /// A participant rolls back.
    Rollback,
    /// `p.commit()` or the rollback returns.
    Done,
}

/// The caller of `commit`.
#[derive(Clone, Debug)]
pub struct Coordinator {
    /// `T`, in the order in which they are asked.
    pub participants: Vec<Id>,
    /// The participants that it rolls back.
    pub rollback: Rollback,
    /// How often it calls `commit`.
    pub transactions: usize,
}

/// The stage of the coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct CoordinatorState {
    /// How many more transactions it will start.
    pub transactions_left: usize,
    /// `V`. Invariant: it only grows.
    pub prepared: BTreeSet<Id>,
    /// The line on which it waits for a call to return.
    pub line: Line,
}

/// A step of `commit`; `at` is the index in `T` of the participant that was called.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Line {
    /// Calls `prepare` of each participant.
    Asking {
        /// The participant that was called.
        at: usize,
        /// Whether all so far have answered true.
        all_true: bool,
    },
    /// Commits at each participant.
    Committing {
        /// The participant that was called.
        at: usize,
    },
    /// `rollback`.
    RollingBack {
        /// The participant that was called.
        at: usize,
    },
    /// The last transaction is over.
    Finished,
}

/// The result of the open local transaction; `None` if there is none.
pub type LocalTransaction = Option<bool>;

/// A member of the cluster.
#[derive(Clone, Debug)]
pub enum BlockActor {
    /// It runs `commit`.
    Coordinator(Coordinator),
    /// It runs `prepare`, and commits or rolls back on request.
    Participant {
        /// Its caller.
        caller: Id,
    },
}

/// The state of a member.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(untagged)]
pub enum State {
    /// The state of the coordinator.
    Coordinator(CoordinatorState),
    /// The state of a participant.
    Participant(LocalTransaction),
}

impl Coordinator {
    fn start(&self, out: &mut Out<BlockActor>) -> CoordinatorState {
        let mut state =
            CoordinatorState { transactions_left: self.transactions, prepared: BTreeSet::new(), line: Line::Finished };
        self.commit(&mut state, out);
        state
    }

    fn on_msg(&self, state: &mut CoordinatorState, msg: Msg, out: &mut Out<BlockActor>) {
        match (state.line, msg) {
            (Line::Asking { at, all_true }, Msg::Prepared(result)) => self.ask(state, at + 1, all_true && result, out),
            (Line::Committing { at }, Msg::Done) => self.commit_each(state, at + 1, out),
            (Line::RollingBack { at }, Msg::Done) => self.roll_back(state, at + 1, out),
            (Line::Asking { .. } | Line::Committing { .. } | Line::RollingBack { .. } | Line::Finished, _) => {}
        }
    }

    /// `commit`, once for each transaction.
    fn commit(&self, state: &mut CoordinatorState, out: &mut Out<BlockActor>) {
        state.line = Line::Finished;
        if state.transactions_left > 0 {
            state.transactions_left -= 1;
            self.ask(state, 0, true, out);
        }
    }

    /// Calls `prepare` of each participant, from `at` on. One in V answers true without a message.
    fn ask(&self, state: &mut CoordinatorState, at: usize, all_true: bool, out: &mut Out<BlockActor>) {
        let asked = (at..self.participants.len()).find(|at| !state.prepared.contains(&self.participants[*at]));
        match asked {
            Some(at) => {
                out.send(self.participants[at], Msg::Prepare);
                state.line = Line::Asking { at, all_true };
            }
            None if all_true => self.commit_each(state, 0, out),
            None => self.roll_back(state, 0, out),
        }
    }

    /// Commits at each participant, from `at` on, then sets V to T.
    fn commit_each(&self, state: &mut CoordinatorState, at: usize, out: &mut Out<BlockActor>) {
        if let Some(p) = self.participants.get(at) {
            out.send(*p, Msg::Commit);
            state.line = Line::Committing { at };
        } else {
            state.prepared = self.participants.iter().copied().gather();
            self.commit(state, out);
        }
    }

    /// Rolls back at each participant, from `at` on.
    fn roll_back(&self, state: &mut CoordinatorState, at: usize, out: &mut Out<BlockActor>) {
        let told = match self.rollback {
            Rollback::All => self.participants.get(at),
            Rollback::Nobody => None,
        };
        if let Some(p) = told {
            out.send(*p, Msg::Rollback);
            state.line = Line::RollingBack { at };
        } else {
            self.commit(state, out);
        }
    }
}

/// `prepare` executes the local transaction; its result is open. The participant commits or rolls back on request.
fn participant_on_msg(state: &mut LocalTransaction, src: Id, msg: Msg, out: &mut Out<BlockActor>) {
    match msg {
        Msg::Prepare => out.choose_random("local transaction", vec![true, false]),
        Msg::Commit | Msg::Rollback => {
            *state = None;
            out.send(src, Msg::Done);
        }
        Msg::Prepared(_) | Msg::Done => {}
    }
}

impl Actor for BlockActor {
    type Msg = Msg;
    type Timer = ();
    type State = State;
    type Storage = ();
    /// The result of the local transaction.
    type Random = bool;

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> State {
        match self {
            Self::Coordinator(me) => State::Coordinator(me.start(out)),
            Self::Participant { .. } => State::Participant(None),
        }
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, State>, src: Id, msg: Msg, out: &mut Out<Self>) {
        match (self, state.to_mut()) {
            (Self::Coordinator(me), State::Coordinator(state)) => me.on_msg(state, msg, out),
            (Self::Participant { .. }, State::Participant(state)) => participant_on_msg(state, src, msg, out),
            (Self::Coordinator(_), State::Participant(_)) | (Self::Participant { .. }, State::Coordinator(_)) => {
                unreachable!("a node keeps its role")
            }
        }
    }

    /// Returns the result of the local transaction.
    fn on_random(&self, _: Id, state: &mut Cow<'_, State>, result: &bool, out: &mut Out<Self>) {
        if let Self::Participant { caller } = self {
            *state.to_mut() = State::Participant(Some(*result));
            out.send(*caller, Msg::Prepared(*result));
        }
    }
}

/// What the observer records: the first participant that committed what it had not executed with success.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Ledger {
    /// The participant, and the result of its local transaction.
    pub committed_unexecuted: Option<(Id, LocalTransaction)>,
}

impl History for Ledger {
    type Fact = (Id, LocalTransaction);

    fn record(&mut self, fact: &Self::Fact) {
        self.committed_unexecuted.get_or_insert(*fact);
    }
}

fn commit_validity() -> Property<TwoPhaseStaleVotes> {
    Property::always("commit-validity", "A participant commits only what it has executed successfully").by_history(
        |_: &TwoPhaseStaleVotes, ledger: &Ledger| {
            let (node, local) = ledger.committed_unexecuted?;
            let why = if local.is_none() { "had not executed anything" } else { "had failed" };
            Some(Evidence::new(format!("{node:?} committed, and its local transaction {why}")))
        },
    )
}

fn termination() -> Property<TwoPhaseStaleVotes> {
    let claim = "In a final state, no participant holds a transaction that is neither committed nor rolled back";
    Property::no_deadlock("termination", claim).by_nodes(
        |_: &TwoPhaseStaleVotes, node| matches!(node.state, Some(State::Participant(Some(true)))),
        |_, waits| {
            let id = Id::from(waits.iter().position(|waits| *waits)?);
            Some(Evidence::new(format!("{id:?} has executed its part, and will never be asked to commit or roll back")))
        },
    )
}

fn coordinator_witness(
    name: &str,
    about: &str,
    sentence: &'static str,
    is_there: impl Fn(&CoordinatorState) -> bool + Send + Sync + 'static,
) -> Property<TwoPhaseStaleVotes> {
    Property::sometimes(name, about).by_nodes(
        move |_: &TwoPhaseStaleVotes, node| matches!(node.state, Some(State::Coordinator(state)) if is_there(state)),
        move |_, there| there.contains(&true).then(|| Evidence::new(sentence)),
    )
}

fn commits() -> Property<TwoPhaseStaleVotes> {
    coordinator_witness("commits", "A transaction is committed by all", "all have committed, V is T", |state| {
        !state.prepared.is_empty()
    })
}

fn rolls_back() -> Property<TwoPhaseStaleVotes> {
    coordinator_witness("rolls-back", "A transaction is rolled back", "the coordinator rolls back", |state| {
        matches!(state.line, Line::RollingBack { .. })
    })
}
