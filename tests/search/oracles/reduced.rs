//! The reduced search and bursts against the full search, on random protocols.
//!
//! The properties ask for each combination of what some nodes show, so any run that is lost turns a verdict. Where
//! the network duplicates, the reduced search must also decide every property.
//!
//! `PROPTEST_CASES=20000` compares more protocols, and `PROPTEST_RNG_SEED` others.

use std::borrow::Cow;
use std::cell::Cell;
use std::time::Duration;

use proptest::prelude::*;
use proptest::test_runner::{Config, TestCaseResult, TestRunner};
use quorate::auto::Searches;
use quorate::cluster::{AssumptionCard, Cluster, Entry, Instance, Roles, entry};
use quorate::engine::{Ended, Exploration, Limits, Method, Settings, Silent, Verdict, explore};
use quorate::model::{
    Assumption, Condition, DeviationCard, Deviations, Environment, Facts, NetworkKind, NoDeviation, Node, Parameter,
    Property, Protocol, ProtocolInfo, Reductions, Roster, Step, StoragePart, Symmetry, Time,
};
use quorate::system::{Evidence, Explain, ObservableCard, PropertyCard};
use quorate::trace::{Replay, Trace, replay};
use quorate::{Actor, Id, Out};

use super::actors::table::{Drawn, Member, Tally, drawn, talkative};
use super::agreement::everything;
use super::environments::{any_environment, calm};
use crate::peers::plain::NoParams;

const STATES_MAX: u64 = 20_000;
const ASSUMPTION: &str = "first-not-one";

/// A random protocol, and what its properties see of each role: a number below 3 for each state.
#[derive(Clone, Debug)]
struct Probed {
    drawn: Drawn,
    shown: [[u8; 3]; 2],
}

impl Probed {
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

fn found(is_found: bool) -> Option<Evidence> {
    is_found.then(|| Evidence::new("it is so"))
}

impl Protocol for Probed {
    crate::plain_protocol!("probed");
    type Actor = Member;
    type History = Tally;
    const REDUCTIONS: Reductions = Reductions::SYMMETRY;

    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["b"]))
    }

    fn roster(&self) -> Roster<Member> {
        self.drawn.roster()
    }

    fn history(&self) -> Tally {
        self.drawn.history()
    }

    fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<u8>) {
        self.drawn.observe(step, facts);
    }

    fn reads_fact(_: &str, fact: &u8) -> bool {
        *fact == 0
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
            .push(Property::sometimes("twice", "").by_history(|_: &Self, tally: &Tally| found(tally.has_seen_twice())));
        properties
    }

    fn assumptions() -> Vec<Assumption<Self>> {
        let is_one = |_: &Self, node: &Node<'_, Member>| usize::from(node.id) == 0 && node.state == Some(&1);
        vec![Assumption::new(ASSUMPTION, "", Condition::by_nodes(is_one, |_, read| found(read[0])))]
    }
}

impl Entry for Probed {
    fn card(&self) -> ProtocolInfo {
        Self::CARD
    }

    fn parameters(&self) -> Vec<Parameter> {
        Vec::new()
    }

