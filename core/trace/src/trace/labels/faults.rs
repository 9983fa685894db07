//! Tests which faults a violation needs, including the steps that only a label declares to be faults.

use quorate_system::system::{Action, Explain, Meaning};

use super::Labels;
use crate::trace::analysis::needs::{Need, test_needs};
use crate::trace::{Trace, Written};

/// The need for each of the `faults`, which are indices of steps of a counterexample. `system` is that of its instance.
/// `is_own_fault` recognises the faults that are ordinary steps of the system.
pub fn needs_of(
    system: &dyn Explain,
    trace: &Trace,
    faults: &[usize],
    is_own_fault: &dyn Fn(&Action) -> bool,
) -> Vec<Need> {
    test_needs(system, trace, faults, is_own_fault, faults_by_label)
}

fn faults_by_label(system: &dyn Explain, actions: &[&Action]) -> Vec<bool> {
    let labels = Labels::of_values(system);
    let is_fault = |action: &Action| labels.meaning(&action.clone().written()).is_some_and(Meaning::is_fault);
    actions.iter().copied().map(is_fault).collect()
}
