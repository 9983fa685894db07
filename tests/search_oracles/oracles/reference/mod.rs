//! A reference implementation of the cluster, written directly from its semantics on plain Rust values.
//!
//! [`Reference`] is a stateright [`Model`], usually searched by [`naive`](super::naive). It shares only
//! `quorate_core::model` with the cluster. It computes every step from scratch, and keeps only those that timeouts look
//! ahead at.
//!
//! | file | what |
//! |---|---|
//! | `state` | a global state |
//! | `network` | messages in flight, by kind of network |
//! | `world` | crashes, pauses, partitions |
//! | `connections` | connections that close |
//! | `interrupted` | crashes before the end of a step |
//! | `disk` | failed saves, syncs, power failures |
//! | `time` | ticks, clocks |
//! | `timeouts` | timers that wait for an answer |
//! | `judge` | what properties find in a global state |
//! | `explain` | states and moves as plain data |

mod connections;
mod disk;
mod explain;
mod interrupted;
mod judge;
mod network;
mod state;
mod time;
mod timeouts;
mod world;

use std::borrow::Cow;
use std::sync::Mutex;

use disk::{SAVE_KEY, SYNC_PREFIX};
use network::{Network, Pace};
use quorate::{Actor, Envelope, Id, Out};
use quorate_core::model::{
    Budget, Cause, Environment, Facts, History, InFlightAcrossSides, InFlightAtCrash, Losses, NetworkKind,
    NoOpDelivery, Protocol, Roster, Step,
};
pub use state::GlobalOf;
use state::{Due, Global, Memory, Node, NodeOf, Spent};
use stateright::Model;
use stateright::actor::Command;

/// A protocol in an environment, as a model to be searched naively.
pub struct Reference<P: Protocol> {
    protocol: P,
    environment: Environment,
    roster: Roster<P::Actor>,
    ahead: Mutex<timeouts::Ahead<P>>,
}

/// A global state of `P`.
pub type WorldOf<P> = GlobalOf<<P as Protocol>::Actor, <P as Protocol>::History>;

/// One thing that can happen.
#[derive(Clone, Debug, PartialEq)]
pub enum Move<M, T, R, K> {
    /// The message arrives.
    Deliver(Envelope<M>),
    /// The message arrives and stays in flight.
    Duplicate(Envelope<M>),
    /// The message arrives with this payload instead of its own.
    Corrupt(Envelope<M>, M),
    /// The message is lost.
    Drop(Envelope<M>),
    /// The timer fires.
    Timeout(Id, T),
    /// The timer fires although its answer can still come.
    EarlyTimeout(Id, T),
    /// The choice under the key is made.
    Choose(Id, String, R),
    /// A save ends with this error.
    FailSave(Id, R),
    /// The node crashes.
    Crash(Id),
    /// The node crashes, and this many of its last saves are lost.
    LoseSaves(Id, usize),
    /// The node crashes, and this is in its storage instead of its last save.
    TearSave(Id, K),
    /// The node crashes, and this is what remains of its writes.
    PowerFailure(Id, K),
    /// The node restarts.
    Restart(Id),
    /// The node pauses.
    Pause(Id),
    /// The node resumes.
    Resume(Id),
    /// The network splits: the side of each node.
    Partition(Vec<usize>),
    /// These links are cut.
    Cut(Vec<(usize, usize)>),
    /// The partition heals.
    Heal,
    /// Time passes.
    Tick,
    /// The clock of the node gains a tick.
    Gain(Id),
    /// The clock of the node will miss a tick.
    Lose(Id),
    /// This part of the step's effects happens, and then the crash.
    Interrupt(Box<Self>, Vec<usize>, Box<Self>),
}

impl<M, T, R, K> Move<M, T, R, K> {
    /// Whether it is a fault.
    pub fn is_fault(&self) -> bool {
        match self {
            Self::Duplicate(_)
            | Self::Corrupt(..)
            | Self::Drop(_)
            | Self::Crash(_)
            | Self::LoseSaves(..)
            | Self::Interrupt(..)
            | Self::TearSave(..)
            | Self::PowerFailure(..)
            | Self::EarlyTimeout(..)
            | Self::Pause(_)
            | Self::Partition(_)
            | Self::Cut(_)
            | Self::FailSave(..)
            | Self::Gain(_)
            | Self::Lose(_) => true,
            Self::Deliver(_)
            | Self::Timeout(..)
            | Self::Choose(..)
            | Self::Restart(_)
            | Self::Resume(_)
            | Self::Tick
            | Self::Heal => false,
        }
    }
}

