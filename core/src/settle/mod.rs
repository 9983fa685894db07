//! Does a verdict of a search also hold for the runs that the search has discarded? [`answer`] searches and then
//! settles that, so it is the one way to a verdict.
//!
//! All searches share the rules of the cluster, and some rules discard runs. Where a further search can recover those
//! runs, it decides. What remains is recorded as a [cut](quorate_search::engine::Cuts).
//!
//! Suppose that the first search finds no violation of "one leader" and of "each request gets a reply", with ticks of 2
//! seconds. The nodes read their clocks, so a further search has ticks of 1 second, and finds two leaders. The other
//! property survives that search, but the model's time ends while a request still waits. So the answer is that the
//! first property is violated, and the second is undecided.
//!
//! The steps run in this order. `bounds` is last, because the searches before it may reach further bounds.
//!
//! | file | the runs |
//! |---|---|
//! | `seeds` | that other seeds of the model's hash maps give. They make the question an error |
//! | `declarations` | that a declaration hides, if it was only tested |
//! | `assumptions` | that an assumption blocks |
//! | `scenario` | of all kinds below, if no run of the first search fits a scenario |
//! | `initial` | without a step, in which a step property already fails |
//! | `missed` | after a given start, in which an ignored message is gone |
//! | `retries` | in which a node retries once more than the model allows |
//! | `timeouts` | in which a timeout is free that the search has charged to the budget |
//! | `ticks` | in which a clock is read between two ticks |
//! | `bounds` | beyond a bound of the model |
//! | `unbounded` | beyond the bound on the calls that a loop abandons. `bounds` asks it first |
//! | `late` | with more such calls, if quorate has chosen that bound. `bounds` asks it next |
//!
//! Then `raised` finds the caveats that only the runs of these searches have, and `failures` the runs that keep a
//! failed task forever. `subjects` repeats all of this for a property that is stated for each node of a role. Last,
//! `withheld` repeats the question with all that crashes and connections can do, or with ignored messages gone, if that
//! can matter. Both use `repeated`.

mod assumptions;
mod bounds;
mod declarations;
mod error;
mod failures;
mod further;
mod initial;
mod inquiry;
mod missed;
mod onward;
mod question;
mod quota;
mod raised;
mod repeated;
mod retries;
mod scenario;
mod seeds;
mod start;
mod ticks;
mod timeouts;
mod verdicts;

use quorate_search::engine::Progress;
use quorate_system::system::caveats::{Caveat, Kind, Subject};
use quorate_system::system::{Explain, PropertySet};

pub use self::error::AnswerError;
use self::further::Searcher;
use self::inquiry::Inquiry;
pub use self::question::Question;
use self::repeated::{subjects, withheld};
pub use self::start::Start;
pub use self::ticks::with_tick;
pub use self::verdicts::{Answer, Environments, Verdicts};

/// Decides the properties of a question.
///
/// # Errors
/// If the search does not apply, a checkpoint or the disk cannot be used, the start is no run of the system, no run
/// fits the scenario, or the model depends on the order of a hash map.
pub fn answer(question: &Question<'_>, progress: &dyn Progress) -> Result<Answer, AnswerError> {
    let settings = subjects::settings_of_first(question);
    let started = std::time::Instant::now();
    let mut answer = settle_after(question, progress, &question.under(&settings))?;

    let settle = |further: &Question<'_>| settle_after(further, progress, further).ok();
    subjects::judge(question, &settle, started, &mut answer);

    // The repeated question has the withheld steps, so the recursion ends.
    #[allow(clippy::disallowed_methods, reason = "it is the same question, with more runs")]
    let repeat = |repeated: &Question<'_>| self::answer(repeated, progress).ok();
    withheld::judge(question, &repeat, started, &mut answer);

    match answer.misfit.take() {
        Some(misfit) => Err(misfit.into()),
        None => Ok(answer),
    }
}

/// Runs the search that `first` asks for, and settles its verdicts for the subject that the question's system has. Only
/// that search can fail.
fn settle_after(question: &Question<'_>, progress: &dyn Progress, first: &Question<'_>) -> Result<Answer, AnswerError> {
    let searcher = Searcher::new(question, progress);
    let mut decided = first.search(progress)?;
    seeds::require_same_results(question, decided.decisions())?;
    declarations::judge(&searcher, &mut decided);
    let searched_at = std::time::Instant::now();

    // This step may replace the whole first search, so it precedes the inquiry.
    let proved_without_assumptions = assumptions::withdraw_stuck(&searcher, &mut decided).unwrap_or_default();

    let first_caveats = decided.caveats(question.system);
    let mut inquiry = Inquiry::new(&searcher, decided.decisions_mut(), first_caveats, proved_without_assumptions);
    let misfit = scenario::judge(&mut inquiry);
    account_for_discarded_runs(&mut inquiry);
    inquiry.decisions.first_mut().statistics.elapsed_us += searched_at.elapsed().as_micros() as u64;
    let searched_environment = inquiry.searched_environment.clone();
    let Inquiry { caveats: settled, proved_without_assumptions, further_oversights, environments, .. } = inquiry;

    decided.note_withheld(searcher.withheld.get());

    // Settling may have called further handlers of the system. It has replaced the raised bounds by those that are
    // real.
    let mut caveats = decided.caveats(question.system);
    caveats.retain(|caveat| !caveat.is_raised_bound());
    caveats.extend(settled);
    caveats.extend(stuck_run_caveat(question.system, proved_without_assumptions));

    let mut answer = Answer { decided, caveats, further_oversights, environments, misfit };
    failures::judge(&searcher, &searched_environment, &mut answer);
    Ok(answer)
}

/// Tests the verdicts against each kind of discarded run. Each step sees the verdicts that the earlier ones have left.
fn account_for_discarded_runs(inquiry: &mut Inquiry<'_>) {
    let question = inquiry.searcher.question;

    // A question that begins after given steps does not ask about the initial state.
    if question.start.is_none() {
        initial::judge(inquiry);
    }
    missed::consume(inquiry);
    retries::judge(inquiry);
    timeouts::free(inquiry);
    ticks::refine(inquiry);
    bounds::judge(inquiry);

    if question.accepts_cuts {
        inquiry.decisions.accept_cuts();
    }

    let raised = raised::confirm(inquiry);
    inquiry.caveats.extend(raised);
}

/// The caveat that some properties hold only because they were `proved` without the assumptions that block a run.
fn stuck_run_caveat(system: &dyn Explain, proved: PropertySet) -> Option<Caveat> {
    if proved.is_empty() {
        return None;
    }

    let assumptions = system.internals().log.shortcuts().plain_assumptions.into_iter().map(str::to_owned).collect();
    let properties = proved.iter().map(|ix| system.properties()[ix].name.clone()).collect();
    Some(Caveat::about(Kind::CutRuns, Subject::StuckRun { assumptions, properties }))
}
