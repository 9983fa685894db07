//! What happens without a premise about the faults of a check?
//!
//! `check 2pc --crashes 1` holds if every crashed node restarts. A trial searches the same instance with a crash that is
//! final, and finds that `termination` is violated.

use quorate_core::cluster::Entry;
use quorate_core::engine::{StopWhen, Verdict};

use crate::run::result::{CheckOutcome, CheckResult, by_importance};
use crate::run::trial::{Finding, Purpose, RunLimits, Trial};
use crate::spec::CheckRequest;

/// What becomes of the properties that hold, once a premise is lifted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Consequence {
    /// This one is violated.
    Violated(String),
    /// All hold, but the faults can now make the condition of this one false.
    Conditional {
        property: String,
        condition: &'static str,
    },
    AllHold,
    Unknown,
}

/// Searches the `lifted` check for violations of the properties that hold in `checked`.
pub(crate) fn consequence(
    checked: &CheckResult,
    lifted: &CheckRequest,
    entry: &dyn Entry,
    run: RunLimits<'_>,
) -> Consequence {
    let Some(outcome) = checked.outcome() else { return Consequence::Unknown };
    let mut holding = by_importance(&checked.check, Some(entry), &outcome.properties);
    holding.retain(|ix| outcome.verdict(*ix) == Verdict::Holds);
    let names = Vec::from_iter(holding.iter().map(|ix| outcome.properties[*ix].name.clone()));

    let trial = Trial::new(Purpose::LiftedPremise, lifted, entry, run).about(names.clone());
    let result = trial.like_the_check().stopping(StopWhen::Violated).decide();
    if let Some(name) = names.iter().find(|name| result.finding(name) == Finding::Found) {
        return Consequence::Violated(name.clone());
    }

    let is_cut = result.checked.outcome().is_none_or(CheckOutcome::has_reached_bound);
    if is_cut || names.iter().any(|name| result.finding(name) != Finding::Absent) {
        return Consequence::Unknown;
    }

    let hints = entry.internals().advice.hints(&lifted.instance);
    let conditional = names.into_iter().find_map(|property| {
        let condition = hints.condition_of(&property)?;
        Some(Consequence::Conditional { property, condition })
    });
    conditional.unwrap_or(Consequence::AllHold)
}
