//! Which conditions does a cluster have, and what does each read?
//!
//! A *condition* is the code of a property, of a trigger or of an assumption. With an invariant, a `leads_to` property
//! and one assumption, the indices are:
//!
//! | index | as a property | as a condition |
//! |---|---|---|
//! | 0 | the invariant | the invariant |
//! | 1 | the `leads_to` property | its goal |
//! | 2 | the built-in [`HANDLERS_BEHAVE`] | the trigger of property 1 |
//! | 3 | | the assumption |
//!
//! So a property of the protocol has the index of its condition. The built-in property has no condition, and its index
//! must never be used as one.
//!
//! A *reading* is the number of what a condition needs of one node. Equal readings give equal results.

use std::ops::Range;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use hashbrown::HashSet;
use parking_lot::RwLock;
use quorate_system::store::memo::PairMemo;
use quorate_system::store::table::Table;
use quorate_system::store::{Chunks, Interner};
use quorate_system::system::{Evidence, KnownFindings, PropertyCard, PropertyKind, PropertySet, ShowsIn, built_in_ix};
use rustc_hash::FxBuildHasher;

use crate::behaviour::{ConditionInfo, HANDLERS_BEHAVE, Outline, Reads};

/// The description of [`HANDLERS_BEHAVE`].
pub fn handlers_behave() -> PropertyCard {
    let about = "no handler panics, and none gives two results for one event";
    PropertyCard::new(HANDLERS_BEHAVE, PropertyKind::Always, about)
}

/// A condition and its caches.
pub(super) struct CachedCondition {
    pub(super) info: ConditionInfo,
    /// Its index among the conditions of the protocol.
    pub(super) ix: usize,
    /// Whether it is evaluated during the search. Liveness conditions are evaluated afterwards.
    pub(super) in_search: bool,
    /// If it reads nodes: its index among those that do.
    pub(super) reading_ix: Option<usize>,
    /// For a history condition: its result, indexed by history.
    pub(super) found_in_history: Table<bool>,
    /// For a condition on nodes and the history: its reading, indexed by history.
    pub(super) history_readings: Table<u32>,
    /// For a step condition on the history: its result for each pair of histories.
    pub(super) found_in_histories: PairMemo,
    /// For a node condition: its result for recurring readings. See
    /// [`packed_readings`](super::Judge::packed_readings).
    found_in_readings: PairMemo,
    /// For a node condition: the readings known to give the same result as all their images.
    pub(super) symmetric: RwLock<HashSet<Box<[u32]>, FxBuildHasher>>,
    /// Whether its code has panicked in some state.
    pub(super) has_panicked: AtomicBool,
    /// For a liveness condition: whether it has found nothing in some state.
    has_passed: AtomicBool,
    /// For a liveness condition: whether it has found something, or has panicked, in some state.
    has_found: AtomicBool,
    /// For the trigger of a step property: its evidence in the initial state.
    pub(super) found_at_start: OnceLock<Option<Evidence>>,
}

/// The bits of a packed cache key, for all nodes together.
const PACKED_BITS: u32 = 60;
/// The bits of such a key together with the reading of the history.
pub(super) const KEY_BITS: u32 = 63;
/// The bits of one reading. Less than a byte, so that `u8::MAX`, which marks an unknown reading, never fits.
const MOST_READING_BITS: u32 = 7;
/// Readings that fill a cache of this size hardly recur.
const READINGS_BYTES_MAX: usize = 1 << 20;

impl CachedCondition {
    /// A condition that has not been evaluated yet.
    fn new(ix: usize, info: ConditionInfo, in_search: bool, reading_ix: Option<usize>) -> Self {
        Self {
            info,
            ix,
            in_search,
            reading_ix,
            found_in_history: Table::default(),
            history_readings: Table::default(),
            found_in_histories: PairMemo::default(),
            found_in_readings: PairMemo::default(),
            symmetric: RwLock::default(),
            has_panicked: AtomicBool::new(false),
            has_passed: AtomicBool::new(false),
            has_found: AtomicBool::new(false),
            found_at_start: OnceLock::new(),
        }
    }

    /// Notes one result of a liveness condition. A condition with only one kind of result makes its property vacuous.
    pub(super) fn note_result(&self, is_found: bool) {
        let seen = if is_found { &self.has_found } else { &self.has_passed };
        // Only the first thread writes, so the others keep the line in their caches.
        if !seen.load(Ordering::Relaxed) {
            seen.store(true, Ordering::Relaxed);
        }
    }

    /// Whether a liveness condition was evaluated, and has found something each time.
    pub(super) fn has_always_found(&self) -> bool {
        self.has_found.load(Ordering::Relaxed) && !self.has_passed.load(Ordering::Relaxed)
    }

    /// Whether a liveness condition was evaluated, and has found nothing.
    pub(super) fn has_never_found(&self) -> bool {
        self.has_passed.load(Ordering::Relaxed) && !self.has_found.load(Ordering::Relaxed)
    }

