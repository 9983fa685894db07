//! Lossless packing of state vectors into keys of a few 64-bit limbs.
//!
//! The words of a state are small numbers, so the whole vector fits in a few dozen bits. The key *is* the state, so
//! keys never collide. The width of each word is discovered during the search. A word that outgrows its bits gets more
//! above all others, where existing keys have zeros, so those keys stay valid. A word can therefore be split into
//! pieces. A search [compacts](Packing::compacted) its packing while it has few states.

use quorate_system::system::{BATCH_STATES, Column, Word};
use serde::{Deserialize, Serialize};

/// The bit of a key's first limb that no word uses. It is free for use as a mark.
pub(super) const MARK: u64 = 1 << 63;

/// The supported limb counts. The largest holds 2,047 bits.
pub(super) const LIMB_COUNTS: [usize; 5] = [1, 2, 4, 8, 32];

/// The position of each word in a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Packing {
    /// By word.
    places: Vec<Place>,
    /// The extra pieces of words with more than two, sorted by word.
    further: Vec<Piece>,
    /// By limb: the bits in use, from the lowest up.
    used: Vec<u32>,
    pub(super) limb_count: usize,
    /// Packings with the same number agree on every key that both can make.
    pub(super) family: u32,
}

/// The position of a word.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Place {
    /// The largest value that fits.
    largest: Word,
    /// Its two lowest pieces. Unused ones have no bits.
    pieces: [Piece; 2],
    /// Where the others start in `further`, if there are any.
    further: u16,
}

/// Some neighbouring bits of a word.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Piece {
    word: u32,
    limb: u8,
    /// The place in the limb of its lowest bit.
    shift: u8,
    /// The place in the word of its lowest bit.
    from: u8,
    /// The mask of its width.
    mask: Word,
}

impl Piece {
    /// Extracts this piece from a word, shifted to its position in the limb.
    #[inline]
    fn of(self, word: Word) -> u64 {
        u64::from(word >> self.from & self.mask) << self.shift
    }

    /// Extracts this piece from a key, shifted to its position in the word.
    #[inline]
    fn taken(self, key: &[u64]) -> Word {
        let limb = match key {
            [only] => only,
            _ => &key[usize::from(self.limb)],
        };
        ((limb >> self.shift) as Word & self.mask) << self.from
    }
}

/// Bits that numbers up to `max` need.
fn bits(max: Word) -> u32 {
    max.bit_width()
}

/// Bits of a limb that words may use.
fn capacity(limb: usize) -> u32 {
    if limb == 0 { 63 } else { 64 }
}

impl Packing {
    /// A packing with room for words up to `maxima`.
    ///
    /// # Panics
    /// If the words need more than 2,047 bits.
    pub(super) fn with_room_for(maxima: &[Word], family: u32) -> Self {
        let places = vec![Place::default(); maxima.len()];
        let mut packing = Self { places, further: Vec::new(), used: vec![0], limb_count: 1, family };
        packing.widen(maxima);
        packing
    }

    /// Widens the packing for words up to `maxima`. Existing keys stay valid.
    ///
    /// # Panics
    /// If the words need more than 2,047 bits.
    pub(super) fn widened(&self, maxima: &[Word]) -> Self {
        let mut wider = self.clone();
        wider.widen(maxima);
        wider
    }

    /// A packing of a new family with the same room, in which the bits of each word are adjacent.
    pub(super) fn compacted(&self) -> Self {
        Self::with_room_for(&self.maxima(), self.family + 1)
    }

    /// The largest word that fits at each position.
    pub(super) fn maxima(&self) -> Vec<Word> {
        self.places.iter().map(|place| place.largest).collect()
    }

    /// The largest word that fits at a position.
    pub(super) fn largest(&self, position: usize) -> Word {
        self.places[position].largest
    }

    pub(super) fn word_count(&self) -> usize {
        self.places.len()
    }

    /// Visits every bit that is in use, those of one word in ascending order.
    #[inline]
    pub(super) fn for_each_bit(&self, mut visit: impl FnMut(Bit)) {
        for piece in self.pieces() {
            for bit in 0..bits(piece.mask) as usize {
                visit(Bit {
                    position: piece.word as usize,
                    of_word: usize::from(piece.from) + bit,
                    of_key: usize::from(piece.limb) * 64 + usize::from(piece.shift) + bit,
                });
            }
        }
    }

