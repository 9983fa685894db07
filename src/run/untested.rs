//! What a finished check has not tested: properties, deviations and assumptions.
//!
//! A deviation that breaks nothing does not prove the safeguard unnecessary, because the instance may never reach the
//! affected code. So the protocol is searched again without the deviation. If the two searches are identical, the
//! verdicts did not test it. The second search ends at the first level whose size differs.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};

use super::checked::{CheckConclusion, CheckOutcome, CheckResult, is_proved};
use super::confirm::vacuity::may_be_the_claim;
use super::judge::Failure;
use super::search::{Hardware, Policy, RunOptions, search_with};
use crate::auto::Searches;
use crate::cluster::{Entry, HANDLERS_BEHAVE, Instance};
use crate::engine::{
    Ended, Frontier, Limits, Method, Paths, Progress, Settings, Statistics, StopReason, StopWhen, Verdict, visit,
};
use crate::project::Workspace;
use crate::project::recipes::Recipes;
use crate::settle::answer;
use crate::spec::{CheckRequest, Expected};
use crate::system::caveats::{Caveat, Kind, Subject};

/// The calls of handlers are compared in the first levels, up to this many states, because all must be kept in memory.
const COMPARED_STATES: u64 = 1 << 20;

impl CheckResult {
    /// Why a property that holds is not tested, if it is not.
    pub(crate) fn not_tested(&self, property_ix: usize) -> Option<String> {
        let outcome = self.outcome().filter(|outcome| outcome.verdict(property_ix) == Verdict::Holds)?;
        if let Some(options) = self.options_for(property_ix) {
            return Some(format!("it needs {options}"));
        }
        self.caveats().iter().find_map(|caveat| match &caveat.subject {
            Subject::Vacuous { property, reason } => {
                (*property == outcome.properties[property_ix].name).then(|| reason.to_string())
            }
            _ if caveat.kind == Kind::NeverActed => Some("the deviation never acted".to_owned()),
            _ => None,
        })
    }

    /// Whether the protocol claims something here, and none of it is tested.
    pub(crate) fn tests_nothing(&self) -> bool {
        let cards = self.outcome().into_iter().flat_map(|outcome| &outcome.properties).enumerate();
        let mut claims = cards.filter(|(_, card)| !card.kind.is_witness() && card.name != HANDLERS_BEHAVE).peekable();
        claims.peek().is_some() && claims.all(|(ix, _)| self.not_tested(ix).is_some())
    }

    /// The properties that its search or its reductions cannot decide, and that it passes without. A check with a
    /// violation has its answer, and ignores the other properties.
    pub(crate) fn undecidable(&self) -> Vec<usize> {
        let Some(outcome) = self.outcome() else { return Vec::new() };
        let all = || 0..outcome.properties.len();
        let expects_violation = outcome.expected.iter().any(|it| matches!(it, Expected::Violated { .. }));
        if expects_violation || all().any(|ix| outcome.verdict(ix) == Verdict::Violated) {
            return Vec::new();
        }
        let is_ignored = |ix: &usize| outcome.expected[*ix] == Expected::Anything;
        all().filter(is_ignored).filter(|ix| outcome.verdict(*ix) == Verdict::Undecided(StopReason::Reduced)).collect()
    }

    /// Warns if a model passes that has no property, unless the user has `named` the built-in one.
    pub(super) fn warn_without_property(&mut self, entry: &dyn Entry, named: &[String]) {
        let Self { check, conclusion: CheckConclusion::Searched(outcome) } = self else { return };
        let is_named = !named.is_empty() || !check.named_in_expect.is_empty();
        if !is_named && entry.properties().is_empty() && is_proved(&outcome.properties, &outcome.decisions) {
            outcome.caveats.push(Caveat::about(Kind::NoProperty, Subject::Check));
        }
    }

