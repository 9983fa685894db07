//! What must a reduction provide, and which properties may it be given?
//!
//! Take a system with the properties `exclusion` and `few-messages`, which reads the network. If the reduced search
//! [supports](Reduction::supports) each feature of the system, [`decidable`] returns what that search
//! [accepts](Reduction::accepts), which includes only `exclusion`. One feature that it does not support
//! rules out both, because its argument for soundness then does not cover the system.

use quorate_search::engine::{Method, StopReason};
use quorate_system::system::{Explain, FairnessOverride, Feature, PropertySet};

use super::ledger::Ledger;
use super::obstacle::Obstacle;

/// A search that proves properties without visiting every state.
pub trait Reduction: Sync {
    /// The name of the reduction, and the kind of system that it needs.
    fn card(&self) -> ReductionCard;

    /// Whether the reduction's argument for soundness covers systems with this feature. The match must not have a
    /// wildcard, so that a new feature does not compile until each reduction has considered it.
    fn supports(&self, feature: Feature) -> bool;

    /// The properties that the reduction can decide, in a system whose features it supports.
    ///
    /// # Errors
    /// If something other than a feature rules the system out.
    fn accepts(&self, system: &dyn Explain, fairness: FairnessOverride) -> Result<PropertySet, Obstacle>;

    /// The properties for which the reduction never has a finding. If it accepts one, it proves it or gives it up.
    fn only_proves(&self, _system: &dyn Explain) -> PropertySet {
        PropertySet::EMPTY
    }

    /// Chooses the `open` properties that the next search takes together. The caller builds a system for only these,
    /// which can be smaller. By default one search takes all.
    fn next_group(&self, _system: &dyn Explain, open: PropertySet) -> PropertySet {
        open
    }

    /// Closes at least one open property of the ledger. The caller starts it again for those that stay open.
    ///
    /// # Errors
    /// At a limit or an obstacle. What the ledger has recorded until then is valid.
    fn prove(&self, ledger: &mut Ledger<'_>) -> Result<(), StopReason>;
}

/// The fixed facts about a reduction.
#[derive(Clone, Copy, Debug)]
pub struct ReductionCard {
    /// The name of the reduction.
    pub method: Method,
    /// Whether the reduction needs a system in which a message is gone once its receiver has ignored it.
    pub consumes_no_ops: bool,
    /// The properties that the reduction [accepts](Reduction::accepts), in words.
    pub scope: &'static str,
    /// When `auto` starts it.
    pub start: Start,
    /// Whether it is the cheapest reduction where it suits a model, and gives up early elsewhere. `auto` then favours it. At
    /// most one reduction may say so.
    pub is_cheapest: bool,
}

/// When `auto` starts a reduction beside the full search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    /// As soon as the full search shares its time.
    AtOnce,
    /// Once no other reduction may decide the check.
    AsLastResort,
    /// Once the copies of a message pile up in the full search. It then has a share of its own.
    WhenCopiesPileUp,
}

/// The properties of a system that a reduction can decide. A reduction is sound only for these, so ask this before it
/// gets a ledger.
///
/// # Errors
/// The first feature of the system that the reduction does not support, or its own reason to decline the system.
pub fn decidable(
    reduction: &dyn Reduction,
    system: &dyn Explain,
    fairness: FairnessOverride,
) -> Result<PropertySet, Obstacle> {
    match system.internals().views.features().into_iter().find(|feature| !reduction.supports(*feature)) {
        Some(feature) => Err(Obstacle::Unsupported(feature)),
        None => reduction.accepts(system, fairness),
    }
}
