//! Quorum-based commit: three-phase commit that tolerates partitions. No site decides without a quorum, so a minority
//! waits and never contradicts the majority.
//!
//! How can a transaction end while the network is split, without two different outcomes?
//!
//! All three sites vote Yes, and the coordinator is cut off before its PreCommit arrives. The two participants elect
//! one of them. Neither has prepared a commit, so they prepare an abort, and decide it. The coordinator cannot commit:
//! it needs a quorum, and each quorum includes a site that has left its election.
//!
//! # Source
//!
//! D. Skeen, *A Quorum-Based Commit Protocol* (1982) \[S82\]; I. Keidar and D. Dolev, *Increasing the Resilience of
//! Distributed and Replicated Database Systems* (1998), the protocol E3PC \[KD\]. The states are those of \[S82\], the
//! numbers of elections and attempts and the decision rule those of \[KD\]. With them a connected quorum always decides,
//! regardless of earlier failed attempts. The rule of \[S82\] may block. For a summary of \[KD\], see the [authors'
//! abstract](https://iditkeidar.com/wp-content/uploads/files/Abstracts/pods95.html) and Yair Amir's
//! [slides](https://cs.jhu.edu/~yairamir/cs437/week8/tsld027.htm). The model follows these summaries, and has not been
//! compared with the full text of either paper.
//!
//! # Modelled
//!
//! One transaction. The coordinator votes Yes. It asks the participants for their votes, moves a quorum to pre-commit,
//! and commits. At any moment a site may suspect that others have crashed, and stand as the coordinator of a recovery.
//! Sites that join it report their state. With a quorum of them it attempts one outcome, and decides that outcome once
//! a quorum has prepared it. So a crash, a slow message and a partition look alike, and each may happen. After a crash
//! a site restarts from its log. An elected site sends the outcome to all sites, also when it learns the outcome from
//! another site. A site that has decided by voting No also sends the outcome to sites that ask.
//!
//! # Not modelled
//!
//! The election. In \[KD\] all connected sites exchange the number of their last election, and the elected site takes a
//! higher number than all of them. Here a site stands with the number after its own. Sites that are ahead do not join
//! it, and it may stand again; an election finds this out at once. A quorum is a majority of the sites; weights are
//! omitted. A parameter bounds how often sites stand; within this bound the search is complete. If all sites have used
//! up their elections by standing against one another, no site decides; with an election that terminates they would. A
//! site that has joined a candidate which crashed, or which has no quorum, may wait although another site has voted No;
//! without the bound it would stand again and learn the outcome.
//!
//! Waiting for all connected sites. A candidate applies the decision rule to the first quorum that joins, as if the
//! other sites were disconnected. Such a site still prepares the attempt if it has joined no later election, unless it
//! is a candidate with the same number itself. Then it behaves as if the request were lost.
//!
//! A crash within a step. A write to the log and all messages that depend on it are one step. For safety this omits
//! nothing, because a message that was never sent looks like one that never arrives. `progress` and `outcome-spreads`
//! assume that the messages of a step reach all sites that are up. Both fail with `within_steps = "messages"`.
//! Only a new election replaces a lost message, so a loss in the last one leaves both undecided. `agreement` holds in
//! both cases.
//!
//! | file | what |
//! |---|---|
//! | `site` | a site's state and rules |
//! | `properties` | what the observer records, and the properties |

mod properties;
mod site;

use quorate::model::{Assumption, Environment, Facts, Gather, Hints, Step, Symmetry};

use super::decision::{Outcome, Vote};
use super::ledger::{Excuse, Fact, Ledger};
pub use site::{Duty, Phase, Record};

