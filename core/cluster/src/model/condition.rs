//! Conditions over states and steps, and what they read.

use std::hash::Hash;
use std::marker::PhantomData;

use quorate_system::store::{Values, cast};
use quorate_system::system::Evidence;

use super::{Assumption, Condition, Node, Nodes, NodesStep, Protocol, StepCondition, World};

impl<P: Protocol> Condition<P> {
    /// A condition that reads the history only.
    #[inline]
    pub fn by_history(condition: impl Fn(&P, &P::History) -> Option<Evidence> + Send + Sync + 'static) -> Self {
        Self::History(Box::new(condition))
    }

    /// A condition that reads a value from each node, and evaluates the values, indexed by node.
    #[inline]
    pub fn by_nodes<R: Clone + Eq + Hash + Send + Sync + 'static>(
        read: impl Fn(&P, &Node<'_, P::Actor>) -> R + Send + Sync + 'static,
        judge: impl Fn(&P, &[R]) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Self {
        Self::Nodes(Box::new((read, judge, Readings::new())))
    }

    /// Like [`by_nodes`](Self::by_nodes), and the condition also reads a value from the history.
    #[inline]
    pub fn by_nodes_and_history<R, H>(
        read_node: impl Fn(&P, &Node<'_, P::Actor>) -> R + Send + Sync + 'static,
        read_history: impl Fn(&P, &P::History) -> H + Send + Sync + 'static,
        judge: impl Fn(&P, &[R], &H) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Self
    where
        R: Clone + Eq + Hash + Send + Sync + 'static,
        H: Clone + Eq + Hash + Send + Sync + 'static,
    {
        Self::Nodes(Box::new((read_node, read_history, judge, Readings::new(), Readings::new())))
    }

    /// A condition that reads the whole state.
    #[inline]
    pub fn by_world(condition: impl Fn(&P, &World<'_, P>) -> Option<Evidence> + Send + Sync + 'static) -> Self {
        Self::World(Box::new(condition))
    }
}

impl<P: Protocol> StepCondition<P> {
    /// A condition that reads a value from each node, and evaluates the values before and after a step.
    #[inline]
    pub fn by_nodes<R: Clone + Eq + Hash + Send + Sync + 'static>(
        read: impl Fn(&P, &Node<'_, P::Actor>) -> R + Send + Sync + 'static,
        judge: impl Fn(&P, &[R], &[R]) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Self {
        Self::Nodes(Box::new((read, judge, Readings::new())))
    }
}

/// How a condition reads a node, how it judges the readings, and those seen so far.
///
/// A tuple, so that its code is compiled with the protocol that the closures belong to.
type NodeReadings<R, F, G> = (F, G, Readings<R>);

/// A condition on nodes and the history: its three closures, the readings of nodes, and those of histories.
type MixedReadings<R, H, F, E, G> = (F, E, G, Readings<R>, Readings<H>);

struct Readings<R> {
    values: Box<Values>,
    of: PhantomData<fn() -> R>,
}

impl<R: Clone + 'static> Readings<R> {
    fn new() -> Self {
        Self { values: Values::new(), of: PhantomData }
    }

    #[inline(never)]
    fn cloned(&self, numbers: &[u32]) -> Vec<R> {
        let mut readings = Vec::with_capacity(numbers.len());
        for number in numbers {
            readings.push(cast::<R>(self.values.get(*number)).clone());
        }
        readings
    }
}

impl<P, R, F, G> Nodes<P> for NodeReadings<R, F, G>
where
    P: Protocol,
    R: Clone + Eq + Hash + Send + Sync + 'static,
    F: Fn(&P, &Node<'_, P::Actor>) -> R + Send + Sync + 'static,
    G: Fn(&P, &[R]) -> Option<Evidence> + Send + Sync + 'static,
{
    fn reading(&self, protocol: &P, node: &Node<'_, P::Actor>) -> u32 {
        self.2.values.intern(&(self.0)(protocol, node))
    }

    fn judge(&self, protocol: &P, readings: &[u32]) -> Option<Evidence> {
        (self.1)(protocol, &self.2.cloned(readings))
    }
}

impl<P, R, H, F, E, G> Nodes<P> for MixedReadings<R, H, F, E, G>
where
    P: Protocol,
    R: Clone + Eq + Hash + Send + Sync + 'static,
    H: Clone + Eq + Hash + Send + Sync + 'static,
    F: Fn(&P, &Node<'_, P::Actor>) -> R + Send + Sync + 'static,
    E: Fn(&P, &P::History) -> H + Send + Sync + 'static,
    G: Fn(&P, &[R], &H) -> Option<Evidence> + Send + Sync + 'static,
{
    fn reading(&self, protocol: &P, node: &Node<'_, P::Actor>) -> u32 {
        self.3.values.intern(&(self.0)(protocol, node))
    }

    fn judge(&self, protocol: &P, readings: &[u32]) -> Option<Evidence> {
        let (history, nodes) = readings.split_last().expect("the last reading is that of the history");
        (self.2)(protocol, &self.3.cloned(nodes), cast::<H>(self.4.values.get(*history)))
    }

    fn reads_history(&self) -> bool {
        true
    }

    fn history_reading(&self, protocol: &P, history: &P::History) -> u32 {
        self.4.values.intern(&(self.1)(protocol, history))
    }
}

impl<P, R, F, G> NodesStep<P> for NodeReadings<R, F, G>
where
    P: Protocol,
    R: Clone + Eq + Hash + Send + Sync + 'static,
    F: Fn(&P, &Node<'_, P::Actor>) -> R + Send + Sync + 'static,
    G: Fn(&P, &[R], &[R]) -> Option<Evidence> + Send + Sync + 'static,
{
    fn reading(&self, protocol: &P, node: &Node<'_, P::Actor>) -> u32 {
        self.2.values.intern(&(self.0)(protocol, node))
    }

    fn judge(&self, protocol: &P, before: &[u32], after: &[u32]) -> Option<Evidence> {
        (self.1)(protocol, &self.2.cloned(before), &self.2.cloned(after))
    }
}

impl<P: Protocol> Assumption<P> {
    /// An assumption. `broken` returns evidence where it does not hold.
    ///
    /// # Panics
    /// If `broken` is about steps.
    pub fn new(name: &'static str, about: &'static str, broken: Condition<P>) -> Self {
        assert!(!matches!(broken, Condition::Step(_)), "an assumption must be a state condition");
        Self { name, about, broken }
    }
}