type MoveOf<A> = Move<<A as Actor>::Msg, <A as Actor>::Timer, <A as Actor>::Random, <A as Actor>::Storage>;
type MsgOf<P> = <<P as Protocol>::Actor as Actor>::Msg;
type FactOf<P> = <<P as Protocol>::History as History>::Fact;

/// What a node did in one step: its new state, and what it sent.
pub struct Turn<A: Actor<Timer: Ord>> {
    node: NodeOf<A>,
    sent: Vec<Envelope<A::Msg>>,
}

impl<P: Protocol> Reference<P> {
    /// The protocol in the environment.
    pub fn new(protocol: P, environment: &Environment) -> Self {
        Self { roster: protocol.roster(), protocol, environment: environment.clone(), ahead: Mutex::default() }
    }

    /// For a change that only properties notice.
    pub fn protocol_mut(&mut self) -> &mut P {
        &mut self.protocol
    }

    fn is_of_roles(&self, id: Id, roles: &[String]) -> bool {
        roles.is_empty() || roles.iter().any(|role| role == self.roster.members()[usize::from(id)].role)
    }

    fn may_happen(&self, faults: &Losses, spent: u32, envelope: &Envelope<MsgOf<P>>) -> bool {
        is_left(faults.total, spent) && self.is_of_roles(envelope.dst, &faults.of_roles)
    }

