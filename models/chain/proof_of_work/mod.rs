//! Proof of work: honest nodes extend the longest chain, and an attacker mines another one in secret.
//!
//! # Source
//!
//! S. Nakamoto, [*Bitcoin: A Peer-to-Peer Electronic Cash System*] (2008), sections 4, 5 and 11; J. Garay, A. Kiayias
//! and N. Leonardos, *The Bitcoin Backbone Protocol* (2015), for the properties: common prefix, chain growth, chain
//! quality.
//!
//! # Modelled
//!
//! Any miner may find the next block at any moment, as long as it has blocks left to find. It announces the block to
//! all nodes, and an announcement takes any time. A node adopts a chain that is longer than its own; of two chains of
//! the same length it keeps the one that it received first. A block is *confirmed* at a node when `confirmations`
//! blocks of its chain cover it, itself included. A node that crashes restarts with the chain on its disk. The
//! attacker finds a number of blocks on a secret chain, which it may publish at any moment: everything that it can do
//! with so many blocks is among the runs.
//!
//! The checks show which numbers of blocks make an attack possible. [`double_spend`](super::double_spend) computes how
//! likely it is.
//!
//! # Not modelled
//!
//! - Hashes, difficulty and time: the order in which miners find blocks is open.
//! - Requests for missing parents: an announcement carries the whole chain. A request takes time, and so may an
//!   announcement.
//! - The blocks of a node that are not on its chain: they arrive again with the longer chain that contains them.
//! - Transactions: a payment and its reversal are two blocks that are not on one chain.
//! - Two blocks of one miner with the same parent: an attacker cannot use both, since only one of them counts on any
//!   chain.
//!
//! | file | what |
//! |---|---|
//! | `chain` | blocks and chains |
//! | `node` | an honest node |
//! | `attacker` | an attacker that mines in secret |
//! | `ghost` | what the observer records: the height of the longest announced chain |
//! | `properties` | the properties, and an assumption about delivery |
//!
//! [*Bitcoin: A Peer-to-Peer Electronic Cash System*]: https://bitcoin.org/bitcoin.pdf

mod attacker;
mod chain;
mod ghost;
mod node;
mod properties;

use quorate::model::{
    Assumption, Deviations, Facts, Measure, Observable, Property, Protocol, ProtocolInfo, Roster, Step, WriteAhead,
};
use quorate::{Actor, Id, Out, deviations, params};
use serde::Serialize;

pub use attacker::{Attacker, AttackerState};
pub use chain::{Block, Chain};
pub use ghost::{Announced, Fact};
pub use node::{Node, NodeState};

params! {
    /// The numbers of nodes and blocks, and when a block is confirmed.
    pub struct Sizes {
        /// Number of honest miners.
        pub miners: usize = 2, in 1..=4;
        /// Number of blocks that each honest miner finds.
        pub blocks: usize = 2, in 1..=8;
        /// Number of honest nodes that only keep the chain, such as a merchant's.
        pub observers: usize = 0, in 0..=3;
        /// Number of blocks that confirm a block: itself and those above it.
        pub confirmations: usize = 2, in 1..=8;
        /// Number of blocks that the attacker finds; 0 for no attacker.
        pub attacker_blocks: usize = 0, in 0..=8;
        /// Whether the attacker also makes invalid blocks.
        pub forges: bool = false;
    }
}

deviations! {
    /// Mistakes of an honest node.
    pub enum Deviation {
        /// It adopts a chain that is only as long as its own.
        AcceptEqual = "accept-equal" breaks "finality";
        /// It confirms a block one block too early.
        ConfirmEarly = "confirm-early" breaks "finality";
        /// It adopts each chain that arrives, also a shorter one.
        AcceptShorter = "accept-shorter" breaks "growth";
        /// It does not validate blocks.
        AcceptInvalid = "accept-invalid" breaks "validity";
        /// It never gives up a block of its chain.
        NeverReorganise = "never-reorganise" breaks "same-height";
        /// After a crash it starts from the genesis block, although its disk has a longer chain.
        ForgetChain = "forget-chain" breaks "growth";
        /// A miner does not announce its blocks.
        Withhold = "withhold" breaks "chain-quality";
    }
}

/// The timers of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Timer {
    /// It finds a block on its chain; the attacker, on its secret chain.
    Mine,
    /// The attacker finds a block on the chain of the others, in secret.
    Fork,
    /// The attacker finds a block on its secret chain that is not valid.
    Forge,
    /// The attacker publishes its secret chain.
    Publish,
}

/// The commands that a role can issue. A message announces a chain whose tip is new. All state is on disk.
pub type Commands = quorate::model::Commands<Chain, Timer, (), State>;

