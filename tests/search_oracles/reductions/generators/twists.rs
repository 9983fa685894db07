//! Additions to a random protocol that make a reduction's work harder. They are called *twists*, and any generator can use them.
//!
//! | twist | what a reduction could get wrong |
//! |---|---|
//! | an assumption that blocks steps | it reorders a step past the one that blocks it |
//! | a history that names nodes | it renames the nodes, and not the history |
//! | a property about one member | it treats that member like the others |
//! | a crash, a pause or a partition | it leaves out a fault that matters |
//! | one [flaw](Flaw) in a symmetry that the protocol still declares | it trusts the declaration |
//!
//! For example, a protocol has a hub and the members 1 and 2. Its seed makes member 2 the *outlier*, with the flaw
//! `Handler`. In phase 1, a timeout then takes member 1 to phase 2, and member 2 to phase 3. A search that swaps the two
//! unchecked never sees phase 3. It proves the property that forbids that state, and the full search contradicts it.

use quorate_core::model::{Assumption, Budget, Condition, Environment, Facts, NoOpDelivery, Node, Property, Protocol};
use stateright::actor::Id;

use super::dice::Dice;
use super::history::{Beginning, Fact, found};

/// A *probe* is an invariant that forbids one class of states, so its verdict says whether a search has reached that class.
const PROBE_COUNT: u64 = 8;
const CLASS_COUNT: u64 = 2 * PROBE_COUNT;
/// Without twists, an assumption sees whether a node has this phase or a higher one.
const GUARDED_PHASE: u8 = 6;
/// Stands for the phase of a node that is down.
const DOWN: u64 = 9;
/// The names of the [`assumptions`]. The last two read the history.
pub const GUARDS: &[&str] = &["some-readings", "first-waits", "named-differ", "named-rests"];

/// These keep the dice of this file apart from those of the generators.
const SETUP_DICE: u64 = 100;
const TOPIC_DICE: u64 = 101;

/// What a random number decides. Each topic has its own dice, so a new twist changes only the protocols that get it.
///
/// The numbers are arbitrary. Changing one changes the protocols that `WITNESSES` names.
#[derive(Clone, Copy)]
enum Topic {
    FlawedCall = 1,
    RecordedStep = 2,
    Environment = 3,
    StateHash = 4,
    Reading = 5,
    AsksForSecond = 6,
    AsksForOutlier = 7,
    MixedAssumption = 20,
    EndlessDelays = 21,
}

/// What reads a node. Each sees other steps.
#[derive(Clone, Copy)]
enum Reader {
    Property,
    Assumption,
    FlawedAssumption,
}

/// Variants of [`Twists::hash`].
const ASSUMPTION_HASH: u8 = 1;
const PROBE_HASH: u8 = 2;

quorate_core::params! {
    /// Which protocol of a generator.
    pub struct Draw {
        /// The seed, or the index of a written protocol.
        pub seed: usize = 0, in 0..=usize::MAX;
        /// Whether it has twists.
        pub twisted: bool = false;
        /// Whether it is a written one.
        pub written: bool = false;
    }
}

/// A generator. If it declares symmetry, its last two nodes are usually interchangeable.
pub trait Twistable: Protocol<Params = Draw, History = Beginning> {
    fn drawn(draw: &Draw) -> Self;

    fn twists(&self) -> Twists;

    /// A number for the role of a node, and its phase unless it is down. A node starts in phase 0.
    fn phase(&self, node: &Node<'_, Self::Actor>) -> (usize, Option<u8>);
}

/// The one place that treats the outlier differently from the other members.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Flaw {
    /// It handles some events differently.
    Handler,
    /// Others handle some of its messages differently.
    Sender,
    /// Other steps of it are recorded.
    Observer,
    /// The history never records it as the second node.
    Record,
    /// The history starts with its name.
    InitialHistory,
    /// The assumption reads something else of it.
    Guard,
}

/// The twists of one protocol. The default has none.
#[derive(Clone, Copy, Debug, Default)]
pub struct Twists {
    is_on: bool,
    seed: u64,
    /// Whether the history records which nodes take steps.
    names_nodes: bool,
    /// The node that the flaw and some properties single out. It is one of the last two.
    outlier: usize,
    flaw: Option<Flaw>,
}

impl Twists {
    pub fn new(draw: &Draw, node_count: usize) -> Self {
        use Flaw::*;
        if !draw.twisted {
            return Self::default();
        }
        let seed = draw.seed as u64;
        let mut dice = Dice::of(&[seed, SETUP_DICE]);
        let flaws = [Handler, Handler, Sender, Sender, Observer, Record, InitialHistory, Guard];
        let flaw = dice.percent(40).then(|| dice.pick(&flaws));
        let names_nodes = dice.percent(40) || matches!(flaw, Some(Observer | Record | InitialHistory));
        let outlier = node_count.saturating_sub(dice.pick(&[1, 2]));
        Self { is_on: true, seed, names_nodes, outlier, flaw }
    }

