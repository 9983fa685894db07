//! A dynamic protocol in a catalogue.

use std::collections::VecDeque;
use std::sync::Arc;

use parking_lot::Mutex;
use quorate_system::system::{Action, Explain, ObservableCard, PropertyCard};

use super::any::AnyCluster;
use super::entry::{AssumptionCard, CheckAdvice, Editions, Entry, EntryInternals, Instance, Roles, places, values};
use super::rules::EditionRules;
use crate::behaviour::dynamic::erased;
use crate::dynamic::description::{Condition, Declared};
use crate::dynamic::memo::Memoised;
use crate::dynamic::{DynamicProtocol, Setting, name};
use crate::error::BuildError;
use crate::model::{
    Breadth, Defaults, DeviationCard, Edition, Environment, Hints, NetworkKind, ParamValue, Parameter, ProtocolInfo,
    Reductions, Time,
};

/// The instances that stay alive after their last use. Each may own processes.
const INSTANCES_MAX: usize = 4;

/// The parameters that differ from their defaults, the deviations, and the setting if it is not the declared one.
type Settings = (Vec<(&'static str, ParamValue)>, Vec<&'static str>, Option<Setting>);

/// The one that was used last comes first.
type Instances = VecDeque<(Settings, Arc<Memoised>)>;

/// The catalogue's line for a [`DynamicProtocol`].
#[derive(Clone)]
pub struct DynamicEntry {
    name: &'static str,
    file: Option<&'static str>,
    aliases: &'static [&'static str],
    protocol: Arc<dyn DynamicProtocol>,
    /// The description of the instance with all defaults.
    declared: Declared,
    parameters: Vec<Parameter>,
    deviations: &'static [DeviationCard],
    instances: Arc<Mutex<Instances>>,
}

impl DynamicEntry {
    /// Asks the protocol for its instance with all defaults, whose description gives the names of all instances.
    ///
    /// # Errors
    /// If there is no such instance.
    pub fn new(protocol_name: &str, protocol: Arc<dyn DynamicProtocol>) -> Result<Self, BuildError> {
        let code = protocol.instance(&[], &[]).map_err(BuildError::Refused)?;
        let declared = code.description().0.clone();
        Ok(Self {
            name: name(protocol_name),
            file: None,
            aliases: &[],
            protocol,
            parameters: declared.parameters(),
            deviations: declared.deviation_cards().leak(),
            declared,
            instances: Arc::new(Mutex::new([(Settings::default(), Arc::new(Memoised::new(code)))].into())),
        })
    }

    /// Sets the [file](Entry::file) that the protocol comes from. It and the other `spellings` of its path become
    /// aliases.
    #[must_use]
    pub fn in_file(self, file: &str, spellings: &[String]) -> Self {
        // The first alias identifies checkpoints, so it must not depend on the working directory.
        let mut aliases = vec![self.name];
        for spelling in spellings.iter().map(String::as_str).chain([file]) {
            if !aliases.contains(&spelling) {
                aliases.push(name(spelling));
            }
        }
        Self { file: Some(name(file)), aliases: if aliases.len() == 1 { &[] } else { aliases.leak() }, ..self }
    }

    /// The code of an instance, on the network that it declares.
    fn instance(&self, instance: &Instance) -> Result<Arc<Memoised>, BuildError> {
        self.instance_on(instance, None)
    }

