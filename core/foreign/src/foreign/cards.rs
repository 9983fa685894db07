//! The properties of a stateright model in the terms of the engine.
//!
//! They get names for command lines and specs: `election safety` becomes `election-safety`.

use quorate_cluster::cluster::{BuildError, HANDLERS_BEHAVE};
use quorate_system::system::{PropertyCard, PropertyKind, PropertySet};
use stateright::{Expectation, Model, Property};

pub(super) fn kind_of(expectation: &Expectation) -> PropertyKind {
    match expectation {
        Expectation::Always => PropertyKind::Always,
        Expectation::Sometimes => PropertyKind::Sometimes,
        Expectation::Eventually => PropertyKind::Eventually,
    }
}

/// Whether a state violates an `always`, satisfies a `sometimes`, or misses the goal of an `eventually`.
pub(super) fn finds<M: Model>(property: &Property<M>, model: &M, state: &M::State) -> bool {
    (property.condition)(model, state) == matches!(property.expectation, Expectation::Sometimes)
}

/// A card for each property, given by its text and its kind. Equal names are numbered.
///
/// # Errors
/// If they leave no room for the built-in property.
pub(super) fn cards(properties: Vec<(&str, PropertyKind)>) -> Result<Vec<PropertyCard>, BuildError> {
    if properties.len() >= PropertySet::CAPACITY {
        return Err(BuildError::TooManyProperties { count: properties.len(), max: PropertySet::CAPACITY - 1 });
    }
    let mut cards: Vec<PropertyCard> = Vec::new();
    for (text, kind) in properties {
        let words = Vec::from_iter(text.split(|char: char| !char.is_alphanumeric()).filter(|word| !word.is_empty()));
        let mut name = if words.is_empty() { "property".to_owned() } else { words.join("-").to_lowercase() };
        while name == HANDLERS_BEHAVE || cards.iter().any(|card| card.name == name) {
            name = format!("{name}-{}", cards.len() + 1);
        }
        cards.push(PropertyCard::new(name, kind, text));
    }
    Ok(cards)
}
