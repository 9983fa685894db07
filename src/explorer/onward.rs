//! A search of the states that can follow a step of a run.
//!
//! What it finds is a run from the real start, and is validated as one. Deadlocks and liveness may need a second search,
//! which knows only the real start. They hold from here only if they need none.

use crate::engine::{Decisions, Ending, Path, Progress, Settings, Verdict, decide};
use crate::system::{
    Action, Evidence, Explain, FairInstances, PropertyCard, PropertyKind, PropertySet, ShowsIn, Snapshot, Successors,
    TimerClaims, TransitionSystem, Word,
};
use crate::trace::settled;

/// A system that starts where a path ends.
pub(super) struct Onward<'a> {
    system: &'a dyn Explain,
    before: &'a Path,
}

/// What can follow the step, for one property.
pub(super) enum Future {
    /// A whole run, from the real start.
    Found(Path),
    /// A verdict without a run.
    Other(Verdict),
    /// Only a search from the start can decide it.
    NeedsStart,
}

impl<'a> Onward<'a> {
    pub(super) fn new(system: &'a dyn Explain, before: &'a Path) -> Self {
        Self { system, before }
    }

    pub(super) fn search(&self, settings: &Settings, progress: &dyn Progress) -> Decisions {
        decide(self, settings, progress)
    }

    pub(super) fn future(&self, decisions: &Decisions, property_ix: usize) -> Future {
        let kind = self.properties()[property_ix].kind;
        if let Some(found) = decisions.findings()[property_ix].as_ref().and_then(|finding| finding.path.as_ref()) {
            // The goal of an `eventually` may have been reached before the step.
            let whole = settled(self.system, &self.joined(&found.states, &found.steps), property_ix);
            return whole.map_or(Future::NeedsStart, Future::Found);
        }
        let is_exact = match kind.shows_in() {
            ShowsIn::State | ShowsIn::Step => true,
            ShowsIn::Deadlock | ShowsIn::Graph => !self.was_asked(property_ix) && self.system.second_search().is_none(),
        };
        match decisions.verdict(property_ix, kind) {
            Verdict::Holds if !is_exact => Future::NeedsStart,
            Verdict::Violated | Verdict::Reachable => Future::NeedsStart,
            verdict => Future::Other(verdict),
        }
    }

    /// Whether the trigger of a `leads_to` has held before the step, and its goal has not since.
    fn was_asked(&self, property_ix: usize) -> bool {
        let open = PropertySet::EMPTY.with(property_ix);
        let mut pending = self.before.states.iter().rev().take_while(|state| !self.findings(state, open).is_empty());
        self.properties()[property_ix].kind == PropertyKind::LeadsTo
            && pending.any(|it| !self.asks(it, open).is_empty())
    }

    fn joined(&self, states: &[Box<[Word]>], steps: &[usize]) -> Path {
        let Path { states: earlier, steps: taken, .. } = self.before;
        Path { states: [earlier, &states[1..]].concat(), steps: [taken, steps].concat(), ending: Ending::Found }
    }
}

macro_rules! forward {
    ($(fn $name:ident(&self $(, $argument:ident: $type:ty)*) $(-> $result:ty)?;)*) => {
        $(fn $name(&self $(, $argument: $type)*) $(-> $result)? {
            self.system.$name($($argument),*)
        })*
    };
}

impl TransitionSystem for Onward<'_> {
    fn initial(&self) -> Vec<Box<[Word]>> {
        Vec::from_iter(self.before.states.last().cloned())
    }

    fn confirm_path(&self, states: &[Box<[Word]>], steps: &[usize]) -> Result<(), String> {
        let whole = self.joined(states, steps);
        self.system.confirm_path(&whole.states, &whole.steps)
    }

    forward! {
        fn word_count(&self) -> usize;
        fn successors(&self, state: &[Word], out: &mut Successors);
        fn properties(&self) -> &[PropertyCard];
        fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet;
        fn step_findings(&self, before: &[Word], after: &[Word], open: PropertySet) -> PropertySet;
        fn asks(&self, state: &[Word], open: PropertySet) -> PropertySet;
        fn is_exempt(&self, state: &[Word], property_ix: usize) -> bool;
        fn panics(&self, state: &[Word], property_ix: usize) -> bool;
        fn fair_instances(&self, state: &[Word], out: &mut FairInstances);
        fn timer_claims(&self, state: &[Word]) -> TimerClaims;
        fn is_idle(&self, before: &[Word], after: &[Word]) -> bool;
        fn may_idle(&self, state: &[Word]) -> bool;
        fn preserves(&self, property_ix: usize) -> bool;
        fn can_stall(&self) -> bool;
        fn is_urgent(&self, state: &[Word]) -> bool;
        fn confirm(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> Result<bool, String>;
        fn confirm_so_far(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> bool;
        fn has_sound_paths(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> bool;
        fn table_bytes(&self) -> usize;
    }
}

impl Explain for Onward<'_> {
    forward! {
        fn action(&self, state: &[Word], index: usize) -> Action;
        fn snapshot(&self, state: &[Word]) -> Snapshot;
        fn evidence(&self, state: &[Word], property: usize) -> Option<Evidence>;
        fn step_evidence(&self, before: &[Word], after: &[Word], property: usize) -> Option<Evidence>;
    }
}
