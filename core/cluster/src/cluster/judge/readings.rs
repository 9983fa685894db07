//! What does a condition read of each node, and how does that become the key of its cache?
//!
//! A *reading* is the number of the little that a condition needs of a node, such as "holds the lock". It depends only
//! on the node's state. The readings of all nodes are the digits of a key: with a radix of 128, `[1, 0, 2]` is `1 *
//! 128² + 2`. If a reading is no digit, there is no key, and the condition is called.
//!
//! Each node has three tables. All start as zeros, so each has an encoding in which 0 means "unknown":
//!
//! | table | index | holds |
//! |---|---|---|
//! | `readings` | state and condition | the reading plus [`READING_OFFSET`] |
//! | `classes` | state | 1 more than the number of the list of all its readings |
//! | `small_readings` | word, which is a state with an inbox | the complement of each of the first eight readings, a byte each |
//!
//! The last lets a search go from the words of a state to a key with one load for each node. Threads that fill a cell
//! at the same time write the same value, so there is no lock.

use std::cell::Cell;
use std::sync::atomic::Ordering;

use quorate_system::system::Word;
use smallvec::SmallVec;

use super::Judge;
use super::conditions::{CachedCondition, KEY_BITS};
use crate::behaviour::Reads;

/// The most nodes whose small readings are looked up once for all conditions.
const SMALL_NODES: usize = 16;
/// The conditions that have a byte among the small readings of a word.
const SMALL_CONDITIONS: usize = size_of::<u64>();
/// A small reading that is unknown, or too large for a byte. It is the complement of 0, and above every radix.
const NOT_SMALL: u8 = u8::MAX;
/// The reading `u32::MAX` marks a panic, and adding only 1 would turn it into an empty cell.
const READING_OFFSET: u32 = 2;

/// A state and the readings of its nodes.
pub(super) struct StateReadings<'a> {
    pub(crate) state: &'a [Word],
    /// By node and condition: a small reading, or [`NOT_SMALL`]. They are looked up together, when the first is needed.
    of_nodes: [Cell<[u8; SMALL_CONDITIONS]>; SMALL_NODES],
    are_looked_up: Cell<bool>,
}

impl<'a> StateReadings<'a> {
    #[inline]
    pub(crate) fn of(state: &'a [Word]) -> Self {
        Self { state, of_nodes: Default::default(), are_looked_up: Cell::new(false) }
    }
}

/// Concatenates readings, if each is below `radix`. Returns the high and the low half of the key.
///
/// The radix is a power of two, so one comparison of the union of their bits tests them all. It is small enough that
/// the digits of all nodes fit, so only a key that is discarded can wrap.
#[inline(always)]
fn pack(readings: impl Iterator<Item = u32>, radix: u64) -> Option<(u32, u32)> {
    debug_assert!(radix.is_power_of_two() && radix <= u64::from(NOT_SMALL));
    let (packed, all_bits) = readings.fold((0_u64, 0_u64), |(packed, all_bits), reading| {
        (packed.wrapping_mul(radix).wrapping_add(reading.into()), all_bits | u64::from(reading))
    });
    (all_bits < radix).then_some(((packed >> u32::BITS) as u32, packed as u32))
}

/// One of a node's small readings. It loads that byte alone.
#[inline(always)]
fn small_reading(of_node: &Cell<[u8]>, reading_ix: usize) -> u32 {
    of_node.as_slice_of_cells()[reading_ix].get().into()
}

impl Judge {
    /// Whether a change of a node's state is visible: to a condition of the search, by its reading, or to the built-in
    /// property, because the node has failed.
    #[inline]
    pub(crate) fn sees_difference(&self, node: usize, before: u32, after: u32) -> bool {
        before != after
            && (self.reading_class(node, before) != self.reading_class(node, after)
                || self.some_failed() && self.graphs().state(node, after).has_failed())
    }

    /// A number that is equal for node states with equal readings for the conditions of the search.
    #[inline]
    fn reading_class(&self, node: usize, state: u32) -> u32 {
        let cell = self.nodes[node].classes.cell(state as usize);
        if cell.load(Ordering::Acquire) == 0 {
            cell.store(self.new_reading_class(node, state), Ordering::Release);
        }
        cell.load(Ordering::Relaxed)
    }

    #[cold]
    fn new_reading_class(&self, node: usize, state: u32) -> u32 {
        let conditions = self.conditions.cached.iter().filter(|it| it.in_search && it.reading_ix.is_some());
        let readings: SmallVec<u32, 16> = conditions.map(|it| self.reading(it, node, state)).collect();
        self.conditions.classes.intern_like(&readings[..]) + 1
    }

    /// A condition's reading of `node` in a state.
    #[inline]
    pub(super) fn reading(&self, condition: &CachedCondition, node: usize, state: u32) -> u32 {
        let reading_ix = condition.reading_ix.expect("the condition reads nodes");
        let cell = self.nodes[node].readings.cell(state as usize * self.reading_stride + reading_ix);
        let mut held = cell.load(Ordering::Acquire);
        if held == 0 {
            held = self.read(condition, node, state).wrapping_add(READING_OFFSET);
            cell.store(held, Ordering::Release);
        }
        held.wrapping_sub(READING_OFFSET)
    }

    /// What the condition of a property and its trigger read of `node` in a state. 0 for one that reads no nodes.
    pub(crate) fn readings_of(&self, property_ix: usize, node: usize, state: u32) -> [u32; 2] {
        self.conditions.of_property(property_ix).map(|ix| {
            let condition = ix.map(|ix| &self.conditions.cached[ix]).filter(|it| it.reading_ix.is_some());
            condition.map_or(0, |condition| self.reading(condition, node, state))
        })
    }

