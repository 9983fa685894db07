//! The network, disk and random numbers of a real node.

use std::sync::OnceLock;

use quorate_system::sort::Arrange;
use stateright::actor::Id;

use super::random::{Draw, Random};

/// Records what a node sends and saves during one step, in order.
///
/// The loop around a real node calls it instead of the network and the disk.
#[derive(Debug)]
pub struct Io<Msg, Disk> {
    pub(super) effects: Vec<Effect<Msg, Disk>>,
    /// Made on first use, because most nodes draw no numbers.
    random: OnceLock<Random>,
    /// Until then: the draws of the current step.
    draws: Vec<u32>,
    /// Whether the step only rebuilds a node, so that its effects are not needed.
    is_replay: bool,
    pub(super) is_restart: bool,
}

/// A message or a save.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Effect<Msg, Disk> {
    Send(Id, Msg),
    Save(Disk),
}

/// Sorts the messages between two saves by receiver. Their order has no effect otherwise.
pub(super) fn normalise<Msg, Disk>(effects: &mut [Effect<Msg, Disk>]) {
    let receiver = |effect: &Effect<Msg, Disk>| if let Effect::Send(to, _) = effect { Some(*to) } else { None };
    effects.split_mut(|effect| receiver(effect).is_none()).for_each(|sends| sends.arrange_by_key(receiver));
}

impl<Msg, Disk> Io<Msg, Disk> {
    pub(super) fn new() -> Self {
        Self { effects: Vec::new(), random: OnceLock::new(), draws: Vec::new(), is_replay: false, is_restart: false }
    }

    /// Starts a step. Its draws return `chosen`, and then zeros.
    pub(super) fn start_step(&mut self, chosen: &[u32]) {
        match self.random.get() {
            Some(random) => random.start_step(chosen),
            None => chosen.clone_into(&mut self.draws),
        }
    }

    /// The first draw in this step that was not chosen yet.
    pub(super) fn missing_draw(&self) -> Option<Draw> {
        self.random.get()?.missing()
    }

    /// Drops the recorded effects, and runs steps without recording theirs.
    pub(super) fn replay(&mut self, steps: impl FnOnce(&mut Self)) {
        self.effects.clear();
        self.is_replay = true;
        steps(self);
        self.is_replay = false;
    }

    /// Whether the node booted after a crash. Its disk does not show that if it crashed before its first save.
    pub fn is_restart(&self) -> bool {
        self.is_restart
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

    /// Like [`save`](Self::save), for a disk that is costly to copy.
    ///
    /// `disk` must not change the node, because it is not called when a step is replayed.
    pub fn save_with(&mut self, disk: impl Fn() -> Disk) {
        if !self.is_replay {
            self.save(disk());
        }
    }

    fn record(&mut self, effect: Effect<Msg, Disk>) {
        if !self.is_replay {
            self.effects.push(effect);
        }
    }

    /// The node's source of random numbers. The node may keep it for later steps.
    pub fn random(&self) -> Random {
        self.random.get_or_init(|| Random::new(&self.draws)).clone()
    }
}
