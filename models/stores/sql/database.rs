//! Sessions, their transactions, and the statements that wait.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::activity::Activity;
use super::advisory::AdvisoryLocks;
use super::conflicts::Conflicts;
use super::order::Order;
use super::pending::{Pending, Waking};
use super::query::Functions;
use super::rows::{Cursor, Tables};
use super::session::Session;
use super::statement::{Error, Isolation, Reply, Statement};
use super::transaction::{Phase, Stop, Transaction, Viewer, Xid};
use super::value::{Row, Value};
use crate::plain::{is_default, plain};

/// The state of a database. Tables need no declaration.
///
/// It keeps nothing that no statement can observe any more. Without open transactions it is just its rows and locks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
#[serde(remote = "Self")]
pub struct Database {
    tables: Tables,
    #[serde(skip_serializing_if = "is_default")]
    transactions: BTreeMap<Session, Transaction>,
    /// The statements without a reply, in the order of their arrival.
    #[serde(skip_serializing_if = "is_default")]
    waiting: Vec<Pending>,
    #[serde(skip_serializing_if = "is_default")]
    advisory: AdvisoryLocks,
    #[serde(skip_serializing_if = "is_default")]
    conflicts: Conflicts,
    /// The number of commits since the oldest snapshot.
    #[serde(skip_serializing_if = "is_default")]
    commits: u32,
}

fn no_functions(_: Value, _: &Row) -> Value {
    unreachable!("a statement that is built in Rust has no functions")
}

impl Database {
    /// The database with one more committed row, for the initial state.
    #[must_use]
    pub fn with_row(mut self, table: &'static str, row: Row) -> Self {
        self.tables.put(table, row);
        self
    }

    /// Executes a statement, after the earlier ones of its session. Returns the replies to all statements that end:
    /// none for this one if it waits, and those of others if it releases their locks.
    pub fn execute(&mut self, session: impl Into<Session>, statement: impl Into<Statement>) -> Vec<(Session, Reply)> {
        self.execute_with(session.into(), statement.into(), Order::ById, Waking::InOrder, &mut no_functions)
    }

    pub(crate) fn execute_with(
        &mut self,
        session: Session,
        statement: Statement,
        order: Order,
        waking: Waking,
        functions: &mut Functions<'_>,
    ) -> Vec<(Session, Reply)> {
        self.waiting.push(Pending {
            session,
            statement,
            cursor: Cursor::default(),
            blocker: None,
            order,
            is_racing: false,
        });
        self.run_all(waking, functions)
    }

    /// Ends a session: rolls back, and releases its locks. Returns the replies to the statements that waited for them.
    pub fn close(&mut self, session: impl Into<Session>) -> Vec<(Session, Reply)> {
        self.close_with(session.into(), Waking::InOrder, &mut no_functions)
    }

    pub(crate) fn close_with(
        &mut self,
        session: Session,
        waking: Waking,
        functions: &mut Functions<'_>,
    ) -> Vec<(Session, Reply)> {
        self.waiting.retain(|pending| pending.session != session);
        self.end(session, None);
        self.advisory.unlock_all(session);
        self.wake(session, waking);
        self.run_all(waking, functions)
    }

    /// The database after a crash and a restart: the committed rows, without sessions and locks.
    #[must_use]
    pub fn durable(&self) -> Self {
        self.tables.committed().fold(Self::default(), |durable, (table, row)| durable.with_row(table, row.clone()))
    }

    /// Whether its rows say everything.
    #[cfg(feature = "python")]
    pub(crate) fn is_idle(&self) -> bool {
        self.transactions.is_empty() && *self == self.durable()
    }

    /// The committed rows of a table, by primary key.
    pub fn rows(&self, table: &str) -> impl Iterator<Item = &Row> {
        self.committed().filter(move |(other, _)| *other == table).map(|(_, row)| row)
    }

    /// The committed row with this primary key.
    pub fn row(&self, table: &str, id: u8) -> Option<&Row> {
        self.rows(table).find(|row| row.key() == id.into())
    }

