//! Up to three nodes that get stuck in many ways: by ignored, lost and retransmitted messages, crashes, and loops.
//!
//! Most properties forbid one class of states as the end of a run. So an end that a search loses turns a verdict.

use std::borrow::Cow;
use std::time::Duration;

use quorate_core::model::{
    Budget, Condition, Deviations, Environment, Facts, NetworkKind, NoDeviation, Node, Property, Protocol,
    ProtocolInfo, Reductions, Retransmission, Roster, Step, Symmetry,
};
use quorate_core::system::{FairClass, Fairness, Level};
use serde::Serialize;
use stateright::actor::{Actor, Envelope, Id, Out};

use super::dice::Dice;
use super::history::{Beginning, Fact, found};
use super::twists::{Draw, Twistable, Twists};

/// Stands for the phase of a node that is down.
const DOWN: u8 = 9;
/// The kinds of messages are the events below this one.
const TIMEOUT: u8 = 3;
const OPTIONS: [u8; 2] = [4, 5];
const START: u8 = 6;
/// The properties of a group divide the states into so many classes.
const CLASS_COUNT: u64 = 16;

/// What a random number decides.
#[derive(Clone, Copy)]
enum Topic {
    Shape,
    Environment,
    Handler,
    Retransmission,
    Optional,
    Class,
}

/// What differs for the last node, although no step does.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Flaw {
    /// Nothing from it or to it is retransmitted.
    Retransmission,
    /// Its timer never has to fire.
    Timer,
}

#[derive(Clone, Debug)]
pub struct Stallers {
    seed: u64,
    hub_count: usize,
    member_count: usize,
    phase_max: u8,
    network: NetworkKind,
    /// Whether a node can return to an earlier phase, and timers and choices repeat.
    has_loops: bool,
    /// Whether a broadcast also goes to its sender.
    has_echoes: bool,
    flaw: Option<Flaw>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Timer {
    owner: Id,
}

quorate_core::rename! {
    struct Timer { owner }
}

fn dice(seed: u64, topic: Topic, key: &[u8]) -> Dice {
    Dice::of(&Vec::from_iter([seed, topic as u64].into_iter().chain(key.iter().copied().map(u64::from))))
}

/// The role of a node, and its phase.
type Reading = [u8; 2];

impl Stallers {
    pub fn surroundings(&self) -> Environment {
        let mut environment = Environment { network: self.network, ..Environment::default() };
        let mut dice = dice(self.seed, Topic::Environment, &[]);
        if dice.percent(30) {
            environment.crashes.total = Budget::AtMost(dice.pick(&[1, 1, 2]));
            environment.crashes.restart = dice.percent(60);
        }
        if dice.percent(35) {
            environment.loss.total =
                dice.pick(&[Budget::AtMost(1), Budget::AtMost(1), Budget::AtMost(2), Budget::Unlimited]);
            environment.loss.of_roles.extend(dice.percent(20).then(|| "member".to_owned()));
        }
        match dice.below(16) {
            0 | 1 if self.network != NetworkKind::Duplicating => {
                environment.duplicates.total = dice.pick(&[Budget::AtMost(1), Budget::Unlimited]);
            }
            2 => environment.pauses.total = Budget::AtMost(1),
            3 if self.node_count() > 1 => environment.partitions.total = Budget::AtMost(1),
            _ => {}
        }
        environment
    }

    fn node_count(&self) -> usize {
        self.hub_count + self.member_count
    }

    fn role(&self, id: Id) -> u8 {
        u8::from(usize::from(id) >= self.hub_count)
    }

    fn has_flaw_at(&self, flaw: Flaw, id: Id) -> bool {
        self.flaw == Some(flaw) && usize::from(id) + 1 == self.node_count()
    }

