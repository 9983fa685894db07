//! Two-phase commit: one coordinator asks all participants to vote, and all carry out what it decides.
//!
//! How can several databases commit one transaction, so that all do or none does, even if they crash?
//!
//! The coordinator sends Prepare to two participants. Each logs `Prepared` and votes Yes. The coordinator logs `Commit`,
//! which decides the transaction, and then sends Commit. If it crashes before that write, it aborts when it restarts.
//! A participant that has voted Yes cannot know which of the two has happened, so it must wait and ask.
//!
//! **Why it works.** One write decides the transaction: the coordinator's `Commit` record, which needs a Yes from every
//! participant. A participant that has voted Yes is *prepared*, or *uncertain*: it can still carry out either outcome,
//! also after a crash, and it never decides alone. So it blocks while the coordinator is down.
//!
//! # Source
//!
//! J. Gray, *Notes on Data Base Operating Systems* (1978), on two-phase commit \[G78\]; P. Bernstein, V. Hadzilacos and
//! N. Goodman, *Concurrency Control and Recovery in Database Systems* (1987), chapter 7 \[BHG\]; J. Gray and L. Lamport,
//! [*Consensus on Transaction Commit*](https://doi.org/10.1145/1132863.1132867) (2006), section 3 \[GL06\]; the answer
//! that a coordinator gives for a transaction that it has forgotten is that of C. Mohan, B. Lindsay and R. Obermarck,
//! *Transaction Management in the R\* Distributed Database Management System* (1986) \[MLO86\]: presumed abort.
//!
//! # Modelled
//!
//! One transaction, its logs, every timeout, recovery of the coordinator and of participants, a bounded number of
//! queries and resends, forgetting, and optionally cooperative termination (\[BHG\] 7.4), in which a prepared
//! participant also asks its peers for the outcome. A multicast is *one send per step*, so that a crash may fall
//! between two of its sends; the order is left open. With `multicast = "at-once"` it is one step.
//!
//! # Not modelled
//!
//! - The work of the transaction. A participant chooses freely between Yes and No, and so does the coordinator with
//!   `coordinator_votes`. By default, unvoted work survives a crash, as if it were redone. That allows more runs than
//!   `lost_work`, where the participant aborts on restart (\[BHG\] 7.4, recovery).
//! - Other transactions. They share only locks with this one, which a participant holds exactly while it is prepared.
//! - Lost or torn log records. The protocol assumes none. Only the write of the commit record can fail.
//! - Unbounded retries. A bounded number suffices if it exceeds the losses, and checks with fewer show what fails.
//!
//! Two details differ from the sources. \[GL06\] lets a participant prepare before it is asked, which equals an earlier
//! Prepare. \[BHG\] 7.4 sends Abort only to participants that voted Yes; here all receive and acknowledge it.
//!
//! | file | what |
//! |---|---|
//! | `coordinator` | the coordinator's state and rules |
//! | `participant` | a participant's state and rules |
//! | `properties` | what the observer sees, and the properties |

mod coordinator;
mod participant;
mod properties;

use quorate::model::{Assumption, Environment, Facts, Gather, Hints, SaveCompletion, Step};

pub use coordinator::Coordinator;
pub use participant::Participant;

use super::decision::{Multicast, Outcome, Vote};
use super::ledger::{Fact, Ledger};