    /// What the condition of a property and its trigger read of a history. 0 for one that reads only nodes.
    pub(crate) fn history_readings_of(&self, property_ix: usize, history: Word) -> [u32; 2] {
        let conditions = self.conditions.of_property(property_ix);
        conditions.map(|ix| ix.map_or(0, |ix| self.history_reading(&self.conditions.cached[ix], history)))
    }

    /// A number that is equal for the histories which are the same to a condition.
    pub(super) fn history_reading(&self, condition: &CachedCondition, history: Word) -> u32 {
        match condition.info.reads {
            Reads::Nodes => 0,
            Reads::History | Reads::World => history,
            Reads::NodesAndHistory => {
                *condition.history_readings.get_or_set(history as usize, || self.read_history(condition, history))
            }
        }
    }

    /// A number that is equal for the states of a node which are the same to all assumptions.
    pub(crate) fn assumed_reading(&self, node: usize, state: u32) -> u32 {
        let assumed = self.conditions.cached[self.conditions.assumed_ix.clone()].iter();
        let readings: SmallVec<u32, 4> =
            assumed.filter(|it| it.reading_ix.is_some()).map(|it| self.reading(it, node, state)).collect();

        // Every state has as many readings, so numbers from different arms are never compared.
        match readings[..] {
            [] => 0,
            [reading] => reading,
            _ => self.conditions.classes.intern_like(&readings[..]),
        }
    }

    /// The readings of the nodes if the condition has them, and then that of the history if it has one.
    pub(super) fn readings(&self, condition: &CachedCondition, state: &[Word]) -> Vec<u32> {
        let reads = condition.info.reads;
        let nodes = 0..if reads.has_nodes() { self.nodes.len() } else { 0 };
        let of_nodes = nodes.map(|node| self.reading(condition, node, self.words.state_number(node, state[node])));
        let of_history = reads.has_history().then(|| self.history_reading(condition, state[self.layout().history()]));
        of_nodes.chain(of_history).collect()
    }

    /// Packs the readings of all nodes into a cache key, and that of the history above them. `None` if one does not
    /// fit.
    #[inline(never)]
    pub(super) fn packed_with_history(
        &self,
        condition: &CachedCondition,
        readings: &StateReadings<'_>,
    ) -> Option<(u32, u32)> {
        let history = self.history_reading(condition, readings.state[self.layout().history()]);
        let (high, low) = self.packed_readings(condition, readings)?;

        // The history gets all bits that the nodes leave.
        let node_bits = self.nodes.len() as u32 * self.conditions.reading_radix.ilog2();
        let fits = u64::from(history) < 1 << (KEY_BITS - node_bits);
        let shifted = u64::from(history) << node_bits;
        fits.then_some(((shifted >> u32::BITS) as u32 | high, shifted as u32 | low))
    }

    /// Packs the readings of all nodes into a cache key, if they are few and small enough to recur.
    #[inline(always)]
    pub(super) fn packed_readings(
        &self,
        condition: &CachedCondition,
        readings: &StateReadings<'_>,
    ) -> Option<(u32, u32)> {
        let reading_ix = condition.reading_ix?;

        // The fast path. An unknown byte is no digit, so it fails to pack, and never gives a wrong key.
        if let Some(of_nodes) = readings.of_nodes.get(..self.nodes.len())
            && reading_ix < SMALL_CONDITIONS
        {
            if !readings.are_looked_up.replace(true) {
                for ((small, tables), word) in of_nodes.iter().zip(&self.nodes).zip(readings.state) {
                    small.set((!tables.small_readings.cell(*word as usize).load(Ordering::Relaxed)).to_le_bytes());
                }
            }
            let small = of_nodes.iter().map(|of_node| small_reading(of_node, reading_ix));
            if let Some(packed) = pack(small, self.conditions.reading_radix) {
                return Some(packed);
            }
        }

        self.remember_readings(condition, readings.state)
    }

    /// Packs readings that are not all stored with their words, and stores the small ones.
    #[inline(never)]
    fn remember_readings(&self, condition: &CachedCondition, state: &[Word]) -> Option<(u32, u32)> {
        let reading_ix = condition.reading_ix?;
        let readings = (0..self.nodes.len()).map(|node| self.reading_of_word(condition, reading_ix, node, state[node]));
        pack(readings, self.conditions.reading_radix)
    }

    /// A condition's reading of a node with this word. It comes from the word's small readings, or is added to them if
    /// it fits.
    #[inline]
    fn reading_of_word(&self, condition: &CachedCondition, reading_ix: usize, node: usize, word: Word) -> u32 {
        let shift = reading_ix as u32 * u8::BITS;
        let cell = (reading_ix < SMALL_CONDITIONS).then(|| self.nodes[node].small_readings.cell(word as usize));
        let small = cell.map_or(NOT_SMALL, |cell| !(cell.load(Ordering::Relaxed) >> shift) as u8);
        if small != NOT_SMALL {
            return small.into();
        }

        // The byte is 0 or already has this value, so setting bits stores it, and leaves those of other conditions.
        let reading = self.reading(condition, node, self.words.state_number(node, word));
        if let Some(cell) = cell
            && reading < u32::from(NOT_SMALL)
        {
            cell.fetch_or(u64::from(!(reading as u8)) << shift, Ordering::Relaxed);
        }
        reading
    }
}
