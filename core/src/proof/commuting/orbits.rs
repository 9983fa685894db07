//! The image that stands for a state.
//!
//! Members are sorted by a signature that does not depend on names. Ties stay as they are: they are mostly between members
//! whose exchange changes nothing, and otherwise only cost states.

use std::hash::BuildHasher;

use rustc_hash::{FxBuildHasher, FxHashMap};
use smallvec::SmallVec;

use super::graphs::{EventId, Graphs, SlotId};
use super::images::{Exchange, Images};
use super::network::{Inbox, Network, State};
use super::words::Flight;
use crate::store::{Numbered, grown};
use crate::system::{Delivery, Word};

/// The number of a list of exchanges.
pub(super) type Renaming = u32;

/// The list without exchanges.
const IDENTITY: Renaming = 0;
/// The search for the images of a value ends here. More images only make signatures less useful.
const ORBIT_MAX: usize = 1 << 16;

#[derive(Clone, Copy)]
enum Value {
    Slot(SlotId),
    Message(EventId),
    History(Word),
}

pub(super) struct Orbits {
    renamings: Numbered<Box<[Exchange]>>,
    /// By slot, message or history, and by member: a number that the pair has in common with all its images.
    slot_classes: Vec<Option<u32>>,
    message_classes: Vec<Option<u32>>,
    history_classes: Vec<Option<u32>>,
    /// The pairs that have a class.
    classed_count: usize,
    /// By word: the number of its row in `signatures`.
    rows: Vec<Option<u32>>,
    /// By row and member: what the word adds to the signature of the member.
    signatures: Vec<u64>,
    words: FxHashMap<(Word, Renaming), Word>,
}

impl Orbits {
    pub(super) fn new() -> Self {
        let (slot_classes, message_classes, rows, signatures, words) = Default::default();
        Self {
            renamings: Numbered::from_iter([Box::default()]),
            slot_classes,
            message_classes,
            history_classes: Vec::new(),
            classed_count: 0,
            rows,
            signatures,
            words,
        }
    }

    pub(super) fn exchanges(&self, renaming: Renaming) -> &[Exchange] {
        &self.renamings[renaming as usize]
    }

    /// Replaces a state with the image that stands for it, and returns the exchanges that lead there.
    pub(super) fn represent(&mut self, network: &mut Network<'_>, images: &mut Images, state: &mut State) -> Renaming {
        let node_count = network.graphs.node_count();
        if images.valid().is_empty() {
            return IDENTITY;
        }
        network.graphs.add_work(node_count as u64);
        let mut sums = SmallVec::<[u64; 16]>::from_elem(0, node_count);
        for &word in &state[..node_count] {
            let row =
                self.rows.get(word as usize).copied().flatten().unwrap_or_else(|| self.new_row(network, images, word));
            let signatures = &self.signatures[row as usize * node_count..];
            sums.iter_mut().zip(signatures).for_each(|(sum, more)| *sum = sum.wrapping_add(*more));
        }
        if images.has_history() {
            for (member, sum) in sums.iter_mut().enumerate() {
                *sum = sum.wrapping_add(self.class(
                    &mut network.graphs,
                    images,
                    Value::History(state[node_count]),
                    member,
                ));
            }
        }
        let mut exchanges = SmallVec::<[Exchange; 32]>::new();
        while let Some(&exchange) =
            images.valid().iter().find(|it| sums[images.pair(**it)[0]] > sums[images.pair(**it)[1]])
        {
            let [one, other] = images.pair(exchange);
            sums.swap(one, other);
            state.swap(one, other);
            if images.has_history() {
                state[node_count] = images.history(&mut network.graphs, state[node_count], exchange);
            }
            exchanges.push(exchange);
        }
        let known = self.renamings.get_index_of(&exchanges[..]);
        let renaming = known.unwrap_or_else(|| self.renamings.insert_full(exchanges[..].into()).0) as Renaming;
        for word in state[..node_count].iter_mut().filter(|_| renaming != IDENTITY) {
            *word = *self.words.entry((*word, renaming)).or_insert_with(|| image(network, images, *word, &exchanges));
        }
        debug_assert!((0..node_count).all(|node| network.graphs.slot(network.slot(state[node])).node == node));
        renaming
    }

