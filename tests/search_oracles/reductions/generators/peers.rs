//! Random protocols with many steps that commute, or nearly do.
//!
//! A handler is a function of a hash of the seed, the role, the node's phase and the event. So the members of a role are
//! interchangeable, unless the seed says otherwise.

use std::borrow::Cow;
use std::time::Duration;

use quorate_core::model::{
    Assumption, Budget, Cause, Condition, Deviations, Environment, Facts, NetworkKind, NoDeviation, NoOpDelivery, Node,
    Property, PropertyBuilder, Protocol, ProtocolInfo, Reductions, Rename, Renaming, Roster, Step, Symmetry,
};
use serde::Serialize;
use stateright::actor::{Actor, Command, Id, Out};

use super::dice::Dice;
use super::history::{Beginning, Fact, found};
use super::twists::{self, Draw, Twistable, Twists};
use super::written::{WRITTEN, Written};

const ROLES: [&str; 3] = ["a", "b", "c"];
/// The ends of runs are divided into this many classes, with a property for each.
const END_COUNT: u64 = 8;

/// How the phase of a role changes.
#[derive(Clone, Copy, PartialEq)]
enum Style {
    /// It mostly grows, and many messages are ignored.
    Table,
    /// The same, but most messages are only answered.
    Server,
    /// Each message sets a bit, so many commute.
    Bits,
    /// Each event flips, sets or clears a bit, so there are cycles.
    Flips,
    /// Like `Flips`, and each event sets or cancels timers.
    Clock,
}

#[derive(Clone)]
pub struct Peers {
    seed: u64,
    /// By node.
    roles: Vec<usize>,
    styles: [Style; 3],
    top: u8,
    /// Whether the handlers, or the properties, tell the members of a role apart.
    is_skewed: bool,
    is_biased: bool,
    twists: Twists,
    /// The rows that replace the random ones.
    written: Option<&'static Written>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct State {
    phase: u8,
    peer: Option<Id>,
    /// A bit for each running timer, unless the protocol renews them.
    timers: u8,
}

impl Rename for State {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        Self { peer: self.peer.rename(names), ..*self }
    }
}

/// What happens to a node, with its value.
#[derive(Clone, Copy, PartialEq)]
enum Event {
    Start,
    Message(Id, u8),
    Timer(u8),
    Choice(u8),
}

/// Whether the nodes set running timers again. The commuting search then often leaves liveness undecided.
pub fn renews_timers(seed: u64) -> bool {
    seed % 4 == 3
}

impl Peers {
    fn plain(seed: u64) -> Self {
        let mut dice = Dice::of(&[seed]);
        let shapes: [&[usize]; 8] =
            [&[0, 1, 1], &[0, 1, 1], &[0, 1, 2], &[0, 1, 2, 2], &[0, 1, 1, 1], &[0, 0, 0], &[0, 1], &[0, 1]];
        let styles = [Style::Table, Style::Table, Style::Server, Style::Bits, Style::Bits, Style::Flips, Style::Clock];
        Self {
            seed,
            roles: dice.pick(&shapes).to_vec(),
            styles: [(); 3].map(|()| dice.pick(&styles)),
            top: dice.pick(&[2, 3, 4]),
            is_skewed: dice.percent(20),
            is_biased: dice.percent(30),
            twists: Twists::default(),
            written: None,
        }
    }

    pub fn surroundings(&self) -> Environment {
        use NetworkKind::{Duplicating, Fifo, Unordered};
        let mut dice = self.dice(&[1]);
        let network = dice.pick(&[Unordered, Unordered, Fifo, Duplicating]);
        let mut environment = Environment { network, no_op: NoOpDelivery::Consume, ..Environment::default() };
        if let Some(written) = self.written {
            environment.network = NetworkKind::Unordered;
            (written.adjust)(&mut environment);
            return environment;
        }
        let [never, once, twice] = [0, 1, 2].map(Budget::AtMost);
        environment.crashes.total = dice.pick(&[never, never, never, never, once, once, twice]);
        environment.crashes.restart = dice.percent(85);
        environment.loss.total = dice.pick(&[never, never, never, never, never, never, once, Budget::Unlimited]);
        environment.duplicates.total = dice.pick(&[never, never, never, never, never, never, once, Budget::Unlimited]);
        let Environment { crashes, loss, duplicates, .. } = &mut environment;
        for roles in [&mut crashes.of_roles, &mut loss.of_roles, &mut duplicates.of_roles] {
            roles.extend(dice.percent(50).then(|| ROLES[dice.pick(&self.roles)].to_owned()));
        }
        environment
    }

