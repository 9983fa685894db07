//! The durable state: the table, and the reader's progress.

use serde::Serialize;

/// A row of the outbox.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Row {
    /// The id of the transaction that inserted it, from 1.
    pub transaction: usize,
    /// Its number from the sequence, from 1.
    pub position: usize,
}

/// The status of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Status {
    /// Its row is not visible yet.
    Open,
    /// Its row is visible.
    Committed,
    /// Its position, if it has one, stays unused.
    RolledBack,
}

/// The state of the database.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Table {
    /// The status of each transaction, indexed by its id minus 1.
    pub transactions: Vec<Status>,
    /// All inserted rows, in the order of their positions.
    pub rows: Vec<Row>,
}

impl Table {
    /// The rows whose transactions have this status.
    pub(super) fn rows_with(&self, status: Status) -> impl Iterator<Item = Row> + '_ {
        self.rows.iter().copied().filter(move |row| self.transactions[row.transaction - 1] == status)
    }
}

/// What the reader has done.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Progress {
    /// The position or transaction id of the last processed row; 0 before the first.
    pub cursor: usize,
    /// The processed rows, in order.
    pub processed: Vec<Row>,
}

/// The state that survives a crash.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Stored {
    /// The database's state.
    Table(Table),
    /// The reader's state.
    Progress(Progress),
}
