//! Random clients around one or two servers.
//!
//! A handler is a function of a hash of the seed, the role, the node's phase and the event. So the clients are
//! interchangeable, unless the seed says otherwise.

use std::borrow::Cow;
use std::time::Duration;

use quorate_core::model::{
    Assumption, Awaited, Breadth, Budget, Cause, Choosing, Condition, Delay, Deviations, Environment, Facts,
    InFlightAtCrash, NetworkKind, NoDeviation, NoOpDelivery, Node, Property, PropertyBuilder, Protocol, ProtocolInfo,
    Reductions, Rename, Renaming, Roster, Step, Symmetry, Time, Timing, WithinSteps,
};
use serde::Serialize;
use stateright::actor::{Actor, Id, Out};

use super::dice::Dice;
use super::history::{Beginning, Fact, found};
use super::twists::{self, Draw, Twistable, Twists};

/// The ends of runs are divided into this many classes, with properties for each.
const END_COUNT: u64 = 4;
/// The notice of a closed connection.
const CLOSED: u8 = 9;
/// A timer that waits for a server, an ordinary one, and one that is not fair.
const DEADLINE: u8 = 0;
const SLEEP: u8 = 1;
const WHIM: u8 = 2;

#[derive(Clone)]
pub struct Clients {
    seed: u64,
    /// The servers come first.
    server_count: usize,
    client_count: usize,
    /// The last phase of a client.
    top: u8,
    has_connections: bool,
    has_deadlines: bool,
    /// Whether a client may send to another one.
    has_gossip: bool,
    /// Whether a server may answer all clients, without changing.
    is_publishing: bool,
    has_history: bool,
    /// Whether the handlers, or the properties, tell the clients apart.
    is_skewed: bool,
    is_biased: bool,
    twists: Twists,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct State {
    phase: u8,
    /// The client whose answer a server holds back.
    held: Option<Id>,
}

impl Rename for State {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        Self { held: self.held.rename(names), ..*self }
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Event {
    Start,
    Message(Id, u8),
    Timer(u8),
    Choice(u8),
}

impl Clients {
    fn plain(seed: u64) -> Self {
        let mut dice = Dice::of(&[seed]);
        Self {
            seed,
            server_count: dice.pick(&[1, 1, 1, 2]),
            client_count: dice.pick(&[2, 2, 3]),
            top: dice.pick(&[2, 3, 4]),
            has_connections: dice.percent(45),
            has_deadlines: dice.percent(60),
            has_gossip: dice.percent(4),
            is_publishing: seed % 16 == 5,
            has_history: dice.percent(20),
            is_skewed: dice.percent(15),
            is_biased: dice.percent(20),
            twists: Twists::default(),
        }
    }

    pub fn surroundings(&self) -> Environment {
        use NetworkKind::{Duplicating, Fifo, Unordered};
        let mut dice = self.dice(&[1]);
        let network = dice.pick(&[Unordered, Fifo, Fifo, if self.has_connections { Unordered } else { Duplicating }]);
        let mut environment = Environment { network, no_op: NoOpDelivery::Consume, ..Environment::default() };
        let [never, once, twice] = [0, 1, 2].map(Budget::AtMost);
        environment.crashes.total = dice.pick(&[never, never, never, once, once, once, twice]);
        environment.crashes.at_once = dice.pick(&[once, Budget::Unlimited]);
        environment.crashes.restart = dice.percent(85);
        environment.crashes.in_flight = if dice.percent(30) { InFlightAtCrash::Lost } else { Default::default() };
        let mut rare = |other| if dice.percent(80) { never } else { dice.pick(&[once, once, other]) };
        environment.loss.total = rare(Budget::Unlimited);
        environment.duplicates.total = rare(twice);
        environment.pauses.total = rare(never);
        let Environment { crashes, loss, duplicates, .. } = &mut environment;
        for roles in [&mut crashes.of_roles, &mut loss.of_roles, &mut duplicates.of_roles] {
            roles.extend(dice.percent(60).then(|| dice.pick(&["client", "server"]).to_owned()));
        }
        if dice.percent(30) {
            let delay = dice.pick(&[(0, None), (0, Some(0)), (0, Some(1)), (0, Some(1)), (1, Some(1))]);
            let choices = if dice.percent(30) { Choosing::AtOnce } else { Default::default() };
            let delay = Delay { at_least: delay.0, at_most: delay.1 };
            environment.time = Time::Timed(Timing { tick_ms: 1, delay, choices, ..Timing::default() });
        }
        let mut timeouts = dice.pick(&[never, once, once, twice]);
        // Unless they are timed, these protocols suit all reductions.
        if self.twists.is_on() && !self.has_connections && dice.percent(75) {
            environment.crashes.in_flight = InFlightAtCrash::Kept;
            timeouts = Budget::Unlimited;
            environment.crashes.at_once = Budget::Unlimited;
        }
        environment.timeouts.total = timeouts;
        if dice.percent(25) {
            environment.interpretation.breadth = Breadth::All;
        }
        environment
    }

