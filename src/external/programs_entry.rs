//! The checks of programs in a spec, in a catalogue.

use quorate_core::cluster::{AssumptionCard, BuildError, DynamicEntry, Entry, Instance, Roles};
use quorate_core::model::{DeviationCard, Environment, NetworkKind, Parameter, ProtocolInfo, Reductions};
use quorate_core::system::{Explain, ObservableCard, PropertyCard};

/// The path of their spec is no alias of it, since that word selects the checks.
pub(crate) struct ProgramsEntry {
    model: DynamicEntry,
    spec: &'static str,
}

impl ProgramsEntry {
    pub(crate) fn new(model: DynamicEntry, spec: &str) -> Self {
        Self { model, spec: String::leak(spec.to_owned()) }
    }
}

impl Entry for ProgramsEntry {
    fn card(&self) -> ProtocolInfo {
        ProtocolInfo { source: self.spec, ..self.model.card() }
    }

    fn file(&self) -> Option<&'static str> {
        Some(self.spec)
    }

    fn parameters(&self) -> Vec<Parameter> {
        self.model.parameters()
    }

    fn deviations(&self) -> &'static [DeviationCard] {
        &[]
    }

    fn properties(&self) -> Vec<PropertyCard> {
        self.model.properties()
    }

    fn assumptions(&self) -> Vec<AssumptionCard> {
        Vec::new()
    }

    fn not_explored(&self) -> Vec<&'static str> {
        vec!["other clients, other data, and branches that a client takes by chance"]
    }

    fn observables(&self) -> Vec<ObservableCard> {
        Vec::new()
    }

    fn shape(&self, instance: &Instance) -> Result<(NetworkKind, Roles), BuildError> {
        self.model.shape(instance)
    }

    fn build_reduced(&self, instance: &Instance, reductions: Reductions) -> Result<Box<dyn Explain>, BuildError> {
        // The server and all clients are one node of the search.
        if instance.environment != Environment::default() || !reductions.is_none() {
            return Err(BuildError::FixedEnvironment { spec: self.spec.to_string() });
        }
        self.model.build(instance)
    }
}
