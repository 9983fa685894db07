//! What has a user said about an instance, and what follows from it?
//!
//! Suppose that a model allows `clients - 1` crashes, which are final. A request with only `clients = 3` gets two such
//! crashes. If it also sets their budget to 1, it gets one that is final, with any number of clients.

use indexmap::IndexMap;
use quorate_core::cluster::Instance;
use quorate_core::model::{Budget, Environment, FAULTS, Fault, NetworkKind, NoOpDelivery, ParamValue};
use quorate_core::system::StepKind;

use super::defaults::ModelDefaults;
use super::given::{GivenFaults, GivenTime, TickTooShort};

/// The settings of an instance that were given. All others are the model's.
#[derive(Clone, Debug, Default)]
pub struct InstanceRequest {
    pub params: IndexMap<String, ParamValue>,
    pub deviations: Vec<String>,
    pub(crate) assumptions: Option<Vec<String>>,
    /// The assumptions that are checked as invariants. They are not made, even if they are among the others.
    pub(crate) tested_assumptions: Vec<String>,
    pub(crate) network: Option<NetworkKind>,
    pub(super) no_op: Option<NoOpDelivery>,
    pub(crate) time: Option<GivenTime>,
    pub(super) faults: GivenFaults,
    pub(crate) budgets: Budgets,
}

/// Changes of the budgets alone. A fault keeps its other options, whether the model or the user has given them.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Budgets {
    /// Indexed like [`FAULTS`].
    pub(crate) totals: [Option<u32>; FAULTS.len()],
    /// The roles that may crash.
    pub(crate) crashing: Option<Vec<String>>,
}

/// Why a request does not fit the defaults of its model.
#[derive(Clone, Debug, thiserror::Error)]
pub(super) enum Misfit {
    #[error(transparent)]
    Tick(#[from] TickTooShort),
    #[error("there is no role `{0}`")]
    Role(String),
    #[error("the model {}", Environment::WITHOUT_NODES)]
    NoNodes,
}

impl Budgets {
    pub(crate) fn set(&mut self, fault: Fault, total: u32) {
        for (known, own) in FAULTS.iter().zip(&mut self.totals) {
            if known.key == fault.key {
                *own = Some(total);
            }
        }
    }

    fn changes(&self, fault: Fault) -> bool {
        let has_total = FAULTS.iter().zip(self.totals).any(|(known, total)| known.key == fault.key && total.is_some());
        has_total || fault.step == Some(StepKind::Crash) && self.crashing.is_some()
    }

    fn apply_to(&self, environment: &mut Environment) {
        for (fault, total) in FAULTS.iter().zip(self.totals) {
            if let Some(total) = total {
                fault.set_total(environment, Budget::AtMost(total));
            }
        }
        if let Some(roles) = &self.crashing {
            environment.crashes.of_roles.clone_from(roles);
        }
    }

    /// Drops the changes of these faults, because they are now given as a whole.
    fn forget(&mut self, given: &GivenFaults) {
        for (fault, total) in FAULTS.iter().zip(&mut self.totals).filter(|(fault, _)| given.has(**fault)) {
            *total = None;
            if fault.step == Some(StepKind::Crash) {
                self.crashing = None;
            }
        }
    }
}

impl InstanceRequest {
    /// Resolves the request. `defaults` are those for its parameters and deviations.
    ///
    /// This is the only place that combines what was given with what a model declares.
    pub(super) fn environment(&self, defaults: &ModelDefaults) -> Result<Environment, Misfit> {
        let usual_time = &defaults.timing.time;
        let time = match self.time {
            Some(given) => given.over(usual_time)?,
            None => usual_time.clone(),
        };

        // Other parameters may have other roles.
        let mut named_roles = self.faults.roles().chain(self.budgets.crashing.iter().flatten().cloned());
        if let Some(unknown) = named_roles.find(|name| defaults.roles.iter().all(|(role, _)| role != name)) {
            return Err(Misfit::Role(unknown));
        }

        let mut environment = self.faults.over(defaults.environment_in(time));
        self.budgets.apply_to(&mut environment);
        environment.network = self.network.unwrap_or(environment.network);
        environment.orders_only_connections &= self.network.is_none();
        environment.no_op = self.no_op.unwrap_or(environment.no_op);
        environment.assume = self.assumptions.clone().unwrap_or(environment.assume);
        environment.assume.retain(|name| !self.tested_assumptions.contains(name));
        environment.tested_assumptions.clone_from(&self.tested_assumptions);

        if !defaults.has_nodes && environment != defaults.environment() {
            return Err(Misfit::NoNodes);
        }
        Ok(environment)
    }

    /// Whether it says anything about a fault.
    pub(crate) fn gives(&self, fault: Fault) -> bool {
        self.faults.has(fault) || self.budgets.changes(fault)
    }

    /// The shortest request for an instance whose own request is unknown, such as that of a stored run.
    pub(super) fn inferred(instance: &Instance, defaults: &ModelDefaults) -> Self {
        let wanted = &instance.environment;
        let mut request =
            Self { params: instance.params.clone(), deviations: instance.deviations.clone(), ..Self::default() };

        // The time comes first, because the default of early timeouts follows from it.
        if wanted.time != defaults.timing.time {
            request.time = Some(GivenTime::shortest(&wanted.time, &defaults.timing.time));
        }
        request.give_differences(wanted, &defaults.environment_in(wanted.time.clone()), defaults);
        request
    }

    /// Gives each setting in which `wanted` differs from the `present` environment.
    pub(super) fn give_differences(&mut self, wanted: &Environment, present: &Environment, defaults: &ModelDefaults) {
        if wanted.assume != present.assume {
            self.assumptions = Some(wanted.assume.clone());
        }
        self.tested_assumptions.clone_from(&wanted.tested_assumptions);
        if (wanted.network, wanted.orders_only_connections) != (present.network, present.orders_only_connections) {
            self.network = Some(wanted.network);
        }
        if wanted.no_op != present.no_op {
            self.no_op = Some(wanted.no_op);
        }
        if wanted.time != present.time {
            self.time = Some(GivenTime::shortest(&wanted.time, &defaults.timing.time));
        }

        let faults = GivenFaults::differences(wanted, present);
        self.budgets.forget(&faults);
        self.faults.extend(&faults);
    }
}
