//! Blocks, messages and timers.

use serde::Serialize;

/// The number of a round, from 0.
pub type Round = usize;

/// A block: the paper's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Block {
    /// The new block of a correct proposer in an even round.
    A,
    /// The new block of a correct proposer in an odd round.
    B,
    /// A block that fails validation. Only liars propose it.
    Invalid,
}

impl Block {
    /// All blocks.
    pub const ALL: [Self; 3] = [Self::A, Self::B, Self::Invalid];
}

/// A quorum of prevotes for one block in one round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Polka {
    /// The round of the prevotes.
    pub round: Round,
    /// The block.
    pub block: Block,
}

/// A message to all validators.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Msg {
    /// The proposal of a round.
    Proposal {
        /// The round.
        round: Round,
        /// The proposed block.
        block: Block,
        /// The earlier round in which the block had a polka. A correct proposer relays that polka with the proposal.
        valid_round: Option<Round>,
    },
    /// The first vote of a round; `None` is nil.
    Prevote(Round, Option<Block>),
    /// The second vote of a round; `None` is nil.
    Precommit(Round, Option<Block>),
    /// Gossip: a quorum of precommits of this round, for any blocks or nil.
    RoundOver(Round),
    /// Gossip: a quorum of precommits for this block.
    Commit(Block),
}

impl Msg {
    /// The round of a proposal or a vote.
    pub(super) fn round(self) -> Option<Round> {
        match self {
            Self::Proposal { round, .. } | Self::Prevote(round, _) | Self::Precommit(round, _) => Some(round),
            Self::RoundOver(_) | Self::Commit(_) => None,
        }
    }
}

/// The timers. Each may fire at any moment while it is set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Timer {
    /// No proposal has arrived: prevote nil.
    Propose,
    /// The prevotes do not agree: precommit nil.
    Prevote,
    /// The precommits do not agree: start the next round.
    Precommit,
    /// Repeat all messages.
    Gossip,
}

impl std::fmt::Display for Msg {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let or_nil = |block: &Option<Block>| block.map_or("nil".to_owned(), |block| format!("{block:?}"));
        match self {
            Self::Proposal { round, block, valid_round: None } => write!(f, "PROPOSAL round {round}: {block:?}"),
            Self::Proposal { round, block, valid_round: Some(valid) } => {
                write!(f, "PROPOSAL round {round}: {block:?}, valid in {valid}")
            }
            Self::Prevote(round, block) => write!(f, "PREVOTE round {round}: {}", or_nil(block)),
            Self::Precommit(round, block) => write!(f, "PRECOMMIT round {round}: {}", or_nil(block)),
            Self::RoundOver(round) => write!(f, "a quorum of precommits of round {round}"),
            Self::Commit(block) => write!(f, "a quorum of precommits for {block:?}"),
        }
    }
}
