//! What can one vertex know of the messages in flight, for all paths to it together?
//!
//! | a path to the vertex | possible | certain |
//! |---|---|---|
//! | sends `Put` and `Get` | `Put`, `Get` | `Put`, `Get` |
//! | sends `Put` and `Stop`, and one `Stop` arrives | `Put`, `Stop` | `Put` |
//! | both | `Put`, `Get`, `Stop` | `Put` |
//!
//! On an unordered network a message stays possible. On FIFO, the vertex also knows which message may be *behind* which.
//! Say that a client repeats `Acquire`, and then `Release`. No `Acquire` is ever behind a `Release`, so none is possible
//! once a `Release` has arrived.
//!
//! That loses no real message. A step takes the head of its lane, so each copy that is left was sent while the head was
//! in flight, and that send has recorded the pair.

use super::guards::Guard;
use super::tables::{LabelIx, MessageIx, Tables};
use crate::proof::bits::Bits;

/// Bounds on the messages in flight.
#[derive(Clone, Default, PartialEq, Eq)]
pub(super) struct LooseMessages {
    /// No other message is in flight.
    pub(super) possible: Bits,
    /// Each of these is in flight.
    pub(super) certain: Bits,
    /// The pairs of possible messages of which the second may be behind the first, ascending. Only FIFO has any.
    behind: Vec<[MessageIx; 2]>,
}

impl LooseMessages {
    /// The bounds after a step.
    pub(super) fn after(&self, tables: &Tables<'_, '_>, label_ix: LabelIx) -> Self {
        let label = tables.label(label_ix);
        let mut after = self.clone();

        if let Some(taken) = label.taken {
            after.take(tables, taken);
        }
        if label.has_wipe {
            after.remove(&tables.wiped(label_ix));
        }
        after.send(tables, &label.sends);
        after
    }

    pub(super) fn send(&mut self, tables: &Tables<'_, '_>, sent: &[MessageIx]) {
        for &message in sent {
            if tables.view.is_ordered() && tables.has(Guard::FollowingCopies) {
                for ahead in self.possible_beside(tables, message).iter() {
                    self.add_pair([ahead, message]);
                }
            }
            self.possible.insert(message);
            self.certain.insert(message);
        }
    }

    /// Widens the bounds to cover another path. Returns whether that has changed them.
    pub(super) fn cover(&mut self, tables: &Tables<'_, '_>, other: &Self) -> bool {
        let mut has_changed = false;
        if tables.has(Guard::AllPaths) {
            let pair_count = self.behind.len();
            for &pair in &other.behind {
                self.add_pair(pair);
            }
            has_changed = self.behind.len() > pair_count || !other.possible.is_subset(&self.possible);
            self.possible.unite(&other.possible);
        }

        if tables.has(Guard::CommonCopies) && !self.certain.is_subset(&other.certain) {
            self.certain = self.certain.intersection(&other.certain);
            has_changed = true;
        }
        has_changed
    }

    fn take(&mut self, tables: &Tables<'_, '_>, taken: MessageIx) {
        if tables.has(Guard::TakenCopies) {
            self.certain.remove(taken);
        }
        if tables.view.is_ordered() {
            let left: Bits = self.behind.iter().filter(|pair| pair[0] == taken).map(|pair| pair[1]).collect();
            let gone = self.possible_beside(tables, taken).without(&left);
            self.remove(&gone);
        }
    }

    fn remove(&mut self, gone: &Bits) {
        self.possible = self.possible.without(gone);
        self.certain = self.certain.without(gone);
        self.behind.retain(|pair| !gone.contains(pair[0]) && !gone.contains(pair[1]));
    }

    fn add_pair(&mut self, pair: [MessageIx; 2]) {
        if let Err(place) = self.behind.binary_search(&pair) {
            self.behind.insert(place, pair);
        }
    }

    /// The possible messages in the lane of `message`.
    fn possible_beside(&self, tables: &Tables<'_, '_>, message: MessageIx) -> Bits {
        self.possible.iter().filter(|other| tables.lane(*other) == tables.lane(message)).collect()
    }
}
