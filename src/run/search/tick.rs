//! Corrects a tick that a model has inferred from its source, by the durations that it computes.

use std::path::Path;

use super::context::Context;
use crate::engine::Checkpoints;
use crate::run::checked::CheckConclusion;
use crate::settle::with_tick;
use crate::spec::CheckRequest;

/// The same check with a shorter tick, if it has ended at a duration that its tick does not divide.
pub(super) fn with_needed_tick(
    context: &Context<'_>,
    ended: &CheckConclusion,
) -> Option<(CheckRequest, Option<Checkpoints>)> {
    let CheckConclusion::Unsupported(unsupported) = ended else { return None };
    let mut check = context.check.clone();
    let tick_ms = check.instance.environment.timing()?.tick_ms;
    let needed_ms = unsupported.refusal.needed_tick_ms().filter(|ms| *ms < tick_ms && tick_ms.is_multiple_of(*ms))?;
    check.instance.environment = with_tick(&check.instance.environment, needed_ms)?;
    check.limits.time = check.limits.time.map(|time| time.saturating_sub(context.started.elapsed()));
    Some((check, context.checkpoints.clone().map(|coarser| beside(coarser, needed_ms))))
}

/// The shorter tick is another instance, so it has its own folder. A later run comes to it by the same refusal.
fn beside(coarser: Checkpoints, tick_ms: u32) -> Checkpoints {
    let own = |folder: &Path| folder.with_extension(format!("tick-{tick_ms}.checkpoint"));
    let resume = own(coarser.resume.as_ref().unwrap_or(&coarser.folder));
    Checkpoints { folder: own(&coarser.folder), resume: Checkpoints::is_kept(&resume).then_some(resume), ..coarser }
}
