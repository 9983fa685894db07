//! The search for deadlocks and liveness in runs that a system omits.

use std::sync::Arc;

use super::{Explain, Fairness, PropertySet, Word};

/// Delegates deadlock and liveness checking to other systems. See [`Explain::second_search`].
#[allow(unused_variables, reason = "the defaults ignore their arguments")]
pub trait SecondSearch: Sync {
    /// The same states and steps, without fairness for steps whose cause may have been missed. A property with no
    /// finding here has none in any run.
    fn cautious(&self) -> &dyn Explain;

    /// The view for properties that assume this fairness, if it is another one. What it [suspects](Self::suspect) counts
    /// for this one too.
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

    crate::compat::former_methods!(trait SecondSearch);

    /// Those of these deadlock properties that may be violated, by a test that is cheaper than a search of
    /// [`systems`](Self::systems). It must end soon after `has_room`, given its bytes, returns `false`.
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
