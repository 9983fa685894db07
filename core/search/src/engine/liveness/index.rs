//! Which number has the state with this key?
//!
//! The index is a table with open addressing. It has no keys, so each comparison of one misses the cache. To avoid most
//! of those, the bits of a cell that the number leaves free have a *tag*, which is a part of the hash:
//!
//! ```text
//! 5,000,000 states    | tag: 9 bits | number: 23 bits |    one of 512 other keys is compared
//! ```

/// Marks a cell without a state. No number has all its bits set.
const EMPTY: u32 = u32::MAX;

/// The numbers of states, by the [`hash`] of their keys.
pub(super) struct StateIndex {
    cells: Vec<u32>,
    /// The bits of a cell that have the number.
    number_mask: u32,
}

/// Mixes all limbs into the high bits, which choose the cell, and into the middle ones, which are the tag.
#[inline]
pub(super) fn hash(key: &[u64]) -> u64 {
    let mixed = key.iter().fold(0_u64, |mixed, limb| {
        let mixed = (mixed ^ limb).wrapping_mul(0x9E37_79B9_7F4A_7C15);
        mixed ^ mixed >> 32
    });
    mixed.wrapping_mul(0xD6E8_FEB8_6659_FD93)
}

/// The size of a table that is three quarters full. At least one cell stays empty, so each look-up ends.
fn cell_count(state_count: usize) -> usize {
    state_count + state_count / 3 + 1
}

impl StateIndex {
    pub(super) fn bytes_for(state_count: usize) -> usize {
        cell_count(state_count) * size_of::<u32>()
    }

    /// An empty index for the numbers below `state_count`. `None` if those are too many.
    pub(super) fn new(state_count: usize) -> Option<Self> {
        (state_count < EMPTY as usize / 2).then(|| Self {
            cells: vec![EMPTY; cell_count(state_count)],
            number_mask: (state_count as u32 + 1).next_power_of_two() - 1,
        })
    }

    /// Adds new states, which get the numbers from `first` on.
    pub(super) fn extend(&mut self, first: u32, hashes: &[u64]) {
        self.prefetch(hashes);

        for (number, &hash) in (first..).zip(hashes) {
            let mut at = self.first_cell(hash);
            while self.cells[at] != EMPTY {
                at = self.cell_after(at);
            }
            self.cells[at] = self.tag(hash) | number;
        }
    }

    /// Reads the first cell of each hash. In so short a loop the misses of the cache overlap.
    #[inline]
    pub(super) fn prefetch(&self, hashes: &[u64]) {
        std::hint::black_box(hashes.iter().fold(0_u32, |all, hash| all | self.cells[self.first_cell(*hash)]));
    }

    /// The state with this hash that `has_key`. No state is ever removed, so it cannot be behind an empty cell.
    #[inline]
    pub(super) fn find(&self, hash: u64, has_key: impl Fn(u32) -> bool) -> Option<u32> {
        let mut at = self.first_cell(hash);
        while self.cells[at] != EMPTY {
            let number = self.cells[at] & self.number_mask;
            if self.cells[at] == self.tag(hash) | number && has_key(number) {
                return Some(number);
            }
            at = self.cell_after(at);
        }
        None
    }

    /// Where a look-up begins. The high half of the product scales the hash to the table without a division.
    #[inline]
    fn first_cell(&self, hash: u64) -> usize {
        ((u128::from(hash) * self.cells.len() as u128) >> u64::BITS) as usize
    }

    #[inline]
    fn cell_after(&self, at: usize) -> usize {
        if at + 1 == self.cells.len() { 0 } else { at + 1 }
    }

    #[inline]
    fn tag(&self, hash: u64) -> u32 {
        hash as u32 & !self.number_mask
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The largest hash has the last cell, and a tag that could make a cell look empty.
    #[test]
    fn each_state_is_found_even_among_equal_hashes() {
        for count in 0..70_u64 {
            let hashes: Vec<u64> = (0..count).map(|key| if key % 2 == 1 { u64::MAX } else { hash(&[key]) }).collect();
            let mut index = StateIndex::new(hashes.len()).unwrap();
            index.extend(0, &hashes);

            for (number, hash) in (0..).zip(hashes) {
                assert_eq!(index.find(hash, |other| other == number), Some(number));
                assert_eq!(index.find(hash, |_| false), None);
            }
        }
    }
}