quorate::protocol! {
    /// Two-phase commit.
    pub protocol TwoPhase;
    name "two-phase-commit";
    source "Gray, Notes on Data Base Operating Systems (1978), https://doi.org/10.1007/3-540-08755-9_9; Bernstein, \
            Hadzilacos and Goodman, Concurrency Control and Recovery in Database Systems (1987), chapter 7; Gray and \
            Lamport, Consensus on Transaction Commit (2006), section 3, https://doi.org/10.1145/1132863.1132867; \
            Mohan, Lindsay and Obermarck, Transaction Management in the R* Distributed Database Management System \
            (1986)";
    modelled "One transaction with logs, timeouts, recovery, queries, repetitions, forgetting with presumed abort, and \
              optional cooperative termination. A multicast is one send per step.";
    left_out "The work of the transaction (a non-deterministic choice between Yes and No), other transactions (they \
              share nothing with this one), damaged logs (the protocol assumes intact ones), unbounded retries (more \
              retries than losses suffice), preparing before being asked (as if asked sooner).";

    /// The size of the cluster, and which correct options are on.
    params {
        /// Number of participants.
        participants = 2 in 1..=7,
        /// How often a prepared participant asks for the outcome, besides once when it restarts.
        queries = 1 in 0..=3,
        /// Whether the coordinator answers a query that arrives before it has decided, so that the participant asks
        /// again. If not, the query stays unanswered: that takes fewer states, and is enough where the coordinator
        /// eventually sends its outcome to all participants.
        tells_undecided = true,
        /// How often the coordinator repeats its outcome to participants that have not acknowledged it, besides once
        /// when it restarts.
        resends = 0 in 0..=3,
        /// How a message to all participants is sent.
        multicast = Multicast::OneByOne,
        /// Whether the coordinator forgets the transaction once all have acknowledged, and from then on
        /// presumes abort.
        forgets = true,
        /// Whether a prepared participant also asks its peers (cooperative termination).
        cooperative = false,
        /// Whether a participant that restarts and finds no record of the transaction has lost its work, and aborts;
        /// otherwise its work survives the crash, and it may still vote.
        lost_work = false,
        /// Whether the coordinator has work of its own, and a vote, which it gives last.
        coordinator_votes = false,
        /// Whether writing the coordinator's commit record is a step of its own, which `failed_saves` can make fail or
        /// end in doubt.
        fallible_commit = false,
    }

    /// Mistakes of a coordinator or a participant.
    deviations {
        /// A prepared participant commits on a timeout.
        CommitOnTimeout breaks commit_validity,
        /// A prepared participant aborts on a timeout, as if it had not voted.
        AbortAfterYes breaks agreement,
        /// A participant votes Yes without a record of it.
        NoPreparedLog breaks agreement,
        /// A participant votes No without a record of it, and may vote again when it restarts. With `lost_work` it
        /// aborts on restart anyway, and the only error is that it acknowledges an outcome that it has not logged.
        NoAbortLog breaks commit_validity,
        /// A participant acknowledges Commit without logging it.
        NoCommitLog breaks acknowledged_logged,
        /// A participant that restarts and finds no record of the transaction votes for work that it has lost.
        VoteForLostWork breaks work_kept,
        /// The coordinator decides by the votes of the others alone.
        NoOwnVote breaks commit_validity,
        /// A participant that has committed obeys a late Abort.
        AbortOverridesCommit breaks irrevocable,
        /// A participant that has not voted obeys Commit.
        CommitWithoutPrepare harmless,
        /// The coordinator sends its outcome without a record of it.
        NoDecisionLog breaks agreement,
        /// The coordinator commits as soon as a majority has voted Yes.
        MajorityVotes breaks commit_validity,
        /// The coordinator counts a No as a Yes.
        IgnoreNo breaks commit_validity,
        /// The coordinator decides at the first vote, without waiting for the others.
        DecideEarly breaks abort_validity,
        /// A restarted coordinator commits if its log has no outcome.
        PresumeCommit breaks commit_validity,
        /// A restarted coordinator sends its logged outcome only on request.
        SilentRecovery breaks termination,
        /// The coordinator forgets the transaction at the first acknowledgement.
        AckForgets breaks agreement,
        /// The coordinator sends Abort when the write of its commit record ends in doubt.
        AbortInDoubt breaks agreement,
        /// The coordinator sends Commit although the write of its commit record returned an error.
        IgnoreSaveError breaks coordinator_consistency,
    }

    /// The last record in a node's log: the only one that its recovery needs.
    enum Record {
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

    /// A message. There is one transaction and the sender is on the envelope, so that no message needs a field.
    enum Msg {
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

    /// A timeout.
    enum Timer {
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
    #[derive(Copy)]
    enum Choice {
        /// Coordinator: the next receiver of a multicast.
        SendTo(Id),
        /// Participant, or a coordinator that votes: its vote.
        Vote(Vote),
        /// Coordinator: how the write of its commit record ends.
        Logged(SaveCompletion<Record>),
    }

    role coordinator: Coordinator from Coordinator::Voting { yes: BTreeSet::new(), unsent: protocol.participants() };
    role participant: [Participant; params.participants] from Participant::Working;
    storage Record;
    symmetric participant;
    history Ledger =
        Ledger::new(participant.iter().copied().chain(params.coordinator_votes.then_some(coordinator)).gather());
    properties properties::properties();

    labels {
        message {
            Msg::Yes => "vote Yes",
            Msg::No => "vote No",
            Msg::Query => "what is the outcome?",
            Msg::Undecided => "no outcome yet",
        }
        timer {
            Timer::Prepare => "Prepare is overdue",
            Timer::Outcome => "the outcome is overdue",
            Timer::Votes => "votes are overdue",
            Timer::Acks => "acknowledgements are overdue",
        }
        choice {
            Choice::SendTo(to) => "sends next to {to:?}",
            Choice::Vote(vote) => "votes {vote:?}",
        }
        lane {
            State::Coordinator(Coordinator::Voting { yes, .. }) => ("Voting, {} Yes", yes.len()),
            State::Coordinator(Coordinator::Decided { outcome, .. }) => "Decided {outcome:?}",
            State::Coordinator(other) => "{other:?}",
        }
    }

    impl {
        const RETRY_BOUND: Option<&'static str> = Some("enough-resends");

        fn assumptions() -> Vec<Assumption<Self>> {
            vec![properties::enough_resends()]
        }

        fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
            properties::observe(self.coordinator, step, facts);
        }

        fn hints(params: &Self::Params, environment: &Environment) -> Hints {
            let crashes = &environment.crashes;
            let is_hit = |role: &str| crashes.of_roles.is_empty() || crashes.of_roles.iter().any(|it| it == role);
            let may_crash = |role| crashes.total.allows_any() && is_hit(role);
            let may_restart = |role| may_crash(role) && crashes.restart;
            Hints::default()
                .secondary(&["coordinator-consistency", "acknowledged-logged"])
                .off_unless(may_restart("coordinator"), &["commit-after-restart"], "--crashes 1")
                .off_unless(may_crash("coordinator"), &["prepared-alone"], "--crashes 1")
                .off_unless(
                    params.lost_work && may_restart("participant"),
                    &["work-kept"],
                    "-p lost_work=true --crashes 1",
                )
                .off_unless(
                    params.coordinator_votes || params.participants > 2 || environment.has_faults(),
                    &["own-vote"],
                    "-p coordinator_votes=true",
                )
                .progress_assumes_if(
                    !crashes.total.allows_any(),
                    &["termination", "outcome-spreads", "all-decide"],
                    "no node crashes",
                    "quorate check two-phase-commit --crashes 1,coordinator,forever",
                )
        }
    }
}

impl TwoPhase {
    fn participants(&self) -> BTreeSet<Id> {
        self.participant.iter().copied().gather()
    }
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

impl Msg {
    /// The message that announces `outcome`.
    fn told(outcome: Outcome) -> Self {
        match outcome {
            Outcome::Commit => Self::Commit,
            Outcome::Abort => Self::Abort,
        }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<TwoPhase>;
