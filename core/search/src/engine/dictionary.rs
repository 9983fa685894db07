//! Translates between the words of this process and those that all processes of a search share.

use hashbrown::HashMap;
use quorate_system::system::Word;
use rustc_hash::FxBuildHasher;

/// The translation of a word that has none yet. It is larger than every word.
pub(super) const UNKNOWN: u64 = u64::MAX;
/// Interned values have small, dense numbers. Larger words, such as a huge budget, are hashed.
const DENSE_WORDS: usize = 1 << 24;

/// A one-to-one map for each position of a state.
#[derive(Debug)]
pub(super) struct Dictionary {
    shared: Vec<WordMap>,
    local: Vec<WordMap>,
}

#[derive(Clone, Debug, Default)]
struct WordMap {
    /// `Word::MAX` refers to `sparse`.
    dense: Vec<Word>,
    sparse: HashMap<Word, Word, FxBuildHasher>,
}

impl WordMap {
    #[inline]
    fn get(&self, word: Word) -> u64 {
        match self.dense.get(word as usize) {
            None | Some(&Word::MAX) => self.get_sparse(word),
            Some(other) => u64::from(*other),
        }
    }

    #[cold]
    fn get_sparse(&self, word: Word) -> u64 {
        self.sparse.get(&word).map_or(UNKNOWN, |other| u64::from(*other))
    }

    fn insert(&mut self, word: Word, other: Word) {
        if word as usize >= DENSE_WORDS || other == Word::MAX {
            self.sparse.insert(word, other);
        } else {
            self.dense.resize(self.dense.len().max(word as usize + 1), Word::MAX);
            self.dense[word as usize] = other;
        }
    }
}

impl Dictionary {
    pub(super) fn new(word_count: usize) -> Self {
        Self { shared: vec![WordMap::default(); word_count], local: vec![WordMap::default(); word_count] }
    }

    pub(super) fn define(&mut self, position: usize, local: Word, shared: Word) {
        self.shared[position].insert(local, shared);
        self.local[position].insert(shared, local);
    }

    pub(super) fn bytes(&self) -> usize {
        let maps = self.shared.iter().chain(&self.local);
        maps.map(|map| (map.dense.len() + 2 * map.sparse.capacity()) * size_of::<Word>()).sum()
    }

    /// The shared word for a local one, or [`UNKNOWN`].
    #[inline]
    pub(super) fn shared(&self, position: usize, local: Word) -> u64 {
        self.shared[position].get(local)
    }

    /// The local word for a shared one.
    #[inline]
    pub(super) fn local(&self, position: usize, shared: Word) -> Word {
        self.local[position].get(shared).try_into().expect("a word is defined before its use")
    }

    /// Translates a shared state into `local`.
    pub(super) fn localise<'a>(&self, shared: &[Word], local: &'a mut Vec<Word>) -> &'a [Word] {
        local.clear();
        local.extend(shared.iter().enumerate().map(|(position, word)| self.local(position, *word)));
        local
    }
}
