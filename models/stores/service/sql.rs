//! PostgreSQL with its races, and the sessions that outlast their connections.
//!
//! A write outside a transaction holds its locks until it commits. Few statements can notice that: see [`Observers`]. So
//! that commit is a step of its own only in a model that has such a statement.

use std::fmt::{self, Display, Formatter};
use std::sync::Arc;

use quorate::model::{Rename, Renaming};

use super::{Fate, Service, Setting};
use crate::server::{Effects, Note, Session, Store};
use crate::sql::{
    self, Access, Database, Functions, Observers, Order, Reply, Row, Rules, SortKey, Statement, Value, Verb,
};
use crate::text::joined;

const SOME_ORDERS: &str = "other orders of the rows of a statement that has more than `any_order`";
const SOME_ORDERS_BY_DEFAULT: &str = "a statement locks too many rows for all their orders. The model sets no bound: lock \
    them with `select(for_update=True, order_by=\"id\")`, or accept or raise this one with `Sql.one(any_order=)`";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Options {
    pub(crate) rules: Rules,
    /// Whether the model has chosen `any_order_max` of the rules.
    pub(crate) is_any_order_stated: bool,
    /// Whether the server ends the sessions of a lost connection before it serves the client again.
    pub(crate) checks_connections: bool,
    /// How long the commit of a single write may take, if a statement can read the clock before it.
    pub(crate) commit_ms: Option<u32>,
    /// Whether commits keep their numbers where no snapshot distinguishes them. A loop of writes then has no end.
    pub(crate) counts_commits: bool,
}

/// What a client sends.
pub(crate) enum Request {
    /// A statement, and its `ORDER BY`.
    Statement(Statement, Vec<SortKey>),
    /// Opens a session that lasts until it is closed.
    #[cfg_attr(not(feature = "python"), expect(dead_code, reason = "a client in Rust opens it with a statement"))]
    Connect,
    /// Fails the statement of this session if that waits for a lock. It has no reply of its own.
    #[cfg_attr(not(feature = "python"), expect(dead_code, reason = "only psycopg does that"))]
    Cancel,
}

impl Display for Request {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let shown = |key: &SortKey| format!("{}{}", key.column, if key.is_descending { " DESC" } else { "" });
        match self {
            Self::Statement(statement, keys) if keys.is_empty() => statement.fmt(f),
            Self::Statement(statement, keys) => write!(f, "{statement}, by {}", joined(keys.iter().map(shown), ", ")),
            Self::Connect => f.write_str("connect"),
            Self::Cancel => f.write_str("cancel the statement"),
        }
    }
}

/// A way to continue the statement of a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub(crate) struct Step(pub(crate) Session, pub(crate) sql::Step);

impl Display for Step {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(&self.1.label(self.0))
    }
}

/// Evaluates the functions of rows that statements have.
pub(crate) trait RowFunctions: Clone {
    /// `began` is the tick at which the transaction began.
    fn evaluate(&mut self, function: Value, row: &Row, began: Option<u32>) -> Value;
}

impl RowFunctions for () {
    fn evaluate(&mut self, _: Value, _: &Row, _: Option<u32>) -> Value {
        unreachable!("a statement that is built in Rust has no functions")
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Server<F = ()> {
    pub(crate) options: Options,
    pub(crate) setting: Setting,
    pub(crate) database: Arc<Database>,
    pub(crate) functions: F,
}

impl Rename for Server {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        Self { setting: self.setting.rename(names), database: Arc::new((*self.database).rename(names)), ..*self }
    }
}

impl<F: RowFunctions> Server<F> {
    fn change(
        &mut self,
        change: impl FnOnce(&mut Database, Rules, &mut Functions<'_>) -> Option<Vec<(Session, Reply)>>,
    ) -> Option<Effects<Reply>> {
        let database = Arc::make_mut(&mut self.database);
        let replies =
            change(database, self.options.rules, &mut |it, row, began| self.functions.evaluate(it, row, began));
        if !self.options.counts_commits {
            database.merge_commits();
        }

        let notes = Vec::from_iter(self.database.omits_orders(None).then(|| self.omitted_orders()));
        Some(Effects { notes, ..replies?.into() })
    }

    fn execute(&mut self, session: Session, statement: &Statement, keys: &[SortKey]) -> Effects<Reply> {
        let omits_orders = self.database.omits_orders(Some((session, statement)));
        let order = Order::of(statement, keys, self.options.rules);
        let execute = |database: &mut Database, rules, functions: &mut Functions<'_>| {
            Some(database.execute_with(session, statement.clone(), order, rules, functions))
        };

        let mut effects = self.change(execute).unwrap_or_default();
        effects.notes.extend(omits_orders.then(|| self.omitted_orders()));
        effects.notes.extend((Observers::of(statement) > self.options.rules.observers).then_some(Note::WithholdsRaces));
        effects
    }

