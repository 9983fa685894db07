//! A protocol as the catalogue lists it: its types hidden behind names and plain data.

mod instance;
mod internals;

use quorate_system::hash_maps::watch;
use quorate_system::system::{Action, Explain, ObservableCard, PropertyCard};

pub use self::instance::Instance;
pub use self::internals::ClusterBuilder;
pub use self::internals::{CheckAdvice, CompiledCode, Editions, EntryInternals};
use super::any::AnyCluster;
use crate::behaviour::{Erase, Erased};
use crate::error::BuildError;
use crate::model::{
    Defaults, Deviation, DeviationCard, Deviations, Environment, Hints, LogInvariant, NetworkKind, ParamValue,
    Parameter, Params, Protocol, ProtocolInfo, Reductions,
};

/// What the docs say of an assumption.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AssumptionCard {
    /// Its name, in kebab case.
    pub name: &'static str,
    /// What is assumed, in one sentence.
    pub about: &'static str,
}

/// Roles, and how many members each has.
pub type Roles = Vec<(&'static str, usize)>;

/// A protocol in a catalogue.
pub trait Entry: Sync {
    /// Name, source, what is modelled.
    fn card(&self) -> ProtocolInfo;

    /// Former names, oldest first: see [`Protocol::ALIASES`].
    fn aliases(&self) -> &'static [&'static str] {
        &[]
    }

    /// The path of the file that the protocol was loaded from, if it is not part of the program.
    fn file(&self) -> Option<&'static str> {
        None
    }

    /// For code that is not part of the program: a text that changes whenever the code of this instance does. Checkpoints
    /// and workers compare it. An empty text means that a change cannot be noticed.
    fn revision(&self, instance: &Instance) -> Option<String> {
        let _ = instance;
        None
    }

    /// What two lines of a log can violate by themselves: the protocol's [`LOG_INVARIANTS`](Protocol::LOG_INVARIANTS).
    fn log_invariants(&self) -> &'static [LogInvariant] {
        &[]
    }

    /// What can be set.
    fn parameters(&self) -> Vec<Parameter>;

    /// What can be done wrongly.
    fn deviations(&self) -> &'static [DeviationCard];

    /// What is claimed.
    fn properties(&self) -> Vec<PropertyCard>;

    /// What a check may assume: names and sentences.
    fn assumptions(&self) -> Vec<AssumptionCard>;

    /// What the protocol says about its [`Retransmission`](crate::model::Retransmission), if it declares one.
    fn retransmission(&self) -> Option<&'static str> {
        None
    }

    /// A phrase for each behaviour of the checked code that [no search explores](Protocol::not_explored).
    fn not_explored(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// What can be measured of a run.
    fn observables(&self) -> Vec<ObservableCard>;

    /// The network that the protocol assumes with these parameters, when a check says nothing else, and the
    /// roles of its members with their number.
    ///
    /// # Errors
    /// As [`build`](Self::build).
    fn shape(&self, instance: &Instance) -> Result<(NetworkKind, Roles), BuildError>;

    /// The faults with these parameters, when a check says nothing else: the table `faults` of a spec, as JSON.
    fn default_faults(&self, _instance: &Instance) -> Option<String> {
        None
    }

    /// The cluster of this instance.
    ///
    /// # Errors
    /// A parameter that is out of its domain, parameters that do not go together, an unknown
    /// name of a parameter, deviation or role. Names are expected to be checked before, with their places.
    fn build(&self, instance: &Instance) -> Result<Box<dyn Explain>, BuildError> {
        self.build_reduced(instance, Reductions::NONE)
    }

    /// Builds the system of an instance with these reductions, which merge states that behave alike.
    ///
    /// # Errors
    /// As [`build`](Self::build), and if a reduction is not possible here.
    fn build_reduced(&self, instance: &Instance, reductions: Reductions) -> Result<Box<dyn Explain>, BuildError>;

    /// Builds the reduced system with only the named properties, or with all if the entry cannot leave any out.
    ///
    /// # Errors
    /// As [`build_reduced`](Self::build_reduced).
    fn build_for(
        &self,
        properties: &[String],
        instance: &Instance,
        reductions: Reductions,
    ) -> Result<Box<dyn Explain>, BuildError> {
        let _ = properties;
        self.build_reduced(instance, reductions)
    }

    /// The cluster of this instance, with the named properties or with all, and without reductions. It is for callers that
    /// need more than a system, such as the check of logs.
    ///
    /// # Errors
    /// As [`build`](Self::build), and if the protocol is not made of actors.
    fn build_cluster(&self, properties: Option<&[String]>, instance: &Instance) -> Result<AnyCluster, BuildError> {
        let _ = properties;
        Err(BuildError::LogsNeedNodes { protocol: instance.protocol.clone() })
    }

    /// What the entries of this crate do for the commands, beyond the methods above.
    fn internals(&self) -> EntryInternals<'_> {
        EntryInternals::NONE
    }
}

