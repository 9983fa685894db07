//! What becomes of a slot or a history when two nodes change places?
//!
//! A *slot* is a node's state without its inbox. An *exchange* swaps two nodes, and the *image* of a value is what the
//! swap makes of it. A value and all that repeated exchanges make of it are its *orbit*. This module only caches what
//! the model's renaming says. Whether that preserves the steps is verified in [`symmetry`](super::symmetry).
//!
//! # Example
//!
//! The servers 0, 1 and 2 are interchangeable, so the exchanges are `[0, 1]` and `[1, 2]`. Take the slot of server 0 in
//! which it has voted for 1:
//!
//! ```text
//! under [0, 1]:  server 1 has voted for 0
//! under [1, 2]:  server 0 has voted for 2
//! ```
//!
//! Its orbit has the six slots in which a server has voted for another one. In each, one server is the voter, one is
//! voted for, and one is not involved. A *signature* is a number for such a role. So server 1 has the same signature in
//! "0 has voted for 1" as server 2 has in "1 has voted for 2", and nodes can be sorted by what they do, whatever their
//! names are.

use std::hash::{BuildHasher, Hash};
use std::ops::Range;

use quorate_system::refusal::Refusal;
use quorate_system::store::grown;
use quorate_system::system::{NodeSystem, Word};
use rustc_hash::FxBuildHasher;

/// The swap of two neighbours among interchangeable nodes, by its index.
pub(super) type Exchange = u8;

/// Takes a node and its slot, and returns the slot that stands for that one.
type SlotStandIn<'r> = &'r mut dyn FnMut(usize, Word) -> Word;

/// The largest orbit. A wrong `Rename` may have images without end.
const ORBIT_MAX: usize = 1 << 16;
/// The work of renaming one value, in steps of the full search.
const RENAME_WORK: u64 = 20;
/// In a table: the entry has not been computed.
const UNKNOWN: u32 = u32::MAX;

/// Raises a refusal if an orbit is too large. The search then starts again without symmetry.
pub(super) fn limit_orbit(size: usize) {
    if size > ORBIT_MAX {
        Refusal::new("a value has too many images").raise();
    }
}

/// Returns a hash that is not linear. Signatures are added up, and the sums of a linear hash would often collide.
pub(super) fn mixed_hash(value: impl Hash) -> u32 {
    let hash = FxBuildHasher.hash_one((value, 1));
    (FxBuildHasher.hash_one(hash ^ hash >> 29).wrapping_mul(hash | 1) >> 32) as u32
}

/// The images of slots and histories. Each slot of each node gets an *entry* when its orbit is first needed.
#[derive(Clone)]
pub(super) struct SlotImages<'a> {
    system: &'a dyn NodeSystem,
    /// Indexed by exchange: the nodes that it swaps.
    pairs: Vec<[usize; 2]>,
    /// Indexed by node and slot: its entry, or [`UNKNOWN`]. The entries of an orbit are adjacent.
    entries: Vec<Vec<u32>>,
    /// Indexed by entry: its node and its slot.
    slots: Vec<(usize, Word)>,
    /// Indexed by entry: the entries of its orbit.
    orbits: Vec<Range<usize>>,
    /// Indexed by `entry * exchange_count + exchange`: the entry of the image.
    images: Vec<u32>,
    /// Indexed by `entry * node_count + node`. A signature is odd, so 0 means that it is not computed yet.
    signatures: Vec<u32>,
    /// Indexed by `history * exchange_count + exchange`: the image, or [`UNKNOWN`].
    histories: Vec<Word>,
    /// How many values the system has renamed.
    renamed_count: u64,
}

impl<'a> SlotImages<'a> {
    /// Creates empty tables with one exchange for each pair of nodes.
    pub(super) fn new(system: &'a dyn NodeSystem, pairs: Vec<[usize; 2]>) -> Self {
        Self {
            system,
            pairs,
            entries: vec![Vec::new(); system.node_count()],
            slots: Vec::new(),
            orbits: Vec::new(),
            images: Vec::new(),
            signatures: Vec::new(),
            histories: Vec::new(),
            renamed_count: 0,
        }
    }

    /// Returns empty tables for the same exchanges.
    pub(super) fn emptied(&self) -> Self {
        Self::new(self.system, self.pairs.clone())
    }

    pub(super) fn exchanges(&self) -> Range<Exchange> {
        0..self.pairs.len() as Exchange
    }

    /// Returns the two nodes that an exchange swaps.
    #[inline]
    pub(super) fn pair(&self, exchange: Exchange) -> [usize; 2] {
        self.pairs[usize::from(exchange)]
    }

    /// Returns the image of a node.
    #[inline]
    pub(super) fn node(&self, node: usize, exchange: Exchange) -> usize {
        match self.pair(exchange) {
            [one, other] if node == one => other,
            [one, other] if node == other => one,
            _ => node,
        }
    }

