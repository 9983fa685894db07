//! What else is violated, just beyond the first violation of a check?
//!
//! The shallowest violation is often that of an inner invariant, and the harm comes some steps later. Suppose that a
//! search stops after 3,000 states because "one vote per term" is violated, and leaves "one leader" undecided. Then:
//!
//! 1. The instance is small, so it is searched again, for up to 100,000 states more. That may find two leaders.
//! 2. If "one leader" is still undecided, random walks look for it, because it is the more important property.
//!
//! Neither step can lose the first violation: a result that lacks it, or in which the model's code fails, is dropped.
//! Work is counted in states and calls, so the result is the same on every machine.
//!
//! A property is *stopped* if it is undecided only because its search has stopped at another violation.
//! `HANDLERS_BEHAVE` is the built-in property that the model's code does not fail.

use std::sync::Arc;

use quorate_core::cluster::HANDLERS_BEHAVE;
use quorate_core::engine::{Decisions, Method, Statistics, StopReason, StopWhen, Verdict};
use quorate_core::settle::Answer;
use quorate_core::system::{Explain, PropertyCard, PropertySet, ShowsIn};
use quorate_core::trace::breakdown;

use crate::run::result::by_importance;
use crate::run::search::{Built, Search, code_work};
use crate::run::trial::{Purpose, RunLimits, Trial};
use crate::spec::CheckRequest;

/// A counter without a bound has few states on each level, and ever longer runs.
const EXTRA_DEPTH: u32 = 100;

/// Returns the answer to report, with the system to which it belongs. It has all violations of the `first` answer.
pub(in crate::run) fn continue_briefly(search: &Search<'_>, built: Built, first: Answer) -> (Built, Answer) {
    if !should_continue(search.check, &*built.system, &first) {
        return (built, first);
    }

    let (built, mut best) = match search_further(search, &*built.system, &first) {
        Some((system, further)) => (Built { system, ..built }, further),
        None => (built, first),
    };

    let wanted = more_important(search, &*built.system, &best);
    if !wanted.is_empty()
        && may_walk(search.check)
        && let Some((system, walked)) = walk(search, wanted)
    {
        best.adopt_findings(&walked, wanted, &system);
    }
    (built, best)
}

/// Whether a check may continue, and has something to gain: the protocol has a violation, and another of its properties
/// is stopped. A check of programs never continues, since each state may start processes. Nor does one that has a scenario
/// or names another search than the full one, which the continuation uses.
fn should_continue(check: &CheckRequest, system: &dyn Explain, first: &Answer) -> bool {
    let cards = system.properties();

    check.programs.is_none()
        && check.scenario.is_none()
        && matches!(check.method, None | Some(Method::Auto | Method::Full))
        && !with_verdict(system, first, Verdict::Violated).is_empty()
        && stopped(system, first).iter().any(|ix| cards[ix].name != HANDLERS_BEHAVE)
        && is_free_of_breakdowns(system, first)
}

/// Whether a check may use random walks. It may not if it asks for the full search, or has a setting that needs it.
fn may_walk(check: &CheckRequest) -> bool {
    check.method != Some(Method::Full) && !check.needs_full_search()
}

/// Repeats the `first` search in a new system, and passes its violations by a little work. Returns `None` if the first
/// search is too large to repeat, or the new answer cannot replace it.
fn search_further(search: &Search<'_>, searched: &dyn Explain, first: &Answer) -> Option<(Box<dyn Explain>, Answer)> {
    let Statistics { distinct, depth, .. } = *first.decided().decisions().statistics();
    let purpose = Purpose::Continuing;
    // The search starts again, and repeating the first one counts as work too.
    if distinct > purpose.states(search.entry) || code_work(searched) > purpose.work(search.entry) {
        return None;
    }

    let trial = trial_of(purpose, search).remembering_calls(search.options.audit);
    let trial = trial.beyond(distinct, code_work(searched)).depth_max(Some(depth + EXTRA_DEPTH));
    let (built, further) = trial.within_limits_of_check().answer().ok()?;
    let further = further.stopped_at_violation();

    let known = with_verdict(searched, first, Verdict::Violated);
    can_replace(&*built.system, &further, known).then_some((built.system, further))
}

