//! The steps that a node can take from one word, encoded once as a row of numbers.
//!
//! Every expansion reads rows in random order, so they are kept small: two numbers for a step that sends nothing, one
//! more for each receiver.

use std::sync::atomic::{AtomicU32, Ordering};

use smallvec::SmallVec;

use crate::cluster::rules::Within;
use crate::cluster::words::Row;
use crate::system::{ActionKind, Word};

#[inline(always)]
fn load(number: &AtomicU32) -> u32 {
    number.load(Ordering::Relaxed)
}

/// A builder for a row of moves.
///
/// A move is `[head, word, facts?, within*, send*]`. The head holds the kind, whether the move is visible, whether
/// facts and wide sends follow, how many sends, and the number of the event. A send is a receiver and a bundle in one
/// number, or in two where they are too large for that.
#[derive(Debug, Default)]
pub(crate) struct Moves {
    row: SmallVec<[AtomicU32; 64]>,
}

/// Distinguishes special cases of a delivery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Delivery {
    Plain,
    /// A delivery that is ignored: it changes nothing but what is in flight.
    Ignored,
    /// A redelivery of a message that has arrived. It does not use the budget for duplicates.
    Again,
}

/// One step of one node, independent of the other nodes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Move<'a> {
    pub(crate) kind: ActionKind,
    pub(crate) delivery: Delivery,
    /// Whether a property that reads nodes may see a difference.
    pub(crate) visible: bool,
    /// Which message, timer or option: its index in the inbox or the node state. For a corrupted delivery, see
    /// [`corrupted`]. For lost saves, how many are lost besides the last.
    pub(crate) number: u32,
    /// The node's word after it, without what it sends to itself.
    pub(crate) word: Word,
    /// The number of the facts that it adds to the history.
    pub(crate) facts: Option<u32>,
    /// If it is a crash within a step: that step.
    pub(crate) within: Option<Within>,
    sends: Sends<'a>,
}

#[derive(Clone, Copy, Debug)]
struct Sends<'a> {
    row: &'a Row,
    wide: bool,
}

const KIND_MASK: u32 = 0b1111;
/// No node heals a network or passes time, so the codes of these kinds are free.
const IGNORED: u32 = ActionKind::Heal as u32;
const AGAIN: u32 = ActionKind::Tick as u32;
/// A crash within a step. Three numbers follow: the kinds of both, the number of the step, and the place of the crash
/// in it.
const WITHIN: u32 = ActionKind::Drift as u32;
const KIND_BITS: u32 = 4;
const VISIBLE: u32 = 1 << 4;
const FACTS: u32 = 1 << 5;
const WIDE: u32 = 1 << 6;
const SENDS_SHIFT: u32 = 7;
const SENDS_BITS: u32 = 8;
const NUMBER_SHIFT: u32 = SENDS_SHIFT + SENDS_BITS;
/// Bits of a narrow send that hold the bundle; the rest holds the receiver.
const BUNDLE_BITS: u32 = 26;

/// Bits of the number of a corrupted delivery that hold the place in the inbox; the rest holds which payload arrives.
const PLACE_BITS: u32 = 10;

/// A corrupted delivery as one number.
///
/// # Panics
/// If an inbox has 1,024 or more messages, or a message has 128 or more corrupted payloads.
pub(super) fn corruption(place: usize, payload: usize) -> u32 {
    assert!(place < 1 << PLACE_BITS, "with corruption, an inbox must hold fewer than 1,024 messages");
    assert!(payload < 128, "`corrupt` must return fewer than 128 payloads");
    (payload as u32) << PLACE_BITS | place as u32
}

/// The place in the inbox, and which payload arrives.
pub(crate) fn corrupted(number: u32) -> (usize, usize) {
    ((number & ((1 << PLACE_BITS) - 1)) as usize, (number >> PLACE_BITS) as usize)
}

