//! Deadlocks and liveness that the system [delegates](crate::system::Explain::future) to another one.

use super::super::exploration::{
    Ended, Ending, Finding, FutureSearch, Limits, Path, Paths, Settings, StopReason, StopWhen,
};
use super::super::future::shown_path;
use super::super::level::Chunk;
use super::super::liveness::{self, Graph, Watch};
use super::Search;
use crate::parallel;
use crate::system::{Future, FutureSystems, Level, PropertySet, ShowsIn, Successors, Word};

/// After this many searches that track only some messages, all are tracked.
const ROUNDS_MAX: u32 = 3;

impl Search<'_> {
    /// Decides the deadlock and liveness properties in `pending`, for which the system may omit runs that matter.
    /// Removes those that need no second search.
    pub(super) fn decide_future(
        &mut self,
        graph: Option<Graph<'_>>,
        findings: &mut [Option<Finding>],
        pending: &mut PropertySet,
    ) -> Result<Option<FutureSearch>, StopReason> {
        let system = self.system;
        let Some(future) = (!pending.is_empty()).then(|| system.future()).flatten() else {
            *pending = PropertySet::EMPTY;
            return Ok(None);
        };
        *pending = self.suspect(&*future, *pending, graph)?;
        if pending.is_empty() {
            return Ok(None);
        }
        self.space.levels.clear();
        Ok(Some(self.search_future(&*future, *pending, findings)))
    }

    /// Searches until each suspected violation is confirmed or refuted.
    fn search_future(
        &self,
        future: &dyn Future,
        suspected: PropertySet,
        findings: &mut [Option<Finding>],
    ) -> FutureSearch {
        let mut left = suspected;
        for round in 1.. {
            let FutureSystems { searched, shown } = future.systems(left);
            let by_graph = !left.intersection(self.that_show_in(ShowsIn::Graph)).is_empty();
            let stop_when = if by_graph { StopWhen::Never } else { StopWhen::AllFound(left) };
            // Always compute paths, so that lengths do not depend on whether they are shown. The first search was
            // complete, so its depth limit does not apply here.
            let limits = Limits { depth: None, ..self.settings.limits };
            let settings = Settings { stop_when, limits, paths: Paths::Violations, ..self.settings.clone() };
            let mut search = Search::new(&*searched, &settings, self.progress, self.space.room);
            search.begin();
            // Both searches share the time limit.
            search.started = self.started;
            search.wanted = left;
            search.open = search.open.intersection(left);
            let mut exploration = Box::new(search.conclude());
            let is_doubtful =
                |ix: &usize| exploration.findings[*ix].as_ref().is_some_and(|found| refines(future, found));
            let doubtful = left.iter().filter(is_doubtful).fold(PropertySet::EMPTY, PropertySet::with);
            for property_ix in left.without(doubtful).iter() {
                let Some(Finding { depth, path }) = &exploration.findings[property_ix] else { continue };
                let path = path.as_ref().and_then(|path| shown_path(&*searched, path, &*shown));
                let depth = path.as_ref().map_or(*depth, |path| path.steps.len() as u32);
                let path = path.filter(|_| self.settings.paths != Paths::None);
                findings[property_ix] = Some(Finding { depth, path });
            }
            if let Some(reason) = exploration.graph_cut.filter(|_| !doubtful.is_empty()) {
                // Another round would hide that this one left properties undecided.
                exploration.ended = Ended::Cut(reason);
            }
            if doubtful.is_empty() || matches!(exploration.ended, Ended::Cut(_)) {
                for (ix, found) in exploration.findings.iter_mut().enumerate() {
                    found.clone_from(&findings[ix]);
                }
                if exploration.ended == Ended::Stopped {
                    exploration.ended = Ended::Complete;
                }
                // This search says nothing about the properties that it did not look for.
                let ignored = PropertySet::of(findings.len(), |ix| !suspected.contains(ix));
                exploration.unpreserved = exploration.unpreserved.union(ignored);
                return FutureSearch { exploration, system: shown };
            }
            left = doubtful;
            if round >= ROUNDS_MAX {
                future.suspect_all();
            }
        }
        unreachable!("where everything is tracked nothing is doubtful")
    }

    /// The deadlock and liveness properties whose lack of a finding is inconclusive.
    pub(super) fn without_future(&self, findings: &[Option<Finding>]) -> PropertySet {
        let cards = self.system.properties();
        // Without fairness for deliveries, this system already covers missed messages.
        let may_be_lost = |ix: usize| {
            let fairness = self.settings.fairness.over(cards[ix].fairness);
            cards[ix].kind.assumes_fairness() && fairness.deliveries == Level::Nothing
        };
        let future = self.that_show_in(ShowsIn::Deadlock).union(self.that_show_in(ShowsIn::Graph));
        PropertySet::of(cards.len(), |ix| {
            future.contains(ix) && findings[ix].is_none() && self.system.preserves(ix) && !may_be_lost(ix)
        })
    }

    /// The properties that have a finding if missable messages get no fairness.
    fn suspect(
        &self,
        future: &dyn Future,
        open: PropertySet,
        graph: Option<Graph<'_>>,
    ) -> Result<PropertySet, StopReason> {
        let deadlocks = open.intersection(self.that_show_in(ShowsIn::Deadlock));
        let cautious = future.cautious();
        let stuck = |words: &[Word], successors: &mut Successors| {
            let found =
                if future.surely_goes_on(words) { PropertySet::EMPTY } else { cautious.findings(words, deadlocks) };
            if found.is_empty() {
                return found;
            }
            cautious.successors(words, successors);
            if !successors.goes_on() && future.suspect(words) { found } else { PropertySet::EMPTY }
        };
        let (watch, graph) = (self.watch(0), graph.map(|graph| graph.with_system(cautious)));
        let find =
            |look: Look<'_>| graph.as_ref().map_or_else(|| self.find(look, &watch), |graph| Ok(graph.find(look)));
        let mut suspected = if deadlocks.is_empty() { deadlocks } else { find(&stuck)? };
        if !suspected.is_empty() {
            // The future must know whether these depend on the messages in flight in any state.
            find(&|words, _| cautious.findings(words, suspected))?;
        }
        if let Some(graph) = &graph {
            for property_ix in open.intersection(self.that_show_in(ShowsIn::Graph)).iter() {
                if liveness::decide(graph, property_ix, self.settings.fairness, &watch)?.is_some() {
                    suspected = suspected.with(property_ix);
                }
            }
        }
        Ok(suspected)
    }

    /// The union of `look` over all states of the levels.
    fn find(&self, look: Look<'_>, watch: &Watch<'_>) -> Result<PropertySet, StopReason> {
        let mut all = PropertySet::EMPTY;
        for level in &self.space.levels {
            let find = |chunk: Chunk<'_>| {
                let (mut found, mut successors) = (PropertySet::EMPTY, Successors::default());
                chunk.for_each(false, &mut |words| found = found.union(look(words, &mut successors)));
                found
            };
            all = parallel::map(level.chunks(), find).into_iter().fold(all, PropertySet::union);
            watch.check()?;
        }
        Ok(all)
    }
}

/// Finds properties in a state, with a buffer for its successors.
type Look<'a> = &'a (dyn Fn(&[Word], &mut Successors) -> PropertySet + Sync);

/// Whether a finding depends on untracked messages. They are tracked from now on.
fn refines(future: &dyn Future, found: &Finding) -> bool {
    let Some(Path { states, ending, .. }) = &found.path else { return false };
    let last = states.len() - 1;
    match ending {
        Ending::Found | Ending::Stop { .. } => future.refine(&states[last]),
        Ending::Loop { from, .. } => {
            states[*from..].iter().fold(false, |refined, state| future.refine(state) | refined)
        }
        // The exit from a trap may lie far beyond its first state.
        Ending::Trap => future.suspect_all(),
    }
}
