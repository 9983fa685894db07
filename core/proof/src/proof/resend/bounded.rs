//! Does a real run with few copies in flight have a finding?
//!
//! Say that a server answers only the first `Put`, and that its answer is lost. The client resends forever. That loop
//! needs one copy at a time, but a full search spends nearly all its states on larger piles. [`FewCopies`] ends each
//! run in the first state with too many. The steps of that state count as cut, so it is neither a deadlock nor a fair
//! end. All other states have their real steps and fairness, so each finding is one of the real system.

use quorate_search::engine::{
    Ending, Limits, Path, Paths, Progress, Settings, Statistics, StopReason, StopWhen, decide,
};
use quorate_system::system::{
    Action, EventSystem, Evidence, Explain, FairInstances, IdleSteps, Label, PropertyCard, PropertyKind, PropertySet,
    ReportInternals, SearchInternals, SecondSearch, Snapshot, StepFairness, StepKind, StepLabels, Successors,
    TimerClaims, TimerFairness, TransitionSystem, Word, fair_instances, is_stuck_with_any_copies, labelled,
};
use quorate_system::traversal::{Order, Traversal};

use super::corridor::Corridor;
use super::tables::Tables;

/// The largest bound that is tried.
const COPIES_MAX: usize = 4;
/// A corridor is only a guess, so it is given up sooner.
const CORRIDOR_COPIES_MAX: usize = 2;
/// One search cannot pause for the others, so it has at most so many states.
const STATES_MAX: u64 = 1 << 19;
/// The work for one state, with its share of the test for loops, in steps of the full search.
const STATE_WORK: u64 = 16;

/// The searches for some properties with one copy of each message, then with two, and so on.
pub(super) struct BoundedSearches {
    copies_max: usize,
    sought: PropertySet,
    /// `None` if they look everywhere.
    corridor: Option<Corridor>,
}

impl BoundedSearches {
    pub(super) fn everywhere(sought: PropertySet) -> Self {
        Self { copies_max: 1, sought, corridor: None }
    }

    pub(super) fn within(corridor: Corridor) -> Self {
        Self { copies_max: 1, sought: corridor.properties, corridor: Some(corridor) }
    }

    /// Whether a further search may find one of the `open` properties.
    pub(super) fn may_find(&self, open: PropertySet) -> bool {
        let copies_max = if self.corridor.is_some() { CORRIDOR_COPIES_MAX } else { COPIES_MAX };
        self.copies_max <= copies_max && !self.sought.intersection(open).is_empty()
    }

    /// Searches from the start for about this much work, and offers its findings.
    ///
    /// # Errors
    /// At a limit.
    #[allow(clippy::disallowed_methods, reason = "only its findings count")]
    pub(super) fn search(&mut self, tables: &mut Tables<'_, '_>, work: u64) -> Result<(), StopReason> {
        let system = tables.system;
        let doubted = self.sought.intersection(tables.ledger.open());
        let nodes = system.internals().views.nodes().expect("the search applies");
        let events = nodes.events(PropertySet::EMPTY);
        let mut bounded = FewCopies::new(system, self.copies_max, doubted);
        if let Some(corridor) = &self.corridor {
            bounded.corridor = Some((corridor, &*events));
        }

        let states_max = STATES_MAX.min(work / STATE_WORK);
        let settings = Settings {
            threads: 1,
            limits: Limits { states: Some(states_max), ..Limits::default() },
            stop_when: StopWhen::AllFound(doubted),
            wanted: PropertySet::ALL,
            paths: Paths::All,
            fairness: tables.ledger.fairness(),
            remember_all: true,
        };
        let decisions = decide(&bounded, &settings, &InTime(tables.ledger.time_check()));

        for ix in doubted.iter() {
            tables.ledger.offer(ix, decisions.findings()[ix].as_ref().and_then(|finding| finding.path.clone()));
        }
        for ix in tables.open_where(|kind| kind == PropertyKind::AlwaysPossible).intersection(doubted).iter() {
            let path = path_to_trap(tables, &bounded, ix, states_max)?;
            tables.ledger.offer(ix, path);
        }

        let state_count = decisions.statistics().distinct;
        tables.ledger.statistics().distinct = state_count;
        tables.ledger.statistics().generated = decisions.statistics().generated;
        if decisions.has_seen_all() || states_max == STATES_MAX {
            self.copies_max += 1;
        }
        tables.spend((state_count * STATE_WORK) as usize, 0)
    }
}

/// Ends a search when this test says that the check has no time left.
struct InTime<'a>(Box<dyn Fn() -> bool + Sync + 'a>);

impl Progress for InTime<'_> {
    fn tick(&self, _: &Statistics, _: u64) {}

    fn interrupted(&self) -> bool {
        !(self.0)()
    }
}

