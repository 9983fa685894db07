//! What has a search shown when its last level is done?
//!
//! Suppose that a complete search under symmetry has found a violation of one invariant, and nothing for a second
//! invariant and a deadlock property. Then:
//!
//! 1. The system *confirms* that it has merged only equivalent states. If it cannot, nothing holds, and only a finding
//!    that its own path proves remains.
//! 2. The violation gets its path.
//! 3. The *analysis* decides what needs all states: deadlocks, liveness, and whether time can stand still.
//! 4. Each path is replayed without merging states.
//!
//! The result says which properties the search *answers* for. Such a property holds if the search is complete and has
//! no finding for it. So if a limit ends step 3, the search answers for both invariants, and not for the deadlock
//! property.
//!
//! A system that keeps ignored messages in flight lacks the runs in which they are gone. It then offers a
//! [`SecondSearch`]. A property is *suspected* if such a run may violate it, and the second search answers for it.

use std::sync::Arc;
use std::time::Instant;

use quorate_system::system::{Explain, Fairness, PropertySet, SecondSearch, ShowsIn};

use super::super::confirm::{Doubt, Unconfirmed, confirm, evaluate_everywhere, keep_confirmed};
use super::super::decisions::{Decisions, SearchRun};
use super::super::distributed::fetching;
use super::super::exploration::{Effort, Ended, Finding, Limits, Path, Paths, StopReason};
use super::super::level::Level;
use super::super::liveness::{self, Graph, Watch};
use super::super::method::Method;
use super::super::progress::Phase;
use super::super::retrace::{Target, with_step};
use super::idle_limit::IdleLimit;
use super::paths::paths_to;
use super::{OVERTIME, Search};

/// The results of the analysis that follows a complete search.
#[derive(Default)]
struct Analysis {
    /// The properties that found nothing and that this search does not prove. `second` decides them, unless a limit ends
    /// the analysis first.
    pending: PropertySet,
    /// The properties that it has left out, because another search has proved them.
    skipped: PropertySet,
    /// The liveness properties that it has proved so far.
    proved: PropertySet,
    /// Where time stands still, if it does.
    standstill: Option<String>,
    /// The search for the suspected properties, if there were any.
    second: Option<SearchRun>,
    /// The properties whose goal a run can miss forever, while the spent budget keeps a timer from firing.
    starved: PropertySet,
}

impl Analysis {
    /// Records that a liveness property holds, so that a limit in the analysis of the others does not cost its proof.
    fn prove(&mut self, property: PropertySet) {
        self.proved = self.proved.union(property);
        self.pending = self.pending.without(property);
    }
}

impl<'a> Search<'a> {
    /// Runs the search to its end, saves it if it may be resumed, and builds its result.
    pub(super) fn conclude(mut self) -> Decisions {
        let ended = self.run();
        self.statistics.elapsed_us = self.elapsed_us();

        match ended {
            // States were merged that differ, so neither a checkpoint nor the graph is of any use.
            Ended::Cut(StopReason::Refused) => return self.finish(ended),
            Ended::Cut(_) => {
                // The memory may be full, and a checkpoint needs room for a copy of the tables.
                self.space.drop_set();
                self.save_checkpoint();
            }
            // Write a checkpoint first, because liveness checking can take long.
            Ended::Complete if !self.that_show_in(ShowsIn::Graph).is_empty() => self.save_checkpoint(),
            Ended::Complete | Ended::Stopped => {}
        }

        // What follows reads only the levels, and the graph of states may need all the memory.
        self.leader = None;
        self.space.drop_set();
        if let Some(others) = self.others
            && ended == Ended::Complete
            && self.space.resources.memory.is_half_used()
        {
            others.evict();
        }

        if let Ended::Cut(reason) = ended {
            self.look_at_limit(reason);
        }
        self.finish(ended)
    }

    /// Confirms the search, and builds the result that this allows.
    fn finish(self, mut ended: Ended) -> Decisions {
        let preserved = PropertySet::of(self.found.len(), |ix| self.system.internals().merging.preserves(ix));
        let preserved = preserved.intersection(self.settings.wanted);
        self.progress.phase(if self.system.internals().confirmation.observation().is_some() {
            Phase::Twins
        } else {
            Phase::Confirming
        });

        // The confirmation covers only what was evaluated before it. Fetching the levels fails if a worker is lost.
        if ended == Ended::Complete
            && self.system.internals().merging.is_quotient()
            && let Err(halt) = fetching(|| self.evaluate_goals())
        {
            ended = Ended::Cut(self.report(halt));
        }

        match confirm(self.system, &self.limits_of_confirmation(), self.space.resources.memory, self.progress) {
            Ok(()) => self.finish_confirmed(ended, preserved),
            Err(unconfirmed) => self.finish_unconfirmed(ended, preserved, unconfirmed),
        }
    }

