//! Restricts protocols to some of their properties. The others are neither checked nor reported.

use std::collections::BTreeMap;
use std::path::Path;

use quorate_core::cluster::{
    AnyCluster, AssumptionCard, BuildError, Entry, EntryInternals, HANDLERS_BEHAVE, Instance, Roles,
};
use quorate_core::model::{DeviationCard, LogInvariant, NetworkKind, Parameter, ProtocolInfo, Reductions};
use quorate_core::system::{Explain, ObservableCard, PropertyCard};
use serde::{Deserialize, Serialize};

use super::error::Error;
use super::workspace::Workspace;
use crate::program;
use crate::spec::{CheckRequest, named, suggestion, testable_assumptions};

/// Says so if a deviation is declared to break a property that its protocol does not have.
pub(crate) fn unknown_target(entry: &dyn Entry) -> Option<String> {
    let cards = entry.properties();
    let known = || cards.iter().map(|card| card.name.as_str()).chain([HANDLERS_BEHAVE]);
    let mut targets = entry.deviations().iter().filter_map(|card| Some((card.name, card.breaks?)));
    let (deviation, target) = targets.find(|(_, target)| known().all(|name| name != *target))?;
    let protocol = entry.card().name;
    let near = suggestion(target, known());
    Some(format!("the deviation `{deviation}` breaks `{target}`, but `{protocol}` has no such property{near}"))
}

/// The protocols of some checks, each with the properties that are searched for.
pub(super) struct Protocols<'s> {
    workspace: Workspace<'s>,
    /// By protocol: the properties that the command line names.
    named: BTreeMap<String, Vec<String>>,
    /// For the checks that do not have all properties.
    restricted: BTreeMap<Restriction, SelectedProperties<'s>>,
}

/// What the properties of a check depend on, beside the command line.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Restriction {
    protocol: String,
    skipped: Vec<String>,
    tested_assumptions: Vec<String>,
}

impl Restriction {
    fn of(check: &CheckRequest) -> Self {
        Self {
            protocol: check.instance.protocol.clone(),
            skipped: check.skipped.clone(),
            tested_assumptions: check.instance.environment.tested_assumptions.clone(),
        }
    }
}

impl<'s> Protocols<'s> {
    /// Drops the checks that have none of the properties. Without names all properties are meant.
    ///
    /// # Errors
    /// If no check has a property of some name.
    pub(super) fn select(
        workspace: Workspace<'s>,
        names: &[String],
        checks: &mut Vec<CheckRequest>,
    ) -> Result<Self, Error> {
        let mut protocols = Self { workspace, named: BTreeMap::new(), restricted: BTreeMap::new() };
        if !names.is_empty() {
            protocols.apply_names(names, checks)?;
        }
        for check in checks.iter().filter(|check| !check.selected.is_empty() || !check.skipped.is_empty()) {
            let entry = protocols.whole(check);
            protocols
                .restricted
                .entry(Restriction::of(check))
                .or_insert_with(|| SelectedProperties::of_check(entry, check));
        }
        Ok(protocols)
    }

    fn apply_names(&mut self, names: &[String], checks: &mut Vec<CheckRequest>) -> Result<(), Error> {
        let mut known: Vec<String> = Vec::new();
        for check in &mut *checks {
            let entry = self.whole(check);
            let testable = Vec::from_iter(testable_assumptions(entry).into_iter().map(|card| card.name.to_owned()));
            let meant = self.named.entry(check.instance.protocol.clone()).or_insert_with(|| {
                let first = known.len();
                known.extend(entry.properties().into_iter().map(|card| card.name).chain([HANDLERS_BEHAVE.to_owned()]));
                known.extend(testable.iter().cloned());
                let own = || known[first..].iter().map(String::as_str);
                names.iter().filter_map(|name| named(name, own())).map(str::to_owned).collect()
            });
            check.selected = meant.iter().filter(|name| !check.skipped.contains(name)).cloned().collect();

            // An assumption that the spec tests is not made, also if it is not selected.
            let by_spec = &check.instance.environment.tested_assumptions;
            let tested =
                Vec::from_iter(testable.into_iter().filter(|it| check.selected.contains(it) || by_spec.contains(it)));
            if tested != *by_spec {
                check.instance = check.instance.edit(entry, |request| request.tested_assumptions = tested);
            }

            // With fewer properties the search may stop earlier, so locks do not apply.
            check.lock = None;
        }
        checks.retain(|check| !check.selected.is_empty());

        let selected = checks.iter().flat_map(|check| check.selected.clone()).collect();
        let found = PropertyNames { known, selected };
        match program::file_for_property_names() {
            Some(file) => found.report_to(file),
            None => found.require(names),
        }
    }

    /// Whether properties were selected by name.
    pub(super) fn are_restricted(&self) -> bool {
        !self.named.is_empty()
    }

    /// The properties that were selected by name for a check.
    pub(super) fn named(&self, check: &CheckRequest) -> &[String] {
        self.named.get(&check.instance.protocol).map_or(&[], Vec::as_slice)
    }

