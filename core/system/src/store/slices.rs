//! Slices of numbers, stored back to back by any thread.

use std::sync::atomic::{AtomicU32, AtomicU64, AtomicUsize, Ordering};

use super::chunks::{Chunks, place};

/// The low bits of a [`Span`]. The length takes the rest.
const OFFSET_BITS: u32 = 32;
const CHUNK_BITS: u32 = 5;
const LENGTH_SHIFT: u32 = OFFSET_BITS + CHUNK_BITS;

/// Where a slice is stored: its offset, its chunk, and its length plus 1. It starts as 0, without a slice.
#[derive(Debug, Default)]
pub struct Span(AtomicU64);

/// An arena. The numbers never change: they are atomic so that threads can append to one array.
#[derive(Debug, Default)]
#[repr(C)] // `end` stays away from the cache lines that readers need.
pub struct Slices {
    numbers: Chunks<AtomicU32>,
    end: AtomicUsize,
}

impl Slices {
    /// The slice that was stored with this span, if any.
    #[inline(always)]
    pub fn get(&self, span: &Span) -> Option<&[AtomicU32]> {
        let span = span.0.load(Ordering::Acquire);
        let offset = span as u32 as usize;
        let chunk_ix = (span >> OFFSET_BITS) as usize % (1 << CHUNK_BITS);
        match (span >> LENGTH_SHIFT) as usize {
            0 => None,
            1 => Some(&[]),
            length => self.numbers.chunk(chunk_ix)?.get(offset..offset + length - 1),
        }
    }

    /// Stores a copy of a slice, and points the span to it.
    ///
    /// # Panics
    /// If the slice has 2^27 - 1 numbers or more, or all slices have about 2^33.
    #[inline]
    pub fn set(&self, span: &Span, slice: &[AtomicU32]) -> &[AtomicU32] {
        let length = (slice.len() as u64 + 1).checked_mul(1 << LENGTH_SHIFT).expect("fewer than 2^27 - 1 numbers");
        loop {
            let start = self.end.fetch_add(slice.len(), Ordering::Relaxed);
            // A slice must lie within one chunk.
            let Some(copy) = self.numbers.cells(start).get(..slice.len()) else { continue };
            for (cell, number) in copy.iter().zip(slice) {
                cell.store(number.load(Ordering::Relaxed), Ordering::Relaxed);
            }
            let (chunk_ix, offset) = place(start);
            span.0.store(length | (chunk_ix as u64) << OFFSET_BITS | offset as u64, Ordering::Release);
            return copy;
        }
    }

    pub fn bytes(&self) -> usize {
        self.numbers.bytes()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parallel;

    #[test]
    fn threads_read_back_slices_of_any_length() {
        let numbers = |ix: usize| ix as u32..(ix + (700 + ix * 7) % 1_001) as u32;
        let slices = Slices::default();
        let spans = Vec::from_iter((0..2_000).map(|_| Span::default()));
        assert!(slices.get(&spans[0]).is_none());
        let set = |ix: usize| _ = slices.set(&spans[ix], &Vec::from_iter(numbers(ix).map(AtomicU32::new)));
        parallel::with_threads(4, || parallel::for_each_index(spans.len(), &set));
        for (ix, span) in spans.iter().enumerate() {
            assert!(slices.get(span).unwrap().iter().map(|number| number.load(Ordering::Relaxed)).eq(numbers(ix)));
        }
    }
}
