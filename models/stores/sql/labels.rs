//! The words of SQL. The alternate form `{:#}` of a statement is what `quorate conform` sends to the server.

use std::fmt::{Display, Formatter, Result};

use super::{
    Access, Advisory, Change, Comparison, Database, Error, Isolation, Reply, Row, Statement, Value, Verb, Waiting,
};
use crate::text::{joined, note};

/// In a statement for a label, a function is its source text.
fn source(function: Value) -> String {
    if let Value::Text(text) = function { text.to_owned() } else { function.to_string() }
}

impl Display for Value {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Null => f.write_str("NULL"),
            Self::Number(number) => write!(f, "{number}"),
            Self::Text(text) => write!(f, "'{}'", text.replace('\'', "''")),
            Self::Node(node) => write!(f, "'{node:?}'"),
            #[cfg(feature = "python")]
            Self::Other(_) if self.is_null() => f.write_str("NULL"),
            #[cfg(feature = "python")]
            Self::Other(term) => f.write_str(&crate::text::shown(term)),
        }
    }
}

impl Display for Row {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "(id={}", self.key())?;
        self.columns().try_for_each(|(column, value)| write!(f, ", {column}={value}"))?;
        f.write_str(")")
    }
}

impl Display for Isolation {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        f.write_str(match self {
            Self::ReadCommitted => "READ COMMITTED",
            Self::RepeatableRead => "REPEATABLE READ",
            Self::Serializable => "SERIALIZABLE",
        })
    }
}

impl Display for Statement {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let select = if f.alternate() { "SELECT " } else { "" };
        match self {
            Self::Begin(level) if f.alternate() => write!(f, "BEGIN ISOLATION LEVEL {level}"),
            Self::Begin(Isolation::ReadCommitted) => f.write_str("BEGIN"),
            Self::Begin(level) => write!(f, "BEGIN {level}"),
            Self::Commit => f.write_str("COMMIT"),
            Self::Rollback => f.write_str("ROLLBACK"),
            Self::Rows(access) => access.fmt(f),
            Self::UnlockAll => write!(f, "{select}pg_advisory_unlock_all()"),
            Self::Advisory(function, key) => {
                let name = match function {
                    Advisory::Lock => "advisory_lock",
                    Advisory::TryLock => "try_advisory_lock",
                    Advisory::Unlock => "advisory_unlock",
                    Advisory::TransactionLock => "advisory_xact_lock",
                    Advisory::TryTransactionLock => "try_advisory_xact_lock",
                };
                write!(f, "{select}pg_{name}({key})")
            }
        }
    }
}

/// The short form writes the row with the key 1 as `table[1]`.
impl Display for Access {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let is_exact = f.alternate();
        let table = self.table;
        let target = self.id.filter(|_| !is_exact).map_or_else(|| table.to_owned(), |id| format!("{table}[{id}]"));
        let word = |word: &'static str| if is_exact { word } else { "" };
        let changes = self.changes.iter().map(|(column, change)| match change {
            Change::Set(value) => (column, value.to_string()),
            Change::Add(amount) => (column, format!("{column}{amount:+}")),
            Change::Compute(function) => (column, source(*function)),
        });
        let assignments = joined(changes.clone().map(|(column, value)| format!("{column}={value}")), ", ");
        match self.verb {
            Verb::Select | Verb::SelectForUpdate(_) => write!(f, "SELECT {}{target}", word("* FROM "))?,
            Verb::Update | Verb::UpdateReturning => write!(f, "UPDATE {target} SET {assignments}")?,
            Verb::Delete | Verb::DeleteReturning => write!(f, "DELETE {}{target}", word("FROM "))?,
            Verb::Insert | Verb::InsertOrNothing | Verb::InsertInSavepoint if is_exact => {
                let columns = joined(changes.clone().map(|(column, _)| format!(", {column}")), "");
                let values = joined(changes.map(|(_, value)| format!(", {value}")), "");
                write!(f, "INSERT INTO {table} (id{columns}) VALUES ({}{values})", self.id.unwrap_or(Value::Null))?;
            }
            Verb::Insert | Verb::InsertOrNothing | Verb::InsertInSavepoint => {
                f.write_str(format!("INSERT {target} {assignments}").trim_end())?;
            }
        }
        if !self.verb.is_insert() {
            self.filter(f)?;
        }
        f.write_str(match self.verb {
            Verb::SelectForUpdate(Waiting::Wait) => " FOR UPDATE",
            Verb::SelectForUpdate(Waiting::SkipLocked) => " FOR UPDATE SKIP LOCKED",
            Verb::SelectForUpdate(Waiting::NoWait) => " FOR UPDATE NOWAIT",
            Verb::InsertOrNothing => " ON CONFLICT DO NOTHING",
            Verb::UpdateReturning | Verb::DeleteReturning => word(" RETURNING *"),
            Verb::Select | Verb::Insert | Verb::InsertInSavepoint | Verb::Update | Verb::Delete => "",
        })
    }
}

