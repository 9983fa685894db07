//! Why an assertion fails, and why it might pass with stateright.
//!
//! A message begins as stateright's does, because tests with `should_panic` expect those words.

use std::cell::Cell;
use std::io::Write as _;

use quorate_core::nearest::nearest;
use stateright::Expectation;

use crate::engine::{Ending, StopReason, Verdict};
use crate::foreign::{Checkable, ModelRun, Monitor, Route};
use crate::system::Level;
use crate::text::numbers::counted;

pub(super) const INCOMPLETE_REMEDY: &str =
    "Stateright lets such a search pass. Raise or remove that option, or add `.allow_incomplete()`.";

/// The harness hides `eprintln!` in a test that passes, so the first warning of each test goes around it. A test may
/// check thousands of models.
pub(super) fn warn(caveat: &str) {
    thread_local!(static HAS_WARNED: Cell<bool> = const { Cell::new(false) });
    let line = format!("warning: {}: {caveat}", std::thread::current().name().unwrap_or("quorate"));
    if HAS_WARNED.replace(true) {
        eprintln!("{line}");
    } else {
        let _ = writeln!(std::io::stderr(), "{line}");
    }
}

pub(super) fn unknown_property(name: &str, known: &[&str]) -> String {
    match nearest(name, known.iter().copied()) {
        Some(nearest) => format!("The model has no property {name:?}. Did you mean {nearest:?}?"),
        None => format!("The model has no property {name:?}. It has {known:?}."),
    }
}

/// What limits the meaning of a verdict.
pub(super) fn caveat(verdict: Verdict, expectation: &Expectation, monitor: &Monitor) -> Option<String> {
    match verdict {
        Verdict::Undecided(reason) => {
            let cause = match reason {
                StopReason::States => "`target_state_count`",
                StopReason::Depth => "`target_max_depth`",
                StopReason::Time => "`timeout`",
                StopReason::Stopped => "`finish_when`",
                other => return Some(format!("The search is incomplete: {other}.")),
            };
            let states = counted(monitor.unique_state_count() as u64, "state");
            let steps = counted(monitor.max_depth().saturating_sub(1) as u64, "step");
            Some(format!("{cause} stopped the breadth-first search after {states}, at most {steps} from the start."))
        }
        Verdict::Holds if *expectation == Expectation::Eventually && monitor.has_left_boundary() => Some(
            "Runs that leave `within_boundary` are not checked for `eventually`. Stateright counts a run that ends at \
             the boundary as a violation."
                .to_owned(),
        ),
        _ => None,
    }
}

pub(super) fn not_found(name: &str, verdict: Verdict, expectation: &Expectation, monitor: &Monitor) -> String {
    let but = if matches!(verdict, Verdict::Undecided(_)) { ", but model checking is incomplete" } else { "" };
    let complete =
        || format!("The search is complete, with {}.", counted(monitor.unique_state_count() as u64, "state"));
    format!(
        "Discovery for \"{name}\" not found{but}.\n{}",
        caveat(verdict, expectation, monitor).unwrap_or_else(complete)
    )
}

/// A line for each reason why stateright may miss a discovery.
pub(super) fn differences<M: Checkable>(
    route: &Route<M>,
    monitor: &Monitor,
    run: &ModelRun<M::State>,
    expectation: &Expectation,
) -> String {
    let mut notes = Vec::new();
    if *expectation == Expectation::Eventually {
        let model = route.model();
        let has_successor = model.next_states(run.end()).iter().any(|next| model.within_boundary(next));
        notes.extend(liveness_notes(run.ending(), has_successor, route.fairness()));
    }
    if monitor.options().max_depth == Some(run.step_count() + 1) {
        notes.push("stateright counts the states at `target_max_depth`, but does not check them");
    }
    if monitor.has_collisions() {
        notes.push(
            "stateright may miss this run: it compares only hashes, and unequal states of this model can have the same \
             hash, for example if they differ in which actor has a timer",
        );
    }
    notes.iter().flat_map(|note| ["note: ", note, "\n"]).collect()
}

fn liveness_notes(ending: Ending, has_successor: bool, fairness: Level) -> Vec<&'static str> {
    let remedy = match fairness {
        Level::Nothing | Level::Progress => {
            "no fairness is assumed; with `.fairness(FairnessLevel::Weak)`, an action that stays enabled is taken"
        }
        Level::Weak => {
            "weak fairness is assumed; with `.fairness(FairnessLevel::Strong)`, an action that is enabled again and \
             again is taken"
        }
        Level::Strong => "strong fairness is assumed",
    };
    match ending {
        Ending::Loop { .. } => vec!["stateright does not check `eventually` on runs that loop", remedy],
        _ if has_successor => vec![
            "stateright reports only states without a successor; this one has some, but no run has to take a fault or \
             a step that changes nothing",
        ],
        _ => vec!["stateright may miss this run: it checks `eventually` only on the first path to each state"],
    }
}
