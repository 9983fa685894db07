//! SQL in Python. A row is a dict, and a condition or a new value may be a function of the row.

use std::collections::BTreeMap;
use std::rc::Rc;

use quorate::dynamic::Term;
use quorate::model::Refusal;

use super::databases::{self, Columns, row_term};
use super::hosted::{Caveat, Hosted, Outcome, or_default};
use crate::plain::{Plain, tagged};
use crate::server::{Effects, Session, Store};
use crate::sql::{
    Access, Change, Comparison, Database, Error, Functions, Isolation, Order, Reply, Row, Statement, UPDATES_KEY,
    Value, Verb, Waking,
};

#[derive(Clone)]
pub(super) struct Sql {
    database: Rc<Database>,
    functions: Results,
    /// For the files of version 0.4, which has neither pauses in a statement nor merged commits.
    is_former: bool,
    /// For the files of version 0.9, in which waiting statements do not race.
    has_former_orders: bool,
    is_in_script: bool,
}

/// The tag of the option with which a racing statement continues.
const RESUME: &str = "resume";

/// What Python has computed so far.
#[derive(Clone)]
struct Results {
    /// By function and row.
    known: BTreeMap<(Term, Term), Value>,
    needs: Vec<(Term, Term)>,
}

impl Results {
    /// After a missing result the statement runs on, and its effects are discarded.
    fn get(&mut self, function: Value, row: &Row) -> Value {
        let call = (function.term(), row_term(row));
        self.known.get(&call).copied().unwrap_or_else(|| {
            self.needs.push(call);
            Value::Null
        })
    }
}

/// Answers the action `activity`.
pub(super) fn activity(request: &Term) -> Option<Term> {
    let sql = Sql::load(&request["stored"], &request["live"][0], request)?;
    Some(Term::record([("activity", sql.database.activity().term())]))
}

impl Sql {
    fn change(
        &mut self,
        change: impl FnOnce(&mut Database, &mut Functions<'_>) -> Vec<(Session, Reply)>,
    ) -> Effects<Reply> {
        let database = Rc::make_mut(&mut self.database);
        let replies = change(database, &mut |it, row| self.functions.get(it, row));
        if !self.is_former {
            database.merge_commits();
        }
        replies.into()
    }

    /// Whether a table has several rows, whose order depends on a unique token.
    fn orders_tokens(&self, table: &'static str) -> bool {
        self.database.keys(table).nth(1).is_some()
            && self.database.keys(table).any(|key| matches!(key, Value::Other(key) if has_token(key)))
    }

    /// Whether a statement locks all its rows in one step.
    fn is_atomic(&self) -> bool {
        self.is_former || self.is_in_script
    }

    fn waking(&self) -> Waking {
        if self.is_atomic() || self.has_former_orders { Waking::InOrder } else { Waking::Racing }
    }
}

/// The session whose racing statement continues with this option.
fn resumed(option: &Term) -> Option<Session> {
    let (RESUME, [session]) = tagged(option)? else { return None };
    Session::read(session)
}

fn has_token(key: &Term) -> bool {
    key.get("UniqueToken").is_some() || matches!(key, Term::Tuple(parts) if parts.iter().any(has_token))
}

/// A `SELECT` has `ORDER BY id`.
fn is_unordered(statement: &Statement) -> bool {
    matches!(statement, Statement::Rows(Access { verb: Verb::Update | Verb::Delete, id: None, .. }))
}

impl Store for Sql {
    type Request = Statement;
    type Reply = Reply;

    fn serve(&mut self, session: Session, statement: &Statement) -> Effects<Reply> {
        let order = if is_unordered(statement) && !self.is_atomic() { Order::Any } else { Order::ById };
        let waking = self.waking();
        self.change(|database, functions| database.execute_with(session, statement.clone(), order, waking, functions))
    }

    fn disconnect(&mut self, session: Session) -> Effects<Reply> {
        let waking = self.waking();
        self.change(|database, functions| database.close_with(session, waking, functions))
    }

    fn has_session(&self, session: Session) -> bool {
        self.database.has_session(session)
    }

    fn changes_since(&self, before: &Self) -> String {
        self.database.changes_since(&before.database)
    }
}

impl Hosted for Sql {
    fn load(stored: &Term, live: &Term, request: &Term) -> Option<Self> {
        let database = databases::load(stored, live)?;
        let known = or_default::<Vec<_>>(&request["results"])?.into_iter().collect();
        Some(Self {
            database,
            functions: Results { known, needs: Vec::new() },
            is_in_script: false,
            is_former: or_default(&request["is_former"])?,
            has_former_orders: or_default(&request["has_former_orders"])?,
        })
    }

    fn save(&self) -> (Term, Term) {
        databases::save(&self.database)
    }

    fn request(command: &Term) -> Option<Statement> {
        let ("Rows", [verb, table, id, equal, test, set, computed, limit]) = tagged(command)? else {
            return Statement::read(command);
        };
        let verb = Verb::read(verb)?;
        let id = Option::<Value>::read(id)?;
        let conditions = Columns::read(equal)?.into_iter().map(|(column, value)| (column, Comparison::Is, value));
        let set = Columns::read(set)?.into_iter().map(|(column, value)| (column, Change::Set(value)));
        let computed = Columns::read(computed)?.into_iter().map(|(column, it)| (column, Change::Compute(it)));
        let changes: Vec<_> = set.chain(computed).collect();
        if changes.iter().any(|(column, _)| *column == "id") {
            Refusal::new(UPDATES_KEY).raise();
        }
        if verb.is_insert() && id.is_none() {
            Refusal::new("the model of SQL lacks generated keys; give the row an `id`").raise();
        }
        let table = Plain::read(table)?;
        let test = Plain::read(test)?;
        let limit = Plain::read(limit)?;
        Some(Statement::Rows(Access { verb, table, id, conditions: conditions.collect(), test, changes, limit }))
    }

