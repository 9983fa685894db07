//! Which tuples of slots can a run have, and which messages can be in flight at each slot?
//!
//! A *slot* is a node's state without its inbox. A state of a round stands for more than one tuple. A node may be in
//! any slot of its pool, or may have taken steps that *wait*, because they send nothing new and no condition sees them.
//! Such steps of different nodes are independent. So a state is a *product*, with one set of slots for each node.
//!
//! # Example
//!
//! A leader has `Ack` of A in its inbox, and taking it waits. The replica B may crash, which waits too.
//!
//! ```text
//! leader                 A           B
//! {has none, has A}      {stored}    {empty, down}       4 tuples
//! ```
//!
//! Each state of a real run is in some product, up to the round's exchanges of nodes. Each message that was sent to a
//! node by then has a stand-in among the *arrivals* of its slot, unless it has no effect any more.

use quorate_system::store::{Numbered, grown};
use quorate_system::system::{NodeLife, Word};
use rustc_hash::FxHashMap;

use super::context::{Halt, WorkMeter};
use super::slot_messages::SlotMessages;
use crate::proof::reduced::guards::Guard;
use crate::proof::reduced::round::RelaxedRound;
use crate::proof::reduced::words::RoundWords;

/// Some slots of one node.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct SlotSet {
    pub(super) node: usize,
    /// Ascending and distinct.
    pub(super) slots: Box<[Word]>,
}

/// All tuples that have one slot of each set.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct Product {
    /// Indexed by node: an index of [`Reach::sets`].
    pub(super) sets: Box<[u32]>,
    pub(super) history: Word,
}

/// What a complete round has reached.
#[derive(Default)]
pub(super) struct Reach {
    pub(super) sets: Numbered<SlotSet>,
    pub(super) products: Numbered<Product>,
    /// For each slot that a run may have: the messages of all its inboxes.
    pub(super) arrivals: SlotMessages,
    /// Indexed by word: whether `arrivals` has its inbox.
    has_word: Vec<bool>,
}

impl Reach {
    /// Lists the products of a complete round. Gives up if a node may fail, or reach a bound of the model: such a run
    /// is cut, and has no end.
    pub(super) fn of_round(round: &mut RelaxedRound<'_>, meter: &mut WorkMeter<'_>) -> Result<Self, Halt> {
        let node_count = round.tables().node_count();
        let mut reach = Self::default();
        let mut sets_of_words = FxHashMap::<Box<[Word]>, u32>::default();
        let mut words = Vec::new();

        for number in round.maximal_states() {
            let state = round.state(number);
            let mut sets = Vec::with_capacity(node_count);
            for node in 0..node_count {
                meter.spend(round.list_stopovers(&state, node, &mut words) as usize)?;
                if round.tables().lacks(Guard::WaitingSlots) {
                    words.truncate(1);
                }

                if !sets_of_words.contains_key(&words[..]) {
                    sets_of_words.insert(words[..].into(), reach.add_set(round.words(), node, &words, meter)?);
                }
                sets.push(sets_of_words[&words[..]]);
            }
            reach.products.insert(Product { sets: sets.into(), history: state[node_count] });
        }
        meter.hold(reach.products.len() * (size_of::<Product>() + 8 * node_count));

        let nodes = round.tables().system();
        if reach.arrivals.iter().any(|(node, slot, _)| nodes.life(node, slot) == NodeLife::Failed) {
            return Err(Halt::GiveUp);
        }

        if !round.tables().lacks(Guard::ArrivalImages) {
            let exchanges = round.exchanges().to_vec();
            reach.arrivals.close_under(&exchanges, round.tables(), meter)?;
        }
        Ok(reach)
    }

    /// Returns the index of the set with the slots of these words, and notes their inboxes as arrivals.
    fn add_set(
        &mut self,
        table: &RoundWords<'_>,
        node: usize,
        words: &[Word],
        meter: &mut WorkMeter<'_>,
    ) -> Result<u32, Halt> {
        let mut slots = Vec::new();
        for &word in words {
            slots.extend_from_slice(table.slots(word));

            let has_word = grown(&mut self.has_word, word as usize, || false);
            if !std::mem::replace(has_word, true) {
                self.arrivals.add(node, table.slots(word), table.inbox(word).iter().copied().collect());
            }
        }
        meter.spend(8 + slots.len() / 2)?;

        slots.sort_unstable();
        slots.dedup();
        let bytes = size_of_val(&slots[..]);
        let (index, is_new) = self.sets.insert_full(SlotSet { node, slots: slots.into() });
        if is_new {
            meter.hold(size_of::<SlotSet>() + bytes);
        }
        Ok(index as u32)
    }
}
