//! A hub and one or two members, each with a saved and a volatile number.
//!
//! Most properties read only what is saved, so the reduced search can pool the rest. What a node saves next depends on its
//! memory, so a volatile state that the search loses turns a verdict.

use std::borrow::Cow;
use std::time::Duration;

use quorate_core::model::{
    Assumption, Budget, Deviations, Environment, Facts, NetworkKind, NoDeviation, Node, Property, Protocol,
    ProtocolInfo, Reductions, Roster, Step, Symmetry,
};
use serde::Serialize;
use stateright::actor::{Actor, Id, Out};

use super::dice::Dice;
use super::history::{Beginning, Fact, found};
use super::twists::{self, Draw, Twistable, Twists};

const SAVED_MAX: u8 = 3;
const MEMORY_MAX: u8 = 3;
/// The memory after a restart. No other step leads to it.
const RESTARTED: u8 = 1;
/// The kinds of messages are the events below this one.
const TIMEOUT: u8 = 3;
/// The properties of a group divide the states into so many classes.
const CLASS_COUNT: u64 = 16;

/// What a random number decides.
#[derive(Clone, Copy)]
enum Topic {
    Shape,
    Environment,
    Handler,
    Fact,
    Class,
}

#[derive(Clone, Debug)]
pub struct Savers {
    seed: u64,
    twists: Twists,
    member_count: usize,
    /// Until a node has saved this, it treats all messages alike.
    attentive_from: u8,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct State {
    saved: u8,
    memory: u8,
}

quorate_core::rename! {
    struct State { saved, memory }
}

fn role(id: Id) -> u8 {
    u8::from(usize::from(id) > 0)
}

fn dice(seed: u64, topic: Topic, key: &[u8]) -> Dice {
    Dice::of(&Vec::from_iter([seed, topic as u64].into_iter().chain(key.iter().copied().map(u64::from))))
}

/// The role of a node, what it has saved, and something about its memory.
type Reading = [u8; 3];

fn saved(_: &Savers, node: &Node<'_, Savers>) -> Reading {
    [role(node.id), node.storage.copied().unwrap_or(0), 0]
}

fn with_memory(protocol: &Savers, node: &Node<'_, Savers>) -> Reading {
    let [role, saved, _] = saved(protocol, node);
    [role, saved, node.state.is_some_and(|state| state.memory == MEMORY_MAX).into()]
}

impl Savers {
    pub fn surroundings(&self) -> Environment {
        let mut environment = Environment { network: NetworkKind::Duplicating, ..Environment::default() };
        let mut dice = dice(self.seed, Topic::Environment, &[]);
        if dice.percent(if self.member_count == 1 { 60 } else { 15 }) {
            environment.crashes.total = Budget::AtMost(dice.pick(&[1, 2]));
            if dice.percent(50) {
                environment.crashes.at_once = Budget::AtMost(1);
            }
        }
        environment
    }

    fn handle(&self, id: Id, state: &mut Cow<'_, State>, sender: Option<Id>, event: u8, out: &mut Out<Self>) {
        let State { saved, memory } = **state;
        let is_flawed = self.twists.is_flawed_call(id, sender, saved, event.into());
        let mut dice = dice(self.seed, Topic::Handler, &[role(id), saved, memory, event, is_flawed.into()]);
        if saved == SAVED_MAX || sender.is_some() && dice.percent(45) {
            return;
        }
        if dice.percent(55) {
            state.to_mut().memory = memory.max(dice.pick(&[2, MEMORY_MAX]));
        } else {
            let saved = SAVED_MAX.min(saved + dice.pick(&[1, 1, 2]));
            *state.to_mut() = State { saved, memory: dice.pick(&[0, 0, 2, MEMORY_MAX]) };
            out.save(saved);
        }
        if sender.is_none() || dice.percent(40) {
            let kind = dice.below(TIMEOUT.into()) as u8;
            let others = (0..=self.member_count).map(Id::from).filter(|other| role(*other) != role(id));
            others.filter(|other| sender.is_none_or(|it| it == *other)).for_each(|other| out.send(other, kind));
        }
    }