    /// The same with faults of disks, crashes within steps, or corruptions.
    pub fn harsher_surroundings(&self) -> Environment {
        let (mut environment, mut dice) = (self.surroundings(), self.dice(&[12]));
        let [never, once, twice] = [0, 1, 2].map(Budget::AtMost);
        if environment.crashes.total == never {
            environment.crashes.total = once;
        }
        environment.lost_saves.total = dice.pick(&[never, never, once, twice]);
        environment.torn_saves.total = dice.pick(&[never, never, once]);
        environment.corruptions.total = dice.pick(&[never, never, never, once]);
        environment.crashes.within_steps = dice.pick(&[WithinSteps::Never, WithinSteps::Saves, WithinSteps::Messages]);
        environment
    }

    fn dice(&self, key: &[u64]) -> Dice {
        Dice::of(&[&[self.seed], key].concat())
    }

    fn is_server(&self, id: Id) -> bool {
        usize::from(id) < self.server_count
    }

    fn clients(&self) -> Vec<Id> {
        (self.server_count..self.server_count + self.client_count).map(Id::from).collect()
    }

    fn handle(&self, id: Id, state: &mut State, event: Event, out: &mut Out<Self>) {
        let (code, sender) = match event {
            Event::Start => (0, None),
            Event::Timer(timer) => (1 + timer, None),
            Event::Choice(option) => (4 + option, None),
            Event::Message(from, value) => (6 + value + 10 * u8::from(self.is_server(from)), Some(from)),
        };
        let skewed = sender.filter(|_| self.is_server(id)).unwrap_or(id);
        let member = if self.is_skewed && state.phase == 1 { usize::from(skewed) as u64 } else { 0 };
        let role = usize::from(id).min(self.server_count) as u64;
        let member = if self.twists.is_flawed_call(id, sender, state.phase, code.into()) { u64::MAX } else { member };
        let mut dice = self.dice(&[2, role, state.phase.into(), code.into(), member]);
        match self.is_server(id) {
            true => self.serve(id, state, event, &mut dice, out),
            false => self.work(id, state, event, &mut dice, out),
        }
    }

    fn serve(&self, id: Id, state: &mut State, event: Event, dice: &mut Dice, out: &mut Out<Self>) {
        let before = state.phase;
        if event != Event::Start && dice.percent(40) {
            state.phase = dice.pick(&[0, 1, 2]).max(before * u8::from(dice.percent(70)));
            if dice.percent(50) {
                out.save(state.phase);
            }
        }
        let value = dice.pick(&[0, 1]);
        if dice.percent(40) {
            state.held.take().into_iter().for_each(|held| out.send(held, value));
        }
        if let Event::Message(from, 0 | 1) = event {
            match dice.below(100) {
                _ if self.is_server(from) => {}
                ..14 if state.held.is_none() => state.held = Some(from),
                ..60 if self.is_publishing && state.phase == 0 => out.broadcast(&self.clients(), &value),
                ..95 => out.send(from, value),
                _ => {}
            }
        }
        match dice.below(100) {
            ..4 if state.phase > before => out.broadcast(&self.clients(), &value),
            ..20 if state.phase > before && self.server_count == 2 => {
                out.send(Id::from(1 - usize::from(id)), value);
                if self.has_deadlines && dice.percent(50) {
                    out.set_timer(DEADLINE, ticks(dice));
                }
            }
            85.. => out.set_timer(dice.pick(&[SLEEP, SLEEP, WHIM]), ticks(dice)),
            _ => {}
        }
    }

