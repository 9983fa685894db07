//! Which of its images stands for a state?
//!
//! An *exchange* swaps two neighbours among interchangeable nodes, and the *images* of a state are what exchanges make
//! of it. A state has a *word* for each node, which numbers an inbox and a *slot*, the node's own state.
//!
//! Any image would be sound. But a state can replace only states with the same slots and history, so all images should
//! get the same ones. For that, each node gets a *signature*, which describes its role in the state without its name.
//!
//! # Example
//!
//! Three servers have the exchanges 0 for `[0, 1]` and 1 for `[1, 2]`. Say that their slots give them these signatures:
//!
//! ```text
//! 9  4  4     a leader and two followers
//! 4  9  4     after exchange 0
//! 4  4  9     after exchange 1
//! ```
//!
//! The same slots result wherever the leader was. The followers are a *tie*.
//!
//! # Rules
//!
//! 1. The nodes are sorted by their signatures. The slots decide the upper half of a signature, and the messages the
//!    lower.
//! 2. If exchanging a tie changes the slots or the history, all orders of the ties are tried, and the best is taken.
//! 3. Nodes whose exchange changes neither are sorted by their messages again. So a state and one with more messages
//!    often have the same order.
//!
//! `lacks(Guard::…)` is `true` only in a test, which switches that rule off to show that it is needed.

use quorate_system::store::{Numbered, grown};
use quorate_system::system::Word;
use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use crate::proof::reduced::guards::Guard;
use crate::proof::reduced::images::{Exchange, SlotImages};
use crate::proof::reduced::words::{RoundState, RoundWords};

/// Exchanges, to be applied one after the other.
pub(super) type Renaming = SmallVec<Exchange, 16>;

/// A signature for each node.
type Signatures = SmallVec<u64, 16>;

/// The most orders of tied nodes that are tried. Leaving some out only costs states.
const ORDERS_MAX: usize = 720;

/// Chooses the images that stand for the states of one round.
pub(super) struct ImageChooser {
    /// The exchanges that the round may use.
    exchanges: Vec<Exchange>,
    /// Indexed by `word * node_count + node`: what the word adds to the signature of the node. 0 until it is computed.
    signatures: Vec<u64>,
    /// Maps sorted slots, followed by their history, to the renaming that leads to the best order of their ties.
    best_orders: FxHashMap<RoundState, Renaming>,
    renamings: Numbered<Renaming>,
    /// Maps a word and the number of a renaming to the node and the word of the image.
    word_images: FxHashMap<(Word, u32), (u32, Word)>,
    work: u64,
}

impl ImageChooser {
    pub(super) fn new(exchanges: Vec<Exchange>) -> Self {
        Self {
            exchanges,
            signatures: Vec::new(),
            best_orders: FxHashMap::default(),
            renamings: Numbered::default(),
            word_images: FxHashMap::default(),
            work: 0,
        }
    }

    pub(super) fn exchanges(&self) -> &[Exchange] {
        &self.exchanges
    }

    /// Returns a bound on the number of images of a value, with the value itself. With `n` exchanges that is
    /// `(n + 1)!`, which is reached if they all belong to one row of `n + 1` nodes.
    pub(super) fn image_count_max(&self) -> u64 {
        (2..=self.exchanges.len() as u64 + 1).fold(1, u64::saturating_mul)
    }

    /// Replaces a state by the image that stands for it, and returns the exchanges that lead there.
    #[inline]
    pub(super) fn represent(&mut self, words: &mut RoundWords<'_>, state: &mut RoundState) -> Renaming {
        if self.exchanges.is_empty() { Renaming::new() } else { self.sort_and_rename(words, state) }
    }

    /// Finds the renaming on the slots alone, which is cheap, and then applies it to each word once.
    fn sort_and_rename(&mut self, words: &mut RoundWords<'_>, state: &mut RoundState) -> Renaming {
        let node_count = words.tables().node_count();
        let signatures = self.signatures_of(words, &state[..node_count]);
        let mut slots = words.without_inboxes(state);
        slots.truncate(node_count + 1);

        let mut order = NodeOrder { signatures, slots, renaming: Renaming::new() };
        self.sort(words.images(), &mut order);
        self.work += 4 + order.renaming.len() as u64;

        if !order.renaming.is_empty() {
            self.rename(words, state, &order);
        }
        order.renaming
    }

    /// Applies the renaming of a sorted order to the words and the history of a state. Budgets belong to no node, and
    /// stay.
    #[inline]
    fn rename(&mut self, words: &mut RoundWords<'_>, state: &mut RoundState, order: &NodeOrder) {
        let node_count = order.signatures.len();
        let number = match self.renamings.get_index_of(&order.renaming) {
            Some(number) => number,
            None => self.renamings.insert_full(order.renaming.clone()).0,
        };

        for word in RoundState::from(&state[..node_count]) {
            let known = self.word_images.entry((word, number as u32));
            let (node, image) = *known.or_insert_with(|| words.image(word, &order.renaming));
            // A pool shows its key as its slot. Whether keys are symmetric is checked only after the round.
            debug_assert!(
                words.slot(image) == order.slots[node as usize] || words.has_pools(),
                "a word is renamed like its slot"
            );
            state[node as usize] = image;
        }

        if !words.tables().lacks(Guard::RenamedHistory) {
            state[node_count] = order.slots[node_count];
        }
    }

