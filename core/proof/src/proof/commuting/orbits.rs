//! Which of the images of a state does the search store?
//!
//! An *exchange* swaps two neighbouring members of a role, and the *image* of a state is what the swap makes of it. All
//! images have the same runs up to names, so any of them can stand for the state. The choice here only aims at giving
//! most images of a state the same representative. A poor choice costs states, and is never unsound.
//!
//! Each member gets a *signature*: a hash of its part in the state, which does not depend on names. The members are
//! then sorted by signature. For example, suppose that having voted gives the signature 3, and not having voted 8:
//!
//! ```text
//! state                      signatures of A, B    exchanges    representative
//! A has voted, B has not     3, 8                  none         A has voted, B has not
//! B has voted, A has not     8, 3                  A with B     A has voted, B has not
//! ```
//!
//! Members with equal signatures stay in their order. Mostly their exchange changes nothing anyway.
//!
//! A signature is built from *classes*. A class is a number that a pair of a value and a member shares with all its
//! images: (`Vote(A)`, A) and (`Vote(B)`, B) have one class, and (`Vote(A)`, B) has another. The values are *slots*,
//! which are states of nodes without their inboxes, messages, and histories. A *word* is a slot with an inbox.

use std::hash::{BuildHasher, Hash};

use quorate_system::store::{Numbered, grown};
use quorate_system::system::{Delivery, Word};
use rustc_hash::{FxBuildHasher, FxHashMap};
use smallvec::SmallVec;

use super::graphs::{EventId, Graphs, SlotId};
use super::images::{ExchangeIx, Images};
use super::network::{Network, SearchState};
use super::words::{Flight, Inbox};

/// The number of a list of exchanges, which are applied from first to last.
pub(super) type RenamingId = u32;

/// The number of the empty list of exchanges.
const IDENTITY: RenamingId = 0;
/// The most pairs that get one class together. Further images get another class, which only makes signatures less
/// useful.
const ORBIT_MAX: usize = 1 << 16;

/// Indexed by node: the signature of each member.
type Signatures = SmallVec<u64, 16>;

/// A part of a state that has images.
#[derive(Clone, Copy)]
enum Renamable {
    Slot(SlotId),
    Message(EventId),
    History(Word),
}

impl Renamable {
    /// Returns the image of the value under an exchange.
    fn image(self, graphs: &mut Graphs<'_>, images: &mut Images, exchange: ExchangeIx) -> Self {
        match self {
            Self::Slot(slot) => Self::Slot(images.slot(graphs, slot, exchange)),
            Self::Message(message) => Self::Message(images.event(graphs, message, exchange)),
            Self::History(history) => Self::History(images.history(graphs, history, exchange)),
        }
    }
}

/// The representatives of one round. The valid exchanges must not change while it is used.
pub(super) struct Orbits {
    /// Indexed by [`RenamingId`].
    renamings: Numbered<Box<[ExchangeIx]>>,
    /// Indexed by `slot * node_count + member`: the class of the pair. `None` until it is needed.
    slot_classes: Vec<Option<u32>>,
    /// Indexed by `message * node_count + member`.
    message_classes: Vec<Option<u32>>,
    /// Indexed by `history * node_count + member`.
    history_classes: Vec<Option<u32>>,
    /// The number of pairs that have a class.
    classed_count: usize,
    /// Indexed by word: the number of its row in `shares`. `None` until it is needed.
    share_rows: Vec<Option<u32>>,
    /// Indexed by `row * node_count + member`: what a word adds to the signature of the member.
    shares: Vec<u64>,
    /// The images of words.
    renamed_words: FxHashMap<(Word, RenamingId), Word>,
}

impl Orbits {
    pub(super) fn new() -> Self {
        Self {
            renamings: Numbered::from_iter([Box::default()]),
            slot_classes: Vec::new(),
            message_classes: Vec::new(),
            history_classes: Vec::new(),
            classed_count: 0,
            share_rows: Vec::new(),
            shares: Vec::new(),
            renamed_words: FxHashMap::default(),
        }
    }