    fn deviations(&self) -> &'static [DeviationCard] {
        &[]
    }

    fn properties(&self) -> Vec<PropertyCard> {
        <Self as Protocol>::properties().into_iter().map(|property| property.card).collect()
    }

    fn assumptions(&self) -> Vec<AssumptionCard> {
        vec![AssumptionCard { name: ASSUMPTION, about: "" }]
    }

    fn observables(&self) -> Vec<ObservableCard> {
        Vec::new()
    }

    fn shape(&self, _: &Instance) -> Result<(NetworkKind, Roles), String> {
        Ok((NetworkKind::Unordered, Vec::new()))
    }

    fn build_reduced(&self, instance: &Instance, reductions: Reductions) -> Result<Box<dyn Explain>, String> {
        Ok(Box::new(Cluster::reduced(self.clone(), &instance.environment, reductions)?))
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

/// How many verdicts were compared.
#[derive(Debug, Default)]
struct Counts {
    proved: Cell<u32>,
    replayed: Cell<u32>,
    left_open: Cell<u32>,
    symmetric: Cell<u32>,
}

fn count(cell: &Cell<u32>) {
    cell.set(cell.get() + 1);
}

fn compare(
    probed: &Probed,
    instance: &Instance,
    full: &Exploration,
    (method, reductions): (Method, Reductions),
    counts: &Counts,
) -> TestCaseResult {
    let Ok(system) = probed.build_reduced(instance, reductions) else { return Ok(()) };
    let limits = Limits { states: Some(if method == Method::Walks { 1 } else { STATES_MAX }), ..Limits::default() };
    let searches = Searches::new(probed, instance).by(method).with(reductions);
    let searched =
        searches.explore(&*system, &Settings { limits, ..everything(1) }, &Silent).unwrap().into_exploration();
    let environment = &instance.environment;
    let is_exact = environment.keeps_delivered()
        && environment.crashes.in_flight == Default::default()
        && searched.ended == Ended::Complete;
    for (ix, card) in system.properties().iter().enumerate() {
        let (verdict, expected) = (searched.verdict(ix, card.kind), full.verdict(ix, card.kind));
        let case = format!("{} by {method:?} with {reductions:?}", card.name);
        match verdict {
            Verdict::Undecided(_) => {
                prop_assert!(!is_exact || reductions.symmetry, "{case} is undecided");
                count(&counts.left_open);
            }
            _ if !matches!(expected, Verdict::Undecided(_)) && verdict != expected => {
                prop_assert_eq!(verdict, expected, "{}", case);
            }
            Verdict::Holds | Verdict::Unreachable => {
                count(if reductions.symmetry { &counts.symmetric } else { &counts.proved });
            }
            Verdict::Violated | Verdict::Reachable => {
                let path = searched.findings[ix].as_ref().unwrap().path.as_ref().unwrap();
                let trace = Trace::of(&*searched.deciding(ix).unwrap().system, path, instance, ix);
                let replayed = replay(&*probed.build(instance).unwrap(), &trace, ix);
                prop_assert!(matches!(replayed, Replay::Confirmed { .. }), "{case}: {replayed}");
                count(&counts.replayed);
            }
        }
    }
    Ok(())
}

#[test]
fn the_reduced_search_and_walks_agree_with_the_full_search() {
    let (counts, config) = (Counts::default(), Config { max_global_rejects: u32::MAX, ..super::sampled(256) });
    let floor = config.cases / 3;
    let shown = prop::array::uniform2(prop_oneof![Just([0, 1, 2]), prop::array::uniform3(0..3_u8), Just([0, 0, 1])]);
    let cases = (prop_oneof![drawn().boxed(), talkative().boxed()], shown, environment(), 0..8);
    let compared = TestRunner::new(config).run(&cases, |(drawn, shown, environment, lot)| {
        let (probed, (protocol, params, deviations)) = (Probed { drawn, shown }, Default::default());
        let instance = Instance { protocol, params, deviations, environment };
        let system = probed.build(&instance).map_err(TestCaseError::reject)?;
        let limits = Limits { states: Some(STATES_MAX), depth: Some(100), ..Limits::default() };
        let full = explore(&*system, &Settings { limits, ..everything(1) }, &Silent);
        prop_assume!(full.statistics.distinct > 8);
        compare(&probed, &instance, &full, (Method::Reduced, Reductions::NONE), &counts)?;
        compare(&probed, &instance, &full, (Method::Reduced, Reductions::SYMMETRY), &counts)?;
        if lot == 0 { compare(&probed, &instance, &full, (Method::Walks, Reductions::NONE), &counts) } else { Ok(()) }
    });
    compared.unwrap();
    println!("{counts:?}");
    let Counts { proved, replayed, left_open, symmetric } = counts;
    assert!([proved, replayed, left_open, symmetric].iter().all(|count| count.get() > floor));
}

/// Counts by its timer, and at each hundred needs another of the messages that it has sent itself at the start.
#[derive(Clone, Debug)]
struct Stairs;

const FLOORS: u16 = 8;

impl Actor for Stairs {
    type Msg = u16;
    type Timer = ();
    type State = u16;
    type Storage = ();
    type Random = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> u16 {
        (0..FLOORS).for_each(|floor| out.send(id, floor));
        0
    }

    fn on_msg(&self, id: Id, height: &mut Cow<'_, u16>, _: Id, floor: u16, out: &mut Out<Self>) {
        if **height == floor * 100 {
            self.on_timeout(id, height, &(), out);
        }
    }

    fn on_timeout(&self, _: Id, height: &mut Cow<'_, u16>, (): &(), out: &mut Out<Self>) {
        *height.to_mut() += 1;
        if !height.is_multiple_of(100) {
            out.set_timer((), Duration::ZERO..Duration::ZERO);
        }
    }
}

impl Protocol for Stairs {
    const CARD: ProtocolInfo = ProtocolInfo { name: "stairs", ..Probed::CARD };
    type Params = NoParams;
    type Deviation = NoDeviation;
    type Actor = Self;
    type History = ();

    fn new(_: NoParams, _: Deviations<NoDeviation>) -> Result<Self, String> {
        Ok(Self)
    }

    fn roster(&self) -> Roster<Self> {
        Roster::new().role("climber", [Self])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        let is_on_top = |_: &Self, node: &Node<'_, Self>| node.state == Some(&(FLOORS * 100));
        vec![Property::always("never-on-top", "").by_nodes(is_on_top, |_, read| found(read[0]))]
    }
}

/// Walks learn the whole graph of a random protocol. Here each round takes one more message for dead than it is.
#[test]
fn rounds_repeat_until_their_classes_were_right() {
    let (entry, (protocol, params, deviations)) = (entry::<Stairs>(), Default::default());
    let instance = Instance { protocol, params, deviations, environment: calm(NetworkKind::Unordered) };
    let (searches, system) = (Searches::new(entry, &instance).by(Method::Reduced), entry.build(&instance).unwrap());
    let searched = searches.explore(&*system, &everything(1), &Silent).unwrap().into_exploration();
    assert_eq!(searched.findings[0].as_ref().map(|finding| finding.depth), Some(u32::from(FLOORS) * 100));
}