    fn dice(&self, key: &[u64]) -> Dice {
        Dice::of(&[&[self.seed], key].concat())
    }

    /// The next phase, and how many messages the step may send. Cycles must not multiply them.
    fn advance(&self, style: Style, phase: u8, event: Event, dice: &mut Dice) -> Option<(u8, u8)> {
        let is_message = matches!(event, Event::Message(..));
        Some(match style {
            _ if event == Event::Start => (phase, 2),
            Style::Flips | Style::Clock => {
                let next = dice.pick(&[phase ^ 1, phase ^ 2, phase | 1, phase & 2, phase | 2, phase]);
                (next, u8::from(is_message && dice.percent(60)))
            }
            Style::Bits if is_message => {
                let (next, sends) = (phase | dice.pick(&[1, 2]), [dice.percent(50), dice.percent(20)]);
                (next, u8::from(if next == phase { sends[1] } else { next == 3 || sends[0] }))
            }
            _ if is_message && dice.percent(if style == Style::Server { 10 } else { 35 }) => return None,
            _ if phase < self.top && dice.percent(if style == Style::Server { 35 } else { 70 }) => {
                (self.top.min(phase + dice.pick(&[1, 2])), 2)
            }
            _ if dice.percent(15) => (dice.below(u64::from(phase) + 1) as u8, u8::from(is_message)),
            _ => (phase, u8::from(is_message)),
        })
    }

    fn handle(&self, id: Id, state: &mut State, event: Event, out: &mut Out<Self>) {
        if self.written.map_or(renews_timers(self.seed), |written| written.renews_timers) {
            return self.react(id, state, event, out);
        }
        if let Event::Timer(timer) = event {
            state.timers &= !(1 << timer);
        }
        let mut wanted = Out::new();
        self.react(id, state, event, &mut wanted);
        let running = state.timers;
        let mut others = Vec::new();
        for command in wanted {
            match command {
                Command::SetTimer(timer, _) => state.timers |= 1 << timer,
                Command::CancelTimer(timer) => state.timers &= !(1 << timer),
                other => others.push(other),
            }
        }
        out.append(&mut Out::<Self>::from_iter(others));
        for timer in (0..8).filter(|timer| (running ^ state.timers) >> timer & 1 == 1) {
            match running >> timer & 1 {
                0 => out.set_timer(timer, Duration::ZERO..Duration::ZERO),
                _ => out.cancel_timer(timer),
            }
        }
    }