    fn work(&self, id: Id, state: &mut State, event: Event, dice: &mut Dice, out: &mut Out<Self>) {
        if matches!(event, Event::Message(..)) && dice.percent(85) {
            out.cancel_timer(DEADLINE);
        }
        if state.phase == self.top {
            return;
        }
        let before = state.phase;
        state.phase = match dice.below(100) {
            _ if event == Event::Start => before,
            ..70 => before + 1,
            70..85 => before,
            _ => dice.below(u64::from(before) + 1) as u8,
        };
        if state.phase > before && dice.percent(30) {
            out.save(state.phase);
        }
        match dice.below(100) {
            _ if state.phase == self.top => {}
            ..70 => {
                out.send(Id::from(self.server_at(state.phase)), dice.pick(&[0, 1]));
                if self.has_deadlines && dice.percent(80) {
                    out.set_timer(DEADLINE, ticks(dice));
                }
            }
            70..88 => out.set_timer(dice.pick(&[SLEEP, SLEEP, SLEEP, WHIM]), ticks(dice)),
            88..98 => out.choose_random("key", vec![0, 1]),
            _ => {}
        }
        if dice.percent(15) {
            out.set_timer(SLEEP, ticks(dice));
        }
        if self.has_gossip && state.phase > before {
            out.broadcast(&self.clients().into_iter().filter(|other| *other != id).collect::<Vec<_>>(), &0);
        }
    }

    fn server_at(&self, phase: u8) -> usize {
        self.dice(&[3, phase.into()]).below(self.server_count as u64) as usize
    }

    fn awaited(&self, id: Id, timer: &u8) -> Vec<Id> {
        let servers = (0..self.server_count).map(Id::from).filter(|server| *server != id);
        servers.filter(|_| *timer == DEADLINE).collect()
    }

    /// The role of a node, and its phase. One that is down has the last.
    fn exact(&self, node: &Node<'_, Self>) -> (usize, u8) {
        let place = usize::from(node.id).min(if self.is_biased { usize::MAX } else { self.server_count });
        (place, node.state.map_or(5, |state| state.phase))
    }

    /// A number that depends on what each role shows.
    fn digest(&self, salt: u64, read: &[(usize, u8)]) -> u64 {
        let of_node = |(place, shown): &(usize, u8)| self.dice(&[4, salt, *place as u64, (*shown).into()]).next();
        Dice::of(&[read.iter().map(of_node).fold(0, u64::wrapping_add)]).next()
    }

    /// A random predicate, or that all clients have come some way.
    fn holds(&self, salt: u64, read: &[(usize, u8)], chance: u64) -> bool {
        let mut dice = self.dice(&[5, salt]);
        let least = 1 + dice.below(self.top.into()) as u8;
        match dice.percent(50) {
            true => self.digest(salt, read) % 100 < chance,
            false => read[self.server_count..].iter().all(|(_, phase)| (least..=self.top).contains(phase)),
        }
    }
}

fn ticks(dice: &mut Dice) -> std::ops::Range<Duration> {
    let (from, to) = dice.pick(&[(0, 0), (0, 1), (1, 1), (1, 2), (2, 2)]);
    Duration::from_millis(from)..Duration::from_millis(to)
}

impl Twistable for Clients {
    fn drawn(draw: &Draw) -> Self {
        let plain = Self::plain(draw.seed as u64);
        let twists = Twists::new(draw, plain.server_count + plain.client_count);
        // A gross asymmetry would hide the small one of a twist.
        if draw.twisted { Self { twists, is_skewed: false, is_biased: false, ..plain } } else { plain }
    }

    fn twists(&self) -> Twists {
        self.twists
    }

    fn phase(&self, node: &Node<'_, Self>) -> (usize, Option<u8>) {
        (usize::from(node.id).min(self.server_count), node.state.map(|state| state.phase))
    }
}

impl Actor for Clients {
    type Msg = u8;
    type Timer = u8;
    type State = State;
    type Storage = u8;
    type Random = u8;

    fn on_start(&self, id: Id, saved: &Option<u8>, out: &mut Out<Self>) -> State {
        let mut state = State { phase: saved.unwrap_or(0), held: None };
        self.handle(id, &mut state, Event::Start, out);
        state
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, State>, from: Id, value: u8, out: &mut Out<Self>) {
        self.handle(id, state.to_mut(), Event::Message(from, value), out);
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, State>, timer: &u8, out: &mut Out<Self>) {
        self.handle(id, state.to_mut(), Event::Timer(*timer), out);
    }

