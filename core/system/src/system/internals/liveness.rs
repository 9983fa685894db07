//! What can a system say about its runs, for deadlocks and liveness?
//!
//! For "each request gets a reply", a state without the reply has a *finding*. That is no violation yet. The search also
//! needs to know whether a request [was made](PropertyConditions::asks), and which steps a
//! [fair run](StepFairness) must take.

#[cfg(doc)]
use crate::system::PropertyKind;
use crate::system::{FairInstance, FairInstances, Level, PropertySet, TimerClaims, Vacuity, Word};

/// Evaluates the parts of a property that its findings do not show.
pub trait PropertyConditions: Sync {
    /// The [`PropertyKind::LeadsTo`] properties in `open` whose trigger holds in `state`.
    fn asks(&self, state: &[Word], open: PropertySet) -> PropertySet;

    /// Whether the goal of a [`PropertyKind::AlwaysPossible`] property need not be reachable from `state`.
    fn is_exempt(&self, state: &[Word], property_ix: usize) -> bool;

    /// Whether a property's code panics in `state`. [`findings`](crate::system::TransitionSystem::findings) reports a panic as a finding.
    fn panics(&self, state: &[Word], property_ix: usize) -> bool;

    /// After a complete search in which a property holds: why it had nothing to judge, if that is certain.
    fn vacuity(&self, property_ix: usize) -> Option<Vacuity>;
}

/// Recognises the steps that make no progress.
pub trait IdleSteps: Sync {
    /// Whether two states have the same nodes, storage and history. A step between such states is *idle*: it only
    /// moves messages, timers, choices, clocks or tasks. Idle steps are no way out of a [deadlock](crate::system::is_deadlock).
    fn is_idle(&self, before: &[Word], after: &[Word]) -> bool;

    /// A quick test: `false` only if no step out of `state` is [idle](Self::is_idle), or some step is neither idle nor a
    /// fault nor optional.
    fn may_idle(&self, state: &[Word]) -> bool;
}

/// Says where time must wait for a step.
pub trait Urgency: Sync {
    /// Whether an infinite sequence of instantaneous steps can keep time from passing.
    fn can_stall(&self) -> bool;

    /// Whether something must happen in `state` before time passes.
    fn is_urgent(&self, state: &[Word]) -> bool;
}

/// Groups steps for fairness. Callers use [`fair_instances`](crate::system::fair_instances).
pub trait StepFairness: Sync {
    /// Writes the fairness instances enabled in `state` to `out`. An instance is a set of steps that a fair run must not
    /// put off forever, such as the deliveries of one message.
    fn fair_instances(&self, state: &[Word], out: &mut FairInstances);
}

/// Describes timers for fairness.
pub trait TimerFairness: Sync {
    /// What the transitions of `state` do not show about its timers: which are set again, and which are deadlines.
    fn timer_claims(&self, state: &[Word]) -> TimerClaims;
}

/// The classes of actions to which a design gives their own fairness. Each is one instance.
pub trait ActionClasses: Sync {
    /// The declared level of a class. It has the lower of this and the level that the check gives to its kind of step.
    fn level_max(&self, instance: FairInstance) -> Level;

    /// What reports call a class.
    fn name(&self, instance: FairInstance) -> String;
}
