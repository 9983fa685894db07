//! The cluster of a statically known protocol type.

use super::any::AnyCluster;
use crate::behaviour::Erase;
use crate::error::BuildError;
use crate::model::{Environment, Protocol, Reductions};

impl AnyCluster {
    /// The cluster of `protocol` in `environment`.
    ///
    /// The network is that of `environment`. Start from [`Protocol::environment`] to get the one that the protocol assumes.
    ///
    /// # Errors
    /// If a fault targets an unknown role, faults conflict, or an assumption is unknown or does not hold initially.
    pub fn of(protocol: impl Protocol, environment: &Environment) -> Result<Self, BuildError> {
        Self::reduced(protocol, environment, Reductions::NONE)
    }

    /// Like [`of`](Self::of), with these reductions.
    ///
    /// # Errors
    /// As [`of`](Self::of), and if a reduction is not possible here.
    pub fn reduced(
        protocol: impl Protocol,
        environment: &Environment,
        reductions: Reductions,
    ) -> Result<Self, BuildError> {
        Self::new(protocol.erased().select_for(environment, None)?, environment, reductions, None)
    }
}