    pub(crate) fn row_with_key(&self, table: &'static str, id: Value) -> Option<&Row> {
        self.tables.committed_row(table, id)
    }

    /// The session that has an advisory lock.
    pub fn holder(&self, key: u8) -> Option<Session> {
        self.holders().find_map(|(other, session)| (other == key).then_some(session))
    }

    /// The session whose lock this one waits for.
    pub fn blocker(&self, session: impl Into<Session>) -> Option<Session> {
        let session = session.into();
        self.waiting.iter().find(|pending| pending.session == session)?.blocker
    }

    /// Whether a session has an open or failed transaction, or a statement that waits. A pool cannot reuse it then.
    pub fn is_busy(&self, session: impl Into<Session>) -> bool {
        self.transactions.contains_key(&session.into())
    }

    /// Whether the serializable transaction of a session can no longer commit, although no statement has failed yet.
    pub fn is_doomed(&self, session: impl Into<Session>) -> bool {
        self.conflicts.is_doomed(Xid::Open(session.into()))
    }

    /// The primary keys of a table that some transaction may see.
    #[cfg(feature = "python")]
    pub(crate) fn keys(&self, table: &'static str) -> impl Iterator<Item = Value> {
        self.tables.keys(table)
    }

    pub(crate) fn committed(&self) -> impl Iterator<Item = (&'static str, &Row)> {
        self.tables.committed()
    }

    pub(crate) fn holders(&self) -> impl Iterator<Item = (u8, Session)> {
        self.advisory.holders()
    }

    pub(crate) fn waits(&self) -> impl Iterator<Item = (Session, Session)> {
        self.waiting.iter().filter_map(|pending| Some((pending.session, pending.blocker?)))
    }

    pub(crate) fn activity(&self) -> Vec<Activity> {
        let holders = self.holders().map(|(_, session)| session);
        let sessions: BTreeSet<Session> = self.transactions.keys().copied().chain(holders).collect();
        let of_session = |session| {
            let advisory = self.holders().filter(|(_, holder)| *holder == session);
            Activity {
                session,
                status: match self.transactions.get(&session) {
                    None => "idle".to_owned(),
                    Some(transaction) if transaction.phase == Phase::Failed => "failed".to_owned(),
                    Some(transaction) => transaction.isolation.to_string().to_lowercase(),
                },
                locks: self
                    .tables
                    .locks_of(session)
                    .chain(advisory.map(|(key, _)| ("advisory_lock", key.into())))
                    .collect(),
                writes: self.tables.writes_of(session).collect(),
                blocker: self.blocker(session),
            }
        };
        sessions.into_iter().map(of_session).collect()
    }

    fn run_all(&mut self, waking: Waking, functions: &mut Functions<'_>) -> Vec<(Session, Reply)> {
        let mut replies = Vec::new();
        while let Some(index) = self.next_to_run() {
            let mut pending = self.waiting.remove(index);
            let session = pending.session;
            let reply = match self.run(&mut pending, functions) {
                Ok(reply) => reply,
                Err(Stop::Fail(error)) => self.fail(session, error),
                Err(Stop::Wait(holder)) if self.leads_to(holder, session) => {
                    // The server notices it after a second, in which the others lock all that they can. Otherwise the
                    // victim's retry could overtake them forever.
                    self.waiting.iter_mut().for_each(|other| other.order = Order::ById);
                    self.fail(session, Error::Deadlock)
                }
                Err(Stop::Wait(holder)) => {
                    self.waiting.insert(index, Pending { blocker: Some(holder), ..pending });
                    continue;
                }
                Err(Stop::Pause) => {
                    self.waiting.insert(index, pending);
                    continue;
                }
            };
            self.wake(session, waking);
            replies.push((session, reply));
        }
        self.vacuum();
        replies
    }

