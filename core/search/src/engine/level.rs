//! The states at one distance from the start.

use std::sync::Arc;

use quorate_system::parallel;
use quorate_system::system::Word;

use super::block::{self, Block, sorted_blocks};
use super::packing::{MARK, Packing, Unpacker};

/// The states at one distance from the start. The mark of a key says that a property may find something there.
///
/// Neighbours in a block share most of their words, so the lookups for their successors hit the CPU cache.
#[derive(Debug)]
pub(super) struct Level {
    packing: Arc<Packing>,
    blocks: Vec<Block>,
    state_count: usize,
    bytes: usize,
}

/// A block with its packing.
#[derive(Clone, Copy, Debug)]
pub(super) struct Chunk<'a> {
    pub(super) packing: &'a Packing,
    pub(super) block: &'a Block,
}

impl Level {
    pub(super) fn new(packing: &Arc<Packing>, blocks: Vec<Block>) -> Arc<Self> {
        let state_count = block::state_count(&blocks);
        let bytes = block::memory_bytes(&blocks);
        Arc::new(Self { packing: Arc::clone(packing), blocks, state_count, bytes })
    }

    pub(super) fn packing(&self) -> &Arc<Packing> {
        &self.packing
    }

    pub(super) fn blocks(&self) -> &[Block] {
        &self.blocks
    }

    pub(super) fn state_count(&self) -> usize {
        self.state_count
    }

    /// Bytes of memory.
    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn chunks(&self) -> impl ExactSizeIterator<Item = Chunk<'_>> + Send {
        self.blocks.iter().map(|block| Chunk { packing: &self.packing, block })
    }

    /// Visits every state, or every marked one, in parallel, and collects what `look` returns.
    pub(super) fn filter_map<T: Send>(&self, marked_only: bool, look: impl Fn(&[Word]) -> Option<T> + Sync) -> Vec<T> {
        let found = parallel::map(self.chunks(), |chunk| {
            let mut found = Vec::new();
            chunk.for_each(marked_only, &mut |words| found.extend(look(words)));
            found
        });
        found.into_iter().flatten().collect()
    }

    /// The same states in a packing of another family.
    pub(super) fn repacked(&self, to: &Arc<Packing>) -> Arc<Self> {
        let mut keys = Vec::new();
        let mut repacked = Vec::new();
        for block in &self.blocks {
            block.read(self.packing.limb_count, &mut keys);
            self.packing.repack(&keys, to, &mut repacked);
        }
        Self::new(to, sorted_blocks(&mut repacked, to.limb_count))
    }
}

impl Chunk<'_> {
    /// Calls `each` with the words of every state, or of every marked one.
    pub(super) fn for_each(&self, marked_only: bool, each: &mut dyn FnMut(&[Word])) {
        let mut keys = Vec::new();
        let mut unpacker = Unpacker::new(self.packing);
        self.block.read(self.packing.limb_count, &mut keys);
        for key in keys.chunks_exact(self.packing.limb_count) {
            if !marked_only || key[0] & MARK != 0 {
                each(unpacker.words(key));
            }
        }
    }
}
