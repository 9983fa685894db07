//! How does the search along a scenario divide its work, and when does it end?
//!
//! It works in rounds. In each, the *main* frontier expands some more points, and then a new frontier expands fewer. The
//! main one forgets nothing, so it can show that no run of its system fits. But the first ways that it finds to a line use up what is
//! novel there, and they may all be harmless. A new frontier begins with other ways.
//!
//! An eighth of the work goes to random walks from the points that fit. They find what is far beyond the last line, and
//! the runs that miss a goal forever.

use std::sync::Arc;
use std::time::Instant;

use quorate_cluster::cluster::AnyCluster;
use quorate_cluster::model::{Environment, NoOpDelivery};
use quorate_search::engine::{
    Activity, Attempt, Decisions, Ended, Finding, Method, Path, Phase, Progress, SearchRun, Settings, Stage,
    Statistics, StopReason, StopWhen,
};
use quorate_system::cancel;
use quorate_system::memory::Meter;
use quorate_system::rng::WalkRng;
use quorate_system::system::{Explain, PropertySet, TransitionSystem, built_in_ix};

use super::frontier::{Frontier, Turns, Visit};
use super::guide::{Edge, Guide};
use super::run::{Run, about_progress, shown_at_once};
use super::source::{Scenario, ScenarioError};
use crate::logs::line::Line;
use crate::logs::misspelling::Misspelling;
use crate::logs::model::Model;
use crate::logs::unseen::Unseen;

/// The work of a search without a limit on states, in steps of the full search. It takes about ten seconds. A limit on time
/// does not replace it, because that may be the time of a whole run.
const WORK_BY_DEFAULT: u64 = 50_000_000;
/// The first violation is often that of an inner invariant, so the search continues for this much work.
const WORK_AFTER_VIOLATION: u64 = 3_000_000;
/// The work for shortening a violation.
const SHORTENING_WORK: u64 = 4_000_000;
/// A witness gets that work divided by this.
const WITNESS_DIVISOR: u64 = 20;
/// Walks get all work divided by this.
const WALKS_DIVISOR: u64 = 8;
/// The walks after all points are expanded.
const LAST_WALKS: usize = 500;
/// In round `n`, the main frontier and the new one expand `n` times as many points.
const MAIN_POINTS: u64 = 500;
const NEW_POINTS: u64 = 150;
/// A line that is not matched after so many rounds is searched for a typo.
const PATIENT_ROUNDS: u64 = 3;
/// The memory is measured, and the progress is reported, after this much work.
const REPORT_WORK: u64 = 50_000;

/// Looks for findings of the properties of `cluster` on the runs that fit a scenario. Their paths belong to a system of
/// its own, in which an ignored message is gone.
///
/// # Errors
/// If the scenario has a mistake, or there is no cluster. That no run fits is no error here, but a [`Misfit`](super::Misfit): the system may lack
/// runs.
pub fn search_along(
    scenario: &Scenario,
    cluster: Option<AnyCluster>,
    settings: &Settings,
    progress: &dyn Progress,
) -> Result<Decisions, ScenarioError> {
    let given = cluster.ok_or(ScenarioError::NoNodes)?;
    let environment = Environment { no_op: NoOpDelivery::Consume, ..given.environment().clone() };
    let model = Model::of_cluster(given.in_environment(&environment).ok_or(ScenarioError::NoNodes)?);
    let lines = scenario.lines(&model)?;

    let mut search = GuidedSearch::new(&model, &lines, settings, progress);
    let deadline = cancel::deadline(search.started, settings.limits.time);
    let reason = match cancel::within(deadline, || search.explore()) {
        // It has seen all runs that fit, and no others.
        Ok(Ok(())) => StopReason::Reduced,
        Ok(Err(reason)) => reason,
        Err(cancelled) => cancelled.into(),
    };

    let unmatched = lines.get(search.furthest).filter(|_| search.found.is_empty());
    let attempt = unmatched.map(|line| explain_unmatched(scenario, &model, line, reason)).transpose()?;

    // At the limit on time, the runs stay as short as they are by then.
    progress.phase(Phase::Explaining);
    let _ = cancel::within(deadline, || search.shorten_findings());

    let mut decisions = search.into_decisions(reason);
    decisions.add_attempts(Vec::from_iter(attempt));
    Ok(decisions)
}

