//! A run that is stuck behind an assumption, although the property holds in all runs without that.
//!
//! Such an assumption only makes the search smaller, so the property holds. A declared guard is part of the model, and
//! so is an assumption under which the check expects the violation.

use super::super::build::Built;
use super::super::context::Context;
use super::super::explore::settings_of;
use super::inquiry::{Further, Quota, with_verdict};
use crate::auto::Decided;
use crate::engine::{Decisions, Limits, Paths, Settings, StopWhen, Verdict, decide};
use crate::run::warning::Warning;
use crate::spec::Expected;
use crate::system::{CaveatKind, Explain, PropertySet, Shortcuts, ShowsIn, is_cut_before_goal};
use crate::trace::blocked_at_end;

/// Withdraws such violations, and returns their properties.
pub(super) fn lift(context: &Context<'_>, built: &mut Built<'_>, decided: &mut Decided) -> Option<PropertySet> {
    if built.system.shortcuts().plain_assumptions.is_empty() {
        return None;
    }
    let cards = built.system.properties();
    let liftable = PropertySet::of(cards.len(), |ix| {
        matches!(cards[ix].kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph)
            && !matches!(built.expected[ix], Expected::Violated { .. })
    });
    let decisions = decided.decisions();
    let stuck = liftable.filter(|ix| {
        let system = decisions.deciding(ix).system.as_deref().unwrap_or(&*built.system);
        let finding = decisions.findings()[ix].as_ref();
        finding.is_some_and(|it| it.path.as_ref().is_none_or(|path| !blocked_at_end(system, path).is_empty()))
    });
    let settings = settings_of(context, built);
    let proved = proved_without(context, &*built.system, decisions, &settings, stuck)?.intersection(liftable);
    if proved.intersection(stuck).is_empty() {
        return None;
    }

    // The first search may have stopped at what is now no violation. It has no more states than the one above.
    built.system = context.entry.build_reduced(&context.check.instance, context.check.reductions).ok()?;
    let time = settings.limits.time.map(|time| time.saturating_sub(context.started.elapsed()));
    let settings = Settings { stop_when: StopWhen::Never, limits: Limits { time, ..settings.limits }, ..settings };
    let mut decisions = decide(&*built.system, &settings, context.progress);
    let lifted = proved.filter(|ix| decisions.findings()[ix].is_some());
    lifted.iter().for_each(|ix| decisions.findings_mut()[ix] = None);
    *decided = decisions.into();
    Some(lifted)
}

/// The note on properties that hold because they were proved without the assumptions.
pub(super) fn note(system: &dyn Explain, lifted: PropertySet) -> Option<Warning> {
    (!lifted.is_empty()).then(|| Warning::CutRuns {
        assumptions: system.shortcuts().plain_assumptions.into_iter().map(str::to_owned).collect(),
        properties: lifted.iter().map(|ix| system.properties()[ix].name.clone()).collect(),
    })
}

/// The properties that hold without the assumptions, and that no cut leaves open there. `system` and `first` are those of
/// the check. It gives up once all `wanted` ones are violated.
pub(super) fn proved_without(
    context: &Context<'_>,
    system: &dyn Explain,
    first: &Decisions,
    settings: &Settings,
    wanted: PropertySet,
) -> Option<PropertySet> {
    let Shortcuts { plain_assumptions, finer_ticks_ms, .. } = system.shortcuts();
    if wanted.is_empty() || plain_assumptions.is_empty() || !finer_ticks_ms.is_empty() {
        return None;
    }
    let mut environment = context.check.instance.environment.clone();
    environment.assume.retain(|name| !plain_assumptions.contains(&name.as_str()));
    let settings = Settings { stop_when: StopWhen::AllFound(wanted), paths: Paths::None, ..settings.clone() };
    let quota = Quota::after(system, first.statistics());
    let Further { system, decisions, .. } = Further::search(context, environment, &settings, Some(quota))?;

    let searches = decisions.searches();
    let has_cuts = system.shortcuts().has_stopped_time
        || system.omissions(true).raised.iter().any(|caveat| caveat.kind() == CaveatKind::BoundReached);
    let is_sure = |ix: usize| {
        searches.iter().all(|search| !search.has_presumed_answer && !search.starved.contains(ix))
            && !(has_cuts && is_cut_before_goal(&*system, ix, &|_| !context.progress.interrupted()))
    };
    Some(with_verdict(&*system, &decisions, |verdict| verdict == Verdict::Holds).filter(is_sure))
}
