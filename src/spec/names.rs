//! The names that a protocol declares.

use quorate_core::cluster::{AssumptionCard, Entry, handlers_behave};
use quorate_core::model::Parameter;
use quorate_core::system::{PropertyCard, PropertyKind};

use super::named;
use super::reader::{Form, Node};

/// The value of `assume` that switches off the assumptions which a model makes by default.
pub(crate) const NO_ASSUMPTION: &str = "none";

/// The names that a check of this protocol can use.
pub(super) struct Names<'c> {
    pub(super) entry: &'c dyn Entry,
    pub(super) parameters: Vec<Parameter>,
    pub(super) deviations: Vec<&'static str>,
    pub(super) assumptions: Vec<&'static str>,
    pub(super) properties: Vec<PropertyCard>,
    /// The assumptions among the `properties`.
    tested: Vec<AssumptionCard>,
}

impl<'c> Names<'c> {
    pub(super) fn of(entry: &'c dyn Entry) -> Self {
        Self {
            entry,
            parameters: entry.parameters(),
            deviations: entry.deviations().iter().map(|card| card.name).collect(),
            assumptions: entry.assumptions().into_iter().map(|card| card.name).collect(),
            properties: entry.properties().into_iter().chain([handlers_behave()]).collect(),
            tested: Vec::new(),
        }
    }

    /// The same for a check with this list of `properties`. An assumption in that list is a property of the check.
    pub(super) fn testing(mut self, listed: Option<&Node>) -> Self {
        let words = listed.map(Node::one_or_more).unwrap_or_default();
        let is_listed =
            |name| words.iter().any(|it| matches!(&it.form, Form::Text(word) if named(word, [name]).is_some()));

        self.tested = testable_assumptions(self.entry).into_iter().filter(|card| is_listed(card.name)).collect();
        self.properties.extend(self.tested.iter().map(as_invariant));
        self
    }

    pub(super) fn tested_assumptions(&self) -> Vec<String> {
        self.tested.iter().map(|card| card.name.to_owned()).collect()
    }
}

/// An assumption as the property that tests it.
pub(super) fn as_invariant(card: &AssumptionCard) -> PropertyCard {
    PropertyCard::new(card.name, PropertyKind::Always, card.about)
}

/// The assumptions that a check can test as properties: all whose name no property has.
pub(crate) fn testable_assumptions(entry: &dyn Entry) -> Vec<AssumptionCard> {
    let properties = entry.properties();
    entry.assumptions().into_iter().filter(|it| properties.iter().all(|card| card.name != it.name)).collect()
}
