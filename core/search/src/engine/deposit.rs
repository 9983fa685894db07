//! Moves the bits of a word to their places in a key, by one lookup for each byte.
//!
//! The time does not depend on how many pieces the word has, and there is no branch to mispredict.

use std::sync::Arc;

use quorate_system::system::Edit;

use super::key::{Key, xor};
use super::packing::Packing;

/// The tables of one packing.
#[derive(Debug)]
pub(super) struct Deposit<const N: usize> {
    pub(super) packing: Arc<Packing>,
    /// By position.
    words: Vec<WordTables<N>>,
}

#[derive(Debug)]
struct WordTables<const N: usize> {
    /// By byte of the word and its value.
    keys: [[Key<N>; 256]; 4],
    /// All bits of the word in a key, and their number.
    mask: Key<N>,
    bit_count: usize,
}

impl<const N: usize> Deposit<N> {
    /// For wider keys the tables would take megabytes, and save nothing.
    const HAS_TABLES: bool = N <= 4;

    #[inline(never)]
    pub(super) fn new(packing: &Arc<Packing>) -> Self {
        let mut deposit = Self { packing: Arc::clone(packing), words: Vec::new() };
        if Self::HAS_TABLES {
            let empty = || WordTables { keys: [[[0; N]; 256]; 4], mask: [0; N], bit_count: 0 };
            deposit.words.resize_with(packing.word_count(), empty);
        }
        deposit.widen(packing);
        deposit
    }

    /// Adds the new bits of a packing of the same family.
    #[inline(never)]
    pub(super) fn widen(&mut self, packing: &Arc<Packing>) {
        assert_eq!(packing.family, self.packing.family, "the known bits stay where they are");
        self.packing = Arc::clone(packing);
        if !Self::HAS_TABLES {
            return;
        }
        // The bits of a word come in ascending order, so each doubles the filled part of a table.
        packing.for_each_bit(|bit| {
            let WordTables { keys, mask, bit_count } = &mut self.words[bit.position];
            if bit.of_word == *bit_count {
                let keys = &mut keys[bit.of_word / 8];
                let filled = 1 << (bit.of_word % 8);
                keys.copy_within(..filled, filled);
                for key in keys[filled..2 * filled].iter_mut().chain([mask]) {
                    key[bit.of_key / 64] |= 1 << (bit.of_key % 64);
                }
                *bit_count += 1;
            }
        });
    }

    /// Replaces the word at one position in the keys of the edited steps. Returns whether all words have room.
    #[inline(never)]
    pub(super) fn apply(&self, position: usize, edits: &[Edit], keys: &mut [Key<N>]) -> bool {
        let mut all_bits = 0;
        if Self::HAS_TABLES {
            let WordTables { keys: tables, mask, .. } = &self.words[position];
            let others = mask.map(|limb| !limb);
            for &Edit { step_ix, word } in edits {
                let key = &mut keys[step_ix as usize];
                let cleared = std::array::from_fn(|limb| key[limb] & others[limb]);
                let bytes = tables.iter().zip(word.to_le_bytes());
                *key = bytes.fold(cleared, |key, (table, byte)| xor(key, &table[usize::from(byte)]));
                all_bits |= word;
            }
        } else {
            for &Edit { step_ix, word } in edits {
                self.packing.set(&mut keys[step_ix as usize], position, word);
                all_bits |= word;
            }
        }
        all_bits <= self.packing.largest(position)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use quorate_system::system::Word;

    use super::*;

    /// Edits the key of `before` until it is that of `after`, in a packing whose words are split into pieces.
    fn assert_agrees<const N: usize>(before: [Word; 5], after: [Word; 5]) {
        let mut packing = Arc::new(Packing::with_room_for(&[0; 5], 0));
        let mut deposit = Deposit::<N>::new(&packing);
        let mut keys = [[0; N]; 2];
        let mut expected = [0; N];
        for words in [29, 22, 21, 9, 0].into_iter().flat_map(|shift| [before, after].map(|it| it.map(|w| w >> shift))) {
            packing = Arc::new(packing.widened(&words));
            deposit.widen(&packing);
        }
        assert!(packing.pack(&before, &mut keys[1]) && packing.pack(&after, &mut expected));
        for (position, word) in after.into_iter().enumerate() {
            assert!(deposit.apply(position, &[Edit { step_ix: 1, word }], &mut keys));
        }
        assert_eq!(keys, [[0; N], expected]);
        let edits = [packing.largest(0) + 1, 0].map(|word| Edit { step_ix: 0, word });
        assert!(!deposit.apply(0, &edits, &mut keys));
    }

    proptest! {
        #![proptest_config(quorate_test_support::effort::seeded(256))]

        #[test]
        fn keys_agree_with_the_packing([mut before, mut after] in any::<[[Word; 5]; 2]>()) {
            // Some word must be too large for the first position.
            (before[0], after[0]) = (before[0] >> 1, after[0] >> 1);
            assert_agrees::<4>(before, after);
            assert_agrees::<8>(before, after);
        }
    }
}