    fn react(&self, id: Id, state: &mut State, event: Event, out: &mut Out<Self>) {
        if let Some(written) = self.written {
            let (sender, event) = match event {
                Event::Start => (id, "start".to_owned()),
                Event::Message(from, value) => (from, format!("m{value}")),
                Event::Timer(timer) => (id, format!("t{timer}")),
                Event::Choice(option) => (id, format!("c{option}")),
            };
            state.phase = written.handle([id, sender], state.phase, &event, out);
            return;
        }
        let (role, before) = (self.roles[usize::from(id)], state.phase);
        let (style, mut sender) = (self.styles[role], None);
        let code = match event {
            Event::Start => 0,
            Event::Timer(timer) => 1 + u64::from(timer),
            Event::Choice(option) => 3 + u64::from(option),
            Event::Message(from, value) => {
                5 + u64::from(value) + 3 * self.roles[usize::from(*sender.insert(from))] as u64
            }
        };
        let is_blind = matches!(style, Style::Flips | Style::Clock) || style == Style::Bits && sender.is_some();
        let member = if self.is_skewed && before == 2 { usize::from(id) as u64 } else { 0 };
        let member = if self.twists.is_flawed_call(id, sender, state.phase, code) { u64::MAX } else { member };
        let mut dice = self.dice(&[2, role as u64, if is_blind { 0 } else { before.into() }, code, member]);
        let Some((phase, send_count)) = self.advance(style, before, event, &mut dice) else { return };
        state.phase = phase;
        if dice.percent(10) {
            state.peer = sender.or(state.peer);
        }
        if dice.percent(25) && event != Event::Start {
            out.save(phase);
        }
        let (how, timer) = (dice.below(100), dice.pick(&[0, 1]));
        let [sets, cancels] = match (style, event) {
            (Style::Clock, _) => [70, 85],
            (Style::Bits, Event::Message(..)) => [10, 20],
            (_, Event::Message(..)) => [10, 35],
            _ => [35, 40],
        };
        match how {
            _ if how < sets => out.set_timer(timer, Duration::ZERO..Duration::ZERO),
            _ if how < cancels => out.cancel_timer(timer),
            93.. => out.choose_random("key", vec![0, 1]),
            _ => {}
        }
        if style == Style::Clock && dice.percent(50) {
            match dice.pick(&[true, phase & 1 == 0, phase & 1 == 1, phase & 2 == 0]) {
                true => out.set_timer(1 - timer, Duration::ZERO..Duration::ZERO),
                false => out.cancel_timer(1 - timer),
            }
        }
        // On a duplicating network a timer can repeat a message forever.
        let repeats = matches!(event, Event::Timer(_)) && self.surroundings().keeps_delivered() && dice.percent(40);
        for _ in 0..send_count.max(repeats.into()) {
            let (how, target, value) = (dice.below(100), dice.pick(&self.roles), dice.pick(&[0, 1, 2]));
            let members = (0..self.roles.len()).filter(|node| self.roles[*node] == target).map(Id::from);
            let members: Vec<Id> = members.filter(|member| *member != id).collect();
            match (how, sender, state.peer) {
                (..55, Some(to), _) | (..65, _, Some(to)) => out.send(to, value),
                (..62, ..) if event == Event::Start => out.broadcast(&members, &value),
                (..80, ..) if event != Event::Start && (members.len() == 1 || send_count == 2) => {
                    out.broadcast(&members, &value);
                }
                (96.., ..) => out.send(id, value),
                _ => {}
            }
        }
    }

    /// The role of a node, and its phase. One that is down has the last.
    fn exact(&self, node: &Node<'_, Self>) -> (usize, u8) {
        let place = if self.is_biased { usize::from(node.id) } else { self.roles[usize::from(node.id)] };
        (place, node.state.map_or(5, |state| state.phase))
    }

    /// The same with a number below 3 for the phase.
    fn coarse(&self, node: &Node<'_, Self>) -> (usize, u8) {
        let (place, phase) = self.exact(node);
        if self.written.is_some() {
            return (place, u8::from(phase == 2));
        }
        (place, if phase == 0 { 0 } else { self.dice(&[3, place as u64, phase.into()]).pick(&[0, 0, 1, 2]) })
    }

    /// A number that depends on what each role shows.
    fn digest(&self, salt: u64, read: &[(usize, u8)]) -> u64 {
        let of_node = |(place, shown): &(usize, u8)| self.dice(&[4, salt, *place as u64, (*shown).into()]).next();
        Dice::of(&[read.iter().map(of_node).fold(0, u64::wrapping_add)]).next()
    }

    /// A random predicate, or one that grows with the sum of what the nodes show.
    fn holds(&self, salt: u64, read: &[(usize, u8)], chance: u64) -> bool {
        let (mut dice, sum) = (self.dice(&[5, salt]), read.iter().map(|(_, shown)| u64::from(*shown)).sum::<u64>());
        if self.written.is_some() {
            sum == 0
        } else if dice.percent(50) {
            sum > 0 && self.digest(salt, read) % 100 < chance
        } else {
            sum > dice.below(200 / chance).min(4)
        }
    }
}

impl Twistable for Peers {
    fn drawn(draw: &Draw) -> Self {
        if draw.written {
            let written = &WRITTEN[draw.seed];
            return Self { roles: written.roles.to_vec(), is_biased: false, written: Some(written), ..Self::plain(0) };
        }
        let plain = Self::plain(draw.seed as u64);
        let twists = Twists::new(draw, plain.roles.len());
        // A gross asymmetry would hide the small one of a twist.
        if draw.twisted { Self { twists, is_skewed: false, is_biased: false, ..plain } } else { plain }
    }

    fn twists(&self) -> Twists {
        self.twists
    }

    fn phase(&self, node: &Node<'_, Self>) -> (usize, Option<u8>) {
        (self.roles[usize::from(node.id)], node.state.map(|state| state.phase))
    }
}

