//! Properties of a protocol.
//!
//! The condition of a property returns evidence: an `always` property returns evidence *against* the invariant, a
//! `sometimes` property evidence *of* the situation, and a `no_deadlock` property the work that remains. A liveness
//! property returns what is *missing*, or `None`. A property declares what it reads, and is evaluated only after steps
//! that change that.

use std::fmt;
use std::hash::Hash;
use std::marker::PhantomData;

use quorate_system::system::{Evidence, Fairness, PropertyCard, PropertyKind};
use stateright::actor::Id;

use super::{Condition, Fields, Node, Property, Protocol, StepCondition, Topology, World};

impl<'a, P: Protocol> World<'a, P> {
    /// The node with this id.
    ///
    /// # Panics
    /// If there is none.
    pub fn node(&self, id: Id) -> &Node<'a, P::Actor> {
        &self.nodes[usize::from(id)]
    }
}

impl<P: Protocol> Property<P> {
    /// An invariant: it is true in every reachable state. Its condition returns evidence against it.
    pub fn always(name: &str, about: &str) -> PropertyBuilder<P> {
        PropertyBuilder::new(PropertyKind::Always, name, about)
    }

    /// A situation that must be reachable. Otherwise other properties may hold only because nothing happens. Its
    /// condition returns evidence of the situation.
    pub fn sometimes(name: &str, about: &str) -> PropertyBuilder<P> {
        PropertyBuilder::new(PropertyKind::Sometimes, name, about)
    }

    /// No work remains in a state from which only a fault can change a node or the history. Its condition returns the
    /// work that remains.
    pub fn no_deadlock(name: &str, about: &str) -> PropertyBuilder<P> {
        PropertyBuilder::new(PropertyKind::NoDeadlock, name, about)
    }

    /// An invariant of steps: a term never decreases, a decision never changes. Its condition gets what it reads before
    /// and after a step, and returns evidence against the invariant. It is evaluated only for steps that change what it
    /// reads.
    pub fn always_step(name: &str, about: &str) -> StepPropertyBuilder<P> {
        StepPropertyBuilder { card: PropertyCard::new(name, PropertyKind::AlwaysStep, about), protocol: PhantomData }
    }

    /// Every run reaches a state in which nothing is missing. Its condition returns what is missing.
    pub fn eventually(name: &str, about: &str) -> PropertyBuilder<P> {
        PropertyBuilder::new(PropertyKind::Eventually, name, about)
    }

    /// Every request is answered. Its condition returns what is missing. Every state in which something is missing
    /// contains a request, unless [`Property::when`] restricts them.
    pub fn leads_to(name: &str, about: &str) -> PropertyBuilder<P> {
        PropertyBuilder::new(PropertyKind::LeadsTo, name, about)
    }

    /// Every run reaches a point after which nothing is missing any more. Its condition returns what is missing.
    pub fn eventually_always(name: &str, about: &str) -> PropertyBuilder<P> {
        PropertyBuilder::new(PropertyKind::EventuallyAlways, name, about)
    }

    /// From every reachable state, some run leads to a state in which nothing is missing. Its condition returns what is
    /// missing.
    pub fn always_possible(name: &str, about: &str) -> PropertyBuilder<P> {
        PropertyBuilder::new(PropertyKind::AlwaysPossible, name, about)
    }

    /// Sets the fairness that a liveness property assumes. The default is weak fairness of all steps.
    #[must_use]
    pub fn under(mut self, fairness: Fairness) -> Self {
        self.card.fairness = fairness;
        self
    }

    /// For a `leads_to` property: a state contains a request if this condition returns evidence. The request is
    /// answered in a state in which the property's own condition returns `None`.
    ///
    /// For an `always_possible` property: the goal must be reachable only from the states in which this condition
    /// returns evidence. Use it to exempt the states in which a bound of the model is used up.
    ///
    /// # Panics
    /// If the property is of another kind, if `asked` is about steps, or if it is `by_world` for `always_possible`.
    #[must_use]
    pub fn when(mut self, asked: Condition<P>) -> Self {
        let is_possibility = self.card.kind == PropertyKind::AlwaysPossible;
        assert!(
            is_possibility || self.card.kind == PropertyKind::LeadsTo,
            "`when` is for `leads_to` and `always_possible`"
        );
        assert!(
            !is_possibility || !matches!(asked, Condition::World(_)),
            "`when` of `always_possible` cannot read messages"
        );
        assert!(!matches!(asked, Condition::Step(_)), "a request is a condition over states, not over steps");
        self.asked = Some(asked);
        self
    }
}