    pub fn is_on(self) -> bool {
        self.is_on
    }

    fn dice(self, topic: Topic, key: &[u64]) -> Dice {
        Dice::of(&[&[self.seed, TOPIC_DICE, topic as u64], key].concat())
    }

    fn has_flaw_at(self, flaw: Flaw, id: Id) -> bool {
        self.flaw == Some(flaw) && usize::from(id) == self.outlier
    }

    /// Whether this call of a handler must differ from the same call with other members.
    pub fn is_flawed_call(self, id: Id, sender: Option<Id>, phase: u8, event: u64) -> bool {
        let involves_outlier =
            self.has_flaw_at(Flaw::Handler, id) || sender.is_some_and(|sender| self.has_flaw_at(Flaw::Sender, sender));
        // A flaw in the first phase would be too easy to find.
        involves_outlier && phase > 0 && self.dice(Topic::FlawedCall, &[phase.into(), event]).percent(35)
    }

    /// The initial history.
    pub fn history(self) -> Beginning {
        Beginning {
            nodes: Vec::from_iter((self.flaw == Some(Flaw::InitialHistory)).then(|| self.outlier.into())),
            never_second: (self.flaw == Some(Flaw::Record)).then_some(self.outlier),
            ..Beginning::default()
        }
    }

    /// Records the node of some changes of phase, and of some crashes. `phases` are those before and after the step.
    pub fn observe(self, id: Id, phases: [Option<u8>; 2], facts: &mut Facts<Fact>) {
        let [Some(before), after] = phases else { return };
        if !self.names_nodes || after == Some(before) {
            return;
        }
        let step = [before.into(), after.map_or(DOWN, u64::from), self.has_flaw_at(Flaw::Observer, id).into()];
        if self.dice(Topic::RecordedStep, &step).percent(if after.is_some() { 50 } else { 10 }) {
            facts.push(Fact::Node(id));
        }
    }

    /// Adds at most one assumption and one kind of fault.
    pub fn environment(self, mut environment: Environment) -> Environment {
        if !self.is_on {
            return environment;
        }
        let mut dice = self.dice(Topic::Environment, &[]);
        let assumes = dice.percent(55) || self.flaw == Some(Flaw::Guard);
        let mut assumption = dice.pick(&GUARDS[..if self.names_nodes { 3 } else { 2 }]);
        if self.names_nodes && self.dice(Topic::MixedAssumption, &[]).percent(20) {
            assumption = "named-rests";
        }
        environment.assume.extend(assumes.then(|| assumption.to_owned()));
        match dice.below(10) {
            0 | 1 => environment.crashes.total = Budget::AtMost(dice.pick(&[1, 1, 2])),
            2 => environment.pauses.total = Budget::AtMost(1),
            3 => environment.partitions.total = Budget::AtMost(1),
            _ => {}
        }
        if self.dice(Topic::EndlessDelays, &[]).percent(30) {
            environment.pauses.resume &= !environment.pauses.total.allows_any();
            environment.partitions.heal &= !environment.partitions.total.allows_any();
        }
        environment.no_op = dice.pick(&[NoOpDelivery::Wait, NoOpDelivery::Consume]);
        environment
    }

    /// One of several hashes of a state. It is a sum over the nodes, so swapping two members does not change it.
    fn hash(self, variant: u8, readings: &[Reading]) -> u64 {
        let of_node =
            |it: &Reading| self.dice(Topic::StateHash, &[variant.into(), it.role as u64, it.value.into()]).next();
        Dice::of(&[readings.iter().map(of_node).fold(0, u64::wrapping_add)]).next()
    }
}

/// What a condition reads of a node.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Reading {
    role: usize,
    /// 0 at the start, and then 0, 1 or 2, depending on the phase. So many steps and crashes leave it as it is.
    value: u8,
}

fn read<P: Twistable>(protocol: &P, node: &Node<'_, P::Actor>, reader: Reader) -> Reading {
    let (role, phase) = protocol.phase(node);
    let mut dice = protocol.twists().dice(Topic::Reading, &[reader as u64, role as u64, phase.map_or(DOWN, u64::from)]);
    Reading { role, value: if phase == Some(0) { 0 } else { dice.pick(&[0, 0, 1, 2]) } }
}

fn for_property<P: Twistable>(protocol: &P, node: &Node<'_, P::Actor>) -> Reading {
    read(protocol, node, Reader::Property)
}

