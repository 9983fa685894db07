//! Is a check the same without its deviations, or without one of its assumptions?
//!
//! A deviation that breaks nothing does not prove the safeguard unnecessary, because the instance may never reach the
//! affected code. So the protocol is searched again without the deviation. If the two searches are identical, the
//! verdicts did not test it. The second search ends at the first level whose size differs.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};

use quorate_core::cluster::Entry;
use quorate_core::engine::{Ended, Frontier, Method, Progress, Statistics, StopReason, Verdict};
use quorate_core::system::caveats::{Caveat, Kind, Subject};

use super::untested::doubt_deviations;
use crate::run::result::{CheckConclusion, CheckOutcome, CheckResult};
use crate::run::search::{Hardware, Search, Tuning};
use crate::run::trial::{Purpose, RunLimits, Trial};
use crate::spec::{CheckRequest, Resolved};

/// Adds a warning if the deviations of a check never acted, and one for each assumption that removed nothing.
pub(in crate::run) fn warn_of_unused(search: &Search<'_>, checked: &mut CheckResult) {
    let CheckResult { check, conclusion: CheckConclusion::Searched(outcome) } = checked else { return };
    let run = RunLimits::within(search);
    let repetition = Repetition { check, outcome, entry: search.entry, run, hardware: search.hardware };

    let mut warnings = Vec::new();
    if outcome.decisions.has_seen_all() && outcome.decisions.first().unsound.is_none() {
        warnings.extend(repetition.of_searched_deviations());
        warnings.extend(repetition.of_assumptions());
    } else {
        warnings.extend(repetition.of_proved_deviations());
    }
    outcome.caveats.extend(warnings);

    // A repetition that was stopped finds nothing.
    if run.is_cut() {
        doubt_deviations(check, outcome);
    }
}

/// A finished check, which is searched again without parts of its instance.
struct Repetition<'a> {
    check: &'a CheckRequest,
    outcome: &'a CheckOutcome,
    entry: &'a dyn Entry,
    run: RunLimits<'a>,
    hardware: Hardware<'a>,
}

