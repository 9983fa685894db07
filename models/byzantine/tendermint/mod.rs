//! Tendermint: validators agree on a block although fewer than a third of them lie. The proposer changes every round.
//!
//! A round has a proposal and two votes. A validator that sees a quorum of prevotes for a block *locks* it and
//! precommits it, and a quorum of precommits decides. So when a block is decided, at least f + 1 correct validators
//! have locked it. They prevote for another block only if that had a quorum of prevotes since, which is impossible
//! without them. To see a fork without this rule, run `quorate check tendermint --deviation ignore-lock`.
//!
//! **Source.** Ethan Buchman, Jae Kwon and Zarko Milosevic, [*The latest gossip on BFT
//! consensus*](https://github.com/tendermint/spec/tree/master/spec/consensus/consensus-paper) (2018), algorithm 1.
//!
//! **Modelled.** One height: proposals, prevotes and precommits, locked and valid blocks, the three timeouts, skipping
//! to a later round, and restarts from disk. Validator r proposes in round r.
//!
//! **Liars.** They act together, and send any proposal or vote to any validator. A lie counts in the step in which it
//! arrives and is not stored, since the liars can send it again.
//!
//! **Gossip.** The paper assumes that what one correct validator receives reaches all others. Here a validator repeats
//! its own messages, and relays a quorum where others need it: with the proposal of its valid block, when it leaves a
//! round, and when it decides. A receiver keeps a vote only while a rule can use it, and otherwise takes a later copy.
//!
//! **Termination.** The last round has no timeouts: it stands for a round in which messages arrive in time. Such a
//! round must decide if its proposer is correct and has a valid block that is at least as recent as every lock.
//!
//! **Safety only.** With an active liar and several rounds, most states differ only in which votes have arrived.
//! `safety_only` removes these differences, and keeps every sequence of locks and decisions. Timeouts may fire at any
//! moment, which covers nil votes and round skipping. A validator collects one quorum at a time, and the liars join
//! every vote: the network can always hold back the votes of a quorum until the moment at which it takes effect.
//!
//! # Not modelled
//!
//! - The paper's argument that such a round eventually comes. It needs growing timeouts and unbounded rounds.
//! - Further heights, and changes of the validator set between them. Each height starts without locks or votes.
//! - Voting power. All validators have the same weight; the rules rely only on the overlap of quorums.
//! - Evidence against liars. No rule of algorithm 1 uses it.
//! - Deciding on the precommits of a later round. Here a validator first joins that round, since a quorum includes f +
//!   1 senders, and then counts later copies of the votes.
//! - Waiting for a block that has a quorum of votes. A correct voter has the proposal, so it arrives with the quorum.
//! - More than two valid blocks: two are enough for a fork. Correct proposers alternate between them, so those of
//!   rounds 0 and 2 never propose different new blocks.
//! - A delay of a validator's messages to itself. They count at once, so each quorum that it sees includes its own vote
//!   if that matches. A delay could let a timeout fire first, and `safety_only` allows timeouts at any moment.
//! - The moment between a save and the messages that depend on it. A restarted validator repeats them.
//!
//! | file | what |
//! |---|---|
//! | `message` | blocks, messages and timers |
//! | `validator` | a correct validator: its state, and which messages it keeps |
//! | `rules` | algorithm 1 |
//! | `start` | states to start from |
//! | `member` | correct validators and liars as one role |
//! | `properties` | the properties |

mod member;
mod message;
mod properties;
mod rules;
mod start;
mod validator;

use quorate::Envelope;
use quorate::model::{Environment, Hints, Node};

pub use member::Participant;
pub use message::{Block, Polka, Round};
pub use start::Start;
pub use validator::{Step, Validator};

