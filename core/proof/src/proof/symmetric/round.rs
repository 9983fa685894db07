//! How does the full search run on a quotient, within the shares of a reduction?
//!
//! The full search cannot pause for other searches. So it runs on a thread of its own, which stops whenever it reports its
//! progress, and waits for a reply. Meanwhile the thread of the reduction pays for that work, which may take until its next
//! share, and verifies the new calls of the model. Only one of the two threads runs at a time, so the counts are the same
//! on every machine.
//!
//! The full search confirms its symmetry when it ends. The verification on the way only ends a wrong guess early, and
//! names the exchange to drop.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};

use parking_lot::Mutex;
use quorate_search::engine::{Decisions, Paths, Progress, Settings, Statistics, StopReason, StopWhen, decide};
use quorate_system::cancel::Region;
use quorate_system::running::PanicHandling;
use quorate_system::system::{Caveat, Explain, Preserved, PruningGuess, SymmetryVerifier};

use super::guesses::{Guesses, pruning_outcome};
use crate::proof::{Ledger, Stage};

/// The work of a step and the choice of its representative, in steps of the plain system.
const STEP_WORK: u64 = 3;
/// After so many steps, a round tests whether pruning is worth its slower steps.
const TRIAL_STEPS: u64 = 1 << 15;
/// It is if it changes something once in so many steps.
const STEPS_PER_CHANGE_MAX: u64 = 16;

/// Why a round has no verdicts.
pub(super) enum RoundEnd {
    /// No property is open any more.
    Done,
    Limit(StopReason),
    /// The rules have discarded runs that concern every property.
    DiscardedRuns,
    /// A call of the model differs from its image under this exchange.
    Refuted([usize; 2]),
    /// Something else differs from one of its images, such as the result of a condition.
    Unconfirmed,
    /// The calls between these nodes cannot be pruned.
    NeedsNames([usize; 2]),
    /// Pruning merges too few states.
    LittlePruned,
}

impl From<StopReason> for RoundEnd {
    fn from(reason: StopReason) -> Self {
        Self::Limit(reason)
    }
}

/// Searches the quotient of these guesses until its end or its first violation.
///
/// # Errors
/// Unless the search has confirmed them.
pub(super) fn search(
    ledger: &mut Ledger<'_>,
    quotient: &dyn Explain,
    guesses: &Guesses,
) -> Result<Decisions, RoundEnd> {
    let settings = Settings {
        threads: 1,
        stop_when: StopWhen::Violated,
        paths: Paths::All,
        fairness: ledger.fairness(),
        ..Settings::default()
    };
    let verifier = quotient.internals().verifiers.symmetry_verifier(Preserved::Steps).expect("it is a cluster");
    let mut round = Round {
        ledger,
        quotient,
        pairs: &guesses.pairs,
        verifier,
        generated: 0,
        code_work: 0,
        is_on_trial: guesses.pruning.is_some(),
    };

    let decisions = std::thread::scope(|scope| {
        let (report_sender, reports) = channel();
        let (replies, reply_receiver) = channel();
        let pauses = Pauses { reports: report_sender, replies: Mutex::new(reply_receiver), is_over: false.into() };

        let region = Region::current();
        let handling = PanicHandling::current();
        let settings = &settings;
        #[allow(clippy::disallowed_methods, reason = "the check settles the verdicts of its reductions")]
        let searching = scope.spawn(move || {
            handling.adopt();
            region.enter(|| decide(quotient, settings, &pauses))
        });

        let followed = round.follow(reports, &replies);
        // After an error the search still waits for a reply, and this interrupts it.
        drop(replies);
        let decisions = searching.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        followed.map(|()| decisions)
    })?;

    // A limit on time or a signal may have cut the search, and the supervisor then says so.
    round.pay(&Report::of(decisions.statistics(), 0))?;
    let is_unsound = decisions.searches().iter().any(|search| search.unsound.is_some());
    // Testing the pruned reads calls the model, and the search has not confirmed the symmetry of those calls.
    if is_unsound || guesses.pruning.is_some() {
        round.verify()?;
    }
    if is_unsound {
        return Err(RoundEnd::Unconfirmed);
    }
    if decisions.searches().iter().any(|search| search.has_presumed_answer || search.may_starve) {
        return Err(RoundEnd::DiscardedRuns);
    }
    Ok(decisions)
}

/// Whether a further search must decide all properties again: a timeout may have been free, an assumption has stopped
/// time, or a run has reached a bound that quorate has chosen.
pub(super) fn has_discarded_runs(quotient: &dyn Explain) -> bool {
    let shortcuts = quotient.internals().log.shortcuts();
    let may_starve = shortcuts.has_looping_wait && shortcuts.has_barred_timeout;
    let has_default_bound = quotient.report_internals().notes.omissions(false).iter().any(Caveat::is_default_bound);

    shortcuts.has_presumed_answer || may_starve || shortcuts.has_stopped_time || has_default_bound
}

