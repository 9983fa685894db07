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

use super::build::{Built, build};
use super::context::Context;
use super::explore::settings_of;
use super::metering::code_work;
use crate::cluster::HANDLERS_BEHAVE;
use crate::engine::{Decisions, Limits, Method, Phase, Progress, Settings, Statistics, StopReason, StopWhen, Verdict};
use crate::run::interrupt::Until;
use crate::run::rank::by_importance;
use crate::running::attempt;
use crate::settle::{Answer, answer};
use crate::spec::CheckRequest;
use crate::system::{Explain, PropertyCard, PropertySet, ShowsIn};
use crate::trace::breakdown;

/// The work that a check may add. Each amount takes a fraction of a second.
struct ExtraWork {
    states: u64,
    walk_steps: u64,
}

const OF_COMPILED: ExtraWork = ExtraWork { states: 100_000, walk_steps: 50_000 };
/// The handlers of a model in a file run in another process.
const OF_FILE: ExtraWork = ExtraWork { states: 10_000, walk_steps: 1_000 };
/// The calls of the model's code, in steps of the full search.
const EXTRA_CODE_WORK: u64 = 1 << 22;
/// A counter without a bound has few states on each level, and ever longer runs.
const EXTRA_DEPTH: u32 = 100;

/// Returns the answer to report, with the system to which it belongs. It has all violations of the `first` answer.
pub(super) fn continue_briefly<'a>(context: &Context<'a>, built: Built<'a>, first: Answer) -> (Built<'a>, Answer) {
    if !should_continue(context, &*built.system, &first) {
        return (built, first);
    }
    let extra = if context.entry.file().is_some() { OF_FILE } else { OF_COMPILED };

    // After a violation the model's code may fail in any way. `attempt` catches that, so the violation is not lost.
    let further = attempt(|| search_further(context, &*built.system, &first, extra.states)).ok().flatten();
    let (built, mut best) = further.unwrap_or((built, first));

    let wanted = more_important(context, &*built.system, &best);
    if !wanted.is_empty()
        && may_walk(context.check)
        && let Ok(Some((system, walked))) = attempt(|| walk(context, &built, wanted, extra.walk_steps))
    {
        best.adopt_findings(&walked, wanted, &system);
    }
    (built, best)
}

/// Whether a check may continue, and has something to gain: the protocol has a violation, and another of its properties
/// is stopped. A check of programs never continues, since each state may start processes. Nor does one that has a scenario
/// or names another search than the full one, which the continuation uses.
fn should_continue(context: &Context<'_>, system: &dyn Explain, first: &Answer) -> bool {
    let Context { check, policy, .. } = context;
    let cards = system.properties();

    policy.continues
        && check.programs.is_none()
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
fn search_further<'a>(
    context: &Context<'a>,
    searched: &dyn Explain,
    first: &Answer,
    extra_states: u64,
) -> Option<(Built<'a>, Answer)> {
    let Statistics { distinct, depth, .. } = *first.decided().decisions().statistics();
    // The search starts again, and repeating the first one counts as work too.
    if distinct > extra_states || code_work(searched) > EXTRA_CODE_WORK {
        return None;
    }

    let built = build(context).ok()?;
    let system = &*built.system;
    let mut settings = limited_settings(context, &built, StopWhen::Never, distinct + extra_states);
    settings.limits.depth = settings.limits.depth.into_iter().chain([depth + EXTRA_DEPTH]).min();
    let progress = WithinWork { progress: context.progress, system, work_max: code_work(searched) + EXTRA_CODE_WORK };

    let question = context.check.question(built.searches.by(Method::Full), system, &settings);
    let further = answer(&question, &progress).ok()?.stopped_at_violation();

    let known = with_verdict(searched, first, Verdict::Violated);
    can_replace(system, &further, known).then_some((built, further))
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
fn more_important(context: &Context<'_>, system: &dyn Explain, known: &Answer) -> PropertySet {
    let cards = system.properties();
    let violated = with_verdict(system, known, Verdict::Violated);

    let ranked = by_importance(context.check, Some(context.entry), cards).into_iter();
    let before = ranked.take_while(|ix| !violated.contains(*ix)).fold(PropertySet::EMPTY, PropertySet::with);

    before.intersection(stopped(system, known)).filter(|ix| is_safety_of_protocol(&cards[ix]))
}

/// Whether a property is one of the protocol's own that a single state or step violates, so that a walk can refute it.
fn is_safety_of_protocol(card: &PropertyCard) -> bool {
    let shows_at_once = matches!(card.kind.shows_in(), ShowsIn::State | ShowsIn::Step);
    shows_at_once && !card.kind.is_witness() && card.name != HANDLERS_BEHAVE
}

/// Looks for violations of the `wanted` properties by random walks of `step_count` steps in all, in a new system
/// without reductions. Returns that system and its answer, or `None` if walks are impossible or the model's code fails.
fn walk(
    context: &Context<'_>,
    built: &Built<'_>,
    wanted: PropertySet,
    step_count: u64,
) -> Option<(Arc<dyn Explain>, Answer)> {
    let system: Arc<dyn Explain> = context.entry.build(&context.check.instance).ok()?.into();
    // For walks, the limit on states counts steps.
    let settings = limited_settings(context, built, StopWhen::AllFound(wanted), step_count);

    let question = context.check.question(built.searches.by(Method::Walks), &*system, &settings);
    // These walks are brief, so their findings need no announcement.
    let walked = answer(&question, &Until::new(context.progress, None)).ok()?;

    is_free_of_breakdowns(&*system, &walked).then_some((system, walked))
}

/// The settings of the check, with at most `states_max` states and half of the time that it has left.
fn limited_settings(context: &Context<'_>, built: &Built<'_>, stop_when: StopWhen, states_max: u64) -> Settings {
    let of_check = context.check.limits;
    let limits = Limits {
        states: of_check.states.into_iter().chain([states_max]).min(),
        // The other half is for explaining the violation.
        time: context.time_left().map(|time| time / 2),
        ..of_check
    };
    Settings { limits, stop_when, ..settings_of(context, built) }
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

/// Ends a search of `system`, as if at its limit on states, once its code has done more than `work_max`.
pub(super) struct WithinWork<'a> {
    pub(super) progress: &'a dyn Progress,
    pub(super) system: &'a dyn Explain,
    pub(super) work_max: u64,
}

impl Progress for WithinWork<'_> {
    fn tick(&self, statistics: &Statistics, queued: u64) {
        self.progress.tick(statistics, queued);
    }

    fn phase(&self, phase: Phase) {
        self.progress.phase(phase);
    }

    fn interrupted(&self) -> bool {
        self.progress.interrupted()
    }

    fn reached_limit(&self) -> Option<StopReason> {
        (code_work(self.system) > self.work_max).then_some(StopReason::States).or_else(|| self.progress.reached_limit())
    }
}
