//! The random tables of the other oracles, in any untimed environment.
//!
//! The properties ask for each combination of what some nodes show, so any run that is lost turns a verdict.

use std::cell::RefCell;

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use quorate_core::model::{
    Assumption, Condition, Deviations, Environment, Facts, NetworkKind, NoDeviation, Node, Property, Protocol,
    ProtocolInfo, Reductions, Roster, Step, StoragePart, Symmetry, Time,
};
use stateright::actor::{Actor, Id};

use super::environments::{any_environment, calm};
use super::history::{Beginning, Fact, found};
use super::table::{Drawn, Member, drawn, reducible, talkative};
use super::twists::{self, Draw, Twistable, Twists};

const ASSUMPTION: &str = "first-not-one";

/// A random protocol, and what its properties see of each role: a number below 3 for each state.
#[derive(Clone, Debug)]
pub struct Probed {
    surroundings: Environment,
    twists: Twists,
    drawn: Drawn,
    shown: [[u8; 3]; 2],
}

impl Probed {
    fn generate(draw: &Draw) -> Self {
        let shown =
            prop::array::uniform2(prop_oneof![Just([0, 1, 2]), prop::array::uniform3(0..3_u8), Just([0, 0, 1])]);
        let tables = prop_oneof![if draw.twisted { reducible().boxed() } else { drawn().boxed() }, talkative().boxed()];
        let mut runner = TestRunner::new(Config { rng_seed: RngSeed::Fixed(draw.seed as u64), ..Config::default() });
        let (drawn, shown, surroundings) = (tables, shown, environment()).new_tree(&mut runner).unwrap().current();
        let twists = Twists::new(draw, drawn.roles.iter().map(|(_, count)| count).sum());
        Self { surroundings, twists, drawn, shown }
    }

    pub fn surroundings(&self) -> Environment {
        self.surroundings.clone()
    }

    /// The role of a node, and what it shows. One that is down shows 0.
    fn read(&self, node: &Node<'_, Member>) -> (usize, u8) {
        let role = usize::from(usize::from(node.id) >= self.drawn.roles[0].1);
        (role, node.state.map_or(0, |state| self.shown[role][usize::from(*state)]))
    }
}

/// The sum of what the members of each role show, modulo 3.
fn sums(read: &[(usize, u8)]) -> [u8; 2] {
    [0, 1].map(|role| read.iter().filter(|(of, _)| *of == role).map(|(_, shown)| shown).sum::<u8>() % 3)
}

impl Twistable for Probed {
    fn drawn(draw: &Draw) -> Self {
        thread_local! {
            /// A comparison builds one protocol many times, and drawing it takes longer than most searches.
            static LAST: RefCell<Option<((usize, bool), Probed)>> = const { RefCell::new(None) };
        }
        let key = (draw.seed, draw.twisted);
        LAST.with_borrow_mut(|last| {
            last.take_if(|(other, _)| *other != key);
            last.get_or_insert_with(|| (key, Self::generate(draw))).1.clone()
        })
    }

    fn twists(&self) -> Twists {
        self.twists
    }

    fn phase(&self, node: &Node<'_, Member>) -> (usize, Option<u8>) {
        (self.read(node).0, node.state.copied())
    }
}

impl Protocol for Probed {
    const CARD: ProtocolInfo = ProtocolInfo::new("tables", "tables");
    const GUARDS: &'static [&'static str] = twists::GUARDS;
    type Params = Draw;
    type Deviation = NoDeviation;
    type Actor = Member;
    type History = Beginning;
    const REDUCTIONS: Reductions = Reductions::SYMMETRY;

    fn new(draw: Draw, _: Deviations<NoDeviation>) -> Result<Self, String> {
        Ok(Self::drawn(&draw))
    }

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["b"]))
    }

    fn roster(&self) -> Roster<Member> {
        self.drawn.roster()
    }

    fn history(&self) -> Beginning {
        self.twists.history()
    }

    fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
        let mut values = Vec::new();
        self.drawn.observe(step, &mut values);
        facts.extend(values.into_iter().map(|value| if value == 0 { Fact::Value(0) } else { Fact::Noise }));
        self.twists.observe(step.node, [step.before.copied(), step.after.copied()], facts);
    }

    fn reads_fact(name: &str, fact: &Fact) -> bool {
        fact.is_read_by(name)
    }

    fn tick_clock(&self, id: Id, state: &mut u8) {
        self.drawn.tick_clock(id, state);
    }

    fn corrupt(&self, message: &<Member as Actor>::Msg) -> Vec<<Member as Actor>::Msg> {
        self.drawn.corrupt(message)
    }

    fn tear(&self, before: Option<&u8>, saved: &u8) -> Vec<u8> {
        self.drawn.tear(before, saved)
    }

    fn storage_parts(&self) -> Vec<StoragePart<u8>> {
        self.drawn.storage_parts()
    }

    fn properties() -> Vec<Property<Self>> {
        let mut properties = Vec::new();
        for [one, other] in (0..9).map(|both| [both / 3, both % 3]) {
            let state = Property::always(&format!("never-{one}-{other}"), "");
            properties.push(state.by_nodes(Self::read, move |_, read| found(sums(read) == [one, other])));
            let step = Property::always_step(&format!("never-{one}-to-{other}"), "");
            let is_it = move |before: [u8; 2], after: [u8; 2]| before != after && [before[0], after[1]] == [one, other];
            properties.push(step.by_nodes(Self::read, move |_, before, after| found(is_it(sums(before), sums(after)))));
        }
        properties
            .push(Property::sometimes("twice", "").by_history(|_: &Self, history| found(history.values.len() == 2)));
        properties.extend(twists::properties());
        properties
    }

    fn assumptions() -> Vec<Assumption<Self>> {
        let is_one = |_: &Self, node: &Node<'_, Member>| usize::from(node.id) == 0 && node.state == Some(&1);
        let own = Assumption::new(ASSUMPTION, "", Condition::by_nodes(is_one, |_, read| found(read[0])));
        twists::assumptions().into_iter().chain([own]).collect()
    }
}

/// Any untimed environment, often with a duplicating network, and sometimes without faults.
fn environment() -> impl Strategy<Value = Environment> {
    (any_environment(), 0..4, prop::bool::weighted(0.15)).prop_map(|(mut any, kind, assumes)| {
        any.pauses.longest = None;
        let mut environment = match kind {
            0 => calm(NetworkKind::Duplicating),
            1 => Environment { network: NetworkKind::Duplicating, time: Time::default(), ..any },
            _ => Environment { time: Time::default(), ..any },
        };
        environment.assume.extend(assumes.then(|| ASSUMPTION.to_owned()));
        environment
    })
}
