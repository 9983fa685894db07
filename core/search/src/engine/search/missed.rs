//! Does a deadlock or liveness property also hold on the runs in which an ignored message is gone?
//!
//! Suppose that a server ignores a request until it is ready. The first search keeps the request in flight, and
//! fairness delivers it later. But it may have arrived too early, and be gone: it was *missed*. The system's
//! [`SecondSearch`] covers such runs:
//!
//! 1. Its *cautious* system has the same states and steps, but fairness does not require the delivery of a message that
//!    may have been missed. It has every real violation, so a property that holds there is *cleared*.
//! 2. Any other property without a finding is *suspected*. The messages that may be missed where its cautious
//!    violations end become *tracked*.
//! 3. A second search, in which the tracked messages can be missed, decides the suspected properties.
//!
//! The functions that take the graph lend its states to the cautious system, and so take it by value.

use quorate_system::system::{Explain, Fairness, PropertySet, SecondSearch, SecondSystems, Word};

use super::super::decisions::{Decisions, SearchRun};
use super::super::exploration::{Ended, Finding, Limits, Paths, Settings, StopReason, StopWhen};
use super::super::liveness::{self, Graph, Watch};
use super::super::progress::Phase;
use super::Search;
use super::looks::Looks;
use super::shown::shown_path;

/// After a smaller search, a [sample](SecondSearch::sample) would save little, and could make the counterexample longer.
const SAMPLED_STATES: u64 = 1 << 11;

impl<'a> Search<'a> {
    /// The deadlock properties in `suspected` that a cheaper test than a second search does not clear.
    pub(super) fn still_suspected(&self, second: &dyn SecondSearch, suspected: PropertySet) -> PropertySet {
        if suspected.is_empty() {
            return suspected;
        }

        // The test runs beside the levels, and needs all tracked messages. At a limit it clears nothing.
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

    /// The liveness properties in `open` that may be violated if messages are missed: a cautious violation ends in a
    /// state with such a message. `second` tracks the messages of all those states.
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

    /// The properties in `open` that pass `test` in the graph of their cautious system. Also returns the graph, with
    /// its own system again.
    fn filter_cautiously(
        &self,
        second: &dyn SecondSearch,
        mut graph: Graph<'a>,
        open: PropertySet,
        test: impl Fn(&dyn SecondSearch, &Graph<'_>, usize, Fairness) -> Result<bool, StopReason>,
    ) -> Result<(Graph<'a>, PropertySet), StopReason> {
        let mut passed = PropertySet::EMPTY;
        for property_ix in open.iter() {
            // Which steps are certain depends on the fairness: a fair timer may send a missed message again.
            let fairness = self.fairness(property_ix);
            let is_fair = self.system.properties()[property_ix].kind.assumes_fairness();
            let under = is_fair.then(|| second.under(fairness)).flatten();
            let second = under.as_deref().unwrap_or(second);

            let cautious = graph.with_system(second.cautious());

            // A step that the search lacks can satisfy strong fairness. Weak fairness allows more runs, so it hides no
            // violation.
            if test(second, &cautious, property_ix, fairness.at_most_weak())? {
                passed = passed.with(property_ix);
            }
            graph = cautious.with_system(self.system);
        }
        Ok((graph, passed))
    }

    /// Confirms or refutes each suspected violation, and returns the record of the search that has done so.
    pub(super) fn search_again(
        &self,
        second: &dyn SecondSearch,
        suspected: PropertySet,
        findings: &mut [Option<Finding>],
    ) -> SearchRun {
        second.suspect_all();
        self.progress.phase(Phase::MissedMessages);
        let SecondSystems { searched, shown } = second.systems(suspected);

        // A sample has only some of the runs. Its violations are real, but it proves nothing, so it is enough only if
        // it violates all.
        let sample = if self.statistics.distinct >= SAMPLED_STATES { second.sample() } else { None };
        let sampled = sample.map(|sample| self.find_violations(&*sample, &*shown, suspected, findings));
        let run = match sampled {
            Some(run) if are_all_found(suspected, findings) => run,
            _ => self.find_violations(&*searched, &*shown, suspected, findings),
        };

        // It also stops when other searches have decided its properties, and has then proved nothing.
        let is_done = run.ended == Ended::Stopped && are_all_found(suspected, findings);
        let ended = if is_done { Ended::Complete } else { run.ended };
        // This search says nothing about the properties that it did not look for.
        SearchRun { ended, answers: run.answers.intersection(suspected), system: Some(shown), ..run }
    }

    /// Searches `system` for the suspected properties that have no finding yet. Adds each violation to `findings` as a
    /// run of `shown`, the system that traces belong to.
    fn find_violations(
        &self,
        system: &dyn Explain,
        shown: &dyn Explain,
        suspected: PropertySet,
        findings: &mut [Option<Finding>],
    ) -> SearchRun {
        let left = suspected.filter(|ix| findings[ix].is_none());
        let decisions = self.search_for(system, left);

        for property_ix in left.iter() {
            let Some(Finding { path: Some(found), .. }) = &decisions.findings()[property_ix] else { continue };
            // The shown run can have more steps, so its length is taken afterwards.
            let path = shown_path(system, found, shown).expect("the shown system has every searched run");
            let finding = Finding { depth: path.steps.len() as u32, path: Some(path) };
            findings[property_ix] = Some(self.as_reported(finding));
        }
        decisions.first().clone()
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
        search.is_first = false;
        search.wanted = wanted;
        search.looks = Some(Looks::of_second_search());
        search.open = search.open.intersection(wanted);
        search.conclude()
    }
}

fn are_all_found(properties: PropertySet, findings: &[Option<Finding>]) -> bool {
    properties.iter().all(|ix| findings[ix].is_some())
}