quorate::roles! {
    /// A member of the network.
    #[derive(Clone, Debug)]
    pub enum Member {
        /// It follows the protocol.
        Node(Node),
        /// The attacker.
        Attacker(Attacker),
    }

    /// The state of a member.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
    pub enum State {
        /// The state of an honest node.
        #[serde(untagged)]
        Node(NodeState),
        /// The state of the attacker.
        #[serde(untagged)]
        Attacker(AttackerState),
    }
}

impl State {
    /// The state of an honest node.
    pub fn honest(&self) -> Option<&NodeState> {
        match self {
            Self::Node(node) => Some(node),
            Self::Attacker(_) => None,
        }
    }
}

/// The longest-chain rule, and an attacker.
#[derive(Clone, Debug)]
pub struct ProofOfWork {
    sizes: Sizes,
    deviations: Deviations<Deviation>,
}

impl ProofOfWork {
    /// How many nodes are honest: they come first.
    fn honest(&self) -> usize {
        self.sizes.miners + self.sizes.observers
    }

    fn everyone(&self) -> usize {
        self.honest() + usize::from(self.sizes.attacker_blocks > 0)
    }

    /// The confirmed prefix of a chain.
    fn confirmed(&self, chain: &Chain) -> Chain {
        let on_top = self.sizes.confirmations - 1;
        let early = usize::from(self.deviations.has(Deviation::ConfirmEarly));
        chain.up_to((chain.height() + early).saturating_sub(on_top))
    }

    fn node(&self, ix: usize, blocks: usize) -> Member {
        let peers = (0..self.everyone()).filter(|peer| *peer != ix).map(Id::from).collect();
        Member::Node(Node { id: Id::from(ix), peers, blocks, deviations: self.deviations })
    }

    fn attacker(&self) -> Member {
        Member::Attacker(Attacker {
            id: Id::from(self.honest()),
            peers: (0..self.honest()).map(Id::from).collect(),
            blocks: self.sizes.attacker_blocks,
            forges: self.sizes.forges,
        })
    }
}

impl Protocol for ProofOfWork {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "proof-of-work",
        title: "Proof of work, longest chain",
        source: "Nakamoto, Bitcoin: A Peer-to-Peer Electronic Cash System (2008), 4, 5, 11, \
                 https://bitcoin.org/bitcoin.pdf; Garay, Kiayias and Leonardos, The Bitcoin Backbone Protocol (2015)",
        modelled: "Blocks one by one, announcements that take any time, the longest-chain rule (the first chain wins a \
                   tie), confirmations; an attacker with a number of blocks, which mines in secret and publishes at \
                   any time",
        left_out: "Hashes, difficulty and time (miners find blocks in any order), requests for parents (an \
                   announcement carries its chain), what is in a block (a payment and its reversal are on two chains)",
    };

    type Params = Sizes;
    type Deviation = Deviation;
    type Actor = Member;
    type History = Announced;

    fn new(sizes: Sizes, deviations: Deviations<Deviation>) -> Result<Self, String> {
        Ok(Self { sizes, deviations })
    }

    fn roster(&self) -> Roster<Member> {
        let Sizes { miners, blocks, .. } = self.sizes;
        Roster::new()
            .role("miner", (0..miners).map(|ix| self.node(ix, blocks)))
            .role("observer", (miners..self.honest()).map(|ix| self.node(ix, 0)))
            .role("attacker", (self.honest()..self.everyone()).map(|_| self.attacker()))
    }

    fn history(&self) -> Announced {
        Announced::default()
    }

    fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
        facts.extend(ghost::announced(step));
    }

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    fn assumptions() -> Vec<Assumption<Self>> {
        vec![properties::prompt_delivery()]
    }

    fn observables() -> Vec<Observable<Self>> {
        let deepest = |_: &Self, world: &quorate::model::World<'_, Self>| {
            let depths = world.nodes.iter().map(|node| match node.state {
                Some(State::Node(node)) => node.deepest,
                Some(State::Attacker(_)) | None => 0,
            });
            depths.max().unwrap_or_default() as f64
        };
        let about = "The deepest reorganisation at an honest node, in blocks";
        vec![Measure::new("deepest-reorganisation", about).at_end(deepest)]
    }

    quorate::labels! {
        message {
            chain => "chain {chain}",
        }
        timer {
            Timer::Mine => "mines a block",
            Timer::Fork => "forks the public chain in secret",
            Timer::Forge => "mines an invalid block",
            Timer::Publish => "publishes its secret chain",
        }
    }
}
