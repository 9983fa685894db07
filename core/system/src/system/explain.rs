//! What does a report need of a model?
//!
//! A search returns a path as vectors of integers and indices of transitions. [`Explain`] turns those into plain data.
//! For a lamp whose only word is its level, and which must stay below level 2:
//!
//! ```text
//! action([1], 0)           the first transition out of [1]: the lamp is turned up
//! snapshot([2])            one node, with the level 2
//! evidence([2], below-2)   "the level is 2"
//! evidence([1], below-2)   None
//! ```
//!
//! A *finding* is a violation, or a witness of a `sometimes` property. A property is named by its index.
//!
//! The file also has [`Instantiated`] and [`SecondSearch`], because those traits return further systems.

use std::sync::Arc;

#[cfg(doc)]
use super::ShowsIn;
use super::environment::Environment;
use super::{
    Action, Evidence, Fairness, PropertySet, Pruned, Pruning, ReportInternals, Snapshot, TransitionSystem, Word,
};

/// A [`TransitionSystem`] that can decode its states and steps into plain data.
pub trait Explain: TransitionSystem {
    /// The transition with the given index in the order of [`TransitionSystem::successors`]. It may compute all those
    /// before it, so a loop over the transitions of a state needs [`actions`](Self::actions).
    ///
    /// # Panics
    /// If `state` has no such transition.
    fn action(&self, state: &[Word], index: usize) -> Action;

    /// The actions of the first `count` transitions out of `state`. A system may compute them faster together.
    fn actions(&self, state: &[Word], count: usize) -> Vec<Action> {
        (0..count).map(|index| self.action(state, index)).collect()
    }

    /// The whole state, as plain data.
    fn snapshot(&self, state: &[Word]) -> Snapshot;

    /// Describes the property's finding in `state`, if it has one.
    fn evidence(&self, state: &[Word], property: usize) -> Option<Evidence>;

    /// How to decide deadlocks and [liveness properties](ShowsIn::Graph) if this system omits runs that could violate
    /// them. Violations found in this system are still real, but their absence proves nothing. Called after a complete
    /// search.
    fn second_search(&self) -> Option<Box<dyn SecondSearch + '_>>;

    /// The further jobs that this system does for reports.
    fn report_internals(&self) -> ReportInternals<'_>;

    /// The protocol and the environment that have exactly the runs of this system. So a wrapper that changes the runs
    /// has none.
    fn instantiated(&self) -> Option<&dyn Instantiated> {
        None
    }
}

/// A protocol in an environment. It builds the related systems that a verdict or a replay needs.
pub trait Instantiated {
    /// The network, the faults and the model of time.
    fn environment(&self) -> &Environment;

    /// A new system of the same protocol and properties in this environment, without reductions.
    fn in_environment(&self, environment: &Environment) -> Option<Box<dyn Explain>>;

    /// A new system with one state for all that these exchanges of neighbours map to each other, whose steps may also prune.
    /// The pairs must be in ascending order. `None` if it would merge nothing, or if the pairs are too many, or change the
    /// connections or the cut links.
    fn quotient(&self, pairs: &[[usize; 2]], pruning: Option<&Pruning>) -> Option<Box<dyn Explain>>;

    /// Whether a quotient may prune: the system has calls, and no property can see the messages in flight.
    fn can_prune(&self) -> bool;

    /// A state without what the steps of this quotient prune.
    fn pruned(&self, state: &[Word]) -> Box<[Word]>;

    /// What the steps of this quotient have pruned so far.
    fn pruning_outcome(&self) -> Pruned;

    /// The same system with the names that each release wrote into traces, if those may differ.
    fn with_former_names(&self) -> Vec<Box<dyn Explain>>;

    /// What the reductions search in the place of this system, if it is an `ActorModel` with a declaration.
    fn declared_form(&self) -> Option<Box<dyn Explain>>;

    /// How the protocol is written.
    fn form(&self) -> ModelForm;

    /// Those of the `proved` properties whose proofs rest on a wrong declaration of what a condition reads.
    fn wrongly_declared(&self, proved: PropertySet) -> PropertySet;

    /// For each property: for how many nodes it has a condition of its own. The system has only the one for the `subject`
    /// of its environment.
    fn subject_counts(&self) -> &[usize];

    /// In how many ways nodes can crash within their first start, apart from not at all. The system has only the one that
    /// its environment names. `None` if they are too many to search.
    fn interrupted_start_count(&self) -> Option<u32>;

