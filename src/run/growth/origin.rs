//! Where does a growth start, and how does an instance differ from that?
//!
//! A report names each instance by its differences from the given one, such as "clients = 3 and a crash". Those words stand
//! for the given command with `-p clients=3` and one crash. Suppose that the model allows `clients - 1` lost messages. The
//! second one then follows from the parameter, and is not named.

use quorate_core::cluster::{Entry, HANDLERS_BEHAVE};
use quorate_core::engine::Method;
use quorate_core::model::{Parameter, Reductions};

use super::configuration::{Configuration, Difference};
use crate::run::result::CheckOutcome;
use crate::spec::{CheckRequest, InstanceRequest, Resolved};

/// An instance from which a growth starts.
#[derive(Clone)]
pub(crate) struct Origin<'a> {
    /// All searches have its fairness, its limits and its search, if it names one.
    pub(crate) check: CheckRequest,
    /// The protocol, with all its properties.
    pub(crate) entry: &'a dyn Entry,
    /// The properties to grow. None is a witness.
    pub(crate) properties: Vec<String>,
    pub(crate) start: Start<'a>,
}

/// What a growth does about the instance of an origin.
#[derive(Clone, Copy)]
pub(crate) enum Start<'a> {
    Search,
    /// It takes the verdicts of a check that has run.
    Checked(&'a CheckOutcome),
    /// It goes to the neighbours without a verdict.
    Skip,
}

impl<'a> Origin<'a> {
    /// Grows all properties that a check includes, unless its spec expects their violation.
    pub(crate) fn of(check: &CheckRequest, entry: &'a dyn Entry) -> Self {
        let claims = check.properties(entry).into_iter().filter(|card| !card.kind.is_witness());
        let mut properties = Vec::from_iter(claims.map(|card| card.name).filter(|name| check.includes(name)));
        properties.push(HANDLERS_BEHAVE.to_owned());
        properties.retain(|name| check.place.is_none() || !check.expects_violation(name));

        Self { check: check.clone(), entry, properties, start: Start::Search }
    }

    /// A check of another instance with the settings of this one, and without expectations.
    pub(crate) fn check_of(&self, instance: &Resolved) -> CheckRequest {
        let own = &self.check;
        CheckRequest {
            limits: own.limits,
            fairness: own.fairness,
            size: own.size,
            levels: own.levels.clone(),
            // A reduction may be invalid under another fault.
            reductions: if instance.environment == own.instance.environment {
                own.reductions
            } else {
                Reductions::NONE
            },
            ..CheckRequest::of_instance(own.name.clone(), instance.clone())
        }
    }

    /// The search of all its instances, if the growth may not choose.
    pub(super) fn fixed_method(&self) -> Option<Method> {
        let has_limit = self.check.limits.states.is_some() || self.check.limits.depth.is_some();
        self.check.method.filter(|method| *method != Method::Auto).or(has_limit.then_some(Method::Full))
    }
}

/// The properties of an origin grow on separate tracks, so that the expensive ones do not hold up the others.
///
/// Its `Debug` text is part of a key in the ledgers of shares, so the variants must keep their names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Track {
    /// Safety on a duplicating network, by the reduced search alone. Where that succeeds, one proof covers every network,
    /// loss, duplicate, pause and partition. No guide asks for these instances, so they get only one search.
    Relaxed,
    Safety,
    /// Deadlocks and liveness.
    Progress,
}

impl Track {
    /// A check of an instance on this track. The reductions that a user can ask for preserve no liveness.
    pub(super) fn check_of(self, origin: &Origin<'_>, instance: &Resolved) -> CheckRequest {
        let check = origin.check_of(instance);
        if self == Self::Progress { CheckRequest { reductions: Reductions::NONE, ..check } } else { check }
    }
}

/// The request with which others are compared.
pub(super) struct Reference<'a> {
    entry: &'a dyn Entry,
    pub(super) request: InstanceRequest,
    pub(super) parameters: Vec<Parameter>,
    pub(super) config: Configuration,
}

impl<'a> Reference<'a> {
    pub(super) fn of(origin: &Origin<'a>) -> Self {
        let Origin { check, entry, .. } = origin;
        let parameters = entry.parameters();
        let config = Configuration::of(&check.instance, &parameters);
        Self { entry: *entry, request: check.instance.request(*entry), parameters, config }
    }

    /// What must be added to this request to get an instance with this configuration. Without the instance, the
    /// configuration is a guess, and so is the result.
    pub(super) fn differences(&self, config: &Configuration, instance: Option<&Resolved>) -> Vec<Difference> {
        let usual = match instance {
            Some(instance) if config.values != self.config.values => self.config_with_parameters_of(instance),
            _ => self.config.clone(),
        };
        config.differences(&usual.with_values_of(&self.config), &self.parameters, instance.map(|it| &it.environment))
    }

    /// The configuration that this request has with the parameters of an instance.
    fn config_with_parameters_of(&self, instance: &Resolved) -> Configuration {
        let mut request = self.request.clone();
        request.params.clone_from(&instance.params);
        let usual = Resolved::by_answer(&instance.protocol, request, &instance.defaults(self.entry));

        if usual.refusal().is_some() { self.config.clone() } else { Configuration::of(&usual, &self.parameters) }
    }
}
