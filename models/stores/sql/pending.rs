//! A statement that has no reply yet.

use std::hash::{Hash, Hasher};

use serde::Serialize;

use super::order::Order;
use super::rows::Cursor;
use super::session::Session;
use super::statement::Statement;
use crate::plain::plain;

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
}

/// How the statements continue that have waited for the rows of one transaction.
#[derive(Clone, Copy, PartialEq)]
#[cfg_attr(not(feature = "python"), allow(dead_code, reason = "only models in Python choose an order"))]
pub(crate) enum Waking {
    /// At once, in the order of their arrival.
    InOrder,
    /// Each in a step of its own, which the caller chooses.
    Racing,
}

impl Pending {
    /// Whether it continues only when the caller chooses it.
    pub(super) fn is_paused(&self) -> bool {
        self.is_racing || self.order.is_paused()
    }
}

/// Checkpoints have these hashes, so the defaults must add nothing.
impl Hash for Pending {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.session, &self.statement, &self.cursor, self.blocker).hash(state);
        if !self.order.is_default() {
            self.order.hash(state);
        }
        if self.is_racing {
            self.is_racing.hash(state);
        }
    }
}

plain! {
    struct Pending { session, statement, cursor, blocker; order, is_racing }
}