    fn handle(&self, id: Id, phase: &mut Cow<'_, u8>, sender: Option<Id>, event: u8, out: &mut Out<Self>) {
        let dice = &mut dice(self.seed, Topic::Handler, &[self.role(id), **phase, event]);
        match (dice.below(16), sender) {
            (0..=3, Some(_)) => {}
            (4..=6, Some(sender)) if event + 1 < TIMEOUT => out.send(sender, event + 1),
            (4..=6, Some(_)) => out.cancel_timer(Timer { owner: id }),
            (7, Some(_)) if self.has_loops => set_timer(id, out),
            (8 | 9, Some(_)) | (9, None) if self.has_loops => {
                *phase.to_mut() = phase.saturating_sub(1);
                self.go_on(id, sender, dice, out);
            }
            (0..=8, None) => {
                self.send(id, None, dice, out);
                match event {
                    TIMEOUT if self.has_loops => set_timer(id, out),
                    START if dice.percent(60) => set_timer(id, out),
                    _ if self.has_loops && dice.percent(50) => out.choose_random("key", OPTIONS.to_vec()),
                    _ => {}
                }
            }
            _ if **phase < self.phase_max => {
                *phase.to_mut() += 1;
                // Only some phases survive a crash, so the others can share a pool.
                if phase.is_multiple_of(2) {
                    out.save(**phase);
                }
                self.go_on(id, sender, dice, out);
            }
            _ => {}
        }
    }

    /// Draws what follows a change of phase.
    fn go_on(&self, id: Id, sender: Option<Id>, dice: &mut Dice, out: &mut Out<Self>) {
        if dice.percent(65) {
            self.send(id, sender, dice, out);
        }
        match dice.below(8) {
            0 | 1 => set_timer(id, out),
            2 => out.choose_random("key", OPTIONS.to_vec()),
            _ => {}
        }
    }

    /// Sends one kind of message: as an answer, to the other role, or to all.
    fn send(&self, id: Id, sender: Option<Id>, dice: &mut Dice, out: &mut Out<Self>) {
        let kind = dice.below(TIMEOUT.into()) as u8;
        if let Some(sender) = sender.filter(|_| dice.percent(60)) {
            return out.send(sender, kind);
        }

        let is_for_all = self.hub_count == 0 || dice.percent(25);
        for other in (0..self.node_count()).map(Id::from) {
            if (is_for_all || self.role(other) != self.role(id)) && (other != id || self.has_echoes) {
                out.send(other, kind);
            }
        }
    }

    fn retransmits(&self, phase: &u8, message: &Envelope<u8>) -> bool {
        let is_flawed = [message.src, message.dst].into_iter().any(|id| self.has_flaw_at(Flaw::Retransmission, id));
        !is_flawed && dice(self.seed, Topic::Retransmission, &[self.role(message.src), *phase, message.msg]).percent(50)
    }

    fn read(&self, node: &Node<'_, Self>) -> Reading {
        [self.role(node.id), node.state.copied().unwrap_or(DOWN)]
    }

    /// A number that a state shares with its images.
    fn class(&self, readings: &[Reading]) -> u64 {
        let sum = readings.iter().map(|it| dice(self.seed, Topic::Class, it).next()).fold(0, u64::wrapping_add);
        Dice::of(&[sum]).below(CLASS_COUNT)
    }
}

fn set_timer(owner: Id, out: &mut Out<Stallers>) {
    out.set_timer(Timer { owner }, Duration::ZERO..Duration::ZERO);
}

impl Actor for Stallers {
    type Msg = u8;
    type Timer = Timer;
    type State = u8;
    type Storage = u8;
    type Random = u8;

    fn on_start(&self, id: Id, stored: &Option<u8>, out: &mut Out<Self>) -> u8 {
        let mut phase = Cow::Owned(stored.unwrap_or(0));
        out.save(*phase);
        self.handle(id, &mut phase, None, START, out);
        *phase
    }

    fn on_msg(&self, id: Id, phase: &mut Cow<'_, u8>, sender: Id, kind: u8, out: &mut Out<Self>) {
        self.handle(id, phase, Some(sender), kind, out);
    }

    fn on_timeout(&self, id: Id, phase: &mut Cow<'_, u8>, _: &Timer, out: &mut Out<Self>) {
        self.handle(id, phase, None, TIMEOUT, out);
    }

