//! The history of reads, and the law that none is stale.
//!
//! A server may answer a client once it has applied its request. So a read must show every request that any server had
//! applied when the read began. The other laws make all state machines apply the same requests in the same order, and
//! it is enough to count them.

use std::collections::BTreeMap;

use quorate_system::system::Evidence;
use serde::Serialize;

use crate::model::History;

/// All reads so far.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Reads {
    /// The most requests that a server has applied.
    applied: usize,
    /// By read: `applied` when it began. If a number is used again, an answer may belong to its first read.
    due: BTreeMap<u64, usize>,
    /// The first stale read, and the number of requests in its answer.
    stale: Option<(u64, usize)>,
}

/// An event that [`Reads`] records.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[non_exhaustive]
pub enum ReadFact {
    /// A server has applied this many requests.
    Applied(usize),
    /// The read with this number begins.
    Began(u64),
    /// The answer to a read shows this many requests.
    Answered(u64, usize),
}

impl History for Reads {
    type Fact = ReadFact;

    const CAN_PANIC: bool = false;

    #[inline] // Few programs need it.
    fn record(&mut self, fact: &ReadFact) {
        match *fact {
            ReadFact::Applied(count) => self.applied = self.applied.max(count),
            ReadFact::Began(read) => _ = self.due.entry(read).or_insert(self.applied),
            ReadFact::Answered(read, count) => {
                let is_stale = self.due.get(&read).is_some_and(|due| count < *due);
                self.stale = self.stale.or(is_stale.then_some((read, count)));
            }
        }
    }
}

impl Reads {
    /// A read that misses a request which was applied before it began.
    pub fn stale(&self) -> Option<Evidence> {
        let (read, count) = self.stale?;
        let due = self.due[&read];
        Some(Evidence::new(format!(
            "read {read} shows {count} of the {due} requests that were applied before it began"
        )))
    }
}
