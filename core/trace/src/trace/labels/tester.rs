//! What does a run do to one of stateright's consistency testers?
//!
//! A tester is a history that allows each client one open call. If a client calls again, or gets an answer without a
//! call, the tester marks the history as *invalid*. It then reports no history as consistent, whatever the servers do.
//! The mark is a private field, which only the tester's `Debug` shows.

use quorate_system::system::{Difference, Value};

use crate::trace::{Part, Step};

const VALIDITY: &str = "is_valid_history";
const CALLS: [&str; 2] = ["history_by_thread", "in_flight_by_thread"];

/// The index of the step that makes a tester's history invalid.
pub fn invalidating_step(steps: &[Step]) -> Option<usize> {
    steps.iter().position(|step| {
        let mut of_history = step.changes.iter().filter(|change| change.part == Part::History);
        of_history.any(|change| change.path.ends_with(VALIDITY) && change.after == Some(Value::Bool(false)))
    })
}

/// Whether a change of the history is a tester's record of a call. The messages of the run show the same.
pub(super) fn is_call_of_tester(change: &Difference) -> bool {
    change.path.outer_fields().any(|field| CALLS.contains(&field))
}
