//! Does a property also hold at the times between two ticks, which a node can see if it reads its clock?
//!
//! Suppose that a tick lasts 10 seconds, and that a bug needs a clock that shows 13. The first search has only the
//! times 0, 10, 20, and so on, and finds nothing. The system then names shorter ticks, say 5 seconds and 1 second. Each
//! gets a further search, in that order, and the second one finds the bug.
//!
//! The first search keeps the long tick. It finds most violations, in fewer steps, and it is the unit of the check's
//! delays, pauses and skew.
//!
//! A shorter tick may be unaffordable: its search exceeds its [`Quota`], or cannot be built. The properties are then
//! undecided, and the report says how to accept the last tick that was searched. After the first, a tick below a second
//! is *optional*: it is tried only if its search promises to be small.
//!
//! A model that sets its own tick gets no shorter one. The properties hold with that tick, as with one that the check
//! sets. If the nodes compare times, the report names it.

use quorate_cluster::model::Environment;
use quorate_system::system::caveats::{Caveat, Kind};
use quorate_system::system::{ModelForm, PropertySet, Shortcuts};

use super::further::Further;
use super::inquiry::Inquiry;
use super::quota::Quota;

const SECOND_MS: u32 = 1000;
/// Few models can afford a tick of a millisecond. So an optional tick is searched only if the search before it predicts
/// at most this many states.
const PREDICTED_STATES_MAX: u64 = 200_000;
/// Most ticks only count down, and run no code of the model. A quota counts them as calls, so a tick that is not optional
/// gets this many times the work.
const WORK_FACTOR: u64 = 8;

/// Decides the proved properties again with each shorter tick, until none is left or a tick is unaffordable.
pub(super) fn refine(inquiry: &mut Inquiry<'_>) {
    let environment = inquiry.searcher.environment();
    let quota = Quota::after(inquiry.system, inquiry.decisions.statistics());
    let Shortcuts { finer_ticks_ms, exact_tick_ms, .. } = inquiry.system.internals().log.shortcuts();

    for (tick_ix, &tick_ms) in finer_ticks_ms.iter().enumerate() {
        let doubted = inquiry.proved();
        if doubted.is_empty() {
            break;
        }

        let searched_ms = inquiry.searched_environment.timing().map_or(0, |timing| timing.tick_ms);
        let is_optional = tick_ix > 0 && tick_ms < SECOND_MS;
        if is_optional && predicted_states(inquiry.searched_state_count, searched_ms, tick_ms) > PREDICTED_STATES_MAX {
            break;
        }

        let quota = if is_optional { quota } else { quota.with_more_work(WORK_FACTOR) };
        let further = with_tick(&environment, tick_ms).and_then(|finer| inquiry.search(finer, doubted, Some(quota)));
        let Some(further) = further else { break };

        let is_affordable = !further.has_exceeded_quota(&inquiry.searcher.question.settings.limits, quota);
        adopt_finer(inquiry, &further, doubted, tick_ms, is_affordable);
        if !is_affordable {
            break;
        }
    }

    if let Some(exact_ms) = exact_tick_ms.or(finer_ticks_ms.last().copied()) {
        record_unsearched_times(inquiry, exact_ms);
    }
}

/// Records the last tick that was searched, if a proof rests on it because only `exact_ms` shows all times. Unless the
/// user has chosen a tick, the proved properties become undecided.
fn record_unsearched_times(inquiry: &mut Inquiry<'_>, exact_ms: u32) {
    let Some(searched_ms) = inquiry.searched_environment.timing().map(|timing| timing.tick_ms) else { return };
    let proved = inquiry.proved().union(inquiry.proved_without_assumptions);
    if proved.is_empty() || exact_ms.is_multiple_of(searched_ms) {
        return;
    }

    inquiry.decisions.cuts_mut().set_resolution(searched_ms);
    if inquiry.system.internals().log.shortcuts().is_tick_inferred && !inquiry.searcher.question.accepts_tick {
        let seconds = f64::from(searched_ms) / 1000.0;
        let phrase = format!(
            "the clock shows only multiples of {searched_ms} ms. The model sets no tick: to accept this one, add \
             `tick={seconds}` to `timing`"
        );
        inquiry.cut(Caveat::default_bound(phrase), proved);
    } else {
        inquiry.caveats.push(Caveat::unexplored(times_between_ticks(inquiry, searched_ms)));
    }
}

/// What a search with this tick leaves out, with the setting that changes it.
pub(super) fn times_between_ticks(inquiry: &Inquiry<'_>, tick_ms: u32) -> String {
    let is_dynamic = inquiry.system.instantiated().is_some_and(|it| it.form() == ModelForm::Dynamic);
    let setting = if is_dynamic { "timing(tick=)" } else { "tick_ms" };
    format!("times of the clock that are no multiple of {tick_ms} ms (`{setting}`)")
}

/// Estimates the states with a tick of `tick_ms`, from a search with `searched_ms`. They grow with the square of the
/// number of ticks: 1,000 states with 1 second predict 100,000 with 100 ms.
fn predicted_states(searched_state_count: u64, searched_ms: u32, tick_ms: u32) -> u64 {
    let factor = u64::from(searched_ms.div_ceil(tick_ms));
    searched_state_count.saturating_mul(factor.pow(2))
}

/// Takes verdicts of the `doubted` properties from a search with a shorter tick, and notes that tick for each finding.
///
/// A finding is a real run, so it always counts. The other verdicts count only if the search was affordable. So a report
/// names a limit only if the user has set it.
fn adopt_finer(inquiry: &mut Inquiry<'_>, further: &Further, doubted: PropertySet, tick_ms: u32, is_affordable: bool) {
    let found = inquiry.newly_found(further);
    inquiry.adopt(further, if is_affordable { doubted } else { found });
    note_tick_of_findings(inquiry, found, tick_ms);
}

/// Records that the runs of the `found` properties have a shorter tick than the question.
pub(super) fn note_tick_of_findings(inquiry: &mut Inquiry<'_>, found: PropertySet, tick_ms: u32) {
    for property_ix in found.iter() {
        let name = &inquiry.system.properties()[property_ix].name;
        let phrase = format!("ticks of {tick_ms} ms in the run for {name}");
        inquiry.caveats.push(Caveat::new(Kind::Assumes, phrase));
    }
}

/// Returns an environment with the same durations in shorter ticks. `tick_ms` must divide the present tick.
///
/// Returns `None` if time is asynchronous, or a delay or the skew would exceed 255 ticks.
pub fn with_tick(environment: &Environment, tick_ms: u32) -> Option<Environment> {
    environment.with_tick(tick_ms)
}
