//! What does a model say where a check says nothing?
//!
//! The answer depends on the parameters and deviations. With `-p replicas=5`, a model may have five nodes, and allow two
//! crashes instead of one. A model in Python needs a process for each answer, so a check keeps its own.

use std::sync::Arc;

use indexmap::IndexMap;
use quorate_core::cluster::{BuildError, Entry, EntryInternals, Instance, Roles};
use quorate_core::model::{Defaults, Environment, NetworkKind, ParamValue, Time};

use super::environment::given_faults;
use super::given::GivenFaults;
use crate::spec::reader::{Node, Reader};
use crate::spec::{Mistake, Source};

/// The settings that a model declares for some parameters and deviations.
#[derive(Debug)]
pub(crate) struct ModelDefaults {
    pub(crate) network: NetworkKind,
    /// The time, and the budget of early timeouts.
    pub(crate) timing: Defaults,
    pub(crate) roles: Roles,
    pub(super) has_nodes: bool,
    faults: GivenFaults,
}

/// Why a model has no defaults for some parameters and deviations.
#[derive(Debug, thiserror::Error)]
pub(in crate::spec) enum NoDefaults {
    /// The model refuses them, for this reason.
    #[error("{0}")]
    Refused(BuildError),
    /// Its own table of faults has a mistake.
    #[error("{}; {}", .0.wrong, .0.expected)]
    WrongFaults(Mistake),
}

/// The defaults for some parameters and deviations, or the sentence with which the model refuses them.
pub(crate) type Described = Result<Arc<ModelDefaults>, String>;

/// Asks a model for its defaults.
pub(crate) fn describe(entry: &dyn Entry, params: &IndexMap<String, ParamValue>, deviations: &[String]) -> Described {
    ModelDefaults::of(entry, params, deviations).map(Arc::new).map_err(|reason| reason.to_string())
}

impl ModelDefaults {
    pub(in crate::spec) fn of(
        entry: &dyn Entry,
        params: &IndexMap<String, ParamValue>,
        deviations: &[String],
    ) -> Result<Self, NoDefaults> {
        let instance = Instance {
            protocol: entry.card().name.to_owned(),
            params: params.clone(),
            deviations: deviations.to_vec(),
            environment: Environment::default(),
        };
        let (network, roles) = entry.shape(&instance).map_err(NoDefaults::Refused)?;

        let faults = match entry.default_faults(&instance) {
            Some(json) => read_faults(&json, &roles).map_err(NoDefaults::WrongFaults)?,
            None => GivenFaults::default(),
        };
        let EntryInternals { advice, has_nodes, .. } = entry.internals();
        Ok(Self { network, timing: advice.defaults(&instance), roles, has_nodes, faults })
    }

    /// The environment of a check that says nothing about it.
    pub(crate) fn environment(&self) -> Environment {
        self.environment_in(self.timing.time.clone())
    }

    /// The environment of a check that gives only its time. The default of early timeouts depends on that.
    pub(super) fn environment_in(&self, time: Time) -> Environment {
        let mut plain = Environment { network: self.network, ..Environment::default() };
        plain.interpretation.no_nodes = !self.has_nodes;
        self.faults.over(Defaults { time, ..self.timing.clone() }.applied_to(plain))
    }

    pub(super) fn role_names(&self) -> Vec<&'static str> {
        names_of(&self.roles)
    }
}

fn names_of(roles: &Roles) -> Vec<&'static str> {
    roles.iter().map(|(role, _)| *role).collect()
}

/// Reads a model's own table of faults. It has no place in a spec, so a reader of its own collects the mistakes.
fn read_faults(json: &str, roles: &Roles) -> Result<GivenFaults, Mistake> {
    let table = Node::of_json(&serde_json::from_str(json).unwrap_or_default());
    let read = Reader::new(Source::file("", "")).and_then(|(mut reader, _)| {
        let faults = given_faults(&mut reader, &table, Some(&names_of(roles)));
        reader.finish(Some(faults))
    });

    read.map_err(|mut all| {
        let first = all.mistakes.swap_remove(0);
        let near = first.nearest.as_ref().map(|near| format!("; did you mean `{near}`?")).unwrap_or_default();
        Mistake { wrong: format!("in the model's default faults: {}{near}", first.wrong), ..first }
    })
}
