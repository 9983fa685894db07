//! Does no run fit a scenario, or has the search only discarded the runs that do?
//!
//! Suppose that a scenario says "the client has given up", and that the server never answers. The client's timeout is free,
//! but the first search presumes an answer, and sees all its runs without matching the line. A further search with the whole
//! look-ahead matches it, and takes the place of the first one.
//!
//! A scenario is rejected only after all these searches have seen all their runs:
//!
//! | the runs | if one fits |
//! |---|---|
//! | with a timeout that is free after all, or with a shorter tick | that search has the result |
//! | in which a timer fires because its answer is put off forever, or that an assumption blocks | the line stays unmatched, and the hint names the setting |
//!
//! The runs of the second row are real, but no verdict on safety covers them. So their findings do not count. The line also
//! stays unmatched if a search ends at a limit, or if runs are left that no search has, such as those beyond a bound.

use quorate_cluster::model::{Budget, Environment, LookAhead};
use quorate_logs::logs::Misfit;
use quorate_search::engine::Decisions;
use quorate_system::system::caveats::{Caveat, Kind};
use quorate_system::system::{Feature, PropertySet, Shortcuts};

use super::further::Further;
use super::inquiry::Inquiry;
use super::ticks::{note_tick_of_findings, times_between_ticks, with_tick};

/// Searches the discarded runs if no run of the first search fits the scenario. Returns the line that none of them
/// matches either, if that is certain.
pub(super) fn judge(inquiry: &mut Inquiry<'_>) -> Option<Misfit> {
    Misfit::of(inquiry.decisions)?;
    let mut environment = inquiry.searcher.environment();

    let doubt = search_runs_of_verdicts(inquiry, &mut environment);
    let misfit = Misfit::of(inquiry.decisions)?;

    let doubt =
        doubt.or_else(|| unsearched_runs(inquiry, &environment)).or_else(|| fit_elsewhere(inquiry, environment));
    let Some(doubt) = doubt else { return Some(misfit) };

    inquiry.decisions.set_attempts(vec![misfit.in_doubt(&doubt)]);
    None
}

/// Searches with the whole look-ahead and with each shorter tick, for as long as no run fits. Leaves `environment` as that
/// of the last search. Returns which runs it could not search, if there are any.
fn search_runs_of_verdicts(inquiry: &mut Inquiry<'_>, environment: &mut Environment) -> Option<String> {
    let mut finer_ticks_ms = shortcuts(inquiry).finer_ticks_ms.into_iter();

    while Misfit::of(inquiry.decisions).is_some() {
        let has_presumed_answer = inquiry.decisions.first().has_presumed_answer;
        let is_near = environment.interpretation.look_ahead == LookAhead::Near;

        let (wider, runs) = if has_presumed_answer {
            let whole = is_near.then(|| with_look_ahead(environment, LookAhead::Whole));
            (whole, "a timeout whose answer is too far ahead (`--timeouts unlimited`)".to_owned())
        } else {
            let tick_ms = finer_ticks_ms.next()?;
            (with_tick(environment, tick_ms), format!("ticks of {tick_ms} ms"))
        };

        let Some(further) = wider.and_then(|wider| inquiry.searcher.search_along(wider)) else { return Some(runs) };
        environment.clone_from(&further.environment);
        replace_first_search(inquiry, further);
    }
    None
}

/// Takes all results of a further search, which has all runs of the earlier ones.
fn replace_first_search(inquiry: &mut Inquiry<'_>, further: Further) {
    let Further { environment, system, mut decisions } = further;
    decisions.first_mut().system = Some(system);
    let found = PropertySet::of(decisions.findings().len(), |ix| decisions.findings()[ix].is_some());
    *inquiry.decisions = decisions;

    if let Some(timing) = environment.timing()
        && inquiry.searcher.environment().timing() != Some(timing)
    {
        note_tick_of_findings(inquiry, found, timing.tick_ms);
    }
    inquiry.environments.push(PropertySet::ALL, environment);
}

/// The runs that the last search, in `environment`, has lacked, and that no further search can have.
fn unsearched_runs(inquiry: &Inquiry<'_>, environment: &Environment) -> Option<String> {
    let system = inquiry.decisions.first().system.as_deref()?;
    let raised = system.report_internals().notes.omissions(true).into_iter().filter(Caveat::is_raised);
    let mut cuts =
        raised.filter(|caveat| matches!(caveat.kind, Kind::BoundReached | Kind::NotExplored | Kind::FixedOrder));
    if let Some(cut) = cuts.next() {
        return Some(format!("a run that the search has cut: {}", cut.text));
    }

    let tick_ms = environment.timing()?.tick_ms;
    let exact_ms = system.internals().log.shortcuts().exact_tick_ms?;
    (!exact_ms.is_multiple_of(tick_ms)).then(|| times_between_ticks(inquiry, tick_ms))
}

/// Looks for a run that fits among those that no verdict on safety covers. Returns what it needs, unless there is none.
fn fit_elsewhere(inquiry: &Inquiry<'_>, mut environment: Environment) -> Option<String> {
    let may_fit = |environment: &Environment| {
        let further = inquiry.searcher.search_along(environment.clone());
        further.is_none_or(|further| !has_no_fit(&further.decisions))
    };

    let has_timeouts = inquiry.system.internals().views.features().contains(&Feature::AwaitedTimeouts);
    if has_timeouts && environment.timeouts.total != Budget::Unlimited {
        environment = with_look_ahead(&environment, LookAhead::Loops);
        if may_fit(&environment) {
            return Some("a timeout while its answer can still come (`--timeouts`)".to_owned());
        }
    }

    let plain = shortcuts(inquiry).plain_assumptions;
    environment.assume.retain(|name| !plain.contains(&name.as_str()));
    (!plain.is_empty() && may_fit(&environment)).then(|| format!("a step that `--assume {}` blocks", plain.join(",")))
}

/// Whether a search has seen all runs of its environment, and none fits.
fn has_no_fit(decisions: &Decisions) -> bool {
    Misfit::of(decisions).is_some() && !decisions.first().has_presumed_answer
}

fn with_look_ahead(environment: &Environment, look_ahead: LookAhead) -> Environment {
    let mut wider = environment.clone();
    wider.interpretation.look_ahead = look_ahead;
    wider
}

fn shortcuts(inquiry: &Inquiry<'_>) -> Shortcuts {
    inquiry.system.internals().log.shortcuts()
}
