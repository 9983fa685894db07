//! A member of a cluster, as a user of foca writes it.

use std::num::NonZeroU8;
use std::time::Duration;

use quorate::machine::Generator;
use quorate::model::Deviations;
use serde::{Deserialize, Serialize};

use super::add_member;
use super::api::{self, Config, NoCustomBroadcast, Notification, PostcardCodec, Timer};
use crate::{Mistake, Params};

pub(crate) type Foca = api::Foca<Name, PostcardCodec, Generator, NoCustomBroadcast>;

/// The network and the disk.
pub(crate) trait World {
    fn send(&mut self, address: usize, bytes: Vec<u8>);
    fn save(&mut self, generation: u8);
}

/// The identity of a member. An identity that was declared down stays down, so a member returns with a new one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Name {
    pub(crate) address: usize,
    pub(crate) generation: u8,
    renews: bool,
}

impl api::Identity for Name {
    type Addr = usize;

    fn renew(&self) -> Option<Self> {
        self.renews.then_some(Self { generation: self.generation.checked_add(1)?, ..*self })
    }

    fn addr(&self) -> usize {
        self.address
    }

    fn win_addr_conflict(&self, other: &Self) -> bool {
        self.generation > other.generation
    }
}

/// Collects the messages and timers of foca.
#[derive(Default)]
pub(crate) struct Runtime {
    outbox: Vec<(usize, Vec<u8>)>,
    /// The pending timers, in the order in which they were set.
    pub(crate) timers: Vec<Timer<Name>>,
    /// Whether the member was declared down and has no new identity.
    pub(crate) is_defunct: bool,
}

impl api::Runtime<Name> for Runtime {
    fn notify(&mut self, notification: Notification<Name>) {
        self.is_defunct |= matches!(notification, Notification::Defunct);
        // After these events foca ignores its earlier timers.
        if matches!(notification, Notification::Idle | Notification::Defunct | Notification::Rejoin(_)) {
            self.timers.clear();
        }
    }

    fn send_to(&mut self, to: Name, bytes: &[u8]) {
        self.outbox.push((to.address, bytes.to_vec()));
    }

    fn submit_after(&mut self, timer: Timer<Name>, _: Duration) {
        // This agent never forgets a member that is down.
        if !matches!(timer, Timer::RemoveDown(_)) {
            self.timers.push(timer);
        }
    }
}

pub(crate) struct Agent {
    pub(crate) foca: Foca,
    pub(crate) runtime: Runtime,
    saved: Option<u8>,
    mistakes: Deviations<Mistake>,
}

impl Agent {
    /// Starts a member. It knows the others at its first start, and announces itself to them after a restart.
    pub(crate) fn start(
        address: usize,
        saved: Option<u8>,
        params: &Params,
        generator: Generator,
        mistakes: Deviations<Mistake>,
        world: &mut impl World,
    ) -> Self {
        let me = Name { address, generation: saved.map_or(0, |last| last + 1), renews: params.renew };
        let config =
            Config { notify_down_members: params.notify_down, max_transmissions: NonZeroU8::MIN, ..Config::simple() };
        let (mut foca, mut runtime) = (Foca::new(me, config, generator, PostcardCodec), Runtime::default());
        for address in (0..params.members).filter(|other| *other != address) {
            let other = Name { address, generation: 0, ..me };
            let joined = match saved {
                None => add_member(&mut foca, other, &mut runtime),
                Some(_) => foca.announce(other, &mut runtime),
            };
            joined.expect("foca accepts the member");
        }
        let mut agent = Self { foca, runtime, saved: None, mistakes };
        agent.flush(world);
        agent
    }

    pub(crate) fn receive(&mut self, bytes: &[u8], world: &mut impl World) {
        self.foca.handle_data(bytes, &mut self.runtime).expect("foca accepts the message");
        self.flush(world);
    }

    /// Handles the pending timer with this index.
    pub(crate) fn expire(&mut self, index: usize, world: &mut impl World) {
        let timer = self.runtime.timers.remove(index);
        self.foca.handle_timer(timer, &mut self.runtime).expect("foca accepts the timer");
        self.flush(world);
    }

    /// Saves a new generation, and then sends the messages.
    fn flush(&mut self, world: &mut impl World) {
        if self.mistakes.has(Mistake::MessagesFirst) {
            self.send(world);
        }
        let generation = self.foca.identity().generation;
        let is_skipped = self.saved.is_some() && self.mistakes.has(Mistake::RenewalNotSaved);
        if self.saved != Some(generation) && !is_skipped {
            world.save(generation);
            self.saved = Some(generation);
        }
        self.send(world);
    }

    fn send(&mut self, world: &mut impl World) {
        self.runtime.outbox.drain(..).for_each(|(address, bytes)| world.send(address, bytes));
    }
}
