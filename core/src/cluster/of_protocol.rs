//! The cluster of a statically known protocol type.

use std::fmt;
use std::marker::PhantomData;

use super::any::AnyCluster;
use crate::behaviour::Erase;
use crate::model::{Environment, Protocol, Reductions};
use crate::system::{
    Action, Evidence, Explain, PropertyCard, PropertySet, ReportInternals, SearchInternals, SecondSearch, Snapshot,
    Successors, TransitionSystem, Word,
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
        let behaviour = protocol.erased().select_for(environment, None)?;
        Ok(Self { any: AnyCluster::new(behaviour, environment, reductions, None)?, of: PhantomData })
    }
}

impl<P: Protocol> TransitionSystem for Cluster<P> {
    fn word_count(&self) -> usize {
        self.any.word_count()
    }

    fn initial(&self) -> Vec<Box<[Word]>> {
        self.any.initial()
    }

    fn successors(&self, state: &[Word], out: &mut Successors) {
        self.any.successors(state, out)
    }

    fn properties(&self) -> &[PropertyCard] {
        self.any.properties()
    }

    fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet {
        self.any.findings(state, open)
    }

    fn step_findings(&self, before: &[Word], after: &[Word], open: PropertySet) -> PropertySet {
        self.any.step_findings(before, after, open)
    }

    fn internals(&self) -> SearchInternals<'_> {
        self.any.internals()
    }
}

impl<P: Protocol> Explain for Cluster<P> {
    fn action(&self, state: &[Word], index: usize) -> Action {
        self.any.action(state, index)
    }

    fn snapshot(&self, state: &[Word]) -> Snapshot {
        self.any.snapshot(state)
    }

    fn evidence(&self, state: &[Word], property: usize) -> Option<Evidence> {
        self.any.evidence(state, property)
    }

    fn second_search(&self) -> Option<Box<dyn SecondSearch + '_>> {
        self.any.second_search()
    }

    fn report_internals(&self) -> ReportInternals<'_> {
        self.any.report_internals()
    }
}