impl Moves {
    /// Appends a move; `sends` are receivers and bundles.
    ///
    /// # Panics
    /// If there are 256 or more receivers, or 2^17 or more messages in an inbox.
    pub(crate) fn push(
        &mut self,
        (kind, delivery, number): (ActionKind, Delivery, u32),
        visible: bool,
        word: Word,
        facts: Option<u32>,
        within: Option<Within>,
        sends: &[(u32, u32)],
    ) {
        assert!(sends.len() < 1 << SENDS_BITS, "a step sends to fewer than 256 nodes");
        assert!(number < 1 << (u32::BITS - NUMBER_SHIFT), "fewer than 2^17 messages wait for one node");
        let wide =
            sends.iter().any(|(to, bundle)| *to >= 1 << (u32::BITS - BUNDLE_BITS) || *bundle >= 1 << BUNDLE_BITS);
        let flag = |set: bool, bit: u32| if set { bit } else { 0 };
        let code = match delivery {
            Delivery::Plain if within.is_some() => WITHIN,
            Delivery::Plain => kind as u32,
            Delivery::Ignored => IGNORED,
            Delivery::Again => AGAIN,
        };
        let head = code | flag(visible, VISIBLE) | flag(facts.is_some(), FACTS) | flag(wide, WIDE);
        self.put(head | (sends.len() as u32) << SENDS_SHIFT | number << NUMBER_SHIFT);
        self.put(word);
        if let Some(facts) = facts {
            self.put(facts);
        }
        if let Some(within) = within {
            let kinds = kind as u32 | (within.kind as u32) << KIND_BITS | u32::from(within.is_again) << (2 * KIND_BITS);
            self.row.extend([kinds, within.number, within.place].map(AtomicU32::new));
        }
        for &(to, bundle) in sends {
            if wide {
                self.row.extend([to, bundle].map(AtomicU32::new));
            } else {
                self.put(to << BUNDLE_BITS | bundle);
            }
        }
    }

    fn put(&mut self, number: u32) {
        self.row.push(number.into());
    }

    pub(crate) fn row(&self) -> &Row {
        &self.row
    }
}

impl Move<'_> {
    /// The same step as one of another kind.
    pub(super) fn with_kind(self, kind: ActionKind) -> Self {
        Self { kind, ..self }
    }

    /// The kind and number of the step, or of the interrupted step for a crash within one.
    pub(crate) fn begun(&self) -> (ActionKind, u32) {
        self.within.map_or((self.kind, self.number), |within| (within.kind, within.number))
    }

    /// The place in the inbox of the message that it begins with, if it delivers one.
    pub(crate) fn place(&self) -> Option<usize> {
        let (kind, number) = self.begun();
        delivered(kind, number)
    }

    /// What it sends: receiver and bundle, each receiver once.
    #[inline]
    pub(crate) fn sends(&self) -> impl Iterator<Item = (usize, u32)> {
        let Sends { mut row, wide } = self.sends;
        std::iter::from_fn(move || {
            let (first, rest) = row.split_first()?;
            let first = load(first);
            if wide {
                let (bundle, rest) = rest.split_first()?;
                row = rest;
                Some((first as usize, load(bundle)))
            } else {
                row = rest;
                Some(((first >> BUNDLE_BITS) as usize, first & ((1 << BUNDLE_BITS) - 1)))
            }
        })
    }
}

fn read_within(numbers: &[AtomicU32; 3]) -> Within {
    let [kinds, number, place] = numbers.each_ref().map(load);
    let kind = ActionKind::ALL[(kinds >> KIND_BITS & KIND_MASK) as usize];
    Within { kind, is_again: kinds >> (2 * KIND_BITS) != 0, number, place }
}

/// The place in the inbox of the message that a step of this kind and number delivers, if it delivers one.
pub(super) fn delivered(kind: ActionKind, number: u32) -> Option<usize> {
    use ActionKind::*;
    match kind {
        Deliver | Duplicate => Some(number as usize),
        Corrupt => Some(corrupted(number).0),
        Timeout | Choose | Restart | Resume | Drop | Crash | LoseSave | TearSave | Pause => None,
        Heal | Tick | Partition | Drift => None,
    }
}

/// The first two numbers of a move, which decide whether it can take a shortcut.
#[derive(Clone, Copy, Debug)]
pub(super) struct Head {
    bits: u32,
    pub(crate) word: Word,
}

impl Head {
    /// The head of the first move of a row, and what follows it.
    #[inline]
    pub(crate) fn of(row: &Row) -> Option<(Self, &Row)> {
        row.split_first_chunk().map(|([bits, word], rest)| (Self { bits: load(bits), word: load(word) }, rest))
    }

    /// Whether the move is plain, has narrow sends, and is of a kind in this bit set. The kinds must be those of nodes.
    #[inline]
    pub(super) fn is_plain_of(self, kinds: u32) -> bool {
        kinds >> (self.bits & KIND_MASK) & 1 == 1 && self.bits & WIDE == 0
    }

    /// Whether a plain move changes only its node.
    #[inline]
    pub(super) fn is_local(self) -> bool {
        self.bits & (FACTS | ((1 << SENDS_BITS) - 1) << SENDS_SHIFT) == 0
    }

