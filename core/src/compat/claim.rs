//! The former builders of properties.

use crate::model::{Node, Property, PropertyBuilder, Protocol, StepPropertyBuilder, World};
use crate::system::{Evidence, PropertyCard, PropertyKind};

/// The former [`PropertyBuilder`].
#[deprecated(note = "use the constructors of `Property`, such as `Property::always`")]
#[must_use = "add a condition with `by_history`, `by_nodes` or `by_world`"]
pub struct Claim {
    card: PropertyCard,
}

impl Claim {
    fn new(kind: PropertyKind, name: &str, about: &str) -> Self {
        Self { card: PropertyCard::new(name, kind, about) }
    }

    /// An invariant, which holds in every reachable state. [`Property::always`] replaces this.
    pub fn always(name: &str, about: &str) -> Self {
        Self::new(PropertyKind::Always, name, about)
    }

    /// A witness, which holds in some reachable state. [`Property::sometimes`] replaces this.
    pub fn sometimes(name: &str, about: &str) -> Self {
        Self::new(PropertyKind::Sometimes, name, about)
    }

    /// Claims that no work remains in any deadlock. [`Property::no_deadlock`] replaces this.
    pub fn no_deadlock(name: &str, about: &str) -> Self {
        Self::new(PropertyKind::NoDeadlock, name, about)
    }

    /// An invariant of every step. [`Property::always_step`] replaces this.
    pub fn always_step(name: &str, about: &str) -> StepClaim {
        StepClaim { card: PropertyCard::new(name, PropertyKind::AlwaysStep, about) }
    }

    /// Claims that every fair run reaches a goal. [`Property::eventually`] replaces this.
    pub fn eventually(name: &str, about: &str) -> Self {
        Self::new(PropertyKind::Eventually, name, about)
    }

    /// Claims that a goal follows each trigger. [`Property::leads_to`] replaces this.
    pub fn leads_to(name: &str, about: &str) -> Self {
        Self::new(PropertyKind::LeadsTo, name, about)
    }

    /// Claims that a goal holds forever from some point on. [`Property::eventually_always`] replaces this.
    pub fn eventually_always(name: &str, about: &str) -> Self {
        Self::new(PropertyKind::EventuallyAlways, name, about)
    }

    /// Claims that a goal stays reachable. [`Property::always_possible`] replaces this.
    pub fn always_possible(name: &str, about: &str) -> Self {
        Self::new(PropertyKind::AlwaysPossible, name, about)
    }

    /// Judges a state by its history alone, as [`PropertyBuilder::by_history`] does.
    pub fn by_history<P: Protocol>(
        self,
        condition: impl Fn(&P, &P::History) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Property<P> {
        PropertyBuilder::from_card(self.card).by_history(condition)
    }

    /// Judges a state by a reading of each node, as [`PropertyBuilder::by_nodes`] does.
    pub fn by_nodes<P: Protocol, R: Clone + Eq + std::hash::Hash + Send + Sync + 'static>(
        self,
        read: impl Fn(&P, &Node<'_, P::Actor>) -> R + Send + Sync + 'static,
        judge: impl Fn(&P, &[R]) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Property<P> {
        PropertyBuilder::from_card(self.card).by_nodes(read, judge)
    }

    /// Judges the whole state, with its messages in flight, as [`PropertyBuilder::by_world`] does.
    pub fn by_world<P: Protocol>(
        self,
        condition: impl Fn(&P, &World<'_, P>) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Property<P> {
        PropertyBuilder::from_card(self.card).by_world(condition)
    }
}

/// The former [`StepPropertyBuilder`].
#[deprecated(note = "use the constructors of `Property`, such as `Property::always`")]
#[must_use = "add a condition with `by_history`, `by_nodes` or `by_world`"]
pub struct StepClaim {
    card: PropertyCard,
}

impl StepClaim {
    /// Judges a step by the histories at its ends, as [`StepPropertyBuilder::by_history`] does.
    pub fn by_history<P: Protocol>(
        self,
        condition: impl Fn(&P, &P::History, &P::History) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Property<P> {
        StepPropertyBuilder::from_card(self.card).by_history(condition)
    }

    /// Judges a step by a reading of each node at its ends, as [`StepPropertyBuilder::by_nodes`] does.
    pub fn by_nodes<P: Protocol, R: Clone + Eq + std::hash::Hash + Send + Sync + 'static>(
        self,
        read: impl Fn(&P, &Node<'_, P::Actor>) -> R + Send + Sync + 'static,
        judge: impl Fn(&P, &[R], &[R]) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Property<P> {
        StepPropertyBuilder::from_card(self.card).by_nodes(read, judge)
    }

    /// Judges a step by the whole states at its ends, as [`StepPropertyBuilder::by_world`] does.
    pub fn by_world<P: Protocol>(
        self,
        condition: impl Fn(&P, &World<'_, P>, &World<'_, P>) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Property<P> {
        StepPropertyBuilder::from_card(self.card).by_world(condition)
    }
}