    /// Warns of each deviation whose declared property holds, unless something else is violated. The same mistake in
    /// the protocol itself would pass in this instance.
    pub(super) fn warn_of_unbroken(&mut self, entry: &dyn Entry) {
        let Self { check, conclusion: CheckConclusion::Searched(outcome) } = self else { return };
        if !is_proved(&outcome.properties, &outcome.decisions) {
            return;
        }
        for card in entry.deviations().iter().filter(|card| check.instance.deviations.iter().any(|it| it == card.name))
        {
            let declared = outcome.properties.iter().position(|it| Some(it.name.as_str()) == card.breaks);
            if let Some(ix) = declared.filter(|ix| outcome.verdict(*ix) == Verdict::Holds) {
                let property = outcome.properties[ix].name.clone();
                let subject = Subject::Unbroken { deviation: card.name.to_owned(), property };
                outcome.caveats.push(Caveat::about(Kind::NotBroken, subject));
            }
        }
    }

    /// Gives each of those warnings the command that reveals its deviation, if a spec has another instance for it.
    pub(crate) fn name_revealing_instances(&mut self, workspace: Workspace<'_>) {
        let Self { check, conclusion: CheckConclusion::Searched(outcome) } = self else { return };
        let Some(entry) = workspace.entry(&check.instance.protocol) else { return };
        for caveat in &mut outcome.caveats {
            if let Subject::Unbroken { deviation, .. } = &caveat.subject
                && let Some(card) = entry.deviations().iter().find(|card| card.name == deviation)
            {
                let recipes = Recipes::as_far_as_readable(workspace, entry);
                // A variant may have made the deviation harmless in the instance of the original.
                let is_refuted = recipes.checks(card).iter().any(|known| known.instance == check.instance);
                caveat.support.command = recipes.command(card).filter(|_| !is_refuted);
            }
        }
    }

    /// Warns that deviations which break nothing may not have acted, because there was no time to find out.
    pub(super) fn doubt_deviations(&mut self) {
        let Self { check, conclusion: CheckConclusion::Searched(outcome) } = self else { return };
        let deviations = check.instance.deviations.clone();
        let is_said = outcome.caveats.iter().any(|caveat| keys_to_excuse(caveat) == deviations);
        if !deviations.is_empty() && !is_said && is_proved(&outcome.properties, &outcome.decisions) {
            outcome.caveats.push(Caveat::about(Kind::MayNotAct, Subject::Deviations(deviations)));
        }
    }

    /// Compares the warnings with `not_tested` of the check, in both directions. `has_repeated` is whether deviations and
    /// assumptions without effect were sought.
    pub(crate) fn compare_with_not_tested(&mut self, has_repeated: bool) {
        let Self { check, conclusion: CheckConclusion::Searched(outcome) } = self else { return };
        let is_tested = |name: &&String| {
            let is_certain = match outcome.properties.iter().position(|card| card.name == **name) {
                // The other searches do not notice every property that has nothing to judge.
                Some(ix) if outcome.verdict(ix) == Verdict::Holds => {
                    outcome.decisions.deciding(ix).method == Method::Full
                }
                Some(ix) => outcome.verdict(ix) == Verdict::Violated,
                None => {
                    let Instance { deviations, environment, .. } = &check.instance;
                    let is_of_instance = deviations.contains(name) || environment.assume.contains(name);
                    is_of_instance && has_repeated && outcome.decisions.has_seen_all()
                }
            };
            is_certain && outcome.caveats.iter().all(|caveat| !keys_to_excuse(caveat).contains(name))
        };
        let tested: Vec<String> = check.not_tested.keys().filter(is_tested).cloned().collect();
        for caveat in &mut outcome.caveats {
            let reasons: Option<Vec<&str>> =
                keys_to_excuse(caveat).iter().map(|name| check.not_tested.get(name).map(String::as_str)).collect();
            if let Some(reasons) = reasons.filter(|reasons| !reasons.is_empty()) {
                caveat.excuse = Some(reasons.join("; "));
            }
        }
        outcome.caveats.extend(tested.into_iter().map(|name| Caveat::about(Kind::Tested, Subject::NotTestedKey(name))));
    }