    /// The environment in which the system has all steps that its faults allow. `None` if it has them already.
    fn widest_environment(&self) -> Option<Environment>;

    /// Whether the assumption about resends is made, and a node lacks a resend before it has taken any step.
    fn lacks_resend_at_start(&self) -> bool;
}

/// How a protocol is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ModelForm {
    /// As a `Protocol` in Rust.
    Compiled,
    /// As a description at run time, such as that of a model in Python.
    Dynamic,
    /// As an `ActorModel` of stateright, with its real conditions.
    Actors,
    /// As an `ActorModel` whose conditions see only what their author has declared.
    DeclaredActors,
}

/// Whether a step property is violated before any step: `state` is the initial one, and the property claims something
/// else of it.
///
/// Only a cluster has such claims. It has evidence for a step property in a single state exactly in this case. Another
/// system may return evidence there for any reason, so it is not asked. A cluster, and any wrapper of one, is recognised
/// by its declarations.
pub fn is_wrong_start(system: &dyn Explain, state: &[Word], property_ix: usize) -> bool {
    let is_cluster = system.report_internals().declarations.is_some();
    is_cluster && system.evidence(state, property_ix).is_some()
}

/// Delegates deadlock and liveness checking to other systems. See [`Explain::second_search`].
///
/// For example, a cluster keeps a message in flight while its receiver ignores it. That hides the runs in which the
/// message arrives without effect and is gone, and one of those may never reach its goal. After a complete search:
///
/// 1. The search checks each property in the [cautious](Self::cautious) system, where such a message need not arrive. A
///    property without a finding there holds.
/// 2. It passes the states in which the other properties fail to [`suspect`](Self::suspect).
/// 3. It searches [`systems`](Self::systems), which has the hidden runs that matter in those states. That result is exact.
#[allow(unused_variables, reason = "the defaults ignore their arguments")]
pub trait SecondSearch: Sync {
    /// The same states and steps, without fairness for steps whose cause may have been missed. A property with no
    /// finding here has none in any run.
    fn cautious(&self) -> &dyn Explain;

    /// The second search for properties that assume this fairness, or `None` if `self` serves for them. A state that it
    /// [suspects](Self::suspect) counts for `self` too.
    fn under(&self, fairness: Fairness) -> Option<Box<dyn SecondSearch + '_>> {
        None
    }

    /// A quick test: `true` only if `state` is no deadlock of the cautious system.
    fn surely_goes_on(&self, state: &[Word]) -> bool {
        false
    }

    /// Reports a state in which a violation of the cautious system ends, so that the events which may be missed in it
    /// are tracked. Returns `false` if there are none.
    fn suspect(&self, state: &[Word]) -> bool;

    /// Called after the last [`suspect`](Self::suspect). It tracks whatever else an exact search needs, and returns
    /// whether there was anything.
    fn suspect_all(&self) -> bool {
        false
    }

    /// The deadlock properties among `properties` that may be violated, by a test that is cheaper than a search of
    /// [`systems`](Self::systems). The default rules out none. The test passes its size in bytes to `has_room`, and must
    /// end soon after that returns `false`.
    fn may_deadlock(&self, properties: PropertySet, has_room: &dyn Fn(usize) -> bool) -> PropertySet {
        properties
    }

    /// A system with some of the runs of [`systems`](Self::systems) and far fewer states, if there is one.
    fn sample(&self) -> Option<Arc<dyn Explain>> {
        None
    }

    /// The systems that confirm or refute the findings of these properties.
    fn systems(&self, properties: PropertySet) -> SecondSystems;
}

/// The systems that decide deadlocks and liveness.
pub struct SecondSystems {
    /// The system to search.
    pub searched: Arc<dyn Explain>,
    /// The system used for traces. It has every run of `searched`.
    pub shown: Arc<dyn Explain>,
}

/// Of the `candidates` among the transitions out of `state`, the one with the smallest action. Each candidate is
/// an index with any data. Of equal actions, the smallest candidate wins.
pub fn least_by_action<T: Ord>(
    system: &dyn Explain,
    state: &[Word],
    mut candidates: Vec<(usize, T)>,
) -> Option<(usize, T)> {
    if candidates.len() <= 1 {
        return candidates.pop();
    }

    let last = candidates.iter().map(|(index, _)| *index).max()?;
    let actions = system.actions(state, last + 1);
    candidates.into_iter().min_by(|one, other| (&actions[one.0], one).cmp(&(&actions[other.0], other)))
}
