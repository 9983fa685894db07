//! Does a step property already fail in the initial state?
//!
//! A step property may also claim something of the initial state: "the counter starts at 0, and each step adds at most
//! 1". A search evaluates it only on steps. If the counter starts at 5 and the search evaluates no step, it finds
//! nothing. So the initial states are tested here, and the counterexample is a path without steps.

use quorate_search::engine::{Ending, Finding, Path};
use quorate_system::system::{PropertyKind, is_wrong_start};

use super::inquiry::Inquiry;

/// Gives each step property that holds so far a finding, if an initial state violates it.
pub(super) fn judge(inquiry: &mut Inquiry<'_>) {
    let searched = inquiry.system;
    let step_properties = inquiry.proved().filter(|ix| searched.properties()[ix].kind == PropertyKind::AlwaysStep);

    for property_ix in step_properties.iter() {
        // A path must belong to the system of the search that decides its property.
        let system = inquiry.decisions.deciding(property_ix).system.as_deref().unwrap_or(searched);
        let wrong = system.initial().into_iter().find(|state| is_wrong_start(system, state, property_ix));

        if let Some(state) = wrong {
            let path = Path { states: vec![state], steps: Vec::new(), ending: Ending::Found };
            inquiry.decisions.findings_mut()[property_ix] = Some(Finding { depth: 0, path: Some(path) });
        }
    }
}