    /// The protocol of a check.
    pub(super) fn entry(&self, check: &CheckRequest) -> &dyn Entry {
        match self.restricted.get(&Restriction::of(check)) {
            Some(restricted) => restricted,
            None => self.whole(check),
        }
    }

    fn whole(&self, check: &CheckRequest) -> &'s dyn Entry {
        self.workspace.entry(&check.instance.protocol).expect("the spec was read against the catalogue")
    }
}

/// What the names of `--property` have found in one program, or in all programs of a command.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct PropertyNames {
    /// All properties of the protocols of the checks.
    known: Vec<String>,
    /// Those that are named, and that some check includes.
    selected: Vec<String>,
}

impl PropertyNames {
    /// Requires that each of the user's names has selected a property.
    pub(crate) fn require(&self, names: &[String]) -> Result<(), Error> {
        match names.iter().find(|name| named(name, self.selected.iter().map(String::as_str)).is_none()) {
            None => Ok(()),
            Some(name) if named(name, self.known.iter().map(String::as_str)).is_none() => {
                Err(Error::Usage(unknown(name, &self.known)))
            }
            Some(name) => Err(Error::NothingSelected(format!(
                "nothing selected: each check leaves out `{name}`, by its `properties` or `skip_properties`"
            ))),
        }
    }

    /// Adds what another program has found.
    #[cfg(feature = "cli")]
    pub(crate) fn add(&mut self, other: Self) {
        self.known.extend(other.known);
        self.selected.extend(other.selected);
    }

    /// For one of several programs. A name that it lacks may be of another one, so the command judges the names.
    fn report_to(&self, file: &Path) -> Result<(), Error> {
        let text = serde_json::to_string(self).expect("names are text");
        std::fs::write(file, text).map_err(|error| Error::File { verb: "write", path: file.to_owned(), error })?;

        if self.selected.is_empty() {
            return Err(Error::NothingSelected(
                "nothing selected: no check here has one of these properties".to_owned(),
            ));
        }
        Ok(())
    }
}

fn unknown(name: &str, known: &[String]) -> String {
    let near = suggestion(name, known.iter().map(String::as_str));
    format!("unknown property `{name}`{near}\n  `quorate show PROTOCOL` lists the properties of a protocol")
}

/// An entry with some of its properties.
pub(crate) struct SelectedProperties<'e> {
    entry: &'e dyn Entry,
    names: Vec<String>,
}

impl<'e> SelectedProperties<'e> {
    /// Restricts `entry` to the named properties.
    pub(crate) fn new(entry: &'e dyn Entry, names: Vec<String>) -> Self {
        Self { entry, names }
    }

    /// Restricts `entry` to the properties that a check includes.
    pub(crate) fn of_check(entry: &'e dyn Entry, check: &CheckRequest) -> Self {
        let names = check.properties(entry).into_iter().map(|card| card.name);
        Self::new(entry, names.filter(|name| check.includes(name)).collect())
    }
}

#[deny(clippy::missing_trait_methods)]
impl Entry for SelectedProperties<'_> {
    fn card(&self) -> ProtocolInfo {
        self.entry.card()
    }

    fn aliases(&self) -> &'static [&'static str] {
        self.entry.aliases()
    }

    fn file(&self) -> Option<&'static str> {
        self.entry.file()
    }

    fn revision(&self, instance: &Instance) -> Option<String> {
        self.entry.revision(instance)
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

    fn observables(&self) -> Vec<ObservableCard> {
        self.entry.observables()
    }

    fn default_faults(&self, instance: &Instance) -> Option<String> {
        self.entry.default_faults(instance)
    }

    fn shape(&self, instance: &Instance) -> Result<(NetworkKind, Roles), BuildError> {
        self.entry.shape(instance)
    }

    fn log_invariants(&self) -> &'static [LogInvariant] {
        self.entry.log_invariants()
    }

    fn build_cluster(&self, properties: Option<&[String]>, instance: &Instance) -> Result<AnyCluster, BuildError> {
        let shared = self.names.iter().filter(|name| properties.is_none_or(|wanted| wanted.contains(name)));
        self.entry.build_cluster(Some(&Vec::from_iter(shared.cloned())), instance)
    }

    fn build(&self, instance: &Instance) -> Result<Box<dyn Explain>, BuildError> {
        self.build_reduced(instance, Reductions::NONE)
    }

    fn build_reduced(&self, instance: &Instance, reductions: Reductions) -> Result<Box<dyn Explain>, BuildError> {
        self.entry.build_for(&self.names, instance, reductions)
    }

    fn build_for(
        &self,
        properties: &[String],
        instance: &Instance,
        reductions: Reductions,
    ) -> Result<Box<dyn Explain>, BuildError> {
        let shared = self.names.iter().filter(|name| properties.contains(name));
        self.entry.build_for(&Vec::from_iter(shared.cloned()), instance, reductions)
    }

    fn internals(&self) -> EntryInternals<'_> {
        self.entry.internals()
    }
}