    /// Appends `keys` to `out` in another packing, which has room for them. They keep their marks.
    pub(super) fn repack(&self, keys: &[u64], to: &Self, out: &mut Vec<u64>) {
        // By bit of an old key: its place in a new one.
        let mut of_word = vec![[0; Word::BITS as usize]; to.word_count()];
        let mut places = vec![0; self.limb_count * 64];
        to.for_each_bit(|bit| of_word[bit.position][bit.of_word] = bit.of_key);
        self.for_each_bit(|bit| places[bit.of_key] = of_word[bit.position][bit.of_word]);
        places[MARK.ilog2() as usize] = MARK.ilog2() as usize;
        // Sorted keys differ in few bits, so each is made from the last.
        let mut last = vec![0; self.limb_count];
        let mut repacked = vec![0; to.limb_count];
        for key in keys.chunks_exact(self.limb_count) {
            for ((limb, last), places) in key.iter().zip(&mut last).zip(places.as_chunks::<64>().0) {
                let mut flipped = std::mem::replace(last, *limb) ^ limb;
                while flipped != 0 {
                    let place = places[flipped.trailing_zeros() as usize];
                    repacked[place / 64] ^= 1 << (place % 64);
                    flipped &= flipped - 1;
                }
            }
            out.extend(repacked.iter().copied());
        }
    }

    fn widen(&mut self, maxima: &[Word]) {
        for (word_ix, max) in maxima.iter().enumerate() {
            let need = bits(*max);
            let width = self.width(word_ix);
            if need > width {
                self.give(word_ix, need - width);
            }
        }
        let limb_count = LIMB_COUNTS.into_iter().find(|count| *count >= self.used.len());
        self.limb_count = limb_count.expect("a state of at most 2,047 bits");
    }

    /// Adds `width` bits to a word.
    fn give(&mut self, word_ix: usize, mut width: u32) {
        let mut from = self.width(word_ix);
        self.places[word_ix].largest = Word::MAX >> (Word::BITS - from - width);
        while width > 0 {
            let limb = self.used.len() - 1;
            let taken = width.min(capacity(limb) - self.used[limb]);
            if taken == 0 {
                self.used.push(0);
                continue;
            }
            self.add(Piece {
                word: word_ix as u32,
                limb: limb as u8,
                shift: self.used[limb] as u8,
                from: from as u8,
                mask: Word::MAX >> (Word::BITS - taken),
            });
            self.used[limb] += taken;
            (from, width) = (from + taken, width - taken);
        }
    }

    fn add(&mut self, piece: Piece) {
        let word_ix = piece.word as usize;
        if let Some(none) = self.places[word_ix].pieces.iter_mut().find(|piece| piece.mask == 0) {
            *none = piece;
            return;
        }
        let at = usize::from(self.places[word_ix].further) + self.further(word_ix).count();
        self.further.insert(at, piece);
        self.places[word_ix + 1..].iter_mut().for_each(|place| place.further += 1);
    }

    /// The pieces of a word beyond the first two.
    #[inline]
    fn further(&self, word_ix: usize) -> impl Iterator<Item = &Piece> {
        let from = usize::from(self.places[word_ix].further);
        self.further[from..].iter().take_while(move |piece| piece.word as usize == word_ix)
    }

    /// The bits of a limb that words use.
    pub(super) fn used(&self, limb: usize) -> u32 {
        self.used.get(limb).copied().unwrap_or_default()
    }

    /// The bits that a word has.
    fn width(&self, word_ix: usize) -> u32 {
        bits(self.places[word_ix].largest)
    }

    /// Writes the key of `words` into `key`, which is all zeros. `false` if a word has no room.
    ///
    /// # Panics
    /// If the key has too few limbs.
    pub(super) fn pack(&self, words: &[Word], key: &mut [u64]) -> bool {
        for piece in self.pieces() {
            key[usize::from(piece.limb)] |= piece.of(words[piece.word as usize]);
        }
        self.places.iter().zip(words).all(|(place, word)| *word <= place.largest)
    }

    /// Replaces, in `key`, the word at `position`. `false` if the new one has no room.
    #[inline]
    pub(super) fn replace(&self, key: &mut [u64], position: usize, before: Word, after: Word) -> bool {
        let place = &self.places[position];
        let difference = before ^ after;
        // Always process both pieces, which is cheaper than a branch.
        for piece in place.pieces {
            turn(key, piece.limb, piece.of(difference));
        }
        for piece in self.further(position) {
            turn(key, piece.limb, piece.of(difference));
        }
        after <= place.largest
    }

