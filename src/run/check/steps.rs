//! Takes the steps of one check, in their order.

#![expect(clippy::disallowed_methods, reason = "this is the search that the user has asked for")]

use std::time::{Duration, Instant};

use quorate_core::cluster::{Entry, handlers_behave};
use quorate_core::engine::{Decisions, Statistics, StopReason};
use quorate_core::running::unless_refused;
use quorate_core::system::{Breakdown, PropertyCard};

use super::judge::judge;
use super::passes::Passes;
use super::survey::survey;
use crate::run::explain::analysis::analyse;
use crate::run::explain::continuing::continue_briefly;
use crate::run::explain::editions::accept_former_lock;
use crate::run::explain::restrictions::undecidable;
use crate::run::explain::shortening::{simplify, unexpected};
use crate::run::result::{CheckConclusion, CheckOutcome, CheckResult, Failure};
use crate::run::search::{Asker, ReplayedRun, Search, build, explore, repeated, replay};
use crate::spec::CheckRequest;

/// A check that continues may find many violations. So many are analysed, unless the user has selected the properties.
const ANALYSED_MAX: usize = 2;
/// A full search with this many steps has taken long enough that its violations are announced.
const LONG_SEARCH_STEPS: u64 = 1 << 22;

/// A check that is about to run.
pub(crate) struct Check<'a> {
    pub(crate) search: Search<'a>,
    pub(crate) passes: Passes,
    /// The properties that were selected by name.
    pub(crate) named: &'a [String],
    /// Receives the result so far once an unexpected violation has replayed, before that is shortened and explained.
    pub(crate) on_violation: &'a (dyn Fn(CheckResult) + Sync),
}

impl<'a> Check<'a> {
    /// A check without any pass.
    pub(crate) fn plain(search: Search<'a>) -> Self {
        Self { search, passes: Passes::default(), named: &[], on_violation: &drop }
    }

    pub(crate) fn run(&self) -> CheckResult {
        let search = &self.search;
        if let Some(undecided) = undecidable(search.check, search.entry, self.named) {
            return undecided;
        }

        let mut checked = match repeated(search, Asker::User, &|search| Ok((self.attempt(search)?, ()))) {
            (check, Ok((outcome, ()))) => CheckResult::searched(check, outcome),
            (check, Err(conclusion)) => CheckResult { check, conclusion },
        };
        self.passes.run_after_steps(search, self.named, &mut checked);
        checked
    }

    /// Takes the steps unless the run is interrupted, and catches a refusal that they raise.
    fn attempt(&self, search: &Search<'_>) -> Result<CheckOutcome, CheckConclusion> {
        if search.progress.interrupted() {
            return Err(CheckConclusion::Skipped);
        }

        let ended = unless_refused(|| self.take_steps(search));
        ended.unwrap_or_else(|refusal| Err(CheckConclusion::of_breakdown(Breakdown::Refusal(refusal))))
    }

    /// Takes each step once.
    ///
    /// # Errors
    /// If the check ends without verdicts: it is rejected, its model needs what the tool lacks, or the model's code fails.
    fn take_steps(&self, search: &Search<'_>) -> Result<CheckOutcome, CheckConclusion> {
        let built = build(search)?;
        let build_time = search.started.elapsed();

        let first = explore(search, &built)?;
        let searched_at = Instant::now();
        let first_time = Duration::from_micros(first.decided().decisions().statistics().elapsed_us);
        announce_violations(search, built.system.properties(), first.decided().decisions());

        let continues = self.passes.continues;
        let (built, answer) = if continues { continue_briefly(search, built, first) } else { (built, first) };
        let (mut outcome, deferred) = survey(search, self.passes, &built, answer);

        let mut runs = replay(search, built.system, &deferred.environments, &mut outcome)?;
        // Only now, because a refusal that `replay` finds comes with its run.
        let declared = deferred.declared.map_err(CheckConclusion::of_breakdown)?;
        self.pass_on_violations(search.check, &outcome, &runs, &deferred.audit_problems);

        simplify(search, &mut outcome, &mut runs);
        outcome.failures = judge(search.check, &outcome, &runs, &deferred.audit_problems);
        accept_former_lock(search, &mut outcome);

        let analysed_max = if continues && search.check.selected.is_empty() { ANALYSED_MAX } else { usize::MAX };
        analyse(search, &mut outcome, &runs, declared, analysed_max);

        // The first search has measured its own time, which includes the time before a checkpoint. So the total is a sum,
        // and not the time since the start. The outcome gets the part of it that it has not counted yet.
        let total = build_time + first_time + searched_at.elapsed();
        let counted = Duration::from_micros(outcome.decisions.statistics().elapsed_us);
        outcome.decisions.add_time(total.saturating_sub(counted));
        Ok(outcome)
    }

    /// Calls [`on_violation`](Self::on_violation) if a violation fails the check.
    fn pass_on_violations(&self, check: &CheckRequest, outcome: &CheckOutcome, runs: &[ReplayedRun], audit: &[String]) {
        if unexpected(outcome).is_empty() {
            return;
        }

        let failures = judge(check, outcome, runs, audit);
        if failures.iter().any(|failure| matches!(failure, Failure::Violated { .. })) {
            (self.on_violation)(CheckResult::searched(check.clone(), CheckOutcome { failures, ..outcome.clone() }));
        }
    }
}

/// Announces the violations of a long search, because surveying it takes a while too. Walks and reductions announce theirs
/// when they find them.
fn announce_violations(search: &Search<'_>, properties: &[PropertyCard], decisions: &Decisions) {
    if decisions.shared_work() == 0 && decisions.statistics().generated < LONG_SEARCH_STEPS {
        return;
    }

    for (card, finding) in properties.iter().zip(decisions.findings()) {
        if finding.is_some() && !card.kind.is_witness() {
            search.progress.found_violation(&card.name);
        }
    }
}

/// The result of an abandoned search: its statistics so far and, if known, why it did not finish.
pub(crate) fn abandoned(
    check: CheckRequest,
    entry: &dyn Entry,
    statistics: Statistics,
    cut: StopReason,
    sentence: Option<String>,
) -> CheckResult {
    let properties = check.properties(entry).into_iter().chain([handlers_behave()]).collect();
    let mut outcome = CheckOutcome::unfinished(&check, properties, statistics, cut);

    // The cause comes before the undecided properties that follow from it.
    if let Some(sentence) = sentence {
        outcome.failures.insert(0, Failure::NoReturn { cut, sentence });
    }
    CheckResult::searched(check, outcome)
}
