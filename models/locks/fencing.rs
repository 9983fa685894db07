//! What a lock protects: a resource that accepts writes in the order of grants, by their fencing tokens.
//!
//! Source: Burrows, "The Chubby lock service" (2006), 2.4 (sequencers); Kleppmann, "[How to do distributed locking]"
//! (2016).
//!
//! A lock that can expire cannot guarantee mutual exclusion, but it can number its grants. [`Resource`] checks those
//! numbers, and the ghost state [`Grants`] records their order. Fencing only orders writes: a former holder can still
//! write until the next holder does.
//!
//! [How to do distributed locking]: https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html

use std::collections::BTreeSet;

use quorate::model::{History, WriteAhead};
use quorate::{Actor, Id, Out, Rename};
use serde::Serialize;

/// A write to the resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Rename)]
pub struct Write {
    /// The client's round, from 1.
    pub round: u8,
    /// The number of the client's retries so far.
    pub again: u8,
    /// The fencing token: the number of the grant under which it is written.
    pub token: u32,
    /// The number of the grant once more, for the observer: the resource does not read it.
    pub grant: u32,
}

/// The result of a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Rename)]
pub struct Written {
    /// The client's round.
    pub round: u8,
    /// The number of the client's retries so far.
    pub again: u8,
    /// Whether it was accepted.
    pub accepted: bool,
}

/// The largest token with which the resource accepted a write; 0 before the first.
///
/// Invariant: it never gets smaller. It is saved before a write is acknowledged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Rename)]
pub struct Fence(pub u32);

/// The handlers of the resource, generic over a protocol's messages and storage.
#[derive(Clone, Copy, Debug)]
pub struct Resource {
    /// Whether it checks tokens.
    pub fencing: bool,
}

impl Resource {
    /// Accepts a write unless its token is smaller than `last`, which then becomes that token. A holder may write
    /// repeatedly, but not after a later holder has written.
    pub(super) fn accepts(self, last: &mut u32, token: u32) -> bool {
        let accepted = token >= *last || !self.fencing;
        if accepted {
            *last = token;
        }
        accepted
    }

    /// Answers a write. Returns the fence if it has changed, which is saved before the answer.
    pub fn write<A>(self, fence: Fence, src: Id, write: Write, out: &mut Out<A>) -> Option<Fence>
    where
        A: Actor<Msg: From<Written>, Storage: From<Fence>>,
    {
        let Write { round, again, token, .. } = write;
        let mut after = fence;
        let accepted = self.accepts(&mut after.0, token);
        out.send(src, Written { round, again, accepted }.into());
        (after != fence).then(|| {
            out.save_before_sending(after.into());
            after
        })
    }
}

/// A violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Rename)]
pub enum Breach {
    /// A client got the lock by an older grant than a previous holder.
    Overtaken {
        /// The client.
        client: Id,
        /// Its grant.
        grant: u32,
        /// The newer number that came first.
        after: u32,
    },
    /// A write was accepted after one with a newer grant.
    Stale {
        /// The client that owns it.
        by: Id,
        /// The grant of the write.
        grant: u32,
        /// The newer one.
        after: u32,
    },
    /// A write was accepted after another client got the lock by a newer grant.
    Late {
        /// The client that owns it.
        by: Id,
        /// The grant of the write.
        grant: u32,
        /// The newer one.
        after: u32,
    },
}

/// Something that happened to a grant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum GrantFact {
    /// A client began to believe that it has the lock.
    Enters {
        /// The client.
        client: Id,
        /// Its grant.
        grant: u32,
    },
    /// The resource accepted a write.
    Takes {
        /// The client that owns it.
        by: Id,
        /// The grant of the write.
        grant: u32,
    },
}

/// The order of grants and writes. This is ghost state, which protocol code never reads.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Rename)]
pub struct Grants {
    /// The largest grant by which a client has got the lock; 0 before the first.
    pub entered: u32,
    /// Which client that was.
    pub last: Option<Id>,
    /// The largest grant of any other client; 0 before the first.
    pub entered_before: u32,
    /// The largest grant under which a write was accepted; 0 before the first.
    pub written: u32,
    /// The violations so far.
    pub breaches: BTreeSet<Breach>,
}

impl History for Grants {
    type Fact = GrantFact;

    const IS_ON_DEMAND: bool = true;

    fn record(&mut self, fact: &GrantFact) {
        match *fact {
            GrantFact::Enters { client, grant } => self.enters(client, grant),
            GrantFact::Takes { by, grant } => self.takes(by, grant),
        }
    }
}

impl Grants {
    /// A client begins to believe that it has the lock.
    pub fn enters(&mut self, client: Id, grant: u32) {
        let after = self.entered;
        self.breaches.extend((grant < after).then_some(Breach::Overtaken { client, grant, after }));
        if self.last == Some(client) {
            self.entered = after.max(grant);
        } else if grant >= after {
            (self.entered_before, self.entered, self.last) = (after, grant, Some(client));
        } else {
            self.entered_before = self.entered_before.max(grant);
        }
    }

    /// The largest grant of any client but this one; 0 if there is none.
    fn entered_by_others(&self, client: Id) -> u32 {
        if self.last == Some(client) { self.entered_before } else { self.entered }
    }

    /// A write is accepted.
    pub fn takes(&mut self, by: Id, grant: u32) {
        let entered = self.entered_by_others(by);
        let written = self.written;
        self.breaches.extend((grant < written).then_some(Breach::Stale { by, grant, after: written }));
        self.breaches.extend((grant < entered).then_some(Breach::Late { by, grant, after: entered }));
        self.written = written.max(grant);
    }
}

impl std::fmt::Display for Write {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "write with token {}", self.token)
    }
}

impl std::fmt::Display for Written {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(if self.accepted { "write accepted" } else { "write rejected" })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_write_may_be_late_before_it_is_stale() {
        let one = Id::from(0);
        let other = Id::from(1);
        let mut grants = Grants::default();
        grants.enters(one, 1);
        grants.takes(one, 1);
        grants.enters(other, 2);
        grants.takes(one, 1);
        let late = Breach::Late { by: one, grant: 1, after: 2 };
        assert_eq!(grants.breaches, BTreeSet::from([late]));
        grants.takes(other, 2);
        grants.takes(one, 1);
        assert!(grants.breaches.contains(&Breach::Stale { by: one, grant: 1, after: 2 }));
    }

    #[test]
    fn a_clients_own_next_grant_does_not_make_its_write_late() {
        let one = Id::from(0);
        let other = Id::from(1);
        let mut grants = Grants::default();
        grants.enters(one, 1);
        grants.enters(one, 2);
        grants.takes(one, 1);
        assert_eq!(grants.breaches, BTreeSet::new());
        grants.enters(other, 3);
        grants.enters(one, 4);
        grants.takes(one, 2);
        assert_eq!(grants.breaches, BTreeSet::from([Breach::Late { by: one, grant: 2, after: 3 }]));
    }

    #[test]
    fn who_comes_by_an_older_grant_was_overtaken() {
        let mut grants = Grants::default();
        grants.enters(Id::from(0), 2);
        grants.enters(Id::from(1), 1);
        assert_eq!(grants.breaches, BTreeSet::from([Breach::Overtaken { client: Id::from(1), grant: 1, after: 2 }]));
    }
}