    /// Writes the bits of a word that have room into `key`.
    pub(super) fn set(&self, key: &mut [u64], position: usize, word: Word) {
        for piece in self.places[position].pieces.iter().chain(self.further(position)) {
            let limb = &mut key[usize::from(piece.limb)];
            *limb = *limb & !piece.of(Word::MAX) | piece.of(word);
        }
    }

    /// Writes the words of `key` into `words`. This is fastest with a fixed-size key.
    pub(super) fn unpack<K: AsRef<[u64]> + ?Sized>(&self, key: &K, words: &mut [Word]) {
        let key = key.as_ref();
        for (place, word) in self.places.iter().zip(&mut *words) {
            let [low, high] = place.pieces;
            *word = low.taken(key);
            if high.mask != 0 {
                *word |= high.taken(key);
            }
        }
        for piece in &self.further {
            words[piece.word as usize] |= piece.taken(key);
        }
    }

    /// Writes the words of up to a batch of keys into columns, by position.
    #[inline(never)]
    pub(super) fn unpack_all(&self, keys: &[u64], columns: &mut [Column]) {
        let count = keys.len() / self.limb_count;
        columns.iter_mut().for_each(|column| column[..count].fill(0));
        // Loops over numbers of 32 bits are the ones that the compiler vectorises.
        let mut halves = [[0; BATCH_STATES]; 2];
        for limb in 0..self.used.len() {
            let [low, high] = &mut halves;
            for ((low, high), key) in low.iter_mut().zip(high).zip(keys.chunks_exact(self.limb_count)) {
                (*low, *high) = (key[limb] as Word, (key[limb] >> Word::BITS) as Word);
            }
            for piece in self.pieces().filter(|piece| usize::from(piece.limb) == limb) {
                let words = &mut columns[piece.word as usize][..count];
                let shift = u32::from(piece.shift) % Word::BITS;
                let mut add = |half: &Column, shift: u32, mask: Word, from: u32| {
                    words.iter_mut().zip(half).for_each(|(word, half)| *word |= (half >> shift & mask) << from);
                };
                add(&halves[usize::from(piece.shift) / Word::BITS as usize], shift, piece.mask, piece.from.into());
                let taken = Word::BITS - shift;
                if bits(piece.mask) > taken {
                    add(&halves[1], 0, piece.mask >> taken, u32::from(piece.from) + taken);
                }
            }
        }
    }

    /// All pieces, those of one word from the lowest up.
    fn pieces(&self) -> impl Iterator<Item = &Piece> {
        self.places.iter().flat_map(|place| &place.pieces).filter(|piece| piece.mask > 0).chain(&self.further)
    }
}

/// Where one bit of a state is, counted from the lowest.
#[derive(Clone, Copy, Debug)]
pub(super) struct Bit {
    pub(super) position: usize,
    pub(super) of_word: usize,
    pub(super) of_key: usize,
}

/// Unpacks a sequence of keys by flipping the bits in which each differs from the last. Sorted keys differ in few.
#[derive(Debug)]
pub(super) struct Unpacker {
    /// By limb: its last value, and for each of its bits the position of a word and the bit there.
    limbs: Vec<(u64, [(u32, Word); 64])>,
    words: Vec<Word>,
}

impl Unpacker {
    pub(super) fn new(packing: &Packing) -> Self {
        let mut limbs = vec![(0, [(0, 0); 64]); packing.used.len()];
        packing.for_each_bit(|bit| limbs[bit.of_key / 64].1[bit.of_key % 64] = (bit.position as u32, 1 << bit.of_word));
        Self { limbs, words: vec![0; packing.places.len()] }
    }

    /// The words of a key, which may have a mark.
    #[inline]
    pub(super) fn words(&mut self, key: &[u64]) -> &[Word] {
        let mut used = !MARK;
        for (limb, (last, bits)) in key.iter().zip(&mut self.limbs) {
            let mut flipped = (std::mem::replace(last, *limb) ^ limb) & std::mem::replace(&mut used, u64::MAX);
            while flipped != 0 {
                let (position, bit) = bits[flipped.trailing_zeros() as usize];
                self.words[position as usize] ^= bit;
                flipped &= flipped - 1;
            }
        }
        &self.words
    }
}

/// Flips these bits of a limb.
#[inline]
fn turn(key: &mut [u64], limb: u8, bits: u64) {
    match key {
        // Avoid computed indices, so that short keys stay in registers.
        [only] => *only ^= bits,
        [low, high] => {
            *low ^= if limb == 0 { bits } else { 0 };
            *high ^= if limb == 0 { 0 } else { bits };
        }
        _ => key[usize::from(limb)] ^= bits,
    }
}

