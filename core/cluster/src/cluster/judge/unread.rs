//! May a proof leave out facts? A test on made-up histories.
//!
//! A proof first records only the facts that [`reads_fact`](crate::model::Protocol::reads_fact) names for its
//! conditions. That is wrong if a condition depends on another fact, or if recording one panics.
//! So both are tried on random sequences of the facts that the proof has seen. Real runs would not do: nearly all of
//! them satisfy an invariant with and without a fact.
//!
//! A sequence that no run has may refute a correct declaration. That costs time, and changes no verdict.
//! A wrong declaration may pass all sequences, so such a proof counts only if the check accepts this test by name.
//!
//! For example, "at most one holder" is declared to read `Acquired`, and not `Released`. The sequence `Acquired(a),
//! Released(a), Acquired(b)` satisfies it, and violates it without the second fact. So it is *misdeclared*, and the
//! next proof records all facts. A made-up history is a [`Draft`], which enters no table of the search.

use std::sync::atomic::{AtomicBool, Ordering};

use indexmap::IndexMap;
use quorate_system::rng::WalkRng;
use quorate_system::running::{Handler, attempt, quietly};
use quorate_system::store::Interner;
use quorate_system::system::{PropertySet, ShowsIn, Value};

use super::conditions::Conditions;
use crate::behaviour::{Draft, Drafts, Kind};
use crate::cluster::nodes::NodeGraphs;

const SEQUENCES: u64 = 200;
const DRAWS_PER_SEQUENCE: usize = 40;
/// How often most sequences have one fact. Few copies leave room for many different facts.
const FEW_COPIES: usize = 2;
/// Further sequences may repeat a fact in every draw, for a condition that counts: "at most three holders".
const REPEATING_SEQUENCES: u64 = 50;

/// What the tests have refuted so far.
#[derive(Default)]
pub(crate) struct UnreadFacts {
    can_panic: AtomicBool,
    /// Whether the declaration is no longer used, although no test has refuted it.
    is_ignored: AtomicBool,
    /// The properties and assumptions that depend on a fact which they are said to ignore.
    misdeclared: Interner<String>,
}

impl UnreadFacts {
    /// Whether recording a fact has panicked. The built-in property then reads all facts.
    pub(crate) fn can_panic(&self) -> bool {
        self.can_panic.load(Ordering::Relaxed)
    }

    /// Lets each later proof record all facts.
    pub(crate) fn ignore_declaration(&self) {
        self.is_ignored.store(true, Ordering::Relaxed);
    }

    /// Whether these properties and assumptions need all facts, whatever the protocol declares.
    pub(crate) fn are_needed_by(&self, readers: &[&str]) -> bool {
        self.can_panic()
            || self.is_ignored.load(Ordering::Relaxed)
            || (0..self.misdeclared.len() as u32).any(|ix| readers.contains(&self.misdeclared.get(ix).as_str()))
    }

    /// Tests the declarations of `properties` and of the assumptions. Returns `false` if it has refuted one that was
    /// trusted so far. The proof must then be repeated.
    pub(crate) fn test(&self, graphs: &NodeGraphs, conditions: &Conditions, properties: PropertySet) -> bool {
        // After a known panic all facts are recorded, so nothing rests on a declaration.
        let Some(trial) = Trial::new(graphs).filter(|_| !self.can_panic()) else { return true };

        let has_built_in = properties.iter().any(|ix| !conditions.is_of_protocol(ix));
        // A history that has failed records nothing more, and the lack of a fact may be why it has.
        if graphs.has_failed_history() || (has_built_in && quietly(|| trial.panics())) {
            self.can_panic.store(true, Ordering::Relaxed);
            return false;
        }

        let known_count = self.misdeclared.len();
        for reader in readers(conditions, properties) {
            let is_declared = conditions.reads(reader.ix).has_history() && !self.are_needed_by(&[reader.name]);
            if is_declared && quietly(|| trial.refutes(reader)) {
                self.misdeclared.intern(reader.name.to_owned());
            }
        }
        self.misdeclared.len() == known_count
    }
}

/// A condition, with the name of its property or assumption.
#[derive(Clone, Copy)]
struct Reader<'a> {
    ix: usize,
    name: &'a str,
    /// Whether nothing matters after its first finding.
    ends_runs: bool,
}

/// The conditions and triggers of `properties`, and then the conditions of the assumptions.
fn readers(conditions: &Conditions, properties: PropertySet) -> Vec<Reader<'_>> {
    let mut readers = Vec::new();
    for property_ix in properties.iter() {
        // A goal that is missing, or work that remains, can still be followed by anything.
        let card = &conditions.cards[property_ix];
        let ends_runs = matches!(card.kind.shows_in(), ShowsIn::State | ShowsIn::Step);
        let own = conditions.of_property(property_ix).into_iter().flatten();
        readers.extend(own.map(|ix| Reader { ix, name: &card.name, ends_runs }));
    }

    let assumed = conditions.assumed_ix.clone().zip(&conditions.assumed);
    readers.extend(assumed.map(|(ix, name)| Reader { ix, name, ends_runs: true }));
    readers
}

/// Draws sequences from the facts that a proof has seen. The seeds are fixed, so each run tests the same ones.
struct Trial<'a> {
    graphs: &'a NodeGraphs,
    drafts: &'a dyn Drafts,
    /// The facts of steps, grouped by their variants, so that a rare variant is drawn as often as a common one.
    groups: Vec<Vec<u32>>,
}