    /// The result of a search that may have merged different states. It counts as unsound or as cut, so no property
    /// holds.
    fn finish_unconfirmed(mut self, ended: Ended, preserved: PropertySet, unconfirmed: Unconfirmed) -> Decisions {
        let findings =
            if unconfirmed.has_sound_paths { self.confirmed_findings() } else { vec![None; self.found.len()] };
        self.statistics.elapsed_us = self.elapsed_us();

        let run = match unconfirmed.doubt {
            Doubt::Refused(sentence) => SearchRun { unsound: Some(sentence), ..self.into_run(ended, preserved) },
            Doubt::Cut(cut) => SearchRun { graph_cut: Some(cut), ..self.into_run(Ended::Cut(cut), preserved) },
        };
        Decisions::new(run, findings)
    }

    /// The result of a confirmed search. It answers for the properties that its system has `preserved`, except those
    /// that the analysis leaves out or leaves pending.
    fn finish_confirmed(mut self, ended: Ended, preserved: PropertySet) -> Decisions {
        self.progress.phase(Phase::Explaining);
        let paths = if self.progress.awaits_witnesses() { Paths::All } else { self.settings.paths };
        let mut findings = self.findings(paths);

        let mut analysis = Analysis::default();
        let mut graph_cut = None;
        if ended == Ended::Complete {
            self.show_proved_safety(preserved);
            graph_cut = self.in_time(|search| search.analyse(&mut findings, &mut analysis)).unwrap_or_else(Err).err();
        }
        let Analysis { mut pending, skipped, proved, standstill, second, starved } = analysis;
        if second.is_none() {
            // A limit may have ended the analysis just after a finding.
            pending = pending.intersection(unfound(&findings));
        }

        // A model without states, or whose time stands still, gets no verdict. After a wrong path, only the findings
        // that their own paths prove remain.
        let has_no_state = self.statistics.distinct == 0;
        let flaw = has_no_state.then(|| "there is no initial state, so nothing was checked".to_owned()).or(standstill);
        if flaw.is_some() {
            findings.fill(None);
        }
        let unsound = flaw.or_else(|| self.wrong_path(&findings, second.as_ref(), pending));
        if unsound.is_some() {
            keep_confirmed(self.system, &mut findings);
        }

        self.statistics.elapsed_us = self.elapsed_us();
        let answers = preserved.without(pending).without(skipped);
        let proved_before_cut = proved.filter(|_| graph_cut.is_some());
        let first = SearchRun { graph_cut, proved_before_cut, starved, unsound, ..self.into_run(ended, answers) };
        let mut decisions = Decisions::new(first, findings);
        if let Some(second) = second {
            decisions.add(second);
        }
        decisions
    }

    /// Reports what a complete search has proved before its analysis of deadlocks and liveness, which can take long.
    fn show_proved_safety(&self, preserved: PropertySet) {
        let safety = self.that_show_in(ShowsIn::State).union(self.that_show_in(ShowsIn::Step));
        let proved = safety.intersection(preserved).intersection(self.without_finding());
        self.progress.proved(&Vec::from_iter(proved.iter().map(|ix| self.system.properties()[ix].name.clone())));
    }

    /// Evaluates the goals in every state, so that their symmetry can be confirmed. A limit that ends this also keeps
    /// the graph from being built, so no verdict needs the rest.
    fn evaluate_goals(&self) {
        let watch = self.watch(0);
        evaluate_everywhere(self.system, &self.space.levels, self.liveness_properties(), &|| {
            watch.check_time().is_ok()
        });
    }

    /// The limits for confirming the search.
    ///
    /// A violation would be lost without the confirmation, so that then gets the whole limit on time again. Otherwise
    /// it gets the time that is left, or a short overtime after the limit or a signal.
    fn limits_of_confirmation(&self) -> Limits {
        let limits = self.settings.limits;
        let time = if self.has_violation(self.without_finding()) {
            limits.time
        } else if self.progress.interrupted() {
            Some(OVERTIME)
        } else {
            limits.time.map(|limit| limit.saturating_sub(self.started.elapsed()).max(OVERTIME.min(limit)))
        };
        Limits { time, ..limits }
    }

    /// The record of this search. It reads the system's counters last, because the conclusion calls the model too.
    fn into_run(self, ended: Ended, answers: PropertySet) -> SearchRun {
        let effort = Effort { calls: self.system.internals().usage.calls(), ..self.effort };
        let shortcuts = self.system.internals().log.shortcuts();
        SearchRun {
            subtotals: self.subtotals,
            effort,
            has_presumed_answer: shortcuts.has_presumed_answer,
            // If the budget has always sufficed, the search has had every timeout.
            may_starve: shortcuts.has_looping_wait && shortcuts.has_barred_timeout,
            ..SearchRun::new(Method::Full, ended, answers, self.statistics)
        }
    }

