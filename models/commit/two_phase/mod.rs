//! Two-phase commit: one coordinator asks all participants to vote, and all carry out what it decides.
//!
//! # Source
//!
//! J. Gray, *Notes on Data Base Operating Systems* (1978), on two-phase commit [G78]; P. Bernstein, V. Hadzilacos and
//! N. Goodman, *Concurrency Control and Recovery in Database Systems* (1987), chapter 7 [BHG]; J. Gray and L. Lamport,
//! [*Consensus on Transaction Commit*](https://doi.org/10.1145/1132863.1132867) (2006), section 3 [GL06]; the answer
//! that a coordinator gives for a transaction that it has forgotten is that of C. Mohan, B. Lindsay and R. Obermarck,
//! *Transaction Management in the R\* Distributed Database Management System* (1986) [MLO86]: presumed abort.
//!
//! # Modelled
//!
//! One transaction, its logs, every timeout, recovery of the coordinator and of participants, a bounded number of
//! queries and resends, forgetting, and optionally cooperative termination ([BHG] 7.4). A multicast is *one send per
//! step*, so that a crash may fall between two of its sends; the order is left open. With `multicast = "at-once"` it is
//! one step.
//!
//! # Not modelled
//!
//! - The work of the transaction. A participant chooses freely between Yes and No, and so does the coordinator with
//!   `coordinator_votes`. By default, unvoted work survives a crash, as if it were redone. That allows more runs than
//!   `lost_work`, where the participant aborts on restart ([BHG] 7.4, recovery).
//! - Other transactions. They share only locks with this one, which a participant holds exactly while it is prepared.
//! - A crash between a log write and the message that follows it. The log is forced first, so this equals a crash plus
//!   a lost message. The coordinator's multicasts do have this gap, since each send is a step.
//! - Lost or torn log records. The protocol assumes none. Only the write of the commit record can fail.
//! - Unbounded retries. A bounded number suffices if it exceeds the losses, and checks with fewer show what fails.
//!
//! Two details differ from the sources. [GL06] lets a participant prepare before it is asked, which equals an earlier
//! Prepare. [BHG] 7.4 sends Abort only to participants that voted Yes; here all receive and acknowledge it.
//!
//! | file | what |
//! |---|---|
//! | `coordinator` | the coordinator's state and rules |
//! | `participant` | a participant's state and rules |
//! | `properties` | what the observer sees, and the properties |

mod coordinator;
mod participant;
mod properties;

use std::collections::BTreeSet;

use quorate::model::{
    Deviations, Facts, Gather, Property, Protocol, ProtocolInfo, Reductions, Roster, SaveCompletion, Step, Symmetry,
};
use quorate::{Actor, Id, Out, deviations, params, rename};
use serde::Serialize;

pub use coordinator::{Coordinator, CoordinatorState};
pub use participant::{Participant, ParticipantState};

use super::decision::{Multicast, Outcome, Vote};
use super::ledger::{Fact, Ledger};

params! {
    /// The size of the cluster, and which correct options are on.
    pub struct Sizes {
        /// Number of participants.
        pub participants: usize = 2, in 1..=7;
        /// How often a prepared participant asks for the outcome, besides once when it restarts.
        pub queries: usize = 1, in 0..=3;
        /// Whether the coordinator answers a query that arrives before it has decided, so that the participant asks
        /// again. If not, the query stays unanswered: that takes fewer states, and is enough where the coordinator
        /// eventually sends its outcome to all participants.
        pub tells_undecided: bool = true;
        /// How often the coordinator repeats its outcome to participants that have not acknowledged it, besides once
        /// when it restarts.
        pub resends: usize = 0, in 0..=3;
        /// How a message to all participants is sent.
        pub multicast: Multicast = Multicast::OneByOne;
        /// Whether the coordinator forgets the transaction once all have acknowledged, and from then on
        /// presumes abort.
        pub forgets: bool = true;
        /// Whether a prepared participant also asks its peers (cooperative termination).
        pub cooperative: bool = false;
        /// Whether a participant that restarts and finds no record of the transaction has lost its work, and aborts;
        /// otherwise its work survives the crash, and it may still vote.
        pub lost_work: bool = false;
        /// Whether the coordinator has work of its own, and a vote, which it gives last.
        pub coordinator_votes: bool = false;
        /// Whether writing the coordinator's commit record is a step of its own, which `failed_saves` can make fail or
        /// end in doubt.
        pub fallible_commit: bool = false;
    }
}

