//! An honest node: it works on the longest chain that it knows.

use quorate::model::{Deviations, Role};
use quorate::{Id, Out};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::chain::{Block, Chain};
use super::{Commands, Deviation, State, Timer};

/// The state of an honest node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct NodeState {
    /// The chain that it works on.
    pub chain: Chain,
    /// How many blocks it will still find.
    pub blocks_left: usize,
    /// The largest number of blocks that it dropped in one reorganisation.
    pub deepest: usize,
}

/// An honest node.
#[derive(Clone, Debug)]
pub struct Node {
    pub(super) id: Id,
    /// All other nodes, to which it announces its blocks.
    pub(super) peers: Vec<Id>,
    /// How many blocks it finds in a run; 0 for a node that only keeps the chain.
    pub(super) blocks: usize,
    pub(super) deviations: Deviations<Deviation>,
}

impl Role for Node {
    type Commands = Commands;
    type State = NodeState;

    /// A node that restarts has the chain that is on its disk.
    fn on_start(&self, _: Id, saved: Option<&State>, out: &mut Out<Commands>) -> NodeState {
        let first = || NodeState { chain: Chain::default(), blocks_left: self.blocks, deepest: 0 };
        let mut me = saved.and_then(State::honest).cloned().unwrap_or_else(first);
        if self.breaks(Deviation::ForgetChain) {
            me.chain = Chain::default();
        }
        self.work(me.blocks_left, out);
        me
    }

    /// Section 5, steps 3 and 4: a node that finds a proof of work for its block announces it to all nodes.
    fn on_timeout(&self, _: Id, me: &mut NodeState, _: &Timer, out: &mut Out<Commands>) {
        me.chain = me.chain.with(Block { miner: self.id, valid: true });
        me.blocks_left -= 1;
        out.save(State::Node(me.clone()));
        if !self.breaks(Deviation::Withhold) {
            out.broadcast(&self.peers, &me.chain);
        }
        self.work(me.blocks_left, out);
    }

    /// Section 5, steps 5 and 6: blocks are accepted if they are valid, and the longest chain is the correct one. Of
    /// two chains of one length it keeps the one that it has received first.
    fn on_msg(&self, _: Id, me: &mut NodeState, _: Id, chain: Chain, out: &mut Out<Commands>) {
        let is_valid = chain.first_invalid().is_none() || self.breaks(Deviation::AcceptInvalid);
        let height = chain.height();
        let own_height = me.chain.height();
        let is_longer = height > own_height
            || self.breaks(Deviation::AcceptEqual) && height == own_height
            || self.breaks(Deviation::AcceptShorter) && height < own_height;
        if !is_valid || !is_longer {
            return;
        }
        let given_up = me.chain.blocks_above_fork(&chain);
        if given_up > 0 && self.breaks(Deviation::NeverReorganise) {
            return;
        }
        (me.chain, me.deepest) = (chain, me.deepest.max(given_up));
        out.save(State::Node(me.clone()));
    }
}

impl Node {
    fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    fn work(&self, blocks_left: usize, out: &mut Out<Commands>) {
        if blocks_left > 0 {
            out.set_timer(Timer::Mine, model_timeout());
        }
    }
}
