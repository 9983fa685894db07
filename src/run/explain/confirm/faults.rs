//! Which of the faults that a check allows are seen to happen, if a reduction has proved it?
//!
//! A reduction does not count its steps by kind, and it also takes steps that no run has. So after its proof, a fault counts
//! only if the start of a full search has it. Otherwise the report says that the fault was not seen to happen.

use quorate_core::engine::{Decisions, Method};

use crate::run::result::TakenSteps;
use crate::run::search::Search;
use crate::run::trial::{Purpose, RunLimits, Trial};

/// The steps of real runs: those of the check's unfinished full search, or else of a short new one. `None` if the check
/// allows no fault, so that there is nothing to find out.
pub(in crate::run) fn steps_after_proof(search: &Search<'_>, decisions: &Decisions) -> Option<TakenSteps> {
    if !TakenSteps::are_of_interest(search.check) {
        return None;
    }
    if decisions.first().method == Method::Full {
        return Some(TakenSteps::of(decisions.first()));
    }

    let trial = Trial::new(Purpose::TakenFaults, search.check, search.entry, RunLimits::within(search));
    Some(trial.about([]).visit().map_or_else(|_| TakenSteps::none_seen(), |(_, visited)| TakenSteps::of(&visited)))
}
