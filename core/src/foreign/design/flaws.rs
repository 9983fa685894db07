//! Which mistakes in a design would make its verdicts wrong? The mistakes of a symmetry have their own module.

use rustc_hash::{FxHashMap, FxHashSet};

use super::declaration::{DesignModel, Fair};
use super::machine::Machine;
use super::stage::Stage;
use crate::foreign::presenter::text_of;
use crate::running::quietly;
use crate::store::long_hash_of;
use crate::system::Level;

/// The steps of so many states near the start are computed twice.
const REPEATED_STATES_MAX: usize = 64;

/// Tests that the first states have the same successors each time. A search relies on that when it computes a state again.
///
/// # Errors
/// With a state that has not.
pub(super) fn require_determinism<M: DesignModel>(machine: &Machine<M>) -> Result<(), String> {
    let successors = |stage: &Stage<M::State>| {
        let outcomes = quietly(|| machine.outcomes(stage, |_| ()));
        Vec::from_iter(outcomes.into_iter().filter_map(|outcome| outcome.next))
    };
    let hashes = |stages: &[Stage<M::State>]| FxHashSet::from_iter(stages.iter().map(long_hash_of));

    let mut stages = Vec::from_iter(machine.initial.iter().take(REPEATED_STATES_MAX).cloned().map(Stage::At));
    let mut done_count = 0;
    while let Some(stage) = stages.get(done_count) {
        let first = successors(stage);
        if hashes(&first) != hashes(&successors(stage)) {
            return Err(format!(
                "`actions` or `next_state` gives two results for one state: they may depend only on their arguments\n  \
                 state: {}",
                text_of(stage.state())
            ));
        }

        for next in first {
            if stages.len() < REPEATED_STATES_MAX && !stages.contains(&next) {
                stages.push(next);
            }
        }
        done_count += 1;
    }
    Ok(())
}

/// Tests what the function of the fairness has returned for the actions of a search.
///
/// # Errors
/// If it has panicked, or has given one class two levels. Those would count as two classes, which is more fairness than
/// either level gives.
pub(super) fn require_consistent_fairness<'a>(classes: impl Iterator<Item = &'a Fair>) -> Result<(), String> {
    let mut levels = FxHashMap::default();
    let mut mistakes = Vec::new();

    for Fair { level, class, failure } in classes {
        if let Some(failure) = failure {
            mistakes.push(format!("the function given to `fair` {failure}"));
        } else if *level >= Level::Weak && *levels.entry(class).or_insert(level) != level {
            mistakes.push(format!("the class {class} is both weakly and strongly fair: give it one level"));
        }
    }

    // Threads find the classes in any order.
    mistakes.into_iter().min().map_or(Ok(()), Err)
}
