//! Bookies, the writer and the reader.

use quorate::Rename;
use quorate::model::Ids;
use serde::Serialize;

use super::{Bookie, Cx, Deviation, Msg, Reader, Role, Writer};

/// The id of an entry, from 1; 0 stands for none.
pub type Entry = usize;

/// The state that survives a crash.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Stored {
    /// A bookie's copy of the ledger.
    Bookie(Ledger),
    /// The last entry that the writer has confirmed to its application.
    Confirmed(Entry),
    /// The last entry of the closed ledger.
    Closed(Entry),
}

/// A bookie's copy of the ledger.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Rename)]
#[non_exhaustive]
pub struct Ledger {
    /// The stored entries, sorted.
    pub entries: Vec<Entry>,
    /// The last entry that it knows to be confirmed.
    pub confirmed: Entry,
    /// Whether it rejects the writer.
    pub is_fenced: bool,
}

impl Ledger {
    fn store(&mut self, entry: Entry) -> Msg {
        if let Err(ix) = self.entries.binary_search(&entry) {
            self.entries.insert(ix, entry);
        }
        Msg::Added(entry)
    }
}

impl Role for Bookie {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(Stored::Bookie(saved)) = cx.saved() {
            self.clone_from(saved);
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let reply = match msg {
            Msg::Add { entry, confirmed } if !self.is_fenced => {
                self.confirmed = confirmed.max(self.confirmed);
                self.store(entry)
            }
            Msg::WriteBack(entry) => self.store(entry),
            Msg::Fence => {
                self.is_fenced = true;
                Msg::Fenced(self.confirmed)
            }
            Msg::Read(entry) => {
                self.is_fenced |= !cx.has(Deviation::ReadWithoutFence);
                if self.entries.contains(&entry) { Msg::Found(entry) } else { Msg::Missing(entry) }
            }
            Msg::Add { .. } | Msg::Added(_) | Msg::Fenced(_) | Msg::Found(_) | Msg::Missing(_) => return,
        };
        let is_fenced = self.is_fenced && !cx.has(Deviation::ForgetFence);
        cx.save(Stored::Bookie(Self { is_fenced, ..self.clone() }));
        cx.reply(reply);
    }
}

impl Role for Writer {
    fn on_start(&mut self, cx: &mut Cx) {
        if cx.saved().is_none() {
            self.advance(cx);
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if let Msg::Added(entry) = msg
            && let Some(bookies) = self.acks.get_mut(entry - 1)
            && bookies.len() < cx.params.ack_quorum
        {
            *bookies = bookies.with(cx.sender());
            self.advance(cx);
        }
    }
}

impl Writer {
    /// Confirms entries in order, and sends those that fit into the window.
    fn advance(&mut self, cx: &mut Cx) {
        let confirmed = self.acks.iter().take_while(|bookies| bookies.len() >= cx.params.ack_quorum).count();
        cx.save(Stored::Confirmed(confirmed));
        while self.acks.len() < cx.params.entries.min(confirmed + cx.params.window) {
            self.acks.push(Ids::EMPTY);
            cx.broadcast(cx.bookie, Msg::Add { entry: self.acks.len(), confirmed });
        }
    }
}

/// The progress of the reader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Recovery {
    /// The highest confirmed entry reported so far, and the fenced bookies.
    Fencing(Entry, Ids),
    /// The entry that it reads, and the bookies that lack it.
    Reading(Entry, Ids),
    /// The entry that it writes back, and the bookies that have stored it.
    Writing(Entry, Ids),
    /// The ledger ends with this entry.
    Closed(Entry),
}

impl Role for Reader {
    fn on_start(&mut self, cx: &mut Cx) {
        match cx.saved() {
            Some(Stored::Closed(last)) => *self = Self::Closed(*last),
            _ => cx.broadcast(cx.bookie, Msg::Fence),
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        use Recovery::{Fencing, Reading, Writing};

        let next = match (*self, msg) {
            (Fencing(known, fenced), Msg::Fenced(confirmed)) => Fencing(known.max(confirmed), fenced.with(cx.sender())),
            (Reading(entry, _), Msg::Found(id)) if id == entry => Self::write_back(entry, cx),
            (Reading(entry, misses), Msg::Missing(id)) if id == entry => Reading(entry, misses.with(cx.sender())),
            (Writing(entry, stored), Msg::Added(id)) if id == entry => Writing(entry, stored.with(cx.sender())),
            _ => return,
        };
        *self = next.advance(cx);
    }
}

impl Reader {
    fn read(entry: Entry, cx: &mut Cx) -> Self {
        cx.broadcast(cx.bookie, Msg::Read(entry));
        Self::Reading(entry, Ids::EMPTY)
    }

    fn write_back(entry: Entry, cx: &mut Cx) -> Self {
        if cx.has(Deviation::NoWriteBack) {
            return Self::read(entry + 1, cx);
        }
        cx.broadcast(cx.bookie, Msg::WriteBack(entry));
        Self::Writing(entry, Ids::EMPTY)
    }

    /// Moves to the next phase if enough bookies have replied.
    fn advance(self, cx: &mut Cx) -> Self {
        let coverage = cx.params.coverage();
        let misses_needed = if cx.has(Deviation::CloseOnOneMiss) { 1 } else { coverage };
        match self {
            Self::Fencing(confirmed, fenced) if fenced.len() >= coverage => Self::read(confirmed + 1, cx),
            Self::Writing(entry, stored) if stored.len() >= cx.params.ack_quorum => Self::read(entry + 1, cx),
            Self::Reading(entry, misses) if misses.len() >= misses_needed => {
                cx.save(Stored::Closed(entry - 1));
                Self::Closed(entry - 1)
            }
            _ => self,
        }
    }
}
