//! An array that grows without moving its cells.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

/// The first chunk has this many cells, and each further chunk twice as many as the one before.
pub(super) const FIRST_CHUNK: usize = 64;
const CHUNK_COUNT: usize = 27;

/// Cells that all threads share. A chunk is allocated when one of its cells is first needed.
#[derive(Debug)]
pub struct Chunks<C> {
    chunks: [OnceLock<Box<[C]>>; CHUNK_COUNT],
    bytes: AtomicUsize,
}

/// The chunk and offset of a cell.
#[inline]
pub(super) fn place(ix: usize) -> (usize, usize) {
    let from_first = ix + FIRST_CHUNK;
    let highest = (from_first | FIRST_CHUNK).ilog2();
    ((highest - FIRST_CHUNK.ilog2()) as usize, from_first ^ 1 << highest)
}

impl<C> Default for Chunks<C> {
    #[inline(never)]
    fn default() -> Self {
        Self { chunks: [const { OnceLock::new() }; CHUNK_COUNT], bytes: AtomicUsize::new(0) }
    }
}

impl<C: Default> Chunks<C> {
    /// A cell, if its chunk is allocated.
    #[inline]
    pub fn get(&self, ix: usize) -> Option<&C> {
        let (chunk_ix, offset) = place(ix);
        self.chunk(chunk_ix)?.get(offset)
    }

    /// A chunk, if it is allocated.
    #[inline]
    pub(super) fn chunk(&self, chunk_ix: usize) -> Option<&[C]> {
        Some(self.chunks.get(chunk_ix)?.get()?)
    }

    #[inline]
    pub fn cell(&self, ix: usize) -> &C {
        self.get(ix).unwrap_or_else(|| &self.cells(ix)[0])
    }

    /// The cells from `ix` to the end of its chunk.
    #[cold]
    pub(crate) fn cells(&self, ix: usize) -> &[C] {
        let (chunk_ix, offset) = place(ix);
        let chunk = self.chunks[chunk_ix].get_or_init(|| {
            self.bytes.fetch_add((FIRST_CHUNK << chunk_ix) * size_of::<C>(), Ordering::Relaxed);
            (0..FIRST_CHUNK << chunk_ix).map(|_| C::default()).collect()
        });
        &chunk[offset..]
    }

    pub fn bytes(&self) -> usize {
        self.bytes.load(Ordering::Relaxed)
    }
}