/// The catalogue's line for a protocol.
///
/// An empty list and not a struct: the compiler keeps generic code with the type that it is about, here the protocol, and so
/// compiles only one protocol again when one changes.
pub const fn entry<P: Protocol>() -> &'static dyn Entry {
    const {
        let none: &'static [P; 0] = &[];
        none
    }
}

/// The value of each parameter.
pub fn values(schema: &[Parameter], instance: &Instance) -> Result<Vec<ParamValue>, BuildError> {
    if let Some(unknown) = instance.params.keys().find(|name| !schema.iter().any(|parameter| parameter.name == **name))
    {
        return Err(BuildError::unknown("parameter", unknown, schema.iter().map(|parameter| parameter.name)));
    }
    let value = |parameter: &Parameter| {
        let value = instance.params.get(parameter.name).cloned().unwrap_or_else(|| parameter.domain.default_value());
        if parameter.domain.contains(&value) {
            return Ok(value);
        }
        Err(BuildError::OutOfDomain { parameter: parameter.name, domain: parameter.domain.to_string(), value })
    };
    schema.iter().map(value).collect()
}

/// The place of each deviation.
pub fn places(cards: &[DeviationCard], instance: &Instance) -> Result<Vec<usize>, BuildError> {
    let place = |name: &String| {
        let known = cards.iter().position(|card| card.name == name);
        known.ok_or_else(|| BuildError::unknown("deviation", name, cards.iter().map(|card| card.name)))
    };
    instance.deviations.iter().map(place).collect()
}

/// Counts the next member of a roster.
fn count(counts: &mut Roles, role: &'static str) {
    match counts.last_mut().filter(|(counted, _)| *counted == role) {
        Some((_, count)) => *count += 1,
        None => counts.push((role, 1)),
    }
}

/// A function of its own, so that it is not compiled for each protocol.
fn push_card(cards: &mut Vec<PropertyCard>, card: &PropertyCard) {
    cards.push(card.clone());
}

type Build = fn(&Instance) -> Result<Erased, BuildError>;

fn cluster(
    build: Build,
    properties: Option<&[String]>,
    instance: &Instance,
    reductions: Reductions,
) -> Result<AnyCluster, BuildError> {
    let (protocol, has_maps) = watch(|| build(instance));
    let behaviour = protocol?.select_for(&instance.environment, properties)?;
    let built = AnyCluster::new(behaviour, &instance.environment, reductions, None)?;
    if has_maps {
        built.note_hash_map();
    }

    let properties = properties.map(<[_]>::to_vec);
    let instance = instance.clone();
    let rebuild = move |environment: &Environment| {
        let instance = Instance { environment: environment.clone(), ..instance.clone() };
        cluster(build, properties.as_deref(), &instance, Reductions::NONE).ok()
    };
    Ok(AnyCluster { rebuild: Some(Box::new(rebuild)), ..built })
}

fn cluster_of_steps(build: Build, instance: &Instance) -> Result<AnyCluster, BuildError> {
    let behaviour = build(instance)?.steps_only(&instance.environment.assume)?;
    AnyCluster::new(behaviour, &instance.environment, Reductions::NONE, None)
}

fn system(
    build: Build,
    properties: Option<&[String]>,
    instance: &Instance,
    reductions: Reductions,
) -> Result<Box<dyn Explain>, BuildError> {
    Ok(Box::new(cluster(build, properties, instance, reductions)?))
}

/// The protocol of an instance. A method of the protocol, so that this code is in the protocol's unit too.
trait FromInstance: Protocol {
    #[inline(never)]
    fn instantiated(instance: &Instance) -> Result<Self, BuildError> {
        let values = values(&Self::Params::schema(), instance)?;
        let mut deviations = Deviations::none();
        for &at in &places(Self::Deviation::CARDS, instance)? {
            deviations = deviations.with(Self::Deviation::ALL[at]);
        }
        Self::new(Self::Params::from_values(&values), deviations).map_err(BuildError::Refused)
    }