/// Says why a search that has ended for this `reason` has not matched a line. That is an error if the line has a typo.
fn explain_unmatched(
    scenario: &Scenario,
    model: &Model,
    line: &Line,
    reason: StopReason,
) -> Result<Attempt, ScenarioError> {
    // The explanations compute and read many values.
    let has_time = !matches!(reason, StopReason::Time | StopReason::Interrupted);
    let cause = match has_time.then(|| Misspelling::of(model, line)).flatten() {
        Some(Misspelling { problem, is_certain: true }) => return Err(scenario.mistake(line.number, problem)),
        Some(Misspelling { problem, .. }) => Some(problem),
        None => has_time.then(|| Unseen::of(model, line)).flatten().map(|unseen| unseen.to_string()),
    };

    let place = scenario.place(line.number);
    let hint = cause.unwrap_or_else(|| "it may need another order, a fault, or larger parameters".to_owned());
    Ok(Attempt::Unmatched { place, hint })
}

/// A finding, with the run that has it.
struct Found {
    property_ix: usize,
    run: Run,
    path: Path,
}

struct GuidedSearch<'a> {
    model: &'a Model,
    lines: &'a [Line],
    guide: Guide<'a>,
    settings: &'a Settings,
    progress: &'a dyn Progress,
    started: Instant,
    memory: Meter,
    /// The properties without a finding.
    open: PropertySet,
    /// The properties that are no witnesses.
    claims: PropertySet,
    found: Vec<Found>,
    /// The most lines that a run has matched.
    furthest: usize,
    /// `distinct` adds up the visits of all frontiers.
    statistics: Statistics,
    rng: WalkRng,
    walk_work: u64,
    reported_work: u64,
    work_max: u64,
}

impl<'a> GuidedSearch<'a> {
    fn new(model: &'a Model, lines: &'a [Line], settings: &'a Settings, progress: &'a dyn Progress) -> Self {
        let cards = model.cluster.properties();
        Self {
            model,
            lines,
            guide: Guide::new(model, lines),
            settings,
            progress,
            started: Instant::now(),
            memory: Meter::start(settings.limits.memory_bytes),
            open: PropertySet::of(cards.len(), |_| true),
            claims: PropertySet::of(cards.len(), |ix| !cards[ix].kind.is_witness()),
            found: Vec::new(),
            furthest: 0,
            statistics: Statistics::default(),
            rng: WalkRng::of(0, 1),
            walk_work: 0,
            reported_work: 0,
            work_max: if settings.limits.states.is_some() { u64::MAX } else { WORK_BY_DEFAULT },
        }
    }

    /// Searches until all points are expanded.
    ///
    /// # Errors
    /// At a limit, at a typo, or if it has found enough.
    fn explore(&mut self) -> Result<(), StopReason> {
        let mut main = self.new_frontier(0, Turns::Equal);
        let mut round = 1;
        while self.advance(&mut main, round * MAIN_POINTS)? {
            let mut other = self.new_frontier(round, Turns::MostToFurthest);
            self.advance(&mut other, round * NEW_POINTS)?;

            if round == PATIENT_ROUNDS
                && let Some(line) = self.lines.get(self.furthest)
                && Misspelling::of(self.model, line).is_some_and(|misspelling| misspelling.is_certain)
            {
                return Err(StopReason::Refused);
            }
            round += 1;
        }

        // The points show no loops, and a small search has had few walks.
        let fitting = Vec::from_iter((0..main.len()).filter(|ix| self.guide.fits(&main.visit(*ix).point)));
        for _ in 0..LAST_WALKS {
            if fitting.is_empty() || about_progress(self.guide.cluster(), self.open).is_empty() {
                break;
            }
            self.check_limits(&main)?;
            let visit_ix = fitting[self.rng.below(fitting.len())];
            self.walk_from(&main, visit_ix);
        }
        Ok(())
    }

