//! The messages, bookies, the writer and the reader.

use quorate::model::{Deviations, Ids, Role};
use quorate::{Id, Out, Rename};
use serde::Serialize;

use super::{Deviation, Params};

/// The id of an entry, from 1; 0 stands for none.
pub type Entry = usize;

/// The commands that a role can issue.
pub type Commands = quorate::model::Commands<Msg, (), (), Stored>;

/// A message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub enum Msg {
    /// Writer to bookie: store an entry.
    Add {
        /// The new entry.
        entry: Entry,
        /// The last entry that the writer has confirmed.
        confirmed: Entry,
    },
    /// Reader to bookie: store this entry, even if fenced.
    WriteBack(Entry),
    /// From a bookie: this entry is on disk.
    Added(Entry),
    /// Reader to bookie: reject the writer from now on.
    Fence,
    /// From a bookie: it is fenced, and knows that this entry is confirmed.
    Fenced(Entry),
    /// Reader to bookie: a recovery read.
    Read(Entry),
    /// From a bookie: it has this entry.
    Found(Entry),
    /// From a bookie: it lacks this entry.
    Missing(Entry),
}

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

/// A storage server.
#[derive(Clone, Debug)]
pub struct Bookie {
    pub(super) deviations: Deviations<Deviation>,
}

impl Role for Bookie {
    type Commands = Commands;
    type State = Ledger;

    fn on_start(&self, _: Id, saved: Option<&Stored>, _: &mut Out<Commands>) -> Ledger {
        if let Some(Stored::Bookie(ledger)) = saved { ledger.clone() } else { Ledger::default() }
    }

    fn on_msg(&self, _: Id, ledger: &mut Ledger, src: Id, msg: Msg, out: &mut Out<Commands>) {
        let reply = match msg {
            Msg::Add { entry, confirmed } if !ledger.is_fenced => {
                ledger.confirmed = confirmed.max(ledger.confirmed);
                ledger.store(entry)
            }
            Msg::WriteBack(entry) => ledger.store(entry),
            Msg::Fence => {
                ledger.is_fenced = true;
                Msg::Fenced(ledger.confirmed)
            }
            Msg::Read(entry) => {
                ledger.is_fenced |= !self.deviations.has(Deviation::ReadWithoutFence);
                if ledger.entries.contains(&entry) { Msg::Found(entry) } else { Msg::Missing(entry) }
            }
            Msg::Add { .. } | Msg::Added(_) | Msg::Fenced(_) | Msg::Found(_) | Msg::Missing(_) => return,
        };
        let is_fenced = ledger.is_fenced && !self.deviations.has(Deviation::ForgetFence);
        out.save(Stored::Bookie(Ledger { is_fenced, ..ledger.clone() }));
        out.send(src, reply);
    }
}

/// The client that created the ledger. It does not write to it again after a restart.
#[derive(Clone, Debug)]
pub struct Writer {
    pub(super) params: Params,
}

impl Writer {
    /// Confirms entries in order, and sends those that fit into the window.
    fn advance(&self, acks: &mut Vec<Ids>, out: &mut Out<Commands>) {
        let confirmed = acks.iter().take_while(|bookies| bookies.len() >= self.params.ack_quorum).count();
        out.save(Stored::Confirmed(confirmed));
        while acks.len() < self.params.entries.min(confirmed + self.params.window) {
            acks.push(Ids::EMPTY);
            out.broadcast(&self.params.bookie_ids(), &Msg::Add { entry: acks.len(), confirmed });
        }
    }
}

impl Role for Writer {
    type Commands = Commands;
    /// The bookies that have acknowledged each entry that it has sent.
    type State = Vec<Ids>;

    fn on_start(&self, _: Id, saved: Option<&Stored>, out: &mut Out<Commands>) -> Vec<Ids> {
        let mut acks = Vec::new();
        if saved.is_none() {
            self.advance(&mut acks, out);
        }
        acks
    }

    fn on_msg(&self, _: Id, acks: &mut Vec<Ids>, src: Id, msg: Msg, out: &mut Out<Commands>) {
        if let Msg::Added(entry) = msg
            && let Some(bookies) = acks.get_mut(entry - 1)
            && bookies.len() < self.params.ack_quorum
        {
            *bookies = bookies.with(src);
            self.advance(acks, out);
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

/// The client that suspects the writer and recovers the ledger.
#[derive(Clone, Debug)]
pub struct Reader {
    pub(super) params: Params,
    pub(super) deviations: Deviations<Deviation>,
}

impl Reader {
    fn read(&self, entry: Entry, out: &mut Out<Commands>) -> Recovery {
        out.broadcast(&self.params.bookie_ids(), &Msg::Read(entry));
        Recovery::Reading(entry, Ids::EMPTY)
    }

    fn write_back(&self, entry: Entry, out: &mut Out<Commands>) -> Recovery {
        if self.deviations.has(Deviation::NoWriteBack) {
            return self.read(entry + 1, out);
        }
        out.broadcast(&self.params.bookie_ids(), &Msg::WriteBack(entry));
        Recovery::Writing(entry, Ids::EMPTY)
    }

    /// Moves to the next phase if enough bookies have replied.
    fn advance(&self, me: Recovery, out: &mut Out<Commands>) -> Recovery {
        let coverage = self.params.coverage();
        let misses_needed = if self.deviations.has(Deviation::CloseOnOneMiss) { 1 } else { coverage };
        match me {
            Recovery::Fencing(confirmed, fenced) if fenced.len() >= coverage => self.read(confirmed + 1, out),
            Recovery::Writing(entry, stored) if stored.len() >= self.params.ack_quorum => self.read(entry + 1, out),
            Recovery::Reading(entry, misses) if misses.len() >= misses_needed => {
                out.save(Stored::Closed(entry - 1));
                Recovery::Closed(entry - 1)
            }
            _ => me,
        }
    }
}

impl Role for Reader {
    type Commands = Commands;
    type State = Recovery;

    fn on_start(&self, _: Id, saved: Option<&Stored>, out: &mut Out<Commands>) -> Recovery {
        if let Some(Stored::Closed(last)) = saved {
            return Recovery::Closed(*last);
        }
        out.broadcast(&self.params.bookie_ids(), &Msg::Fence);
        Recovery::Fencing(0, Ids::EMPTY)
    }

    fn on_msg(&self, _: Id, me: &mut Recovery, src: Id, msg: Msg, out: &mut Out<Commands>) {
        use Recovery::{Fencing, Reading, Writing};

        let next = match (*me, msg) {
            (Fencing(known, fenced), Msg::Fenced(confirmed)) => Fencing(known.max(confirmed), fenced.with(src)),
            (Reading(entry, _), Msg::Found(id)) if id == entry => self.write_back(entry, out),
            (Reading(entry, misses), Msg::Missing(id)) if id == entry => Reading(entry, misses.with(src)),
            (Writing(entry, stored), Msg::Added(id)) if id == entry => Writing(entry, stored.with(src)),
            _ => return,
        };
        *me = self.advance(next, out);
    }
}

quorate::roles! {
    /// A bookie or a client.
    #[derive(Clone, Debug)]
    pub enum Member {
        /// A bookie.
        Bookie(Bookie),
        /// The writer.
        Writer(Writer),
        /// The reader.
        Reader(Reader),
    }

    /// A member's state.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
    pub enum State {
        /// The state of a bookie.
        Bookie(Ledger),
        /// The state of the writer.
        Writer {
            /// The bookies that have acknowledged each entry that it has sent.
            acks: Vec<Ids>,
        },
        /// The state of the reader.
        Reader(Recovery),
    }
}
