//! Why are properties undecided, and what would decide them?
//!
//! One limit usually leaves many properties undecided, so a report gives each reason once:
//!
//! ```text
//! agreement, validity: undecided: the limit on states was reached; no violation in the first 9 steps
//! ```

pub(super) mod attempts;

use quorate_core::engine::{Method, StopReason, Verdict};

use self::attempts::allowing;
use crate::run::CheckOutcome;
use crate::text::numbers::counted;

/// More properties than this are only counted.
const NAMES_MAX: usize = 3;

/// The properties that are undecided for one reason.
pub(crate) struct UndecidedGroup<'a> {
    outcome: &'a CheckOutcome,
    reason: StopReason,
    property_ixs: Vec<usize>,
}

impl<'a> UndecidedGroup<'a> {
    /// Groups those of these properties that are undecided.
    pub(crate) fn all(outcome: &'a CheckOutcome, property_ixs: &[usize]) -> Vec<Self> {
        let mut groups: Vec<Self> = Vec::new();
        for ix in property_ixs {
            let Verdict::Undecided(reason) = outcome.verdict(*ix) else { continue };
            match groups.iter_mut().find(|group| group.reason == reason) {
                Some(group) => group.property_ixs.push(*ix),
                None => groups.push(Self { outcome, reason, property_ixs: vec![*ix] }),
            }
        }
        groups
    }

    pub(crate) fn names(&self) -> Vec<&'a str> {
        self.property_ixs.iter().map(|ix| self.outcome.properties[*ix].name.as_str()).collect()
    }

    /// The reason, and how deep the search was complete.
    pub(crate) fn sentence(&self) -> String {
        undecided(self.outcome, self.reason) + &clear(self.outcome, &self.property_ixs)
    }

    /// What the user can do about a limit. No higher limit lets walks or a scenario prove anything.
    pub(super) fn remedy(&self) -> Option<String> {
        let option = match self.reason {
            _ if matches!(self.outcome.decisions.first().method, Method::Walks | Method::Scenario) => return None,
            StopReason::States => "--max-states",
            StopReason::Depth => "--max-depth",
            StopReason::Time => "--max-time or --total-time",
            StopReason::Memory => "--memory",
            _ => return None,
        };
        Some(format!("raise {option}, or check a smaller instance"))
    }
}

/// Why a property is undecided: the `reason` for which its search stopped, made specific where the outcome allows it.
pub(crate) fn undecided(outcome: &CheckOutcome, reason: StopReason) -> String {
    if let (StopReason::Reduced, Some((kinds, _))) = (reason, outcome.decisions.unaccepted()) {
        return format!("its proof rests on a declaration that was only tested, which `{}` accepts", allowing(kinds));
    }

    if let (StopReason::Reduced, Some(unsearched)) = (reason, outcome.decisions.unsearched()) {
        return unsearched.to_owned();
    }

    match (reason, outcome.decisions.first().method) {
        (StopReason::Reduced, method) if method.is_reduction() => {
            format!("the {} search cannot decide it", method.word())
        }
        // Walks always end at a limit, and no higher one would give a proof.
        (StopReason::States | StopReason::Time, Method::Walks) => {
            "no walk found anything, which proves nothing".to_owned()
        }
        (StopReason::States | StopReason::Time | StopReason::Reduced, Method::Scenario) => {
            let finding = match outcome.has_unmatched_line() {
                true => "no run that fits the scenario was found",
                false => "nothing was found along the scenario",
            };
            format!("{finding}, which proves nothing")
        }
        (StopReason::Refused, _) if is_any_left_open(outcome) => "a bound cuts runs that could decide it".to_owned(),
        _ => reason.to_string(),
    }
}

/// Whether the runs that a bound has cut leave some property undecided.
fn is_any_left_open(outcome: &CheckOutcome) -> bool {
    (0..outcome.properties.len()).any(|ix| outcome.decisions.cuts().leaves_open(ix))
}

/// How deep the search was complete for all of these properties that a finite run can violate.
fn clear(outcome: &CheckOutcome, property_ixs: &[usize]) -> String {
    let kinds =
        property_ixs.iter().map(|ix| (*ix, outcome.properties[*ix].kind)).filter(|(_, kind)| !kind.is_witness());
    let depths: Vec<Option<u32>> = kinds.clone().map(|(ix, kind)| outcome.decisions.clear_steps(ix, kind)).collect();
    let Some(steps) = depths.iter().flatten().min() else { return String::new() };
    let clear = kinds.zip(&depths).filter(|(_, depth)| depth.is_some());
    let names = clear.map(|((ix, _), _)| outcome.properties[ix].name.as_str());
    let of = match depths.iter().flatten().count() {
        count if count == depths.len() => String::new(),
        count if count <= NAMES_MAX => format!(" of {}", names.collect::<Vec<_>>().join(" or ")),
        count => format!(" of {count} of them"),
    };
    format!("; no violation{of} in the first {}", counted((*steps).into(), "step"))
}