    fn new_frontier(&mut self, seed: u64, turns: Turns) -> Frontier {
        let mut frontier = Frontier::new(seed, turns);
        let point = self.guide.start();
        let shown = shown_at_once(self.guide.cluster(), None, &point.words, self.open);

        let visit = Visit { point, violated: shown.intersection(self.claims) };
        if let Some(visit_ix) = frontier.add(&mut self.guide, visit, None) {
            self.arrive(&frontier, visit_ix, shown);
        }
        frontier
    }

    /// Expands so many points. Returns `false` if none is left.
    fn advance(&mut self, frontier: &mut Frontier, point_count: u64) -> Result<bool, StopReason> {
        for _ in 0..point_count {
            let Some(visit_ix) = frontier.pop() else { return Ok(false) };
            self.check_limits(frontier)?;
            self.expand(frontier, visit_ix);
        }
        Ok(true)
    }

    fn expand(&mut self, frontier: &mut Frontier, visit_ix: usize) {
        let system = self.guide.cluster();
        let Visit { point, violated } = frontier.visit(visit_ix).clone();
        let edges = self.guide.edges(&point);

        for (edge_ix, edge) in edges.iter().enumerate() {
            let after = self.guide.after(&point, edge);
            let wanted = if self.guide.fits(&after) { self.open } else { self.open.intersection(self.claims) };
            let shown = shown_at_once(system, Some(&point.words), &after.words, wanted);

            let violated = violated.union(shown).intersection(self.claims).intersection(self.open);
            let visit = Visit { point: after, violated };
            if let Some(new_ix) = frontier.add(&mut self.guide, visit, Some((visit_ix, edge_ix, edge))) {
                self.arrive(frontier, new_ix, shown);
            }
        }

        if self.guide.fits(&point) {
            let is_at_rest = edges.iter().all(|edge| matches!(edge, Edge::Step(_, name, _) if name.kind.is_fault()));
            let may_be_stuck =
                is_at_rest && !system.findings(&point.words, about_progress(system, self.open)).is_empty();
            if may_be_stuck || self.walk_work <= self.guide.work() / WALKS_DIVISOR {
                self.walk_from(frontier, visit_ix);
            }
        }
    }

    /// Counts a new visit, at which these properties have `shown` a finding, and records the findings that count.
    fn arrive(&mut self, frontier: &Frontier, visit_ix: usize, shown: PropertySet) {
        let Visit { point, violated } = frontier.visit(visit_ix);
        self.statistics.distinct += 1;
        self.furthest = self.furthest.max(point.next);

        let has_failed = shown.contains(built_in_ix(self.guide.cluster().properties()));
        if has_failed || self.guide.fits(point) && !violated.union(shown).is_empty() {
            let run = Run::along(&mut self.guide, &frontier.edges_to(visit_ix));
            self.record_findings(&run);
        }
    }

    fn walk_from(&mut self, frontier: &Frontier, visit_ix: usize) {
        let work_before = self.guide.work();
        let mut run = Run::along(&mut self.guide, &frontier.edges_to(visit_ix));
        run.walk(&mut self.guide, &mut self.rng);
        self.record_findings(&run);
        self.walk_work += self.guide.work() - work_before;
    }

    fn record_findings(&mut self, run: &Run) {
        let system = self.guide.cluster();
        for (property_ix, path) in confirmed_findings(system, run, self.open, self.settings) {
            self.open = self.open.filter(|ix| ix != property_ix);
            self.found.push(Found { property_ix, run: run.clone(), path });
        }

        if self.stops_at_violation() {
            self.work_max = self.work_max.min(self.guide.work() + WORK_AFTER_VIOLATION);
        }
    }

    /// Whether it has a violation, and needs no more.
    fn stops_at_violation(&self) -> bool {
        self.settings.stop_when == StopWhen::Violated && !self.claims.without(self.open).is_empty()
    }

