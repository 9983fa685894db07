//! What a part consists of.

use smallvec::SmallVec;

use crate::cluster::words::Words;
use crate::system::Word;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct PartValue {
    pub(super) leaf: usize,
    pub(super) word: Word,
    /// By hub: the number of an inbox with the leaf's messages to it.
    pub(super) sent: SmallVec<[u32; 4]>,
}

/// The number of the inbox with these flights.
pub(super) fn canonical(words: &Words, node: usize, flights: Vec<u32>) -> u32 {
    let inbox = words.rules().inbox().in_order(flights, |message| words.graphs().channel(node, message));
    words.number_inbox(node, inbox)
}

/// The word of a node with one more flight in its inbox.
pub(super) fn with_flight(words: &Words, node: usize, word: Word, flight: u32) -> Word {
    let flights = [words.inbox(node, word), &[flight]].concat();
    words.word(node, words.state_number(node, word), canonical(words, node, flights))
}
