//! A run that is stuck behind an assumption, although the property holds in all runs without that.
//!
//! Such an assumption only makes the search smaller, so the property holds. A declared guard is part of the model, and
//! so is an assumption under which the check expects the violation.

use super::super::build::Built;
use super::super::context::Context;
use super::super::explore::settings_of;
use super::inquiry::{Further, Quota, with_verdict};
use crate::auto::Decided;
use crate::engine::{Limits, Paths, Settings, StopWhen, Verdict, decide};
use crate::run::warning::Warning;
use crate::spec::Expected;
use crate::system::{CaveatKind, PropertySet, ShowsIn};
use crate::trace::blocked_at_end;

/// Withdraws such violations, and returns the note that says so.
pub(super) fn lift(context: &Context<'_>, built: &mut Built<'_>, decided: &mut Decided) -> Option<Warning> {
    let assumptions = built.system.shortcuts().plain_assumptions;
    if assumptions.is_empty() {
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
    if stuck.is_empty() {
        return None;
    }

    let settings = settings_of(context, built);
    let mut environment = context.check.instance.environment.clone();
    environment.assume.retain(|name| !assumptions.contains(&name.as_str()));
    let unassumed = Settings { stop_when: StopWhen::AllFound(stuck), paths: Paths::None, ..settings.clone() };
    let quota = Quota::after(&*built.system, decisions.statistics());
    let proved = proved(&Further::search(context, environment, &unassumed, Some(quota))?).intersection(liftable);
    if proved.intersection(stuck).is_empty() {
        return None;
    }

    // The first search may have stopped at what is now no violation. It has no more states than the one above.
    built.system = context.entry.build_reduced(&context.check.instance, context.check.reductions).ok()?;
    let time = settings.limits.time.map(|time| time.saturating_sub(context.started.elapsed()));
    let settings = Settings { stop_when: StopWhen::Never, limits: Limits { time, ..settings.limits }, ..settings };
    let mut decisions = decide(&*built.system, &settings, context.progress);
    let lifted = proved.iter().filter(|ix| decisions.findings_mut()[*ix].take().is_some());
    let properties = lifted.map(|ix| built.system.properties()[ix].name.clone()).collect();
    *decided = decisions.into();
    Some(Warning::CutRuns { assumptions: assumptions.into_iter().map(str::to_owned).collect(), properties })
}

/// The properties that hold in a search which has discarded no run.
fn proved(Further { system, decisions, .. }: &Further) -> PropertySet {
    let searches = decisions.searches();
    let is_whole = system.omissions(true).raised.iter().all(|caveat| caveat.kind() != CaveatKind::BoundReached)
        && !system.shortcuts().has_stopped_time
        && searches.iter().all(|search| !search.has_presumed_answer);
    let holding = with_verdict(&**system, decisions, |verdict| verdict == Verdict::Holds);
    holding.filter(|ix| is_whole && searches.iter().all(|search| !search.starved.contains(ix)))
}