    fn omitted_orders(&self) -> Note {
        if self.options.is_any_order_stated {
            Note::NotExplored(SOME_ORDERS)
        } else {
            Note::DefaultBound(SOME_ORDERS_BY_DEFAULT)
        }
    }

    /// The choices of the database that take time, or those that do not.
    fn choices_that_are(&self, is_slow: bool) -> impl Iterator<Item = Vec<Step>> {
        let commits = |options: &[(Session, sql::Step)]| options.iter().any(|(_, step)| *step == sql::Step::Finish);
        let choices = self.database.choices().into_iter();
        let chosen = choices.filter(move |options| is_slow == (self.options.commit_ms.is_some() && commits(options)));
        chosen.map(|options| options.into_iter().map(|(session, step)| Step(session, step)).collect())
    }
}

fn is_plain_select(request: &Request) -> bool {
    matches!(request, Request::Statement(Statement::Rows(Access { verb: Verb::Select, .. }), _))
}

impl<F: RowFunctions> Store for Server<F> {
    type Request = Request;
    type Reply = Reply;

    fn serve(&mut self, session: Session, request: &Request) -> Effects<Reply> {
        let effects = match request {
            Request::Statement(statement, keys) => return self.execute(session, statement, keys),
            Request::Connect => self.change(|database, _, _| {
                database.connect(session);
                Some(vec![(session, Reply::Begun)])
            }),
            Request::Cancel => self.change(|database, rules, functions| database.cancel(session, rules, functions)),
        };
        effects.unwrap_or_default()
    }

    fn disconnect(&mut self, session: Session) -> Effects<Reply> {
        self.change(|database, rules, functions| Some(database.close_with(session, rules, functions)))
            .unwrap_or_default()
    }

    fn restart(&mut self) -> Effects<Reply> {
        self.database = Arc::new(self.database.durable());
        Effects::default()
    }

    fn has_session(&self, session: Session) -> bool {
        self.database.has_session(session) || self.database.is_connected(session)
    }

    fn changes_since(&self, before: &Self) -> String {
        self.database.changes_since(&before.database)
    }
}

impl<F: RowFunctions> Service for Server<F> {
    type Step = Step;

    fn setting(&self) -> &Setting {
        &self.setting
    }

    fn is_read(&self, request: &Request) -> bool {
        is_plain_select(request)
    }

    /// In a session, a plain read leaves nothing, and a rollback only does what the end of the session does.
    fn fate(&self, request: &Request, has_session: bool) -> Fate {
        let is_kept = match request {
            _ if !has_session => return Fate::Late,
            Request::Statement(Statement::Commit, _) => true,
            Request::Statement(Statement::Rollback, _) | Request::Cancel => false,
            _ if self.options.checks_connections => false,
            _ => !is_plain_select(request) || self.options.rules.observers == Observers::OfWrites,
        };
        if is_kept { Fate::Kept } else { Fate::Lost }
    }

    fn may_linger(&self) -> bool {
        !self.options.checks_connections
    }

    fn lingers(&self, session: Session) -> bool {
        self.database.is_noticeable(session, self.options.rules.observers)
    }

    fn matters_late(&self, session: Session, request: &Request) -> bool {
        let Request::Statement(statement, _) = request else { return true };
        self.database.is_noticeable_late(session, statement, self.options.rules.observers)
    }

    fn waits(&self) -> Vec<(Session, Session)> {
        self.database.waits().collect()
    }

    fn choices(&self) -> Vec<Vec<Step>> {
        self.choices_that_are(false).collect()
    }

    fn timed_steps(&self) -> Vec<(Step, u32)> {
        let Some(commit_ms) = self.options.commit_ms else { return Vec::new() };
        self.choices_that_are(true).flatten().map(|step| (step, commit_ms)).collect()
    }

    fn take(&mut self, &Step(session, step): &Step) -> Option<Effects<Reply>> {
        self.change(|database, rules, functions| database.take_step(session, step, rules, functions))
    }
}