    fn erased_from(instance: &Instance) -> Result<Erased, BuildError> {
        Self::accepts(&instance.environment).map_err(BuildError::Refused)?;
        let mut protocol = Self::instantiated(instance)?;
        protocol.prepare_stores(&instance.environment);
        Ok(protocol.erased())
    }
}

impl<P: Protocol> FromInstance for P {}

/// `locks` for `my_crate::locks::aba::Aba`, and `None` for a type at the root of its crate.
fn module_of(type_name: &'static str) -> Option<&'static str> {
    let (_, below_crate) = type_name.split('<').next()?.split_once("::")?;
    Some(below_crate.split_once("::")?.0)
}

impl<P: Protocol> Entry for [P; 0] {
    fn card(&self) -> ProtocolInfo {
        P::CARD
    }

    fn aliases(&self) -> &'static [&'static str] {
        P::ALIASES
    }

    fn log_invariants(&self) -> &'static [LogInvariant] {
        P::LOG_INVARIANTS
    }

    fn parameters(&self) -> Vec<Parameter> {
        P::Params::schema()
    }

    fn deviations(&self) -> &'static [DeviationCard] {
        P::Deviation::CARDS
    }

    fn properties(&self) -> Vec<PropertyCard> {
        let mut cards = Vec::new();
        for property in &P::properties() {
            push_card(&mut cards, &property.card);
        }
        cards
    }

    fn assumptions(&self) -> Vec<AssumptionCard> {
        let mut cards = Vec::new();
        for assumption in &P::assumptions() {
            cards.push(AssumptionCard { name: assumption.name, about: assumption.about });
        }
        cards
    }

    fn retransmission(&self) -> Option<&'static str> {
        Some(P::RETRANSMISSION?.about)
    }

    fn not_explored(&self) -> Vec<&'static str> {
        P::not_explored()
    }

    fn observables(&self) -> Vec<ObservableCard> {
        let mut cards = Vec::new();
        for observable in &P::observables() {
            cards.push(observable.card.clone());
        }
        cards
    }

    fn shape(&self, instance: &Instance) -> Result<(NetworkKind, Roles), BuildError> {
        let protocol = P::instantiated(instance)?;
        let mut roles = Vec::new();
        for member in protocol.roster().members() {
            count(&mut roles, member.role);
        }
        Ok((protocol.network(), roles))
    }

    fn build_reduced(&self, instance: &Instance, reductions: Reductions) -> Result<Box<dyn Explain>, BuildError> {
        system(P::erased_from, None, instance, reductions)
    }

    fn build_for(
        &self,
        properties: &[String],
        instance: &Instance,
        reductions: Reductions,
    ) -> Result<Box<dyn Explain>, BuildError> {
        system(P::erased_from, Some(properties), instance, reductions)
    }

    fn build_cluster(&self, properties: Option<&[String]>, instance: &Instance) -> Result<AnyCluster, BuildError> {
        cluster(P::erased_from, properties, instance, Reductions::NONE)
    }

    fn internals(&self) -> EntryInternals<'_> {
        EntryInternals { advice: self, editions: &internals::CompiledEditions, compiled: self, has_nodes: true }
    }
}

impl<P: Protocol> CheckAdvice for [P; 0] {
    fn defaults(&self, _: &Instance) -> Defaults {
        crate::model::defaults_of::<P>()
    }

    fn hints(&self, instance: &Instance) -> Hints {
        let Ok(values) = values(&P::Params::schema(), instance) else { return Hints::default() };
        P::hints(&P::Params::from_values(&values), &instance.environment)
    }

    fn is_fault(&self, action: &Action) -> bool {
        P::is_fault(action)
    }
}

impl<P: Protocol> CompiledCode for [P; 0] {
    fn family(&self) -> Option<&'static str> {
        module_of(std::any::type_name::<P>())
    }

    fn cluster_builder(&self) -> Option<ClusterBuilder> {
        Some(|instance| cluster_of_steps(P::erased_from, instance))
    }

    fn overflow_probe(&self) -> Option<fn() -> u8> {
        // `+` would have the settings of this crate. `Add::add` has those of the crate that instantiates this code.
        Some(|| std::ops::Add::add(std::hint::black_box(u8::MAX), 1))
    }
}
