//! The steps that the server takes by itself. The caller chooses among them, and other statements may come between.

use serde::Serialize;

use super::database::Database;
use super::order::Order;
use super::pending::Pending;
use super::query::Functions;
use super::query::{Access, Verb};
use super::rules::Rules;
use super::session::Session;
use super::statement::Statement;
use super::statement::{Error, Isolation, Reply};
use super::value::Value;
use crate::plain::plain;

/// How the oldest statement of a session continues.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
pub(crate) enum Step {
    /// It asks for this row, or for all its other rows.
    Row(Option<Value>),
    /// It is the next of the statements that race for the rows of a transaction which has ended.
    Resume,
    /// It has run, and succeeds.
    Finish,
    Fail(Error),
}

impl Step {
    pub(crate) fn label(self, session: Session) -> String {
        match self {
            Self::Row(Some(id)) => format!("the statement of {session} asks for row {id}"),
            Self::Row(None) => format!("the statement of {session} asks for its other rows"),
            Self::Resume => format!("the waiting statement of {session} continues"),
            Self::Finish => format!("the statement of {session} ends"),
            Self::Fail(Error::Deadlock) => format!("{session} is the victim of the deadlock"),
            Self::Fail(_) => format!("{session} fails, because its reads may lock whole tables"),
        }
    }
}

impl Database {
    /// For each choice, oldest first: its options.
    pub(crate) fn choices(&self) -> Vec<Vec<(Session, Step)>> {
        self.waiting.iter().map(|pending| self.options(pending)).filter(|options| !options.is_empty()).collect()
    }

    fn options(&self, pending: &Pending) -> Vec<(Session, Step)> {
        let session = pending.session;
        if pending.is_racing {
            return vec![(session, Step::Resume)];
        }
        if pending.reply.is_some() {
            let may_fail = self.transactions.get(&session).is_some_and(|it| it.isolation == Isolation::Serializable);
            let failure = may_fail.then_some((session, Step::Fail(Error::SerializationFailure)));
            return [(session, Step::Finish)].into_iter().chain(failure).collect();
        }
        if let Some(progress) = pending.progress().filter(|progress| progress.is_paused()) {
            return progress.options().into_iter().map(|row| (session, Step::Row(row))).collect();
        }

        // The choice of a victim belongs to the oldest statement of the cycle.
        let Some(blocker) = pending.blocker else { return Vec::new() };
        let is_member = |other: &Session| self.leads_to(blocker, *other) && self.leads_to(*other, session);
        let members: Vec<Session> = self.waits().map(|(waiter, _)| waiter).filter(is_member).collect();
        let victims = if members.first() == Some(&session) { members } else { Vec::new() };
        victims.into_iter().map(|victim| (victim, Step::Fail(Error::Deadlock))).collect()
    }

    /// Takes an option of one of the [choices](Self::choices).
    pub(crate) fn take_step(
        &mut self,
        session: Session,
        step: Step,
        rules: Rules,
        functions: &mut Functions<'_>,
    ) -> Option<Vec<(Session, Reply)>> {
        let index = self.waiting.iter().position(|pending| pending.session == session)?;
        let result = match step {
            Step::Row(row) => {
                let Order::RowByRow(progress) = &mut self.waiting[index].order else { return None };
                progress.choose(row);
                None
            }
            Step::Resume => {
                self.waiting[index].is_racing = false;
                None
            }
            Step::Finish => Some(Ok(self.waiting.remove(index).reply?)),
            Step::Fail(error) => {
                self.waiting.remove(index);
                Some(Err(error))
            }
        };

        let ended = result.map(|result| (session, self.finish(session, result, rules)));
        Some(ended.into_iter().chain(self.run_all(rules, functions)).collect())
    }

    /// Whether a statement has too many rows for all their orders, and its order matters. That of a write matters only
    /// if another session has or wants one of its rows. `arriving` is a statement that is about to run.
    ///
    /// Nothing shows the progress of a write before such a conflict. So if any run has one, a run has it before the write
    /// has taken its first row.
    pub(crate) fn omits_orders(&self, arriving: Option<(Session, &Statement)>) -> bool {
        self.waiting.iter().any(|pending| {
            let Statement::Rows(access) = &pending.statement else { return false };
            let Some(progress) = pending.progress().filter(|progress| progress.is_sampled()) else { return false };

            let statements = || self.waiting.iter().map(|other| (other.session, &other.statement)).chain(arriving);
            let is_wanted = |id| statements().any(|(by, it)| by != pending.session && may_lock(it, access.table, id));
            let is_held = |id| self.tables.is_held_by_other(access.table, id, pending.session);
            access.verb.returns_rows() || progress.later_rows().any(|id| is_wanted(id) || is_held(id))
        })
    }
}

fn may_lock(statement: &Statement, table: &str, id: Value) -> bool {
    let has_row = |access: &Access| access.table == table && access.id.is_none_or(|only| only == id);
    matches!(statement, Statement::Rows(access) if access.verb != Verb::Select && has_row(access) && access.admits(id))
}

plain! {
    enum Step { Row(row), Resume, Finish, Fail(error) }
}
