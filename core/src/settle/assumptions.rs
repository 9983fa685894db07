//! Is a run stuck because of the protocol, or only because an assumption blocks its next step?
//!
//! Suppose that a check assumes "at most two elections", to keep the search small. In one run both elections split the
//! vote, and the assumption blocks the third. The search reports a deadlock, although a real cluster would continue. So
//! the model is searched again without the assumption. If that search proves the property, the violation is withdrawn.
//! If it finds a violation too, or does not finish, the violation stays.
//!
//! That is right because a *plain* assumption only serves to make a search smaller. Two other kinds are part of the
//! model, and a run that is stuck behind them is a violation: an assumption that the protocol declares as a guard, and
//! any assumption for a property that the question calls *guarded*, because the check expects its violation.

use quorate_search::engine::{Decisions, Paths, Settings, StopReason, StopWhen, Verdict};
use quorate_system::system::{Caveat, Explain, PropertySet, Shortcuts};
use quorate_trace::trace::blocked_at_end;

use super::further::{Further, Searcher};
use super::inquiry::{is_about_progress, with_verdict};
use super::question::Question;
use super::quota::Quota;
use super::timeouts::with_every_free_timeout;
use crate::auto::Decided;

/// Withdraws the violations of deadlock freedom and liveness that only plain assumptions cause, and returns their
/// properties. Returns `None`, and leaves `decided` as it is, if there is none or a further search is impossible.
pub(super) fn withdraw_stuck(searcher: &Searcher<'_>, decided: &mut Decided) -> Option<PropertySet> {
    let Question { system, settings, guarded, .. } = *searcher.question;
    if system.internals().log.shortcuts().plain_assumptions.is_empty() {
        return None;
    }

    let cards = system.properties();
    let candidates = PropertySet::of(cards.len(), |ix| is_about_progress(cards[ix].kind) && !guarded.contains(ix));
    let first = decided.decisions();
    let stuck = candidates.filter(|ix| may_be_stuck_behind_assumption(system, first, ix));

    let (further, proved) = search_without_assumptions(searcher, first, stuck)?;
    let proved = proved.intersection(candidates);
    if proved.intersection(stuck).is_empty() {
        return None;
    }

    // The first search may have stopped at what is now no violation, so it is repeated to its end. It needs no quota,
    // because it has no more states than the proof above.
    let to_the_end = Settings { stop_when: StopWhen::Never, ..settings.clone() };
    let mut decisions = searcher.search_in(system, &to_the_end, None)?;

    let withdrawn = proved.filter(|ix| decisions.findings()[ix].is_some());
    for property_ix in withdrawn.iter() {
        decisions.findings_mut()[property_ix] = None;
    }

    // A limit that ends the repeated search must not cost the proofs of the two searches before it.
    let unfinished = with_verdict(system, &decisions, is_cut_by_limit);
    let proved_first = with_verdict(system, first, |verdict| matches!(verdict, Verdict::Holds | Verdict::Unreachable));
    let kept = unfinished.intersection(proved_first);
    let proved_further = unfinished.intersection(proved).without(kept);
    decisions.adopt(first, kept, &further.system);
    decisions.adopt(&further.decisions, proved_further, &further.system);

    if kept.is_empty() {
        *decided = decisions.into();
    } else {
        // Those proofs keep their caveats.
        *decided.decisions_mut() = decisions;
    }
    Some(withdrawn.union(proved_further))
}

fn is_cut_by_limit(verdict: Verdict) -> bool {
    use StopReason::{Depth, Interrupted, Memory, States, Time};
    matches!(verdict, Verdict::Undecided(States | Depth | Time | Memory | Interrupted))
}

/// Whether a property has a counterexample at whose end an assumption blocks a step. A finding without a recorded path
/// counts, because it may be such a run.
fn may_be_stuck_behind_assumption(searched: &dyn Explain, decisions: &Decisions, property_ix: usize) -> bool {
    let system = decisions.deciding(property_ix).system.as_deref().unwrap_or(searched);
    let Some(finding) = &decisions.findings()[property_ix] else { return false };

    finding.path.as_ref().is_none_or(|path| !blocked_at_end(system, path).is_empty())
}

/// Searches the model without its plain assumptions, and returns all properties that this search proves beyond doubt.
/// It stops once each `wanted` property is violated, or at a quota that grows with the size of the `first` search.
///
/// Returns `None` if nothing is wanted, there is no assumption to remove, or the search is impossible. It also returns
/// `None` if the clocks need shorter ticks, because a single search with the long tick then proves nothing.
pub(super) fn proved_without_assumptions(
    searcher: &Searcher<'_>,
    first: &Decisions,
    wanted: PropertySet,
) -> Option<PropertySet> {
    search_without_assumptions(searcher, first, wanted).map(|(_, proved)| proved)
}

/// Like [`proved_without_assumptions`], and also returns the search.
fn search_without_assumptions(
    searcher: &Searcher<'_>,
    first: &Decisions,
    wanted: PropertySet,
) -> Option<(Further, PropertySet)> {
    let Question { system, settings, .. } = *searcher.question;
    let Shortcuts { plain_assumptions, finer_ticks_ms, .. } = system.internals().log.shortcuts();
    if wanted.is_empty() || plain_assumptions.is_empty() || !finer_ticks_ms.is_empty() {
        return None;
    }

    let mut environment = searcher.environment();
    environment.assume.retain(|name| !plain_assumptions.contains(&name.as_str()));
    let environment = with_every_free_timeout(system, environment);
    let settings = Settings { stop_when: StopWhen::AllFound(wanted), paths: Paths::None, ..settings.clone() };
    let quota = Quota::after(system, first.statistics());
    let further = searcher.search(environment, &settings, Some(quota))?;

    let proved = proved_beyond_doubt(searcher, &further);
    if !proved.intersection(wanted).is_empty() {
        searcher.keep_raised(&further);
    }
    Some((further, proved))
}

/// The properties that hold in a further search, and that none of its discarded runs can violate. No later step settles
/// that search, so a property is left out if a timeout may have been free, or a bound cuts a run before its goal.
fn proved_beyond_doubt(searcher: &Searcher<'_>, further: &Further) -> PropertySet {
    let system = &*further.system;
    let searches = further.decisions.searches();
    let has_cuts = system.internals().log.shortcuts().has_stopped_time
        || system.report_internals().notes.omissions(true).iter().any(Caveat::is_raised_bound);

    with_verdict(system, &further.decisions, |verdict| verdict == Verdict::Holds)
        .filter(|ix| searches.iter().all(|search| !search.has_presumed_answer && !search.starved.contains(ix)))
        .filter(|ix| !(has_cuts && searcher.is_cut(system, ix, usize::MAX)))
}
