//! What the sessions of a database hold and wait for, as `pg_stat_activity` and `pg_locks` would show it.

use std::collections::BTreeMap;

use super::session::Session;
use super::value::Value;
use crate::plain::plain;

/// An uncommitted write: the table, the primary key, and the columns that change. A deletion has `None`.
pub(crate) type Write = (&'static str, Value, Option<BTreeMap<&'static str, Value>>);

/// A session with an open transaction or an advisory lock.
pub(crate) struct Activity {
    pub(crate) session: Session,
    /// The isolation level, `failed`, or `idle` without a transaction.
    pub(crate) status: String,
    /// Each is a table and a primary key, or `advisory_lock` and its key.
    pub(crate) locks: Vec<(&'static str, Value)>,
    pub(crate) writes: Vec<Write>,
    /// The session whose lock it waits for.
    pub(crate) blocker: Option<Session>,
}

plain! {
    struct Activity { session, status, locks, writes, blocker }
}
