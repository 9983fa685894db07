//! Advisory locks.

use std::collections::BTreeMap;

use serde::Serialize;

use super::session::Session;
use super::statement::{Advisory, Reply};
use super::transaction::Stop;
use crate::plain::plain;

/// The locks that are held, by key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
pub(super) struct AdvisoryLocks(BTreeMap<u8, Hold>);

/// Invariant: the session or its transaction holds the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
struct Hold {
    session: Session,
    /// How often the session has locked and not unlocked.
    count: u32,
    by_transaction: bool,
}

impl AdvisoryLocks {
    pub(super) fn holders(&self) -> impl Iterator<Item = (u8, Session)> {
        self.0.iter().map(|(key, hold)| (*key, hold.session))
    }

    pub(super) fn call(&mut self, session: Session, function: Advisory, key: u8) -> Result<Reply, Stop> {
        let hold = self.0.entry(key).or_insert(Hold { session, count: 0, by_transaction: false });
        let is_ours = hold.session == session;
        match function {
            Advisory::Unlock => {
                let is_released = is_ours && hold.count > 0;
                hold.count -= u32::from(is_released);
                self.release(session, |_| {});
                return Ok(Reply::Unlocked(is_released));
            }
            Advisory::Lock | Advisory::TransactionLock if !is_ours => return Err(Stop::Wait(hold.session)),
            Advisory::Lock | Advisory::TryLock => hold.count += u32::from(is_ours),
            Advisory::TransactionLock | Advisory::TryTransactionLock => hold.by_transaction |= is_ours,
        }
        Ok(Reply::Locked(is_ours))
    }

    pub(super) fn end_transaction(&mut self, session: Session) {
        self.release(session, |hold| hold.by_transaction = false);
    }

    pub(super) fn unlock_all(&mut self, session: Session) {
        self.release(session, |hold| hold.count = 0);
    }

    fn release(&mut self, session: Session, change: impl Fn(&mut Hold)) {
        self.0.values_mut().filter(|hold| hold.session == session).for_each(change);
        self.0.retain(|_, hold| hold.count > 0 || hold.by_transaction);
    }
}

plain! {
    struct AdvisoryLocks { 0 }
    struct Hold { session, count, by_transaction }
}