/// A trial of the check. The other half of its time is for explaining the violation.
fn trial_of<'a>(purpose: Purpose, search: &Search<'a>) -> Trial<'a> {
    let run = RunLimits::within(search).with_half_of_time();
    Trial::new(purpose, search.check, search.entry, run).with_paths(search.options.paths)
}

/// Whether a `further` answer may be reported in place of one with the `known` violations. It must have them all, its
/// model's code must not fail, and no limit may have ended it that depends on the machine or the user.
fn can_replace(system: &dyn Explain, further: &Answer, known: PropertySet) -> bool {
    let has_all_known = known.without(with_verdict(system, further, Verdict::Violated)).is_empty();
    let is_reproducible = [StopReason::Time, StopReason::Memory, StopReason::Interrupted]
        .into_iter()
        .all(|reason| with_verdict(system, further, Verdict::Undecided(reason)).is_empty());

    has_all_known && is_reproducible && is_free_of_breakdowns(system, further)
}

/// The stopped safety properties that would lead the report if they were violated: those that rank before every
/// violated one.
fn more_important(search: &Search<'_>, system: &dyn Explain, known: &Answer) -> PropertySet {
    let cards = system.properties();
    let violated = with_verdict(system, known, Verdict::Violated);

    let ranked = by_importance(search.check, Some(search.entry), cards).into_iter();
    let before = ranked.take_while(|ix| !violated.contains(*ix)).fold(PropertySet::EMPTY, PropertySet::with);

    before.intersection(stopped(system, known)).filter(|ix| is_safety_of_protocol(&cards[ix]))
}

/// Whether a property is one of the protocol's own that a single state or step violates, so that a walk can refute it.
fn is_safety_of_protocol(card: &PropertyCard) -> bool {
    let shows_at_once = matches!(card.kind.shows_in(), ShowsIn::State | ShowsIn::Step);
    shows_at_once && !card.kind.is_witness() && card.name != HANDLERS_BEHAVE
}

/// Looks for violations of the `wanted` properties by random walks, in a new system without reductions. Returns that
/// system and its answer, or `None` if walks are impossible or the model's code fails.
fn walk(search: &Search<'_>, wanted: PropertySet) -> Option<(Arc<dyn Explain>, Answer)> {
    let trial = trial_of(Purpose::ContinuingByWalks, search).by(Method::Walks).unreduced().within_limits_of_check();
    let (built, walked) = trial.stopping(StopWhen::AllFound(wanted)).answer().ok()?;

    is_free_of_breakdowns(&*built.system, &walked).then(|| (built.system.into(), walked))
}

/// The properties of `system` that have this verdict in an answer.
fn with_verdict(system: &dyn Explain, answer: &Answer, verdict: Verdict) -> PropertySet {
    let cards = system.properties();
    PropertySet::of(cards.len(), |ix| answer.decided().decisions().verdict(ix, cards[ix].kind) == verdict)
}

fn stopped(system: &dyn Explain, answer: &Answer) -> PropertySet {
    with_verdict(system, answer, Verdict::Undecided(StopReason::Stopped))
}

/// Whether all violations of an answer belong to the protocol. None may come from an unsound search, a limit of the
/// tool, or a failure of the model's code.
fn is_free_of_breakdowns(system: &dyn Explain, answer: &Answer) -> bool {
    let decisions = answer.decided().decisions();

    decisions.first().unsound.is_none()
        && system.report_internals().failures.refusal().is_none()
        && !with_verdict(system, answer, Verdict::Violated).iter().any(|ix| is_breakdown(system, decisions, ix))
}

/// Whether the violation of a property is a failure of the model's code: in a handler, or in the property's own
/// condition.
fn is_breakdown(searched: &dyn Explain, decisions: &Decisions, property_ix: usize) -> bool {
    if searched.properties()[property_ix].name == HANDLERS_BEHAVE {
        return true;
    }

    // A path belongs to the system of the search that has found it.
    let system = decisions.deciding(property_ix).system.as_deref().unwrap_or(searched);
    let path = decisions.findings()[property_ix].as_ref().and_then(|finding| finding.path.as_ref());
    path.is_some_and(|path| breakdown(system, path, property_ix).is_some())
}
