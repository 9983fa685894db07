//! How can a short list stand for queues of any length, and keep their order?
//!
//! Equal neighbours of a repeated message are one entry, a *run* of one or more copies. That is not enough for a timer
//! that sends two messages. So a message has a limited number of runs. Beyond that, the list keeps the first copy of its
//! latest run, and its last copy. Any number of *hidden* copies may be between these two. With one run for each message:
//!
//! | the real queue | the entries | can arrive next |
//! |---|---|---|
//! | `A A A B` | run A, run B | A |
//! | `A B A B A B C` | first A, first B, last A, last B, run C | A |
//! | `B A B A B C` | first B, last A, last B, run C | B, or a hidden A |
//!
//! So `B` never precedes the first `A`, and `C` follows all of them.
//!
//! # Why no real step is lost
//!
//! The invariant is that the entries are in the real queue in their order, and that each other copy is before the "last"
//! of its message, and after its "first" if that is still there. So the real head belongs to the first entry, or is a
//! hidden copy of a message whose "first" is gone. Both are offered, and each method below keeps the invariant.
//!
//! On an unordered network each message has its own lane, and so only single copies, or one run.

use smallvec::SmallVec;

use super::guards::Guard;
use super::tables::{MessageIx, Tables};
use crate::proof::bits::Bits;

/// Which copies of its message an entry stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Copies {
    One,
    Run,
    First,
    Last,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Entry {
    lane: u32,
    message: MessageIx,
    copies: Copies,
}

/// The entries of all lanes: by lane, and within a lane the oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Queues(Vec<Entry>);

impl Queues {
    /// The message of each entry. A copy of it is certainly in flight.
    pub(super) fn messages(&self) -> impl Iterator<Item = MessageIx> {
        self.0.iter().map(|entry| entry.message)
    }

    pub(super) fn entry_count(&self, message: MessageIx) -> usize {
        self.messages().filter(|other| *other == message).count()
    }

    pub(super) fn bytes(&self) -> usize {
        size_of::<Self>() + self.0.capacity() * size_of::<Entry>()
    }

    /// The messages that may be at the head of their lane.
    pub(super) fn offered(&self, tables: &Tables<'_, '_>) -> Bits {
        let mut offered = Bits::default();
        for (place, entry) in self.0.iter().enumerate() {
            let may_be_hidden = entry.copies == Copies::Last && self.find(entry.message, Copies::First).is_none();
            if self.is_head(place) || (may_be_hidden && tables.has(Guard::HiddenCopies)) {
                offered.insert(entry.message);
            }
        }
        offered
    }

    /// All that may be left when one copy of an offered message is gone.
    pub(super) fn after_taking(&self, message: MessageIx, tables: &Tables<'_, '_>) -> SmallVec<Self, 2> {
        let head = (0..self.0.len()).find(|place| self.0[*place].message == message && self.is_head(*place));
        let Some(head) = head else { return [self.clone()].into_iter().collect() };

        let is_run = self.0[head].copies == Copies::Run;
        let mut results = SmallVec::new();
        if is_run && tables.has(Guard::FurtherCopies) {
            results.push(self.clone());
        }
        if !is_run || tables.has(Guard::LastCopy) {
            let mut rest = self.clone();
            rest.remove(head);
            results.push(rest);
        }
        results
    }

    /// Removes all copies of these messages, which must be whole lanes.
    pub(super) fn wipe(&mut self, messages: &Bits) {
        self.0.retain(|entry| !messages.contains(entry.message));
    }

    /// Appends a copy that is counted.
    pub(super) fn add_one(&mut self, lane: u32, message: MessageIx) {
        self.append(Entry { lane, message, copies: Copies::One });
    }

    /// Appends a copy of a repeated message, which may have `runs_max` runs.
    pub(super) fn add_repeated(&mut self, lane: u32, message: MessageIx, runs_max: usize) {
        let newest = self.0.iter().rfind(|entry| entry.lane == lane);
        if newest.is_some_and(|entry| entry.message == message) {
            return;
        }

        let last = Entry { lane, message, copies: Copies::Last };
        if let Some(place) = self.find(message, Copies::Last) {
            // The copy that was the last is now a hidden one.
            self.append(last);
            self.remove(place);
        } else if let Some(place) = self.find(message, Copies::Run).filter(|_| self.entry_count(message) >= runs_max) {
            self.0[place].copies = Copies::First;
            self.append(last);
        } else {
            self.append(Entry { copies: Copies::Run, ..last });
        }
    }

    fn append(&mut self, entry: Entry) {
        let end = self.0.partition_point(|other| other.lane <= entry.lane);
        self.0.insert(end, entry);
    }

    /// Removes an entry. If no other entry is then among the hidden copies of the next one, these are a run again.
    fn remove(&mut self, place: usize) {
        self.0.remove(place);
        let Some(&next) = self.0.get(place).filter(|next| next.copies == Copies::Last) else { return };

        if self.is_head(place) {
            self.0[place].copies = Copies::Run;
        } else if self.0[place - 1] == (Entry { copies: Copies::First, ..next }) {
            self.0[place].copies = Copies::Run;
            self.0.remove(place - 1);
        }
    }

    fn is_head(&self, place: usize) -> bool {
        place == 0 || self.0[place - 1].lane != self.0[place].lane
    }

    /// The place of the newest such entry.
    fn find(&self, message: MessageIx, copies: Copies) -> Option<usize> {
        self.0.iter().rposition(|entry| entry.message == message && entry.copies == copies)
    }
}
