//! The memory: the head of the stack, one word or two, and the cells.

use std::collections::BTreeSet;

use quorate::model::{Deviations, Role};
use quorate::{Id, Out};
use serde::Serialize;

use super::{Cell, Commands, Deviation, Guard, Msg};

/// The number of tags, if they wrap around.
const TAGS: u8 = 2;

/// The head, as a client has read it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize)]
pub struct Head {
    /// The cell on top; none if the stack is empty.
    pub cell: Option<Cell>,
    /// The tag beside the pointer.
    pub tag: u8,
    /// How often it had been written. Only the observer looks at it.
    pub writes: u8,
}

/// What the memory holds.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct MemoryState {
    /// The head.
    pub head: Head,
    /// Of each cell, the one below it.
    pub next: Vec<Option<Cell>>,
    /// The clients that have read the head since its last write. Only for the guard `watch`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub watched_by: BTreeSet<Id>,
}

impl MemoryState {
    /// The cells on the stack, from the top. In a cycle, the list ends at the first repeated cell.
    pub(super) fn stack(&self) -> Vec<Cell> {
        let mut stack = Vec::new();
        let mut below = self.head.cell;
        while let Some(cell) = below {
            let again = stack.contains(&cell);
            stack.push(cell);
            below = if again { None } else { self.next(cell) };
        }
        stack
    }

    fn next(&self, cell: Cell) -> Option<Cell> {
        self.next.get(usize::from(cell.0)).copied().flatten()
    }
}

/// The memory.
#[derive(Clone, Debug)]
pub struct Memory {
    /// How many cells are on the stack at first.
    pub(super) stacked: usize,
    /// How many cells there are.
    pub(super) cells: usize,
    /// How a swap detects that the head has changed.
    pub(super) guard: Guard,
    pub(super) deviations: Deviations<Deviation>,
}

impl Role for Memory {
    type Commands = Commands;
    type State = MemoryState;

    /// The first cells form the initial stack.
    fn on_start(&self, _: Id, _: Option<&()>, _: &mut Out<Commands>) -> MemoryState {
        let on_stack = |ix: usize| (ix < self.stacked).then(|| Cell::from(ix));
        MemoryState {
            head: Head { cell: on_stack(0), tag: 0, writes: 0 },
            next: (1..=self.cells).map(on_stack).collect(),
            watched_by: BTreeSet::new(),
        }
    }

    /// Each access is one step.
    fn on_msg(&self, _: Id, me: &mut MemoryState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        match msg {
            Msg::ReadHead => {
                out.send(src, Msg::Head(me.head));
                if self.guard == Guard::Watch {
                    me.watched_by.insert(src);
                }
            }
            Msg::ReadNext(cell) => out.send(src, Msg::Next(me.next(cell))),
            Msg::Link { cell, next } => {
                out.send(src, Msg::Linked);
                if let Some(below) = me.next.get_mut(usize::from(cell.0)) {
                    *below = next;
                }
            }
            Msg::Swing { from, to } => {
                let swung = self.is_same(me, src, from);
                out.send(src, Msg::Swung(swung));
                if swung {
                    me.head = self.written(me.head, to);
                    me.watched_by.clear();
                }
            }
            Msg::Head(_) | Msg::Next(_) | Msg::Linked | Msg::Swung(_) => {}
        }
    }
}

impl Memory {
    fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    /// Whether the head is unchanged since a client read it. Pointer and tag are compared together (Principles of
    /// Operation). With a watch, any write counts as a change.
    fn is_same(&self, me: &MemoryState, client: Id, read: Head) -> bool {
        let now = me.head;
        if self.guard == Guard::Watch {
            let is_watched = me.watched_by.contains(&client) || self.breaks(Deviation::WatchLate);
            return is_watched && now.cell == read.cell;
        }
        if self.breaks(Deviation::CompareValue) {
            return now.cell == read.cell;
        }
        if self.breaks(Deviation::VersionRestarts) {
            return now.cell.is_some() == read.cell.is_some() && now.tag == read.tag;
        }
        now.cell == read.cell && now.tag == read.tag
    }

    /// The head after a write, with a new tag.
    fn written(&self, before: Head, cell: Option<Cell>) -> Head {
        let tag = if self.guard == Guard::Watch {
            0
        } else if self.breaks(Deviation::TagWraps) {
            (before.tag + 1) % TAGS
        } else if self.breaks(Deviation::VersionRestarts) && (before.cell.is_none() || cell.is_none()) {
            0
        } else {
            before.tag + 1
        };
        Head { cell, tag, writes: before.writes + 1 }
    }
}