    /// Returns the exchanges of a renaming, in the order in which they are applied.
    pub(super) fn exchanges(&self, renaming: RenamingId) -> &[ExchangeIx] {
        &self.renamings[renaming as usize]
    }

    /// Replaces a state with the image that stands for it, and returns the renaming that leads there.
    pub(super) fn represent(
        &mut self,
        network: &mut Network<'_>,
        images: &mut Images,
        state: &mut SearchState,
    ) -> RenamingId {
        if images.valid().is_empty() {
            return IDENTITY;
        }
        let node_count = network.graphs.node_count();
        network.graphs.add_work(node_count as u64);

        // Sort the members by swapping neighbours. That moves the words to their new positions, and renames the
        // history.
        let mut signatures = self.signatures(network, images, state);
        let mut exchanges = SmallVec::<ExchangeIx, 32>::new();
        while let Some(exchange) = first_out_of_order(images, &signatures) {
            let [one, other] = images.pair(exchange);
            signatures.swap(one, other);
            state.swap(one, other);
            if images.renames_history() {
                state[node_count] = images.history(&mut network.graphs, state[node_count], exchange);
            }
            exchanges.push(exchange);
        }

        // The names within the words are changed once, by all exchanges together.
        let renaming = self.renaming_id(&exchanges);
        if renaming != IDENTITY {
            for word in &mut state[..node_count] {
                let cached = self.renamed_words.entry((*word, renaming));
                *word = *cached.or_insert_with(|| renamed_word(network, images, *word, &exchanges));
            }
        }

        debug_assert!((0..node_count).all(|node| network.graphs.slot(network.slot(state[node])).node == node));
        renaming
    }

    /// Returns the number of a list of exchanges. Only a new list is copied.
    #[inline]
    fn renaming_id(&mut self, exchanges: &[ExchangeIx]) -> RenamingId {
        let index = match self.renamings.get_index_of(exchanges) {
            Some(index) => index,
            None => self.renamings.insert_full(exchanges.into()).0,
        };
        index as RenamingId
    }

    /// Returns the signature of each member: the sum of its shares in all words, and in the history.
    ///
    /// A sum does not depend on the order of the words. So in an image of the state, the image of a member gets the
    /// same signature.
    #[inline]
    fn signatures(&mut self, network: &mut Network<'_>, images: &mut Images, state: &[Word]) -> Signatures {
        let node_count = network.graphs.node_count();
        let mut signatures = Signatures::from_elem(0, node_count);

        for &word in &state[..node_count] {
            let cached = self.share_rows.get(word as usize).copied().flatten();
            let row = cached.unwrap_or_else(|| self.add_shares(network, images, word));
            for (signature, share) in signatures.iter_mut().zip(&self.shares[row as usize * node_count..]) {
                *signature = signature.wrapping_add(*share);
            }
        }

        if images.renames_history() {
            let history = Renamable::History(state[node_count]);
            for (member, signature) in signatures.iter_mut().enumerate() {
                *signature = signature.wrapping_add(self.class_hash(&mut network.graphs, images, history, member));
            }
        }
        signatures
    }

    /// Computes what a word adds to the signature of each member, and returns the number of that row of `shares`.
    ///
    /// The share is a hash of the classes of the slot and of each message. The order of an inbox depends on names, so
    /// the hashes of the messages are summed. Each includes only its position within its own channel.
    fn add_shares(&mut self, network: &mut Network<'_>, images: &mut Images, word: Word) -> u32 {
        let slot = network.slot(word);
        let inbox = Inbox::from(network.inbox(word));
        let graphs = &mut network.graphs;
        graphs.add_work((graphs.node_count() * (1 + inbox.len())) as u64 / 2);

        let row = (self.shares.len() / graphs.node_count()) as u32;
        for member in 0..graphs.node_count() {
            let mut sum = self.class_hash(graphs, images, Renamable::Slot(slot), member);
            for (index, flight) in inbox.iter().enumerate() {
                let position = position_in_channel(graphs, &inbox, index);
                let class = self.class_hash(graphs, images, Renamable::Message(flight.message), member);
                sum = sum.wrapping_add(mixed((class, position, flight.has_arrived)));
            }
            self.shares.push(mixed(sum));
        }

        *grown(&mut self.share_rows, word as usize, || None) = Some(row);
        row
    }

