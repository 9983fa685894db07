//! Sessions, their transactions, and the statements that wait.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{Hash, Hasher};

use serde::Serialize;

use super::activity::Activity;
use super::advisory::AdvisoryLocks;
use super::conflicts::Conflicts;
use super::order::Order;
use super::pending::Pending;
use super::query::Functions;
use super::rows::{Scan, Tables};
use super::rules::{Observers, Races, Rules};
use super::session::Session;
use super::statement::{Error, Isolation, Reply, Statement};
use super::transaction::{Phase, Stop, Transaction, Viewer, Xid};
use super::value::{Row, Value};
use crate::plain::{hash_unless_default, is_default, plain};

/// The state of a database. Tables need no declaration.
///
/// It keeps nothing that no statement can observe any more. Without open transactions it is just its rows and locks.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, quorate::Rename)]
#[serde(remote = "Self")]
pub struct Database {
    pub(super) tables: Tables,
    #[serde(skip_serializing_if = "is_default")]
    pub(super) transactions: BTreeMap<Session, Transaction>,
    /// The statements without a reply, in the order of their arrival.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) waiting: Vec<Pending>,
    #[serde(skip_serializing_if = "is_default")]
    advisory: AdvisoryLocks,
    #[serde(skip_serializing_if = "is_default")]
    conflicts: Conflicts,
    /// The number of commits since the oldest snapshot.
    #[serde(skip_serializing_if = "is_default")]
    commits: u32,
    /// When each transaction began, in ticks. It is empty without a clock.
    #[serde(skip_serializing_if = "is_default")]
    began: BTreeMap<Session, u32>,
    /// The sessions that exist even while they hold nothing.
    #[serde(skip_serializing_if = "is_default")]
    connected: BTreeSet<Session>,
    #[serde(skip_serializing_if = "is_default")]
    pub(super) lacks_races: bool,
    /// Whether time has passed while some of the waiting statements have waited.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) has_long_wait: bool,
}

impl Hash for Database {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.tables, &self.transactions, &self.waiting, &self.advisory, &self.conflicts, self.commits).hash(state);
        hash_unless_default(&self.began, state);
        hash_unless_default(&self.connected, state);
        hash_unless_default(&self.lacks_races, state);
        hash_unless_default(&self.has_long_wait, state);
    }
}

impl Database {
    /// The database with one more committed row, for the initial state.
    #[must_use]
    pub fn with_row(mut self, table: &'static str, row: Row) -> Self {
        self.tables.put(table, row);
        self
    }

    /// The same database for a server that has none of the [races](super#races), such as one with a single client.
    #[must_use]
    pub fn without_races(self) -> Self {
        Self { lacks_races: true, ..self }
    }

    pub(crate) fn execute_with(
        &mut self,
        session: Session,
        statement: Statement,
        order: Order,
        rules: Rules,
        functions: &mut Functions<'_>,
    ) -> Vec<(Session, Reply)> {
        self.waiting.push(Pending::new(session, statement, order));
        self.run_all(rules, functions)
    }

    pub(crate) fn close_with(
        &mut self,
        session: Session,
        rules: Rules,
        functions: &mut Functions<'_>,
    ) -> Vec<(Session, Reply)> {
        self.waiting.retain(|pending| pending.session != session);
        self.connected.remove(&session);
        self.end(session, None);
        self.advisory.unlock_all(session);
        self.wake(session, rules);
        self.run_all(rules, functions)
    }