    fn on_random(&self, id: Id, state: &mut Cow<'_, State>, option: &u8, out: &mut Out<Self>) {
        self.handle(id, state.to_mut(), Event::Choice(*option), out);
    }
}

impl Protocol for Clients {
    const CARD: ProtocolInfo = ProtocolInfo::new("clients", "clients");
    const REDUCTIONS: Reductions = Reductions::SYMMETRY;
    const AWAITED: Option<Awaited<Self>> = Some(Self::awaited);
    const GUARDS: &'static [&'static str] = twists::GUARDS;
    type Params = Draw;
    type Deviation = NoDeviation;
    type Actor = Self;
    type History = Beginning;

    fn new(draw: Draw, _: Deviations<NoDeviation>) -> Result<Self, String> {
        Ok(Self::drawn(&draw))
    }

    fn roster(&self) -> Roster<Self> {
        let [servers, clients] = [self.server_count, self.client_count].map(|count| vec![self.clone(); count]);
        Roster::new().role("server", servers).role("client", clients)
    }

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        (self.twists.is_on() || self.dice(&[6]).percent(65)).then(|| Symmetry::of_roles(&self.roster(), &["client"]))
    }

    fn closed(&self, one: Id, _: Id) -> Option<u8> {
        (self.has_connections && self.is_server(one)).then_some(CLOSED)
    }

    fn corrupt(&self, message: &u8) -> Vec<u8> {
        Vec::from_iter((*message != CLOSED).then(|| 1 - message))
    }

    fn tear(&self, _: Option<&u8>, saved: &u8) -> Vec<u8> {
        vec![saved / 2]
    }

    fn is_fair(&self, timer: &u8) -> bool {
        *timer != WHIM
    }

    fn history(&self) -> Beginning {
        self.twists.history()
    }

    fn observe(&self, step: &Step<'_, Self>, facts: &mut Facts<Fact>) {
        self.twists.observe(step.node, [step.before, step.after].map(|state| Some(state?.phase)), facts);
        if let (Some(before), Some(after), false) = (step.before, step.after, matches!(step.cause, Cause::Start)) {
            let mut dice = self.dice(&[7, before.phase.into(), after.phase.into()]);
            let is_fact = self.has_history && before.phase < after.phase && dice.percent(50);
            facts.extend(is_fact.then(|| Fact::Value(dice.pick(&[0, 1]))));
        }
    }

    fn reads_fact(name: &str, fact: &Fact) -> bool {
        fact.is_read_by(name)
    }

    fn assumptions() -> Vec<Assumption<Self>> {
        twists::assumptions()
    }

    fn properties() -> Vec<Property<Self>> {
        let claim = |builder: PropertyBuilder<Self>, salt: u64| {
            builder.by_nodes(Self::exact, move |it, read| found(it.digest(salt, read) % 100 < 3))
        };
        let goal = |builder: PropertyBuilder<Self>, salt: u64| {
            builder.by_nodes(Self::exact, move |it, read| found(!it.holds(salt, read, 70)))
        };
        let is_asked = |salt| Condition::by_nodes(Self::exact, move |it: &Self, read| found(it.holds(salt, read, 20)));
        let mut properties = vec![
            claim(Property::always("invariant", ""), 1),
            claim(Property::sometimes("witness", ""), 2),
            Property::always_step("step", "").by_nodes(Self::exact, |it, before, after| {
                found((it.digest(3, before) ^ it.digest(4, after)) % 100 < 1)
            }),
            goal(Property::no_deadlock("ends", ""), 5),
            goal(Property::eventually("arrives", ""), 6),
            goal(Property::leads_to("follows", ""), 7).when(is_asked(0)),
            goal(Property::eventually_always("settles", ""), 8),
            goal(Property::always_possible("possible", ""), 9),
            Property::always("order", "").by_history(|_: &Self, facts| found(facts.values == [1, 0])),
            Property::eventually("facts", "").by_history(|_: &Self, facts| found(facts.values.is_empty())),
        ];
        for end in 0..END_COUNT {
            let is_there = move |it: &Self, read: &[(usize, u8)]| found(it.digest(10, read) % END_COUNT == end);
            properties.push(Property::eventually_always(&format!("lasting-{end}"), "").by_nodes(Self::exact, is_there));
            properties.push(Property::no_deadlock(&format!("final-{end}"), "").by_nodes(Self::exact, is_there));
        }
        // Its goal always holds, unless its code fails.
        properties.push(Property::eventually("fragile", "").by_nodes(Self::exact, |it, read| {
            (it.digest(11, read) % 100 < 2).then(|| std::panic::resume_unwind(Box::new("the goal fails")))
        }));
        properties.extend(twists::properties());
        properties
    }
}