    /// The code of an instance, on the network of its environment.
    fn checked_instance(&self, instance: &Instance) -> Result<Arc<Memoised>, BuildError> {
        let code = self.instance(instance)?;
        let declared = &code.code.description().0;
        let edition = instance.environment.interpretation.edition;
        let usual = Setting {
            network: declared.network,
            has_duplicates: false,
            pauses: 0,
            unpaused_roles: 0,
            longest_pause_ms: None,
            resets: 0,
            has_partitions: false,
            has_server_crashes: false,
            is_timed: None,
            has_unlimited_timeouts: None,
            tick_ms: None,
            late: None,
            has_all_races: false,
            edition,
        };
        let mut setting = Setting { network: instance.environment.network, ..usual };
        if declared.reads_setting {
            let is_timed = instance.environment.timing().is_some();
            setting.has_duplicates = instance.environment.duplicates.total.allows_any();
            setting.is_timed = (is_timed == (declared.defaults().time == Time::Asynchronous)).then_some(is_timed);
            let is_unlimited = instance.environment.timeouts.total.bound().is_none();
            let is_other = declared.timeouts.is_some_and(|usual| usual.bound().is_none() != is_unlimited);
            setting.has_unlimited_timeouts = (declared.editions && is_other).then_some(is_unlimited);
        }
        if !declared.reads_resets.is_empty() {
            setting.resets = reset_count(&instance.environment, &declared.reads_resets);
            setting.has_partitions = instance.environment.partitions.total.allows_any();
            setting.has_server_crashes = may_crash(&instance.environment, &declared.reads_resets);
        }
        let pauses = &instance.environment.pauses;
        if declared.reads_pauses && pauses.total.allows_any() {
            setting.pauses = pauses.total.bound().and_then(|total| total.try_into().ok()).unwrap_or(u8::MAX);
            let longest = pauses.longest.zip(instance.environment.timing());
            setting.longest_pause_ms = longest.map(|(ticks, timing)| u64::from(ticks) * u64::from(timing.tick_ms));
            for (place, role) in (0..u64::BITS).zip(&declared.roles) {
                let is_spared = !pauses.of_roles.is_empty() && !pauses.of_roles.contains(&role.name);
                setting.unpaused_roles |= u64::from(is_spared) << place;
            }
        }
        let tick_ms = instance.environment.timing().map(|timing| timing.tick_ms);
        setting.tick_ms = tick_ms.filter(|ms| declared.takes_tick(*ms));
        setting.late = instance.environment.interpretation.late.filter(|_| declared.default_late.is_some());
        setting.has_all_races = declared.wider_stores && instance.environment.interpretation.breadth != Breadth::First;
        let is_refined = setting.tick_ms.is_some() || setting.late.is_some() || setting.has_all_races;
        let needs_former_library = !EditionRules::of(edition).uses_current_library;
        if declared.reads_network && setting != usual || is_refined || needs_former_library {
            self.instance_on(instance, Some(setting))
        } else {
            Ok(code)
        }
    }

    fn instance_on(&self, instance: &Instance, setting: Option<Setting>) -> Result<Arc<Memoised>, BuildError> {
        let given = self.parameters.iter().zip(values(&self.parameters, instance)?);
        let params =
            given.filter(|(it, value)| it.domain.default_value() != *value).map(|(it, value)| (it.name, value));
        let places = places(self.deviations, instance)?;
        let deviations = (0..self.deviations.len()).filter(|ix| places.contains(ix)).map(|ix| self.deviations[ix].name);
        let settings: Settings = (params.collect(), deviations.collect(), setting);
        let mut instances = self.instances.lock();
        let kept = instances.iter().position(|(other, _)| *other == settings).and_then(|at| instances.remove(at));
        let code = match kept {
            Some((_, code)) => code,
            None => Arc::new(Memoised::new(match setting {
                None => self.protocol.instance(&settings.0, &settings.1).map_err(BuildError::Refused)?,
                Some(setting) => {
                    self.protocol.instance_in(setting, &settings.0, &settings.1).map_err(BuildError::Refused)?
                }
            })),
        };
        if code.code.description().0.shared() != self.declared.shared() {
            let has_other_property_count = code.code.description().0.properties.len() != self.declared.properties.len();
            return Err(BuildError::InstancesDiffer { has_other_property_count });
        }
        instances.push_front((settings, Arc::clone(&code)));
        instances.truncate(INSTANCES_MAX);
        Ok(code)
    }

    fn cluster(
        &self,
        properties: Option<&[String]>,
        instance: &Instance,
        with: Reductions,
    ) -> Result<AnyCluster, BuildError> {
        let environment = &instance.environment;
        let behaviour = erased(self.name, self.checked_instance(instance)?).select_for(environment, properties)?;
        let cluster = AnyCluster::new(behaviour, environment, with, None)?;
        let recipe = (self.clone(), properties.map(<[_]>::to_vec), instance.clone());
        let (entry, properties, instance) = recipe.clone();
        let rebuild = move |environment: &crate::model::Environment| {
            let instance = Instance { environment: environment.clone(), ..instance.clone() };
            entry.cluster(properties.as_deref(), &instance, Reductions::NONE).ok()
        };
        let (entry, properties, instance) = recipe;
        let in_edition =
            move |edition| entry.cluster(properties.as_deref(), &entry.in_edition(&instance, edition)?, with).ok();
        Ok(AnyCluster { editions: Some(Box::new(in_edition)), rebuild: Some(Box::new(rebuild)), ..cluster })
    }
}

