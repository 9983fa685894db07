//! What can be measured on a run?
//!
//! An *observable* gives a number for a run, and an estimate combines those of many random runs. For example,
//! `elections` would be a [`Number`](ObservableKind::Number), with a mean of perhaps 1.4. `has-leader` would be a
//! [`Flag`](ObservableKind::Flag), with a probability of perhaps 0.97.

use serde::Serialize;

/// The type of an observable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ObservableKind {
    /// A quantity: its estimate has a mean and quantiles.
    Number,
    /// A boolean, as 1 or 0: its estimate is a probability.
    Flag,
}

/// The description of an observable, for estimates and reports.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ObservableCard {
    /// Its name, in kebab case.
    pub name: String,
    /// What it counts, and in which unit, in one sentence.
    pub about: String,
    /// Whether it is a number or a flag.
    pub kind: ObservableKind,
}
