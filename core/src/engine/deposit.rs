//! Moves the bits of a word to their places in a key, by one lookup for each byte.
//!
//! The time does not depend on how many pieces the word has, and there is no branch to mispredict.

use std::sync::Arc;

use super::key::{Key, xor};
use super::packing::Packing;
use crate::system::Word;

/// The tables of one packing.
#[derive(Debug)]
pub(super) struct Deposit<const N: usize> {
    packing: Arc<Packing>,
    /// By position: the bits of a word that have no room in a key.
    beyond: Vec<u64>,
    /// By position, byte and its value.
    keys: Vec<Key<N>>,
}

/// The entries for one position: four tables, and a gap so that positions do not compete for the same cache sets.
const STRIDE: usize = 4 * 256 + 8;

impl<const N: usize> Deposit<N> {
    /// For wider keys the tables would take megabytes, and save nothing.
    const HAS_TABLES: bool = N <= 4;

    #[inline(never)]
    pub(super) fn new(packing: &Arc<Packing>) -> Self {
        let word_count = packing.maxima().len();
        let keys = vec![[0; N]; if Self::HAS_TABLES { word_count * STRIDE } else { 0 }];
        let mut deposit = Self { packing: Arc::clone(packing), beyond: vec![u64::MAX; word_count], keys };
        deposit.widen(packing);
        deposit
    }

    /// Adds the new bits of a packing of the same family.
    #[inline(never)]
    pub(super) fn widen(&mut self, packing: &Arc<Packing>) {
        assert_eq!(packing.family, self.packing.family, "the known bits stay where they are");
        self.packing = Arc::clone(packing);
        // The bits of a word come in ascending order, so each doubles the filled part of a table.
        for bit in packing.bits() {
            let is_new = self.beyond[bit.position] >> bit.of_word & 1 == 1;
            self.beyond[bit.position] &= !(1 << bit.of_word);
            if !(is_new && Self::HAS_TABLES) {
                continue;
            }
            let (start, filled) = (bit.position * STRIDE + bit.of_word / 8 * 256, 1 << (bit.of_word % 8));
            for at in start..start + filled {
                self.keys[at + filled] = self.keys[at];
                self.keys[at + filled][bit.of_key / 64] |= 1 << (bit.of_key % 64);
            }
        }
    }

    /// The key that has only this word, and whether the word fits.
    #[inline(always)]
    pub(super) fn key(&self, position: usize, word: u64) -> (Key<N>, bool) {
        let fits = word & self.beyond[position] == 0;
        if !Self::HAS_TABLES {
            let mut key = [0; N];
            self.packing.replace(&mut key, position, 0, word as Word);
            return (key, fits);
        }
        let tables = &self.keys.as_chunks::<STRIDE>().0[position];
        let of_byte = |ix: usize| &tables[ix * 256 + usize::from(word.to_le_bytes()[ix])];
        (xor(xor(xor(*of_byte(0), of_byte(1)), of_byte(2)), of_byte(3)), fits)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn assert_agrees<const N: usize>(words: [Word; 5]) {
        let mut packing = Arc::new(Packing::with_room_for(&[0; 5], 0));
        let (mut deposit, mut expected) = (Deposit::<N>::new(&packing), [0; N]);
        for shift in [29, 22, 21, 9, 0] {
            packing = Arc::new(packing.widened(&words.map(|word| word >> shift)));
            deposit.widen(&packing);
        }
        assert!(packing.pack(&words, &mut expected));
        assert_eq!((0..5).fold([0; N], |key, at| xor(key, &deposit.key(at, words[at].into()).0)), expected);
        assert!(deposit.key(0, words[0].into()).1 && !deposit.key(0, 2 * u64::from(words[0]) + 1).1);
    }

    proptest! {
        #[test]
        fn keys_agree_with_the_packing(words in any::<[Word; 5]>()) {
            assert_agrees::<4>(words);
            assert_agrees::<8>(words);
        }
    }
}
