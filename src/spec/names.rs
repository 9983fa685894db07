//! The names that a protocol declares.

use quorate_core::cluster::{Entry, handlers_behave};
use quorate_core::model::Parameter;
use quorate_core::system::PropertyCard;

/// The names that a check of this protocol can use.
pub(super) struct Names<'c> {
    pub(super) entry: &'c dyn Entry,
    pub(super) parameters: Vec<Parameter>,
    pub(super) deviations: Vec<&'static str>,
    pub(super) assumptions: Vec<&'static str>,
    pub(super) properties: Vec<PropertyCard>,
}

impl<'c> Names<'c> {
    pub(super) fn of(entry: &'c dyn Entry) -> Self {
        Self {
            entry,
            parameters: entry.parameters(),
            deviations: entry.deviations().iter().map(|card| card.name).collect(),
            assumptions: entry.assumptions().into_iter().map(|card| card.name).collect(),
            properties: entry.properties().into_iter().chain([handlers_behave()]).collect(),
        }
    }
}
