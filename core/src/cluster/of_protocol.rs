//! The cluster of a statically known protocol type.

use std::fmt;
use std::marker::PhantomData;

use super::any::AnyCluster;
use super::forward::forward;
use crate::behaviour::Erase;
use crate::model::{Environment, Protocol, Reductions};
use crate::refusal::{Breakdown, Refusal};
use crate::system::{
    Action, Batch, Census, ConditionVerifier, Declarations, Evidence, Explain, FairInstances, Feature, Label, Labeller,
    Linearization, NodeSystem, ObservableCard, Observation, Omissions, Oversight, Preserved, PropertyCard, PropertySet,
    SecondSearch, Shortcuts, Snapshot, StarSystem, Successors, SymmetryVerifier, TimerClaims, TransitionSystem,
    Vacuity, Word,
};

/// The transition system of a protocol in an environment. [The module documentation](super) defines the rules.
///
/// The environment is used as given, including its network. [`Protocol::environment`] gives the one that the protocol
/// assumes.
pub struct Cluster<P: Protocol> {
    any: AnyCluster,
    of: PhantomData<fn() -> P>,
}

impl<P: Protocol> fmt::Debug for Cluster<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.any.fmt(f)
    }
}

impl<P: Protocol> Cluster<P> {
    /// The cluster of `protocol` in `environment`.
    ///
    /// The network is that of `environment`. Start from [`Protocol::environment`] to get the one that the protocol assumes.
    ///
    /// # Errors
    /// If a fault targets an unknown role, faults conflict, or an assumption is unknown or does not hold initially.
    pub fn new(protocol: P, environment: &Environment) -> Result<Self, String> {
        Self::reduced(protocol, environment, Reductions::NONE)
    }

    /// Like [`new`](Self::new), with these reductions.
    ///
    /// # Errors
    /// As [`new`](Self::new), and if a reduction is not possible here.
    pub fn reduced(protocol: P, environment: &Environment, reductions: Reductions) -> Result<Self, String> {
        let behaviour = protocol.erased().select(&environment.protocol_assumptions(), None)?;
        Ok(Self { any: AnyCluster::new(behaviour, environment, reductions, None)?, of: PhantomData })
    }
}

impl<P: Protocol> TransitionSystem for Cluster<P> {
    crate::compat::former_methods!(impl TransitionSystem);

    forward! {
        fn word_count(&self) -> usize;
        fn initial(&self) -> Vec<Box<[Word]>>;
        fn successors(&self, state: &[Word], out: &mut Successors);
        fn expand_batch(&self, batch: &mut Batch) -> bool;
        fn labelled(&self, state: &[Word], out: &mut Successors, labels: &mut Vec<Label>);
        fn features(&self) -> Vec<Feature>;
        fn condition_verifier(&self) -> Option<Box<dyn ConditionVerifier + '_>>;
        fn nodes(&self) -> Option<Box<dyn NodeSystem + '_>>;
        fn symmetry_verifier(&self, preserved: Preserved) -> Option<Box<dyn SymmetryVerifier + '_>>;
        fn star(&self, hubs: &[usize]) -> Option<Box<dyn StarSystem + '_>>;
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
        fn is_quotient(&self) -> bool;
        fn represent(&self, state: &mut [Word]);
        fn end_level(&self, distinct: u64);
        fn confirm(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> Result<bool, String>;
        fn confirm_so_far(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> bool;
        fn confirm_path(&self, states: &[Box<[Word]>], steps: &[usize]) -> Result<(), String>;
        fn has_sound_paths(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> bool;
        fn observation(&self) -> Option<Observation>;
        fn calls(&self) -> u64;
        fn shortcuts(&self) -> Shortcuts;
        fn code_work(&self) -> u64;
        fn condition_work(&self) -> u64;
        fn step_work(&self) -> u64;
        fn learned(&self) -> u64;
        fn represents_by_content(&self) -> bool;
        fn fingerprint(&self) -> Option<u64>;
        fn hashed_calls(&self) -> Vec<(u64, u64)>;
        fn vacuity(&self, property_ix: usize) -> Option<Vacuity>;
        fn census(&self, complete: Option<u64>) -> Option<Census>;
        fn oversights(&self, is_complete: bool) -> Vec<Oversight>;
        fn unused(&self) -> Vec<Oversight>;
        fn audit(&self) -> Vec<String>;
        fn save_tables(&self) -> Option<Vec<u32>>;
        fn restore_tables(&self, saved: &[u32]) -> Result<(), String>;
        fn can_restore_tables(&self, saved: &[u32]) -> bool;
        fn table_bytes(&self) -> usize;
    }
}

impl<P: Protocol> Explain for Cluster<P> {
    crate::compat::former_methods!(impl Explain);

    forward! {
        fn action(&self, state: &[Word], index: usize) -> Action;
        fn snapshot(&self, state: &[Word]) -> Snapshot;
        fn evidence(&self, state: &[Word], property: usize) -> Option<Evidence>;
        fn step_evidence(&self, before: &[Word], after: &[Word], property: usize) -> Option<Evidence>;
        fn breakdown(&self, before: Option<&[Word]>, state: &[Word], property: usize) -> Option<Breakdown>;
        fn has_failed_node(&self, state: &[Word]) -> bool;
        fn refusal(&self) -> Option<Refusal>;
        fn second_search(&self) -> Option<Box<dyn SecondSearch + '_>>;
        fn omissions(&self, is_complete: bool) -> Omissions;
        fn linearization(&self, state: &[Word]) -> Option<Linearization>;
        fn declarations(&self) -> Option<&dyn Declarations>;
        fn labeller(&self) -> Option<Box<dyn Labeller + '_>>;
        fn observables(&self) -> &[ObservableCard];
        fn measured(&self, state: &[Word], index: usize, observable: usize) -> f64;
        fn measured_at_end(&self, state: &[Word], observable: usize) -> f64;
    }
}
