//! An attacker: it finds blocks as others do, and publishes them at any time.
//!
//! It has no fixed strategy: it may mine on its secret chain, begin another one at the tip that the others have, and
//! publish at any moment or never. Every strategy, selfish mining included, is among its runs.

use quorate::model::Role;
use quorate::{Id, Out};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::chain::{Block, Chain};
use super::{Commands, State, Timer};

/// The state of an attacker.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct AttackerState {
    /// The longest chain of the others that it has heard of.
    pub public: Chain,
    /// The chain that it mines in secret; at first it forks off at the genesis block.
    pub secret: Chain,
    /// How many blocks it will still find.
    pub blocks_left: usize,
}

/// An attacker.
#[derive(Clone, Debug)]
pub struct Attacker {
    pub(super) id: Id,
    /// All honest nodes.
    pub(super) peers: Vec<Id>,
    /// How many blocks it finds in a run.
    pub(super) blocks: usize,
    /// Whether it also makes blocks with invalid transactions.
    pub(super) forges: bool,
}

impl Role for Attacker {
    type Commands = Commands;
    type State = AttackerState;

    fn on_start(&self, _: Id, saved: Option<&State>, out: &mut Out<Commands>) -> AttackerState {
        let me = match saved {
            Some(State::Attacker(saved)) => saved.clone(),
            _ => AttackerState { public: Chain::default(), secret: Chain::default(), blocks_left: self.blocks },
        };
        self.work(&me, out);
        if me.secret.height() > 0 {
            out.set_timer(Timer::Publish, model_timeout());
        }
        me
    }

    /// It publishes its secret chain, or finds a block: on that chain, or on the chain of the others, where a new
    /// secret chain begins.
    fn on_timeout(&self, _: Id, me: &mut AttackerState, timer: &Timer, out: &mut Out<Commands>) {
        let parent = match timer {
            Timer::Publish => return out.broadcast(&self.peers, &me.secret),
            Timer::Fork => &me.public,
            Timer::Mine | Timer::Forge => &me.secret,
        };
        me.secret = parent.with(Block { miner: self.id, valid: *timer != Timer::Forge });
        me.blocks_left -= 1;
        out.save(State::Attacker(me.clone()));
        [Timer::Mine, Timer::Fork, Timer::Forge].into_iter().for_each(|timer| out.cancel_timer(timer));
        self.work(me, out);
        out.set_timer(Timer::Publish, model_timeout());
    }

    fn on_msg(&self, _: Id, me: &mut AttackerState, _: Id, chain: Chain, out: &mut Out<Commands>) {
        if chain.height() > me.public.height() {
            me.public = chain;
            out.save(State::Attacker(me.clone()));
            self.work(me, out);
        }
    }
}

impl Attacker {
    fn work(&self, me: &AttackerState, out: &mut Out<Commands>) {
        if me.blocks_left == 0 {
            return;
        }
        out.set_timer(Timer::Mine, model_timeout());
        if me.public != me.secret && me.public.height() > 0 {
            out.set_timer(Timer::Fork, model_timeout());
        }
        if self.forges {
            out.set_timer(Timer::Forge, model_timeout());
        }
    }
}
