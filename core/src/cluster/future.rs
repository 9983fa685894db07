//! Decides deadlocks and liveness when messages can be missed.
//!
//! A delivery that changes nothing is not a step, and the message stays in flight. That loses no behaviour: the message
//! may as well arrive later. But it hides runs on which the message is gone, and with them deadlocks and runs that wait
//! forever. On a duplicating network the same is true of every message that has arrived.
//!
//! Only some messages can be missed: those that may have arrived and be gone in one state of their receiver, and are
//! useful in a later one. When a search is over, they are known from the steps of each node. If there are any,
//! deadlocks and liveness are decided by a second search. In it each of these messages is marked as soon as it may have
//! arrived. A marked message may still arrive, but fairness does not require it. So one mark stands for both runs, the
//! one that has the message and the one that misses it, and there are only a few extra states.

use std::cmp::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hashbrown::HashSet;

use super::any::{AnyCluster, Messages, Missable};
use super::cautious::Cautious;
use super::moves::{self, Manner, Move};
use crate::behaviour::{Behaviour, Kind};
use crate::model::{Environment, NoOpDelivery, Reductions};
use crate::sort::Arrange;
use crate::system::{Explain, Future, FutureSystems, PropertySet, ShowsIn, Word};

/// The deadlock and liveness checks that a cluster cannot decide alone.
pub(super) struct Undecided<'a> {
    cluster: &'a AnyCluster,
    cautious: Cautious<'a>,
    suspicion: Mutex<Suspicion>,
}

/// The messages that matter to the properties with findings.
#[derive(Default)]
struct Suspicion {
    /// For each state in which something was found: the messages that may have been missed there, by receiver.
    missed: Vec<Vec<(usize, u32)>>,
    tracked: Messages,
    searched: Option<Arc<AnyCluster>>,
    /// Shared by all searches, because their findings are stored as states of this cluster.
    shown: Option<Arc<AnyCluster>>,
}

impl Suspicion {
    /// Tracks a message and, under symmetry, its images. A state can represent others only if their messages are
    /// tracked too.
    fn track(&mut self, cluster: &AnyCluster, node: usize, message: u32) {
        self.tracked[node].insert(message);
        let Some(quotient) = &cluster.quotient else { return };
        for permutation in quotient.group.others() {
            let image = cluster.behaviour.rename(Kind::Message, message, quotient.group.images(permutation));
            self.tracked[quotient.image_of_node(node, permutation)].insert(image);
        }
    }

    /// Tracks one message from each list that has none tracked. It is chosen by content, so that threads do not affect
    /// the result. Under symmetry that choice would depend on names, so all are tracked.
    fn settle(&mut self, cluster: &AnyCluster) {
        if cluster.quotient.is_some() {
            for (node, message) in std::mem::take(&mut self.missed).into_iter().flatten() {
                self.track(cluster, node, message);
            }
            return;
        }
        let behaviour: &dyn Behaviour = &*cluster.behaviour;
        let compare = |one: &(usize, u32), other: &(usize, u32)| behaviour.compare(Kind::Message, one.1, other.1);
        for missed in &mut self.missed {
            missed.arrange_by(compare);
        }
        let all = |one: &Vec<(usize, u32)>, other: &Vec<(usize, u32)>| {
            let pairs = one.iter().zip(other).map(|(one, other)| compare(one, other));
            pairs.fold(Ordering::Equal, Ordering::then).then(one.len().cmp(&other.len()))
        };
        self.missed.arrange_by(all);
        for missed in self.missed.drain(..) {
            if let Some((node, message)) = missed.first()
                && !missed.iter().any(|(node, message)| self.tracked[*node].contains(message))
            {
                self.tracked[*node].insert(*message);
            }
        }
    }
}

impl<'a> Undecided<'a> {
    /// `None` if the cluster decides everything.
    pub(super) fn of(cluster: &'a AnyCluster) -> Option<Self> {
        let is_consuming = cluster.environment.no_op == NoOpDelivery::Consume;
        if cluster.missable.is_some() || is_consuming || cluster.environment.forgets_arrived() {
            return None;
        }
        let gone = cluster.missable_messages();
        let missable: Messages = gone.iter().map(|of_node| of_node.keys().copied().collect()).collect();
        let tracked = vec![HashSet::default(); missable.len()];
        let is_decided = missable.iter().all(HashSet::is_empty);
        let suspicion = Mutex::new(Suspicion { tracked, ..Suspicion::default() });
        (!is_decided).then(|| Self { cluster, cautious: Cautious::new(cluster, missable, gone), suspicion })
    }

