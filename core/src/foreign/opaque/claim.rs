//! The properties of a stateright model: its own, and those that stateright cannot state.

use stateright::{Expectation, Model, Property};

use crate::system::{Evidence, PropertyKind};

type OfState<M> = Box<dyn Fn(&M, &<M as Model>::State) -> bool + Send + Sync>;
type OfStep<M> = Box<dyn Fn(&M, &<M as Model>::State, &<M as Model>::State) -> bool + Send + Sync>;
type Finding<M> = Box<dyn Fn(&M, &<M as Model>::State) -> Option<Evidence> + Send + Sync>;

pub(in crate::foreign) fn kind_of(expectation: &Expectation) -> PropertyKind {
    match expectation {
        Expectation::Always => PropertyKind::Always,
        Expectation::Sometimes => PropertyKind::Sometimes,
        Expectation::Eventually => PropertyKind::Eventually,
    }
}

/// Whether a state violates an `always`, satisfies a `sometimes`, or misses the goal of an `eventually`.
pub(in crate::foreign) fn finds<M: Model>(property: &Property<M>, model: &M, state: &M::State) -> bool {
    (property.condition)(model, state) == matches!(property.expectation, Expectation::Sometimes)
}

/// A property of a model.
pub(super) enum Claim<M: Model> {
    /// One of the model's own.
    Own(Property<M>),
    /// A function that describes its finding in a state.
    Described(PropertyKind, Finding<M>),
    /// A predicate on the states before and after every step.
    Step(OfStep<M>),
    /// Wherever the first is true, the second is true then or later.
    LeadsTo(OfState<M>, OfState<M>),
}

impl<M: Model> Claim<M> {
    pub(super) fn kind(&self) -> PropertyKind {
        match self {
            Self::Own(property) => kind_of(&property.expectation),
            Self::Described(kind, _) => *kind,
            Self::Step(_) => PropertyKind::AlwaysStep,
            Self::LeadsTo(..) => PropertyKind::LeadsTo,
        }
    }

    /// What it claims. Stateright's properties have only a name.
    pub(super) fn about(&self) -> &'static str {
        match self.kind() {
            PropertyKind::Sometimes => "It is true in some state",
            PropertyKind::Eventually => "It becomes true on every run",
            PropertyKind::AlwaysStep => "It is true of every step",
            PropertyKind::LeadsTo => "Its goal follows its trigger on every run",
            _ => "It is true in every state",
        }
    }

    /// Whether the property finds something in a state.
    pub(super) fn finds(&self, model: &M, state: &M::State) -> bool {
        match self {
            Self::Own(property) => finds(property, model, state),
            Self::Described(_, finding) => finding(model, state).is_some(),
            Self::Step(_) => false,
            Self::LeadsTo(_, given) => !given(model, state),
        }
    }

    /// Whether it finds something in a step.
    pub(super) fn finds_in_step(&self, model: &M, before: &M::State, after: &M::State) -> bool {
        matches!(self, Self::Step(holds) if !holds(model, before, after))
    }

    /// Whether its trigger holds in a state.
    pub(super) fn asks(&self, model: &M, state: &M::State) -> bool {
        match self {
            Self::Own(_) | Self::Described(..) | Self::Step(_) => self.finds(model, state),
            Self::LeadsTo(asked, _) => asked(model, state),
        }
    }
}