deviations! {
    /// Mistakes of a coordinator or a participant.
    pub enum Deviation {
        /// A prepared participant commits on a timeout.
        CommitOnTimeout = "commit-on-timeout" breaks "commit-validity";
        /// A prepared participant aborts on a timeout, as if it had not voted.
        AbortAfterYes = "abort-after-yes" breaks "agreement";
        /// A participant votes Yes without a record of it.
        NoPreparedLog = "no-prepared-log" breaks "agreement";
        /// A participant votes No without a record of it, and may vote again when it restarts. With `lost_work` it
        /// aborts on restart anyway, and the only error is that it acknowledges an outcome that it has not logged.
        NoAbortLog = "no-abort-log" breaks "commit-validity";
        /// A participant acknowledges Commit without logging it.
        NoCommitLog = "no-commit-log" breaks "acknowledged-logged";
        /// A participant that restarts and finds no record of the transaction votes for work that it has lost.
        VoteForLostWork = "vote-for-lost-work" breaks "work-kept";
        /// The coordinator decides by the votes of the others alone.
        NoOwnVote = "no-own-vote" breaks "commit-validity";
        /// A participant that has committed obeys a late Abort.
        AbortOverridesCommit = "abort-overrides-commit" breaks "irrevocable";
        /// A participant that has not voted obeys Commit.
        CommitWithoutPrepare = "commit-without-prepare" harmless;
        /// The coordinator sends its outcome without a record of it.
        NoDecisionLog = "no-decision-log" breaks "agreement";
        /// The coordinator commits as soon as a majority has voted Yes.
        MajorityVotes = "majority-votes" breaks "commit-validity";
        /// The coordinator counts a No as a Yes.
        IgnoreNo = "ignore-no" breaks "commit-validity";
        /// The coordinator decides at the first vote, without waiting for the others.
        DecideEarly = "decide-early" breaks "abort-validity";
        /// A restarted coordinator commits if its log has no outcome.
        PresumeCommit = "presume-commit" breaks "commit-validity";
        /// A restarted coordinator sends its logged outcome only on request.
        SilentRecovery = "silent-recovery" breaks "termination";
        /// The coordinator forgets the transaction at the first acknowledgement.
        AckForgets = "ack-forgets" breaks "agreement";
        /// The coordinator sends Abort when the write of its commit record ends in doubt.
        AbortInDoubt = "abort-in-doubt" breaks "agreement";
        /// The coordinator sends Commit although the write of its commit record returned an error.
        IgnoreSaveError = "ignore-save-error" breaks "coordinator-consistency";
    }
}

/// The last record in a node's log: the only one that its recovery needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Record {
    /// Coordinator: the transaction has been started, and may be undecided.
    Start,
    /// Participant: a marker of the model that distinguishes a restart from the first start.
    Begun,
    /// Participant: it has voted Yes, or is about to, and knows no outcome.
    Prepared,
    /// The outcome is commit.
    Commit,
    /// The outcome is abort; in a participant's log also: it voted No or gave up before it voted.
    Abort,
    /// Coordinator: the transaction is over, and its outcome forgotten.
    End,
}

impl Record {
    /// The record that stores `outcome`.
    fn of(outcome: Outcome) -> Self {
        match outcome {
            Outcome::Commit => Self::Commit,
            Outcome::Abort => Self::Abort,
        }
    }

    /// The outcome in the log.
    pub fn outcome(self) -> Option<Outcome> {
        match self {
            Self::Commit => Some(Outcome::Commit),
            Self::Abort => Some(Outcome::Abort),
            Self::Start | Self::Begun | Self::Prepared | Self::End => None,
        }
    }
}

/// A message. There is one transaction and the sender is on the envelope, so that no message needs a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Msg {
    /// Coordinator to participant: vote.
    Prepare,
    /// Participant to coordinator: it votes Yes.
    Yes,
    /// Participant to coordinator: it votes No.
    No,
    /// To a participant: the transaction is committed.
    Commit,
    /// To a participant: the transaction is aborted.
    Abort,
    /// From a prepared participant: what is the outcome?
    Query,
    /// Coordinator to participant, in answer: there is none yet, ask again later.
    Undecided,
    /// Participant to coordinator: it has logged the outcome.
    Ack,
}

impl Msg {
    /// The message that announces `outcome`.
    fn told(outcome: Outcome) -> Self {
        match outcome {
            Outcome::Commit => Self::Commit,
            Outcome::Abort => Self::Abort,
        }
    }
}

/// A timeout.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Overdue {
    /// Participant: Prepare has not come, or the work takes too long.
    Prepare,
    /// Participant: the outcome has not come.
    Outcome,
    /// Coordinator: votes are missing.
    Votes,
    /// Coordinator: acknowledgements are missing.
    Acks,
}

