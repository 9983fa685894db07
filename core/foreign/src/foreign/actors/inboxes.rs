//! Stateright's three networks, divided by receiver.

use quorate_cluster::model::NetworkKind;
use quorate_system::store::Interner;
use quorate_system::store::memo::PairMemo;
use quorate_system::system::Word;

/// A message in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Letter {
    /// The index of its inbox.
    pub(super) receiver: u32,
    /// Only the first letter of a lane can arrive. On an ordered network a lane is a link, and on the others it has the
    /// copies of one envelope.
    pub(super) lane: u32,
    pub(super) envelope: u32,
}

/// The contents that one inbox has had. Each has its own numbers, which keeps the engine's keys short.
#[derive(Default)]
struct Contents {
    /// Sorted by lane, and then oldest first.
    lists: Interner<Box<[Letter]>>,
    /// By list and envelope.
    added: PairMemo,
    removed: PairMemo,
}

pub(super) struct Inboxes {
    kind: NetworkKind,
    by_receiver: Vec<Contents>,
}

impl Inboxes {
    /// The word 0 is an empty inbox.
    pub(super) fn new(kind: NetworkKind, actor_count: usize) -> Self {
        let by_receiver: Vec<_> = (0..=actor_count).map(|_| Contents::default()).collect();
        by_receiver.iter().for_each(|contents| _ = contents.lists.intern(Box::default()));
        Self { kind, by_receiver }
    }

    pub(super) fn kind(&self) -> NetworkKind {
        self.kind
    }

    pub(super) fn actor_count(&self) -> usize {
        self.by_receiver.len() - 1
    }

    /// The lanes that have letters, in order.
    pub(super) fn lanes(&self, receiver: usize, inbox: Word) -> impl Iterator<Item = &[Letter]> {
        self.by_receiver[receiver].lists.get(inbox).chunk_by(|one, other| one.lane == other.lane)
    }

    #[inline]
    pub(super) fn with(&self, inbox: Word, letter: Letter) -> Word {
        let Contents { lists, added, .. } = &self.by_receiver[letter.receiver as usize];
        added.get_or_compute(inbox, letter.envelope, || {
            let list = lists.get(inbox);
            if self.kind == NetworkKind::Duplicating && list.contains(&letter) {
                return inbox;
            }
            let (before, after) = list.split_at(list.partition_point(|other| other.lane <= letter.lane));
            lists.intern([before, &[letter], after].concat().into())
        })
    }

    /// The inbox without the first letter of a lane.
    #[inline]
    pub(super) fn without(&self, inbox: Word, letter: Letter) -> Word {
        let Contents { lists, removed, .. } = &self.by_receiver[letter.receiver as usize];
        removed.get_or_compute(inbox, letter.envelope, || {
            let list = lists.get(inbox);
            let at = list.partition_point(|other| other.lane < letter.lane);
            debug_assert_eq!(list[at], letter, "no letter overtakes another in its lane");
            lists.intern([&list[..at], &list[at + 1..]].concat().into())
        })
    }

    /// Calls `change` for each lane that differs, with one of its letters and with its new content.
    pub(super) fn compare(&self, receiver: usize, old: Word, new: Word, change: &mut dyn FnMut(Letter, &[Letter])) {
        let mut old = self.lanes(receiver, old).peekable();
        for lane in self.lanes(receiver, new) {
            while let Some(gone) = old.next_if(|old| old[0].lane < lane[0].lane) {
                change(gone[0], &[]);
            }
            if old.next_if(|old| old[0].lane == lane[0].lane) != Some(lane) {
                change(lane[0], lane);
            }
        }
        old.for_each(|gone| change(gone[0], &[]));
    }
}
