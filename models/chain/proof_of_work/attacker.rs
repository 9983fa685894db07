//! An attacker: it finds blocks as others do, and publishes them at any time.
//!
//! It has no fixed strategy: it may mine on its secret chain, begin another one at the tip that the others have, and
//! publish at any moment or never. Every strategy, selfish mining included, is among its runs.

use super::{Attacker, Block, Chain, Cx, Role, State, Timer};

impl Role for Attacker {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(State::Attacker(saved)) = cx.saved() {
            self.clone_from(saved);
        }
        self.work(cx);
        if self.secret.height() > 0 {
            cx.set_timer(Timer::Publish);
        }
    }

    /// It publishes its secret chain, or finds a block: on that chain, or on the chain of the others, where a new
    /// secret chain begins.
    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        let parent = match timer {
            Timer::Publish => return cx.broadcast(cx.others(cx.id()), self.secret.clone()),
            Timer::Fork => &self.public,
            Timer::Mine | Timer::Forge => &self.secret,
        };
        self.secret = parent.with(Block { miner: cx.id(), valid: timer != Timer::Forge });
        self.blocks_left -= 1;
        cx.save(State::Attacker(self.clone()));
        [Timer::Mine, Timer::Fork, Timer::Forge].into_iter().for_each(|timer| cx.cancel_timer(timer));
        self.work(cx);
        cx.set_timer(Timer::Publish);
    }

    fn on_msg(&mut self, chain: Chain, cx: &mut Cx) {
        if chain.height() > self.public.height() {
            self.public = chain;
            cx.save(State::Attacker(self.clone()));
            self.work(cx);
        }
    }
}

impl Attacker {
    fn work(&self, cx: &mut Cx) {
        if self.blocks_left == 0 {
            return;
        }
        cx.set_timer(Timer::Mine);
        if self.public != self.secret && self.public.height() > 0 {
            cx.set_timer(Timer::Fork);
        }
        if cx.params.forges {
            cx.set_timer(Timer::Forge);
        }
    }
}
