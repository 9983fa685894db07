//! The memory: the head of the stack, one word or two, and the cells.

use std::collections::BTreeSet;

use quorate::Id;
use serde::Serialize;

use super::{Cell, Cx, Deviation, Guard, Msg, Role};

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
pub struct Memory {
    /// The head.
    pub head: Head,
    /// Of each cell, the one below it.
    pub next: Vec<Option<Cell>>,
    /// The clients that have read the head since its last write. Only for the guard `watch`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub watched_by: BTreeSet<Id>,
}

impl Memory {
    /// A memory with so many cells, of which the first `stacked` form the stack.
    pub(super) fn new(stacked: usize, cells: usize) -> Self {
        let on_stack = |ix: usize| (ix < stacked).then(|| Cell::from(ix));
        Self {
            head: Head { cell: on_stack(0), tag: 0, writes: 0 },
            next: (1..=cells).map(on_stack).collect(),
            watched_by: BTreeSet::new(),
        }
    }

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

impl Role for Memory {
    /// Each access is one step.
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let src = cx.sender();
        match msg {
            Msg::ReadHead => {
                cx.reply(Msg::Head(self.head));
                if cx.params.guard == Guard::Watch {
                    self.watched_by.insert(src);
                }
            }
            Msg::ReadNext(cell) => cx.reply(Msg::Next(self.next(cell))),
            Msg::Link { cell, next } => {
                cx.reply(Msg::Linked);
                if let Some(below) = self.next.get_mut(usize::from(cell.0)) {
                    *below = next;
                }
            }
            Msg::Swing { from, to } => {
                let swung = self.is_same(src, from, cx);
                cx.reply(Msg::Swung(swung));
                if swung {
                    self.head = Self::written(self.head, to, cx);
                    self.watched_by.clear();
                }
            }
            Msg::Head(_) | Msg::Next(_) | Msg::Linked | Msg::Swung(_) => {}
        }
    }
}

impl Memory {
    /// Whether the head is unchanged since a client read it. Pointer and tag are compared together (Principles of
    /// Operation). With a watch, any write counts as a change.
    fn is_same(&self, client: Id, read: Head, cx: &Cx) -> bool {
        let now = self.head;
        if cx.params.guard == Guard::Watch {
            let is_watched = self.watched_by.contains(&client) || cx.has(Deviation::WatchLate);
            return is_watched && now.cell == read.cell;
        }
        if cx.has(Deviation::CompareValue) {
            return now.cell == read.cell;
        }
        if cx.has(Deviation::VersionRestarts) {
            return now.cell.is_some() == read.cell.is_some() && now.tag == read.tag;
        }
        now.cell == read.cell && now.tag == read.tag
    }

    /// The head after a write, with a new tag.
    fn written(before: Head, cell: Option<Cell>, cx: &Cx) -> Head {
        let tag = if cx.params.guard == Guard::Watch {
            0
        } else if cx.has(Deviation::TagWraps) {
            (before.tag + 1) % TAGS
        } else if cx.has(Deviation::VersionRestarts) && (before.cell.is_none() || cell.is_none()) {
            0
        } else {
            before.tag + 1
        };
        Head { cell, tag, writes: before.writes + 1 }
    }
}