/// Updates `maxima` to the element-wise maximum.
pub(super) fn raise(maxima: &mut [Word], words: &[Word]) {
    maxima.iter_mut().zip(words).for_each(|(max, word)| *max = (*max).max(*word));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_round_trip() {
        for word_count in [1, 2, 7, 20, 60] {
            let maxima: Vec<Word> = (0..word_count).map(|ix| (1 << (ix % 30)) as Word).collect();
            let packing = Packing::with_room_for(&maxima, 0);
            let mut key = vec![0; packing.limb_count];
            assert!(packing.pack(&maxima, &mut key));
            assert_eq!(key[0] & MARK, 0);
            let mut words = vec![0; word_count];
            packing.unpack(&key, &mut words);
            assert_eq!(words, maxima);

            let mut replaced = key.clone();
            assert!(packing.replace(&mut replaced, word_count - 1, maxima[word_count - 1], 0));
            words[word_count - 1] = 0;
            let mut expected = vec![0; packing.limb_count];
            assert!(packing.pack(&words, &mut expected));
            assert_eq!(replaced, expected);
        }
    }

    #[test]
    fn oversized_word_is_detected() {
        let packing = Packing::with_room_for(&[1; 31], 0);
        let mut key = [0];
        let mut words = [1; 31];
        assert!(packing.pack(&words, &mut key));
        words[30] = 4;
        assert!(!packing.pack(&words, &mut [0]));
        assert!(!packing.replace(&mut key, 5, 1, 4));
    }

    /// Existing keys stay valid as words grow bit by bit across limb boundaries.
    #[test]
    fn keys_outlive_the_widening_of_words() {
        let mut packing = Packing::with_room_for(&[3; 9], 0);
        let words: Vec<Word> = (0..9).map(|word| word % 4).collect();
        let mut key = vec![0; 32];
        assert!(packing.pack(&words, &mut key));
        let mut maxima = [3; 9];
        for round in 0..9 * 28 {
            maxima[round * 5 % 9] |= 1 << (4 + round / 9);
            packing = packing.widened(&maxima);
            let mut again = vec![0; 32];
            assert!(packing.pack(&words, &mut again) && again == key);
            let mut large = vec![0; packing.limb_count];
            let mut back = [0; 9];
            assert!(packing.pack(&maxima, &mut large));
            packing.unpack(&large, &mut back);
            assert_eq!(back, maxima);
            let mut unpacker = Unpacker::new(&packing);
            assert_eq!(unpacker.words(&large), maxima);
            assert_eq!(unpacker.words(&key), words);
            let mut columns = vec![[Word::MAX; BATCH_STATES]; 9];
            packing.unpack_all(&[&large[..], &key[..packing.limb_count]].concat(), &mut columns);
            assert!((0..9).all(|position| columns[position][..2] == [maxima[position], words[position]]));
            let mut overwritten = large.clone();
            (0..9).for_each(|position| packing.set(&mut overwritten, position, words[position]));
            assert_eq!(overwritten, key[..packing.limb_count]);
            // Replace each word, however many pieces it has by now.
            for position in (0..9).map(|n| n * 4 % 9) {
                assert!(packing.replace(&mut large, position, maxima[position], words[position]));
            }
            assert_eq!(large, key[..packing.limb_count]);
        }
        assert_eq!(packing.limb_count, 8);
    }

    #[test]
    fn repacked_keys_keep_their_words_and_marks() {
        let scattered = Packing::with_room_for(&[1; 5], 0).widened(&[255; 5]).widened(&[Word::MAX; 5]);
        let compact = scattered.compacted();
        let keys = |packing: &Packing| -> Vec<u64> {
            let key = |n: Word| {
                let mut key = vec![0; packing.limb_count];
                assert!(packing.pack(&[1, 3, 5, 7, 9].map(|factor| (n * factor).wrapping_mul(0x9E37_79B1)), &mut key));
                key[0] |= if n.is_multiple_of(3) { MARK } else { 0 };
                key
            };
            (0..50).flat_map(key).collect()
        };
        let mut repacked = Vec::new();
        scattered.repack(&keys(&scattered), &compact, &mut repacked);
        assert_ne!(repacked, keys(&scattered));
        assert_eq!(repacked, keys(&compact));
    }

    #[test]
    fn no_bit_is_wasted_at_the_end_of_a_limb() {
        let packing = Packing::with_room_for(&[1 << 20; 6], 0);
        assert_eq!((packing.used(0), packing.used(1)), (63, 63));
    }
}