    /// Whether each property that is worth a search has a finding.
    fn has_found_all(&self) -> bool {
        let built_in_ix = built_in_ix(self.guide.cluster().properties());
        let wanted = match self.settings.stop_when {
            StopWhen::AllFound(wanted) => wanted,
            StopWhen::Violated if self.stops_at_violation() => self.claims.filter(|ix| ix != built_in_ix),
            StopWhen::Violated | StopWhen::Never => self.open,
        };
        wanted.intersection(self.open).is_empty()
    }

    /// Returns an error if the search must end. It also reports the progress.
    fn check_limits(&mut self, frontier: &Frontier) -> Result<(), StopReason> {
        let limits = self.settings.limits;
        let work = self.guide.work();
        if self.has_found_all() {
            return Err(StopReason::Stopped);
        }
        if work >= self.work_max || limits.states.is_some_and(|limit| self.statistics.distinct >= limit) {
            return Err(StopReason::States);
        }
        if work < self.reported_work + REPORT_WORK {
            return Ok(());
        }

        self.update_statistics(frontier.bytes());
        let statistics = self.statistics.clone();
        let queued = (self.lines.len() - self.furthest) as u64;
        self.progress.activity(Activity { method: Method::Scenario, stage: Stage::Searching, statistics, queued });
        self.progress.worked(work - self.reported_work);
        self.reported_work = work;

        if self.progress.interrupted() {
            Err(StopReason::Interrupted)
        } else if limits.time.is_some_and(|limit| self.started.elapsed() > limit) {
            Err(StopReason::Time)
        } else if self.memory.is_exhausted() || self.statistics.peak_bytes > self.memory.limit_bytes() {
            Err(StopReason::Memory)
        } else {
            Ok(())
        }
    }

    fn update_statistics(&mut self, frontier_bytes: usize) {
        let bytes = frontier_bytes + self.guide.cluster().internals().usage.table_bytes();
        self.statistics.peak_bytes = self.statistics.peak_bytes.max(bytes as u64);
        self.statistics.generated = self.guide.edge_count();
        self.statistics.elapsed_us = self.started.elapsed().as_micros() as u64;
    }

    fn shorten_findings(&mut self) {
        let system = self.guide.cluster();
        for Found { property_ix, run, path } in &mut self.found {
            let divisor = if self.claims.contains(*property_ix) { 1 } else { WITNESS_DIVISOR };
            let work_max = self.guide.work() + SHORTENING_WORK / divisor;
            let wanted = PropertySet::EMPTY.with(*property_ix);

            run.clone().shorten(&mut self.guide, work_max, |shorter| {
                let Some((_, found)) = confirmed_findings(system, shorter, wanted, self.settings).pop() else {
                    return false;
                };
                let is_better = found.steps.len() <= path.steps.len();
                if is_better {
                    *path = found;
                }
                is_better
            });
        }
    }

    /// The result of a search that has ended for this reason. It is never complete, so no property holds.
    fn into_decisions(mut self, reason: StopReason) -> Decisions {
        self.update_statistics(0);
        let system = self.guide.cluster();
        let has_enough = self.has_found_all() || self.stops_at_violation();
        let ended = if has_enough { Ended::Stopped } else { Ended::Cut(reason) };

        let mut findings = vec![None; system.properties().len()];
        for Found { property_ix, path, .. } in self.found {
            let is_path_wanted = self.settings.paths.include(system.properties()[property_ix].kind);
            findings[property_ix] =
                Some(Finding { depth: path.steps.len() as u32, path: is_path_wanted.then_some(path) });
        }

        let search = SearchRun {
            system: Some(Arc::<AnyCluster>::clone(&self.model.cluster)),
            has_presumed_answer: system.internals().log.shortcuts().has_presumed_answer,
            ..SearchRun::new(Method::Scenario, ended, PropertySet::of(findings.len(), |_| true), self.statistics)
        };
        Decisions::new(search, findings)
    }
}

/// The findings of a run whose paths are also runs of live nodes.
fn confirmed_findings(system: &dyn Explain, run: &Run, open: PropertySet, settings: &Settings) -> Vec<(usize, Path)> {
    let mut findings = run.findings(system, open, settings.fairness);
    findings.retain(|(_, path)| system.internals().paths.confirm_path(&path.states, &path.steps).is_ok());
    findings
}