impl Actor for Peers {
    type Msg = u8;
    type Timer = u8;
    type State = State;
    type Storage = u8;
    type Random = u8;

    fn on_start(&self, id: Id, saved: &Option<u8>, out: &mut Out<Self>) -> State {
        let mut state = State { phase: saved.unwrap_or(0), peer: None, timers: 0 };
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

impl Protocol for Peers {
    const CARD: ProtocolInfo = ProtocolInfo::new("peers", "peers");
    const REDUCTIONS: Reductions = Reductions::SYMMETRY;
    const GUARDS: &'static [&'static str] = twists::GUARDS;
    type Params = Draw;
    type Deviation = NoDeviation;
    type Actor = Self;
    type History = Beginning;

    fn new(draw: Draw, _: Deviations<NoDeviation>) -> Result<Self, String> {
        Ok(Self::drawn(&draw))
    }

    fn roster(&self) -> Roster<Self> {
        let roles = self.roles.chunk_by(|one, other| one == other);
        roles.fold(Roster::new(), |roster, members| roster.role(ROLES[members[0]], vec![self.clone(); members.len()]))
    }

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        (self.written.is_some() || self.twists.is_on() || self.dice(&[6]).percent(60))
            .then(|| Symmetry::of_roles(&self.roster(), &ROLES[..=self.roles[self.roles.len() - 1]]))
    }

    fn history(&self) -> Beginning {
        self.twists.history()
    }

    fn observe(&self, step: &Step<'_, Self>, facts: &mut Facts<Fact>) {
        self.twists.observe(step.node, [step.before, step.after].map(|state| Some(state?.phase)), facts);
        if let (Some(before), Some(after), false) = (step.before, step.after, matches!(step.cause, Cause::Start)) {
            let mut dice = self.dice(&[7, before.phase.into(), after.phase.into()]);
            facts.extend((before.phase < after.phase && dice.percent(35)).then(|| Fact::Value(dice.pick(&[0, 1]))));
        }
    }

    fn reads_fact(name: &str, fact: &Fact) -> bool {
        fact.is_read_by(name)
    }

    fn assumptions() -> Vec<Assumption<Self>> {
        twists::assumptions()
    }

    fn properties() -> Vec<Property<Self>> {
        let claim = |builder: PropertyBuilder<Self>, salt: u64, chance: u64| {
            builder.by_nodes(Self::coarse, move |it, read| found(it.holds(salt, read, chance)))
        };
        let goal = |builder: PropertyBuilder<Self>, salt: u64| {
            builder.by_nodes(Self::coarse, move |it, read| found(!it.holds(salt, read, 70)))
        };
        let is_asked = Condition::by_nodes(Self::coarse, |it: &Self, read| found(it.holds(0, read, 40)));
        let mut properties = vec![
            claim(Property::always("invariant", ""), 1, 15),
            claim(Property::sometimes("witness", ""), 2, 15),
            Property::always_step("step", "").by_nodes(Self::coarse, |it, before, after| {
                found(
                    it.digest(3, before) != it.digest(3, after)
                        && (it.digest(3, before) ^ it.digest(4, after)) % 100 < 8,
                )
            }),
            goal(Property::no_deadlock("ends", ""), 5),
            goal(Property::eventually("arrives", ""), 6),
            goal(Property::leads_to("follows", ""), 7).when(is_asked),
            goal(Property::eventually_always("settles", ""), 8),
            goal(Property::always_possible("possible", ""), 9),
            Property::always("order", "").by_history(|_: &Self, facts| found(facts.values == [1, 0])),
            Property::eventually("facts", "")
                .by_history(|_: &Self, facts| found(facts.values.is_empty() || facts.values == [0, 1])),
        ];
        for end in 0..END_COUNT {
            let is_there = move |it: &Self, read: &[(usize, u8)]| found(it.digest(10, read) % END_COUNT == end);
            properties.push(Property::eventually_always(&format!("lasting-{end}"), "").by_nodes(Self::exact, is_there));
            properties.push(Property::no_deadlock(&format!("final-{end}"), "").by_nodes(Self::exact, is_there));
        }
        // Its goal always holds, unless its code fails.
        properties.push(Property::eventually("fragile", "").by_nodes(Self::coarse, |it, read| {
            it.holds(11, read, 15).then(|| std::panic::resume_unwind(Box::new("the goal fails")))
        }));
        properties.extend(twists::properties());
        properties
    }
}