    /// Makes a check without a spec undecided if it has not tested what the user asked for: its deviations, a property
    /// that was selected by name, or any property.
    pub(crate) fn require_tests(&mut self, are_selected: bool) {
        let caveats = self.caveats().to_vec();
        let tests_nothing = self.tests_nothing();
        let (CheckConclusion::Searched(outcome), false) = (&mut self.conclusion, self.check.undecided_allowed) else {
            return;
        };
        let failure = |caveat: Caveat| match caveat.unexcused_subject()?.clone() {
            Subject::Deviations(deviations) if caveat.kind == Kind::NeverActed => {
                Some(Failure::NeverActed { deviations })
            }
            Subject::Vacuous { property, reason } => {
                let property_ix = outcome.properties.iter().position(|card| card.name == property)?;
                let is_empty = tests_nothing && !may_be_the_claim(reason, outcome.properties[property_ix].kind);
                (are_selected || is_empty).then_some(Failure::Undecided { property_ix, cut: StopReason::Refused })
            }
            Subject::Off { property, .. } if are_selected || tests_nothing => {
                let property_ix = outcome.properties.iter().position(|card| card.name == property)?;
                let is_claim = !outcome.properties[property_ix].kind.is_witness();
                is_claim.then_some(Failure::Undecided { property_ix, cut: StopReason::Refused })
            }
            _ => None,
        };
        let failures: Vec<Failure> = caveats.into_iter().filter_map(failure).collect();
        outcome.failures.extend(failures);
    }
}

/// The keys that `not_tested` needs to excuse a caveat. Empty if it cannot, or if it has done so already.
fn keys_to_excuse(caveat: &Caveat) -> &[String] {
    caveat.unexcused_subject().map_or(&[], Subject::not_tested_keys)
}

/// Searches a finished check again, without parts of its instance.
pub(super) struct Repetition<'a> {
    pub(crate) entry: &'a dyn Entry,
    pub(crate) threads: usize,
    /// The limits of each search.
    pub(crate) limits: Limits,
    pub(crate) hardware: Hardware<'a>,
    pub(crate) progress: &'a dyn Progress,
}