    /// Returns a hash of the class of a value and a member.
    #[inline]
    fn class_hash(&mut self, graphs: &mut Graphs<'_>, images: &mut Images, value: Renamable, member: usize) -> u64 {
        let cached = *self.class_entry(graphs, value, member);
        let class = cached.unwrap_or_else(|| self.add_class(graphs, images, value, member));
        mixed(class as usize)
    }

    /// Returns the place where the class of a value and a member is stored.
    #[inline]
    fn class_entry(&mut self, graphs: &Graphs<'_>, value: Renamable, member: usize) -> &mut Option<u32> {
        let (classes, number) = match value {
            Renamable::Slot(slot) => (&mut self.slot_classes, slot),
            Renamable::Message(message) => (&mut self.message_classes, message),
            Renamable::History(history) => (&mut self.history_classes, history),
        };
        grown(classes, number as usize * graphs.node_count() + member, || None)
    }

    /// Gives a new class to a pair of a value and a member, and to all its images up to [`ORBIT_MAX`]. Returns the
    /// class.
    ///
    /// The class is unused so far, because it is derived from a count that grows with each class.
    #[cold]
    fn add_class(&mut self, graphs: &mut Graphs<'_>, images: &mut Images, value: Renamable, member: usize) -> u32 {
        let class = self.classed_count as u32 + 1;
        let count_limit = self.classed_count + ORBIT_MAX;
        let exchanges = images.valid().to_vec();

        let mut pending = vec![(value, member)];
        while self.classed_count < count_limit
            && let Some((value, member)) = pending.pop()
        {
            let earlier_class = self.class_entry(graphs, value, member).replace(class);
            if earlier_class.is_some() {
                continue;
            }

            self.classed_count += 1;
            graphs.add_work(exchanges.len() as u64);
            for &exchange in &exchanges {
                pending.push((value.image(graphs, images, exchange), images.node(member, exchange)));
            }
        }
        class
    }

    /// Estimates the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        let classes = self.slot_classes.len() + self.message_classes.len() + self.history_classes.len();
        (classes + self.share_rows.len() + self.shares.len()) * 8 + self.renamed_words.capacity() * 16
    }
}

/// Returns the first valid exchange whose two members are in descending order of their signatures.
///
/// Applying it removes an inversion, so repeating that ends, as in a bubble sort.
#[inline]
fn first_out_of_order(images: &Images, signatures: &[u64]) -> Option<ExchangeIx> {
    images.valid().iter().copied().find(|exchange| {
        let [one, other] = images.pair(*exchange);
        signatures[one] > signatures[other]
    })
}

/// Returns how many messages of the same sender are ahead of the one at this index. It is 0 on a network without order.
fn position_in_channel(graphs: &Graphs<'_>, inbox: &[Flight], index: usize) -> usize {
    if graphs.delivery() != Delivery::InOrder {
        return 0;
    }

    let sender = graphs.event(inbox[index].message).sender;
    inbox[..index].iter().filter(|ahead| graphs.event(ahead.message).sender == sender).count()
}

/// Returns the image of a word under several exchanges: the image of its slot, with the images of its messages.
fn renamed_word(network: &mut Network<'_>, images: &mut Images, word: Word, exchanges: &[ExchangeIx]) -> Word {
    let mut slot = network.slot(word);
    let mut inbox = Inbox::from(network.inbox(word));
    let graphs = &mut network.graphs;
    graphs.add_work((exchanges.len() * (1 + inbox.len())) as u64 / 4);

    for exchange in exchanges {
        slot = images.slot(graphs, slot, *exchange);
    }
    for flight in &mut inbox {
        flight.message = images.renamed_event(graphs, flight.message, exchanges);
    }
    network.word(slot, inbox)
}

/// Returns a hash that is suitable for sums. The plain hash is almost linear, so sums of its values would often
/// collide.
fn mixed(value: impl Hash) -> u64 {
    let hash = FxBuildHasher.hash_one(value);
    FxBuildHasher.hash_one(hash ^ (hash >> 29)).wrapping_mul(hash | 1)
}
