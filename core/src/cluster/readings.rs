//! The values that conditions read from nodes, cached by node state.

use std::cell::OnceCell;
use std::sync::atomic::Ordering;

use super::any::AnyCluster;
use super::conditions::CachedCondition;
use super::inbox::message_of;
use crate::behaviour::WorldView;
use crate::system::Word;

/// Bit limits of a packed cache key: for all nodes together, and for one reading.
const PACKED_BITS: u32 = 60;
const MOST_READING_BITS: u32 = 8;
/// The most nodes whose small readings are looked up once for all conditions.
const SMALL_NODES: usize = 16;

/// A state and the readings of its nodes.
pub(super) struct StateReadings<'a> {
    pub(super) state: &'a [Word],
    /// By node: what the conditions have read of it. Looked up once for all of them, when the first needs it.
    of_nodes: OnceCell<[u64; SMALL_NODES]>,
}

impl<'a> StateReadings<'a> {
    pub(super) fn of(state: &'a [Word]) -> Self {
        Self { state, of_nodes: OnceCell::new() }
    }
}

/// Concatenates readings, if each has at most that many bits.
#[inline]
fn pack(readings: impl Iterator<Item = u32>, bits: u32) -> Option<(u32, u32)> {
    let add = |(packed, all_bits), reading| (packed << bits | u64::from(reading), all_bits | reading);
    let (packed, all_bits): (u64, u32) = readings.fold((0, 0), add);
    (all_bits >> bits == 0).then_some(((packed >> u32::BITS) as u32, packed as u32))
}

impl AnyCluster {
    /// Whether the two node states have different readings for some condition evaluated during the search.
    pub(super) fn sees_difference(&self, node: usize, before: u32, after: u32) -> bool {
        if before == after {
            return false;
        }
        let failed = self.some_failed() && self.nodes[node].states.get(after).has_failed();
        failed
            || self.conditions.remembered.iter().any(|remembered| {
                remembered.in_search
                    && remembered.reading_ix.is_some()
                    && self.reading(remembered, node, before) != self.reading(remembered, node, after)
            })
    }

    /// A condition's reading of `node` in a state.
    #[inline]
    pub(super) fn reading(&self, remembered: &CachedCondition, node: usize, state: u32) -> u32 {
        let reading_ix = remembered.reading_ix.expect("the condition reads nodes");
        let tables = &self.nodes[node];
        tables.reading(reading_ix, state, || self.read(remembered, node, state))
    }

    pub(super) fn readings(&self, remembered: &CachedCondition, state: &[Word]) -> Vec<u32> {
        let nodes = self.nodes.iter().enumerate();
        nodes.map(|(node, tables)| self.reading(remembered, node, tables.state_number(state[node]))).collect()
    }

    /// Packs the readings of all nodes into a cache key, if they are few and small enough to recur.
    #[inline]
    pub(super) fn packed_readings(
        &self,
        remembered: &CachedCondition,
        readings: &StateReadings<'_>,
    ) -> Option<(u32, u32)> {
        let of_nodes = readings.of_nodes.get_or_init(|| {
            let mut all = [0; SMALL_NODES];
            for ((small, tables), word) in all.iter_mut().zip(&self.nodes).zip(readings.state) {
                *small = tables.small_readings.cell(*word as usize).load(Ordering::Relaxed);
            }
            all
        });
        let shift = remembered.reading_ix? as u32 * u8::BITS;
        let bits = (PACKED_BITS / self.nodes.len().max(1) as u32).min(MOST_READING_BITS);
        if let (Some(of_nodes), true) = (of_nodes.get(..self.nodes.len()), shift < u64::BITS)
            // An unknown reading wraps around, and then does not fit.
            && let Some(packed) = pack(of_nodes.iter().map(|small| u32::from((small >> shift) as u8).wrapping_sub(1)), bits)
        {
            return Some(packed);
        }
        let reading = |node: usize| match of_nodes.get(node).map_or(0, |small| small.unbounded_shr(shift) as u8) {
            0 => self.remember_small(remembered, node, readings.state[node], shift),
            small => u32::from(small) - 1,
        };
        pack((0..self.nodes.len()).map(reading), bits)
    }

    /// A condition's reading of a word. If it is small, it is stored with the word, `shift` bits up.
    #[cold]
    fn remember_small(&self, remembered: &CachedCondition, node: usize, word: Word, shift: u32) -> u32 {
        let tables = &self.nodes[node];
        let reading = self.reading(remembered, node, tables.state_number(word));
        if reading < u32::from(u8::MAX) && shift < u64::BITS && node < SMALL_NODES {
            tables.small_readings.cell(word as usize).fetch_or(u64::from(reading + 1) << shift, Ordering::Relaxed);
        }
        reading
    }

    /// The whole state as properties see it.
    pub(super) fn world(&self, state: &[Word]) -> WorldView {
        let mut world = WorldView {
            nodes: Vec::with_capacity(self.layout.node_count),
            history: self.history_of(state),
            in_flight: Vec::with_capacity(32),
        };
        for (node, tables) in self.nodes.iter().enumerate() {
            world.nodes.push(tables.state(state[node]).view());
            let flights = tables.inbox(state[node]).iter();
            world.in_flight.extend(flights.map(|flight| tables.messages.get(message_of(*flight)).message));
        }
        world
    }

    /// The history of a state, by its number in the behaviour.
    pub(super) fn history_of(&self, state: &[Word]) -> u32 {
        *self.histories.get(state[self.layout.history()])
    }
}