    /// Reads a [plain](Self::is_plain_of) move, and returns the rest of the row.
    #[inline(always)]
    pub(super) fn plain(self, rest: &Row) -> (Move<'_>, &Row) {
        let (facts, rest) = rest.split_at(usize::from(self.bits & FACTS != 0));
        let (sends, rest) = rest.split_at((self.bits >> SENDS_SHIFT & ((1 << SENDS_BITS) - 1)) as usize);
        let step = Move {
            kind: self.kind(),
            delivery: Delivery::Plain,
            visible: self.is_visible(),
            number: self.bits >> NUMBER_SHIFT,
            word: self.word,
            facts: facts.first().map(load),
            within: None,
            sends: Sends { row: sends, wide: false },
        };
        (step, rest)
    }

    /// The moves after this one, given what follows the head.
    #[inline]
    pub(crate) fn skip(self, rest: &Row) -> &Row {
        let send_count = self.bits >> SENDS_SHIFT & ((1 << SENDS_BITS) - 1);
        let within = if self.bits & KIND_MASK == WITHIN { 3 } else { 0 };
        &rest
            [(u32::from(self.bits & FACTS != 0) + within + (send_count << u32::from(self.bits & WIDE != 0))) as usize..]
    }

    /// The kind of a plain move.
    #[inline]
    pub(super) fn kind(self) -> ActionKind {
        ActionKind::ALL[(self.bits & KIND_MASK) as usize]
    }

    #[inline]
    pub(super) fn is_visible(self) -> bool {
        self.bits & VISIBLE != 0
    }
}

/// Reads the moves of a row.
#[inline]
pub(crate) fn read_moves(mut row: &Row) -> impl Iterator<Item = Move<'_>> {
    std::iter::from_fn(move || take_first(&mut row))
}

/// Removes the first move from a row.
#[inline]
pub(super) fn take_first<'a>(row: &mut &'a Row) -> Option<Move<'a>> {
    let (Head { bits: head, word }, rest) = Head::of(row)?;
    let (facts, rest) = rest.split_at(usize::from(head & FACTS != 0));
    let (within, rest) = rest.split_at(if head & KIND_MASK == WITHIN { 3 } else { 0 });
    let wide = head & WIDE != 0;
    let count = (head >> SENDS_SHIFT & ((1 << SENDS_BITS) - 1)) as usize;
    let (sends, rest) = rest.split_at(if wide { count * 2 } else { count });
    *row = rest;
    let (kind, delivery) = match head & KIND_MASK {
        IGNORED => (ActionKind::Deliver, Delivery::Ignored),
        AGAIN => (ActionKind::Duplicate, Delivery::Again),
        WITHIN => (ActionKind::ALL[(load(&within[0]) & KIND_MASK) as usize], Delivery::Plain),
        code => (ActionKind::ALL[code as usize], Delivery::Plain),
    };
    Some(Move {
        kind,
        delivery,
        visible: head & VISIBLE != 0,
        number: head >> NUMBER_SHIFT,
        word,
        facts: facts.first().map(load),
        within: within.first_chunk().map(read_within),
        sends: Sends { row: sends, wide },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn moves_round_trip() {
        let narrow = [(1, 2), (63, (1 << BUNDLE_BITS) - 1)];
        let wide = [(0, 1 << BUNDLE_BITS), (64, 7)];
        let mut moves = Moves::default();
        moves.push((ActionKind::Crash, Delivery::Plain, 0), true, 3, None, None, &narrow);
        moves.push((ActionKind::Deliver, Delivery::Ignored, 9), false, 0, Some(8), None, &[]);
        moves.push((ActionKind::Duplicate, Delivery::Again, 1), false, 5, Some(0), None, &wide);
        let within = Within { kind: ActionKind::Duplicate, is_again: true, number: 6, place: 2 };
        moves.push((ActionKind::LoseSave, Delivery::Plain, 1), true, 4, Some(3), Some(within), &narrow);
        let plain = |it: Move<'_>| {
            (it.kind, it.delivery, it.number, it.visible, it.word, it.facts, it.within, Vec::from_iter(it.sends()))
        };
        let read: Vec<_> = read_moves(moves.row()).map(plain).collect();
        let sends = |sends: [(u32, u32); 2]| sends.map(|(to, bundle)| (to as usize, bundle)).to_vec();
        assert_eq!(
            read,
            [
                (ActionKind::Crash, Delivery::Plain, 0, true, 3, None, None, sends(narrow)),
                (ActionKind::Deliver, Delivery::Ignored, 9, false, 0, Some(8), None, vec![]),
                (ActionKind::Duplicate, Delivery::Again, 1, false, 5, Some(0), None, sends(wide)),
                (ActionKind::LoseSave, Delivery::Plain, 1, true, 4, Some(3), Some(within), sends(narrow)),
            ]
        );
    }
}