impl Entry for DynamicEntry {
    fn card(&self) -> ProtocolInfo {
        let title = if self.declared.title.is_empty() { self.name } else { name(&self.declared.title) };
        let source = self.file.unwrap_or_default();
        let modelled = name(&self.declared.about);
        ProtocolInfo { source, modelled, ..ProtocolInfo::new(self.name, title) }
    }

    fn aliases(&self) -> &'static [&'static str] {
        self.aliases
    }

    fn file(&self) -> Option<&'static str> {
        self.file
    }

    fn revision(&self, instance: &Instance) -> Option<String> {
        Some(self.instance(instance).ok()?.code.description().0.revision.clone())
    }

    fn parameters(&self) -> Vec<Parameter> {
        self.parameters.clone()
    }

    fn deviations(&self) -> &'static [DeviationCard] {
        self.deviations
    }

    fn properties(&self) -> Vec<PropertyCard> {
        self.declared.properties.iter().map(Condition::card).collect()
    }

    fn assumptions(&self) -> Vec<AssumptionCard> {
        let card = |it: &Condition| AssumptionCard { name: name(&it.name), about: name(&it.about) };
        self.declared.assumptions.iter().map(card).collect()
    }

    fn not_explored(&self) -> Vec<&'static str> {
        self.declared.not_explored.iter().map(|phrase| name(phrase)).collect()
    }

    fn default_faults(&self, instance: &Instance) -> Option<String> {
        self.instance(instance).ok()?.code.description().0.faults.as_ref().map(ToString::to_string)
    }

    fn observables(&self) -> Vec<ObservableCard> {
        Vec::new()
    }

    fn shape(&self, instance: &Instance) -> Result<(NetworkKind, Roles), BuildError> {
        let code = self.instance(instance)?;
        let declared = &code.code.description().0;
        Ok((declared.network, declared.roles.iter().map(|role| (name(&role.name), role.count())).collect()))
    }

    fn build_reduced(&self, instance: &Instance, reductions: Reductions) -> Result<Box<dyn Explain>, BuildError> {
        Ok(Box::new(self.cluster(None, instance, reductions)?))
    }

    fn build_for(
        &self,
        properties: &[String],
        instance: &Instance,
        with: Reductions,
    ) -> Result<Box<dyn Explain>, BuildError> {
        Ok(Box::new(self.cluster(Some(properties), instance, with)?))
    }

    fn build_cluster(&self, properties: Option<&[String]>, instance: &Instance) -> Result<AnyCluster, BuildError> {
        self.cluster(properties, instance, Reductions::NONE)
    }

    fn internals(&self) -> EntryInternals<'_> {
        EntryInternals { advice: self, editions: self, ..EntryInternals::NONE }
    }
}

impl CheckAdvice for DynamicEntry {
    fn defaults(&self, instance: &Instance) -> Defaults {
        self.instance(instance).map(|code| code.code.description().0.defaults()).unwrap_or_default()
    }

    fn hints(&self, instance: &Instance) -> Hints {
        // Another instance costs a process, and can only drop what the defaults assume.
        let own = (!self.declared.idealises.is_empty()).then(|| self.instance(instance).ok()).flatten();
        let all = own.iter().flat_map(|own| &own.code.description().0.idealises);
        all.fold(Hints::default(), |hints, [premise, options]| hints.assumes_if(true, name(premise), name(options)))
    }

    fn is_fault(&self, _: &Action) -> bool {
        false
    }
}

impl Editions for DynamicEntry {
    fn in_edition(&self, instance: &Instance, edition: Edition) -> Option<Instance> {
        let has_editions = self.instance(instance).ok()?.code.description().0.editions;
        let mut environment = instance.environment.clone();
        environment.interpretation.edition = edition;
        has_editions.then(|| Instance { environment, ..instance.clone() })
    }
}

/// Whether a node of one of these roles can crash.
fn may_crash(environment: &Environment, roles: &[String]) -> bool {
    let crashes = &environment.crashes;
    let is_target = crashes.of_roles.is_empty() || crashes.of_roles.iter().any(|role| roles.contains(role));
    is_target && crashes.total.allows_any()
}

/// The most faults of one run that can close a connection to a node of these roles while its client stays up.
fn reset_count(environment: &Environment, servers: &[String]) -> u8 {
    let crashes = may_crash(environment, servers).then_some(environment.crashes.total);
    let budgets = [environment.loss.total, environment.partitions.total].into_iter();

    let counts = budgets.chain(crashes).map(|budget| budget.bound().unwrap_or(u32::MAX));
    counts.fold(0, u32::saturating_add).try_into().unwrap_or(u8::MAX)
}