    /// Whether the condition finds something in these packed readings. `finds` evaluates it unless the cache has the
    /// result. A full cache is still read, and no longer grows.
    #[inline]
    pub(super) fn finds_in_readings(&self, (one, other): (u32, u32), finds: impl FnOnce() -> bool) -> bool {
        match self.found_in_readings.get(one, other) {
            Some(found) => found != 0,
            None if self.found_in_readings.bytes() > READINGS_BYTES_MAX => finds(),
            None => self.found_in_readings.get_or_compute(one, other, || u32::from(finds())) != 0,
        }
    }
}

/// The conditions of a protocol's properties and active assumptions.
pub(crate) struct Conditions {
    /// Those of the properties, by their index; then the triggers of `leads_to` properties; then those of the
    /// assumptions.
    pub(super) cached: Vec<CachedCondition>,
    /// The index of each property's trigger.
    pub(super) triggers: Vec<Option<usize>>,
    /// The indices of the assumptions' conditions.
    pub(super) assumed_ix: Range<usize>,
    /// The names of the assumptions.
    pub(super) assumed: Vec<&'static str>,
    /// The index of the condition of the [assumption about resends](crate::model::Protocol::RETRY_BOUND), if it is made.
    pub(super) resends_ix: Option<usize>,
    /// The cards of the properties, then the built-in one.
    pub(super) cards: Vec<PropertyCard>,
    /// The properties that the protocol excludes for this instance.
    pub(super) inapplicable: PropertySet,
    /// The properties that read the history. The built-in one does if the code of the history can fail.
    pub(super) of_history: PropertySet,
    /// The properties of states and steps that read the whole state, so that every step is visible to them.
    of_world: PropertySet,
    /// The distinct lists of what the conditions of the search read of a node.
    pub(super) classes: Interner<Box<[u32]>>,
    /// Readings below this power of two are packed into cache keys.
    pub(super) reading_radix: u64,
    /// The protocol's properties whose conditions are about states, and read only the history.
    pub(super) of_state_history: PropertySet,
    /// The protocol's other properties whose conditions are about states.
    pub(super) of_state_others: PropertySet,
    /// By history: the findings of those that read it.
    pub(super) found_in_history: Chunks<KnownFindings>,
}

impl Conditions {
    /// Sorts the conditions of a protocol by what they read, so that a search decides with a few bit operations what to
    /// evaluate.
    pub(crate) fn new(outline: &Outline) -> Self {
        let count = outline.conditions.len();
        let assumed_ix = count - outline.assumptions.len()..count;
        let resends_at = outline.assumptions.iter().position(|name| Some(*name) == outline.retry_bound);

        let own_count = outline.properties.len();
        let mut cards = outline.properties.clone();
        cards.push(handlers_behave());

        let mut of_history = watching(outline, Reads::History).union(watching(outline, Reads::NodesAndHistory));
        if outline.has_fallible_history {
            of_history = of_history.with(built_in_ix(&cards));
        }
        let of_states = PropertySet::of(own_count, |ix| !outline.conditions[ix].of_steps);
        let of_state_history = of_states.filter(|ix| outline.conditions[ix].reads == Reads::History);

        // The nodes share the bits of a key equally.
        let reading_bits = (PACKED_BITS / outline.members.len().max(1) as u32).min(MOST_READING_BITS);
        Self {
            cached: cached_conditions(outline, &assumed_ix),
            triggers: outline.triggers.clone(),
            resends_ix: resends_at.map(|at| assumed_ix.start + at),
            assumed_ix,
            assumed: outline.assumptions.clone(),
            inapplicable: PropertySet::of(own_count, |ix| outline.inapplicable.contains(&cards[ix].name)),
            cards,
            of_history,
            of_world: watching(outline, Reads::World),
            classes: Interner::default(),
            reading_radix: 1 << reading_bits,
            of_state_history,
            of_state_others: of_states.without(of_state_history),
            found_in_history: Chunks::default(),
        }
    }

    pub(crate) fn cards(&self) -> &[PropertyCard] {
        &self.cards
    }

    /// The condition under which a `leads_to` property asks for its goal: its trigger, or else its own.
    pub(crate) fn trigger(&self, property_ix: usize) -> usize {
        self.triggers[property_ix].unwrap_or(property_ix)
    }

    /// The condition of a property, and its trigger. The built-in property has neither.
    pub(crate) fn of_property(&self, property_ix: usize) -> [Option<usize>; 2] {
        [self.is_of_protocol(property_ix).then_some(property_ix), self.triggers.get(property_ix).copied().flatten()]
    }

    /// What a condition reads.
    pub(crate) fn reads(&self, condition_ix: usize) -> Reads {
        self.cached[condition_ix].info.reads
    }

    /// Number of conditions that read nodes.
    pub(super) fn reading_count(&self) -> usize {
        self.cached.iter().filter(|condition| condition.reading_ix.is_some()).count()
    }

    /// Whether one of these properties reads the history.
    pub(crate) fn read_history(&self, properties: PropertySet) -> bool {
        !properties.intersection(self.of_history).is_empty()
    }

    /// Whether one of these properties reads the whole state.
    pub(crate) fn read_world(&self, properties: PropertySet) -> bool {
        !properties.intersection(self.of_world).is_empty()
    }

