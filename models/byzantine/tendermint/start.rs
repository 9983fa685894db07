//! Initial states: empty, or a reachable state that is too deep for a small search.

use quorate::Id;

use super::Block;

quorate::choice_param! {
    /// The initial state of a run.
    pub enum Start {
        /// Round 0 begins.
        Empty = "empty",
        /// The proposal of round 0 is late: all other validators have prevoted nil.
        LateProposal = "late-proposal",
        /// In round 0, validator 1 has voted nil twice, and the liar has completed a polka at validator 0 alone.
        OneLock = "one-lock",
        /// Round 2 begins. The liar has completed a polka for block A at validator 0 alone in round 0, and one for
        /// block B at validator 2 alone in round 1.
        SplitLocks = "split-locks",
    }
}

/// An action of a validator before the start.
#[derive(Clone, Copy)]
pub(super) enum Action {
    Prevote(Option<Block>),
    Precommit(Option<Block>),
    NextRound,
}

impl Start {
    /// The actions of a validator before the start. A proposer prevotes for its own proposal without an action.
    pub(super) fn actions(self, validator: Id) -> &'static [Action] {
        use Action::{NextRound, Precommit, Prevote};

        const A: Option<Block> = Some(Block::A);
        const B: Option<Block> = Some(Block::B);
        match (self, usize::from(validator)) {
            (Self::Empty, _) | (Self::LateProposal, 0) => &[],
            (Self::LateProposal, _) => &[Prevote(None)],
            (Self::OneLock, 0) => &[Precommit(A)],
            (Self::OneLock, 1) => &[Prevote(None), Precommit(None)],
            (Self::OneLock, _) => &[Prevote(A)],
            (Self::SplitLocks, 0) => &[Precommit(A), NextRound, Prevote(None), Precommit(None), NextRound],
            (Self::SplitLocks, 1) => &[Prevote(A), Precommit(None), NextRound, Precommit(None), NextRound],
            (Self::SplitLocks, _) => &[Prevote(None), Precommit(None), NextRound, Prevote(B), Precommit(B), NextRound],
        }
    }

    /// The number of rounds that it needs, since the last round has no timeouts.
    pub(super) fn rounds_min(self) -> usize {
        match self {
            Self::Empty => 1,
            Self::LateProposal | Self::OneLock => 2,
            Self::SplitLocks => 3,
        }
    }
}
