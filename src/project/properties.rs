//! Restricts protocols to some of their properties. The others are neither checked nor reported.

use std::collections::BTreeMap;

use super::error::Error;
use super::workspace::Workspace;
use crate::cluster::{AssumptionCard, Entry, HANDLERS_BEHAVE, Instance, Roles};
use crate::model::{Defaults, DeviationCard, Edition, Hints, NetworkKind, Parameter, ProtocolInfo, Reductions};
use crate::spec::{CheckRequest, named, suggestion};
use crate::system::{Action, Explain, ObservableCard, PropertyCard};

/// Says so if a deviation is declared to break a property that its protocol does not have.
pub(crate) fn unknown_target(entry: &dyn Entry) -> Option<String> {
    let cards = entry.properties();
    let known = || cards.iter().map(|card| card.name.as_str()).chain([HANDLERS_BEHAVE]);
    let mut targets = entry.deviations().iter().filter_map(|card| Some((card.name, card.breaks?)));
    let (deviation, target) = targets.find(|(_, target)| known().all(|name| name != *target))?;
    let (protocol, near) = (entry.card().name, suggestion(target, known()));
    Some(format!("the deviation `{deviation}` breaks `{target}`, but `{protocol}` has no such property{near}"))
}

/// The protocols of some checks, each with the properties that are searched for.
pub(super) struct Protocols<'s> {
    workspace: Workspace<'s>,
    /// By name, if properties are selected.
    selected: BTreeMap<String, SelectedProperties<'s>>,
}

impl<'s> Protocols<'s> {
    /// Drops the checks of protocols that have none of the properties. Without names all properties are meant.
    ///
    /// # Errors
    /// If no protocol has a property of some name.
    pub(super) fn select(
        workspace: Workspace<'s>,
        names: &[String],
        checks: &mut Vec<CheckRequest>,
    ) -> Result<Self, Error> {
        let mut selected = BTreeMap::new();
        if names.is_empty() {
            return Ok(Self { workspace, selected });
        }
        let mut known: Vec<String> = vec![HANDLERS_BEHAVE.to_owned()];
        let mut found: Vec<bool> = vec![false; names.len()];
        for check in &mut *checks {
            let protocol = &check.instance.protocol;
            if selected.contains_key(protocol) {
                continue;
            }
            let entry = workspace.entry(protocol).expect("the spec was read against the catalogue");
            let properties = entry.properties().into_iter().map(|card| card.name);
            let properties: Vec<String> = properties.chain([HANDLERS_BEHAVE.to_owned()]).collect();
            let meant = names.iter().map(|name| named(name, properties.iter().map(String::as_str)).map(str::to_owned));
            let meant: Vec<Option<String>> = meant.collect();
            found.iter_mut().zip(&meant).for_each(|(found, meant)| *found |= meant.is_some());
            let meant: Vec<String> = meant.into_iter().flatten().collect();
            if !meant.is_empty() {
                selected.insert(protocol.clone(), SelectedProperties::new(entry, meant));
            }
            known.extend(properties);
        }
        if let Some(at) = found.iter().position(|found| !found) {
            return Err(Error::Usage(unknown(&names[at], &known)));
        }
        checks.retain(|check| selected.contains_key(&check.instance.protocol));
        // With fewer properties the search may stop earlier, so locks do not apply.
        checks.iter_mut().for_each(|check| check.lock = None);
        Ok(Self { workspace, selected })
    }

    /// Whether properties were selected by name.
    pub(super) fn are_restricted(&self) -> bool {
        !self.selected.is_empty()
    }

    /// The properties that were selected by name for a check.
    pub(super) fn named(&self, check: &CheckRequest) -> &[String] {
        self.selected.get(&check.instance.protocol).map_or(&[], |selected| &selected.names)
    }

    /// The protocol of a check.
    pub(super) fn entry(&self, check: &CheckRequest) -> &dyn Entry {
        match self.selected.get(&check.instance.protocol) {
            Some(selected) => selected,
            None => self.workspace.entry(&check.instance.protocol).expect("the spec was read against the catalogue"),
        }
    }
}

fn unknown(name: &str, known: &[String]) -> String {
    let near = suggestion(name, known.iter().map(String::as_str));
    format!("unknown property `{name}`{near}\n  `quorate show PROTOCOL` lists the properties of a protocol")
}

/// An entry with some of its properties.
pub struct SelectedProperties<'e> {
    entry: &'e dyn Entry,
    names: Vec<String>,
}

impl<'e> SelectedProperties<'e> {
    /// Restricts `entry` to the named properties.
    pub fn new(entry: &'e dyn Entry, names: Vec<String>) -> Self {
        Self { entry, names }
    }
}

impl Entry for SelectedProperties<'_> {
    fn card(&self) -> ProtocolInfo {
        self.entry.card()
    }

    fn aliases(&self) -> &'static [&'static str] {
        self.entry.aliases()
    }

    fn family(&self) -> Option<&'static str> {
        self.entry.family()
    }

    fn file(&self) -> Option<&'static str> {
        self.entry.file()
    }

    fn revision(&self, instance: &Instance) -> Option<String> {
        self.entry.revision(instance)
    }

    fn in_edition(&self, instance: &Instance, edition: Edition) -> Option<Instance> {
        self.entry.in_edition(instance, edition)
    }

    fn parameters(&self) -> Vec<Parameter> {
        self.entry.parameters()
    }

    fn deviations(&self) -> &'static [DeviationCard] {
        self.entry.deviations()
    }

    fn properties(&self) -> Vec<PropertyCard> {
        self.entry.properties().into_iter().filter(|card| self.names.contains(&card.name)).collect()
    }

    fn assumptions(&self) -> Vec<AssumptionCard> {
        self.entry.assumptions()
    }

    fn retransmission(&self) -> Option<&'static str> {
        self.entry.retransmission()
    }

    fn not_explored(&self) -> Vec<&'static str> {
        self.entry.not_explored()
    }

    fn hints(&self, instance: &Instance) -> Hints {
        self.entry.hints(instance)
    }

    fn is_fault(&self, action: &Action) -> bool {
        self.entry.is_fault(action)
    }

    fn observables(&self) -> Vec<ObservableCard> {
        self.entry.observables()
    }

    fn default_faults(&self, instance: &Instance) -> Option<String> {
        self.entry.default_faults(instance)
    }

    fn defaults(&self, instance: &Instance) -> Defaults {
        self.entry.defaults(instance)
    }

    fn shape(&self, instance: &Instance) -> Result<(NetworkKind, Roles), String> {
        self.entry.shape(instance)
    }

    fn build_reduced(&self, instance: &Instance, reductions: Reductions) -> Result<Box<dyn Explain>, String> {
        self.entry.build_for(&self.names, instance, reductions)
    }
}