quorate::protocol! {
    /// Tendermint consensus.
    pub protocol Tendermint;
    source "Buchman, Kwon and Milosevic, The latest gossip on BFT consensus (2018), algorithm 1";
    modelled "one height: rotating proposers, prevotes and precommits, locked and valid blocks, timeouts, round \
              skipping, restarts from disk; liars that collude and send each validator any proposal or vote";
    left_out "further heights, voting power, changes of the validator set; growing timeouts (the last round has none); \
              fetching a block (it arrives with its quorum)";

    /// The validators, the liars, and the bounds of the search.
    #[non_exhaustive]
    params {
        /// Number of validators, each with one vote.
        validators = 4 in 3..=7,
        /// Number of validators that lie.
        liars = 1 in 0..=2,
        /// The id of the first liar, which is also the round in which it proposes.
        first_liar = 3 in 0..=6,
        /// Whether liars only stay silent, as if they had crashed.
        silent = false,
        /// Number of rounds. The last one has no timeouts.
        rounds = 1 in 1..=5,
        /// Whether to leave out what only `termination` needs: nil votes, round skipping and gossip. Timeouts then
        /// fire without a quorum of votes, and the search is much smaller.
        safety_only = false,
        /// The state in which a run starts.
        start = Start::Empty,
    }

    /// Mistakes of a correct validator.
    #[non_exhaustive]
    deviations {
        /// A validator locks a block on 2f prevotes, instead of 2f + 1.
        PrevoteQuorumSmall breaks one_lock_per_round,
        /// A validator decides on 2f precommits, instead of 2f + 1.
        PrecommitQuorumSmall breaks agreement,
        /// A validator does not check that a block is valid.
        NoValidation breaks validity,
        /// A locked validator prevotes for any proposal.
        IgnoreLock breaks agreement,
        /// A validator believes the valid round of a proposal without the prevotes of that round.
        TrustValidRound breaks agreement,
        /// A quorum of prevotes overrides a lock even if it is older than the lock.
        UnlockOnOlder breaks agreement,
        /// A validator does not save its lock.
        ForgetLock breaks agreement,
        /// A locked validator never prevotes for another block.
        NeverUnlock breaks termination,
        /// A proposer always proposes a new block, instead of its valid block.
        IgnoreValidBlock breaks termination,
        /// One message of a later round makes a validator skip to it, instead of f + 1.
        SkipOnOne breaks termination,
        /// A validator that decides does not relay the precommits.
        KeepDecision breaks termination,
        /// A validator counts its own precommit as soon as it prevotes, so it can decide without a lock. This is safe
        /// only because it stops voting when it decides.
        CountOwnPrecommitEarly harmless,
        /// The round timer still fires after the decision, and the validator votes in the next round. This is safe
        /// only because every precommit that was counted comes with a lock.
        TimerAfterDecision harmless,
    }

    require params.liars == 0 || params.first_liar + params.liars <= params.validators,
        "`first_liar` is {}, but must be at most {}", params.first_liar, params.validators - params.liars;
    require params.rounds >= params.start.rounds_min(),
        "this `start` needs at least {} rounds", params.start.rounds_min();
    require params.start == Start::Empty || (params.validators, params.liars, params.first_liar) == (4, 1, 3),
        "a start other than `empty` needs 4 validators, of which the last one lies";

    /// A message.
    type Msg = message::Msg;
    /// A timer.
    type Timer = message::Timer;
    /// A lie is a choice of its receiver.
    type Choice = message::Msg;

    role validator: [Participant; params.validators]
        from if params.is_liar(id) { Participant::Liar } else { Participant::Correct(Validator::default()) };
    // A validator saves its whole state.
    storage Validator;
    asymmetric;
    // Gossip delivers a message late, and more than once.
    network Duplicating;
    properties properties::all();

    labels {
        message {
            message => "{message}",
        }
        timer {
            Timer::Propose => "timeoutPropose",
            Timer::Prevote => "timeoutPrevote",
            Timer::Precommit => "timeoutPrecommit",
            Timer::Gossip => "gossips its messages",
        }
        action { Timer::Gossip }
        forged { _ }
        choice {
            message => "the faulty send {message}",
        }
    }

    impl {
        /// Its paper promises progress only if the messages between nodes arrive in the end.
        fn assumes_reliable_links(&self) -> bool {
            true
        }

        fn forgers(&self, _: Id, _: &State, lie: &Msg) -> Vec<Id> {
            match lie {
                Msg::Proposal { round, .. } => vec![self.params.proposer(*round)],
                _ => (0..self.params.validators).map(Id::from).filter(|id| self.params.is_liar(*id)).collect(),
            }
        }

        fn is_stale(&self, node: &Node<'_, Member>, message: &Envelope<Msg>) -> bool {
            node.storage.is_some_and(|me| me.is_past(message.msg, &self.params))
        }

        fn hints(params: &Self::Params, _: &Environment) -> Hints {
            Hints::default().off_unless(
                params.rounds > 1,
                &["carried-over", "lock-changed"],
                "-p rounds=2 -p start=one-lock",
            )
        }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<Tendermint>;

impl Params {
    fn proposer(&self, round: Round) -> Id {
        Id::from(round % self.validators)
    }

    fn last_round(&self) -> Round {
        self.rounds - 1
    }

    fn is_liar(&self, id: Id) -> bool {
        (self.first_liar..self.first_liar + self.liars).contains(&usize::from(id))
    }

    /// Whether liars send proposals in this round.
    fn has_lying_proposer(&self, round: Round) -> bool {
        !self.silent && self.is_liar(self.proposer(round))
    }

    /// The number of liars that send messages.
    fn active_liars(&self) -> usize {
        if self.silent { 0 } else { self.liars }
    }

    /// More than two thirds: 2f + 1 of 3f + 1.
    fn quorum(&self) -> usize {
        2 * self.validators / 3 + 1
    }
}

impl Tendermint {
    /// The other correct validators. Liars need no messages.
    fn correct_peers(&self, id: Id) -> Vec<Id> {
        self.validator.iter().copied().filter(|peer| *peer != id && !self.params.is_liar(*peer)).collect()
    }
}