    /// The database after a crash and a restart: the committed rows, without sessions and locks.
    #[must_use]
    pub fn durable(&self) -> Self {
        let empty = Self { lacks_races: self.lacks_races, ..Self::default() };
        self.tables.committed().fold(empty, |durable, (table, row)| durable.with_row(table, row.clone()))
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

    /// The values of a column that some transaction may see.
    #[cfg(feature = "python")]
    pub(crate) fn values(&self, table: &str, column: &str) -> BTreeSet<Value> {
        self.tables.versions(table).map(|row| row.get(column)).collect()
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

    pub(super) fn run_all(&mut self, rules: Rules, functions: &mut Functions<'_>) -> Vec<(Session, Reply)> {
        let mut replies = Vec::new();
        while let Some(index) = self.next_to_run() {
            let mut pending = self.waiting.remove(index);
            let session = pending.session;
            let result = match self.run(&mut pending, rules, functions) {
                Ok(reply) if self.ends_in_own_step(&pending, rules) => {
                    self.end_statement(session);
                    let ended = Pending::new(session, pending.statement, Order::ById);
                    self.waiting.insert(index, Pending { reply: Some(reply), ..ended });
                    continue;
                }
                Ok(reply) => Ok(reply),
                Err(Stop::Fail(error)) => Err(error),
                Err(Stop::Wait(holder)) if rules.races != Races::All && self.leads_to(holder, session) => {
                    Err(Error::Deadlock)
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
            replies.push((session, self.finish(session, result, rules)));
        }
        self.has_long_wait &= !self.waiting.is_empty();
        self.vacuum();
        replies
    }

    /// Whether a statement that has run pauses: others can notice its locks before it commits, or it may still fail.
    fn ends_in_own_step(&self, pending: &Pending, rules: Rules) -> bool {
        let session = pending.session;
        let Some(transaction) = self.transactions.get(&session).filter(|_| rules.races == Races::All) else {
            return false;
        };
        match &pending.statement {
            Statement::Rows(_) | Statement::Commit if transaction.isolation == Isolation::Serializable => {
                self.conflicts.may_fail(Xid::Open(session), &self.tables.writes())
            }
            Statement::Rows(access) if transaction.phase == Phase::Single => {
                let is_observed = match rules.observers {
                    Observers::None => false,
                    Observers::OfLocks => !access.verb.is_insert(),
                    Observers::OfWrites => true,
                };
                is_observed && self.tables.locks_of(session).next().is_some()
            }
            _ => false,
        }
    }

    /// Ends a statement that has run or failed. It commits unless it is in a block.
    pub(super) fn finish(&mut self, session: Session, result: Result<Reply, Error>, rules: Rules) -> Reply {
        let result = result.and_then(|reply| {
            if self.end_statement(session) == Some(Phase::Single) {
                self.commit(session, rules)?;
            }
            Ok(reply)
        });
        if result == Err(Error::Deadlock) {
            // The server notices it after a second, in which the others lock all that they can. Otherwise the victim's
            // retry could overtake them forever.
            self.waiting.iter_mut().for_each(Pending::hurry);
        }

        let reply = result.unwrap_or_else(|error| self.fail(session, error));
        self.wake(session, rules);
        reply
    }

    fn next_to_run(&self) -> Option<usize> {
        let is_paused = |session| self.waiting.iter().any(|it| it.session == session && it.is_paused());
        self.waiting.iter().position(|pending| self.blocker(pending.session).is_none() && !is_paused(pending.session))
    }

    /// Lets the statements that wait for a session try again.
    fn wake(&mut self, session: Session, rules: Rules) {
        // The server grants an advisory lock in the order of its queue.
        let waits_for_row = |it: &Pending| it.blocker == Some(session) && matches!(it.statement, Statement::Rows(_));
        let keeps_rows = self.transactions.get(&session).is_some_and(|open| open.phase != Phase::Failed);
        let is_race =
            rules.races == Races::All && !keeps_rows && self.waiting.iter().filter(|it| waits_for_row(it)).count() > 1;

        for pending in &mut self.waiting {
            pending.is_racing |= is_race && waits_for_row(pending);
            pending.blocker = pending.blocker.filter(|blocker| *blocker != session);
        }
    }

    /// Whether a chain of waits leads from one session to another. A chain may end in a cycle.
    pub(super) fn leads_to(&self, from: Session, to: Session) -> bool {
        let chain = std::iter::successors(Some(from), |session| self.blocker(*session));
        chain.take(self.waiting.len() + 1).any(|session| session == to)
    }

    fn run(&mut self, pending: &mut Pending, rules: Rules, functions: &mut Functions<'_>) -> Result<Reply, Stop> {
        let Pending { session, statement, cursor, order, evaluated, .. } = pending;
        let session = *session;
        if let Some(ticks) = rules.ticks.filter(|_| !self.is_busy(session)) {
            self.began.insert(session, ticks);
        }

        let transaction = self.transactions.entry(session).or_default();
        Ok(match (&*statement, transaction.phase) {
            (Statement::Rollback, _) | (Statement::Commit, Phase::Failed) => {
                self.end(session, None);
                Reply::RolledBack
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
                let began = self.began.get(&session).copied();
                let functions = &mut |function, row: &Row| functions(function, row, began);
                let scan = Scan { viewer, access, rules, conflicts: &mut self.conflicts, functions, evaluated };
                self.tables.run(scan, order, cursor)?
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
        })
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

    /// Returns the phase of the transaction, unless that has ended.
    fn end_statement(&mut self, session: Session) -> Option<Phase> {
        let transaction = self.transactions.get_mut(&session)?;
        transaction.snapshot = transaction.snapshot.filter(|_| transaction.isolation != Isolation::ReadCommitted);
        Some(transaction.phase)
    }

    fn commit(&mut self, session: Session, rules: Rules) -> Result<(), Error> {
        if rules.races == Races::All && self.conflicts.tracks(Xid::Open(session)) {
            self.conflicts.note_possible_pivot(Xid::Open(session), &self.tables.writes());
        }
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
        self.began.remove(&session);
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

impl Database {
    /// Fails the statement of a session. `None` unless it waits for a lock: any other statement ends by itself.
    pub(crate) fn cancel(
        &mut self,
        session: Session,
        rules: Rules,
        functions: &mut Functions<'_>,
    ) -> Option<Vec<(Session, Reply)>> {
        let index = self.waiting.iter().position(|pending| pending.session == session && pending.blocker.is_some())?;
        self.waiting.remove(index);

        let mut replies = vec![(session, self.finish(session, Err(Error::QueryCanceled), rules))];
        replies.extend(self.run_all(rules, functions));
        Some(replies)
    }

    /// Lets a session exist until it is closed, even while it holds nothing.
    pub(crate) fn connect(&mut self, session: Session) {
        self.connected.insert(session);
    }

    pub(crate) fn is_connected(&self, session: Session) -> bool {
        self.connected.contains(&session)
    }

    /// Whether others can notice that a session is still open.
    ///
    /// Without an observer, a locked row only delays them, as the network can. But a waiting statement may still commit by
    /// itself, or close a cycle with the locks of its transaction.
    pub(crate) fn is_noticeable(&self, session: Session, observers: Observers) -> bool {
        let has_locks = self.tables.locks_of(session).next().is_some();
        let waits = self.waiting.iter().any(|pending| pending.session == session);
        let is_in_block = self.transactions.get(&session).is_some_and(|it| it.phase != Phase::Single);

        self.holders().any(|(_, holder)| holder == session)
            || observers != Observers::None && (has_locks || waits)
            || waits && (has_locks || !is_in_block)
    }

    /// Whether others can notice that a statement still runs after its client has lost the session.
    ///
    /// The first lock of a transaction that will be rolled back closes no cycle, so it only delays them.
    pub(crate) fn is_noticeable_late(&self, session: Session, statement: &Statement, observers: Observers) -> bool {
        let has_locks = self.tables.locks_of(session).next().is_some();
        let is_in_block = self.transactions.get(&session).is_some_and(|it| it.phase != Phase::Single);
        let takes_one_row = matches!(statement, Statement::Rows(access) if access.id.is_some());

        observers != Observers::None
            || has_locks
            || !(is_in_block && takes_one_row)
            || self.is_noticeable(session, observers)
    }
}

impl Database {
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
}

plain! {
    struct Database { tables, transactions, waiting, advisory, conflicts, commits; began, connected, lacks_races, has_long_wait }
}
