//! How closely a [`Database`](super::Database) follows the races inside its server.
//!
//! A race needs a caller that chooses among [steps](super::steps).

use super::query::{Verb, Waiting};
use super::statement::{Isolation, Statement};
use crate::plain::plain;

/// The settings of one call.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Rules {
    pub(crate) races: Races,
    pub(crate) observers: Observers,
    /// Up to this many rows of a statement, every order is explored.
    pub(crate) any_order_max: usize,
    /// Whether the server chooses the order of a plain `SELECT`. It takes no locks, so a client in Python does that.
    pub(crate) orders_selects: bool,
    /// The time of the server, if it has a clock.
    pub(crate) ticks: Option<u32>,
}

impl Rules {
    /// A model in Rust has every order of rows, and no clock.
    pub(crate) const IN_RUST: Self = Self {
        races: Races::All,
        observers: Observers::None,
        any_order_max: usize::MAX,
        orders_selects: true,
        ticks: None,
    };
}

/// What can happen in more than one way.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) enum Races {
    /// A statement runs until it ends or waits.
    #[default]
    None,
    /// A write locks its rows one by one.
    OfWrites,
    /// So does `SELECT FOR UPDATE`. Waiting statements race, a deadlock has any victim, and locks on whole tables may
    /// fail a serializable transaction.
    All,
}

/// The statements of a model that can notice a single statement between its writes and its commit.
///
/// Any other statement waits for the commit or ignores the writes, as if it had come later or earlier.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub(crate) enum Observers {
    #[default]
    None,
    /// `SKIP LOCKED` and `NOWAIT` notice a locked row.
    OfLocks,
    /// A transaction that keeps its snapshot fails after the wait, also at a new row.
    OfWrites,
}

impl Observers {
    /// What this statement can notice.
    pub(crate) fn of(statement: &Statement) -> Self {
        match statement {
            Statement::Begin(isolation) if *isolation != Isolation::ReadCommitted => Self::OfWrites,
            Statement::Rows(access) => match access.verb {
                Verb::SelectForUpdate(Waiting::SkipLocked | Waiting::NoWait) => Self::OfLocks,
                _ => Self::None,
            },
            _ => Self::None,
        }
    }
}

plain! {
    enum Observers { None, OfLocks, OfWrites }
}