    fn suspicion(&self) -> MutexGuard<'_, Suspicion> {
        self.suspicion.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Future for Undecided<'_> {
    fn cautious(&self) -> &dyn Explain {
        &self.cautious
    }

    fn surely_goes_on(&self, state: &[Word]) -> bool {
        self.cautious.surely_goes_on(state)
    }

    fn suspect(&self, state: &[Word]) -> bool {
        if self.cautious.repeats(state) {
            return false;
        }
        let missed = self.cautious.missed_in(state);
        self.suspicion().missed.push(missed);
        true
    }

    fn suspect_all(&self) -> bool {
        let mut suspicion = self.suspicion();
        suspicion.tracked.clone_from(&self.cautious.missable);
        // More messages may have been added since the last search. A cluster that consumes no-ops needs no marks.
        let searched = suspicion.searched.as_ref().map(|searched| searched.missable.as_ref());
        searched.is_none_or(|missable| missable.is_some_and(|missable| missable.tracked != self.cautious.missable))
    }

    fn refine(&self, state: &[Word]) -> bool {
        let mut suspicion = self.suspicion();
        let Some(searched) = suspicion.searched.clone() else { return false };
        let untracked = searched.untracked_in(state);
        for (node, message) in &untracked {
            suspicion.track(self.cluster, *node, *message);
        }
        !untracked.is_empty()
    }

    fn systems(&self, properties: PropertySet) -> FutureSystems {
        let AnyCluster { behaviour, environment, quotient, stale, .. } = self.cluster;
        let reductions = Reductions { symmetry: quotient.is_some(), stale_messages: stale.is_some() };
        let cluster = |environment: &Environment, reductions, missable| {
            let cluster = AnyCluster::new(Arc::clone(behaviour), environment, reductions, missable);
            Arc::new(cluster.expect("the same was possible before"))
        };
        let consuming = Environment { no_op: NoOpDelivery::Consume, ..environment.clone() };
        let mut suspicion = self.suspicion();
        suspicion.settle(self.cluster);
        // Timed messages have no room for marks, and a property that reads the network must not see messages that may
        // be gone.
        let depends_on_network = properties.iter().any(|ix| self.cautious.depends_on_network(ix));
        let searched = if environment.timing().is_none() && !depends_on_network {
            let missable = Missable { all: self.cautious.missable.clone(), tracked: suspicion.tracked.clone() };
            cluster(environment, reductions, Some(missable))
        } else {
            cluster(&consuming, Reductions { stale_messages: false, ..reductions }, None)
        };
        suspicion.searched = Some(Arc::clone(&searched));
        let shown = suspicion.shown.get_or_insert_with(|| cluster(&consuming, Reductions::NONE, None));
        FutureSystems { searched, shown: Arc::clone(shown) as Arc<dyn Explain> }
    }
}

impl AnyCluster {
    /// The deadlock and liveness properties whose conditions read the whole state.
    pub(super) fn reading_world(&self) -> PropertySet {
        let cards = &self.conditions.cards;
        PropertySet::of(cards.len(), |ix| {
            let is_of_future = matches!(cards[ix].kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph);
            is_of_future && self.reads_world(ix)
        })
    }

    /// The messages that may have been missed and are useful in `state`, without those that are tracked.
    fn untracked_in(&self, state: &[Word]) -> Vec<(usize, u32)> {
        let mut untracked = Vec::new();
        for (node, tables) in self.nodes.iter().enumerate() {
            let steps = moves::read(self.moves(node, state[node])).filter(|step| step.manner == Manner::Untracked);
            let message = |step: Move<'_>| tables.message_at(state[node], step.number as usize);
            untracked.extend(steps.map(|step| (node, tables.messages.get(message(step)).message)));
        }
        untracked
    }
}
