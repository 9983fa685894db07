//! A table that only grows and is read without a lock.

use std::sync::OnceLock;

use super::chunks::Chunks;

/// A vector whose cells are each written at most once, from any thread, and read without a lock.
///
/// Chunks double, so that nothing ever moves and a reference into the table lives as long as the table.
#[derive(Debug)]
pub struct Table<T> {
    chunks: Chunks<OnceLock<T>>,
}

impl<T> Default for Table<T> {
    fn default() -> Self {
        Self { chunks: Chunks::default() }
    }
}

impl<T> Table<T> {
    /// The value in cell `ix`, if it has been written.
    #[inline]
    pub fn get(&self, ix: usize) -> Option<&T> {
        self.chunks.get(ix)?.get()
    }

    /// The value in cell `ix`, written by `make` if the cell is empty. Two threads may both call their
    /// `make`; one value stays, and both get it.
    #[inline]
    pub fn get_or_set(&self, ix: usize, make: impl FnOnce() -> T) -> &T {
        if let Some(value) = self.get(ix) {
            return value;
        }
        let value = make();
        self.chunks.cell(ix).get_or_init(|| value)
    }

    /// Like [`get_or_set`](Self::get_or_set), but only one thread calls `make`, which must not access the same cell.
    #[inline]
    pub fn get_or_set_once(&self, ix: usize, make: impl FnOnce() -> T) -> &T {
        match self.get(ix) {
            Some(value) => value,
            None => self.chunks.cell(ix).get_or_init(make),
        }
    }

    /// Writes cell `ix`; keeps what is there if it was written before.
    pub fn set(&self, ix: usize, value: T) {
        // The loser of a race drops its value. The caller guarantees that both are equal.
        let _ = self.chunks.cell(ix).set(value);
    }

    /// The contiguous cells starting at `ix`, at least up to the next multiple of 64.
    #[inline]
    pub fn cells(&self, ix: usize) -> &[OnceLock<T>] {
        self.chunks.cells(ix)
    }

    /// Size of the chunks in bytes, excluding heap memory owned by the values.
    pub fn bytes(&self) -> usize {
        self.chunks.bytes()
    }
}

#[cfg(test)]
mod tests {
    use super::super::chunks::*;
    use super::*;

    #[test]
    fn places_are_dense_and_unique() {
        let mut expected = (0, 0);
        for ix in 0..10_000 {
            assert_eq!(place(ix), expected);
            expected.1 += 1;
            if expected.1 == FIRST_CHUNK << expected.0 {
                expected = (expected.0 + 1, 0);
            }
        }
    }

    #[test]
    fn neighbours_are_together_up_to_the_next_multiple_of_the_first_chunk() {
        let table = Table::default();
        (0..1_000).for_each(|ix| table.set(ix, ix));
        for ix in 0..900 {
            let cells = table.cells(ix);
            let count = FIRST_CHUNK - ix % FIRST_CHUNK;
            assert!(cells[..count].iter().zip(ix..).all(|(cell, ix)| cell.get() == Some(&ix)));
        }
    }

    #[test]
    fn a_cell_keeps_its_first_value() {
        let table = Table::default();
        assert_eq!(table.get(1_000), None);
        table.set(1_000, "first");
        table.set(1_000, "second");
        assert_eq!(table.get_or_set(1_000, || "third"), &"first");
        assert_eq!(table.get(999), None);
    }
}