    #[allow(clippy::type_complexity, clippy::needless_pass_by_value, reason = "spelt out once, and used up")]
    /// Runs a handler of node `id`, which starts from `memory`.
    fn turn(
        &self,
        id: Id,
        before: &NodeOf<P::Actor>,
        memory: Memory<<P::Actor as Actor>::State, <P::Actor as Actor>::Timer, <P::Actor as Actor>::Random>,
        handler: impl FnOnce(&P::Actor, &mut Cow<'_, <P::Actor as Actor>::State>, &mut Out<P::Actor>),
    ) -> Turn<P::Actor> {
        let mut out = Out::new();
        let mut state = Cow::Borrowed(&memory.state);
        handler(&self.roster.members()[usize::from(id)].actor, &mut state, &mut out);
        let memory = Memory { state: state.into_owned(), ..memory.clone() };
        self.apply_commands(id, memory, before, out)
    }

    fn start(&self, id: Id, before: &NodeOf<P::Actor>) -> Turn<P::Actor> {
        let mut out = Out::new();
        let state = self.roster.members()[usize::from(id)].actor.on_start(id, &before.storage, &mut out);
        let memory = Memory { state, paused: None, just_resumed: false, timers: [].into(), choices: [].into() };
        self.apply_commands(id, memory, before, out)
    }

    #[allow(clippy::type_complexity, reason = "spelt out once")]
    /// The node and its messages after the commands of its handler.
    fn apply_commands(
        &self,
        id: Id,
        mut memory: Memory<<P::Actor as Actor>::State, <P::Actor as Actor>::Timer, <P::Actor as Actor>::Random>,
        before: &NodeOf<P::Actor>,
        out: Out<P::Actor>,
    ) -> Turn<P::Actor> {
        let mut sent = Vec::new();
        let mut node = before.clone();
        for command in out {
            match command {
                Command::Send(dst, msg) => sent.push(Envelope { src: id, dst, msg }),
                Command::SetTimer(timer, range) => {
                    let due = Due { awaited: self.awaited(id, &timer), ..self.due(&range) };
                    memory.timers.insert(timer, due);
                }
                Command::CancelTimer(timer) => drop(memory.timers.remove(&timer)),
                Command::ChooseRandom(key, _) if key.starts_with(SYNC_PREFIX) => self.sync(&mut node, &key),
                Command::ChooseRandom(key, choices) if choices.is_empty() => drop(memory.choices.remove(&key)),
                Command::ChooseRandom(key, choices) => drop(memory.choices.insert(key, choices)),
                Command::Save(value) => self.save(id, &mut node, value),
            }
        }
        let earlier_saves = self.earlier_saves(id, before, node.storage.as_ref());
        Turn { node: Node { memory: Some(memory), earlier_saves, ..node }, sent }
    }

    fn facts(
        &self,
        id: Id,
        cause: Cause<'_, P::Actor>,
        before: &NodeOf<P::Actor>,
        turn: &Turn<P::Actor>,
    ) -> Facts<FactOf<P>> {
        let mut facts = Facts::new();
        let step = Step {
            node: id,
            cause,
            before: before.memory.as_ref().map(|memory| &memory.state),
            after: turn.node.memory.as_ref().map(|memory| &memory.state),
            stored_before: before.storage.as_ref(),
            stored_after: turn.node.storage.as_ref(),
            sent: &turn.sent,
        };
        self.protocol.observe(&step, &mut facts);
        facts
    }

    /// The world after node `id` took its turn in `world`.
    fn after(&self, mut world: WorldOf<P>, id: Id, turn: Turn<P::Actor>, facts: &[FactOf<P>]) -> WorldOf<P> {
        world.nodes[usize::from(id)] = turn.node;
        let sent = turn.sent.into_iter().filter(|sent| !self.is_in_vain(&world, sent)).collect();
        self.send(&mut world, sent);
        for fact in facts {
            world.history.record(fact);
        }
        world
    }

    fn send(&self, world: &mut WorldOf<P>, envelopes: Vec<Envelope<MsgOf<P>>>) {
        let losing = self.environment.crashes.in_flight == InFlightAtCrash::Lost;
        for envelope in envelopes {
            let Some(receiver) = world.nodes.get(usize::from(envelope.dst)) else { continue };
            let is_cut = !world.connects(envelope.src, envelope.dst);
            let is_lost_across = is_cut && self.environment.partitions.in_flight == InFlightAcrossSides::Lost;
            let waits = self.are_connected(envelope.src, envelope.dst);
            if waits || (receiver.memory.is_some() || !losing) && !is_lost_across {
                let is_loose = self.is_loose(&envelope);
                world.network.send(envelope, self.environment.keeps_delivered(), is_loose);
            }
        }
    }

    /// Adds the moves of messages, choices and ordinary timers. Returns the timers that wait for an answer.
    fn own_moves(
        &self,
        world: &WorldOf<P>,
        moves: &mut Vec<MoveOf<P::Actor>>,
    ) -> Vec<(Id, <P::Actor as Actor>::Timer, u64)> {
        for (envelope, age) in world.network.heads() {
            let is_notice = self.is_notice(&envelope);
            if !is_notice && self.may_happen(&self.environment.loss, world.spent.losses, &envelope) {
                moves.push(Move::Drop(envelope.clone()));
            }
            let can_take = if is_notice { world.is_going(envelope.dst) } else { Self::can_take(world, &envelope) };
            if !can_take || !Pace::of(&self.environment).may_arrive(age) {
                continue;
            }
            let has_arrived = world.network.has_arrived(&envelope);
            if !has_arrived {
                moves.push(Move::Deliver(envelope.clone()));
            }
            if self.are_connected(envelope.src, envelope.dst) {
                continue;
            }
            if self.may_happen(&self.environment.corruptions, world.spent.corruptions, &envelope) {
                let payloads = once_each(self.protocol.corrupt(&envelope.msg));
                let others = payloads.into_iter().filter(|payload| *payload != envelope.msg);
                moves.extend(others.map(|payload| Move::Corrupt(envelope.clone(), payload)));
            }
            let duplicates = match self.environment.network {
                NetworkKind::Duplicating => self.environment.bounds_delays() || has_arrived,
                NetworkKind::Unordered | NetworkKind::Fifo => {
                    self.may_happen(&self.environment.duplicates, world.spent.duplicates, &envelope)
                }
            };
            if duplicates {
                moves.push(Move::Duplicate(envelope));
            }
        }
        let mut waiting = Vec::new();
        for (ix, node) in world.nodes.iter().enumerate() {
            let Some(memory) = node.memory.as_ref().filter(|memory| memory.paused.is_none()) else { continue };
            for (timer, due) in memory.timers.iter().filter(|(_, due)| due.earliest == 0) {
                match due.awaited {
                    0 => moves.push(Move::Timeout(ix.into(), timer.clone())),
                    awaited => waiting.push((ix.into(), timer.clone(), awaited)),
                }
            }
            for (key, choices) in &memory.choices {
                let (choices, errors) = choices.split_at(if key == SAVE_KEY { 1 } else { choices.len() });
                if self.may_strike(&self.environment.failed_saves, world.spent.failed_saves, ix.into()) {
                    moves.extend(errors.iter().map(|end| Move::FailSave(ix.into(), end.clone())));
                }
                moves.extend(choices.iter().map(|choice| Move::Choose(ix.into(), key.clone(), choice.clone())));
            }
        }
        waiting
    }

    /// The message arrives with the payload `msg`, its own unless it is corrupted.
    fn deliver(
        &self,
        world: &WorldOf<P>,
        envelope: &Envelope<MsgOf<P>>,
        msg: &MsgOf<P>,
        stays: bool,
    ) -> Option<WorldOf<P>> {
        let id = envelope.dst;
        let before = &world.nodes[usize::from(id)];
        let turn = self.turn(id, before, before.memory.clone()?, |actor, state, out| {
            actor.on_msg(id, state, envelope.src, msg.clone(), out);
        });
        let facts = self.facts(id, Cause::Deliver { src: envelope.src, msg }, before, &turn);
        // A corrupted message is consumed even if it is ignored.
        let is_gone = if *msg == envelope.msg {
            self.consumes(envelope)
        } else {
            !self.environment.keeps_delivered() || self.tracks_arrivals()
        };
        let has_receiver = |sent: &Envelope<_>| usize::from(sent.dst) < world.nodes.len();
        let sends_nothing = !turn.sent.iter().any(has_receiver);
        let changes_nothing = turn.node == *before && sends_nothing && facts.is_empty();
        let mut next = world.clone();
        if changes_nothing && (stays || !is_gone) {
            return None;
        }
        if !stays {
            self.take(&mut next, envelope);
        }
        if changes_nothing && next == *world {
            return None;
        }
        Some(self.after(next, id, turn, &facts))
    }

    /// Takes a message that has arrived out of flight, if that is what the network does.
    fn take(&self, world: &mut WorldOf<P>, envelope: &Envelope<MsgOf<P>>) {
        if self.tracks_arrivals() {
            world.network.arrive(envelope);
        } else if !self.environment.keeps_delivered() {
            world.network.remove(envelope);
        }
    }

    /// Whether it matters on a duplicating network which messages have arrived.
    fn tracks_arrivals(&self) -> bool {
        self.environment.keeps_delivered() && self.environment.no_op == NoOpDelivery::Consume
    }

    /// Whether a no-op delivery consumes the message.
    fn consumes(&self, envelope: &Envelope<MsgOf<P>>) -> bool {
        self.environment.network == NetworkKind::Fifo
            || self.are_connected(envelope.src, envelope.dst)
            || self.environment.no_op == NoOpDelivery::Consume
            || self.environment.bounds_delays()
    }

    fn duplicate(&self, world: &WorldOf<P>, envelope: &Envelope<MsgOf<P>>) -> Option<WorldOf<P>> {
        let mut next = self.deliver(world, envelope, &envelope.msg, true)?;
        self.spend_duplicate(&mut next);
        Some(next)
    }

    fn spend_duplicate(&self, world: &mut WorldOf<P>) {
        if self.environment.network != NetworkKind::Duplicating {
            spend(&mut world.spent.duplicates, self.environment.duplicates.total);
        }
    }

    fn corrupt(&self, world: &WorldOf<P>, envelope: &Envelope<MsgOf<P>>, payload: &MsgOf<P>) -> Option<WorldOf<P>> {
        let mut next = self.deliver(world, envelope, payload, false)?;
        spend(&mut next.spent.corruptions, self.environment.corruptions.total);
        Some(next)
    }

    fn lose(&self, world: &WorldOf<P>, envelope: &Envelope<MsgOf<P>>) -> WorldOf<P> {
        let mut next = world.clone();
        next.network.remove(envelope);
        self.reset(&mut next, envelope.src, envelope.dst);
        let ends = [envelope.src, envelope.dst];
        Self::free_timers(&mut next, |id, peer| ends == [id, peer] || ends == [peer, id]);
        spend(&mut next.spent.losses, self.environment.loss.total);
        next
    }

    fn timeout_turn(&self, world: &WorldOf<P>, id: Id, timer: &<P::Actor as Actor>::Timer) -> Option<Turn<P::Actor>> {
        let before = &world.nodes[usize::from(id)];
        let mut memory = before.memory.clone()?;
        memory.timers.remove(timer);
        Some(self.turn(id, before, memory, |actor, state, out| actor.on_timeout(id, state, timer, out)))
    }

    fn timeout(&self, world: &WorldOf<P>, id: Id, timer: &<P::Actor as Actor>::Timer) -> Option<WorldOf<P>> {
        let turn = self.timeout_turn(world, id, timer)?;
        let facts = self.facts(id, Cause::Timeout(timer), &world.nodes[usize::from(id)], &turn);
        Some(self.after(world.clone(), id, turn, &facts))
    }

    #[allow(clippy::type_complexity, reason = "spelt out once")]
    fn choice_turn(
        &self,
        world: &WorldOf<P>,
        id: Id,
        key: &str,
        choice: &<P::Actor as Actor>::Random,
    ) -> Option<(Turn<P::Actor>, Facts<FactOf<P>>)> {
        let before = &world.nodes[usize::from(id)];
        let mut memory = before.memory.clone()?;
        memory.choices.remove(key);
        let turn = self.turn(id, before, memory, |actor, state, out| {
            actor.on_random(id, state, choice, out);
        });
        let facts = self.facts(id, Cause::Choose(choice), before, &turn);
        Some((turn, facts))
    }
}

impl<P: Protocol> Model for Reference<P> {
    type State = WorldOf<P>;
    type Action = MoveOf<P::Actor>;

