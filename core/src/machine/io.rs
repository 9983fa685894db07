//! The network, disk and random numbers of a real node.

use stateright::actor::Id;

use super::random::Random;

/// Records what a node sends and saves during one step, in order.
///
/// The loop around a real node calls it instead of the network and the disk.
#[derive(Debug)]
pub struct Io<Msg, Disk> {
    pub(super) effects: Vec<Effect<Msg, Disk>>,
    pub(super) random: Random,
    /// Whether the step only rebuilds a node, so that its effects are not needed.
    is_replay: bool,
}

/// A message or a save.
#[derive(Debug)]
pub(super) enum Effect<Msg, Disk> {
    Send(Id, Msg),
    Save(Disk),
}

impl<Msg, Disk> Io<Msg, Disk> {
    pub(super) fn new() -> Self {
        Self { effects: Vec::new(), random: Random::new(), is_replay: false }
    }

    /// Drops the recorded effects, and runs steps without recording theirs.
    pub(super) fn replay(&mut self, steps: impl FnOnce(&mut Self)) {
        self.effects.clear();
        self.is_replay = true;
        steps(self);
        self.is_replay = false;
    }

    /// Sends a message.
    pub fn send(&mut self, to: Id, message: Msg) {
        self.record(Effect::Send(to, message));
    }

    /// Like [`send`](Self::send), for a message that is costly to encode.
    ///
    /// `message` must not change the node, because it is not called when a step is replayed.
    pub fn send_with(&mut self, to: Id, message: impl Fn() -> Msg) {
        if !self.is_replay {
            self.send(to, message());
        }
    }

    /// Atomically replaces the contents of the disk, which survive a crash.
    pub fn save(&mut self, disk: Disk) {
        self.record(Effect::Save(disk));
    }

    fn record(&mut self, effect: Effect<Msg, Disk>) {
        if !self.is_replay {
            self.effects.push(effect);
        }
    }

    /// The node's source of random numbers. The node may keep it for later steps.
    pub fn random(&self) -> Random {
        self.random.clone()
    }
}