impl Repetition<'_> {
    /// Adds a warning if the deviations of a check never acted, and one for each assumption that removed nothing.
    pub(crate) fn warn_of_unused(&self, checked: &mut CheckResult) {
        let CheckResult { check, conclusion: CheckConclusion::Searched(outcome) } = checked else { return };
        let mut warnings = Vec::new();
        let deviations = check.instance.deviations.clone();
        if !outcome.decisions.has_seen_all() || outcome.decisions.first().unsound.is_some() {
            let warning = self.of_proved_deviations(check, outcome);
            outcome.caveats.extend(warning);
            return;
        }
        if !deviations.is_empty() && outcome.fingerprint.is_some() {
            let correct = Instance { deviations: Vec::new(), ..check.instance.clone() };
            let looks_same =
                self.search(check, correct.clone(), outcome).is_some_and(|other| other.is_same_run(outcome));
            let totals = outcome.decisions.statistics().widths.iter().scan(0, |total, width| {
                *total += width;
                Some(*total)
            });
            let depth = Some(totals.take_while(|total| *total <= COMPARED_STATES).count() as u32);
            if looks_same && self.calls_agree(check, &correct, Limits { depth, ..self.limits }) {
                warnings.push(Caveat::about(Kind::NeverActed, Subject::Deviations(deviations)));
            }
        }
        let assumptions = check.instance.environment.protocol_assumptions();
        let none_acted = outcome.decisions.statistics().ruled_out.iter().all(|steps| *steps == 0);
        for assumption in &assumptions {
            // The statistics do not say which of several assumptions ruled out a step.
            if none_acted || assumptions.len() > 1 && self.is_same_without(assumption, check, outcome) {
                warnings.push(Caveat::about(Kind::UnusedAssumption, Subject::Assumption(assumption.clone())));
            }
        }
        outcome.caveats.extend(warnings);
    }

    /// Whether no handler gives another result in the `correct` instance. Equal values and counts do not show that: a
    /// deviation may send a message twice that is ignored the second time.
    fn calls_agree(&self, check: &CheckRequest, correct: &Instance, limits: Limits) -> bool {
        let settings =
            Settings { threads: self.threads, limits, paths: Paths::None, remember_all: true, ..Settings::default() };
        let calls = |instance: &Instance| {
            let system = self.entry.build_reduced(instance, check.reductions).ok()?;
            let ended = visit(&*system, &settings, self.progress).ended;
            matches!(ended, Ended::Complete | Ended::Cut(StopReason::Depth | StopReason::States))
                .then(|| system.internals().log.hashed_calls())
        };
        let Some((deviant, correct)) = calls(&check.instance).zip(calls(correct)) else { return false };
        let inputs: BTreeSet<u64> = correct.iter().map(|(input, _)| *input).collect();
        let correct: BTreeSet<(u64, u64)> = correct.into_iter().collect();
        deviant.iter().all(|call| correct.contains(call) || !inputs.contains(&call.0))
    }

    /// If another search has proved something without a violation: whether the deviations act. Most do so early,
    /// which a short full search shows. Otherwise the reduced search is compared with that of the correct protocol. A
    /// difference there is no proof, because it also calls handlers as no real run does.
    fn of_proved_deviations(&self, check: &CheckRequest, outcome: &CheckOutcome) -> Option<Caveat> {
        let deviations = Some(check.instance.deviations.clone()).filter(|names| !names.is_empty())?;
        let verdicts = || (0..outcome.properties.len()).map(|ix| (ix, outcome.verdict(ix)));
        let is_proved = |(ix, verdict): &(usize, Verdict)| {
            *verdict == Verdict::Holds && outcome.decisions.deciding(*ix).method != Method::Full
        };
        if !verdicts().any(|it| is_proved(&it)) || verdicts().any(|(_, verdict)| verdict == Verdict::Violated) {
            return None;
        }
        let correct = Instance { deviations: Vec::new(), ..check.instance.clone() };
        let settings =
            Settings { threads: self.threads, limits: self.limits, paths: Paths::None, ..Settings::default() };
        // Properties do not change which handlers run.
        let fingerprint = |instance: &Instance| {
            let system = self.entry.build_for(&[], instance, check.reductions).ok()?;
            let searches = Searches::new(self.entry, instance).by(Method::Reduced).compared();
            answer(&check.question(searches, &*system, &settings), self.progress).ok()?.decided().fingerprint()
        };
        // The reduced search may not end where only the commuting search has.
        let is_reduced =
            verdicts().filter(is_proved).any(|(ix, _)| outcome.decisions.deciding(ix).method == Method::Reduced);
        self.calls_agree(check, &correct, Limits { states: Some(COMPARED_STATES / 8), ..self.limits }).then(|| {
            match is_reduced
                && fingerprint(&check.instance).is_some_and(|deviant| fingerprint(&correct) == Some(deviant))
            {
                true => Caveat::about(Kind::NeverActed, Subject::Deviations(deviations)),
                false => Caveat::about(Kind::MayNotAct, Subject::Deviations(deviations)),
            }
        })
    }

    /// Without an assumption the graph can only grow, so it is the same if it has the same size.
    fn is_same_without(&self, assumption: &str, check: &CheckRequest, outcome: &CheckOutcome) -> bool {
        let mut instance = check.instance.clone();
        instance.environment.assume.retain(|name| name != assumption);
        let size = |outcome: &CheckOutcome| {
            let Statistics { distinct, generated, .. } = *outcome.decisions.statistics();
            (outcome.decisions.first().ended, distinct, generated)
        };
        self.search(check, instance, outcome).is_some_and(|other| size(&other) == size(outcome))
    }

    /// Searches another instance for as long as its levels have the sizes of those of `first`.
    fn search(&self, check: &CheckRequest, instance: Instance, first: &CheckOutcome) -> Option<Box<CheckOutcome>> {
        let Statistics { depth, widths, .. } = first.decisions.statistics();
        let check =
            CheckRequest { instance, limits: Limits { depth: Some(depth + 1), ..self.limits }, ..check.clone() };
        let options =
            RunOptions { threads: self.threads, paths: Paths::None, stop_when: Some(StopWhen::Never), audit: false };
        let watch = LevelWatch {
            widths,
            progress: self.progress,
            differs: AtomicBool::new(false),
            is_over: AtomicBool::new(false),
        };
        match search_with(check, self.entry, options, Policy::PLAIN, None, self.hardware, &watch).conclusion {
            CheckConclusion::Searched(outcome) => Some(outcome),
            _ => None,
        }
    }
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