    fn init_states(&self) -> Vec<Self::State> {
        let turns: Vec<Turn<P::Actor>> =
            (0..self.roster.len()).map(|ix| self.start(ix.into(), &Node::down(None))).collect();
        let mut world = Global {
            nodes: turns.iter().map(|turn| turn.node.clone()).collect(),
            network: Network::empty(if self.has_channels() { NetworkKind::Fifo } else { self.environment.network }),
            history: self.protocol.history(),
            spent: Spent::default(),
            sides: vec![],
            cut: vec![],
            partition_age: 0,
            just_healed: false,
            clocks: self.first_clocks(),
        };
        for (ix, turn) in turns.into_iter().enumerate() {
            let before = Node::down(None);
            let facts = self.facts(ix.into(), Cause::Start, &before, &turn);
            // The nodes start at the same time, so none has a notice yet.
            self.send(&mut world, turn.sent);
            world = self.after(world, ix.into(), Turn { sent: vec![], ..turn }, &facts);
        }
        vec![world]
    }

    fn actions(&self, world: &Self::State, moves: &mut Vec<Self::Action>) {
        let waiting = self.own_moves(world, moves);
        self.timeouts(world, waiting, moves);
        self.crashes_and_restarts(world, moves);
        let interruptions = self.interruptions(world, moves);
        moves.extend(interruptions);
        self.pauses(world, moves);
        self.partitions(world, moves);
        self.time(world, moves);
    }