/// A non-deterministic choice of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Pick {
    /// Coordinator: the next receiver of a multicast.
    SendTo(Id),
    /// Participant, or a coordinator that votes: its vote.
    Vote(Vote),
    /// Coordinator: how the write of its commit record ends.
    Logged(SaveCompletion<Record>),
}

rename! {
    no ids in Record
    no ids in Msg
    no ids in Overdue
    enum Pick { SendTo(to), Vote(vote), Logged(write) }
    enum State { Coordinator(state), Participant(state) }
}

/// The commands that a role can issue.
pub type Commands = quorate::model::Commands<Msg, Overdue, Pick, Record>;

quorate::roles! {
    /// A member of the cluster.
    #[derive(Clone, Debug)]
    pub enum TwoPhaseActor {
        /// The coordinator.
        Coordinator(Coordinator),
        /// It votes, and carries out what is decided.
        Participant(Participant),
    }

    /// The volatile state of a member.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
    #[serde(untagged)]
    pub enum State {
        /// The state of the coordinator.
        Coordinator(CoordinatorState),
        /// The state of a participant.
        Participant(ParticipantState),
    }
}

/// Two-phase commit of one transaction.
#[derive(Clone, Debug)]
pub struct TwoPhase {
    sizes: Sizes,
    deviations: Deviations<Deviation>,
}

impl TwoPhase {
    /// The coordinator's id.
    const COORDINATOR: usize = 0;

    /// The participants' ids.
    fn participants(&self) -> BTreeSet<Id> {
        (1..=self.sizes.participants).map(Id::from).gather()
    }
}

impl Protocol for TwoPhase {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "two-phase-commit",
        title: "Two-phase commit",
        source: "Gray, Notes on Data Base Operating Systems (1978), https://doi.org/10.1007/3-540-08755-9_9; \
                 Bernstein, Hadzilacos and Goodman, Concurrency Control and Recovery in Database Systems (1987), \
                 chapter 7; Gray and Lamport, Consensus on Transaction Commit (2006), section 3, \
                 https://doi.org/10.1145/1132863.1132867; Mohan, Lindsay and Obermarck, Transaction Management in the \
                 R* Distributed Database Management System (1986)",
        modelled: "One transaction with logs, timeouts, recovery, queries, repetitions, forgetting with presumed \
                   abort, and optional cooperative termination. A multicast is one send per step.",
        left_out: "The work of the transaction (a non-deterministic choice between Yes and No), other transactions \
                   (they share nothing with this one), damaged logs (the protocol assumes intact ones), unbounded \
                   retries (more retries than losses suffice), preparing before being asked (as if asked sooner).",
    };

    const REDUCTIONS: Reductions = Reductions::SYMMETRY;

    type Params = Sizes;
    type Deviation = Deviation;
    type Actor = TwoPhaseActor;
    type History = Ledger;

    fn new(sizes: Sizes, deviations: Deviations<Deviation>) -> Result<Self, String> {
        Ok(Self { sizes, deviations })
    }

    fn roster(&self) -> Roster<TwoPhaseActor> {
        let coordinator = TwoPhaseActor::Coordinator(Coordinator {
            participants: self.participants(),
            sizes: self.sizes.clone(),
            deviations: self.deviations,
        });
        let participants = self.participants().into_iter().map(|me| {
            TwoPhaseActor::Participant(Participant {
                coordinator: Id::from(Self::COORDINATOR),
                peers: self.participants().into_iter().filter(|peer| *peer != me).gather(),
                sizes: self.sizes.clone(),
                deviations: self.deviations,
            })
        });
        Roster::new().role("coordinator", [coordinator]).role("participant", participants)
    }

    fn history(&self) -> Ledger {
        let voters = self.participants();
        Ledger::new(
            voters.into_iter().chain(self.sizes.coordinator_votes.then_some(Id::from(Self::COORDINATOR))).gather(),
        )
    }

    fn observe(&self, step: &Step<'_, TwoPhaseActor>, facts: &mut Facts<Fact>) {
        properties::observe(Id::from(Self::COORDINATOR), step, facts);
    }

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["participant"]))
    }

    fn properties() -> Vec<Property<Self>> {
        properties::properties()
    }

    quorate::labels! {
        message {
            Msg::Yes => "vote Yes",
            Msg::No => "vote No",
            Msg::Query => "what is the outcome?",
            Msg::Undecided => "no outcome yet",
        }
        timer {
            Overdue::Prepare => "Prepare is overdue",
            Overdue::Outcome => "the outcome is overdue",
            Overdue::Votes => "votes are overdue",
            Overdue::Acks => "acknowledgements are overdue",
        }
        choice {
            Pick::SendTo(to) => "sends next to {to:?}",
            Pick::Vote(vote) => "votes {vote:?}",
        }
    }
}
