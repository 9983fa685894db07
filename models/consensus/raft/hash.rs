//! Hashes in which the fields of extensions count only if they are in use.
//!
//! A checkpoint holds the hash of each value. These equal the derived hashes of the types without such fields, so an
//! extension does not invalidate the checkpoints of searches that do not use it.

use std::hash::{Hash, Hasher};
use std::mem::discriminant;

use super::ghost::Ghost;
use super::message::Msg;
use super::state::{Durable, Read, Server, Status, is_default};

struct IfUsed<'a, T>(&'a T);

impl<T: Default + PartialEq + Hash> Hash for IfUsed<'_, T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        if !is_default(self.0) {
            self.0.hash(hasher);
        }
    }
}

macro_rules! hash_struct {
    ($type:ident { $($field:ident),* ; $($extension:ident),* }) => {
        impl Hash for $type {
            fn hash<H: Hasher>(&self, hasher: &mut H) {
                let Self { $($field,)* $($extension),* } = self;
                $($field.hash(hasher);)*
                $(IfUsed($extension).hash(hasher);)*
            }
        }
    };
}

hash_struct!(Durable { term, voted_for, log, snapshot; config });
hash_struct!(Server { durable, commit, hears_leader, role; leader, config, follower_read, is_dispatching });
hash_struct!(Read { index, confirmed, is_answered; follower });

impl Hash for Ghost {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        // Without `..`, a new field cannot be forgotten here.
        let Self {
            won,
            votes,
            committed,
            truncated,
            undone,
            stepped_down,
            installed,
            reads,
            silent,
            stood,
            calls,
            contacts,
            used,
            breaches: _,
            voted_twice: _,
            stale_read: _,
            out_of_contact: _,
        } = self;

        (won, votes, committed, truncated, undone, stepped_down, installed, reads, silent, stood, calls).hash(hasher);
        (self.all_breaches(), IfUsed(contacts), IfUsed(used)).hash(hasher);
    }
}

impl Hash for Status {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        discriminant(self).hash(hasher);
        match self {
            Self::Follower => {}
            Self::PreCandidate { grants } => grants.hash(hasher),
            Self::Candidate { votes, by_transfer } => (votes, IfUsed(by_transfer)).hash(hasher),
            Self::Leader { next, matched, read, active, lease, transfer } => {
                (next, matched, read, IfUsed(active), IfUsed(lease), IfUsed(transfer)).hash(hasher);
            }
        }
    }
}

impl Hash for Msg {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        discriminant(self).hash(hasher);
        match self {
            Self::RequestVote { term, end, by_transfer } => (term, end, IfUsed(by_transfer)).hash(hasher),
            Self::RequestPreVote { term, end } => (term, end).hash(hasher),
            Self::Append { term, prev, entries, commit } => (term, prev, entries, commit).hash(hasher),
            Self::InstallSnapshot { term, snapshot } => (term, snapshot).hash(hasher),
            Self::NotAppended { term, hint } => (term, IfUsed(hint)).hash(hasher),
            Self::Appended { term, matched: number }
            | Self::RequestLease { term, round: number }
            | Self::LeaseAck { term, round: number }
            | Self::ReadIndex { term, index: number } => (term, number).hash(hasher),
            Self::Vote { term }
            | Self::PreVote { term }
            | Self::Behind { term }
            | Self::Confirm { term }
            | Self::Confirmed { term }
            | Self::RequestReadIndex { term }
            | Self::TimeoutNow { term } => term.hash(hasher),
        }
    }
}