    fn next_to_run(&self) -> Option<usize> {
        let is_paused = |session| self.waiting.iter().any(|it| it.session == session && it.is_paused());
        self.waiting.iter().position(|pending| self.blocker(pending.session).is_none() && !is_paused(pending.session))
    }

    /// Lets the statements that wait for a session try again.
    fn wake(&mut self, session: Session, waking: Waking) {
        // The server grants an advisory lock in the order of its queue.
        let waits_for_row = |it: &Pending| it.blocker == Some(session) && matches!(it.statement, Statement::Rows(_));
        let keeps_rows = self.transactions.get(&session).is_some_and(|open| open.phase != Phase::Failed);
        let is_race =
            waking == Waking::Racing && !keeps_rows && self.waiting.iter().filter(|it| waits_for_row(it)).count() > 1;

        for pending in &mut self.waiting {
            pending.is_racing |= is_race && waits_for_row(pending);
            pending.blocker = pending.blocker.filter(|blocker| *blocker != session);
        }
    }

    /// Whether a chain of waits leads from one session to another. The chains have no cycles.
    fn leads_to(&self, from: Session, to: Session) -> bool {
        std::iter::successors(Some(from), |session| self.blocker(*session)).any(|session| session == to)
    }

    fn run(&mut self, pending: &mut Pending, functions: &mut Functions<'_>) -> Result<Reply, Stop> {
        let Pending { session, statement, cursor, order, .. } = pending;
        let session = *session;
        let transaction = self.transactions.entry(session).or_default();
        let reply = match (&*statement, transaction.phase) {
            (Statement::Rollback, _) | (Statement::Commit, Phase::Failed) => {
                self.end(session, None);
                return Ok(Reply::RolledBack);
            }
            (_, Phase::Failed) => return Err(Error::InFailedTransaction.into()),
            (Statement::Commit, _) => {
                transaction.phase = Phase::Single;
                Reply::Committed
            }
            (Statement::Begin(isolation), Phase::Running) if *isolation != transaction.isolation => {
                return Err(Error::ActiveTransaction.into());
            }
            (Statement::Begin(isolation), phase) => {
                (transaction.isolation, transaction.phase) = (*isolation, phase.max(Phase::Begun));
                Reply::Begun
            }
            (Statement::Rows(access), _) => {
                let viewer = self.view(session);
                self.tables.lock_ahead(viewer, access, order, &mut self.conflicts, functions)?;
                self.tables.run(viewer, access, cursor, &mut self.conflicts, functions)?
            }
            (Statement::Advisory(function, key), _) => {
                self.view(session);
                self.end_statement(session);
                self.advisory.call(session, *function, *key)?
            }
            (Statement::UnlockAll, _) => {
                self.view(session);
                self.advisory.unlock_all(session);
                Reply::Unlocked(true)
            }
        };
        if self.end_statement(session) == Phase::Single {
            self.commit(session)?;
        }
        Ok(reply)
    }

    /// Takes a snapshot, unless the transaction has one.
    fn view(&mut self, session: Session) -> Viewer {
        let transaction = self.transactions.entry(session).or_default();
        if transaction.phase == Phase::Begun {
            transaction.phase = Phase::Running;
        }
        let snapshot = *transaction.snapshot.get_or_insert(self.commits);
        let viewer = Viewer { session, snapshot, isolation: transaction.isolation };
        if viewer.isolation == Isolation::Serializable {
            self.conflicts.begin(viewer);
        }
        viewer
    }

    fn end_statement(&mut self, session: Session) -> Phase {
        let transaction = self.transactions.entry(session).or_default();
        transaction.snapshot = transaction.snapshot.filter(|_| transaction.isolation != Isolation::ReadCommitted);
        transaction.phase
    }

    fn commit(&mut self, session: Session) -> Result<(), Error> {
        self.conflicts.commit(Xid::Open(session))?;
        self.commits += u32::from(self.tables.has_writes_of(session) || self.conflicts.tracks(Xid::Open(session)));
        self.end(session, Some(Xid::Committed(self.commits)));
        Ok(())
    }

