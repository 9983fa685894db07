//! A design as a protocol of a catalogue.

use std::sync::OnceLock;

use quorate_cluster::cluster::{
    AssumptionCard, BuildError, ClusterBuilder, CompiledCode, Entry, EntryInternals, Instance, Roles, deviation_places,
    parameter_values,
};
use quorate_cluster::model::{DeviationCard, NetworkKind, ParamValue, Parameter, ProtocolInfo, Reductions};
use quorate_system::hash_maps::{self, Repeats, watch};
use quorate_system::running::{caught, key};
use quorate_system::system::{Explain, Fairness, ObservableCard, PropertyCard};

use super::code::{Code, DesignModel};
use super::declaration::{Declaration, Design};
use super::flaws::require_determinism;
use super::machine::Machine;
use super::properties::{Properties, Safety};
use super::system::DesignSystem;

/// Makes the design from the value of each parameter, and from the indices of the deviations that are on.
type Build = dyn Fn(&[ParamValue], &[usize]) -> Parts + Send + Sync;
type Parts = (Box<dyn Code>, Declaration);

/// The catalogue's line for a design.
pub struct DesignEntry {
    name: &'static str,
    parameters: Vec<Parameter>,
    deviations: &'static [DeviationCard],
    build: Box<Build>,
    overflow_probe: fn() -> u8,
    /// The properties with the default parameters.
    cards: OnceLock<Result<Vec<PropertyCard>, BuildError>>,
}

impl DesignEntry {
    /// A design that is built when a check needs it.
    pub fn new<M: DesignModel>(
        name: &'static str,
        parameters: Vec<Parameter>,
        deviations: &'static [DeviationCard],
        build: impl Fn(&[ParamValue], &[usize]) -> Design<M> + Send + Sync + 'static,
    ) -> Self {
        Self {
            name,
            parameters,
            deviations,
            build: Box::new(move |values, deviation_ixs| build(values, deviation_ixs).into_parts()),
            // `Add::add` has the overflow checks of the crate that instantiates this code.
            overflow_probe: || std::ops::Add::add(std::hint::black_box(u8::MAX), 1),
            cards: OnceLock::new(),
        }
    }

    fn design(&self, values: &[ParamValue], deviations: &[usize]) -> Result<Parts, BuildError> {
        caught(|| (self.build)(values, deviations))
            .map_err(|panic| BuildError::Panicked { activity: "building the model", panic })
    }

    fn design_of(&self, instance: &Instance) -> Result<Parts, BuildError> {
        self.design(&parameter_values(&self.parameters, instance)?, &deviation_places(self.deviations, instance)?)
    }

    fn default_cards(&self) -> Result<&[PropertyCard], &BuildError> {
        let compute = || {
            let defaults = Vec::from_iter(self.parameters.iter().map(|parameter| parameter.domain.default_value()));
            let (_, Declaration { claims, fairness, .. }) = self.design(&defaults, &[])?;
            Ok(Properties::new(claims, Fairness::all(fairness.level_max()))?.own_cards().to_vec())
        };
        self.cards.get_or_init(compute).as_deref()
    }

    /// The system of an instance, with the `selected` properties or else with all.
    fn system(
        &self,
        instance: &Instance,
        selected: Option<&[String]>,
        reductions: Reductions,
    ) -> Result<Box<dyn Explain>, BuildError> {
        if instance.environment.needs_nodes() {
            return Err(BuildError::FaultsNeedNodes { protocol: self.name });
        }
        if reductions.stale_messages {
            return Err(BuildError::StaleMessagesNeedNodes { protocol: self.name });
        }

        let (design, has_maps) = watch(|| self.design_of(instance));
        let (code, Declaration { claims, representative, fairness }) = design?;
        if reductions.symmetry && representative.is_none() {
            return Err(BuildError::NoSymmetry { protocol: self.name });
        }

        let safety = Safety::of(&claims);
        let mut properties = Properties::new(claims, Fairness::all(fairness.level_max()))?;
        self.require_default_properties(properties.own_cards())?;
        if let Some(names) = selected {
            properties = properties.only(names);
        }

        let (machine, starts_with_maps) =
            watch(|| caught(|| Machine::new(code, safety, representative, fairness, key(self.name))));
        let machine =
            machine.map_err(|panic| BuildError::Panicked { activity: "computing the initial states", panic })?;
        if machine.initial.is_empty() {
            return Err(BuildError::NoInitialState { protocol: self.name });
        }
        require_determinism(&machine)?;

        let repeats = Repeats::default();
        if has_maps || starts_with_maps {
            repeats.count_call(hash_maps::Code::Step);
        }
        Ok(Box::new(DesignSystem::new(machine, properties, reductions.symmetry, repeats)))
    }

    /// Specs and command lines name properties before they have an instance.
    fn require_default_properties(&self, cards: &[PropertyCard]) -> Result<(), BuildError> {
        let usual = self.default_cards().map_err(BuildError::clone)?;
        let is_in = |card: &PropertyCard, others: &[PropertyCard]| {
            others.iter().any(|other| (&other.name, other.kind) == (&card.name, card.kind))
        };

        let mut differing = cards.iter().chain(usual).filter(|card| !is_in(card, cards) || !is_in(card, usual));
        match differing.next() {
            None => Ok(()),
            Some(card) => Err(BuildError::OccasionalProperty { name: card.name.clone() }),
        }
    }
}

impl Entry for DesignEntry {
    fn card(&self) -> ProtocolInfo {
        ProtocolInfo::new(self.name, "A design without nodes")
    }

    fn parameters(&self) -> Vec<Parameter> {
        self.parameters.clone()
    }

    /// Without its properties a design has no deviations either, so that a check reports why they are missing.
    fn deviations(&self) -> &'static [DeviationCard] {
        if self.default_cards().is_ok() { self.deviations } else { &[] }
    }

    fn properties(&self) -> Vec<PropertyCard> {
        self.default_cards().map(<[_]>::to_vec).unwrap_or_default()
    }

    fn assumptions(&self) -> Vec<AssumptionCard> {
        Vec::new()
    }

    fn observables(&self) -> Vec<ObservableCard> {
        Vec::new()
    }

    fn shape(&self, instance: &Instance) -> Result<(NetworkKind, Roles), BuildError> {
        self.design_of(instance).map(|_| (NetworkKind::default(), Roles::new()))
    }

    fn build_reduced(&self, instance: &Instance, reductions: Reductions) -> Result<Box<dyn Explain>, BuildError> {
        self.system(instance, None, reductions)
    }

    fn build_for(
        &self,
        names: &[String],
        instance: &Instance,
        with: Reductions,
    ) -> Result<Box<dyn Explain>, BuildError> {
        self.system(instance, Some(names), with)
    }

    fn internals(&self) -> EntryInternals<'_> {
        EntryInternals { compiled: self, has_nodes: false, ..EntryInternals::NONE }
    }
}

impl CompiledCode for DesignEntry {
    fn family(&self) -> Option<&'static str> {
        None
    }

    fn cluster_builder(&self) -> Option<ClusterBuilder> {
        None
    }

    fn overflow_probe(&self) -> Option<fn() -> u8> {
        Some(self.overflow_probe)
    }
}
