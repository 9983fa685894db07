//! Two or three nodes whose timers resend one or two messages without a bound, beside messages that are sent once.
//!
//! Most properties forbid one class of states, or that a run ends in it. So a lost state or loop turns a verdict.

use std::borrow::Cow;
use std::time::Duration;

use quorate_core::model::{
    Assumption, Breadth, Budget, Condition, Deviations, Environment, Facts, InFlightAcrossSides, InFlightAtCrash,
    NetworkKind, NoDeviation, NoOpDelivery, Node, Property, Protocol, ProtocolInfo, Roster, Step, WithinSteps,
};
use quorate_core::system::{FairClass, Fairness, Level};
use stateright::actor::{Actor, Id, Out};

use super::dice::Dice;
use super::history::{Beginning, Fact, found};
use super::twists::{Draw, Twistable, Twists};

const PHASE_MAX: u8 = 3;
/// Stands for the phase of a node that is down.
const DOWN: u8 = 4;
/// The kinds of messages are the events below this one.
const RESEND: u8 = 3;
/// A second timer, which other events may set again.
const EXPIRY: u8 = 4;
const OPTIONS: [u8; 2] = [5, 6];
const CLASS_COUNT: u8 = 16;

/// What a random number decides.
#[derive(Clone, Copy)]
enum Topic {
    Shape,
    Environment,
    Handler,
    Phase,
    Resent,
}

#[derive(Clone, Debug)]
pub struct Resenders {
    seed: u64,
    node_count: usize,
    /// Whether a node can return to an earlier phase.
    has_loops: bool,
    /// Whether a node can send to itself.
    has_echoes: bool,
    has_crash_notice: bool,
    optional_timer: Option<u8>,
    /// The class of states that the assumption rules out.
    forbidden: u8,
}

fn dice(seed: u64, topic: Topic, key: &[u8]) -> Dice {
    Dice::of(&Vec::from_iter([seed, topic as u64].into_iter().chain(key.iter().copied().map(u64::from))))
}

fn set_timer(timer: u8, out: &mut Out<Resenders>) {
    out.set_timer(timer, Duration::ZERO..Duration::ZERO);
}

/// Two nodes that are up have a class for each pair of phases.
fn class(phases: &[u8]) -> u8 {
    phases.iter().zip([1, 4, 7]).map(|(phase, weight)| phase * weight).sum::<u8>() % CLASS_COUNT
}

fn budget(dice: &mut Dice, percent: u64) -> Budget {
    let budget = dice.pick(&[Budget::AtMost(1), Budget::AtMost(1), Budget::Unlimited]);
    if dice.percent(percent) { budget } else { Budget::NEVER }
}

impl Resenders {
    /// Each fault is drawn on its own, so all combinations occur.
    pub fn surroundings(&self) -> Environment {
        let dice = &mut dice(self.seed, Topic::Environment, &[]);
        let network = dice.pick(&[NetworkKind::Unordered, NetworkKind::Fifo]);
        let mut environment = Environment { network, no_op: NoOpDelivery::Consume, ..Environment::default() };

        environment.loss.total = budget(dice, 30);
        environment.duplicates.total = budget(dice, 15);
        environment.corruptions.total = budget(dice, 6);
        environment.assume.extend(dice.percent(12).then(|| "avoided".to_owned()));

        environment.pauses.total = budget(dice, 8);
        environment.pauses.resume = dice.percent(70);

        environment.partitions.total = budget(dice, 12);
        environment.partitions.heal = dice.percent(70);
        environment.partitions.in_flight = dice.pick(&[InFlightAcrossSides::Kept, InFlightAcrossSides::Lost]);

        environment.crashes.total = budget(dice, 30);
        if !environment.crashes.total.allows_any() {
            return environment;
        }
        environment.crashes.restart = dice.percent(75);
        environment.crashes.at_once = dice.pick(&[Budget::AtMost(1), Budget::Unlimited]);
        environment.crashes.in_flight = dice.pick(&[InFlightAtCrash::Kept, InFlightAtCrash::Lost]);
        environment.lost_saves.total = budget(dice, 15);
        environment.crashes.within_steps = if dice.percent(25) { WithinSteps::Messages } else { WithinSteps::Never };
        if self::dice(self.seed, Topic::Environment, &[1]).percent(15) {
            environment.crashes.in_flight = InFlightAtCrash::Either;
            environment.interpretation.breadth = Breadth::All;
        }
        environment
    }

