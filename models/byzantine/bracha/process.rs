//! A correct process: the four steps of figure 1.

use std::collections::BTreeSet;

use quorate::model::{Deviations, Role, WriteAhead};
use quorate::{Id, Out};
use serde::Serialize;

use super::{Commands, Deviation, Kind, Lie, Msg, Sizes, Value};

/// A correct process and its configuration.
#[derive(Clone, Debug)]
pub struct Process {
    pub(super) id: Id,
    /// The sender of the broadcast.
    pub(super) sender: Id,
    /// All other processes.
    pub(super) peers: Vec<Id>,
    /// The messages that liars may send to it.
    pub(super) lies: BTreeSet<Lie>,
    pub(super) sizes: Sizes,
    pub(super) deviations: Deviations<Deviation>,
}

/// A correct process's state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct ProcessState {
    /// What it has echoed.
    ///
    /// Invariant: at most one value.
    pub echoed: BTreeSet<Value>,
    /// What it is ready for.
    ///
    /// Invariant: at most one value.
    pub ready: BTreeSet<Value>,
    /// What it has delivered.
    ///
    /// Invariant: once set, it stays.
    pub delivered: Option<Value>,
    /// The echoes received, including its own, while they are needed.
    pub echoes: BTreeSet<(Value, Id)>,
    /// The ready messages received, including its own, while they are needed.
    pub readies: BTreeSet<(Value, Id)>,
}

/// How many have echoed a value and are ready for it, lies included.
#[derive(Clone, Copy, Debug)]
struct Count {
    is_initial: bool,
    echoes: usize,
    readies: usize,
}

impl Role for Process {
    type Commands = Commands;
    type State = ProcessState;

    /// Step 0: the sender sends its value to all, and to itself.
    fn on_start(&self, _: Id, saved: Option<&ProcessState>, out: &mut Out<Commands>) -> ProcessState {
        let mut me = saved.cloned().unwrap_or_default();
        if saved.is_none() && self.id == self.sender {
            let initial = Msg { kind: Kind::Initial, value: Value::A };
            out.broadcast(&self.peers, &initial);
            self.receive(&mut me, self.id, initial, out);
        }
        self.listen(out);
        me
    }

    fn on_msg(&self, _: Id, me: &mut ProcessState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        let before = me.clone();
        self.receive(me, src, msg, out);
        keep(&before, me, out);
    }

    /// Handles a lie. It counts now and is not stored.
    fn on_random(&self, _: Id, me: &mut ProcessState, lie: &Lie, out: &mut Out<Commands>) {
        let before = me.clone();
        let voices = match lie.said.kind {
            Kind::Initial => [0, 0],
            Kind::Echo => [lie.voices, 0],
            Kind::Ready => [0, lie.voices],
        };
        self.advance(me, lie.said.value, lie.said.kind == Kind::Initial, voices, out);
        self.listen(out);
        keep(&before, me, out);
    }
}

/// Saves the state if it has changed.
fn keep(before: &ProcessState, me: &ProcessState, out: &mut Out<Commands>) {
    if me != before {
        out.save_before_sending(me.clone());
    }
}

impl Process {
    fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    /// Offers the choice of the next lie.
    fn listen(&self, out: &mut Out<Commands>) {
        out.choose_random("is told", self.lies.iter().copied().collect());
    }

    /// A message of a correct process.
    fn receive(&self, me: &mut ProcessState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        let value = msg.value;
        match msg.kind {
            Kind::Initial => {}
            Kind::Echo => drop(me.echoes.insert((value, src))),
            Kind::Ready => drop(me.readies.insert((value, src))),
        }
        let is_initial = msg.kind == Kind::Initial && src == self.sender;
        self.advance(me, value, is_initial, [0, 0], out);
    }

    /// Steps 1 to 3 for the received value: no count of another value has changed.
    fn advance(
        &self,
        me: &mut ProcessState,
        value: Value,
        is_initial: bool,
        lies: [usize; 2],
        out: &mut Out<Commands>,
    ) {
        let by = |heard: &BTreeSet<(Value, Id)>| heard.iter().filter(|(other, _)| *other == value).count();
        let count = |me: &ProcessState| Count {
            is_initial,
            echoes: by(&me.echoes) + lies[0],
            readies: by(&me.readies) + lies[1],
        };
        self.echo(me, value, count(me), out);
        self.get_ready(me, value, count(me), out);
        self.deliver(me, value, count(me));
        self.forget(me);
    }

    /// Step 1: echo the first value that the sender has sent, that enough others echo or that enough are ready for.
    fn echo(&self, me: &mut ProcessState, value: Value, count: Count, out: &mut Out<Commands>) {
        let is_backed = count.echoes >= self.echoes_needed() || count.readies >= self.readies_needed();
        let is_known = count.is_initial || is_backed && !self.breaks(Deviation::EchoInitialOnly);
        let is_first = me.echoed.is_empty() || self.breaks(Deviation::EchoTwice);
        if is_known && is_first && me.echoed.insert(value) {
            me.echoes.insert((value, self.id));
            out.broadcast(&self.peers, &Msg { kind: Kind::Echo, value });
        }
    }

    /// Step 2: be ready for the first value that enough others echo or are ready for.
    fn get_ready(&self, me: &mut ProcessState, value: Value, count: Count, out: &mut Out<Commands>) {
        let is_backed = count.echoes >= self.echoes_needed() || count.readies >= self.readies_needed();
        let is_first = me.ready.is_empty() || self.breaks(Deviation::ReadyTwice);
        if is_backed && is_first && me.ready.insert(value) {
            me.readies.insert((value, self.id));
            out.broadcast(&self.peers, &Msg { kind: Kind::Ready, value });
        }
    }

    /// Step 3: deliver what enough others are ready for.
    fn deliver(&self, me: &mut ProcessState, value: Value, count: Count) {
        if me.delivered.is_none() && count.readies >= self.readies_to_deliver() {
            me.delivered = Some(value);
        }
    }

    /// More than (n + t) / 2, so that two such quorums share a correct process.
    fn echoes_needed(&self) -> usize {
        let Sizes { processes, tolerated, .. } = self.sizes;
        if self.breaks(Deviation::EchoSmall) { processes.div_ceil(2) } else { (processes + tolerated) / 2 + 1 }
    }

    /// t + 1, so that a correct process is among them.
    fn readies_needed(&self) -> usize {
        let mut needed = self.sizes.tolerated + 1;
        if self.breaks(Deviation::AmplifyAtOne) {
            needed = 1;
        }
        if self.breaks(Deviation::NoAmplify) {
            needed = usize::MAX;
        }
        needed
    }

    /// 2t + 1, so that t + 1 correct ones are among them, which make all others ready.
    fn readies_to_deliver(&self) -> usize {
        let mut needed = 2 * self.sizes.tolerated + 1;
        if self.breaks(Deviation::DeliverEarly) {
            needed = self.sizes.tolerated + 1;
        }
        if self.breaks(Deviation::WaitForAll) {
            needed = self.sizes.processes;
        }
        needed
    }

    /// Drops the counts of completed steps.
    fn forget(&self, me: &mut ProcessState) {
        let is_done = |done: &BTreeSet<Value>, twice| match self.breaks(twice) {
            false => !done.is_empty(),
            true => done.len() == Value::ALL.len(),
        };
        let has_echoed = is_done(&me.echoed, Deviation::EchoTwice);
        let is_ready = is_done(&me.ready, Deviation::ReadyTwice);
        if has_echoed && is_ready {
            me.echoes.clear();
            if me.delivered.is_some() {
                me.readies.clear();
            }
        }
    }
}
