//! What can a system do for a search, beyond listing its states and steps?
//!
//! Each trait is one job, and [`SearchInternals`] holds a system's implementation of each. For example, a reduction (a
//! search that proves a property from fewer states) first calls `views.features()`. A system without internals returns
//! `[NoActors]`. No reduction supports that feature, so the full search decides its properties.
//!
//! A state is a vector of [`Word`]s.

use super::liveness::{ActionClasses, IdleSteps, PropertyConditions, StepFairness, TimerFairness, Urgency};
use super::merging::{Confirmation, Merging, PathConfirmation};
use super::tables::{ResourceUsage, SavedTables, StepCache};
use crate::hash_maps::Repeats;
use crate::system::{
    BareSystem, Batch, ConditionVerifier, Conflict, Feature, Label, NodeSystem, Oversight, Preserved, PropertySet,
    Shortcuts, StarSystem, Successors, SymmetryVerifier, Word,
};

/// A system's implementation of each job that searches need.
#[derive(Clone, Copy)]
pub struct SearchInternals<'a> {
    pub conditions: &'a dyn PropertyConditions,
    pub idling: &'a dyn IdleSteps,
    pub urgency: &'a dyn Urgency,
    pub merging: &'a dyn Merging,
    pub paths: &'a dyn PathConfirmation,
    pub usage: &'a dyn ResourceUsage,
    pub tables: &'a dyn SavedTables,
    pub work: &'a dyn WorkMeter,
    pub batches: &'a dyn BatchExpansion,
    pub cache: &'a dyn StepCache,
    pub timers: &'a dyn TimerFairness,
    pub views: &'a dyn ReductionViews,
    pub verifiers: &'a dyn Verifiers,
    pub confirmation: &'a dyn Confirmation,
    pub log: &'a dyn SearchLog,
    /// Without it, all steps of one kind form one instance.
    pub fairness: Option<&'a dyn StepFairness>,
    /// Without it, each position of the vector is a thread, and all steps are equally likely.
    pub labels: Option<&'a dyn StepLabels>,
    /// Without it, the kind of a step alone decides its fairness.
    pub classes: Option<&'a dyn ActionClasses>,
    /// Without it, the search itself evaluates step properties and asks for representatives.
    pub expansion: Option<&'a dyn OwnExpansion>,
    /// Without it, the search expands its levels again to find a path.
    pub recorded: Option<&'a dyn RecordedSteps>,
    /// Without it, nothing is known about the hash maps of the model.
    pub repeats: Option<&'a Repeats>,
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

/// Expands many states in a system whose successors are expensive to look at a second time, such as a design.
pub trait OwnExpansion: Sync {
    /// Adds the transitions of all states of a batch, under symmetry to the representatives. It evaluates the properties
    /// `open_steps` on the real steps.
    fn expand_batch(&self, batch: &mut Batch, open_steps: PropertySet) -> Vec<Expanded>;
}

/// What an [`OwnExpansion`] has noticed about the state of a batch with this index.
#[derive(Clone, Copy, Debug)]
pub enum Expanded {
    /// It has no step, not even one that is cut.
    Terminal(u8),
    /// Some steps out of it violate these properties.
    Violating(u8, PropertySet),
}

/// The steps of the batches so far, in a system whose first word numbers its states. The other words are the same in
/// all states.
pub trait RecordedSteps: Sync {
    /// Indexed by that word: the number of steps to the nearest target. It may be too large for a state that is on no
    /// shortest path from the start. `None` if some steps are not recorded.
    fn distances(&self, targets: &[Box<[Word]>]) -> Option<Vec<u32>>;
}

/// Describes steps for random walks. Callers use [`labelled`](crate::system::labelled).
pub trait StepLabels: Sync {
    /// Like [`successors`](crate::system::TransitionSystem::successors), with a [`Label`] for each transition.
    fn labelled(&self, state: &[Word], out: &mut Successors, labels: &mut Vec<Label>);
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

    /// Whether its code is described at run time, has one node, and has sent no message so far. Every reduction would then
    /// visit each state of that node.
    fn is_lone_dynamic_node(&self) -> bool;

    /// The name of the node with the most states so far, and their number.
    fn largest_node(&self) -> Option<(&str, usize)>;
}
