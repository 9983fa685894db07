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

    /// See [`Property::always`].
    pub fn always(name: &str, about: &str) -> Self {
        Self::new(PropertyKind::Always, name, about)
    }

    /// See [`Property::sometimes`].
    pub fn sometimes(name: &str, about: &str) -> Self {
        Self::new(PropertyKind::Sometimes, name, about)
    }

    /// See [`Property::no_deadlock`].
    pub fn no_deadlock(name: &str, about: &str) -> Self {
        Self::new(PropertyKind::NoDeadlock, name, about)
    }

    /// See [`Property::always_step`].
    pub fn always_step(name: &str, about: &str) -> StepClaim {
        StepClaim { card: PropertyCard::new(name, PropertyKind::AlwaysStep, about) }
    }

    /// See [`Property::eventually`].
    pub fn eventually(name: &str, about: &str) -> Self {
        Self::new(PropertyKind::Eventually, name, about)
    }

    /// See [`Property::leads_to`].
    pub fn leads_to(name: &str, about: &str) -> Self {
        Self::new(PropertyKind::LeadsTo, name, about)
    }

    /// See [`Property::eventually_always`].
    pub fn eventually_always(name: &str, about: &str) -> Self {
        Self::new(PropertyKind::EventuallyAlways, name, about)
    }

    /// See [`Property::always_possible`].
    pub fn always_possible(name: &str, about: &str) -> Self {
        Self::new(PropertyKind::AlwaysPossible, name, about)
    }

    /// See [`PropertyBuilder::by_history`].
    pub fn by_history<P: Protocol>(
        self,
        condition: impl Fn(&P, &P::History) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Property<P> {
        PropertyBuilder::from_card(self.card).by_history(condition)
    }

    /// See [`PropertyBuilder::by_nodes`].
    pub fn by_nodes<P: Protocol, R: Clone + Eq + std::hash::Hash + Send + Sync + 'static>(
        self,
        read: impl Fn(&P, &Node<'_, P::Actor>) -> R + Send + Sync + 'static,
        judge: impl Fn(&P, &[R]) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Property<P> {
        PropertyBuilder::from_card(self.card).by_nodes(read, judge)
    }

    /// See [`PropertyBuilder::by_world`].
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
    /// See [`StepPropertyBuilder::by_history`].
    pub fn by_history<P: Protocol>(
        self,
        condition: impl Fn(&P, &P::History, &P::History) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Property<P> {
        StepPropertyBuilder::from_card(self.card).by_history(condition)
    }

    /// See [`StepPropertyBuilder::by_nodes`].
    pub fn by_nodes<P: Protocol, R: Clone + Eq + std::hash::Hash + Send + Sync + 'static>(
        self,
        read: impl Fn(&P, &Node<'_, P::Actor>) -> R + Send + Sync + 'static,
        judge: impl Fn(&P, &[R], &[R]) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Property<P> {
        StepPropertyBuilder::from_card(self.card).by_nodes(read, judge)
    }

    /// See [`StepPropertyBuilder::by_world`].
    pub fn by_world<P: Protocol>(
        self,
        condition: impl Fn(&P, &World<'_, P>, &World<'_, P>) -> Option<Evidence> + Send + Sync + 'static,
    ) -> Property<P> {
        StepPropertyBuilder::from_card(self.card).by_world(condition)
    }
}