/// The counts of the search so far.
struct Report {
    distinct: u64,
    generated: u64,
    queued: u64,
    bytes: u64,
}

impl Report {
    fn of(statistics: &Statistics, queued: u64) -> Self {
        Self { distinct: statistics.distinct, generated: statistics.generated, queued, bytes: statistics.peak_bytes }
    }
}

/// Stops the search at each of its reports until there is a reply. A closed channel interrupts it.
struct Pauses {
    reports: Sender<Report>,
    replies: Mutex<Receiver<()>>,
    is_over: AtomicBool,
}

impl Progress for Pauses {
    fn tick(&self, statistics: &Statistics, queued: u64) {
        if self.reports.send(Report::of(statistics, queued)).is_err() || self.replies.lock().recv().is_err() {
            self.is_over.store(true, Ordering::Relaxed);
        }
    }

    fn interrupted(&self) -> bool {
        self.is_over.load(Ordering::Relaxed)
    }
}

/// A round, as the thread of the reduction sees it.
struct Round<'r, 'a> {
    ledger: &'r mut Ledger<'a>,
    quotient: &'r dyn Explain,
    pairs: &'r [[usize; 2]],
    verifier: Box<dyn SymmetryVerifier + 'r>,
    /// The steps of the last report.
    generated: u64,
    /// The work of the model's code that is paid for.
    code_work: u64,
    /// Whether it prunes, and has yet to test what that gains.
    is_on_trial: bool,
}

impl Round<'_, '_> {
    /// Answers the reports of the search until that ends, or the round must.
    fn follow(&mut self, reports: Receiver<Report>, replies: &Sender<()>) -> Result<(), RoundEnd> {
        for report in reports {
            self.verify()?;
            if !self.quotient.internals().confirmation.confirm_so_far(&|| true) {
                return Err(RoundEnd::Unconfirmed);
            }
            if has_discarded_runs(self.quotient) {
                return Err(RoundEnd::DiscardedRuns);
            }

            self.end_trial(report.generated)?;
            self.pay(&report)?;
            // If the search has panicked, the caller learns that from its thread.
            let _ = replies.send(());
        }
        Ok(())
    }

    /// Ends the round if pruning has changed little in its first steps.
    fn end_trial(&mut self, step_count: u64) -> Result<(), RoundEnd> {
        if !self.is_on_trial || step_count < TRIAL_STEPS {
            return Ok(());
        }
        self.is_on_trial = false;

        let is_worth_it = pruning_outcome(self.quotient).change_count >= step_count / STEPS_PER_CHANGE_MAX;
        if is_worth_it { Ok(()) } else { Err(RoundEnd::LittlePruned) }
    }

    /// Verifies the steps and the calls that the search has made since the last time.
    fn verify(&mut self) -> Result<(), RoundEnd> {
        if let Some(PruningGuess::Unnamed(link) | PruningGuess::FewOrphans(link)) =
            pruning_outcome(self.quotient).refuted
        {
            return Err(RoundEnd::NeedsNames(link));
        }
        if self.pairs.is_empty() {
            return Ok(());
        }

        match self.ledger.verify(&mut *self.verifier, self.pairs)? {
            Some(pair) => Err(RoundEnd::Refuted(pair)),
            None => Ok(()),
        }
    }

    /// Reports the work since the last report, which may wait for the next share.
    fn pay(&mut self, report: &Report) -> Result<(), RoundEnd> {
        let meter = self.quotient.internals().work;
        // The search for missed messages counts from 0 again.
        let steps = report.generated.saturating_sub(std::mem::replace(&mut self.generated, report.generated));
        let calls = meter.code_work().saturating_sub(std::mem::replace(&mut self.code_work, meter.code_work()));

        let statistics = self.ledger.statistics();
        statistics.distinct = report.distinct;
        statistics.generated = report.generated;
        self.ledger.note_bytes(report.bytes as usize);
        self.ledger.note_represented(report.distinct.saturating_mul(permutation_count(self.pairs)));
        self.ledger.enter(Stage::Searching);
        self.ledger.report(steps * STEP_WORK * meter.step_work() + calls, report.queued)?;

        if self.ledger.open().is_empty() { Err(RoundEnd::Done) } else { Ok(()) }
    }
}

/// How many images a state has at most. `[0, 1], [1, 2], [4, 5]` permute three nodes and two, in 6 × 2 ways.
fn permutation_count(pairs: &[[usize; 2]]) -> u64 {
    let groups = pairs.chunk_by(|one, next| one[1] == next[0]);
    groups.map(|exchanges| (2..=exchanges.len() as u64 + 1).product::<u64>()).product()
}
