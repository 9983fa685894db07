//! Deadlocks and liveness that the system [delegates](crate::system::Explain::second_search) to another one.

use super::super::decisions::{Decisions, SearchRun};
use super::super::exploration::{Ended, Finding, Limits, Paths, Settings, StopReason, StopWhen};
use super::super::liveness::{self, Graph, Watch};
use super::super::progress::Phase;
use super::Search;
use super::looks::Looks;
use super::shown::shown_path;
use crate::system::{Explain, Fairness, PropertySet, SecondSearch, SecondSystems, Word};

/// After a smaller search, a [sample](SecondSearch::sample) would save little, and could make the counterexample longer.
const SAMPLED_STATES: u64 = 1 << 11;

impl<'a> Search<'a> {
    /// The deadlock properties in `suspected` that a cheaper test than a second search does not clear.
    pub(super) fn still_suspected(&self, second: &dyn SecondSearch, suspected: PropertySet) -> PropertySet {
        if suspected.is_empty() {
            return suspected;
        }
        let watch = self.watch(self.space.levels.iter().map(|level| level.bytes() as u64).sum());
        second.suspect_all();
        second.may_deadlock(suspected, &|bytes| watch.check().and(watch.room_for(bytes)).is_ok())
    }

    /// The liveness properties in `open` that a pass over the cautious system does not clear. It has every run of this
    /// one too, so most properties need no other pass.
    pub(super) fn not_cleared(
        &self,
        second: &dyn SecondSearch,
        graph: Graph<'a>,
        open: PropertySet,
        watch: &Watch<'_>,
    ) -> Result<(Graph<'a>, PropertySet), StopReason> {
        self.filter_cautiously(second, graph, open, |_, graph, ix, fairness| {
            liveness::may_be_violated(graph, ix, fairness, watch)
        })
    }

    /// The liveness properties in `open` that may be violated if messages are missed.
    pub(super) fn suspect_liveness(
        &self,
        second: &dyn SecondSearch,
        graph: Graph<'a>,
        open: PropertySet,
        watch: &Watch<'_>,
    ) -> Result<PropertySet, StopReason> {
        let filtered = self.filter_cautiously(second, graph, open, |second, graph, ix, fairness| {
            liveness::any_end(graph, ix, fairness, watch, &|state: &[Word]| second.suspect(state))
        });
        filtered.map(|(_, suspected)| suspected)
    }

    /// The properties in `open` that pass `test` in the graph of their cautious system.
    fn filter_cautiously(
        &self,
        second: &dyn SecondSearch,
        mut graph: Graph<'a>,
        open: PropertySet,
        test: impl Fn(&dyn SecondSearch, &Graph<'_>, usize, Fairness) -> Result<bool, StopReason>,
    ) -> Result<(Graph<'a>, PropertySet), StopReason> {
        let mut passed = PropertySet::EMPTY;
        for property_ix in open.iter() {
            let fairness = self.fairness(property_ix);
            let is_fair = self.system.properties()[property_ix].kind.assumes_fairness();
            let under = is_fair.then(|| second.under(fairness)).flatten();
            let second = under.as_deref().unwrap_or(second);
            let cautious = graph.with_system(second.cautious());
            // A step that the search lacks can satisfy strong fairness.
            if test(second, &cautious, property_ix, fairness.at_most_weak())? {
                passed = passed.with(property_ix);
            }
            graph = cautious.with_system(self.system);
        }
        Ok((graph, passed))
    }

    /// Confirms or refutes each suspected violation.
    pub(super) fn search_again(
        &self,
        second: &dyn SecondSearch,
        suspected: PropertySet,
        findings: &mut [Option<Finding>],
    ) -> SearchRun {
        second.suspect_all();
        self.progress.phase(Phase::MissedMessages);
        let SecondSystems { searched, shown } = second.systems(suspected);
        let mut search = |system: &dyn Explain| {
            let left = suspected.filter(|ix| findings[ix].is_none());
            let decisions = self.search_for(system, left);
            for property_ix in left.iter() {
                let found = decisions.findings()[property_ix].as_ref();
                let Some(found) = found.and_then(|found| found.path.as_ref()) else { continue };
                let path = shown_path(system, found, &*shown).expect("the shown system has every searched run");
                let (depth, is_wanted) = (path.steps.len() as u32, self.settings.paths != Paths::None);
                findings[property_ix] = Some(Finding { depth, path: is_wanted.then_some(path) });
            }
            (left.iter().all(|ix| findings[ix].is_some()), decisions)
        };
        let sample = (self.statistics.distinct >= SAMPLED_STATES).then(|| second.sample()).flatten();
        let sampled = sample.map(|sample| search(&*sample)).filter(|(has_found_all, _)| *has_found_all);
        let (has_found_all, decisions) = sampled.unwrap_or_else(|| search(&*searched));
        let run = decisions.first().clone();
        // It also stops when other searches have decided its properties, and has then proved nothing.
        let ended = if run.ended == Ended::Stopped && has_found_all { Ended::Complete } else { run.ended };
        // This search says nothing about the properties that it did not look for.
        SearchRun { ended, answers: run.answers.intersection(suspected), system: Some(shown), ..run }
    }

    /// Searches another system until each of the `wanted` properties has a finding.
    fn search_for(&self, system: &dyn Explain, wanted: PropertySet) -> Decisions {
        // The first search was complete, so its depth limit does not apply here.
        let limits = Limits { depth: None, ..self.settings.limits };
        // Always compute paths, so that lengths do not depend on whether they are shown.
        let paths = Paths::Violations;
        let settings = Settings { stop_when: StopWhen::AllFound(wanted), limits, paths, ..self.settings.clone() };
        let mut search = Search::new(system, &settings, self.progress, self.space.resources);
        search.begin();
        // All searches share the time limit.
        search.started = self.started;
        search.others = self.others;
        (search.wanted, search.looks) = (wanted, Some(Looks::of_second_search()));
        search.open = search.open.intersection(wanted);
        search.conclude()
    }
}
