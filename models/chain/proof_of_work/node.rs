//! An honest node: it works on the longest chain that it knows.

use super::{Block, Chain, Cx, Deviation, Honest, Role, State, Timer};

impl Role for Honest {
    /// A node that restarts has the chain that is on its disk.
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(State::Honest(saved)) = cx.saved() {
            self.clone_from(saved);
        }
        if cx.has(Deviation::ForgetChain) {
            self.chain = Chain::default();
        }
        self.work(cx);
    }

    /// Section 5, steps 3 and 4: a node that finds a proof of work for its block announces it to all nodes.
    fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
        self.chain = self.chain.with(Block { miner: cx.id(), valid: true });
        self.blocks_left -= 1;
        cx.save(State::Honest(self.clone()));
        if !cx.has(Deviation::Withhold) {
            cx.broadcast(cx.others(cx.id()), self.chain.clone());
        }
        self.work(cx);
    }

    /// Section 5, steps 5 and 6: blocks are accepted if they are valid, and the longest chain is the correct one. Of
    /// two chains of one length it keeps the one that it has received first.
    fn on_msg(&mut self, chain: Chain, cx: &mut Cx) {
        let is_valid = chain.first_invalid().is_none() || cx.has(Deviation::AcceptInvalid);
        let height = chain.height();
        let own_height = self.chain.height();
        let is_longer = height > own_height
            || cx.has(Deviation::AcceptEqual) && height == own_height
            || cx.has(Deviation::AcceptShorter) && height < own_height;
        if !is_valid || !is_longer {
            return;
        }
        let given_up = self.chain.blocks_above_fork(&chain);
        if given_up > 0 && cx.has(Deviation::NeverReorganise) {
            return;
        }
        (self.chain, self.deepest) = (chain, self.deepest.max(given_up));
        cx.save(State::Honest(self.clone()));
    }
}

impl Honest {
    fn work(&self, cx: &mut Cx) {
        if self.blocks_left > 0 {
            cx.set_timer(Timer::Mine);
        }
    }
}
