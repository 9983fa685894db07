//! Corrects a tick that a model has inferred from its source, by the durations that it computes.

use super::context::Context;
use crate::run::checked::CheckConclusion;
use crate::settle::with_tick;
use crate::spec::CheckRequest;

/// The same check with a shorter tick, if it has ended at a duration that its tick does not divide.
///
/// A check with checkpoints keeps its tick, because a later run must find them under the same instance.
pub(super) fn with_needed_tick(context: &Context<'_>, ended: &CheckConclusion) -> Option<CheckRequest> {
    let CheckConclusion::Unsupported(unsupported) = ended else { return None };
    let mut check = context.checkpoints.is_none().then(|| context.check.clone())?;
    let tick_ms = check.instance.environment.timing()?.tick_ms;
    let needed_ms = unsupported.refusal.needed_tick_ms().filter(|ms| *ms < tick_ms && tick_ms.is_multiple_of(*ms))?;
    check.instance.environment = with_tick(&check.instance.environment, needed_ms)?;
    check.limits.time = check.limits.time.map(|time| time.saturating_sub(context.started.elapsed()));
    Some(check)
}
