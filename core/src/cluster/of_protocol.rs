//! The cluster of a statically known protocol type.

use std::fmt;
use std::marker::PhantomData;

use super::any::AnyCluster;
use crate::behaviour::Erase;
use crate::model::{Environment, Protocol, Reductions};
use crate::system::{self, Explain, PropertySet, SecondSearch, TransitionSystem, Word, forward, forward_group};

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

#[deny(clippy::missing_trait_methods)]
impl<P: Protocol> TransitionSystem for Cluster<P> {
    forward_group!(any: tables);
    forward_group!(any: steps);
    forward! { |this| this.any;
        fn initial(&self) -> Vec<Box<[Word]>>;
        fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet;
        fn asks(&self, state: &[Word], open: PropertySet) -> PropertySet;
        fn confirm_path(&self, states: &[Box<[Word]>], steps: &[usize]) -> Result<(), String>;
    }
}

#[deny(clippy::missing_trait_methods)]
impl<P: Protocol> Explain for Cluster<P> {
    forward_group!(any: explanations);
    forward! { |this| this.any;
        fn second_search(&self) -> Option<Box<dyn SecondSearch + '_>>;
        fn report_internals(&self) -> system::ReportInternals<'_>;
    }
}
