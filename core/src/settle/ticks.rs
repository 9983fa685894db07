//! Does a property also hold at the times between two ticks, which a node can see if it reads its clock?
//!
//! Suppose that a tick lasts 10 seconds, and that a bug needs a clock that shows 13. The first search has only the
//! times 0, 10, 20, and so on, and finds nothing. The system then names shorter ticks, say 5 seconds and 1 second. Each
//! gets a further search, in that order, and the second one finds the bug.
//!
//! The first search keeps the long tick. It finds most violations, in fewer steps, and it is the unit of the check's
//! delays, pauses and skew.
//!
//! A shorter tick may be unaffordable: its search exceeds its [`Quota`], or cannot be built. The properties then hold
//! up to the last tick that was searched, and the report says so:
//!
//! - If nodes can see parts of a second, the times of each tick but the first are reported as not explored. Such a tick
//!   below a second is *optional*: it is tried only if its search promises to be small.
//! - The times of any other tick are reported as a bound that was reached.
//!
//! A model that sets its own tick gets no shorter one. If its nodes compare times, the report names that tick too.

use super::further::Further;
use super::inquiry::{Inquiry, bound};
use super::quota::Quota;
use crate::model::Environment;
use crate::system::caveats::{Caveat, Kind};
use crate::system::{ModelForm, PropertySet};

const SECOND_MS: u32 = 1000;
/// Few models can afford a tick of a millisecond. So an optional tick is searched only if the search before it predicts
/// at most this many states.
const PREDICTED_STATES_MAX: u64 = 200_000;

/// Decides the proved properties again with each shorter tick, until none is left or a tick is unaffordable.
pub(super) fn refine(inquiry: &mut Inquiry<'_>) {
    let environment = inquiry.searcher.environment();
    let quota = Quota::after(inquiry.system, inquiry.decisions.statistics());
    let finer_ticks_ms = inquiry.system.internals().log.shortcuts().finer_ticks_ms;
    let shows_fractions = finer_ticks_ms.last().is_some_and(|shortest_ms| *shortest_ms < SECOND_MS);

    for (tick_ix, tick_ms) in finer_ticks_ms.into_iter().enumerate() {
        let doubted = inquiry.proved();
        if doubted.is_empty() {
            break;
        }

        let searched_ms = inquiry.searched_environment.timing().map_or(0, |timing| timing.tick_ms);
        let is_optional = tick_ix > 0 && tick_ms < SECOND_MS;
        let predicted = predicted_states(inquiry.searched_state_count, searched_ms, tick_ms);
        let is_worth_trying = !is_optional || predicted <= PREDICTED_STATES_MAX;

        let further = match with_tick(&environment, tick_ms) {
            Some(finer) if is_worth_trying => inquiry.search(finer, doubted, Some(quota)),
            _ => None,
        };
        let limits = inquiry.searcher.question.settings.limits;
        let is_affordable = further.as_ref().is_some_and(|further| !further.has_exceeded_quota(&limits, quota));
        if let Some(further) = further {
            adopt_finer(inquiry, &further, doubted, tick_ms, is_affordable);
        }

        if !is_affordable {
            report_unsearched_times(inquiry, searched_ms, tick_ms, tick_ix > 0 && shows_fractions);
            return;
        }
    }
    name_inexact_tick(inquiry);
}

/// Records the last tick that was searched, if a proof rests on it.
fn name_inexact_tick(inquiry: &mut Inquiry<'_>) {
    let Some(exact_ms) = inquiry.system.internals().log.shortcuts().exact_tick_ms else { return };
    let Some(searched_ms) = inquiry.searched_environment.timing().map(|timing| timing.tick_ms) else { return };
    let has_proof = !inquiry.proved().union(inquiry.proved_without_assumptions).is_empty();

    if has_proof && !exact_ms.is_multiple_of(searched_ms) {
        inquiry.decisions.cuts_mut().set_resolution(searched_ms);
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
/// A finding is a real run, so it always counts. The other verdicts count only if the search was affordable. So a limit
/// that the user has set leaves a property undecided, and the quota does not.
fn adopt_finer(inquiry: &mut Inquiry<'_>, further: &Further, doubted: PropertySet, tick_ms: u32, is_affordable: bool) {
    let found = doubted.filter(|ix| further.decisions.findings()[ix].is_some());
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

/// Records that the verdicts cover only multiples of `searched_ms`, because `tick_ms` was unaffordable. No property
/// becomes undecided.
fn report_unsearched_times(inquiry: &mut Inquiry<'_>, searched_ms: u32, tick_ms: u32, is_expected: bool) {
    if is_expected {
        inquiry.decisions.cuts_mut().set_resolution(searched_ms);
        let phrase = times_between_ticks(inquiry, searched_ms);
        inquiry.caveats.push(Caveat::new(Kind::NotExplored, phrase));
    } else {
        let seconds = f64::from(tick_ms) / 1000.0;
        let phrase = format!("the clock shows only multiples of {searched_ms} ms (`timing(tick={seconds})`)");
        inquiry.cut(bound(phrase), PropertySet::EMPTY);
    }
}

/// Returns an environment with the same durations in shorter ticks. `tick_ms` must divide the present tick.
///
/// Returns `None` if time is asynchronous, or a delay or the skew would exceed 255 ticks.
pub fn with_tick(environment: &Environment, tick_ms: u32) -> Option<Environment> {
    environment.with_tick(tick_ms)
}