/// Looks for a trap in which a timer keeps resending. The full search misses it, because a cut step may lead anywhere.
/// The test is expensive, so it is made only in the states in which no step changes a node at once.
fn path_to_trap(
    tables: &mut Tables<'_, '_>,
    bounded: &FewCopies<'_>,
    property_ix: usize,
    states_max: u64,
) -> Result<Option<Path>, StopReason> {
    let mut successors = Successors::default();
    let mut traversal = Traversal::new(bounded.initial(), Order::BreadthFirst);
    let ended = traversal.search(
        |count| count as u64 <= states_max,
        |state, traversal| {
            let is_candidate = bounded.internals().idling.may_idle(state)
                && !bounded.internals().conditions.is_exempt(state, property_ix);
            if is_candidate && is_stuck_with_any_copies(bounded, state, property_ix) {
                return Some(Ok(traversal.current()));
            }

            bounded.successors(state, &mut successors);
            for (index, successor) in successors.iter().enumerate() {
                traversal.add(index, successor.after(state));
            }
            tables.spend(STATE_WORK as usize, 0).err().map(Err)
        },
    );

    let Some(trap) = ended.found().transpose()? else { return Ok(None) };
    let (states, steps) = traversal.path_to(trap);
    Ok(Some(Path { states, steps, ending: Ending::Trap }))
}

/// A system whose runs are cut once a message has more than a given number of copies in flight.
pub struct FewCopies<'a> {
    system: &'a dyn Explain,
    copies_max: usize,
    /// The other properties have no findings in states.
    sought: PropertySet,
    /// Runs are also cut where they leave this corridor.
    corridor: Option<(&'a Corridor, &'a dyn EventSystem)>,
}

impl<'a> FewCopies<'a> {
    /// Bounds a system that consumes ignored messages.
    pub fn new(system: &'a dyn Explain, copies_max: usize, sought: PropertySet) -> Self {
        Self { system, copies_max, sought, corridor: None }
    }

    fn is_cut(&self, state: &[Word]) -> bool {
        self.system.internals().views.most_copies(state) > self.copies_max
            || self.corridor.is_some_and(|(corridor, nodes)| !corridor.contains(nodes, state))
    }
}

impl TimerFairness for FewCopies<'_> {
    fn timer_claims(&self, state: &[Word]) -> TimerClaims {
        if self.is_cut(state) { TimerClaims::default() } else { self.system.internals().timers.timer_claims(state) }
    }
}

impl TransitionSystem for FewCopies<'_> {
    fn word_count(&self) -> usize {
        self.system.word_count()
    }

    fn initial(&self) -> Vec<Box<[Word]>> {
        self.system.initial()
    }

    fn successors(&self, state: &[Word], out: &mut Successors) {
        if !self.is_cut(state) {
            return self.system.successors(state, out);
        }

        // A step of each kind may be enabled, so any fairness forbids a stop here.
        out.clear();
        for kind in StepKind::BASIC {
            out.rule_out(kind);
        }
    }

    fn properties(&self) -> &[PropertyCard] {
        self.system.properties()
    }

    fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet {
        self.system.findings(state, open.intersection(self.sought))
    }

    fn step_findings(&self, before: &[Word], after: &[Word], open: PropertySet) -> PropertySet {
        self.system.step_findings(before, after, open)
    }

    fn internals(&self) -> SearchInternals<'_> {
        SearchInternals {
            idling: self,
            fairness: Some(self),
            labels: Some(self),
            timers: self,
            batches: SearchInternals::NONE.batches,
            ..self.system.internals()
        }
    }
}

impl IdleSteps for FewCopies<'_> {
    fn is_idle(&self, before: &[Word], after: &[Word]) -> bool {
        self.system.internals().idling.is_idle(before, after)
    }

    fn may_idle(&self, state: &[Word]) -> bool {
        !self.is_cut(state) && self.system.internals().idling.may_idle(state)
    }
}

impl StepFairness for FewCopies<'_> {
    fn fair_instances(&self, state: &[Word], out: &mut FairInstances) {
        if self.is_cut(state) {
            *out = FairInstances::default();
        } else {
            fair_instances(self.system, state, out);
        }
    }
}

impl StepLabels for FewCopies<'_> {
    fn labelled(&self, state: &[Word], out: &mut Successors, labels: &mut Vec<Label>) {
        if self.is_cut(state) {
            labels.clear();
            self.successors(state, out);
        } else {
            labelled(self.system, state, out, labels);
        }
    }
}

impl Explain for FewCopies<'_> {
    fn action(&self, state: &[Word], index: usize) -> Action {
        self.system.action(state, index)
    }

    fn actions(&self, state: &[Word], count: usize) -> Vec<Action> {
        self.system.actions(state, count)
    }

    fn snapshot(&self, state: &[Word]) -> Snapshot {
        self.system.snapshot(state)
    }

    fn evidence(&self, state: &[Word], property: usize) -> Option<Evidence> {
        self.system.evidence(state, property)
    }

    fn second_search(&self) -> Option<Box<dyn SecondSearch + '_>> {
        None
    }

    fn report_internals(&self) -> ReportInternals<'_> {
        self.system.report_internals()
    }
}