    /// Indexed by property: what the search has found so far. `paths` selects the findings that are retraced.
    fn findings(&self, paths: Paths) -> Vec<Option<Finding>> {
        let found = self.found.iter().zip(self.system.properties());
        let targets: Vec<Option<&Target>> =
            found.map(|(target, card)| target.as_ref().filter(|_| paths.include(card.kind))).collect();

        let paths = paths_to(self, &targets).into_iter().enumerate();
        paths.map(|(property_ix, path)| self.finding(property_ix, path)).collect()
    }

    /// The finding of a property in the levels, with the `path` to its state. If they have none, an early look at the
    /// unfinished graph may have one, which has its path already.
    fn finding(&self, property_ix: usize, path: Option<Path>) -> Option<Finding> {
        let Some(target) = &self.found[property_ix] else { return self.early[property_ix].clone() };
        let depth = target.depth as u32;

        Some(match self.system.properties()[property_ix].kind.shows_in() {
            // The recorded state is the one before the violating step.
            ShowsIn::Step => {
                Finding { depth: depth + 1, path: path.map(|path| with_step(self.system, path, property_ix)) }
            }
            ShowsIn::State | ShowsIn::Deadlock | ShowsIn::Graph => Finding { depth, path },
        })
    }

    /// The findings that their own paths prove. That takes all paths, also those that the caller does not want.
    fn confirmed_findings(&self) -> Vec<Option<Finding>> {
        let mut findings = self.findings(Paths::All);
        keep_confirmed(self.system, &mut findings);

        for (finding, card) in findings.iter_mut().zip(self.system.properties()) {
            if let Some(finding) = finding
                && !self.settings.paths.include(card.kind)
            {
                finding.path = None;
            }
        }
        findings
    }

    /// A violation as it is reported: without its path if the caller wants none.
    pub(super) fn as_reported(&self, violation: Finding) -> Finding {
        Finding { path: violation.path.filter(|_| self.settings.paths != Paths::None), ..violation }
    }

    /// Replays each path without merging states, and describes the first that behaves differently.
    ///
    /// Words have a meaning only in their own system. So the paths of the properties in `decided_there` are replayed in
    /// that of the `second` search.
    fn wrong_path(
        &self,
        findings: &[Option<Finding>],
        second: Option<&SearchRun>,
        decided_there: PropertySet,
    ) -> Option<String> {
        findings.iter().enumerate().find_map(|(property_ix, finding)| {
            let path = finding.as_ref()?.path.as_ref()?;
            let other = second.filter(|_| decided_there.contains(property_ix)).and_then(|it| it.system.as_deref());
            let system: &dyn Explain = other.unwrap_or(self.system);
            system.internals().paths.confirm_path(&path.states, &path.steps).err().map(|unsound| unsound.to_string())
        })
    }

    /// The wanted liveness properties that this system can decide.
    pub(super) fn liveness_properties(&self) -> PropertySet {
        let in_graph = self.that_show_in(ShowsIn::Graph);
        PropertySet::of(self.found.len(), |ix| in_graph.contains(ix) && self.system.internals().merging.preserves(ix))
    }

    /// The fairness that a property assumes in this search.
    pub(super) fn fairness(&self, property_ix: usize) -> Fairness {
        self.settings.fairness.over(self.system.properties()[property_ix].fairness)
    }

    /// Decides what needs all states: the remaining deadlocks, whether time can stand still, and liveness.
    ///
    /// A limit can end this anywhere. So at all times `analysis.pending` has every property that is not decided yet.
    fn analyse(&mut self, findings: &mut [Option<Finding>], analysis: &mut Analysis) -> Result<(), StopReason> {
        let system = self.system;
        let deadlocks = self.that_show_in(ShowsIn::Deadlock).intersection(unfound(findings));
        analysis.skipped = deadlocks.union(self.liveness_properties()).intersection(self.elsewhere.cleared);
        let deadlocks = deadlocks.filter(|ix| system.internals().merging.preserves(ix)).without(analysis.skipped);
        let live = self.liveness_properties().without(analysis.skipped);
        analysis.pending = self.pending_before_graph(deadlocks.union(live), findings);

        self.progress.phase(Phase::Deadlocks);
        let second = if deadlocks.union(live).is_empty() { None } else { system.second_search() };
        let second = second.as_deref();
        let mut suspected =
            self.decide_deadlocks(&self.space.levels, second, IdleLimit::Unlimited, deadlocks, findings)?;
        if let Some(second) = second {
            suspected = self.still_suspected(second, suspected);
        }
        analysis.pending = self.pending_before_graph(suspected.union(live), findings);

        if !live.is_empty() || system.internals().urgency.can_stall() {
            self.progress.phase(Phase::Liveness);
            let started = Instant::now();
            let levels = std::mem::take(&mut self.space.levels);
            let (graph, bytes) = self.build_graph(levels)?;
            let watch = self.watch(bytes);

            analysis.standstill = liveness::standstill(&graph, &watch)?;
            if analysis.standstill.is_some() {
                return Ok(());
            }

            analysis.pending = suspected.union(live);
            suspected = suspected.union(self.decide_liveness(graph, second, live, &watch, findings, analysis)?);
            self.statistics.graph_us = started.elapsed().as_micros() as u64;
        }

        analysis.pending = suspected;
        if let Some(second) = second
            && !suspected.is_empty()
        {
            self.space.levels.clear();
            analysis.second = Some(self.search_again(second, suspected, findings));
        }
        Ok(())
    }