impl Repetition<'_> {
    /// After a complete search without a violation: the warning that the deviations never acted.
    fn of_searched_deviations(&self) -> Option<Caveat> {
        if self.check.instance.deviations.is_empty() || self.outcome.fingerprint.is_none() {
            return None;
        }

        let correct = self.correct_instance();
        let looks_same = self.search(&correct).is_some_and(|other| other.is_same_run(self.outcome));
        (looks_same && self.calls_agree(&correct, Purpose::CallsOfSearch, Some(self.compared_depth())))
            .then(|| self.about_deviations(Kind::NeverActed))
    }

    /// If another search has proved something without a violation: whether the deviations act. Most do so early, which a
    /// short full search shows. Otherwise the reduced search is compared with that of the correct protocol. A difference
    /// there is no proof, because it also calls handlers as no real run does.
    fn of_proved_deviations(&self) -> Option<Caveat> {
        let Self { check, outcome, .. } = *self;
        let holding = (0..outcome.properties.len()).filter(|ix| outcome.verdict(*ix) == Verdict::Holds);
        let methods = Vec::from_iter(holding.map(|ix| outcome.decisions.deciding(ix).method));

        let is_proved = methods.iter().any(|method| *method != Method::Full) && outcome.violated().next().is_none();
        if check.instance.deviations.is_empty() || !is_proved {
            return None;
        }

        let correct = self.correct_instance();
        if !self.calls_agree(&correct, Purpose::CallsOfProof, check.limits.depth) {
            return None;
        }

        // The reduced search may not end where only the commuting search has.
        let is_same = methods.contains(&Method::Reduced)
            && self.fingerprint(&check.instance).is_some_and(|deviant| self.fingerprint(&correct) == Some(deviant));
        Some(self.about_deviations(if is_same { Kind::NeverActed } else { Kind::MayNotAct }))
    }

    /// After a complete search: a warning for each assumption that has removed nothing.
    fn of_assumptions(&self) -> Vec<Caveat> {
        let mut assumptions = self.check.instance.environment.assume.clone();
        let has_any_acted = self.outcome.decisions.statistics().ruled_out.iter().any(|steps| *steps > 0);

        // The statistics do not say which of several assumptions ruled out a step.
        let has_several = assumptions.len() > 1;
        assumptions.retain(|name| !has_any_acted || has_several && self.is_same_without(name));
        assumptions.into_iter().map(|name| Caveat::about(Kind::UnusedAssumption, Subject::Assumption(name))).collect()
    }

    fn about_deviations(&self, kind: Kind) -> Caveat {
        Caveat::about(kind, Subject::Deviations(self.check.instance.deviations.clone()))
    }

    fn correct_instance(&self) -> Resolved {
        self.edited(self.check.instance.edit(self.entry, |request| request.deviations.clear()))
    }

    /// An edited instance with the tick that the check has needed, so that the counts of the two can be compared.
    fn edited(&self, instance: Resolved) -> Resolved {
        let tick_ms = self.check.instance.environment.timing().map(|timing| timing.tick_ms);
        tick_ms.and_then(|tick_ms| instance.with_needed_tick(tick_ms)).unwrap_or(instance)
    }

    /// The levels whose calls can be compared, because all fit into memory.
    fn compared_depth(&self) -> u32 {
        let mut left = Purpose::CallsOfSearch.states(self.entry);
        let mut depth = 0;
        for width in &self.outcome.decisions.statistics().widths {
            let Some(rest) = left.checked_sub(*width) else { break };
            left = rest;
            depth += 1;
        }
        depth
    }

    /// Whether no handler gives another result in the `correct` instance. Equal values and counts do not show that: a
    /// deviation may send a message twice that is ignored the second time.
    fn calls_agree(&self, correct: &Resolved, purpose: Purpose, depth: Option<u32>) -> bool {
        let Some(deviant) = self.calls(&self.check.instance, purpose, depth) else { return false };
        let Some(correct) = self.calls(correct, purpose, depth) else { return false };

        let inputs: BTreeSet<u64> = correct.iter().map(|(input, _)| *input).collect();
        deviant.iter().all(|call| correct.contains(call) || !inputs.contains(&call.0))
    }

    /// The hashes of the input and the result of each call in the first states of an instance.
    fn calls(&self, instance: &Resolved, purpose: Purpose, depth: Option<u32>) -> Option<BTreeSet<(u64, u64)>> {
        let trial = self.trial(purpose, instance, self.run).depth_max(depth).remembering_calls(true);
        let (system, visited) = trial.visit().ok()?;

        matches!(visited.ended, Ended::Complete | Ended::Cut(StopReason::Depth | StopReason::States))
            .then(|| system.internals().log.hashed_calls().into_iter().collect())
    }

    /// The fingerprint that the reduced search computes. Properties do not change which handlers run, so it has none.
    fn fingerprint(&self, instance: &Resolved) -> Option<u64> {
        let trial = self.trial(Purpose::Repetition, instance, self.run).about([]);
        let (_, answer) = trial.by(Method::Reduced).tuned(Tuning::Compared).answer().ok()?;
        answer.decided().fingerprint()
    }

    /// Without an assumption the graph can only grow, so it is the same if it has the same size.
    fn is_same_without(&self, assumption: &str) -> bool {
        let freer = self.check.instance.edit_environment(self.entry, |it| it.assume.retain(|name| name != assumption));
        self.search(&self.edited(freer)).is_some_and(|other| size_of_graph(&other) == size_of_graph(self.outcome))
    }

    /// Searches another instance for as long as its levels have the sizes of those of the check.
    fn search(&self, instance: &Resolved) -> Option<Box<CheckOutcome>> {
        let Statistics { depth, widths, .. } = self.outcome.decisions.statistics();
        let watch = LevelWatch {
            widths,
            progress: self.run.progress,
            differs: AtomicBool::new(false),
            is_over: AtomicBool::new(false),
        };

        let trial = self.trial(Purpose::Repetition, instance, RunLimits { progress: &watch, ..self.run });
        match trial.depth_max(Some(depth + 1)).on(self.hardware).decide().checked.conclusion {
            CheckConclusion::Searched(outcome) => Some(outcome),
            _ => None,
        }
    }

    fn trial<'t>(&'t self, purpose: Purpose, instance: &Resolved, run: RunLimits<'t>) -> Trial<'t> {
        Trial::new(purpose, &self.check.with_instance(instance.clone()), self.entry, run)
    }
}

/// How a search has ended, and its states and steps.
fn size_of_graph(outcome: &CheckOutcome) -> (Ended, u64, u64) {
    let Statistics { distinct, generated, .. } = *outcome.decisions.statistics();
    (outcome.decisions.first().ended, distinct, generated)
}

/// Interrupts a search once a level has another size than expected.
struct LevelWatch<'a> {
    widths: &'a [u64],
    progress: &'a dyn Progress,
    differs: AtomicBool,
    /// Whether the last expected level was reached. The analyses that follow have levels of their own.
    is_over: AtomicBool,
}

impl Progress for LevelWatch<'_> {
    fn tick(&self, statistics: &Statistics, queued: u64) {
        let depth = statistics.depth as usize;
        if !self.is_over.load(Ordering::Relaxed) {
            self.differs.fetch_or(statistics.widths.get(depth) != self.widths.get(depth), Ordering::Relaxed);
            self.is_over.store(depth + 1 >= self.widths.len(), Ordering::Relaxed);
        }
        self.progress.tick(statistics, queued);
    }

    fn frontier(&self, frontier: Frontier) {
        self.progress.frontier(frontier);
    }

    fn interrupted(&self) -> bool {
        self.differs.load(Ordering::Relaxed) || self.progress.interrupted()
    }
}
