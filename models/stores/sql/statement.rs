//! Statements and their replies.

use serde::Serialize;

use super::query::{Access, Query, Verb};
use super::value::Row;
use crate::plain::plain;

/// The isolation level of a transaction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[non_exhaustive]
pub enum Isolation {
    /// Each statement has its own snapshot.
    #[default]
    ReadCommitted,
    /// Snapshot isolation.
    RepeatableRead,
    /// Serializable snapshot isolation.
    Serializable,
}

/// A statement. `{}` prints a short form for labels, and `{:#}` the SQL that a server accepts.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[serde(remote = "Self")]
#[non_exhaustive]
pub enum Statement {
    /// `BEGIN`.
    Begin(Isolation),
    /// `COMMIT`.
    Commit,
    /// `ROLLBACK`.
    Rollback,
    /// A [`select`](super::select), [`insert`](super::insert), [`update`](super::update) or [`delete`](super::delete).
    Rows(Access),
    /// A function for the advisory lock with this key.
    Advisory(Advisory, u8),
    /// `pg_advisory_unlock_all`: releases the locks of the session, but not those of its transaction.
    UnlockAll,
}

impl Statement {
    /// Whether it is an insert [in a savepoint](Query::in_savepoint). `{:#}` prints only the insert.
    #[doc(hidden)]
    pub fn has_savepoint(&self) -> bool {
        matches!(self, Self::Rows(access) if access.verb == Verb::InsertInSavepoint)
    }
}

impl<V> From<Query<V>> for Statement {
    fn from(query: Query<V>) -> Self {
        Self::Rows(query.0)
    }
}

/// The functions for exclusive advisory locks. A session never waits for a lock that it has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[non_exhaustive]
pub enum Advisory {
    /// `pg_advisory_lock`: the session keeps the lock until it has unlocked as often, also over a rollback.
    Lock,
    /// `pg_try_advisory_lock`: the same, without waiting.
    TryLock,
    /// `pg_advisory_unlock`.
    Unlock,
    /// `pg_advisory_xact_lock`: the lock ends with the transaction.
    TransactionLock,
    /// `pg_try_advisory_xact_lock`: the same, without waiting.
    TryTransactionLock,
}

/// The reply to a statement.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[serde(remote = "Self")]
#[non_exhaustive]
pub enum Reply {
    /// The reply to `BEGIN`.
    Begun,
    /// The transaction has committed.
    Committed,
    /// The reply to `ROLLBACK`, and to `COMMIT` after an error.
    RolledBack,
    /// The rows of a `SELECT` or of `RETURNING`.
    Rows(Vec<Row>),
    /// The number of rows that were written.
    Count(u8),
    /// Whether an advisory lock was taken.
    Locked(bool),
    /// Whether an advisory lock was released. It is not if the session does not have it.
    Unlocked(bool),
    /// The statement has failed, and its transaction is rolled back.
    Error(Error),
    /// Like [`Self::Count`], for more than 255 rows.
    LargeCount(u32),
}

/// Why a statement fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[non_exhaustive]
pub enum Error {
    /// `40001`: try the whole transaction again.
    SerializationFailure,
    /// `40P01`.
    Deadlock,
    /// `23505`: the primary key exists.
    UniqueViolation,
    /// `55P03`: `NOWAIT` has found a locked row.
    LockNotAvailable,
    /// `25P02`: an earlier statement of the transaction has failed.
    InFailedTransaction,
    /// `25001`: `BEGIN` names another level for a transaction that has run a statement.
    ActiveTransaction,
    /// `57014`: the client has cancelled a statement that waited for a lock.
    QueryCanceled,
}

impl Error {
    /// The SQLSTATE.
    pub fn code(self) -> &'static str {
        match self {
            Self::SerializationFailure => "40001",
            Self::Deadlock => "40P01",
            Self::QueryCanceled => "57014",
            Self::UniqueViolation => "23505",
            Self::LockNotAvailable => "55P03",
            Self::InFailedTransaction => "25P02",
            Self::ActiveTransaction => "25001",
        }
    }
}

plain! {
    enum Isolation { ReadCommitted, RepeatableRead, Serializable }
    enum Statement { Begin(isolation), Commit, Rollback, Rows(access), Advisory(function, key), UnlockAll }
    enum Advisory { Lock, TryLock, Unlock, TransactionLock, TryTransactionLock }
    enum Reply {
        Begun, Committed, RolledBack, Rows(rows), Count(count), Locked(flag), Unlocked(flag), Error(error), LargeCount(count)
    }
    enum Error { SerializationFailure, Deadlock, UniqueViolation, LockNotAvailable, InFailedTransaction, ActiveTransaction, QueryCanceled }
}
