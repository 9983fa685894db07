//! What any generator can add to its protocols: guards, a history that names nodes, properties about one member, further
//! faults, and one small flaw in a symmetry that the protocol still declares.
//!
//! Each twist has its own dice, so a new one changes only the protocols that get it.

use quorate::Id;
use quorate::model::{Assumption, Budget, Condition, Environment, Facts, NoOpDelivery, Node, Property, Protocol};

use super::dice::Dice;
use super::history::{Beginning, Fact, found};

/// The combinations of readings are divided into twice this many classes. Half of them have an invariant.
const PROBE_COUNT: u64 = 8;
/// Without twists, a guard sees whether a node has this phase or a higher one.
const GUARDED_PHASE: u8 = 6;
pub const GUARDS: &[&str] = &["some-readings", "first-waits", "named-differ", "named-rests"];

quorate::params! {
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

/// The one place that treats the odd member differently.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Flaw {
    Handler,
    Sender,
    Observer,
    Record,
    InitialHistory,
    Guard,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct Twists {
    is_on: bool,
    seed: u64,
    names_nodes: bool,
    /// One of the last two nodes.
    odd: usize,
    flaw: Option<Flaw>,
}

impl Twists {
    pub fn new(draw: &Draw, node_count: usize) -> Self {
        use Flaw::*;
        if !draw.twisted {
            return Self::default();
        }
        let seed = draw.seed as u64;
        let mut dice = Dice::of(&[seed, 100]);
        let flaws = [Handler, Handler, Sender, Sender, Observer, Record, InitialHistory, Guard];
        let flaw = dice.percent(40).then(|| dice.pick(&flaws));
        let names_nodes = dice.percent(40) || matches!(flaw, Some(Observer | Record | InitialHistory));
        Self { is_on: true, seed, names_nodes, odd: node_count.saturating_sub(dice.pick(&[1, 2])), flaw }
    }

    pub fn is_on(self) -> bool {
        self.is_on
    }

    fn dice(self, key: &[u64]) -> Dice {
        Dice::of(&[&[self.seed, 101], key].concat())
    }

    fn hits(self, flaw: Flaw, id: Id) -> bool {
        self.flaw == Some(flaw) && usize::from(id) == self.odd
    }

    /// Whether a handler differs from its images for this event.
    pub fn skews(self, id: Id, sender: Option<Id>, phase: u8, event: u64) -> bool {
        let is_odd = self.hits(Flaw::Handler, id) || sender.is_some_and(|sender| self.hits(Flaw::Sender, sender));
        is_odd && phase > 0 && self.dice(&[1, phase.into(), event]).percent(35)
    }

    pub fn history(self) -> Beginning {
        Beginning {
            nodes: Vec::from_iter((self.flaw == Some(Flaw::InitialHistory)).then(|| self.odd.into())),
            never_second: (self.flaw == Some(Flaw::Record)).then_some(self.odd),
            ..Beginning::default()
        }
    }

    /// Records the node of some changes of phase, and of some crashes.
    pub fn observe(self, id: Id, phases: [Option<u8>; 2], facts: &mut Facts<Fact>) {
        let ([Some(before), after], true) = (phases, self.names_nodes) else { return };
        let mut dice = self.dice(&[2, before.into(), after.map_or(9, u64::from), self.hits(Flaw::Observer, id).into()]);
        let is_fact = after != Some(before) && dice.percent(if after.is_some() { 50 } else { 10 });
        facts.extend(is_fact.then_some(Fact::Node(id)));
    }

    pub fn environment(self, mut environment: Environment) -> Environment {
        if !self.is_on {
            return environment;
        }
        let mut dice = self.dice(&[3]);
        let is_guarded = dice.percent(55) || self.flaw == Some(Flaw::Guard);
        let guard = dice.pick(&GUARDS[..if self.names_nodes { 3 } else { 2 }]);
        let guard = if self.names_nodes && self.dice(&[20]).percent(20) { GUARDS[3] } else { guard };
        environment.assume.extend(is_guarded.then(|| guard.to_owned()));
        match dice.below(10) {
            0 | 1 => environment.crashes.total = Budget::AtMost(dice.pick(&[1, 1, 2])),
            2 => environment.pauses.total = Budget::AtMost(1),
            3 => environment.partitions.total = Budget::AtMost(1),
            _ => {}
        }
        if self.dice(&[21]).percent(30) {
            environment.pauses.resume &= !environment.pauses.total.allows_any();
            environment.partitions.heal &= !environment.partitions.total.allows_any();
        }
        environment.no_op = dice.pick(&[NoOpDelivery::Wait, NoOpDelivery::Consume]);
        environment
    }

    /// A number that depends on what each role shows.
    fn digest(self, salt: u64, read: &[Reading]) -> u64 {
        let of_node = |(role, shown): &Reading| self.dice(&[4, salt, *role as u64, (*shown).into()]).next();
        Dice::of(&[read.iter().map(of_node).fold(0, u64::wrapping_add)]).next()
    }
}

/// The role of a node, and a number below 3. Many steps leave it as it is, and so do many crashes.
type Reading = (usize, u8);

fn reading<P: Twistable>(protocol: &P, node: &Node<'_, P::Actor>, salt: u64) -> Reading {
    let (role, phase) = protocol.phase(node);
    let mut dice = protocol.twists().dice(&[5, salt, role as u64, phase.map_or(9, u64::from)]);
    (role, if phase == Some(0) { 0 } else { dice.pick(&[0, 0, 1, 2]) })
}

fn shown<P: Twistable>(protocol: &P, node: &Node<'_, P::Actor>) -> Reading {
    reading(protocol, node, 0)
}

/// Guards see other steps than properties do.
fn guarded<P: Twistable>(protocol: &P, node: &Node<'_, P::Actor>) -> Reading {
    if !protocol.twists().is_on {
        let (role, phase) = protocol.phase(node);
        return (role, u8::from(phase >= Some(GUARDED_PHASE)));
    }
    reading(protocol, node, 1 + u64::from(protocol.twists().hits(Flaw::Guard, node.id)))
}

fn repeats(history: &Beginning) -> bool {
    matches!(history.nodes[..], [first, second] if first == second)
}

fn first_named<P>(_: &P, history: &Beginning) -> Option<Id> {
    history.nodes.first().copied()
}

fn shown_by(read: &[Reading], node: Option<Id>) -> Option<u8> {
    node.map(|node| read[usize::from(node)].1)
}

pub fn assumptions<P: Twistable>() -> Vec<Assumption<P>> {
    let has_moved = |read: &[Reading]| read.iter().any(|(_, shown)| *shown > 0);
    let broken = [
        Condition::by_nodes(guarded, move |it: &P, read| {
            found(has_moved(read) && it.twists().digest(1, read) % 100 < 35)
        }),
        // As in "a lease expires only while no client works".
        Condition::by_nodes(guarded, move |_: &P, read| found(has_moved(&read[..1]) && has_moved(&read[1..]))),
        Condition::by_history(|_: &P, history| found(repeats(history))),
        Condition::by_nodes_and_history(guarded, first_named, |_: &P, read, named| {
            found(shown_by(read, *named) == Some(1))
        }),
    ];
    GUARDS.iter().zip(broken).map(|(name, broken)| Assumption::new(name, "", broken)).collect()
}

/// The word before a hyphen names a group, which is chosen and searched together.
pub fn properties<P: Twistable>() -> Vec<Property<P>> {
    let is_odd_alone = |it: &P, read: &[Reading]| {
        let (role, shown) = read[it.twists().odd];
        shown > 0 && read.iter().filter(|other| **other == (role, shown)).count() == 1
    };
    let mut properties = vec![
        Property::always("named-twice", "").by_history(|_: &P, history| found(repeats(history))),
        Property::sometimes("named-two", "")
            .by_history(|_: &P, history| found(history.nodes.len() == 2 && !repeats(history))),
        Property::eventually("named-any", "").by_history(|_: &P, history| found(history.nodes.is_empty())),
        // These tell the odd member from the others.
        Property::always("second-named", "")
            .by_history(|it: &P, history| found(history.nodes.get(1) == Some(&it.twists().odd.into()))),
        Property::always("member-alone", "").by_nodes(shown, move |it, read| found(is_odd_alone(it, read))),
        Property::eventually("member-moves", "").by_nodes(shown, |it: &P, read| found(read[it.twists().odd].1 == 0)),
    ];
    for class in 0..PROBE_COUNT {
        let is_there = move |it: &P, read: &[Reading]| found(it.twists().digest(2, read) % (2 * PROBE_COUNT) == class);
        properties.push(Property::always(&format!("probe-{class}"), "").by_nodes(shown, is_there));
    }
    // These read the nodes and the history.
    for class in 0..PROBE_COUNT {
        let is_there = move |it: &P, read: &[Reading], named: &Option<Id>| {
            found(
                shown_by(read, *named)
                    .is_some_and(|shown| it.twists().digest(shown.into(), read) % (2 * PROBE_COUNT) == class),
            )
        };
        properties.push(Property::always(&format!("both-named-{class}"), "").by_nodes_and_history(
            shown,
            first_named,
            is_there,
        ));
    }
    for goal in [Property::no_deadlock("named-rests", ""), Property::leads_to("named-moves", "")] {
        properties.push(
            goal.by_nodes_and_history(shown, first_named, |_, read, named| found(shown_by(read, *named) == Some(0))),
        );
    }
    properties
}

/// The generator's own properties, and some groups of those above.
pub fn chosen_properties<P: Twistable>(protocol: &P) -> Vec<String> {
    let twists = protocol.twists();
    let is_chosen = |name: &String| match name.split('-').next() {
        Some("named" | "both") => twists.names_nodes,
        Some("second") => twists.names_nodes && twists.dice(&[6]).percent(30),
        Some("member") => twists.is_on && twists.dice(&[7]).percent(30),
        Some("probe") => twists.is_on,
        _ => true,
    };
    P::properties().into_iter().map(|property| property.card.name).filter(is_chosen).collect()
}
