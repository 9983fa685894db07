//! What can a system do for a search, beyond listing its states and steps?
//!
//! Each trait is one job, and [`SearchInternals`] holds a system's implementation of each. For example, a reduction (a
//! search that proves a property from fewer states) first calls `views.features()`. A system without internals returns
//! `[NoActors]`. No reduction supports that feature, so the full search decides its properties.
//!
//! A state is a vector of [`Word`]s. The last part of the file defines [`SearchInternals::NONE`].

use crate::system::{
    BareSystem, Batch, ConditionVerifier, Conflict, FairInstance, Feature, Level, NodeSystem, Oversight, Preserved,
    PropertySet, Shortcuts, StarSystem, Successors, SymmetryVerifier, TimerClaims, Word,
};

/// A system's implementation of each job that searches need.
#[derive(Clone, Copy)]
pub struct SearchInternals<'a> {
    pub work: &'a dyn WorkMeter,
    pub batches: &'a dyn BatchExpansion,
    pub cache: &'a dyn StepCache,
    pub timers: &'a dyn TimerFairness,
    pub views: &'a dyn ReductionViews,
    pub verifiers: &'a dyn Verifiers,
    pub confirmation: &'a dyn PartialConfirmation,
    pub restoration: &'a dyn Restoration,
    pub log: &'a dyn SearchLog,
    /// Without it, the kind of a step alone decides its fairness.
    pub classes: Option<&'a dyn ActionClasses>,
    /// Without it, a search represents each successor on its own.
    pub representatives: Option<&'a dyn Representatives>,
}

/// Estimates the cost of a search without a clock, so that a limit on work ends it at the same point on every machine.
pub trait WorkMeter: Sync {
    /// The work in the model's own code so far, in steps of the full search. It depends only on the set of states that
    /// were expanded, and not on threads or time.
    fn code_work(&self) -> u64;

    /// The work so far of conditions that run in another process, in steps of the full search. Threads may repeat an
    /// evaluation, so no verdict may depend on this number.
    fn condition_work(&self) -> u64;

    /// The work so far of trying the events of nodes, most of which may change nothing and so give no step. Like the work
    /// in the code, it does not depend on threads. No other thread may expand states during the call.
    fn event_work(&self) -> u64;

    /// The work of one step of this system, in steps of a plain one.
    fn step_work(&self) -> u64;
}

/// Expands many states at once, which is faster than expanding each.
pub trait BatchExpansion: Sync {
    /// Adds the transitions of all states of a batch, none of which leaves the explored state space. Returns `false`,
    /// and adds nothing, if the states must be expanded one by one.
    fn expand_batch(&self, batch: &mut Batch) -> bool;
}

/// Keeps steps that could be computed again without calling the model's code.
pub trait StepCache: Sync {
    /// From now on, saves memory instead of time. The transitions stay the same.
    fn stop_growing(&self);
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

/// Computes the representatives of a state's successors, without numbering the successors themselves.
pub trait Representatives: Sync {
    /// Replaces `out` by the steps to the representatives that differ from `state`. Returns the properties among
    /// `open_steps` that a real step violates.
    fn expand(&self, state: &[Word], open_steps: PropertySet, out: &mut Successors) -> PropertySet;
}

/// Divides a system into nodes, for the reductions.
///
/// A view is valid only for a search that supports all [features](Self::features) of the system.
pub trait ReductionViews: Sync {
    /// The features that a reduction must support to search the system.
    fn features(&self) -> Vec<Feature>;

    /// The system without its network. `None` if it is not made of nodes.
    fn nodes(&self) -> Option<Box<dyn NodeSystem + '_>>;

    /// The system as a star, with a centre that resolves these conflicts. `None` unless two leaves remain.
    fn star(&self, conflicts: &[Conflict]) -> Option<Box<dyn StarSystem + '_>>;

    /// The system with one message at a time. `None` if its steps can depend on the others.
    fn bare(&self) -> Option<Box<dyn BareSystem + '_>>;

    /// The same, with the messages of the open calls in the bare state, so that calls may time out. `None` if the
    /// system has no such calls, or may tell their tags apart.
    fn bare_with_calls(&self) -> Option<Box<dyn BareSystem + '_>>;

    /// The largest number of copies that one message has in flight.
    fn most_copies(&self, state: &[Word]) -> usize;
}

/// Creates the verifiers that a reduction needs before it may treat nodes as interchangeable.
///
/// Each verifier is new. The methods return `None` if the system is not made of nodes.
pub trait Verifiers: Sync {
    /// A verifier for the conditions of the system, which has no states yet.
    fn condition_verifier(&self) -> Option<Box<dyn ConditionVerifier + '_>>;

    /// A verifier for exchanges of the system's nodes. `preserved` is what an exchange must keep.
    fn symmetry_verifier(&self, preserved: Preserved) -> Option<Box<dyn SymmetryVerifier + '_>>;
}

/// Parts of [`confirm`](crate::system::TransitionSystem::confirm), which verifies after a search that merging states
/// was sound.
pub trait PartialConfirmation: Sync {
    /// Verifies what it can between two levels of a search. If it returns `false`, `confirm` will fail.
    fn confirm_so_far(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> bool;

    /// After `confirm` has failed or was cancelled: whether the paths that
    /// [`confirm_path`](crate::system::TransitionSystem::confirm_path) accepts are runs of the model nevertheless.
    fn has_sound_paths(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> bool;
}

/// Says how far a search may trust a checkpoint.
pub trait Restoration: Sync {
    /// Whether [`restore_tables`](crate::system::TransitionSystem::restore_tables) has certainly given each word the
    /// meaning that it had in the same build. If not, the saved levels are searched again and compared.
    fn is_restored_exactly(&self) -> bool;
}

/// What a system has recorded while it computed steps.
pub trait SearchLog: Sync {
    /// How the system's rules may have left out runs so far.
    fn shortcuts(&self) -> Shortcuts;

    /// For each cached call of the model's code: a hash of its input, and one of its result. They depend only on content.
    fn hashed_calls(&self) -> Vec<(u64, u64)>;

    /// After a search that has computed every step: the code that has not run, and the durations that were ignored.
    fn unused(&self) -> Vec<Oversight>;

    /// The most copies that a message has had in flight, if those are so many that they probably have no bound.
    fn largest_pile(&self) -> Option<usize>;

    /// The name of the node with the most states so far, and their number.
    fn largest_node(&self) -> Option<(&str, usize)>;
}

impl SearchInternals<'_> {
    /// The internals of a system that has none. It is expanded state by state, and no reduction applies to it.
    pub const NONE: Self = Self {
        work: &NoInternals,
        batches: &NoInternals,
        cache: &NoInternals,
        timers: &NoInternals,
        views: &NoInternals,
        verifiers: &NoInternals,
        confirmation: &NoInternals,
        restoration: &NoInternals,
        log: &NoInternals,
        classes: None,
        representatives: None,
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

impl StepCache for NoInternals {
    fn stop_growing(&self) {}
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

/// Both answers leave the decision to `confirm`: it still runs at the end, and no path is trusted if it fails.
impl PartialConfirmation for NoInternals {
    fn confirm_so_far(&self, _: &(dyn Fn() -> bool + Sync)) -> bool {
        true
    }

    fn has_sound_paths(&self, _: &(dyn Fn() -> bool + Sync)) -> bool {
        false
    }
}

/// The contract of `restore_tables` is that words keep their meaning.
impl Restoration for NoInternals {
    fn is_restored_exactly(&self) -> bool {
        true
    }
}

impl SearchLog for NoInternals {
    fn largest_pile(&self) -> Option<usize> {
        None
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
