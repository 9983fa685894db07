//! The statements of models in Rust, which have no functions and read no clock.

use quorate::model::{CountDown, Refusal};

use super::database::Database;
use super::order::Order;
use super::query::Verb;
use super::rules::{Observers, Rules};
use super::session::Session;
use super::statement::{Reply, Statement};
use super::steps::Step;
use super::value::{Row, Value};

const SEVERAL_OUTCOMES: &str = "this statement can have several outcomes, and `Database::execute` has only one. Call \
    `serve(session, &statement).offer(cx, \"sql\", Choice::Sql)`, and `resolve` in `on_choice`: see docs/stores.md. For the \
    order of a `select`, add `order_by_id()`. If the server has no such races, create it with `without_races()`";

type Replies = Vec<(Session, Reply)>;

fn no_functions(_: Value, _: &Row, _: Option<u32>) -> Value {
    unreachable!("a statement that is built in Rust has no functions")
}

/// A database has no deadlines. It only notes that time passes while a statement waits.
impl CountDown for Database {
    fn count_down(&mut self, ms: u32) {
        self.has_long_wait |= ms > 0 && !self.lacks_races && self.waits().next().is_some();
    }
}

impl Database {
    /// Executes a statement, after the earlier ones of its session. Returns the replies to all statements that end:
    /// none for this one if it waits, and those of others if it releases their locks.
    ///
    /// Statements that wait for one row continue in the order of their arrival, which the network can choose. It cannot
    /// if time has passed during the wait.
    ///
    /// # Panics
    /// At any other [race](super#races) it refuses the model, unless the database is
    /// [without races](Self::without_races). `Store::serve` explores all outcomes.
    pub fn execute(&mut self, session: impl Into<Session>, statement: impl Into<Statement>) -> Replies {
        let statement = statement.into();
        if !self.lacks_races && Observers::of(&statement) != Observers::None {
            Refusal::new(SEVERAL_OUTCOMES).raise();
        }

        let replies = self.begin_statement(session.into(), statement, Observers::None);
        self.only_outcome(replies)
    }

    /// Ends a session: rolls back, and releases its locks. Returns the replies to the statements that waited for them.
    ///
    /// # Panics
    /// Like [`execute`](Self::execute).
    pub fn close(&mut self, session: impl Into<Session>) -> Replies {
        let replies = self.begin_close(session.into(), Observers::None);
        self.only_outcome(replies)
    }

    fn only_outcome(&mut self, mut replies: Replies) -> Replies {
        while let Some(options) = self.choices().first() {
            let [(session, Step::Resume)] = options[..] else { Refusal::new(SEVERAL_OUTCOMES).raise() };
            if self.has_long_wait {
                Refusal::new(SEVERAL_OUTCOMES).raise();
            }
            replies.extend(self.continue_with(session, Step::Resume, Observers::None));
        }
        replies
    }

    fn rules(&self, observers: Observers) -> Rules {
        if self.lacks_races {
            return Rules::default();
        }
        Rules { observers, ..Rules::IN_RUST }
    }

    /// Runs a statement until it ends, waits, or has one of the [choices](Self::choices).
    pub(crate) fn begin_statement(&mut self, session: Session, statement: Statement, observers: Observers) -> Replies {
        // With observers, a single write commits in a later step, which the end of its session prevents.
        let is_write = matches!(&statement, Statement::Rows(access) if access.verb != Verb::Select);
        if matches!(statement, Statement::Begin(_) | Statement::Advisory(..))
            || is_write && observers != Observers::None
        {
            crate::kindness::ONE_SESSION.note();
        }

        let rules = self.rules(observers);
        let order = Order::of(&statement, statement.sort_keys(), rules);
        self.execute_with(session, statement, order, rules, &mut no_functions)
    }

    pub(crate) fn begin_close(&mut self, session: Session, observers: Observers) -> Replies {
        self.close_with(session, self.rules(observers), &mut no_functions)
    }

    pub(crate) fn continue_with(&mut self, session: Session, step: Step, observers: Observers) -> Replies {
        self.take_step(session, step, self.rules(observers), &mut no_functions).unwrap_or_default()
    }
}