impl Access {
    /// The exact form always has a condition on `id`, so that the server can scan the index, as the model does.
    fn filter(&self, f: &mut Formatter<'_>) -> Result {
        let id = f.alternate().then(|| self.id.map_or_else(|| "id>=0".to_owned(), |id| format!("id={id}")));
        let others = self.conditions.iter().map(|(column, comparison, value)| match (comparison, value) {
            (Comparison::Is, _) if value.is_null() => format!("{column} IS NULL"),
            (Comparison::Is, _) => format!("{column}={value}"),
            (Comparison::AtMost, _) => format!("{column} <= {value}"),
            (Comparison::AtLeast, _) => format!("{column} >= {value}"),
        });
        let conditions = joined(id.into_iter().chain(others).chain(self.test.map(source)), " AND ");
        if !conditions.is_empty() {
            write!(f, " WHERE {conditions}")?;
        }
        if f.alternate() && (self.is_by_id || matches!(self.verb, Verb::Select | Verb::SelectForUpdate(_))) {
            f.write_str(" ORDER BY id")?;
        }
        self.limit.map_or(Ok(()), |limit| write!(f, " LIMIT {limit}"))
    }
}

impl Display for Error {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let text = match self {
            Self::SerializationFailure => "could not serialize",
            Self::Deadlock => "deadlock",
            Self::QueryCanceled => "cancelled",
            Self::UniqueViolation => "duplicate key",
            Self::LockNotAvailable => "row is locked",
            Self::InFailedTransaction => "transaction has failed",
            Self::ActiveTransaction => "transaction has begun",
        };
        write!(f, "error {}: {text}", self.code())
    }
}

impl Display for Reply {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Self::Begun => f.write_str("begun"),
            Self::Committed => f.write_str("committed"),
            Self::RolledBack => f.write_str("rolled back"),
            Self::Rows(rows) if rows.is_empty() => f.write_str("no rows"),
            Self::Rows(rows) => f.write_str(&joined(rows.iter().map(Row::to_string), " ")),
            Self::Count(1) => f.write_str("1 row"),
            Self::Count(count) => write!(f, "{count} rows"),
            Self::LargeCount(count) => write!(f, "{count} rows"),
            Self::Locked(true) => f.write_str("locked"),
            Self::Locked(false) => f.write_str("the lock is taken"),
            Self::Unlocked(true) => f.write_str("unlocked"),
            Self::Unlocked(false) => f.write_str("this session has no such lock"),
            Self::Error(error) => error.fmt(f),
        }
    }
}

impl Database {
    /// The commits, advisory locks and waits since `before`, as the note on a step.
    pub fn changes_since(&self, before: &Self) -> String {
        let deleted = before.committed().filter(|(table, row)| self.row_with_key(table, row.key()).is_none());
        let deleted = deleted.map(|(table, row)| format!("deletes {table}[{}]", row.key()));
        let written = self.committed().filter(|(table, row)| before.row_with_key(table, row.key()) != Some(row));
        let written = written.map(|(table, row)| {
            let columns = joined(row.columns().map(|(column, value)| format!(" {column}={value}")), ",");
            format!("commits {table}[{}]{columns}", row.key())
        });
        let freed = before.holders().filter(|(key, _)| self.holder(*key).is_none());
        let freed = freed.map(|(key, _)| format!("lock {key} is free"));
        let taken = self.holders().filter(|(key, session)| before.holder(*key) != Some(*session));
        let taken = taken.map(|(key, session)| format!("{session} has lock {key}"));
        let waits = self.waits().filter(|(session, blocker)| before.blocker(*session) != Some(*blocker));
        let waits = waits.map(|(session, blocker)| format!("{session} waits for {blocker}"));
        note(deleted.chain(written).chain(freed).chain(taken).chain(waits))
    }
}
