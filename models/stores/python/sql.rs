//! SQL in Python. A row is a dict, and a condition or a new value may be a function of the row.

use std::collections::BTreeMap;

use quorate::dynamic::Term;
use quorate::model::Refusal;

use super::databases::{self, Columns, row_term};
use super::hosted::{Hosted, Outcome, or_default};
use crate::plain::{Plain, tagged};
use crate::server::{Effects, Note, Session, Store};
use crate::service::clients::Client;
use crate::service::clients::python::PSYCOPG;
use crate::service::sql::{Request, RowFunctions, Step};
use crate::service::{self, Setting};
use crate::sql::{
    self, Access, Change, Comparison, Error, Races, Reply, Row, Rules, SortKey, Statement, UPDATES_KEY, Value, Verb,
};

const PAUSES_IN_METHOD: &str = "a method of `Sql` runs in one step, and other transactions could come between the rows of \
    this statement, or before its commit. Let the client send the statement. If nothing can come between, as under a lock \
    on the table, write `one(atomic_methods=True)`";
const ORDERS_TOKENS: &str =
    "other orders of rows that are sorted by unique tokens, which `unique_token(ordered=True)` adds";

pub(super) type Server = service::sql::Server<Functions>;

#[derive(Default)]
pub(super) struct Options {
    pub(super) server: service::sql::Options,
    pub(super) has_atomic_methods: bool,
}

/// The code of the model that the database runs.
#[derive(Clone)]
pub(super) struct Functions {
    /// What Python has computed so far: by function, row, and the time at which the transaction began.
    known: BTreeMap<(Term, Term, Option<u32>), Value>,
    needs: Vec<(Term, Term, Option<u32>)>,
    /// Whether nothing can come between the statements of a method.
    has_atomic_methods: bool,
}

impl RowFunctions for Functions {
    /// After a missing result the statement runs on, and its effects are discarded.
    fn evaluate(&mut self, function: Value, row: &Row, began: Option<u32>) -> Value {
        let call = (function.term(), row_term(row), began);
        self.known.get(&call).copied().unwrap_or_else(|| {
            self.needs.push(call);
            Value::Null
        })
    }
}

/// Answers the action `activity`.
pub(super) fn activity(request: &Term) -> Option<Term> {
    let database = databases::load(&request["stored"], &request["live"][0])?;
    Some(Term::record([("activity", database.activity().term())]))
}

/// Whether a value has a unique token without a rank, or [its text](super::texts).
fn has_token(value: &Term) -> bool {
    match value {
        Term::Text(text) => text.contains("<Id("),
        Term::Tuple(parts) => parts.iter().any(has_token),
        other => other.get("UniqueToken").is_some(),
    }
}

/// Stored traces have a row without a tag.
impl Plain for Step {
    fn term(&self) -> Term {
        let Self(session, step) = *self;
        if let sql::Step::Row(row) = step { (session, row).term() } else { (step, session).term() }
    }

    fn read(option: &Term) -> Option<Self> {
        let of_row = || Plain::read(option).map(|(session, row)| Self(session, sql::Step::Row(row)));
        Plain::read(option).map(|(step, session)| Self(session, step)).or_else(of_row)
    }
}

impl Hosted for Server {
    const CLIENT: Client = PSYCOPG;

    type Options = Options;

    fn options(stated: &Term) -> Option<Options> {
        let rules = Rules {
            races: Races::All,
            observers: or_default(&stated["observers"])?,
            any_order_max: or_default::<u32>(&stated["any_order"])? as usize,
            orders_selects: false,
            ticks: Plain::read(&stated["ticks"])?,
        };
        let server = service::sql::Options {
            rules,
            is_any_order_stated: or_default(&stated["is_any_order_stated"])?,
            checks_connections: or_default(&stated["checks_connections"])?,
            commit_ms: Plain::read(&stated["commit_ms"])?,
            counts_commits: false,
        };
        Some(Options { server, has_atomic_methods: or_default(&stated["atomic_methods"])? })
    }

    fn load(request: &Term, live: &Term, options: Options, setting: Setting) -> Option<Self> {
        let known = or_default::<Vec<_>>(&request["results"])?.into_iter().collect();
        let functions = Functions { known, needs: Vec::new(), has_atomic_methods: options.has_atomic_methods };
        Some(Self { options: options.server, setting, database: databases::load(&request["stored"], live)?, functions })
    }

    fn save(&self) -> (Term, Term) {
        databases::save(&self.database)
    }

    fn request(command: &Term) -> Option<Request> {
        let (verb, table, id, equal, test, set, computed, limit, keys) = match tagged(command)? {
            ("Rows", [verb, table, id, equal, test, set, computed, limit, keys @ ..]) => {
                (verb, table, id, equal, test, set, computed, limit, keys)
            }
            ("Connect", []) => return Some(Request::Connect),
            ("Cancel", []) => return Some(Request::Cancel),
            _ => return Some(Request::Statement(Statement::read(command)?, Vec::new())),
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
        let access =
            Access { verb, table, id, conditions: conditions.collect(), test, changes, limit, is_by_id: false };
        Some(Request::Statement(Statement::Rows(access), keys.iter().map(SortKey::read).collect::<Option<_>>()?))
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
            Error::QueryCanceled => "OperationalError",
        };
        Err((name, error.to_string().term()))
    }

    fn serve_in_script(&mut self, session: Session, request: &Request) -> Effects<Reply> {
        if self.functions.has_atomic_methods {
            self.options.rules.races = Races::None;
        }
        let effects = self.serve(session, request);

        let is_paused = effects.replies.is_empty() && self.database.blocker(session).is_none();
        if is_paused && self.functions.needs.is_empty() {
            Refusal::new(PAUSES_IN_METHOD).raise();
        }
        effects
    }

    fn needs(&self) -> Vec<Term> {
        self.functions.needs.iter().map(Plain::term).collect()
    }

    /// A statement may sort several rows by unique tokens.
    fn fixed_order(&self, request: &Request) -> Option<Note> {
        let Request::Statement(Statement::Rows(Access { table, .. }), keys) = request else { return None };
        let sorts_tokens = keys.iter().any(|key| {
            let values = self.database.values(table, key.column);
            values.len() > 1 && values.iter().any(|value| has_token(&value.term()))
        });
        sorts_tokens.then_some(Note::FixedOrder(ORDERS_TOKENS))
    }
}
