//! Does a variant break a property of its model? `variants` asks that of a deviation, and `audit` of a removed safeguard.
//!
//! Suppose that the variant violates `agreement` in 9 steps. That counts if the model holds. It also counts if the model is
//! undecided, and has no violation in the first 12 steps. If it is clear for only 7, it may have the same run.

use quorate_core::engine::{StopReason, Verdict};

use crate::run::result::CheckOutcome;

/// What a variant does to one property. A property *fails* if it is violated, or is a witness that is unreachable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Breakage {
    /// It fails only in the variant. An undecided model has no violation within `clear_steps`.
    Broken {
        clear_steps: Option<u32>,
    },
    /// It fails in the variant, and perhaps in the model.
    Doubtful,
    /// It fails in both.
    Shared,
    /// It is undecided in the variant.
    Open(StopReason),
    Intact,
}

impl Breakage {
    /// Both outcomes have the same properties.
    pub(super) fn of(model: &CheckOutcome, variant: &CheckOutcome, property_ix: usize) -> Self {
        let clear_steps = model.decisions.clear_steps(property_ix, model.properties[property_ix].kind);
        let is_clear_enough = clear_steps.is_some() && clear_steps >= variant.steps(property_ix);

        match (model.verdict(property_ix), variant.verdict(property_ix)) {
            (_, Verdict::Holds | Verdict::Reachable) => Self::Intact,
            (_, Verdict::Undecided(reason)) => Self::Open(reason),
            (Verdict::Violated | Verdict::Unreachable, _) => Self::Shared,
            (Verdict::Holds | Verdict::Reachable, _) => Self::Broken { clear_steps: None },
            (Verdict::Undecided(_), Verdict::Violated) if is_clear_enough => Self::Broken { clear_steps },
            (Verdict::Undecided(_), _) => Self::Doubtful,
        }
    }
}
