//! Deadlocks and liveness after a search in which ignored messages wait.
//!
//! Such a search treats every message in flight as one that still has to arrive. That hides no state of any node, but
//! it hides the runs on which a message has arrived in vain and is gone. Its violations are real, and its "holds" needs
//! three more steps:
//!
//! 1. [`gone`] computes, from the graph of each node, the states in which each message may be gone. [`certainty`] derives
//!    which steps are certain all the same.
//! 2. [`cautious`] is a view of the same states in which fairness requires only these steps. Every violation is one
//!    there too, and most properties hold even so.
//! 3. For the others, a second search applies the rules of `no_op = "consume"` to the [`tracked`] messages: those whose
//!    arrival matters where a cautious violation ends.
//!
//! The second search is exact, because a real violation ends in states where a cautious one does. Tracking fewer
//! messages can only hide violations, and is much cheaper. So a search with a sample of them comes first. On a
//! duplicating network, [`covering`] rules out deadlocks before either.

mod cautious;
mod certainty;
mod covering;
mod gone;
mod tracked;

use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use quorate_system::system::{Explain, Fairness, PropertySet, SecondSearch, SecondSystems, Word};

use self::cautious::Cautious;
use self::certainty::Certainty;
use self::tracked::Tracked;
use super::any::AnyCluster;
use super::rules::{Merged, Messages};
use crate::model::{Environment, NoOpDelivery};

/// The deadlock and liveness checks that a cluster cannot decide alone.
pub(super) struct Missed<'a> {
    any: &'a AnyCluster,
    certainty: Arc<Certainty<'a>>,
    tracked: Arc<Mutex<Tracked>>,
    /// `None` for properties that ask only which states can be reached.
    fairness: Option<Fairness>,
    cautious: Cautious<'a>,
}

impl<'a> Missed<'a> {
    /// `None` if the cluster decides everything.
    pub(super) fn of(cluster: &'a AnyCluster) -> Option<Self> {
        if cluster.steps.rules().tracked().is_some() || cluster.steps.rules().environment().consumes_no_ops() {
            return None;
        }
        Some(Self::new(cluster, Arc::new(Certainty::new(&cluster.steps)?), Arc::default(), None))
    }

    fn new(
        any: &'a AnyCluster,
        certainty: Arc<Certainty<'a>>,
        tracked: Arc<Mutex<Tracked>>,
        fairness: Option<Fairness>,
    ) -> Self {
        Self { any, cautious: Cautious::new(any, Arc::clone(&certainty), fairness), certainty, tracked, fairness }
    }

    fn tracked(&self) -> MutexGuard<'_, Tracked> {
        self.tracked.lock()
    }

    /// The cluster that tracks these messages.
    fn tracking(&self, messages: Messages) -> Arc<AnyCluster> {
        let rules = self.any.steps.rules();
        self.variant(rules.environment(), rules.merged(), Some(messages))
    }

    fn variant(&self, environment: &Environment, merged: Merged, tracked: Option<Messages>) -> Arc<AnyCluster> {
        Arc::new(self.any.variant(environment, merged, tracked).expect("the same was possible before"))
    }
}

impl SecondSearch for Missed<'_> {
    fn cautious(&self) -> &dyn Explain {
        &self.cautious
    }

    fn under(&self, fairness: Fairness) -> Option<Box<dyn SecondSearch + '_>> {
        Some(Box::new(Self::new(self.any, Arc::clone(&self.certainty), Arc::clone(&self.tracked), Some(fairness))))
    }

    fn surely_goes_on(&self, state: &[Word]) -> bool {
        self.certainty.surely_changes(state)
    }

    fn suspect(&self, state: &[Word]) -> bool {
        self.tracked().add(&self.certainty, state, self.fairness) || !self.certainty.reading_network().is_empty()
    }

    fn may_deadlock(&self, properties: PropertySet, has_room: &dyn Fn(usize) -> bool) -> PropertySet {
        if !self.any.steps.rules().inbox().keeps_delivered {
            return properties;
        }
        let tracking = self.tracking(self.tracked().messages(self.any.steps.graphs()));
        covering::deadlocks(&tracking, properties, has_room)
    }

    fn sample(&self) -> Option<Arc<dyn Explain>> {
        let messages = self.tracked().sample(self.any.steps.graphs())?;
        Some(self.tracking(messages))
    }

    fn systems(&self, properties: PropertySet) -> SecondSystems {
        let rules = self.any.steps.rules();
        let consuming = Environment { no_op: NoOpDelivery::Consume, ..rules.environment().clone() };
        let consuming =
            |groups| self.variant(&consuming, Merged { groups, drops_stale: false, ..rules.merged() }, None);
        // A condition that reads the network can depend on any message, anywhere on the run.
        let searched = match properties.intersection(self.certainty.reading_network()).is_empty() {
            true => self.tracking(self.tracked().messages(self.any.steps.graphs())),
            false => consuming(rules.merged().groups),
        };
        SecondSystems { searched, shown: consuming(None) }
    }
}
