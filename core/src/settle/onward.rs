//! How does a search cover only the runs that begin with given steps?
//!
//! [`Onward`] wraps a system, and has one initial state: the one after those steps, the [`Start`]. If the start has 3
//! steps and a search of the wrapper finds a violation after 2, the counterexample has all 5.
//!
//! Liveness depends on the past, which that state does not show. So the wrapper remembers two things:
//!
//! - If a leader was elected during the start, "eventually a leader" holds on every run, even if that leader is gone.
//! - If a request was made during the start and has no reply yet, "a request leads to a reply" still waits for that
//!   reply.
//!
//! A liveness property has a *finding* in a state if its goal does not hold there. It *asks* if its trigger holds.

use quorate_search::engine::{Decisions, Ending, Path};
use quorate_system::system::{
    Action, Evidence, Explain, PathConfirmation, PropertyCard, PropertyConditions, PropertyKind, PropertySet,
    ReportInternals, SearchInternals, SecondSearch, Snapshot, Successors, TransitionSystem, Unsound, Vacuity, Word,
};

use super::start::Start;

/// A system that begins after a [`Start`]. Its liveness properties remember what has happened before.
pub(super) struct Onward<'a> {
    system: &'a dyn Explain,
    /// The start as a path of `system`. Its last state is the initial state of the wrapper.
    before: Path,
    /// The `eventually` properties whose goal was reached in `before`.
    reached: PropertySet,
    /// The `leads_to` properties whose trigger has held in `before`, and whose goal has not since.
    waiting: PropertySet,
}

impl<'a> Onward<'a> {
    /// Takes the steps of `start` in `system`. Returns `None` if the system lacks one of them.
    pub(super) fn new(system: &'a dyn Explain, start: &Start) -> Option<Self> {
        let before = start.path_in(system)?;
        debug_assert_eq!(before.states.len(), before.steps.len() + 1);

        let eventually = of_kind(system, PropertyKind::Eventually);
        let leads_to = of_kind(system, PropertyKind::LeadsTo);

        // `findings` keeps the properties whose goal does not hold, so each set loses a property at its goal.
        let mut unreached = eventually;
        let mut waiting = PropertySet::EMPTY;
        for state in &before.states {
            unreached = system.findings(state, unreached);

            let triggered = system.internals().conditions.asks(state, leads_to);
            waiting = system.findings(state, waiting.union(triggered));
        }
        Some(Self { system, before, reached: eventually.without(unreached), waiting })
    }

    /// Turns the findings of a search of this wrapper into runs of the wrapped system, by putting the start in front.
    pub(super) fn prepend_start(&self, decisions: &mut Decisions) {
        let step_count = self.before.steps.len();
        for finding in decisions.findings_mut().iter_mut().flatten() {
            finding.depth += step_count as u32;

            let Some(path) = &mut finding.path else { continue };
            *path = Path { ending: path.ending, ..self.joined(&path.states, &path.steps) };
            if let Ending::Loop { from, .. } = &mut path.ending {
                *from += step_count;
            }
        }
    }

    /// The state in which the start ends, and the runs of the wrapper begin.
    fn first_state(&self) -> &[Word] {
        &self.before.states[self.before.steps.len()]
    }

    /// The start, followed by a path of the wrapper. Both have the first state, so the second copy is left out.
    fn joined(&self, states: &[Box<[Word]>], steps: &[usize]) -> Path {
        let Path { states: earlier, steps: taken, .. } = &self.before;
        Path { states: [earlier, &states[1..]].concat(), steps: [taken, steps].concat(), ending: Ending::Found }
    }
}

fn of_kind(system: &dyn Explain, kind: PropertyKind) -> PropertySet {
    let cards = system.properties();
    PropertySet::of(cards.len(), |ix| cards[ix].kind == kind)
}

impl TransitionSystem for Onward<'_> {
    fn word_count(&self) -> usize {
        self.system.word_count()
    }

    fn initial(&self) -> Vec<Box<[Word]>> {
        vec![self.first_state().into()]
    }

    fn successors(&self, state: &[Word], out: &mut Successors) {
        self.system.successors(state, out);
    }

    fn properties(&self) -> &[PropertyCard] {
        self.system.properties()
    }

    /// An `eventually` property that has reached its goal during the start has no finding any more.
    fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet {
        self.system.findings(state, open.without(self.reached))
    }

    fn step_findings(&self, before: &[Word], after: &[Word], open: PropertySet) -> PropertySet {
        self.system.step_findings(before, after, open)
    }

    fn internals(&self) -> SearchInternals<'_> {
        SearchInternals { conditions: self, paths: self, ..self.system.internals() }
    }
}

impl PropertyConditions for Onward<'_> {
    /// A property that still waits after the start asks in the first state, as if its trigger held there.
    ///
    /// A run that returns to the first state asks again. That adds no violation, since it could have skipped the
    /// detour.
    fn asks(&self, state: &[Word], open: PropertySet) -> PropertySet {
        let triggered = self.system.internals().conditions.asks(state, open);
        let still_waiting = open.intersection(self.waiting).filter(|_| state == self.first_state());
        triggered.union(still_waiting)
    }

    fn is_exempt(&self, state: &[Word], property_ix: usize) -> bool {
        self.system.internals().conditions.is_exempt(state, property_ix)
    }

    fn panics(&self, state: &[Word], property_ix: usize) -> bool {
        self.system.internals().conditions.panics(state, property_ix)
    }

    fn vacuity(&self, property_ix: usize) -> Option<Vacuity> {
        self.system.internals().conditions.vacuity(property_ix)
    }
}

impl PathConfirmation for Onward<'_> {
    /// Live nodes begin in the initial state, so they must take the start too.
    fn confirm_path(&self, states: &[Box<[Word]>], steps: &[usize]) -> Result<(), Unsound> {
        let whole = self.joined(states, steps);
        self.system.internals().paths.confirm_path(&whole.states, &whole.steps)
    }
}

impl Explain for Onward<'_> {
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

    /// The systems that the wrapped one leads to begin in the initial state. `missed` makes up for the second search.
    fn second_search(&self) -> Option<Box<dyn SecondSearch + '_>> {
        None
    }

    fn report_internals(&self) -> ReportInternals<'_> {
        self.system.report_internals()
    }
}
