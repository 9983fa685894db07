//! The order in which a statement takes its rows.
//!
//! The server locks them as its plan finds them, and other statements run meanwhile. Here such a statement first finds
//! the rows that match in its snapshot. Then it takes one in each step. The caller chooses that row among those which
//! `ORDER BY` lets come next.

#![cfg_attr(not(feature = "python"), allow(dead_code, reason = "only models in Python have a bound on orders"))]

use std::cmp::Ordering;
use std::collections::BTreeSet;

use serde::Serialize;

use super::query::{Access, Verb};
use super::rules::{Races, Rules};
use super::statement::Statement;
use super::transaction::Stop;
use super::value::{Row, Value};
use crate::plain::plain;

/// Of too many rows, the first is among this many at either end.
const ENDS: usize = 4;

/// How a statement finds its rows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
pub(crate) enum Order {
    /// It scans them in the order of `id`, and stops only to wait.
    #[default]
    ById,
    /// It has not looked for its rows yet. Those that are equal under this `ORDER BY` come in any order.
    Planned(Vec<SortKey>),
    RowByRow(Progress),
}

impl Order {
    /// For a statement with this `ORDER BY`.
    pub(crate) fn of(statement: &Statement, keys: &[SortKey], rules: Rules) -> Self {
        let Statement::Rows(Access { verb, id: None, .. }) = statement else { return Self::ById };
        let is_by_id = keys.first().is_none_or(|key| *key == SortKey::ID);
        let goes_row_by_row = match verb {
            Verb::Select => rules.orders_selects && keys.is_empty(),
            Verb::SelectForUpdate(_) => rules.races == Races::All,
            _ => rules.races != Races::None,
        };
        if is_by_id && !goes_row_by_row { Self::ById } else { Self::Planned(keys.to_vec()) }
    }

    pub(super) fn is_default(&self) -> bool {
        *self == Self::default()
    }
}

/// A column of `ORDER BY`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
pub(crate) struct SortKey {
    pub(crate) column: &'static str,
    pub(crate) is_descending: bool,
}

impl Statement {
    /// The `ORDER BY` of a statement that is built in Rust.
    pub(crate) fn sort_keys(&self) -> &'static [SortKey] {
        if matches!(self, Self::Rows(access) if access.is_by_id) { &[SortKey::ID] } else { &[] }
    }
}

impl SortKey {
    const ID: Self = Self { column: "id", is_descending: false };

    /// `NULL` is greater than any value.
    fn compare(self, one: &Row, other: &Row) -> Ordering {
        let ascending = match [one, other].map(|row| row.get(self.column)) {
            [one, other] if one.is_null() || other.is_null() => one.is_null().cmp(&other.is_null()),
            [one, other] => one.cmp(&other),
        };
        if self.is_descending { ascending.reverse() } else { ascending }
    }
}

fn compare(keys: &[SortKey], one: &Row, other: &Row) -> Ordering {
    keys.iter().fold(Ordering::Equal, |order, key| order.then_with(|| key.compare(one, other)))
}

/// A statement that takes one row after another.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
pub(crate) struct Progress {
    /// The row that it takes now, or waits for.
    current: Option<Value>,
    /// The later rows. Each set has those that are equal under `ORDER BY`, and none is empty.
    ranks: Vec<BTreeSet<Value>>,
    then: Then,
    /// The number of rows that it has written.
    pub(super) written: u32,
}

/// What follows the current row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
enum Then {
    /// A pause, and any row of the first rank.
    AnyRow,
    /// A pause, and one of a few rows, because there are too many for all orders. One row is all that a deadlock needs.
    SampledRow,
    /// A pause, and all remaining rows.
    LastStep,
    /// All remaining rows.
    Rest,
}

impl Progress {
    /// For a statement that needs these rows. A rank of more than `any_order_max` rows gets only some of its orders.
    pub(super) fn new(mut rows: Vec<&Row>, keys: &[SortKey], any_order_max: usize) -> Self {
        rows.sort_by(|one, other| compare(keys, one, other));
        let ties = rows.chunk_by(|one, other| compare(keys, one, other).is_eq());
        let ranks: Vec<BTreeSet<Value>> = ties.map(|rank| rank.iter().map(|row| row.key()).collect()).collect();

        let is_sampled = ranks.iter().any(|rank| rank.len() > any_order_max);
        let then = if is_sampled { Then::SampledRow } else { Then::AnyRow };
        Self { current: None, ranks, then, written: 0 }
    }

    /// Takes the first row without a pause, if only one can come first.
    pub(super) fn begin_without_choice(&mut self) {
        if !self.is_sampled() && self.ranks.first().is_some_and(|rank| rank.len() == 1) {
            self.choose(self.first_row());
        }
    }

    /// The row to take now, or `None` after the last one.
    pub(super) fn row(&mut self) -> Result<Option<Value>, Stop> {
        if self.is_paused() {
            return Err(Stop::Pause);
        }
        if self.current.is_none()
            && let Some(row) = self.first_row()
        {
            self.begin_row(row);
        }
        Ok(self.current)
    }

    pub(super) fn end_row(&mut self) {
        self.current = None;
    }

    /// Lets it take its remaining rows without a pause.
    pub(super) fn hurry(&mut self) {
        self.then = Then::Rest;
    }

    pub(super) fn is_paused(&self) -> bool {
        self.current.is_none() && self.then != Then::Rest
    }

    /// How a paused statement can continue: with a row, or with its last step.
    pub(super) fn options(&self) -> Vec<Option<Value>> {
        let mut rows: Vec<_> = self.ranks.iter().take(1).flatten().copied().map(Some).collect();
        match self.then {
            Then::SampledRow if rows.len() > 2 * ENDS => _ = rows.drain(ENDS..rows.len() - ENDS),
            Then::AnyRow | Then::SampledRow => {}
            Then::LastStep | Then::Rest => rows = vec![None],
        }
        rows
    }

    /// Takes one of the [options](Self::options).
    pub(super) fn choose(&mut self, option: Option<Value>) {
        let Some(row) = option else { return self.hurry() };
        self.begin_row(row);
        if self.then == Then::SampledRow || self.later_rows().nth(1).is_none() {
            self.then = Then::LastStep;
        }
    }

    /// Whether it is about to take its rows in only some of their orders.
    pub(super) fn is_sampled(&self) -> bool {
        self.then == Then::SampledRow
    }

    pub(super) fn later_rows(&self) -> impl Iterator<Item = Value> {
        self.ranks.iter().flatten().copied()
    }

    fn first_row(&self) -> Option<Value> {
        self.later_rows().next()
    }

    fn begin_row(&mut self, row: Value) {
        self.current = Some(row);
        self.ranks.retain_mut(|rank| {
            rank.remove(&row);
            !rank.is_empty()
        });
    }
}

plain! {
    enum Order { ById, Planned(keys), RowByRow(progress) }
    struct SortKey { column, is_descending }
    struct Progress { current, ranks, then, written }
    enum Then { AnyRow, SampledRow, LastStep, Rest }
}