    fn dice_at(&self, topic: Topic, id: Id, phase: u8, event: u8) -> Dice {
        dice(self.seed, topic, &[usize::from(id) as u8, phase, event])
    }

    fn send(&self, id: Id, dice: &mut Dice, out: &mut Out<Self>) {
        let distance = 1 + dice.below((self.node_count - usize::from(!self.has_echoes)) as u64) as usize;
        out.send(Id::from((usize::from(id) + distance) % self.node_count), dice.below(RESEND.into()) as u8);
    }

    /// Sends what the node repeats in this phase, if anything, and sets the timer for the next time.
    fn resend(&self, id: Id, phase: u8, out: &mut Out<Self>) {
        let dice = &mut self.dice_at(Topic::Resent, id, phase, 0);
        let counts: &[u8] =
            if usize::from(id) == 0 && phase < PHASE_MAX { &[0, 1, 1, 1, 2, 2] } else { &[0, 0, 0, 0, 0, 1] };
        for _ in 0..dice.pick(counts) {
            self.send(id, dice, out);
            set_timer(RESEND, out);
        }
    }

    fn enter(&self, id: Id, phase: u8, out: &mut Out<Self>) -> u8 {
        let dice = &mut self.dice_at(Topic::Phase, id, phase, 0);
        if dice.percent(60) {
            out.save(phase);
        }
        if dice.percent(40) {
            self.send(id, dice, out);
        }
        match dice.below(10) {
            0..=2 => set_timer(EXPIRY, out),
            3 | 4 => out.cancel_timer(EXPIRY),
            5 => out.choose_random("key", OPTIONS.to_vec()),
            _ => {}
        }

        self.resend(id, phase, out);
        phase
    }

    fn handle(&self, id: Id, phase: &mut Cow<'_, u8>, event: u8, out: &mut Out<Self>) {
        let dice = &mut self.dice_at(Topic::Handler, id, **phase, event);
        match dice.below(16) {
            0..=2 => {}
            3 | 4 => self.send(id, dice, out),
            5 | 6 => set_timer(EXPIRY, out),
            7 if OPTIONS.contains(&event) => out.choose_random("key", OPTIONS.to_vec()),
            7..=9 if self.has_loops && **phase > 0 => *phase.to_mut() = self.enter(id, **phase - 1, out),
            // Different events lead to different phases, so their order shows.
            _ if **phase < PHASE_MAX => {
                *phase.to_mut() = self.enter(id, PHASE_MAX.min(**phase + dice.pick(&[1, 1, 1, 2])), out);
            }
            _ => {}
        }
    }

    fn read(&self, node: &Node<'_, Self>) -> u8 {
        node.state.copied().unwrap_or(DOWN)
    }
}

impl Actor for Resenders {
    type Msg = u8;
    type Timer = u8;
    type State = u8;
    type Storage = u8;
    type Random = u8;

    fn on_start(&self, id: Id, stored: &Option<u8>, out: &mut Out<Self>) -> u8 {
        self.enter(id, stored.unwrap_or(0), out)
    }

    fn on_msg(&self, id: Id, phase: &mut Cow<'_, u8>, _: Id, kind: u8, out: &mut Out<Self>) {
        self.handle(id, phase, kind, out);
    }

    fn on_timeout(&self, id: Id, phase: &mut Cow<'_, u8>, timer: &u8, out: &mut Out<Self>) {
        if *timer == RESEND {
            self.resend(id, **phase, out);
        } else {
            self.handle(id, phase, *timer, out);
        }
    }

    fn on_random(&self, id: Id, phase: &mut Cow<'_, u8>, option: &u8, out: &mut Out<Self>) {
        self.handle(id, phase, *option, out);
    }
}

impl Twistable for Resenders {
    fn drawn(draw: &Draw) -> Self {
        let seed = draw.seed as u64;
        let mut dice = dice(seed, Topic::Shape, &[]);
        Self {
            seed,
            node_count: dice.pick(&[2, 2, 2, 3]),
            has_loops: dice.percent(40),
            has_echoes: dice.percent(15),
            has_crash_notice: dice.percent(30),
            optional_timer: dice.percent(20).then(|| dice.pick(&[RESEND, EXPIRY])),
            forbidden: dice.pick(&[1, 4, 5, 6, 8, 9]),
        }
    }