    /// The properties that are pending until the graph is built. If time may stand still, the search may lack all later
    /// states, so not even an invariant is proved.
    fn pending_before_graph(&self, undecided: PropertySet, findings: &[Option<Finding>]) -> PropertySet {
        if self.system.internals().urgency.can_stall() { unfound(findings) } else { undecided }
    }

    /// Finds the violations of the `live` properties in the complete graph. Returns the suspected ones among the
    /// others. The rest hold.
    fn decide_liveness(
        &self,
        mut graph: Graph<'a>,
        second: Option<&dyn SecondSearch>,
        mut live: PropertySet,
        watch: &Watch<'_>,
        findings: &mut [Option<Finding>],
        analysis: &mut Analysis,
    ) -> Result<PropertySet, StopReason> {
        // A property that holds even if ignored messages need not arrive is cleared, and needs no other pass.
        if let Some(second) = second {
            for property_ix in live.intersection(unfound(findings)).iter() {
                let property = PropertySet::EMPTY.with(property_ix);
                let not_cleared;
                (graph, not_cleared) = self.not_cleared(second, graph, property, watch)?;
                if not_cleared.is_empty() {
                    live = live.without(property);
                    analysis.prove(property);
                }
            }
        }

        // This also replaces the finding of an early look, because the complete graph may have a shorter one.
        for property_ix in live.iter() {
            let finding = liveness::decide(&graph, property_ix, self.fairness(property_ix), watch)?;
            if graph.take_starved_run() {
                analysis.starved = analysis.starved.with(property_ix);
            }
            if finding.is_none() && second.is_none() {
                analysis.prove(PropertySet::EMPTY.with(property_ix));
            }
            findings[property_ix] = finding.map(|finding| self.as_reported(finding));
            analysis.pending = analysis.pending.intersection(unfound(findings));
        }

        match second {
            Some(second) => self.suspect_liveness(second, graph, live.intersection(unfound(findings)), watch),
            None => Ok(PropertySet::EMPTY),
        }
    }

    /// The graph of these levels, and its bytes, including the system's tables.
    ///
    /// # Errors
    /// At a limit. The size is checked first, so a graph that does not fit is never started.
    pub(super) fn build_graph(&mut self, levels: Vec<Arc<Level>>) -> Result<(Graph<'a>, u64), StopReason> {
        let graph_bytes = Graph::bytes_for(&levels, &self.space.packing);
        let bytes = (graph_bytes + self.system.internals().usage.table_bytes()) as u64;

        // The graph takes the place of the levels that nothing else holds. `graph_bytes` includes all levels.
        let freed: usize = levels.iter().filter(|level| Arc::strong_count(level) == 1).map(|level| level.bytes()).sum();
        let memory = self.space.resources.memory;
        if bytes > memory.limit_bytes() || !memory.has_room_for(graph_bytes - freed) {
            return Err(StopReason::Memory);
        }

        self.statistics.peak_bytes = self.statistics.peak_bytes.max(bytes);
        Ok((Graph::new(self.system, levels, &self.space.packing, &self.watch(bytes))?, bytes))
    }

    /// The limits of this search, for an analysis that already holds `bytes`. The time counts from the start of the
    /// search, and includes any overtime that it was given.
    pub(super) fn watch(&self, bytes: u64) -> Watch<'_> {
        Watch {
            progress: self.progress,
            statistics: &self.statistics,
            limits: Limits { time: self.time_limit, ..self.settings.limits },
            memory: self.space.resources.memory,
            started: self.started,
            bytes,
        }
    }
}

/// The properties without a finding. `findings` is indexed by property.
fn unfound(findings: &[Option<Finding>]) -> PropertySet {
    PropertySet::of(findings.len(), |ix| findings[ix].is_none())
}
