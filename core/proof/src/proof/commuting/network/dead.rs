//! Which messages can be dropped from a state without losing a run?
//!
//! A *slot* is the state of a node without its inbox, and a *word* is the number of a slot with an inbox. A message is
//! *dead* if, in every slot that its receiver can still reach, it changes neither the slot nor the history, and causes
//! only replies that are dead too.
//!
//! For example, a participant that has committed stays so, and replies `Ack` to each further `Commit`:
//!
//! - While the coordinator waits for that `Ack`, a `Commit` in flight is alive, because its reply changes a node.
//! - Once the coordinator is done and ignores `Ack` forever, an `Ack` is dead, and so is a `Commit`.
//!
//! Dropping is sound. Erase the deliveries of a dead message and of its replies from a run: the rest is a run with the
//! same slots and the same history, and no more faults. A message also stays dead, because the slots that a node can
//! still reach only become fewer. Keeping a dead message is always safe, and only costs states.
//!
//! [`Futures::replies`](crate::proof::commuting::futures::Futures::replies) says what a message can do to its receiver.
//! That depends only on the receiver, and is cached for each word. Whether replies are dead depends on the other nodes,
//! and is checked in each state.
//!
//! `lacks(Guard::…)` is `true` only in a test, which switches that rule off to show that it is needed.

use quorate_system::store::grown;
use quorate_system::system::{Delivery, Word};
use smallvec::SmallVec;

use super::{Network, PrunedWord};
use crate::proof::commuting::futures::{NO_MESSAGES, SetId};
use crate::proof::commuting::graphs::{EventId, SlotId};
use crate::proof::commuting::guards::Guard;
use crate::proof::commuting::words::Inbox;

/// A dead message leads to at most this many replies in a row. So two nodes that reply to each other forever never have
/// dead messages.
const REPLY_DEPTH_MAX: u32 = 2;

impl Network<'_> {
    /// Removes the dead messages from every inbox of a state. It does nothing before the first round.
    ///
    /// No slot changes here, and only slots and the budget of crashes decide what is dead. So one pass is enough.
    pub(super) fn drop_dead_messages(&mut self, state: &mut [Word]) {
        if !self.is_pruning {
            return;
        }

        for node in 0..self.graphs.node_count() {
            let PrunedWord { word, replied } = self.pruned_word(state, node);
            state[node] = word;

            for index in replied {
                let (message, replies) = self.replied[index as usize];
                if self.are_all_dead(state, replies, REPLY_DEPTH_MAX) || self.graphs.lacks(Guard::LiveAnswers) {
                    state[node] = self.word_without(state[node], message);
                }
            }
        }
    }

    /// Returns the result of [`prune`](Self::prune) for the word of a node, which is computed once in each round.
    #[inline]
    fn pruned_word(&mut self, state: &[Word], node: usize) -> PrunedWord {
        let key = self.row_key(state, node);
        if let Some(Some(pruned)) = self.pruned.get(key) {
            return pruned.clone();
        }

        let pruned = self.prune(state[node], self.may_crash(state, node));
        grown(&mut self.pruned, key, || None).insert(pruned).clone()
    }

    /// Removes the messages that a node ignores in every slot that can follow, and lists those that can only cause
    /// replies. The first are dead in every state with this word. The second are dead wherever their replies are.
    #[cold]
    fn prune(&mut self, word: Word, may_crash: bool) -> PrunedWord {
        let slot = self.slot(word);
        let mut kept = Inbox::new();
        let mut replied = SmallVec::<(EventId, SetId), 8>::new();

        for index in 0..self.inbox(word).len() {
            let mut flight = self.inbox(word)[index];
            let replies = self.futures.replies(&mut self.graphs, slot, may_crash, flight.message);
            flight.has_arrived |= self.counts_as_arrived(slot, flight.message);

            match replies {
                Some(NO_MESSAGES) => continue,
                Some(replies) => replied.push((flight.message, replies)),
                None => {}
            }
            kept.push(flight);
        }

        let word = if kept[..] == *self.inbox(word) { word } else { self.word(slot, kept) };

        // One entry is enough for all copies of a message.
        replied.dedup();
        let start = self.replied.len() as u32;
        self.replied.extend_from_slice(&replied);
        let end = u32::try_from(self.replied.len()).expect("fewer than 2^32 answered messages");
        PrunedWord { word, replied: start..end }
    }

    /// Returns whether a message can be marked as arrived without a move: the network duplicates, and the node ignores
    /// the message in this slot.
    ///
    /// The delivery would change nothing but that mark. A message that has arrived can still be delivered again, and
    /// fairness no longer asks for it. So the marked state has all runs of the unmarked one.
    fn counts_as_arrived(&mut self, slot: SlotId, message: EventId) -> bool {
        if self.graphs.delivery() != Delivery::Repeated {
            return false;
        }

        let step = self.graphs.compute(slot, message);
        step.is_some_and(|step| self.graphs.step(step).is_ignored())
    }

    /// Returns whether each message of a set would be dead if it were sent in this state, or in any later one.
    ///
    /// `depth_left` is the number of replies in a row that are still accepted, including these messages. A longer chain
    /// counts as alive.
    fn are_all_dead(&mut self, state: &[Word], messages: SetId, depth_left: u32) -> bool {
        let mut index = 0;
        while let Some(message) = self.futures.member(messages, index) {
            let receiver = self.graphs.event(message).node;
            let slot = self.slot(state[receiver]);
            let may_crash = self.may_crash(state, receiver);

            let is_dead = match self.futures.replies(&mut self.graphs, slot, may_crash, message) {
                None => false,
                Some(NO_MESSAGES) => true,
                Some(replies) => depth_left > 1 && self.are_all_dead(state, replies, depth_left - 1),
            };
            if !is_dead {
                return false;
            }
            index += 1;
        }
        true
    }

    /// Returns the word with the same slot, and without any copy of a message in its inbox.
    fn word_without(&mut self, word: Word, message: EventId) -> Word {
        if let Some(after) = self.without_message.get(&(word, message)) {
            return *after;
        }

        let inbox = self.inbox(word).iter().copied().filter(|flight| flight.message != message).collect();
        let after = self.word(self.slot(word), inbox);
        self.without_message.insert((word, message), after);
        after
    }
}
