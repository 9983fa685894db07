//! Why an assertion fails, and why it might pass with stateright.
//!
//! A message begins as stateright's does, because tests with `should_panic` expect those words.

use std::cell::Cell;
use std::io::Write as _;

use quorate_core::engine::{Ending, StopReason, Verdict};
use quorate_core::foreign::{Checkable, Conclusion, Doubt, ModelRun, Monitor, Route};
use quorate_core::nearest::nearest;
use quorate_core::system::Level;
use stateright::Expectation;

use crate::text::numbers::counted;

pub(super) const INCOMPLETE_REMEDY: &str = "Unlike stateright, quorate does not let an incomplete search pass. Remove the cause, or add `.allow_incomplete()`.";
const LEAVES_BOUNDARY: &str = "A run leaves `within_boundary` before the condition of `eventually` is true. Stateright \
    counts that as a violation if no other step is possible there, and otherwise ignores it.";
const MAY_BE_RENEWED: &str = "`eventually` needs a timer to fire, which a handler might set again forever. Generic code \
    hides that: call `spawn_bfs` where the type is `ActorModel<A, C, H>`, or assume that timers fire with \
    `.fairness(FairnessLevel::Strong)`.";
const ONLY_TESTED: &str = "It has no discovery if the conditions read only what is declared. That was only tested, and the \
    model is too large for a search without the declaration. To accept it, add `.allow_declared_reads()`.";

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

/// Why a verdict is undecided, if it is.
pub(super) fn caveat<S>(conclusion: &Conclusion<S>, ix: usize, monitor: &Monitor) -> Option<String> {
    let reason = match (conclusion.doubts[ix], conclusion.verdicts[ix]) {
        (Some(Doubt::Boundary), _) => return Some(LEAVES_BOUNDARY.to_owned()),
        (Some(Doubt::Renewals), _) => return Some(MAY_BE_RENEWED.to_owned()),
        (Some(Doubt::DeclaredReads), _) => return Some(ONLY_TESTED.to_owned()),
        (None, Verdict::Undecided(reason)) => reason,
        (None, _) => return None,
    };
    let option = match reason {
        StopReason::States => "target_state_count",
        StopReason::Depth => "target_max_depth",
        StopReason::Time => "timeout",
        StopReason::Stopped => "finish_when",
        other => return Some(format!("The search is incomplete: {other}.")),
    };
    let states = counted(monitor.unique_state_count() as u64, "state");
    let steps = counted(monitor.max_depth().saturating_sub(1) as u64, "step");
    Some(format!("`{option}` stopped the breadth-first search after {states}, at most {steps} from the start."))
}

pub(super) fn not_found<S>(name: &str, conclusion: &Conclusion<S>, ix: usize, monitor: &Monitor) -> String {
    let caveat = caveat(conclusion, ix, monitor);
    let but = if caveat.is_some() { ", but model checking is incomplete" } else { "" };
    let complete =
        || format!("The search is complete, with {}.", counted(monitor.unique_state_count() as u64, "state"));
    format!("Discovery for \"{name}\" not found{but}.\n{}", caveat.unwrap_or_else(complete))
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
            "only progress is assumed; with `.fairness(FairnessLevel::Weak)`, an action that stays enabled is taken"
        }
        Level::Weak => {
            "weak fairness is assumed: a timer that is set again starts over, and a choice may always take one option; \
             with `.fairness(FairnessLevel::Strong)`, an action that is enabled again and again is taken"
        }
        Level::Strong => "strong fairness is assumed",
    };
    match ending {
        Ending::Loop { .. } => vec!["stateright does not check `eventually` on runs that loop", remedy],
        _ if has_successor => vec![
            "stateright reports only states without a successor; this one has some, but no run has to take a fault, \
             a step that changes nothing, or a timer that such a step sets again",
        ],
        _ => vec!["stateright may miss this run: it checks `eventually` only on the first path to each state"],
    }
}
