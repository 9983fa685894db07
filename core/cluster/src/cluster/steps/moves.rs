//! The steps that a node can take from one word, encoded once as a row of numbers.
//!
//! Every expansion reads rows in random order, so they are kept small: two numbers for a step that sends nothing, one
//! more for each receiver.
//!
//! A *move* has these numbers, in this order. Most moves are *plain*: they have no form.
//!
//! | numbers | present | hold |
//! |---|---|---|
//! | head | always | from the lowest bit: the kind (4 bits), [`VISIBLE`], [`FACTS`], [`FORM`], the count of sends (8), the number of the event (17) |
//! | word | always | the node's state and inbox afterwards |
//! | form | with [`FORM`] | the flags of the special cases, and the kind of an interrupted step |
//! | facts | with [`FACTS`] | what is added to the history |
//! | two numbers | with [`WITHIN`] | the number of the interrupted step, and the place of the crash in it |
//! | sends | by their count | a receiver (6 bits) above a *bundle* of messages (26), or with [`WIDE`] a number for each |
//!
//! For example, a node takes the message at place 2, gets the word 9, and sends bundle 5 to node 1. That is `[Deliver |
//! 1 << 7 | 2 << 15, 9, 1 << 26 | 5]`.
//!
//! The numbers are atomic only so that threads can share stored rows without a lock. A stored row never changes.

use std::sync::atomic::{AtomicU32, Ordering};

use quorate_system::system::{StepKind, Word};
use smallvec::SmallVec;

use crate::cluster::pruning::TakenStep;
use crate::cluster::rules::Within;
use crate::cluster::words::Row;

#[inline(always)]
fn load(number: &AtomicU32) -> u32 {
    number.load(Ordering::Relaxed)
}

/// A builder for a row of moves.
#[derive(Debug, Default)]
pub(crate) struct Moves {
    row: SmallVec<AtomicU32, 64>,
}

/// Distinguishes special cases of a delivery, a loss or a timeout.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Delivery {
    Plain,
    /// A delivery that is ignored: it changes nothing but what is in flight.
    Ignored,
    /// A redelivery of a message that has arrived. It does not use the budget for duplicates.
    Again,
    /// A timer that never has to fire.
    Voluntary,
    /// The loss of a message whose receiver is down, or whose connection has closed. It needs no budget.
    Unheard,
    /// The loss of a message that a crash has kept from being sent. It needs no budget either.
    Unsent,
}

/// One step of one node, independent of the other nodes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Move<'a> {
    pub(crate) kind: StepKind,
    pub(crate) delivery: Delivery,
    /// Whether it passes a bound of the model. It is then enabled, but has no successor.
    pub(crate) is_cut: bool,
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

/// The part of a row that has the sends of one move.
#[derive(Clone, Copy, Debug)]
struct Sends<'a> {
    row: &'a Row,
    wide: bool,
}

const KIND_MASK: u32 = 0b1111;
const _: () = assert!((StepKind::Partition as u32) <= KIND_MASK + 1, "the kinds of a node's steps fit into a head");
const VISIBLE: u32 = 1 << 4;
const FACTS: u32 = 1 << 5;
const FORM: u32 = 1 << 6;
const SENDS_SHIFT: u32 = 7;
const SENDS_BITS: u32 = 8;
const SENDS_MASK: u32 = (1 << SENDS_BITS) - 1;
const NUMBER_SHIFT: u32 = SENDS_SHIFT + SENDS_BITS;
/// Bits of a narrow send that hold the bundle; the rest holds the receiver.
const BUNDLE_BITS: u32 = 26;