    /// Size of the caches of findings, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        let of_readings = self.cached.iter().map(|condition| condition.found_in_readings.bytes());
        of_readings.sum::<usize>() + self.found_in_history.bytes() + self.classes.bytes()
    }

    /// Whether `has` is true of what the condition of a property reads, or of what its trigger reads.
    pub(crate) fn property_reads(&self, property_ix: usize, has: fn(Reads) -> bool) -> bool {
        self.of_property(property_ix).into_iter().flatten().any(|ix| has(self.reads(ix)))
    }

    /// Whether `has` is true of what some assumption reads.
    pub(crate) fn assumptions_read(&self, has: fn(Reads) -> bool) -> bool {
        self.assumed_ix.clone().any(|ix| has(self.reads(ix)))
    }

    /// The properties whose verdicts can depend on the facts of a step. An assumption that gets the history affects all.
    pub(crate) fn seeing_facts(&self) -> PropertySet {
        let gets_history = |reads: Reads| reads != Reads::Nodes;
        if self.assumptions_read(gets_history) {
            return PropertySet::ALL;
        }

        PropertySet::of(self.cards.len(), |ix| self.property_reads(ix, gets_history)).union(self.of_history)
    }

    /// Whether anything is assumed.
    pub(crate) fn assume_any(&self) -> bool {
        !self.assumed_ix.is_empty()
    }

    /// Whether the [assumption about resends](crate::model::Protocol::RETRY_BOUND) is made.
    pub(crate) fn assume_enough_resends(&self) -> bool {
        self.resends_ix.is_some()
    }

    /// The indices of the assumptions that every state must satisfy. The one about resends restricts only losses.
    pub(super) fn assumed_of_states(&self) -> impl Iterator<Item = usize> {
        self.assumed_ix.clone().filter(|ix| Some(*ix) != self.resends_ix)
    }

    /// The name of the assumption with this condition.
    pub(super) fn assumption_name(&self, condition_ix: usize) -> &'static str {
        self.assumed[condition_ix - self.assumed_ix.start]
    }

    /// The index of the property [`HANDLERS_BEHAVE`].
    #[inline]
    pub(crate) fn built_in_ix(&self) -> usize {
        built_in_ix(&self.cards)
    }

    /// Whether the property is the protocol's, and not the built-in one.
    pub(super) fn is_of_protocol(&self, property_ix: usize) -> bool {
        property_ix < self.built_in_ix()
    }

    /// The condition of a step property. `None` for any other property.
    #[inline]
    pub(super) fn of_step_property(&self, property_ix: usize) -> Option<&CachedCondition> {
        self.cached[..self.built_in_ix()].get(property_ix).filter(|condition| condition.info.of_steps)
    }

    /// Whether a finding of this condition can be a violation: it belongs neither to a witness nor to an assumption.
    pub(super) fn is_claim(&self, condition_ix: usize) -> bool {
        let is_witness = self.is_of_protocol(condition_ix) && self.cards[condition_ix].kind.is_witness();
        !is_witness && !self.assumed_ix.contains(&condition_ix)
    }

    /// The display name of a condition that is not a [claim](Self::is_claim).
    pub(crate) fn name_of(&self, condition_ix: usize) -> String {
        match condition_ix.checked_sub(self.assumed_ix.start) {
            Some(at) => format!("assumption `{}`", self.assumed[at]),
            None => format!("`{}`", self.cards[condition_ix].name),
        }
    }

    /// An assumption that reads the whole state, if one is made.
    pub(super) fn assumption_by_world(&self) -> Option<&'static str> {
        let assumed = &self.cached[self.assumed_ix.clone()];
        assumed.iter().position(|condition| condition.info.reads == Reads::World).map(|at| self.assumed[at])
    }
}

/// All conditions with empty caches. Those that read nodes are numbered densely, for the tables of readings.
fn cached_conditions(outline: &Outline, assumed_ix: &Range<usize>) -> Vec<CachedCondition> {
    let mut cached = Vec::new();
    let mut reading_count = 0;
    for (ix, info) in outline.conditions.iter().enumerate() {
        // After the properties come the triggers, which no step of the search evaluates, and the assumptions.
        let in_search = match outline.properties.get(ix) {
            Some(card) => card.kind.shows_in() != ShowsIn::Graph,
            None => assumed_ix.contains(&ix),
        };

        let reading_ix = info.reads.has_nodes().then_some(reading_count);
        reading_count += usize::from(reading_ix.is_some());
        cached.push(CachedCondition::new(ix, *info, in_search, reading_ix));
    }
    cached
}

/// The properties to evaluate after a step that changes `reads`. Deadlocks and liveness are evaluated wherever a run
/// may end, whatever step has led there.
fn watching(outline: &Outline, reads: Reads) -> PropertySet {
    PropertySet::of(outline.properties.len(), |ix| {
        matches!(outline.properties[ix].kind.shows_in(), ShowsIn::State | ShowsIn::Step)
            && outline.conditions[ix].reads == reads
    })
}