    /// A number that a state shares with its images.
    fn class(&self, readings: &[Reading]) -> u64 {
        readings.iter().map(|it| dice(self.seed, Topic::Class, it).next()).fold(0, u64::wrapping_add) % CLASS_COUNT
    }
}

impl Actor for Savers {
    type Msg = u8;
    type Timer = u8;
    type State = State;
    type Storage = u8;
    type Random = u8;

    fn on_start(&self, _: Id, stored: &Option<u8>, out: &mut Out<Self>) -> State {
        if let Some(saved) = *stored {
            return State { saved, memory: RESTARTED };
        }
        out.save(0);
        out.set_timer(0, Duration::ZERO..Duration::ZERO);
        State { saved: 0, memory: 0 }
    }

    fn on_msg(&self, id: Id, state: &mut Cow<'_, State>, sender: Id, kind: u8, out: &mut Out<Self>) {
        let event = if state.saved < self.attentive_from { 0 } else { kind };
        self.handle(id, state, Some(sender), event, out);
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, State>, _: &u8, out: &mut Out<Self>) {
        self.handle(id, state, None, TIMEOUT, out);
    }
}

impl Twistable for Savers {
    fn drawn(draw: &Draw) -> Self {
        let seed = draw.seed as u64;
        let mut dice = dice(seed, Topic::Shape, &[]);
        let member_count = dice.pick(&[1, 2]);
        Self { seed, twists: Twists::new(draw, 1 + member_count), member_count, attentive_from: dice.pick(&[0, 1, 2]) }
    }

    fn twists(&self) -> Twists {
        self.twists
    }

    fn phase(&self, node: &Node<'_, Self>) -> (usize, Option<u8>) {
        (role(node.id).into(), node.state.map(|state| state.saved))
    }
}

impl Protocol for Savers {
    const CARD: ProtocolInfo = ProtocolInfo::new("savers", "savers");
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
        Roster::new().role("hub", [self.clone()]).role("member", vec![self.clone(); self.member_count])
    }

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["member"]))
    }

    fn history(&self) -> Beginning {
        self.twists.history()
    }

    fn observe(&self, step: &Step<'_, Self>, facts: &mut Facts<Fact>) {
        self.twists.observe(step.node, [step.before, step.after].map(|state| Some(state?.saved)), facts);
        if let Some(after) = step.after.filter(|after| step.before.is_some_and(|it| it.memory != after.memory)) {
            let mut dice = dice(self.seed, Topic::Fact, &[role(step.node), after.saved, after.memory]);
            facts.extend(dice.percent(50).then(|| Fact::Value(dice.pick(&[0, 1]))));
        }
    }

    fn reads_fact(name: &str, fact: &Fact) -> bool {
        fact.is_read_by(name)
    }

    fn properties() -> Vec<Property<Self>> {
        // It always holds, but it splits the pools of one member in the rounds of its group.
        let of_one = |it: &Self, node: &Node<'_, Self>| {
            (saved(it, node), node.state.copied().filter(|_| usize::from(node.id) == it.member_count))
        };
        let mut properties = vec![Property::always("uneven-reader", "").by_nodes(of_one, |_, _| None)];
        for class in 0..CLASS_COUNT {
            let is_there = move |it: &Self, readings: &[Reading]| found(it.class(readings) == class);
            properties.push(Property::always(&format!("saved-{class}"), "").by_nodes(saved, is_there));
            properties.push(Property::always(&format!("uneven-{class}"), "").by_nodes(saved, is_there));
            properties.push(Property::always(&format!("memory-{class}"), "").by_nodes(with_memory, is_there));
        }
        for (class, values) in (0..).zip([[0, 0], [0, 1], [1, 0], [1, 1]]) {
            properties.push(Property::always(&format!("facts-{class}"), "").by_nodes_and_history(
                saved,
                move |_, history| history.values == values,
                move |it, readings, has_values| found(*has_values && it.class(readings) % 4 == class),
            ));
            properties.push(
                Property::always_step(&format!("facts-step-{class}"), "").by_nodes(saved, move |it, before, after| {
                    found(before != after && it.class(before) ^ it.class(after) == class)
                }),
            );
        }
        properties
    }

    fn assumptions() -> Vec<Assumption<Self>> {
        twists::assumptions()
    }
}