quorate::protocol! {
    /// Quorum-based commit.
    pub protocol QuorumCommit;
    source "Skeen, A Quorum-Based Commit Protocol (1982); Keidar and Dolev, Increasing the Resilience of Distributed \
            and Replicated Database Systems (1998)";
    modelled "One transaction, votes, attempts to commit and to abort, recoveries that any site may begin at any \
              moment, crashes, restarts from the log, partitions.";
    left_out "The election (a site stands with the number after its own), weights of votes, other transactions (they \
              share nothing with this one), the work of the transaction (a non-deterministic choice between Yes and \
              No).";

    /// How many sites take part, and how many elections there are.
    params {
        /// Number of participants; with the coordinator they are the sites.
        participants = 2 in 1..=6,
        /// How many elections there are after the first, whose coordinator is given.
        elections = 1 in 0..=4,
        /// Whether the run starts with two open attempts. All have voted Yes, and the coordinator attempts to commit.
        /// The participants have elected the first of them, which attempts to abort.
        contested = false,
    }

    /// Mistakes of a site.
    deviations {
        /// A candidate decides alone, from its own state.
        NoQuorum breaks agreement,
        /// An outcome is decided when one site less than a quorum has prepared it.
        DecideEarly breaks agreement,
        /// A recovery commits if any site is in pre-commit, even if a later attempt was to abort.
        AnyCommittable breaks agreement,
        /// A recovery commits only if all sites that join are in pre-commit.
        AllCommittable breaks agreement,
        /// A site follows an attempt of an election that it has left.
        ObeyEarlier breaks agreement,
        /// A site does not log the attempt that it has prepared.
        AttemptNotLogged breaks agreement,
        /// The coordinator continues with the votes of a quorum.
        VotesOfQuorum breaks commit_validity,
        /// The coordinator aborts at the first Yes.
        AbortAtYes breaks abort_validity,
        /// A site aborts when it suspects other sites, regardless of its state.
        AbortOnSuspicion breaks agreement,
        /// A candidate continues its recovery after it has voted No.
        KeepStanding breaks irrevocable,
        /// An elected site that learns the outcome from another or by its own No does not send it to the others.
        KeepOutcome breaks outcome_spreads,
        /// A candidate waits until all sites have joined.
        WaitForAll breaks progress,
    }

    /// A message.
    #[derive(Copy)]
    enum Msg {
        /// Coordinator to participant: vote.
        CanCommit,
        /// Participant to coordinator.
        Vote(Vote),
        /// To all: join the election with this number.
        Elect(usize),
        /// To the candidate: the sender has joined, and this is its log.
        Joined(Record),
        /// To all: prepare this outcome, in the attempt of this election.
        Prepare(usize, Outcome),
        /// The reply: the sender has prepared the attempt of this election.
        Prepared(usize),
        /// To all: this is the outcome.
        Decide(Outcome),
    }

    /// The timeout at which a site suspects the others and starts an election.
    #[derive(Copy)]
    struct Overdue;

    /// The only timer.
    type Timer = Overdue;

    /// The vote of a participant.
    type Choice = Vote;

    require !params.contested || (params.participants >= 2 && params.elections > 0),
        "`contested` needs at least 2 participants and 1 election";
    /// The number of sites.
    let sites: usize = 1 + params.participants;
    /// The size of a quorum. Any two quorums intersect.
    let quorum: usize = sites / 2 + 1;

    /// A site: the coordinator or a participant.
    role coordinator: Site {
        /// A copy of its log.
        record: Record = Record { phase: Phase::Working, elected: (1, coordinator), attempted: 0 },
        /// Its task as a candidate.
        duty: Duty = Duty::None,
    }
    role participant: [Site; params.participants];
    storage Record;
    symmetric participant;
    history Ledger = match params.contested {
        true => Ledger { excuse: Some(Excuse::Overdue), ..Ledger::new(BTreeSet::new()) },
        false => Ledger::new(participant.iter().copied().gather()),
    };
    properties properties::properties();

    labels {
        message {
            Msg::CanCommit => "can commit?",
            Msg::Vote(vote) => "vote {vote:?}",
            Msg::Elect(number) => "join election {number}",
            Msg::Joined(record) => ("joined: {:?}, last attempt {}", record.phase, record.attempted),
            Msg::Prepare(number, outcome) => "Pre{outcome:?}, election {number}",
            Msg::Prepared(number) => "Ack, election {number}",
            Msg::Decide(outcome) => "{outcome:?}",
        }
        timer {
            _ => "the outcome is overdue",
        }
        choice {
            vote => "votes {vote:?}",
        }
    }

    impl {
        /// Its paper promises progress only if the messages between nodes arrive in the end.
        fn assumes_reliable_links(&self) -> bool {
            true
        }

        const RETRY_BOUND: Option<&'static str> = Some("enough-resends");

        fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
            properties::observe(step, facts);
        }

        /// Participants are interchangeable: any may be a candidate, and an election goes to the one that a quorum
        /// joins.
        fn symmetry(&self) -> Option<Symmetry<Self>> {
            (!self.params.contested).then(|| Symmetry::of_roles(&self.roster(), &["participant"]))
        }

        fn assumptions() -> Vec<Assumption<Self>> {
            vec![properties::enough_resends()]
        }

        fn hints(_: &Self::Params, environment: &Environment) -> Hints {
            Hints::default().conditional(
                environment.has_faults(),
                &["progress"],
                "a quorum of live sites joins a candidate",
            )
        }
    }
}

impl QuorumCommit {
    /// All sites except this one.
    fn others(&self, site: Id) -> Vec<Id> {
        [self.coordinator].iter().chain(self.participant).copied().filter(|other| *other != site).collect()
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<QuorumCommit>;