impl<'a> Trial<'a> {
    /// `None` if there is nothing to test.
    fn new(graphs: &'a NodeGraphs) -> Option<Self> {
        let behaviour = graphs.behaviour();
        let drafts = behaviour.drafts()?;
        let mut groups: IndexMap<Vec<String>, Vec<u32>> = IndexMap::new();
        for facts in 0..behaviour.data().count(Kind::Facts) as u32 {
            groups.entry(variants(behaviour.value(Kind::Facts, facts))).or_default().push(facts);
        }
        (!groups.is_empty()).then(|| Self { graphs, drafts, groups: groups.into_values().collect() })
    }

    /// A random sequence of the facts of steps, with at most `copies_max` of each. It draws from 1, 2, 4 or 8 groups
    /// only, because a quorum takes many facts of one variant.
    fn sequence(&self, copies_max: usize, rng: &mut WalkRng) -> Vec<u32> {
        let group_count = 1 << rng.below(4);
        let groups: Vec<_> = (0..group_count).map(|_| &self.groups[rng.below(self.groups.len())]).collect();

        let mut sequence = Vec::new();
        for _ in 0..DRAWS_PER_SEQUENCE {
            let group = groups[rng.below(group_count)];
            let facts = group[rng.below(group.len())];
            if sequence.iter().filter(|other| **other == facts).count() < copies_max {
                sequence.push(facts);
            }
        }
        sequence
    }

    /// The draft after the facts of one step. `None` if recording them panics.
    fn after(&self, draft: &Draft, facts: Option<u32>) -> Option<Draft> {
        quorate_system::cancel::point();
        let _running = self.graphs.enter(Handler::Record);
        self.drafts.after(draft, facts)
    }

    /// Whether recording some sequence panics.
    fn panics(&self) -> bool {
        (0..SEQUENCES).any(|number| {
            let sequence = self.sequence(FEW_COPIES, &mut WalkRng::of(0, number));
            // No condition is called here, so a short sequence can repeat.
            let mut repeated = sequence.iter().cycle().take(DRAWS_PER_SEQUENCE);
            repeated.try_fold(self.drafts.first(), |draft, facts| self.after(&draft, Some(*facts))).is_none()
        })
    }

    /// Whether some sequence shows that a condition depends on a fact which it is said to ignore.
    fn refutes(&self, reader: Reader<'_>) -> bool {
        // A condition that is said to read every fact gets the whole history.
        if self.groups.iter().flatten().all(|facts| self.selected(reader, *facts) == Some(*facts)) {
            return false;
        }

        // Each further copy of a call would double the cost of linearizability.
        let behaviour = self.graphs.behaviour();
        let has_calls = behaviour.linearization(behaviour.first_history()).is_some();
        let count = if has_calls { SEQUENCES } else { SEQUENCES + REPEATING_SEQUENCES };
        (0..count).any(|number| {
            let copies_max = if number < SEQUENCES { FEW_COPIES } else { DRAWS_PER_SEQUENCE };
            self.differs(reader, copies_max, &mut WalkRng::of(0, number))
        })
    }

    /// Those of a step's facts that the condition is said to read. `None` if there are none.
    fn selected(&self, reader: Reader<'_>, facts: u32) -> Option<u32> {
        self.graphs.behaviour().select_facts(facts, &[reader.name])
    }

    /// Whether the condition has another result with all facts of one sequence than with those that it is said to read.
    fn differs(&self, reader: Reader<'_>, copies_max: usize, rng: &mut WalkRng) -> bool {
        let mut whole = self.drafts.first();
        let mut part = self.drafts.first();
        for facts in self.sequence(copies_max, rng) {
            // A fact that the whole history rejects is skipped. If only the part rejects it, the part lacks something.
            let Some(next_whole) = self.after(&whole, Some(facts)) else { continue };
            let Some(next_part) = self.after(&part, self.selected(reader, facts)) else { return true };

            // Both histories are evaluated beside the same nodes.
            let _running = self.graphs.enter(Handler::Condition);
            let Ok(readings) = attempt(|| self.readings(reader, rng)) else { continue };
            let found = self.finds(reader, &readings, &whole, &next_whole);
            if found != self.finds(reader, &readings, &part, &next_part) {
                return true;
            }

            // A finding that both have would hide each later difference.
            if !reader.ends_runs || found == Some(false) {
                whole = next_whole;
                part = next_part;
            }
        }
        false
    }

    /// Whether the condition finds something in the step between two drafts, or at its end. `None` if it panics.
    fn finds(&self, reader: Reader<'_>, readings: &[u32], before: &Draft, after: &Draft) -> Option<bool> {
        attempt(|| self.drafts.finds(reader.ix, readings, before, after)).ok()
    }

    /// The reading of a random state of each node, if the condition reads nodes. No run need have these states
    /// together.
    fn readings(&self, reader: Reader<'_>, rng: &mut WalkRng) -> Vec<u32> {
        let behaviour = self.graphs.behaviour();
        let mut readings = Vec::new();
        if behaviour.outline().conditions[reader.ix].reads.has_nodes() {
            for node in 0..self.graphs.rules().node_count() {
                let state = rng.below(self.graphs.state_count(node)) as u32;
                readings.push(behaviour.read(reader.ix, node, self.graphs.state(node, state).view()));
            }
        }
        readings
    }
}

/// The names of the variants in a list of facts.
fn variants(facts: Value) -> Vec<String> {
    let Value::Seq(facts) = facts else { return Vec::new() };
    let mut names = Vec::new();
    for fact in facts {
        if let Value::Variant { name, .. } = fact {
            names.push(name);
        }
    }
    names.dedup();
    names
}
