//! The image that stands for a state.
//!
//! Any image would be sound. But a state covers only those with the same slots and history, so all images should get the
//! same ones. Nodes are sorted by signatures of the slots, and remaining orders are tried. Nodes that are still alike are
//! sorted by their messages, so that a state and one that covers it often have the same order.

use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use super::guards::Guard;
use super::images::{Exchange, Images};
use super::words::{State, Words};
use crate::store::{Numbered, grown};
use crate::system::Word;

/// Exchanges, one after the other.
pub(super) type Renaming = SmallVec<[Exchange; 16]>;

/// The most orders of nodes with equal signatures that are tried. Leaving some out only costs states.
const ORDERS_MAX: usize = 720;

/// A number for each node.
type Keys = SmallVec<[u64; 16]>;

pub(super) struct Orbits {
    exchanges: Vec<Exchange>,
    /// By word and node: what the slot adds to the node's signature, in the upper half, and what the inbox adds.
    signatures: Vec<u64>,
    /// Sorted slots and a history -> the way to the best of their orders.
    orders: FxHashMap<State, Renaming>,
    renamings: Numbered<Renaming>,
    /// (word, renaming) -> (node, word).
    words: FxHashMap<(Word, u32), (u32, Word)>,
    work: u64,
}

impl Orbits {
    pub(super) fn new(exchanges: Vec<Exchange>) -> Self {
        Self {
            exchanges,
            signatures: Vec::new(),
            orders: FxHashMap::default(),
            renamings: Numbered::default(),
            words: FxHashMap::default(),
            work: 0,
        }
    }

    /// A bound on the images of a value.
    pub(super) fn size_max(&self) -> u64 {
        (2..=self.exchanges.len() as u64 + 1).fold(1, u64::saturating_mul)
    }

    pub(super) fn exchanges(&self) -> &[Exchange] {
        &self.exchanges
    }

    /// Replaces a state with the image that stands for it, and returns the exchanges that lead there.
    #[inline]
    pub(super) fn represent(&mut self, words: &mut Words<'_>, state: &mut State) -> Renaming {
        if self.exchanges.is_empty() { Renaming::new() } else { self.rename(words, state) }
    }

    fn rename(&mut self, words: &mut Words<'_>, state: &mut State) -> Renaming {
        let node_count = words.tables().node_count();
        let keys = self.keys(words, &state[..node_count]);
        let mut slots = words.slots(state);
        slots.truncate(node_count + 1);
        let mut order = Order { keys, slots, renaming: Renaming::new() };
        self.sort(words.images(), &mut order);
        self.work += 4 + order.renaming.len() as u64;
        if order.renaming.is_empty() {
            return order.renaming;
        }
        let known = self.renamings.get_index_of(&order.renaming);
        let number = known.unwrap_or_else(|| self.renamings.insert_full(order.renaming.clone()).0) as u32;
        for word in State::from_slice(&state[..node_count]) {
            let (node, image) = *self.words.entry((word, number)).or_insert_with(|| words.image(word, &order.renaming));
            // Whether keys are symmetric is checked after the round.
            debug_assert!(
                words.slot(image) == order.slots[node as usize] || words.has_pools(),
                "a word is renamed like its slot"
            );
            state[node as usize] = image;
        }
        if !words.tables().lacks(Guard::RenamedHistory) {
            state[node_count] = order.slots[node_count];
        }
        order.renaming
    }

    fn keys(&mut self, words: &mut Words<'_>, nodes: &[Word]) -> Keys {
        let mut keys = Keys::from_elem(0, nodes.len());
        for &word in nodes {
            let row = word as usize * nodes.len()..(word as usize + 1) * nodes.len();
            if *grown(&mut self.signatures, row.end - 1, || 0) == 0 {
                words.write_signatures(word, &mut self.signatures[row.clone()]);
            }
            keys.iter_mut().zip(&self.signatures[row]).for_each(|(key, more)| *key = key.wrapping_add(*more));
        }
        keys
    }