    fn fail(&mut self, session: Session, error: Error) -> Reply {
        let is_in_block = self.transactions.get(&session).is_some_and(|open| open.phase != Phase::Single);
        self.end(session, None);
        if is_in_block {
            self.transactions.insert(session, Transaction { phase: Phase::Failed, ..Transaction::default() });
        }
        Reply::Error(error)
    }

    /// Ends the transaction of a session. It gets this name, or is rolled back.
    fn end(&mut self, session: Session, committed: Option<Xid>) {
        self.transactions.remove(&session);
        self.tables.end(session, committed);
        self.conflicts.rename(0, |xid| if xid == Xid::Open(session) { committed } else { Some(xid) });
        self.advisory.end_transaction(session);
    }

    /// Forgets the commits that all snapshots see, and numbers the others from 1.
    fn vacuum(&mut self) {
        let passed = self.transactions.values().filter_map(|open| open.snapshot).min().unwrap_or(self.commits);
        let name = |xid| match xid {
            Xid::Committed(number) => (number > passed).then(|| Xid::Committed(number - passed)),
            Xid::Open(_) => Some(xid),
        };
        self.tables.vacuum(name);
        self.conflicts.rename(passed, name);
        self.transactions.values_mut().filter_map(|open| open.snapshot.as_mut()).for_each(|seen| *seen -= passed);
        self.commits -= passed;
    }
}

#[cfg(feature = "python")]
impl Database {
    /// The sessions with a paused statement, and how each can continue: with a row, or with its last step.
    pub(crate) fn choices(&self) -> impl Iterator<Item = (Session, Vec<Option<Value>>)> {
        self.waiting.iter().filter(|it| it.order.is_paused()).map(|it| (it.session, it.order.options()))
    }

    /// Takes an option of one of the [choices](Self::choices).
    pub(crate) fn choose(
        &mut self,
        session: Session,
        option: Option<Value>,
        waking: Waking,
        functions: &mut Functions<'_>,
    ) -> Vec<(Session, Reply)> {
        if let Some(pending) = self.waiting.iter_mut().find(|pending| pending.session == session) {
            pending.order.choose(option);
        }
        self.run_all(waking, functions)
    }

    /// The sessions whose statements race for the rows that a transaction has released.
    pub(crate) fn racing(&self) -> impl Iterator<Item = Session> {
        self.waiting.iter().filter(|it| it.is_racing).map(|it| it.session)
    }

    /// Lets one of the [racing](Self::racing) statements continue.
    pub(crate) fn resume(&mut self, session: Session, functions: &mut Functions<'_>) -> Vec<(Session, Reply)> {
        self.waiting.iter_mut().filter(|it| it.session == session).for_each(|it| it.is_racing = false);
        self.run_all(Waking::Racing, functions)
    }

    /// Gives one number to the commits that no snapshot tells apart. Otherwise a loop of writes beside a statement that
    /// waits would have infinitely many states.
    pub(crate) fn merge_commits(&mut self) {
        // The order of serializable commits matters.
        if self.commits < 2 || !is_default(&self.conflicts) {
            return;
        }
        let snapshots: BTreeSet<u32> = self.transactions.values().filter_map(|open| open.snapshot).collect();
        let rank = |number: u32| snapshots.range(..number).count() as u32;
        self.tables
            .vacuum(|xid| Some(if let Xid::Committed(number) = xid { Xid::Committed(rank(number)) } else { xid }));
        self.tables.remove_unseen();
        self.transactions.values_mut().filter_map(|open| open.snapshot.as_mut()).for_each(|seen| *seen = rank(*seen));
        self.commits = rank(self.commits);
    }

    /// Whether a statement has too many rows for all their orders.
    pub(crate) fn omits_orders(&self) -> bool {
        self.waiting.iter().any(|pending| pending.order.omits_orders())
    }
}

plain! {
    struct Database { tables, transactions, waiting, advisory, conflicts, commits }
}