/// A property without its condition.
#[must_use = "add a condition with `by_history`, `by_nodes` or `by_world`"]
pub struct PropertyBuilder<P> {
    card: PropertyCard,
    protocol: PhantomData<fn() -> P>,
}

impl<P: Protocol> PropertyBuilder<P> {
    fn new(kind: PropertyKind, name: &str, about: &str) -> Self {
        Self { card: PropertyCard::new(name, kind, about), protocol: PhantomData }
    }

    /// The condition reads the history only.
    pub fn by_history(
        self,
        condition: impl Fn(&P, &P::History) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Property<P> {
        self.by(Condition::by_history(condition))
    }

    /// The condition reads only the fields of the history that [`fields!`](crate::fields) names.
    pub fn by_fields(self, condition: Fields<P, P::History>) -> Property<P> {
        self.by(Condition::Fields(condition))
    }

    /// The condition reads a value from each node, and evaluates the values, indexed by node.
    ///
    /// The less it reads, the less often it is evaluated: read `decided`, not the complete state.
    pub fn by_nodes<R: Clone + Eq + Hash + Send + Sync + 'static>(
        self,
        read: impl Fn(&P, &Node<'_, P::Actor>) -> R + Send + Sync + 'static,
        judge: impl Fn(&P, &[R]) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Property<P> {
        self.by(Condition::by_nodes(read, judge))
    }

    /// Like [`by_nodes`](Self::by_nodes), and the condition also reads a value from the history.
    pub fn by_nodes_and_history<R, H>(
        self,
        read_node: impl Fn(&P, &Node<'_, P::Actor>) -> R + Send + Sync + 'static,
        read_history: impl Fn(&P, &P::History) -> H + Send + Sync + 'static,
        judge: impl Fn(&P, &[R], &H) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Property<P>
    where
        R: Clone + Eq + Hash + Send + Sync + 'static,
        H: Clone + Eq + Hash + Send + Sync + 'static,
    {
        self.by(Condition::by_nodes_and_history(read_node, read_history, judge))
    }

    /// The condition reads the complete state. It is evaluated in every state, so it is expensive.
    pub fn by_world(
        self,
        condition: impl Fn(&P, &World<'_, P>) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Property<P> {
        self.by(Condition::by_world(condition))
    }

    /// Like [`by_world`](Self::by_world), and the condition also reads which links are cut.
    pub fn by_topology(
        self,
        condition: impl Fn(&P, &World<'_, P>, &Topology) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Property<P> {
        self.by_world(move |protocol, world| condition(protocol, world, &world.topology))
    }

    fn by(self, condition: Condition<P>) -> Property<P> {
        Property { card: self.card, condition, asked: None }
    }
}

/// A property of steps without its condition. Conditions get what they read before the step, then after it.
#[must_use = "add a condition with `by_history`, `by_nodes` or `by_world`"]
pub struct StepPropertyBuilder<P> {
    card: PropertyCard,
    protocol: PhantomData<fn() -> P>,
}

impl<P: Protocol> StepPropertyBuilder<P> {
    /// The condition reads the history only.
    pub fn by_history(
        self,
        condition: impl Fn(&P, &P::History, &P::History) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Property<P> {
        self.by(StepCondition::History(Box::new(condition)))
    }

    /// The condition reads a value from each node, and evaluates the values, indexed by node.
    pub fn by_nodes<R: Clone + Eq + Hash + Send + Sync + 'static>(
        self,
        read: impl Fn(&P, &Node<'_, P::Actor>) -> R + Send + Sync + 'static,
        judge: impl Fn(&P, &[R], &[R]) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Property<P> {
        self.by(StepCondition::by_nodes(read, judge))
    }

    /// The condition reads the complete state. It is evaluated for every step, so it is expensive.
    pub fn by_world(
        self,
        condition: impl Fn(&P, &World<'_, P>, &World<'_, P>) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Property<P> {
        self.by(StepCondition::World(Box::new(condition)))
    }

    fn by(self, condition: StepCondition<P>) -> Property<P> {
        Property { card: self.card, condition: Condition::Step(condition), asked: None }
    }
}

impl<P: Protocol> fmt::Debug for Property<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Property").field("card", &self.card).finish_non_exhaustive()
    }
}
