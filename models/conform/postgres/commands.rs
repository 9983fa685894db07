//! The commands of a run, and the translation of replies.

use serde::{Deserialize, Serialize};

use super::client::Response;
use crate::conform::random::Random;
use crate::stores::sql::{self, Advisory, Error, Filtered, Isolation, Query, Reply, Row, Statement, Value};

pub(super) const TABLE: &str = "t";
pub(super) const CREATE: &str = "CREATE TABLE t (id int PRIMARY KEY, n int)";
/// A block with a handler is a savepoint. The function returns the number of rows.
pub(super) const ATTEMPT: &str = "CREATE FUNCTION attempt(statement text) RETURNS int LANGUAGE plpgsql AS \
    'BEGIN EXECUTE statement; RETURN 1; EXCEPTION WHEN unique_violation THEN RETURN 0; END'";
/// The rows at the start of a run. Each has `n = 0`.
pub(super) const FIRST_IDS: [u8; 2] = [1, 2];

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Client {
    A,
    B,
    C,
}

impl Client {
    pub(super) const ALL: [Self; 3] = [Self::A, Self::B, Self::C];
}

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Level {
    ReadCommitted,
    RepeatableRead,
    Serializable,
}

impl Level {
    pub(super) const ALL: [Self; 3] = [Self::ReadCommitted, Self::RepeatableRead, Self::Serializable];
}

/// A `WHERE`. Without any part it selects all rows.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Filter {
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<u8>,
    #[serde(skip_serializing_if = "Option::is_none")]
    n: Option<Test>,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Test {
    Is(Option<u8>),
    AtMost(u8),
    AtLeast(u8),
    IdAtLeast(u8),
}

impl Filter {
    fn random(random: &mut Random) -> Self {
        let number = random.below(3);
        let tests = [
            Test::Is(Some(number)),
            Test::Is(Some(0)),
            Test::Is(None),
            Test::AtMost(number),
            Test::AtLeast(number),
            Test::IdAtLeast(number + 1),
        ];
        Self { id: (!random.one_in(5)).then(|| id(random)), n: random.one_in(3).then(|| random.pick(&tests)) }
    }

    fn on<V: Filtered>(self, query: Query<V>) -> Query<V> {
        let query = self.id.into_iter().fold(query, Query::id);
        match self.n {
            None => query,
            Some(Test::Is(number)) => query.when("n", value(number)),
            Some(Test::AtMost(bound)) => query.when_at_most("n", bound.into()),
            Some(Test::AtLeast(bound)) => query.when_at_least("n", bound.into()),
            Some(Test::IdAtLeast(bound)) => query.when_at_least("id", bound.into()),
        }
    }
}

fn id(random: &mut Random) -> u8 {
    random.pick(&[1, 1, 2, 2, 3])
}

fn value(number: Option<u8>) -> Value {
    number.map_or(Value::Null, Value::from)
}

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Operation {
    Begin(Level),
    Commit,
    Rollback,
    Select(Filter),
    SelectFirst(Filter),
    ForUpdate(Filter),
    ForUpdateFirst(Filter),
    SkipLockedFirst(Filter),
    NoWait(Filter),
    Insert(u8),
    InsertOrNothing(u8),
    InsertInSavepoint(u8),
    Set(Filter, Option<u8>),
    Increment(Filter),
    Delete(Filter),
    Lock(u8),
    TryLock(u8),
    Unlock(u8),
    TransactionLock(u8),
    TryTransactionLock(u8),
    UnlockAll,
    /// The connection closes.
    Close,
    /// The connection closes after `COMMIT` was sent, so the reply is lost.
    CommitAndClose,
}

impl Operation {
    fn on_rows(random: &mut Random) -> Self {
        let filter = Filter::random(random);
        let id = id(random);
        match random.below(16) {
            0..=4 => Self::Select(filter),
            5 => Self::SelectFirst(filter),
            6 => random.pick(&[Self::ForUpdate(filter), Self::ForUpdateFirst(filter)]),
            7 => random.pick(&[
                Self::SkipLockedFirst(filter),
                Self::SkipLockedFirst(Filter::default()),
                Self::NoWait(filter),
            ]),
            8 => random.pick(&[Self::Insert(id), Self::InsertInSavepoint(id)]),
            9 => Self::InsertOrNothing(id),
            10 | 11 => Self::Set(filter, random.pick(&[Some(0), Some(1), Some(2), None])),
            12 => Self::Delete(filter),
            _ => Self::Increment(filter),
        }
    }

    fn advisory(random: &mut Random) -> Self {
        let functions: [fn(u8) -> Self; 7] = [
            Self::Lock,
            Self::TryLock,
            Self::Unlock,
            Self::Unlock,
            Self::TransactionLock,
            Self::TryTransactionLock,
            |_| Self::UnlockAll,
        ];
        random.pick(&functions)(random.below(2))
    }

    /// Transactions and single statements of one client. `advisory` of 4 statements are about advisory locks.
    fn script(levels: &[Level], random: &mut Random, advisory: u8) -> Vec<Self> {
        let mut script = Vec::new();
        while script.len() < 16 {
            let is_block = !random.one_in(5);
            script.extend(is_block.then(|| Self::Begin(random.pick(levels))));
            for _ in 0..if is_block { 1 + random.below(4) } else { 1 } {
                script.push(if random.below(4) < advisory { Self::advisory(random) } else { Self::on_rows(random) });
            }
            script.extend(is_block.then(|| match random.below(60) {
                0 => Self::Close,
                1 => Self::CommitAndClose,
                2 => Self::Begin(random.pick(&Level::ALL)),
                3..=10 => Self::Rollback,
                _ => Self::Commit,
            }));
        }
        script
    }

