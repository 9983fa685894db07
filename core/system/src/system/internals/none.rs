//! What does a system do for a job of [`SearchInternals`] that it does not implement?
//!
//! The answers are right for a system that merges no states, caches nothing and has no time.

use super::error::{RestoreError, Unsound};
use super::liveness::{IdleSteps, PropertyConditions, TimerFairness, Urgency};
use super::merging::{Confirmation, Merging, PathConfirmation};
use super::search::{BatchExpansion, ReductionViews, SearchInternals, SearchLog, Verifiers, WorkMeter};
use super::tables::{ResourceUsage, SavedTables, StepCache};
use crate::system::{
    BareSystem, Batch, ConditionVerifier, Conflict, Feature, NodeSystem, Observation, Oversight, Preserved,
    PropertySet, Shortcuts, StarSystem, SymmetryVerifier, TimerClaims, Vacuity, Word,
};

impl SearchInternals<'_> {
    /// The internals of a system that has none. It is expanded state by state, and no reduction applies to it.
    pub const NONE: Self = Self {
        conditions: &NoInternals,
        idling: &NoInternals,
        urgency: &NoInternals,
        merging: &NoInternals,
        paths: &NoInternals,
        usage: &NoInternals,
        tables: &NoInternals,
        work: &NoInternals,
        batches: &NoInternals,
        cache: &NoInternals,
        timers: &NoInternals,
        views: &NoInternals,
        verifiers: &NoInternals,
        confirmation: &NoInternals,
        log: &NoInternals,
        fairness: None,
        labels: None,
        classes: None,
        expansion: None,
        recorded: None,
        repeats: None,
    };
}

/// Does each job for a system that does not.
struct NoInternals;

impl WorkMeter for NoInternals {
    fn code_work(&self) -> u64 {
        0
    }

    fn condition_work(&self) -> u64 {
        0
    }

    fn event_work(&self) -> u64 {
        0
    }

    fn step_work(&self) -> u64 {
        1
    }
}

impl BatchExpansion for NoInternals {
    fn expand_batch(&self, _: &mut Batch) -> bool {
        false
    }
}

impl TimerFairness for NoInternals {
    fn timer_claims(&self, _: &[Word]) -> TimerClaims {
        TimerClaims::default()
    }
}

impl ReductionViews for NoInternals {
    fn features(&self) -> Vec<Feature> {
        vec![Feature::NoActors]
    }

    fn nodes(&self) -> Option<Box<dyn NodeSystem + '_>> {
        None
    }

    fn star(&self, _: &[Conflict]) -> Option<Box<dyn StarSystem + '_>> {
        None
    }

    fn bare(&self) -> Option<Box<dyn BareSystem + '_>> {
        None
    }

    fn bare_with_calls(&self) -> Option<Box<dyn BareSystem + '_>> {
        None
    }

    fn most_copies(&self, _: &[Word]) -> usize {
        0
    }
}

impl Verifiers for NoInternals {
    fn condition_verifier(&self) -> Option<Box<dyn ConditionVerifier + '_>> {
        None
    }

    fn symmetry_verifier(&self, _: Preserved) -> Option<Box<dyn SymmetryVerifier + '_>> {
        None
    }
}

impl SearchLog for NoInternals {
    fn largest_pile(&self) -> Option<usize> {
        None
    }

    fn is_lone_dynamic_node(&self) -> bool {
        false
    }

    fn largest_node(&self) -> Option<(&str, usize)> {
        None
    }

    fn shortcuts(&self) -> Shortcuts {
        Shortcuts::default()
    }

    fn hashed_calls(&self) -> Vec<(u64, u64)> {
        Vec::new()
    }

    fn unused(&self) -> Vec<Oversight> {
        Vec::new()
    }
}

/// The trigger of a `leads_to` property holds everywhere.
impl PropertyConditions for NoInternals {
    fn asks(&self, _: &[Word], open: PropertySet) -> PropertySet {
        open
    }

    fn is_exempt(&self, _: &[Word], _: usize) -> bool {
        false
    }

    fn panics(&self, _: &[Word], _: usize) -> bool {
        false
    }

    fn vacuity(&self, _: usize) -> Option<Vacuity> {
        None
    }
}

impl IdleSteps for NoInternals {
    fn is_idle(&self, _: &[Word], _: &[Word]) -> bool {
        false
    }

    fn may_idle(&self, _: &[Word]) -> bool {
        false
    }
}

impl Urgency for NoInternals {
    fn can_stall(&self) -> bool {
        false
    }

    fn is_urgent(&self, _: &[Word]) -> bool {
        false
    }
}

impl Merging for NoInternals {
    fn is_quotient(&self) -> bool {
        false
    }

    fn represent(&self, _: &mut [Word]) {}

    fn preserves(&self, _: usize) -> bool {
        true
    }

    fn represents_by_content(&self) -> bool {
        true
    }
}

impl PathConfirmation for NoInternals {
    fn confirm_path(&self, _: &[Box<[Word]>], _: &[usize]) -> Result<(), Unsound> {
        Ok(())
    }
}

impl ResourceUsage for NoInternals {
    fn table_bytes(&self) -> usize {
        0
    }

    fn calls(&self) -> u64 {
        0
    }
}

impl SavedTables for NoInternals {
    fn save_tables(&self) -> Option<Vec<u32>> {
        None
    }

    fn restore_tables(&self, _: &[u32]) -> Result<(), RestoreError> {
        Err(RestoreError::Unsupported)
    }

    fn can_restore_tables(&self, _: &[u32]) -> bool {
        true
    }

    fn is_restored_exactly(&self) -> bool {
        true
    }

    fn learned(&self) -> u64 {
        0
    }
}

impl Confirmation for NoInternals {
    fn confirm(&self, _: &(dyn Fn() -> bool + Sync)) -> Result<bool, Unsound> {
        Ok(true)
    }

    fn confirm_so_far(&self, _: &(dyn Fn() -> bool + Sync)) -> bool {
        true
    }

    fn has_sound_paths(&self, _: &(dyn Fn() -> bool + Sync)) -> bool {
        false
    }

    fn observation(&self) -> Option<Observation> {
        None
    }
}

impl StepCache for NoInternals {
    fn end_level(&self, _: u64) {}

    fn stop_growing(&self) {}
}