    /// Returns the signature of each node, given the word of each node. It is the sum of what each word adds, so it
    /// does not depend on the order of the nodes.
    fn signatures_of(&mut self, words: &mut RoundWords<'_>, node_words: &[Word]) -> Signatures {
        let node_count = node_words.len();
        let mut sums = Signatures::from_elem(0, node_count);

        for &word in node_words {
            let start = word as usize * node_count;
            let end = start + node_count;
            let is_computed = *grown(&mut self.signatures, end - 1, || 0) != 0;
            if !is_computed {
                words.write_signatures(word, &mut self.signatures[start..end]);
            }

            for (sum, share) in sums.iter_mut().zip(&self.signatures[start..end]) {
                *sum = sum.wrapping_add(*share);
            }
        }
        sums
    }

    /// Brings the nodes into the order that stands for all their orders, by the three rules of this module.
    fn sort(&mut self, images: &mut SlotImages<'_>, order: &mut NodeOrder) {
        order.sort_by_signatures(images, &self.exchanges);

        let mut ties: Renaming = self.exchanges.iter().copied().filter(|tie| order.is_tie(images.pair(*tie))).collect();
        if ties.iter().all(|tie| is_fixed(images, &order.slots, *tie)) {
            return;
        }

        let known = self.best_orders.entry(order.slots.clone());
        let best = known.or_insert_with(|| best_order(images, &order.slots, &ties, &mut self.work));
        for &exchange in &*best {
            order.exchange(images, exchange);
        }

        // These exchanges keep the best order of the slots, and only move messages.
        ties.retain(|tie| is_fixed(images, &order.slots, *tie));
        order.sort_by_signatures(images, &ties);
    }

    /// Returns the work so far, in steps of the full search.
    pub(super) fn work(&self) -> u64 {
        self.work + 10 * self.word_images.len() as u64
    }

    /// Estimates the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        let best_orders = self.best_orders.capacity() * size_of::<(RoundState, Renaming)>();
        self.signatures.len() * size_of::<u64>() + best_orders + self.word_images.capacity() * 16
    }
}

/// A state while its nodes are sorted.
struct NodeOrder {
    signatures: Signatures,
    /// A slot for each node, then the history.
    slots: RoundState,
    /// The exchanges that have led here from the original state.
    renaming: Renaming,
}

impl NodeOrder {
    /// Applies these exchanges until none has its nodes in descending order. This is a bubble sort, because only
    /// neighbours can be exchanged.
    #[inline]
    fn sort_by_signatures(&mut self, images: &mut SlotImages<'_>, exchanges: &[Exchange]) {
        while let Some(&exchange) = exchanges.iter().find(|exchange| self.is_descending(images.pair(**exchange))) {
            self.exchange(images, exchange);
        }
    }

    fn is_descending(&self, [one, other]: [usize; 2]) -> bool {
        self.signatures[one] > self.signatures[other]
    }

    /// Returns whether two signatures have the same upper half, which is the part that the slots decide.
    fn is_tie(&self, [one, other]: [usize; 2]) -> bool {
        (self.signatures[one] ^ self.signatures[other]) >> u32::BITS == 0
    }

    /// Applies one exchange. A signature does not depend on names, so it moves with its node.
    fn exchange(&mut self, images: &mut SlotImages<'_>, exchange: Exchange) {
        let [one, other] = images.pair(exchange);
        self.signatures.swap(one, other);
        exchange_slots(images, &mut self.slots, exchange);
        self.renaming.push(exchange);
    }
}

/// Applies an exchange to the slots of all nodes and to the history that follows them. Every slot is renamed, because
/// any node may mention the two that change places.
fn exchange_slots(images: &mut SlotImages<'_>, slots: &mut [Word], exchange: Exchange) {
    let (history, nodes) = slots.split_last_mut().expect("there is a history");
    *history = images.history(*history, exchange);
    for (node, slot) in nodes.iter_mut().enumerate() {
        (_, *slot) = images.slot(node, *slot, exchange);
    }

    let [one, other] = images.pair(exchange);
    nodes.swap(one, other);
}

/// Returns whether an exchange leaves the slots of all nodes, and the history that follows them, as they are.
fn is_fixed(images: &mut SlotImages<'_>, slots: &[Word], exchange: Exchange) -> bool {
    let (history, nodes) = slots.split_last().expect("there is a history");
    if images.history(*history, exchange) != *history {
        return false;
    }

    for (node, &slot) in nodes.iter().enumerate() {
        let (image_node, image_slot) = images.slot(node, slot, exchange);
        if nodes[image_node] != image_slot {
            return false;
        }
    }
    true
}

/// Returns the renaming to the best image that the exchanges `ties` make of these slots and their history.
///
/// The best image is changed by the fewest ties, so that nodes which are alike become neighbours. Among those it is the
/// lexicographically smallest. So each of these images leads to the same one, unless there are more than
/// [`ORDERS_MAX`].
fn best_order(images: &mut SlotImages<'_>, slots: &RoundState, ties: &[Exchange], work: &mut u64) -> Renaming {
    // The queue of a breadth-first search. The other two lists have the same indices.
    let mut orders = Numbered::from_iter([slots.clone()]);
    let mut renamings = vec![Renaming::new()];
    let mut changing_counts = Vec::new();

    while changing_counts.len() < orders.len().min(ORDERS_MAX) {
        let order_ix = changing_counts.len();
        let mut changing_count = 0;
        for &tie in ties {
            let mut image = orders[order_ix].clone();
            exchange_slots(images, &mut image, tie);

            let (image_ix, is_new) = orders.insert_full(image);
            changing_count += usize::from(image_ix != order_ix);
            if is_new {
                renamings.push(renamings[order_ix].iter().copied().chain([tie]).collect());
            }
        }
        changing_counts.push(changing_count);
        *work += 3 * ties.len() as u64;
    }

    let best_ix = (0..changing_counts.len()).min_by_key(|ix| (changing_counts[*ix], &orders[*ix]));
    renamings.swap_remove(best_ix.expect("the first order was tried"))
}