    fn sort(&mut self, images: &mut Images<'_>, order: &mut Order) {
        while let Some(&exchange) = self.exchanges.iter().find(|it| order.is_falling(images.pair(**it))) {
            order.exchange(images, exchange);
        }
        let mut ties: Renaming = self.exchanges.iter().copied().filter(|it| order.is_tie(images.pair(*it))).collect();
        if ties.iter().all(|tie| is_fixed(images, &order.slots, *tie)) {
            return;
        }
        let best = || best_order(images, &order.slots, &ties, &mut self.work);
        for &exchange in &*self.orders.entry(order.slots.clone()).or_insert_with(best) {
            order.exchange(images, exchange);
        }
        ties.retain(|tie| is_fixed(images, &order.slots, *tie));
        while let Some(&exchange) = ties.iter().find(|it| order.is_falling(images.pair(**it))) {
            order.exchange(images, exchange);
        }
    }

    pub(super) fn work(&self) -> u64 {
        self.work + 10 * self.words.len() as u64
    }

    /// An estimate of the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        let orders = self.orders.capacity() * size_of::<(State, Renaming)>();
        self.signatures.len() * size_of::<u64>() + orders + self.words.capacity() * 16
    }
}

/// A state while its nodes are sorted.
struct Order {
    keys: Keys,
    /// With the history.
    slots: State,
    renaming: Renaming,
}

impl Order {
    fn is_falling(&self, [one, other]: [usize; 2]) -> bool {
        self.keys[one] > self.keys[other]
    }

    /// Whether the slots give two nodes the same signature.
    fn is_tie(&self, [one, other]: [usize; 2]) -> bool {
        (self.keys[one] ^ self.keys[other]) >> u32::BITS == 0
    }

    fn exchange(&mut self, images: &mut Images<'_>, exchange: Exchange) {
        let [one, other] = images.pair(exchange);
        self.keys.swap(one, other);
        exchange_slots(images, &mut self.slots, exchange);
        self.renaming.push(exchange);
    }
}

fn exchange_slots(images: &mut Images<'_>, slots: &mut [Word], exchange: Exchange) {
    let (history, nodes) = slots.split_last_mut().expect("there is a history");
    *history = images.history(*history, exchange);
    for (node, slot) in nodes.iter_mut().enumerate() {
        *slot = images.slot(node, *slot, exchange).1;
    }
    let [one, other] = images.pair(exchange);
    nodes.swap(one, other);
}

/// Whether an exchange leaves slots and their history as they are.
fn is_fixed(images: &mut Images<'_>, slots: &[Word], exchange: Exchange) -> bool {
    let (history, nodes) = slots.split_last().expect("there is a history");
    images.history(*history, exchange) == *history
        && (0..nodes.len()).map(|node| images.slot(node, nodes[node], exchange)).all(|(node, slot)| nodes[node] == slot)
}

/// The way to the least of the images that the most exchanges leave as they are, so that alike nodes are neighbours.
fn best_order(images: &mut Images<'_>, slots: &State, ties: &[Exchange], work: &mut u64) -> Renaming {
    let mut orders = Numbered::from_iter([slots.clone()]);
    let mut ways = vec![Renaming::new()];
    let mut changing_counts = Vec::new();
    while changing_counts.len() < orders.len().min(ORDERS_MAX) {
        let ix = changing_counts.len();
        changing_counts.push(0);
        for &tie in ties {
            let mut image = State::from_slice(&orders[ix]);
            exchange_slots(images, &mut image, tie);
            let (there, is_new) = orders.insert_full(image);
            changing_counts[ix] += usize::from(there != ix);
            if is_new {
                ways.push(ways[ix].iter().copied().chain([tie]).collect());
            }
        }
        *work += 3 * ties.len() as u64;
    }
    let best = (0..changing_counts.len()).min_by_key(|ix| (changing_counts[*ix], &orders[*ix]));
    ways.swap_remove(best.expect("the first order was tried"))
}
