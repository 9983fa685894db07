//! An `ActorModel` as a protocol of a catalogue, with the rules and the faults of a [cluster](quorate_cluster::cluster).

mod code;
mod model;

use std::collections::BTreeMap;

use indexmap::IndexMap;
use parking_lot::Mutex;
use quorate_cluster::cluster::{
    AnyCluster, AssumptionCard, BuildError, ClusterBuilder, CompiledCode, Entry, EntryInternals, Instance, Roles,
    parameter_values, real_form,
};
use quorate_cluster::model::{DeviationCard, NetworkKind, ParamValue, Parameter, ProtocolInfo, Reductions};
use quorate_system::hash_maps::watch;
use quorate_system::running::caught;
use quorate_system::system::{Explain, ObservableCard, PropertyCard};
use serde_json::json;

pub use self::model::{Boundary, ClusteredModel, DeclaredReads};

type Build = dyn Fn(&[ParamValue]) -> Result<ClusteredModel, BuildError> + Send + Sync;

/// The catalogue's line for an `ActorModel`.
pub struct ActorEntry {
    name: &'static str,
    parameters: Vec<Parameter>,
    build: Box<Build>,
    overflow_probe: Option<fn() -> u8>,
    /// By the values of the parameters. A model with a hash map is not kept, so that each system has new seeds.
    built: Mutex<BTreeMap<Vec<ParamValue>, Result<ClusteredModel, BuildError>>>,
}

impl ActorEntry {
    /// `build` gets a value for each parameter.
    pub fn new(
        name: &'static str,
        parameters: Vec<Parameter>,
        build: Box<Build>,
        overflow_probe: Option<fn() -> u8>,
    ) -> Self {
        Self { name, parameters, build, overflow_probe, built: Mutex::default() }
    }

    fn with_values(&self, values: Vec<ParamValue>) -> Result<ClusteredModel, BuildError> {
        let mut built = self.built.lock();
        if let Some(model) = built.get(&values) {
            return model.clone();
        }

        let (model, has_maps) = watch(|| caught(|| (self.build)(&values)));
        let model = model.unwrap_or_else(|panic| Err(BuildError::Panicked { activity: "building the model", panic }));
        if has_maps {
            return model.map(|model| ClusteredModel { has_maps, ..model });
        }
        built.entry(values).or_insert(model).clone()
    }

    fn cluster(
        &self,
        properties: Option<&[String]>,
        instance: &Instance,
        reductions: Reductions,
    ) -> Result<AnyCluster, BuildError> {
        let model = self.model(instance)?;
        let cluster = real_form(&model.erased, &instance.environment, properties, reductions)?;
        if model.has_maps {
            cluster.note_hash_map();
        }
        Ok(cluster)
    }

    fn model(&self, instance: &Instance) -> Result<ClusteredModel, BuildError> {
        if let Some(name) = instance.deviations.first() {
            return Err(BuildError::Unknown { noun: "deviation", name: name.clone(), nearest: None });
        }
        let model = self.with_values(parameter_values(&self.parameters, instance)?)?;
        if model.erased.properties != self.properties() {
            return Err(BuildError::Misdeclared("the model must have the same properties for all parameters"));
        }
        Ok(model)
    }
}

impl Entry for ActorEntry {
    fn card(&self) -> ProtocolInfo {
        ProtocolInfo::new(self.name, "A stateright model")
    }

    fn parameters(&self) -> Vec<Parameter> {
        self.parameters.clone()
    }

    fn deviations(&self) -> &'static [DeviationCard] {
        &[]
    }

    fn properties(&self) -> Vec<PropertyCard> {
        let defaults = self.parameters.iter().map(|parameter| parameter.domain.default_value()).collect();
        self.with_values(defaults).map(|model| model.erased.properties.clone()).unwrap_or_default()
    }

    fn assumptions(&self) -> Vec<AssumptionCard> {
        Vec::new()
    }

    fn observables(&self) -> Vec<ObservableCard> {
        Vec::new()
    }

    fn shape(&self, instance: &Instance) -> Result<(NetworkKind, Roles), BuildError> {
        let model = self.model(instance)?;
        let mut roles: IndexMap<&'static str, usize> = IndexMap::new();
        model.erased.members.iter().for_each(|member| *roles.entry(member.role).or_default() += 1);
        Ok((model.environment.network, roles.into_iter().collect()))
    }

    fn default_faults(&self, instance: &Instance) -> Option<String> {
        let environment = self.model(instance).ok()?.environment;
        let mut faults = json!({});
        if environment.loss.total.allows_any() {
            faults["loss"] = json!(environment.loss.total);
        }
        // Only the budgets: a protocol of a catalogue has quorate's crashes, and not those of stateright.
        if environment.crashes.total.allows_any() {
            faults["crashes"] = json!({ "total": environment.crashes.total, "at_once": environment.crashes.at_once });
        }
        Some(faults.to_string())
    }

    fn build_reduced(&self, instance: &Instance, reductions: Reductions) -> Result<Box<dyn Explain>, BuildError> {
        Ok(Box::new(self.cluster(None, instance, reductions)?))
    }

    fn build_for(
        &self,
        names: &[String],
        instance: &Instance,
        with: Reductions,
    ) -> Result<Box<dyn Explain>, BuildError> {
        Ok(Box::new(self.cluster(Some(names), instance, with)?))
    }

    fn build_cluster(&self, properties: Option<&[String]>, instance: &Instance) -> Result<AnyCluster, BuildError> {
        self.cluster(properties, instance, Reductions::NONE)
    }

    fn internals(&self) -> EntryInternals<'_> {
        EntryInternals { compiled: self, ..EntryInternals::NONE }
    }
}

impl CompiledCode for ActorEntry {
    fn overflow_probe(&self) -> Option<fn() -> u8> {
        self.overflow_probe
    }

    fn family(&self) -> Option<&'static str> {
        None
    }

    fn cluster_builder(&self) -> Option<ClusterBuilder> {
        None
    }
}