    /// Adds the signatures of a word, and returns the number of their row.
    fn new_row(&mut self, network: &mut Network<'_>, images: &mut Images, word: Word) -> u32 {
        let (slot, inbox, graphs) = (network.slot(word), Inbox::from_slice(network.inbox(word)), &mut network.graphs);
        graphs.add_work((graphs.node_count() * (1 + inbox.len())) as u64 / 2);
        let row = (self.signatures.len() / graphs.node_count()) as u32;
        for member in 0..graphs.node_count() {
            let mut sum = self.class(graphs, images, Value::Slot(slot), member);
            for (place, flight) in inbox.iter().enumerate() {
                let is_ahead =
                    |other: &&Flight| graphs.event(other.message).sender == graphs.event(flight.message).sender;
                let ahead = if graphs.delivery() == Delivery::InOrder {
                    inbox[..place].iter().filter(is_ahead).count()
                } else {
                    0
                };
                let class = self.class(graphs, images, Value::Message(flight.message), member);
                sum = sum.wrapping_add(mixed((class, ahead, flight.has_arrived)));
            }
            self.signatures.push(mixed(sum));
        }
        *grown(&mut self.rows, word as usize, || None).insert(row)
    }

    #[inline]
    fn class(&mut self, graphs: &mut Graphs<'_>, images: &mut Images, value: Value, member: usize) -> u64 {
        let known = *self.class_of(graphs, value, member);
        mixed(known.unwrap_or_else(|| self.new_class(graphs, images, value, member)) as usize)
    }

    #[inline]
    fn class_of(&mut self, graphs: &Graphs<'_>, value: Value, member: usize) -> &mut Option<u32> {
        let (classes, number) = match value {
            Value::Slot(slot) => (&mut self.slot_classes, slot),
            Value::Message(message) => (&mut self.message_classes, message),
            Value::History(history) => (&mut self.history_classes, history),
        };
        grown(classes, number as usize * graphs.node_count() + member, || None)
    }

    #[cold]
    fn new_class(&mut self, graphs: &mut Graphs<'_>, images: &mut Images, value: Value, member: usize) -> u32 {
        let (count, valid) = (self.classed_count, images.valid().to_vec());
        let (class, mut ahead) = (count as u32 + 1, vec![(value, member)]);
        while let Some((value, member)) = ahead.pop().filter(|_| self.classed_count < count + ORBIT_MAX) {
            if self.class_of(graphs, value, member).replace(class).is_none() {
                self.classed_count += 1;
                graphs.add_work(valid.len() as u64);
                ahead.extend(valid.iter().map(|&exchange| {
                    let image = match value {
                        Value::Slot(slot) => Value::Slot(images.slot(graphs, slot, exchange)),
                        Value::Message(message) => Value::Message(images.event(graphs, message, exchange)),
                        Value::History(history) => Value::History(images.history(graphs, history, exchange)),
                    };
                    (image, images.node(member, exchange))
                }));
            }
        }
        class
    }

    /// An estimate of the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        let classes = self.slot_classes.len() + self.message_classes.len() + self.history_classes.len();
        (classes + self.rows.len() + self.signatures.len()) * 8 + self.words.capacity() * 16
    }
}

fn image(network: &mut Network<'_>, images: &mut Images, word: Word, exchanges: &[Exchange]) -> Word {
    let (slot, mut inbox, graphs) = (network.slot(word), Inbox::from_slice(network.inbox(word)), &mut network.graphs);
    graphs.add_work((exchanges.len() * (1 + inbox.len())) as u64 / 4);
    let slot = exchanges.iter().fold(slot, |slot, exchange| images.slot(graphs, slot, *exchange));
    inbox.iter_mut().for_each(|flight| flight.message = images.renamed(graphs, flight.message, exchanges));
    network.word(slot, inbox)
}

/// A hash whose sums rarely collide, which those of a linear one do.
fn mixed(value: impl std::hash::Hash) -> u64 {
    let hash = FxBuildHasher.hash_one(value);
    FxBuildHasher.hash_one(hash ^ hash >> 29).wrapping_mul(hash | 1)
}