    /// Returns the image of a node and of its slot.
    #[inline]
    pub(super) fn slot(&mut self, node: usize, slot: Word, exchange: Exchange) -> (usize, Word) {
        let entry = self.entry(node, slot);
        self.slots[self.image_of_entry(entry, exchange)]
    }

    /// Returns the image of a history.
    #[inline]
    pub(super) fn history(&mut self, history: Word, exchange: Exchange) -> Word {
        let pair = self.pair(exchange);
        let image = grown(&mut self.histories, history as usize * self.pairs.len() + usize::from(exchange), || UNKNOWN);
        if *image == UNKNOWN {
            self.renamed_count += 1;
            *image = self.system.exchanged_history(history, pair);
        }
        *image
    }

    /// Returns the orbit of a slot, as nodes with their slots. The order is the same for each member, and each member
    /// but the first is the image of an earlier one.
    pub(super) fn orbit(&mut self, node: usize, slot: Word) -> &[(usize, Word)] {
        let entry = self.entry(node, slot);
        &self.slots[self.orbits[entry].clone()]
    }

    /// Returns the signature that each node has in a slot, indexed by node.
    pub(super) fn signatures(&mut self, node: usize, slot: Word) -> &[u32] {
        let entry = self.entry(node, slot);
        let node_count = self.entries.len();
        &self.signatures[entry * node_count..][..node_count]
    }

    /// Adds the orbit of a slot unless it is known, and replaces each image by its `stand_in`. Pools use this for the
    /// images of their keys, because the image of a key need not be a key itself.
    pub(super) fn add_with_stand_ins(&mut self, node: usize, slot: Word, stand_in: SlotStandIn<'_>) {
        if self.entries[node].get(slot as usize).is_none_or(|entry| *entry == UNKNOWN) {
            self.add_orbit(node, slot, stand_in);
        }
    }

    #[inline]
    fn image_of_entry(&self, entry: usize, exchange: Exchange) -> usize {
        self.images[entry * self.pairs.len() + usize::from(exchange)] as usize
    }

    /// Returns the entry of a slot, and adds its orbit if the slot is new.
    #[inline]
    fn entry(&mut self, node: usize, slot: Word) -> usize {
        match self.entries[node].get(slot as usize) {
            Some(&entry) if entry != UNKNOWN => entry as usize,
            Some(_) | None => self.add_orbit(node, slot, &mut |_, image| image),
        }
    }

    /// Adds a new slot with all its images and their signatures. Returns the entry of the slot.
    #[cold]
    fn add_orbit(&mut self, node: usize, slot: Word, stand_in: SlotStandIn<'_>) -> usize {
        let first = self.add_entry(node, slot) as usize;

        // The new entries are the queue of a breadth-first search.
        let mut end = first;
        while let Some(&(node, slot)) = self.slots.get(end) {
            for exchange in self.exchanges() {
                let image_node = self.node(node, exchange);
                let image_slot = stand_in(image_node, self.system.exchanged_word(node, slot, self.pair(exchange)));
                let image = self.add_entry(image_node, image_slot);
                self.images.push(image);
                self.renamed_count += 1;
            }
            end += 1;
            limit_orbit(end - first);
        }

        self.orbits.resize(end, first..end);
        self.add_signatures(first..end);
        first
    }

    /// Returns the entry of a slot. A new slot gets the next one.
    fn add_entry(&mut self, node: usize, slot: Word) -> u32 {
        let entry = grown(&mut self.entries[node], slot as usize, || UNKNOWN);
        if *entry == UNKNOWN {
            *entry = self.slots.len() as u32;
            self.slots.push((node, slot));
        }
        *entry
    }

    /// Computes the signatures of the newest orbit.
    ///
    /// Each node gets a fresh number in the first slot, unless it has one. The number is copied along all exchanges, to
    /// the image of the node in the image of the slot. So no exchange changes a signature.
    fn add_signatures(&mut self, orbit: Range<usize>) {
        let node_count = self.entries.len();
        self.signatures.resize(orbit.end * node_count, 0);

        for first_node in 0..node_count {
            let signature = mixed_hash((orbit.start, first_node)) | 1;
            let mut pending = vec![(orbit.start, first_node)];
            while let Some((entry, node)) = pending.pop() {
                if self.signatures[entry * node_count + node] != 0 {
                    continue;
                }
                self.signatures[entry * node_count + node] = signature;
                for exchange in self.exchanges() {
                    pending.push((self.image_of_entry(entry, exchange), self.node(node, exchange)));
                }
            }
        }
    }

    /// Returns the work of the renamings so far, in steps of the full search.
    pub(super) fn work(&self) -> u64 {
        self.renamed_count * RENAME_WORK
    }

    /// Estimates the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        self.slots.len() * 48 + (self.images.len() + self.signatures.len() + self.histories.len()) * size_of::<u32>()
    }
}
