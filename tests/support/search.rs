//! Searches of one system, without a check around them.

#![allow(clippy::disallowed_methods, reason = "the test asks for this search")]

use quorate_core::auto::Searches;
use quorate_core::engine::{Checkpoints, Decisions, Progress, Resources, Settings};
use quorate_core::settle::{Question, answer};
use quorate_core::simulate::{self, Simulation, WalkPlan, WalkSettings};
use quorate_core::system::Explain;

/// The verdicts of the full search, and of the further searches that recover the runs that it discards.
pub fn explore(system: &dyn Explain, settings: &Settings, progress: &dyn Progress) -> Decisions {
    explore_with(system, settings, progress, None, Resources::default()).expect("only checkpoints and disks fail")
}

/// Like [`explore`], with checkpoints, a disk or other processes.
///
/// # Errors
/// If the checkpoint or the disk cannot be used.
pub fn explore_with(
    system: &dyn Explain,
    settings: &Settings,
    progress: &dyn Progress,
    checkpoints: Option<&Checkpoints>,
    resources: Resources<'_>,
) -> Result<Decisions, String> {
    decisions_of(&Question::of_system(system, settings).with(checkpoints, resources), progress)
}

/// Like [`explore`], by any of the searches.
///
/// # Errors
/// If the search does not apply to the system.
pub fn explore_by(
    searches: Searches<'_>,
    system: &dyn Explain,
    settings: &Settings,
    progress: &dyn Progress,
) -> Result<Decisions, String> {
    decisions_of(&Question::new(searches, system, settings), progress)
}

fn decisions_of(question: &Question<'_>, progress: &dyn Progress) -> Result<Decisions, String> {
    Ok(answer(question, progress).map_err(|error| error.to_string())?.decided().decisions().clone())
}

/// Takes random walks.
pub fn simulate(system: &dyn Explain, settings: &WalkSettings, progress: &dyn simulate::Progress) -> Simulation {
    WalkPlan::new(settings).take(system, progress)
}