// The flags of a form. Its lowest bits hold the kind of the interrupted step.
const IGNORED: u32 = 1 << 4;
const AGAIN: u32 = 1 << 5;
const WIDE: u32 = 1 << 6;
/// A crash within a step. Two numbers follow: the number of the step, and the place of the crash in it.
const WITHIN: u32 = 1 << 7;
const WITHIN_AGAIN: u32 = 1 << 8;
const WITHIN_HAS_PLACE: u32 = 1 << 9;
const VOLUNTARY: u32 = 1 << 10;
const CUT: u32 = 1 << 11;
const UNHEARD: u32 = 1 << 12;
const UNSENT: u32 = 1 << 13;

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
        (kind, delivery, number): (StepKind, Delivery, u32),
        [visible, is_cut]: [bool; 2],
        word: Word,
        facts: Option<u32>,
        within: Option<Within>,
        sends: &[(u32, u32)],
    ) {
        assert!(sends.len() < 1 << SENDS_BITS, "a step sends to fewer than 256 nodes");
        assert!(number < 1 << (u32::BITS - NUMBER_SHIFT), "fewer than 2^17 messages wait for one node");
        debug_assert!(kind as u32 <= KIND_MASK, "a move is a step of a node");

        // One flag serves all sends, so one large send makes them all wide.
        let wide =
            sends.iter().any(|(to, bundle)| *to >= 1 << (u32::BITS - BUNDLE_BITS) || *bundle >= 1 << BUNDLE_BITS);
        let form = form_of_delivery(delivery) | flag(is_cut, CUT) | flag(wide, WIDE) | within.map_or(0, form_of_within);
        let head = kind as u32 | flag(visible, VISIBLE) | flag(facts.is_some(), FACTS) | flag(form != 0, FORM);

        self.put(head | (sends.len() as u32) << SENDS_SHIFT | number << NUMBER_SHIFT);
        self.put(word);
        if form != 0 {
            self.put(form);
        }
        if let Some(facts) = facts {
            self.put(facts);
        }
        if let Some(within) = within {
            self.row.extend([within.number, within.place.unwrap_or_default()].map(AtomicU32::new));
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

#[inline]
fn flag(is_set: bool, bit: u32) -> u32 {
    if is_set { bit } else { 0 }
}

#[inline]
fn form_of_delivery(delivery: Delivery) -> u32 {
    match delivery {
        Delivery::Plain => 0,
        Delivery::Ignored => IGNORED,
        Delivery::Again => AGAIN,
        Delivery::Voluntary => VOLUNTARY,
        Delivery::Unheard => UNHEARD,
        Delivery::Unsent => UNSENT,
    }
}

#[inline]
fn form_of_within(within: Within) -> u32 {
    within.kind as u32 | WITHIN | flag(within.is_again, WITHIN_AGAIN) | flag(within.place.is_some(), WITHIN_HAS_PLACE)
}

/// The number of receivers in a head.
#[inline(always)]
fn send_count(head: u32) -> u32 {
    head >> SENDS_SHIFT & SENDS_MASK
}

impl Move<'_> {
    /// The same move, with another kind for the step that it [begins](Self::begun) with.
    pub(crate) fn begun_as(self, kind: StepKind) -> Self {
        match self.within {
            None => Self { kind, ..self },
            Some(within) => Self { within: Some(Within { kind, ..within }), ..self },
        }
    }

    /// The kind and number of the step, or of the interrupted step for a crash within one.
    pub(crate) fn begun(&self) -> (StepKind, u32) {
        self.within.map_or((self.kind, self.number), |within| (within.kind, within.number))
    }

    /// The place in the inbox of the message that it begins with, if it delivers one.
    pub(crate) fn place(&self) -> Option<usize> {
        let (kind, number) = self.begun();
        delivered(kind, number)
    }

    /// This move as a step of a node, for pruning.
    pub(crate) fn taken_by(&self, node: usize) -> TakenStep<impl Iterator<Item = (usize, u32)>> {
        TakenStep { node, kind: self.kind, place: self.place(), sends: self.sends() }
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

/// Decodes the interrupted step from a form and its two numbers.
fn read_within(form: u32, numbers: &[AtomicU32; 2]) -> Within {
    let [number, place] = numbers.each_ref().map(load);
    let kind = StepKind::ALL[(form & KIND_MASK) as usize];
    let place = (form & WITHIN_HAS_PLACE != 0).then_some(place);
    Within { kind, is_again: form & WITHIN_AGAIN != 0, number, place }
}

/// The place in the inbox of the message that a step of this kind and number delivers, if it delivers one.
fn delivered(kind: StepKind, number: u32) -> Option<usize> {
    use StepKind::*;
    match kind {
        Deliver | Duplicate => Some(number as usize),
        Corrupt => Some(corrupted(number).0),
        Timeout | Choose | Restart | Resume | Drop | Crash | LoseSave | TearSave | Pause => None,
        FailSave | PowerFailure | EarlyTimeout | Heal | Tick | Partition | Drift => None,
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

    /// Whether the move is plain, and of a kind in this bit set. The kinds must be those of nodes.
    #[inline]
    pub(super) fn is_plain_of(self, kinds: u32) -> bool {
        kinds >> (self.bits & KIND_MASK) & 1 == 1 && self.bits & FORM == 0
    }

    /// Whether a plain move changes only its node.
    #[inline]
    pub(super) fn is_local(self) -> bool {
        self.bits & (FACTS | SENDS_MASK << SENDS_SHIFT) == 0
    }

    /// Reads a [plain](Self::is_plain_of) move, and returns the rest of the row.
    #[inline(always)]
    pub(super) fn plain(self, rest: &Row) -> (Move<'_>, &Row) {
        debug_assert_eq!(self.bits & FORM, 0, "a plain move has no form, and so narrow sends");
        let (facts, rest) = rest.split_at(usize::from(self.bits & FACTS != 0));
        let (sends, rest) = rest.split_at(send_count(self.bits) as usize);

        let step = Move {
            kind: self.kind(),
            delivery: Delivery::Plain,
            is_cut: false,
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
        let send_count = send_count(self.bits);
        let facts = u32::from(self.bits & FACTS != 0);
        if self.bits & FORM == 0 {
            return &rest[(facts + send_count) as usize..];
        }

        let form = load(&rest[0]);
        let within = 2 * u32::from(form & WITHIN != 0);
        let sends = send_count << u32::from(form & WIDE != 0);
        &rest[(1 + facts + within + sends) as usize..]
    }

    #[inline]
    pub(super) fn kind(self) -> StepKind {
        StepKind::ALL[(self.bits & KIND_MASK) as usize]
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

    // A part that is absent is an empty slice, and an absent form has no flag.
    let (form, rest) = rest.split_at(usize::from(head & FORM != 0));
    let form = form.first().map_or(0, load);
    let (facts, rest) = rest.split_at(usize::from(head & FACTS != 0));
    let (within, rest) = rest.split_at(if form & WITHIN != 0 { 2 } else { 0 });
    let wide = form & WIDE != 0;
    let count = send_count(head) as usize;
    let (sends, rest) = rest.split_at(if wide { count * 2 } else { count });
    *row = rest;

    let delivery = match form & (IGNORED | AGAIN | VOLUNTARY | UNHEARD | UNSENT) {
        IGNORED => Delivery::Ignored,
        AGAIN => Delivery::Again,
        VOLUNTARY => Delivery::Voluntary,
        UNHEARD => Delivery::Unheard,
        UNSENT => Delivery::Unsent,
        _ => Delivery::Plain,
    };
    Some(Move {
        kind: StepKind::ALL[(head & KIND_MASK) as usize],
        delivery,
        is_cut: form & CUT != 0,
        visible: head & VISIBLE != 0,
        number: head >> NUMBER_SHIFT,
        word,
        facts: facts.first().map(load),
        within: within.first_chunk().map(|numbers| read_within(form, numbers)),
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
        moves.push((StepKind::Crash, Delivery::Plain, 0), [true, false], 3, None, None, &narrow);
        moves.push((StepKind::Deliver, Delivery::Ignored, 9), [false, false], 0, Some(8), None, &[]);
        moves.push((StepKind::Duplicate, Delivery::Again, 1), [false, true], 5, Some(0), None, &wide);
        let within = Within { kind: StepKind::Duplicate, is_again: true, number: 6, place: Some(2) };
        moves.push((StepKind::LoseSave, Delivery::Plain, 1), [true, false], 4, Some(3), Some(within), &narrow);
        let plain = |it: Move<'_>| {
            (it.kind, it.delivery, it.number, it.visible, it.word, it.facts, it.within, Vec::from_iter(it.sends()))
        };
        let read: Vec<_> = read_moves(moves.row()).map(plain).collect();
        let mut row = moves.row();
        while let Some((head, rest)) = Head::of(row) {
            take_first(&mut row);
            assert_eq!(head.skip(rest).len(), row.len());
        }
        let sends = |sends: [(u32, u32); 2]| sends.map(|(to, bundle)| (to as usize, bundle)).to_vec();
        assert_eq!(
            read,
            [
                (StepKind::Crash, Delivery::Plain, 0, true, 3, None, None, sends(narrow)),
                (StepKind::Deliver, Delivery::Ignored, 9, false, 0, Some(8), None, vec![]),
                (StepKind::Duplicate, Delivery::Again, 1, false, 5, Some(0), None, sends(wide)),
                (StepKind::LoseSave, Delivery::Plain, 1, true, 4, Some(3), Some(within), sends(narrow)),
            ]
        );
    }
}