    fn twists(&self) -> Twists {
        Twists::default()
    }

    fn phase(&self, node: &Node<'_, Self>) -> (usize, Option<u8>) {
        (node.id.into(), node.state.copied())
    }
}

impl Protocol for Resenders {
    const CARD: ProtocolInfo = ProtocolInfo::new("resenders", "resenders");
    type Params = Draw;
    type Deviation = NoDeviation;
    type Actor = Self;
    type History = Beginning;

    fn new(draw: Draw, _: Deviations<NoDeviation>) -> Result<Self, String> {
        Ok(Self::drawn(&draw))
    }

    fn roster(&self) -> Roster<Self> {
        Roster::new().role("member", vec![self.clone(); self.node_count])
    }

    fn is_fair(&self, timer: &u8) -> bool {
        self.optional_timer != Some(*timer)
    }

    fn corrupt(&self, kind: &u8) -> Vec<u8> {
        vec![(kind + 1) % RESEND]
    }

    fn crash_notice(&self) -> Option<u8> {
        self.has_crash_notice.then_some(0)
    }

    fn history(&self) -> Beginning {
        Beginning::default()
    }

    fn observe(&self, step: &Step<'_, Self>, facts: &mut Facts<Fact>) {
        if !self.has_loops && step.after == Some(&PHASE_MAX) && step.before.is_some_and(|phase| *phase < PHASE_MAX) {
            facts.push(Fact::Value(usize::from(step.node) as u8));
        }
    }

    fn assumptions() -> Vec<Assumption<Self>> {
        let is_forbidden = Condition::by_nodes(Self::read, |it: &Self, read| found(class(read) == it.forbidden));
        vec![Assumption::new("avoided", "", is_forbidden)]
    }

    fn properties() -> Vec<Property<Self>> {
        let mut properties = Vec::new();
        for own in 0..CLASS_COUNT {
            let is_there = move |_: &Self, read: &[u8]| found(class(read) == own);
            properties.push(Property::always(&format!("safe-{own}"), "").by_nodes(Self::read, is_there));
            properties.push(Property::eventually_always(&format!("live-{own}"), "").by_nodes(Self::read, is_there));
        }

        for (own, neglected) in (0..).zip(FairClass::ALL) {
            let is_there = move |_: &Self, read: &[u8]| found(read[1] == own);
            let is_before = move |_: &Self, read: &[u8]| found(read[0] + read[1] <= own);
            let is_asked = || Condition::by_nodes(Self::read, |_: &Self, read| found(read[0] % 2 == 0));
            let lax = Fairness::default().with(neglected, Level::Nothing);
            let strong = Fairness::all(Level::Strong);
            properties.extend([
                Property::no_deadlock(&format!("stuck-{own}"), "").by_nodes(Self::read, is_there),
                Property::always_possible(&format!("possible-{own}"), "").by_nodes(Self::read, is_there),
                Property::eventually(&format!("reached-{own}"), "").by_nodes(Self::read, is_before),
                Property::leads_to(&format!("led-{own}"), "").by_nodes(Self::read, is_there).when(is_asked()),
                Property::eventually(&format!("lax-{own}"), "").by_nodes(Self::read, is_before).under(lax),
                Property::eventually_always(&format!("strong-{own}"), "").by_nodes(Self::read, is_there).under(strong),
            ]);
        }

        properties.extend([
            Property::sometimes("order", "").by_history(|_: &Self, history| found(history.values.first() == Some(&0))),
            Property::always_step("leaps", "")
                .by_nodes(Self::read, |_: &Self, before, after| found(after[1] == before[1] + 2)),
            Property::always("few", "").by_world(|_: &Self, world| found(world.in_flight.len() > 2)),
            // Its goal always holds, unless its code fails.
            Property::eventually("fragile", "").by_nodes(Self::read, |_, read| {
                (class(read) == 5).then(|| std::panic::resume_unwind(Box::new("the goal fails")))
            }),
        ]);
        properties
    }
}