    fn on_random(&self, id: Id, phase: &mut Cow<'_, u8>, option: &u8, out: &mut Out<Self>) {
        self.handle(id, phase, None, *option, out);
    }
}

impl Twistable for Stallers {
    fn drawn(draw: &Draw) -> Self {
        use NetworkKind::*;
        let seed = draw.seed as u64;
        let mut dice = dice(seed, Topic::Shape, &[]);
        let (hub_count, member_count) = dice.pick(&[(1, 1), (1, 1), (1, 2), (1, 2), (1, 2), (0, 2), (0, 3)]);
        Self {
            seed,
            hub_count,
            member_count,
            phase_max: if hub_count + member_count == 2 { 3 } else { dice.pick(&[2, 3]) },
            network: dice.pick(&[Duplicating, Duplicating, Unordered, Unordered, Fifo]),
            has_loops: dice.percent(55),
            has_echoes: dice.percent(15),
            flaw: dice.percent(30).then(|| dice.pick(&[Flaw::Retransmission, Flaw::Timer])),
        }
    }

    fn twists(&self) -> Twists {
        Twists::default()
    }

    fn phase(&self, node: &Node<'_, Self>) -> (usize, Option<u8>) {
        (self.role(node.id).into(), node.state.copied())
    }
}

impl Protocol for Stallers {
    const CARD: ProtocolInfo = ProtocolInfo::new("stallers", "stallers");
    const REDUCTIONS: Reductions = Reductions::SYMMETRY;
    const RETRANSMISSION: Option<Retransmission<Self>> = Some(Retransmission::new("some repeat", Self::retransmits));
    type Params = Draw;
    type Deviation = NoDeviation;
    type Actor = Self;
    type History = Beginning;

    fn new(draw: Draw, _: Deviations<NoDeviation>) -> Result<Self, String> {
        Ok(Self::drawn(&draw))
    }

    fn roster(&self) -> Roster<Self> {
        let hubs = if self.hub_count == 0 { Roster::new() } else { Roster::new().role("hub", [self.clone()]) };
        hubs.role("member", vec![self.clone(); self.member_count])
    }

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["member"]))
    }

    fn is_fair(&self, &Timer { owner }: &Timer) -> bool {
        !self.has_flaw_at(Flaw::Timer, owner) && dice(self.seed, Topic::Optional, &[self.role(owner)]).percent(90)
    }

    fn history(&self) -> Beginning {
        Beginning::default()
    }

    fn observe(&self, step: &Step<'_, Self>, facts: &mut Facts<Fact>) {
        if step.after == Some(&self.phase_max) && step.before != step.after {
            facts.push(Fact::Value(self.role(step.node)));
        }
    }

    fn properties() -> Vec<Property<Self>> {
        let mut properties = Vec::new();
        for class in 0..CLASS_COUNT {
            let is_there = move |it: &Self, read: &[Reading]| found(it.class(read) == class);
            properties.push(Property::no_deadlock(&format!("stuck-{class}"), "").by_nodes(Self::read, is_there));
            properties.push(Property::eventually_always(&format!("live-{class}"), "").by_nodes(Self::read, is_there));
        }

        for (class, neglected) in (0..).zip(FairClass::ALL) {
            let is_there = move |it: &Self, read: &[Reading]| found(it.class(read) % 4 == class);
            let is_asked = Condition::by_nodes(Self::read, |it: &Self, read| found(it.class(read) < 8));
            let lax = Fairness::default().with(neglected, Level::Nothing);
            properties.extend([
                Property::eventually(&format!("live-reached-{class}"), "").by_nodes(Self::read, is_there),
                Property::always_possible(&format!("live-possible-{class}"), "").by_nodes(Self::read, is_there),
                Property::leads_to(&format!("live-led-{class}"), "").by_nodes(Self::read, is_there).when(is_asked),
                Property::eventually_always(&format!("live-lax-{class}"), "").by_nodes(Self::read, is_there).under(lax),
                // It is about one member, and so not symmetric.
                Property::no_deadlock(&format!("last-{class}"), "")
                    .by_nodes(Self::read, move |_, read| found(u64::from(read[read.len() - 1][1]) == class)),
            ]);
        }

        for first in [0, 1] {
            let order = Property::no_deadlock(&format!("facts-{first}"), "");
            properties.push(order.by_history(move |_: &Self, history| found(history.values.first() == Some(&first))));
        }

        // Its goal always holds, unless its code fails.
        properties.push(Property::eventually("live-fragile", "").by_nodes(Self::read, |it, read| {
            (it.class(read) == 0).then(|| std::panic::resume_unwind(Box::new("the goal fails")))
        }));
        properties
    }
}