    fn next_state(&self, world: &Self::State, action: Self::Action) -> Option<Self::State> {
        match action {
            Move::Deliver(envelope) => self.deliver(world, &envelope, &envelope.msg, false),
            Move::Corrupt(envelope, payload) => self.corrupt(world, &envelope, &payload),
            Move::Duplicate(envelope) => self.duplicate(world, &envelope),
            Move::Drop(envelope) => Some(self.lose(world, &envelope)),
            Move::Timeout(id, timer) => self.timeout(world, id, &timer),
            Move::EarlyTimeout(id, timer) => self.time_out_early(world, id, &timer),
            Move::Choose(id, key, choice) => {
                let (turn, facts) = self.choice_turn(world, id, &key, &choice)?;
                Some(self.after(world.clone(), id, turn, &facts))
            }
            Move::FailSave(id, end) => self.fail_save(world, id, &end),
            Move::Crash(id) | Move::LoseSaves(id, _) | Move::TearSave(id, _) | Move::PowerFailure(id, _) => {
                let mut next = self.next_crash(world, action)?;
                self.close_at_crash(&mut next, id);
                Some(next)
            }
            Move::Interrupt(step, part, end) => self.interrupt(world, &step, &part, *end),
            Move::Restart(id) => Some(self.restart(world, id)),
            Move::Pause(id) => Some(self.pause(world, id)),
            Move::Resume(id) => Some(self.resume(world, id)),
            Move::Partition(sides) => Some(self.split(world, sides, vec![])),
            Move::Cut(cut) => Some(self.split(world, vec![], cut)),
            Move::Tick => self.tick(world),
            Move::Gain(id) => Some(self.gain(world, id)),
            Move::Lose(id) => Some(Self::miss(world, id)),
            Move::Heal => Some(self.heal(world)),
        }
    }
}

fn is_left(budget: Budget, spent: u32) -> bool {
    budget.bound().is_none_or(|bound| spent < bound)
}

fn spend(spent: &mut u32, budget: Budget) {
    if budget.bound().is_some() {
        *spent += 1;
    }
}

/// Removes duplicates.
fn once_each<T: PartialEq>(values: Vec<T>) -> Vec<T> {
    let mut once: Vec<T> = Vec::new();
    for value in values {
        if !once.contains(&value) {
            once.push(value);
        }
    }
    once
}