fn for_assumption<P: Twistable>(protocol: &P, node: &Node<'_, P::Actor>) -> Reading {
    if !protocol.twists().is_on {
        let (role, phase) = protocol.phase(node);
        return Reading { role, value: u8::from(phase >= Some(GUARDED_PHASE)) };
    }
    let is_flawed = protocol.twists().has_flaw_at(Flaw::Guard, node.id);
    read(protocol, node, if is_flawed { Reader::FlawedAssumption } else { Reader::Assumption })
}

fn names_one_node_twice(history: &Beginning) -> bool {
    matches!(history.nodes[..], [first, second] if first == second)
}

fn first_named<P>(_: &P, history: &Beginning) -> Option<Id> {
    history.nodes.first().copied()
}

fn value_of(readings: &[Reading], node: Option<Id>) -> Option<u8> {
    node.map(|node| readings[usize::from(node)].value)
}

/// The assumptions that [`GUARDS`] names. Each condition describes the states that are ruled out.
pub fn assumptions<P: Twistable>() -> Vec<Assumption<P>> {
    let has_moved = |readings: &[Reading]| readings.iter().any(|it| it.value > 0);
    let ruled_out = [
        // About a third of the states, but never the initial one.
        Condition::by_nodes(for_assumption, move |it: &P, readings| {
            found(has_moved(readings) && it.twists().hash(ASSUMPTION_HASH, readings) % 100 < 35)
        }),
        // As in "a lease expires only while no client works".
        Condition::by_nodes(for_assumption, move |_: &P, readings| {
            found(has_moved(&readings[..1]) && has_moved(&readings[1..]))
        }),
        Condition::by_history(|_: &P, history| found(names_one_node_twice(history))),
        Condition::by_nodes_and_history(for_assumption, first_named, |_: &P, readings, named| {
            found(value_of(readings, *named) == Some(1))
        }),
    ];
    GUARDS.iter().zip(ruled_out).map(|(name, condition)| Assumption::new(name, "", condition)).collect()
}

/// The word before a hyphen names a group, which is chosen and searched together.
pub fn properties<P: Twistable>() -> Vec<Property<P>> {
    let is_outlier_alone = |it: &P, readings: &[Reading]| {
        let own = readings[it.twists().outlier];
        found(own.value > 0 && readings.iter().filter(|other| **other == own).count() == 1)
    };
    let mut properties = vec![
        Property::always("named-twice", "").by_history(|_: &P, history| found(names_one_node_twice(history))),
        Property::sometimes("named-two", "")
            .by_history(|_: &P, history| found(history.nodes.len() == 2 && !names_one_node_twice(history))),
        Property::eventually("named-any", "").by_history(|_: &P, history| found(history.nodes.is_empty())),
        // These are about the outlier, so they are not symmetric.
        Property::always("second-named", "")
            .by_history(|it: &P, history| found(history.nodes.get(1) == Some(&it.twists().outlier.into()))),
        Property::always("member-alone", "").by_nodes(for_property, is_outlier_alone),
        Property::eventually("member-moves", "")
            .by_nodes(for_property, |it: &P, readings| found(readings[it.twists().outlier].value == 0)),
    ];
    for class in 0..PROBE_COUNT {
        let is_there =
            move |it: &P, readings: &[Reading]| found(it.twists().hash(PROBE_HASH, readings) % CLASS_COUNT == class);
        properties.push(Property::always(&format!("probe-{class}"), "").by_nodes(for_property, is_there));
    }
    // For these probes, the class also depends on the node that the history names first.
    for class in 0..PROBE_COUNT {
        let is_there = move |it: &P, readings: &[Reading], named: &Option<Id>| {
            found(it.twists().hash(value_of(readings, *named)?, readings) % CLASS_COUNT == class)
        };
        let probe = Property::always(&format!("both-named-{class}"), "");
        properties.push(probe.by_nodes_and_history(for_property, first_named, is_there));
    }
    for goal in [Property::no_deadlock("named-rests", ""), Property::leads_to("named-moves", "")] {
        properties.push(goal.by_nodes_and_history(for_property, first_named, |_, readings, named| {
            found(value_of(readings, *named) == Some(0))
        }));
    }
    properties
}

/// The generator's own properties, and some groups of those above.
pub fn chosen_properties<P: Twistable>(protocol: &P) -> Vec<String> {
    let twists = protocol.twists();
    let is_chosen = |name: &String| match name.split('-').next() {
        Some("named" | "both") => twists.names_nodes,
        Some("second") => twists.names_nodes && twists.dice(Topic::AsksForSecond, &[]).percent(30),
        Some("member") => twists.is_on && twists.dice(Topic::AsksForOutlier, &[]).percent(30),
        Some("probe") => twists.is_on,
        _ => true,
    };
    P::properties().into_iter().map(|property| property.card.name).filter(is_chosen).collect()
}
