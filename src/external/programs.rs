//! The checks of programs in a spec, as a protocol. `python/quorate/_programs` runs them.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use serde_json::json;

use super::launch::{Launcher, modules};
use super::process::Limits;
use super::wire::Program;
use super::{Loader, Model};
use crate::cluster::{AssumptionCard, DynamicEntry, Entry, Instance, Roles};
use crate::model::{DeviationCard, Environment, NetworkKind, Parameter, ProtocolInfo, Reductions};
use crate::spec::Programs;
use crate::system::{Explain, ObservableCard, PropertyCard};

/// The first step runs the set-up, which may have many migrations. Clients and server have shorter limits of their own.
const TIMEOUT_MIN: Duration = Duration::from_secs(600);

const LIBRARY: &[(&str, &str)] = &modules![
    "_programs/__init__",
    "_programs/check",
    "_programs/clock",
    "_programs/door",
    "_programs/keeper",
    "_programs/outcomes",
    "_programs/pgtables",
    "_programs/pgwire",
    "_programs/postgres",
    "_programs/process",
    "_programs/program",
    "_programs/redis",
    "_programs/resp",
    "_programs/serve",
    "_programs/server",
    "_programs/store",
    "_programs/tokens",
    "_programs/twins",
    "_programs/world"
];
const CLOCK: &str = include_str!("../../python/quorate/_programs/clock.c");

impl Loader {
    /// Prepares to run the checks of programs in a spec.
    pub(crate) fn load_programs(&self, spec: &Path, checks: &[Programs]) -> Result<Model, String> {
        let limits = Limits { timeout: self.limits.timeout.max(TIMEOUT_MIN), ..self.limits.clone() };
        // It needs nothing of the library for models.
        let library = [&[("__init__", "")], LIBRARY].concat();
        let preamble = format!("{}\n{}\n", json!(library), json!({ "checks": checks, "clock": CLOCK }));
        let launcher = Launcher::new(spec, None, limits)?;
        let launcher = launcher.of_programs(Programs::protocol(spec), self.python.as_deref(), preamble)?;
        Ok(Model(Arc::new(Program::new(launcher))))
    }
}

/// The catalogue's line for them. The path of their spec is no alias of it, since that word selects the checks.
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

    fn shape(&self, instance: &Instance) -> Result<(NetworkKind, Roles), String> {
        self.model.shape(instance)
    }

    fn build_reduced(&self, instance: &Instance, reductions: Reductions) -> Result<Box<dyn Explain>, String> {
        // The search has one node, which stands for everything.
        if instance.environment != Environment::default() || !reductions.is_none() {
            return Err(format!("programs have only the faults and the ticks of their check in {}", self.spec));
        }
        self.model.build(instance)
    }
}
