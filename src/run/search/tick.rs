//! What if a model computes a duration that its tick does not divide?
//!
//! A model may infer its tick from the durations in its source. Suppose that these give 1,000 ms, and that a handler
//! later computes a timeout of 1,500 ms. The search ends there with a *refusal*, which names 500 ms as the tick that it
//! needs. The check then starts again with that tick, and the same delays and pauses.

use std::path::{Path, PathBuf};

use quorate_core::engine::Checkpoints;

use super::setup::Search;
use crate::run::result::CheckConclusion;
use crate::spec::CheckRequest;

/// Returns the same check with a shorter tick and the time that is left, and its checkpoints. Returns `None` unless the
/// check has ended at a refusal that needs such a tick.
pub(super) fn with_needed_tick(
    search: &Search<'_>,
    ended: &CheckConclusion,
) -> Option<(CheckRequest, Option<Checkpoints>)> {
    let CheckConclusion::Unsupported(unsupported) = ended else { return None };
    let needed_ms = unsupported.refusal.needed_tick_ms()?;

    let mut check = search.check.with_instance(search.check.instance.with_needed_tick(needed_ms)?);
    check.limits.time = search.time_left();

    Some((check, search.checkpoints.clone().map(|coarser| checkpoints_for_tick(coarser, needed_ms))))
}

/// The checkpoints of the check with a shorter tick. That is another instance, so it has its own folder beside the
/// `coarser` one. A later run gets here by the same refusal, and resumes from that folder if it has a checkpoint.
fn checkpoints_for_tick(coarser: Checkpoints, tick_ms: u32) -> Checkpoints {
    let folder = folder_for_tick(&coarser.folder, tick_ms);
    let resume = folder_for_tick(coarser.resume.as_ref().unwrap_or(&coarser.folder), tick_ms);

    Checkpoints { folder, resume: Checkpoints::is_kept(&resume).then_some(resume), ..coarser }
}

/// Turns `raft.checkpoint` into `raft.tick-500.checkpoint`.
fn folder_for_tick(coarser: &Path, tick_ms: u32) -> PathBuf {
    coarser.with_extension(format!("tick-{tick_ms}.checkpoint"))
}