    fn outcome(reply: Reply) -> Outcome {
        let error = match reply {
            Reply::Begun | Reply::Committed | Reply::RolledBack => return Ok(Term::Null),
            Reply::Rows(rows) => return Ok(Term::Tuple(rows.iter().map(row_term).collect())),
            Reply::Count(count) => return Ok(count.term()),
            Reply::LargeCount(count) => return Ok(count.term()),
            Reply::Locked(flag) | Reply::Unlocked(flag) => return Ok(flag.term()),
            Reply::Error(error) => error,
        };
        let name = match error {
            Error::SerializationFailure => "SerializationFailure",
            Error::Deadlock => "Deadlock",
            Error::UniqueViolation => "IntegrityError",
            Error::LockNotAvailable => "LockNotAvailable",
            Error::InFailedTransaction | Error::ActiveTransaction => "DatabaseError",
        };
        Err((name, error.to_string()))
    }

    fn serve_in_script(&mut self, session: Session, statement: &Statement) -> Effects<Reply> {
        self.is_in_script = true;
        self.serve(session, statement)
    }

    fn choices(&self) -> Vec<Vec<Term>> {
        let terms = |(session, rows): (Session, Vec<_>)| rows.into_iter().map(|row| (session, row).term()).collect();
        let racing = self.database.racing().map(|session| vec![(RESUME, session).term()]);
        self.database.choices().map(terms).chain(racing).collect()
    }

    fn choose(&mut self, option: &Term) -> Option<Effects<Reply>> {
        if let Some(session) = resumed(option) {
            return Some(self.change(|database, functions| database.resume(session, functions)));
        }

        let (session, row) = Plain::read(option)?;
        let waking = self.waking();
        Some(self.change(|database, functions| database.choose(session, row, waking, functions)))
    }

    fn label(option: &Term) -> Option<String> {
        if let Some(session) = resumed(option) {
            return Some(format!("the waiting statement of {session} continues"));
        }

        Some(match <(Session, Option<Value>)>::read(option)? {
            (session, Some(id)) => format!("the write of {session} asks for row {id}"),
            (session, None) => format!("the write of {session} asks for its other rows"),
        })
    }

    fn waits(&self) -> Vec<(Session, Session)> {
        self.database.waits().collect()
    }

    fn needs(&self) -> Vec<Term> {
        self.functions.needs.iter().map(Plain::term).collect()
    }

    /// These are the differences that the module `sql` lists.
    fn caveats(&self, statement: Option<&Statement>, replies: &[(Session, Reply)]) -> Vec<Caveat> {
        let verb = if let Some(Statement::Rows(access)) = statement { Some(access.verb) } else { None };
        let any = |test: fn(&Reply) -> bool| replies.iter().any(|(_, reply)| test(reply));
        let waits = || self.database.waits();
        Caveat::those([
            (
                matches!(statement, Some(Statement::Rows(it)) if it.verb.is_insert() && self.orders_tokens(it.table)),
                Caveat::NotExplored("other orders of the keys or texts that are made of unique tokens"),
            ),
            (
                matches!(statement, Some(Statement::Rows(it)) if self.orders_tokens(it.table))
                    && any(|reply| matches!(reply, Reply::Rows(rows) if rows.len() > 1)),
                Caveat::FixedOrder("other orders of rows whose keys are made of unique tokens"),
            ),
            (
                self.waking() == Waking::InOrder
                    && waits().any(|one| waits().any(|other| one.0 != other.0 && one.1 == other.1)),
                Caveat::Kinder("statements that wait for one transaction continue in order; in PostgreSQL they race"),
            ),
            (
                self.database.omits_orders(),
                Caveat::Kinder("a write of more than three rows locks them in only some of PostgreSQL's orders"),
            ),
            (
                self.is_atomic() && any(|reply| matches!(reply, Reply::Count(2..) | Reply::LargeCount(_))),
                Caveat::Kinder("a statement writes its rows in the order of `id`; in PostgreSQL two such can deadlock"),
            ),
            (
                any(|reply| *reply == Reply::Error(Error::Deadlock)),
                Caveat::Kinder("a deadlock fails the statement that completes it; PostgreSQL may fail another"),
            ),
            (
                verb == Some(Verb::InsertInSavepoint) && any(|reply| *reply == Reply::Count(0)),
                Caveat::Kinder(
                    "a transaction survives a duplicate key; if your insert has no savepoint, pass `savepoints=False`",
                ),
            ),
            (
                statement == Some(&Statement::Begin(Isolation::Serializable)),
                Caveat::NotExplored(
                    "serialization failures that come from PostgreSQL's locks on whole pages or tables",
                ),
            ),
            (
                any(|reply| matches!(reply, Reply::Rows(rows) if rows.len() > 1)),
                Caveat::NotExplored("a `SELECT` without `ORDER BY id`"),
            ),
        ])
    }
}
