//! Proof of work: honest nodes extend the longest chain, and an attacker mines another one in secret.
//!
//! Can a confirmed block be undone?
//!
//! A node sees two blocks, and confirms the first. Meanwhile an attacker has mined three blocks on the genesis block,
//! in secret. It publishes them. The node adopts the longer chain, which lacks the confirmed block.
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

use quorate::model::{Assumption, Environment, Facts, Hints, Measure, Observable, Step};

pub use chain::{Block, Chain};
pub use ghost::{Announced, Fact};

quorate::protocol! {
    /// Proof of work, longest chain.
    pub protocol ProofOfWork;
    source "Nakamoto, Bitcoin: A Peer-to-Peer Electronic Cash System (2008), 4, 5, 11, \
            https://bitcoin.org/bitcoin.pdf; Garay, Kiayias and Leonardos, The Bitcoin Backbone Protocol (2015)";
    modelled "Blocks one by one, announcements that take any time, the longest-chain rule (the first chain wins a \
              tie), confirmations; an attacker with a number of blocks, which mines in secret and publishes at any \
              time";
    left_out "Hashes, difficulty and time (miners find blocks in any order), requests for parents (an announcement \
              carries its chain), what is in a block (a payment and its reversal are on two chains)";

    /// The numbers of nodes and blocks, and when a block is confirmed.
    params {
        /// Number of honest miners.
        miners = 2 in 1..=4,
        /// Number of blocks that each honest miner finds.
        blocks = 2 in 1..=8,
        /// Number of honest nodes that only keep the chain, such as a merchant's.
        observers = 0 in 0..=3,
        /// Number of blocks that confirm a block: itself and those above it.
        confirmations = 2 in 1..=8,
        /// Number of blocks that the attacker finds; 0 for no attacker.
        attacker_blocks = 0 in 0..=8,
        /// Whether the attacker also makes invalid blocks.
        forges = false,
    }

    /// Mistakes of an honest node.
    deviations {
        /// It adopts a chain that is only as long as its own.
        AcceptEqual breaks finality,
        /// It confirms a block one block too early.
        ConfirmEarly breaks finality,
        /// It adopts each chain that arrives, also a shorter one.
        AcceptShorter breaks growth,
        /// It does not validate blocks.
        AcceptInvalid breaks validity,
        /// It never gives up a block of its chain.
        NeverReorganise breaks same_height,
        /// After a crash it starts from the genesis block, although its disk has a longer chain.
        ForgetChain breaks growth,
        /// A miner does not announce its blocks.
        Withhold breaks chain_quality,
    }

    /// The announcement of a chain whose tip is new.
    type Msg = Chain;

    /// The timers of a node.
    enum Timer {
        /// It finds a block on its chain; the attacker, on its secret chain.
        Mine,
        /// The attacker finds a block on the chain of the others, in secret.
        Fork,
        /// The attacker finds a block on its secret chain that is not valid.
        Forge,
        /// The attacker publishes its secret chain.
        Publish,
    }

    /// An honest node. An observer finds no blocks.
    role miner: [Honest; params.miners] {
        /// The chain that it works on.
        chain: Chain,
        /// How many blocks it will still find.
        blocks_left: usize = if miner.contains(&id) { params.blocks } else { 0 },
        /// The largest number of blocks that it dropped in one reorganisation.
        deepest: usize,
    }
    role observer: [Honest; params.observers];
    /// An attacker.
    role attacker: [Attacker; usize::from(params.attacker_blocks > 0)] {
        /// The longest chain of the others that it has heard of.
        public: Chain,
        /// The chain that it mines in secret; at first it forks off at the genesis block.
        secret: Chain,
        /// How many blocks it will still find.
        blocks_left: usize = params.attacker_blocks,
    }
    // All state is on disk.
    storage State;
    asymmetric;
    history Announced;
    properties properties::all();

    labels {
        message {
            chain => "chain {chain}",
        }
        timer {
            Timer::Mine => "mines a block",
            Timer::Fork => "forks the public chain in secret",
            Timer::Forge => "mines an invalid block",
            Timer::Publish => "publishes its secret chain",
        }
        action { Timer::Mine | Timer::Fork | Timer::Forge | Timer::Publish }
    }

    impl {
        /// The paper assumes that every block reaches every node.
        fn assumes_reliable_links(&self) -> bool {
            true
        }

        fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
            facts.extend(ghost::announced(step));
        }

        const GUARDS: &'static [&'static str] = &["prompt-delivery"];

        fn assumptions() -> Vec<Assumption<Self>> {
            vec![properties::prompt_delivery()]
        }

        fn observables() -> Vec<Observable<Self>> {
            all_observables()
        }

        fn hints(params: &Self::Params, _: &Environment) -> Hints {
            Hints::default()
                .violated_by_default(
                    "blocks may be delayed without a bound, so two miners can each confirm their own chain",
                    Some("--assume prompt-delivery --property common-prefix"),
                )
                .off_unless(params.forges, &["validity"], "-p forges=true -p attacker_blocks=1")
        }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<ProofOfWork>;

impl State {
    /// The state of an honest node.
    pub fn honest(&self) -> Option<&Honest> {
        match self {
            Self::Honest(node) => Some(node),
            Self::Attacker(_) => None,
        }
    }
}

impl ProofOfWork {
    /// How many nodes are honest: they come first.
    fn honest(&self) -> usize {
        self.params.miners + self.params.observers
    }

    /// The confirmed prefix of a chain.
    fn confirmed(&self, chain: &Chain) -> Chain {
        let on_top = self.params.confirmations - 1;
        let early = usize::from(self.has(Deviation::ConfirmEarly));
        chain.up_to((chain.height() + early).saturating_sub(on_top))
    }

    /// All nodes but this one.
    fn others(&self, node: Id) -> Vec<Id> {
        [self.miner, self.observer, self.attacker].concat().into_iter().filter(|other| *other != node).collect()
    }
}

fn all_observables() -> Vec<Observable<ProofOfWork>> {
    let deepest = |_: &ProofOfWork, world: &quorate::model::World<'_, ProofOfWork>| {
        let depths = world.nodes.iter().map(|node| match node.state {
            Some(State::Honest(node)) => node.deepest,
            Some(State::Attacker(_)) | None => 0,
        });
        depths.max().unwrap_or_default() as f64
    };
    let about = "The deepest reorganisation at an honest node, in blocks";
    vec![Measure::new("deepest-reorganisation", about).at_end(deepest)]
}