    /// The statement. `None` if the connection only closes.
    pub(super) fn statement(self) -> Option<Statement> {
        let select = |filter: Filter| filter.on(sql::select(TABLE));
        let update = sql::update(TABLE);
        let insert = |id| sql::insert(TABLE, &Row::new(id).with("n", 0));
        Some(match self {
            Self::Begin(level) => Statement::Begin(match level {
                Level::ReadCommitted => Isolation::ReadCommitted,
                Level::RepeatableRead => Isolation::RepeatableRead,
                Level::Serializable => Isolation::Serializable,
            }),
            Self::Commit | Self::CommitAndClose => Statement::Commit,
            Self::Rollback => Statement::Rollback,
            Self::Select(filter) => select(filter).into(),
            Self::SelectFirst(filter) => select(filter).limit(1).into(),
            Self::ForUpdate(filter) => select(filter).for_update().into(),
            Self::ForUpdateFirst(filter) => select(filter).limit(1).for_update().into(),
            Self::SkipLockedFirst(filter) => select(filter).limit(1).for_update_skip_locked().into(),
            Self::NoWait(filter) => select(filter).for_update_nowait().into(),
            Self::Insert(id) => insert(id).into(),
            Self::InsertOrNothing(id) => insert(id).on_conflict_do_nothing().into(),
            Self::InsertInSavepoint(id) => insert(id).in_savepoint().into(),
            Self::Set(filter, number) => filter.on(update).set("n", value(number)).into(),
            Self::Increment(filter) => filter.on(update).add("n", 1).returning().into(),
            Self::Delete(filter) => filter.on(sql::delete(TABLE)).into(),
            Self::Lock(key) => Statement::Advisory(Advisory::Lock, key),
            Self::TryLock(key) => Statement::Advisory(Advisory::TryLock, key),
            Self::Unlock(key) => Statement::Advisory(Advisory::Unlock, key),
            Self::TransactionLock(key) => Statement::Advisory(Advisory::TransactionLock, key),
            Self::TryTransactionLock(key) => Statement::Advisory(Advisory::TryTransactionLock, key),
            Self::UnlockAll => Statement::UnlockAll,
            Self::Close => return None,
        })
    }
}

/// A random interleaving of a script for each client.
pub(super) fn interleaving(level: Option<Level>, random: &mut Random) -> Vec<(Client, Operation)> {
    let levels = if level.is_some() { level.as_slice() } else { &Level::ALL };
    let advisory = random.pick(&[0, 0, 1, 3]);
    let mut scripts = Client::ALL.map(|_| Operation::script(levels, random, advisory).into_iter());
    let mut commands = Vec::new();
    while scripts.iter().any(|script| script.len() > 0) {
        let client = random.pick(&Client::ALL);
        let burst = scripts[client as usize].by_ref().take(random.pick(&[1, 1, 2, 4]));
        commands.extend(burst.map(|operation| (client, operation)));
    }
    commands
}

/// What the server gets.
pub(super) fn encode(statement: &Statement) -> String {
    if statement.has_savepoint() { format!("SELECT attempt($${statement:#}$$)") } else { format!("{statement:#}") }
}

/// The response in the terms of the model. The error is a response that the model does not have.
pub(super) fn decode(statement: &Statement, response: &Response) -> Result<Reply, String> {
    use Error::*;
    let unknown = || format!("{response:?}");
    if let Some((code, _)) = &response.error {
        let errors =
            [SerializationFailure, Deadlock, UniqueViolation, LockNotAvailable, InFailedTransaction, ActiveTransaction];
        return errors.into_iter().find(|error| error.code() == code).map(Reply::Error).ok_or_else(unknown);
    }
    // A function without a result returns an empty text.
    let is_true = response.rows.iter().flatten().flatten().any(|value| value != "f");
    let row = |values: &Vec<Option<String>>| match &values[..] {
        [Some(id), None] => Some(Row::new(id.parse().ok()?)),
        [Some(id), Some(number)] => Some(Row::new(id.parse().ok()?).with("n", number.parse::<i32>().ok()?)),
        _ => None,
    };
    let sql = format!("{statement:#}");
    let reply = match (statement, response.tag.as_str()) {
        (_, "BEGIN") => Some(Reply::Begun),
        (_, "COMMIT") => Some(Reply::Committed),
        (_, "ROLLBACK") => Some(Reply::RolledBack),
        (Statement::Advisory(Advisory::Unlock, _) | Statement::UnlockAll, _) => Some(Reply::Unlocked(is_true)),
        (Statement::Advisory(..), _) => Some(Reply::Locked(is_true)),
        _ if statement.has_savepoint() => {
            response.rows.iter().flatten().flatten().find_map(|count| count.parse().ok()).map(Reply::Count)
        }
        _ if sql.starts_with("SELECT") || sql.ends_with("RETURNING *") => {
            response.rows.iter().map(row).collect::<Option<_>>().map(Reply::Rows)
        }
        (_, tag) => tag.rsplit(' ').next().and_then(|count| count.parse().ok()).map(Reply::Count),
    };
    reply.ok_or_else(unknown)
}
