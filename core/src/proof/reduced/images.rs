//! The images of slots and histories when two nodes change places. Nothing here is verified.

use std::hash::{BuildHasher, Hash};
use std::ops::Range;

use rustc_hash::FxBuildHasher;

use crate::refusal::Refusal;
use crate::store::grown;
use crate::system::{NodeSystem, Word};

/// The swap of two neighbours among interchangeable nodes, by its index.
pub(super) type Exchange = u8;

/// The slot that stands for a slot of a node.
type Representative<'r> = &'r mut dyn FnMut(usize, Word) -> Word;

/// A wrong `Rename` may have images without end.
const ORBIT_MAX: usize = 1 << 16;
/// The work of renaming one value, in steps of the full search.
const RENAME_WORK: u64 = 20;
const UNKNOWN: u32 = u32::MAX;

/// Ends the use of symmetry at an orbit that is too large.
pub(super) fn limit_orbit(size: usize) {
    if size > ORBIT_MAX {
        Refusal::new("a value has too many images").raise();
    }
}

/// A hash whose sums rarely collide, which those of a linear one do.
pub(super) fn mixed(value: impl Hash) -> u32 {
    let hash = FxBuildHasher.hash_one((value, 1));
    (FxBuildHasher.hash_one(hash ^ hash >> 29).wrapping_mul(hash | 1) >> 32) as u32
}

#[derive(Clone)]
pub(super) struct Images<'a> {
    system: &'a dyn NodeSystem,
    pairs: Vec<[usize; 2]>,
    /// By node and slot: its row in the next four lists. The rows of an orbit are adjacent.
    rows: Vec<Vec<u32>>,
    slots: Vec<(usize, Word)>,
    orbits: Vec<Range<usize>>,
    /// By row and exchange: a row.
    images: Vec<u32>,
    /// By row and node: a number that this slot and that node have in common with their images. It is odd.
    signatures: Vec<u32>,
    /// By history and exchange.
    histories: Vec<Word>,
    renamed_count: u64,
}

impl<'a> Images<'a> {
    pub(super) fn new(system: &'a dyn NodeSystem, pairs: Vec<[usize; 2]>) -> Self {
        Self {
            system,
            pairs,
            rows: vec![Vec::new(); system.node_count()],
            slots: Vec::new(),
            orbits: Vec::new(),
            images: Vec::new(),
            signatures: Vec::new(),
            histories: Vec::new(),
            renamed_count: 0,
        }
    }

    /// Empty tables for the same exchanges.
    pub(super) fn emptied(&self) -> Self {
        Self::new(self.system, self.pairs.clone())
    }

    /// Adds the orbit of a slot, in which each image is replaced by its `representative`.
    pub(super) fn add_represented(&mut self, node: usize, slot: Word, representative: Representative<'_>) {
        if self.rows[node].get(slot as usize).is_none_or(|row| *row == UNKNOWN) {
            self.add_orbit(node, slot, representative);
        }
    }

    pub(super) fn exchanges(&self) -> Range<Exchange> {
        0..self.pairs.len() as Exchange
    }

    #[inline]
    pub(super) fn pair(&self, exchange: Exchange) -> [usize; 2] {
        self.pairs[usize::from(exchange)]
    }

    #[inline]
    pub(super) fn node(&self, node: usize, exchange: Exchange) -> usize {
        match self.pair(exchange) {
            [one, other] if node == one => other,
            [one, other] if node == other => one,
            _ => node,
        }
    }

    /// The image of a node and its slot.
    #[inline]
    pub(super) fn slot(&mut self, node: usize, slot: Word, exchange: Exchange) -> (usize, Word) {
        let row = self.row(node, slot);
        self.slots[self.image(row, exchange)]
    }

    /// A slot and all its images, in an order that is the same for each. Each is the image of an earlier one.
    pub(super) fn orbit(&mut self, node: usize, slot: Word) -> &[(usize, Word)] {
        let row = self.row(node, slot);
        &self.slots[self.orbits[row].clone()]
    }

    /// By node: a number for the part that it plays in this slot, whatever its name is.
    pub(super) fn signatures(&mut self, node: usize, slot: Word) -> &[u32] {
        let row = self.row(node, slot);
        &self.signatures[row * self.rows.len()..][..self.rows.len()]
    }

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

    #[inline]
    fn image(&self, row: usize, exchange: Exchange) -> usize {
        self.images[row * self.pairs.len() + usize::from(exchange)] as usize
    }

    #[inline]
    fn row(&mut self, node: usize, slot: Word) -> usize {
        match self.rows[node].get(slot as usize) {
            Some(&row) if row != UNKNOWN => row as usize,
            Some(_) | None => self.add_orbit(node, slot, &mut |_, image| image),
        }
    }

    #[cold]
    fn add_orbit(&mut self, node: usize, slot: Word, representative: Representative<'_>) -> usize {
        let first = self.add(node, slot) as usize;
        let mut end = first;
        while let Some(&(node, slot)) = self.slots.get(end) {
            for exchange in self.exchanges() {
                let there = self.node(node, exchange);
                let image = representative(there, self.system.exchanged_word(node, slot, self.pair(exchange)));
                let image = self.add(there, image);
                self.images.push(image);
                self.renamed_count += 1;
            }
            end += 1;
            limit_orbit(end - first);
        }
        self.orbits.resize(end, first..end);

        let node_count = self.rows.len();
        self.signatures.resize(end * node_count, 0);
        for member in 0..node_count {
            let mut ahead = vec![(first, member)];
            while let Some((row, node)) = ahead.pop() {
                if self.signatures[row * node_count + node] == 0 {
                    self.signatures[row * node_count + node] = mixed((first, member)) | 1;
                    ahead.extend(self.exchanges().map(|it| (self.image(row, it), self.node(node, it))));
                }
            }
        }
        first
    }

    fn add(&mut self, node: usize, slot: Word) -> u32 {
        let row = grown(&mut self.rows[node], slot as usize, || UNKNOWN);
        if *row == UNKNOWN {
            *row = self.slots.len() as u32;
            self.slots.push((node, slot));
        }
        *row
    }

    pub(super) fn work(&self) -> u64 {
        self.renamed_count * RENAME_WORK
    }

    /// An estimate of the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        self.slots.len() * 48 + (self.images.len() + self.signatures.len() + self.histories.len()) * size_of::<u32>()
    }
}
