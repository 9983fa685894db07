//! Which properties hold however often a loop repeats a call?
//!
//! A client repeats a write until it is answered. While the server is down, its abandoned requests pile up, so the model
//! cuts the run after a few of them. That leaves "the write is answered" undecided. The
//! [resend search](quorate_proof::proof::resend#calls-that-time-out) does not count those requests, so its proofs need no bound.
//! It gives up if one step alone passes the bound.
//!
//! Its graph has no end if each copy changes the server, as a write that adds does. So its work is limited.

use quorate_cluster::model::{Environment, NoOpDelivery};
use quorate_proof::proof::resend::prove_retries;
use quorate_search::engine::{Decisions, Ended, Method, SearchRun, StopReason};
use quorate_system::system::{Caveat, PropertySet};

use crate::settle::further::Searcher;
use crate::settle::inquiry::Inquiry;

/// The least work that the search may do, in steps of the full search. That is about a second.
const WORK_MIN: u64 = 5_000_000;
/// It may do this much work for each state of the first search.
const WORK_PER_STATE: u64 = 1_000;

/// Leaves those of the `wanted` properties to the resend search that it proves without a bound, and returns them.
pub(super) fn prove(inquiry: &mut Inquiry<'_>, wanted: PropertySet) -> PropertySet {
    let searcher = inquiry.searcher;
    let question = searcher.question;
    // A proof is about all runs from the initial state.
    let is_about_all_runs = question.start.is_none() && question.scenario.is_none();
    if !is_about_all_runs || inquiry.system.internals().views.bare_with_calls().is_none() {
        return PropertySet::EMPTY;
    }

    let environment = Environment { no_op: NoOpDelivery::Consume, ..searcher.environment() };
    let Some(system) = searcher.build(&environment) else { return PropertySet::EMPTY };
    let work_max = WORK_MIN.max(inquiry.searched_state_count * WORK_PER_STATE);
    let proof = prove_retries(&*system, wanted, question.settings.fairness, &mut within(searcher, work_max));

    // A handler may name a bound without cutting its step.
    let has_other_bound = system.report_internals().notes.omissions(true).iter().any(Caveat::is_raised_bound);
    if has_other_bound || proof.cleared.is_empty() {
        return PropertySet::EMPTY;
    }

    let search = SearchRun::new(Method::Resend, Ended::Complete, proof.cleared, proof.statistics);
    let decisions = Decisions::new(search, vec![None; system.properties().len()]);
    inquiry.decisions.adopt(&decisions, proof.cleared, &system);
    inquiry.decisions.cuts_mut().exempt(proof.cleared);

    // The graph of a proof has every step, also those that only runs beyond the bound take.
    let oversights = [system.internals().log.unused(), system.report_internals().survey.oversights(false)].concat();
    inquiry.further_oversights = Some(oversights.into_iter().map(Caveat::from).collect());
    proof.cleared
}

/// Returns what takes the reports of work, and ends the search after `work_max` or at a limit of the question.
fn within(searcher: &Searcher<'_>, work_max: u64) -> impl FnMut(u64) -> Result<(), StopReason> {
    let has_room = searcher.within(0);
    let mut work_left = work_max;

    move |work| {
        searcher.report_work(work);
        work_left = work_left.checked_sub(work).ok_or(StopReason::States)?;
        if has_room(0) { Ok(()) } else { Err(StopReason::Stopped) }
    }
}
