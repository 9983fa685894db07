//! A statement that has no reply yet.

use std::hash::{Hash, Hasher};

use serde::Serialize;

use super::order::{Order, Progress};
use super::rows::Cursor;
use super::session::Session;
use super::statement::{Reply, Statement};
use super::value::Row;
use crate::plain::{hash_unless_default, plain};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, quorate::Rename)]
pub(super) struct Pending {
    pub(super) session: Session,
    pub(super) statement: Statement,
    pub(super) cursor: Cursor,
    pub(super) blocker: Option<Session>,
    #[serde(skip_serializing_if = "Order::is_default")]
    pub(super) order: Order,
    /// Whether its blocker has ended, and it races with other statements for that one's rows.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_racing: bool,
    /// What it has made of the row that it waits for, before the wait. Its functions may read the clock.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) evaluated: Option<Row>,
    /// Its reply, if it has run, and the caller chooses when or how it ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) reply: Option<Reply>,
}

impl Pending {
    pub(super) fn new(session: Session, statement: Statement, order: Order) -> Self {
        let cursor = Cursor::default();
        Self { session, statement, cursor, blocker: None, order, is_racing: false, evaluated: None, reply: None }
    }

    /// Whether it continues only when the caller chooses it.
    pub(super) fn is_paused(&self) -> bool {
        self.is_racing || self.reply.is_some() || self.progress().is_some_and(Progress::is_paused)
    }

    pub(super) fn progress(&self) -> Option<&Progress> {
        if let Order::RowByRow(progress) = &self.order { Some(progress) } else { None }
    }

    /// Lets a write take its remaining rows without a pause.
    pub(super) fn hurry(&mut self) {
        if let (Order::RowByRow(progress), Statement::Rows(access)) = (&mut self.order, &self.statement)
            && !access.verb.returns_rows()
        {
            progress.hurry();
        }
    }
}

impl Hash for Pending {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.session, &self.statement, &self.cursor, self.blocker).hash(state);
        hash_unless_default(&self.order, state);
        hash_unless_default(&self.is_racing, state);
        hash_unless_default(&self.evaluated, state);
        hash_unless_default(&self.reply, state);
    }
}

plain! {
    struct Pending { session, statement, cursor, blocker; order, is_racing, evaluated, reply }
}
