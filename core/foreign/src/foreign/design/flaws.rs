//! Which mistakes in a design would make its verdicts wrong? The mistakes of a symmetry have their own module.

use std::collections::BTreeSet;
use std::sync::Arc;

use quorate_cluster::cluster::BuildError;
use quorate_cluster::debug_text::text_of;
use quorate_system::cancel;
use quorate_system::hash_maps::REPEATS_MAX;
use quorate_system::refusal::Refusal;
use quorate_system::running::quietly;
use quorate_system::system::{Level, Unsound};
use rustc_hash::FxHashMap;

use super::declaration::Fair;
use super::machine::{Machine, Outcome, Unchanged};
use crate::foreign::stage::Stage;

/// The steps of so many states near the start are computed twice.
const REPEATED_STATES_MAX: usize = 64;

/// Tests that the first states have the same successors each time. A search relies on that when it computes a state again.
///
/// # Errors
/// With a state that has not.
pub(super) fn require_determinism(machine: &Machine) -> Result<(), BuildError> {
    let mut stages = Vec::from_iter(machine.initial.iter().take(REPEATED_STATES_MAX).cloned());
    let mut done_count = 0;

    // After a signal no search follows, and this test can take long if states are large.
    while let Some(stage) = stages.get(done_count).filter(|_| !cancel::is_signalled()).cloned() {
        let first = hashes_of_successors(machine, &stage, Unchanged::Dropped);
        require_one_result(machine, &stage, Unchanged::Dropped, &first, 1)
            .map_err(|refusal| BuildError::Nondeterministic(Box::new(refusal)))?;

        if stages.len() < REPEATED_STATES_MAX {
            for_each_successor(machine, &stage, |next| {
                if stages.len() < REPEATED_STATES_MAX && !stages.contains(&next) {
                    stages.push(next);
                }
            });
        }
        done_count += 1;
    }
    Ok(())
}

/// Computes the steps of a stage `repeat_count` times again. The first time gave successors with the hashes `first`.
///
/// # Errors
/// If they differ.
pub(super) fn require_one_result(
    machine: &Machine,
    stage: &Stage,
    unchanged: Unchanged,
    first: &BTreeSet<u64>,
    repeat_count: u64,
) -> Result<(), Refusal> {
    if (0..repeat_count).all(|_| hashes_of_successors(machine, stage, unchanged) == *first) {
        return Ok(());
    }

    let action =
        varying_action(machine, stage).map(|action| format!(", and the action is {action}")).unwrap_or_default();
    Err(two_results("`actions` or `next_state`", stage, &action))
}

fn hashes_of_successors(machine: &Machine, stage: &Stage, unchanged: Unchanged) -> BTreeSet<u64> {
    let mut hashes = BTreeSet::new();
    let add = |outcome: Outcome<()>| hashes.extend(outcome.next.map(|next| next.long_hash()));
    quietly(|| machine.for_each_outcome(stage, unchanged, |_| (), add));
    hashes
}

/// The refusal of `code` that gives two results for a stage. `details` end its sentence.
pub(super) fn two_results(code: &str, stage: &Stage, details: &str) -> Refusal {
    let reason = format!(
        "{code} gives two results for one state: it may depend only on its arguments, and not on the order of a hash \
         map. The state is {}{details}",
        text_of(stage.state())
    );
    Refusal::new(reason).by_mistake()
}

/// Gives each successor to `take`. All of them together may not fit the memory.
pub(super) fn for_each_successor(machine: &Machine, stage: &Stage, mut take: impl FnMut(Arc<Stage>)) {
    let take = |outcome: Outcome<()>| outcome.next.into_iter().for_each(&mut take);
    quietly(|| machine.for_each_outcome(stage, Unchanged::Dropped, |_| (), take));
}

/// The lexicographically smallest action that does not always lead to the same stage.
fn varying_action(machine: &Machine, stage: &Stage) -> Option<String> {
    let steps = || {
        let outcomes = quietly(|| machine.outcomes(stage, |action| action.map(|action| text_of(action))));
        BTreeSet::from_iter(
            outcomes.into_iter().filter_map(|it| Some((it.about?, it.next.map(|next| next.long_hash())))),
        )
    };
    let first = steps();
    (0..REPEATS_MAX).filter_map(|_| Some(steps().symmetric_difference(&first).next()?.0.clone())).min()
}

/// Tests what the function of the fairness has returned for the actions of a search.
///
/// # Errors
/// If it has panicked, or has given one class two levels. Those would count as two classes, which is more fairness than
/// either level gives.
pub(super) fn require_consistent_fairness<'a>(classes: impl Iterator<Item = &'a Fair>) -> Result<(), Unsound> {
    let mut levels = FxHashMap::default();
    let mut mistakes = Vec::new();

    for Fair { level, class, failure } in classes {
        if let Some(failure) = failure {
            mistakes.push(Unsound::FairFailed { failure: failure.to_string() });
        } else if *level >= Level::Weak && *levels.entry(class).or_insert(level) != level {
            mistakes.push(Unsound::TwoLevels { class: class.to_string() });
        }
    }

    // Threads find the classes in any order.
    mistakes.into_iter().min_by_key(Unsound::to_string).map_or(Ok(()), Err)
}
