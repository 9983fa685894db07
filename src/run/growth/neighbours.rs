//! Which requests are one step away from another?
//!
//! A step changes one parameter, allows one more fault, or takes a harder network. From two clients and a crash of the
//! server, the steps lead to three clients, to two crashes, to a crash of the server or a client, and so on.

use quorate_core::cluster::{Instance, Roles};
use quorate_core::model::{Domain, Environment, FAULTS, Fault, NetworkKind, ParamValue, Parameter};
use quorate_core::system::StepKind;

use crate::program;
use crate::spec::InstanceRequest;

/// What a neighbour changes.
#[derive(Clone)]
pub(crate) enum Change {
    Parameter {
        parameter: Parameter,
        from: ParamValue,
        to: ParamValue,
    },
    /// One more than `from` of a fault, or the crash of a role that was spared.
    Fault {
        fault: Fault,
        from: u32,
        role: Option<&'static str>,
    },
    /// The first crash, in a protocol with several roles. It has the runs of the crash of each role.
    AnyCrash(Fault),
    Network(NetworkKind),
}

impl Change {
    /// The name of what it changes.
    pub(crate) fn axis(&self) -> &'static str {
        match self {
            Self::Parameter { parameter, .. } => parameter.name,
            Self::Fault { fault, .. } => fault.key,
            Self::AnyCrash(_) => "crashes",
            Self::Network(_) => "network",
        }
    }

    /// How rarely such a change shows a mistake. One more unit is worth half as much work.
    pub(crate) fn distance(&self) -> i32 {
        match self {
            Self::Parameter { to: ParamValue::Count(_), .. } if self.is_growth() => 2,
            Self::Parameter { to: ParamValue::Count(_), .. } => 4,
            Self::Parameter { .. } => 3,
            Self::AnyCrash(_) => 0,
            Self::Fault { fault, .. } => match fault.step {
                Some(StepKind::Crash | StepKind::Drop) => 1,
                Some(StepKind::Pause | StepKind::Partition) => 4,
                _ if self.is_growth() => 3,
                _ => 6,
            },
            Self::Network(_) => 4,
        }
    }

    /// Whether it leads to the next larger instance of the same design. Another option is another design. The faults of
    /// disks, payloads and timers mean nothing to most protocols, so they grow only where an instance has them.
    pub(crate) fn is_growth(&self) -> bool {
        match self {
            Self::Parameter { from: ParamValue::Count(from), to: ParamValue::Count(to), .. } => {
                to.checked_sub(*from) == Some(1)
            }
            Self::Parameter { .. } => false,
            Self::Fault { fault, from, .. } => {
                *from > 0 || is_of_delivery(fault) || fault.step == Some(StepKind::Crash)
            }
            Self::AnyCrash(_) | Self::Network(_) => true,
        }
    }

    /// Whether it only changes which messages arrive, and when.
    pub(crate) fn is_of_delivery(&self) -> bool {
        match self {
            Self::Fault { fault, .. } => is_of_delivery(fault),
            Self::Network(_) => true,
            Self::Parameter { .. } | Self::AnyCrash(_) => false,
        }
    }

    /// Whether it stays on the network of its instance, and lets at most one more role crash. A violation then has a
    /// single cause, which a spec or a base can be asked about.
    pub(crate) fn is_narrow(&self) -> bool {
        matches!(self, Self::Parameter { .. } | Self::Fault { .. })
    }

    /// Whether it raises a count, or allows a fault that the check lacks.
    pub(crate) fn is_beyond_bounds(&self) -> bool {
        match self {
            Self::Parameter { from: ParamValue::Count(from), to: ParamValue::Count(to), .. } => to > from,
            Self::Parameter { .. } => false,
            Self::Fault { from, .. } => *from == 0,
            Self::AnyCrash(_) | Self::Network(_) => true,
        }
    }

    /// Whether it may remove a bound of the model, as `bounded = false` or `rounds = 0` do.
    pub(crate) fn may_lift_a_bound(&self) -> bool {
        matches!(self, Self::Parameter { .. }) && !self.is_beyond_bounds()
    }

    /// Takes this step in a request, whose instance has this environment.
    pub(super) fn apply(&self, request: &mut InstanceRequest, environment: &Environment) {
        match self {
            Self::Parameter { parameter, to, .. } => drop(request.params.insert(parameter.name.to_owned(), to.clone())),
            Self::Fault { fault, from, role: None } => request.budgets.set(*fault, from.saturating_add(1)),
            Self::Fault { fault, from, role: Some(role) } => {
                let roles = [crashing_roles(environment), &[(*role).to_owned()]].concat();
                request.budgets.set(*fault, 1.max(*from));
                request.budgets.crashing = Some(roles);
            }
            Self::AnyCrash(fault) => request.budgets.set(*fault, 1),
            Self::Network(network) => request.network = Some(*network),
        }
    }

    /// Whether `instance` differs from the check in the same direction.
    pub(crate) fn is_in(&self, instance: &Instance) -> bool {
        match self {
            Self::Parameter { parameter, from, to } => match (from, to, value(instance, parameter)) {
                (ParamValue::Count(from), ParamValue::Count(to), ParamValue::Count(own)) => {
                    own.cmp(from) == to.cmp(from)
                }
                (_, _, own) => own == *to,
            },
            Self::Fault { role: Some(role), .. } => can_crash(&instance.environment, role),
            Self::Fault { fault, from, .. } => fault.total(&instance.environment).bound().is_none_or(|own| own > *from),
            Self::AnyCrash(_) => instance.environment.crashes.total.allows_any(),
            Self::Network(network) => instance.environment.network == *network,
        }
    }
}

/// Whether a fault only decides which messages arrive, and when.
pub(crate) fn is_of_delivery(fault: &Fault) -> bool {
    matches!(fault.step, Some(StepKind::Drop | StepKind::Duplicate | StepKind::Pause | StepKind::Partition))
}

/// The steps that change one parameter. `values` are the present ones. The protocol may refuse the result.
pub(super) fn by_parameters(parameters: &[Parameter], values: &[ParamValue]) -> Vec<Change> {
    parameters.iter().zip(values).flat_map(|(parameter, from)| by_parameter(parameter, from)).collect()
}

/// The steps that allow one more fault or take a harder network, in an instance with these roles.
pub(super) fn by_environment(instance: &Instance, roles: &Roles) -> Vec<Change> {
    let environment = &instance.environment;
    if !environment.has_nodes() {
        return Vec::new();
    }

    let by_faults = FAULTS.into_iter().flat_map(|fault| by_fault(environment, roles, fault));
    let mut changes = Vec::from_iter(by_faults.chain(by_network(environment)));

    // A violation after such a crash would only show a gap of the model.
    for role in program::roles_without_recovery(instance) {
        changes.retain(|change| !lets_crash(change, role));
    }
    changes
}

/// Whether a step allows the first crash of a role.
fn lets_crash(change: &Change, role: &str) -> bool {
    match change {
        Change::AnyCrash(_) => true,
        Change::Fault { role: Some(own), .. } => *own == role,
        Change::Fault { fault, from, role: None } => fault.step == Some(StepKind::Crash) && *from == 0,
        Change::Parameter { .. } | Change::Network(_) => false,
    }
}

/// Whether two instances of one protocol differ at most in which defaults they spell out.
pub(crate) fn is_same(one: &Instance, other: &Instance, parameters: &[Parameter]) -> bool {
    (&one.protocol, &one.deviations, &one.environment) == (&other.protocol, &other.deviations, &other.environment)
        && parameters.iter().all(|parameter| value(one, parameter) == value(other, parameter))
}

/// The value of a parameter in an instance, which may leave it at its default.
pub(crate) fn value(instance: &Instance, parameter: &Parameter) -> ParamValue {
    instance.params.get(parameter.name).cloned().unwrap_or_else(|| parameter.domain.default_value())
}

fn by_parameter(parameter: &Parameter, from: &ParamValue) -> Vec<Change> {
    let values = match (from, &parameter.domain) {
        (ParamValue::Count(count), _) => {
            [1, -1, 2].map(|step| ParamValue::Count(count.saturating_add_signed(step))).to_vec()
        }
        (ParamValue::Flag(flag), _) => vec![ParamValue::Flag(!flag)],
        (ParamValue::Choice(_), Domain::Choice { options, .. }) => {
            options.iter().map(|(option, _)| ParamValue::Choice((*option).to_owned())).collect()
        }
        (ParamValue::Choice(_), _) => Vec::new(),
    };

    let others = values.into_iter().filter(|to| to != from && parameter.domain.contains(to));
    others.map(|to| Change::Parameter { parameter: parameter.clone(), from: from.clone(), to }).collect()
}

fn by_fault(environment: &Environment, roles: &Roles, fault: Fault) -> Vec<Change> {
    let can_happen = !fault.needs_crash() || environment.crashes.total.allows_any();
    let Some(from) = fault.total(environment).bound().filter(|_| can_happen) else { return Vec::new() };

    let spared = if fault.step == Some(StepKind::Crash) { spared_roles(environment, roles) } else { Vec::new() };
    let mut all = Vec::from_iter(spared.into_iter().map(|role| Change::Fault { fault, from, role: Some(role) }));

    let is_first_of_any_role = from == 0 && !all.is_empty();
    all.push(if is_first_of_any_role { Change::AnyCrash(fault) } else { Change::Fault { fault, from, role: None } });
    all
}

/// The roles that cannot crash yet. A protocol may survive the crash of one role and not that of another, which would hide
/// the first.
fn spared_roles(environment: &Environment, roles: &Roles) -> Vec<&'static str> {
    let crashing = crashing_roles(environment);
    let can_all_crash = environment.crashes.total.allows_any() && crashing.is_empty();
    if roles.len() < 2 || can_all_crash {
        return Vec::new();
    }

    let spared = roles.iter().filter(|(role, count)| *count > 0 && crashing.iter().all(|it| it != role));
    spared.map(|(role, _)| *role).collect()
}

/// Whether a node of this role can crash.
pub(crate) fn can_crash(environment: &Environment, role: &str) -> bool {
    let crashing = crashing_roles(environment);
    environment.crashes.total.allows_any() && (crashing.is_empty() || crashing.iter().any(|it| it == role))
}

/// The roles to which crashes are limited. Empty if all roles can crash, or none.
fn crashing_roles(environment: &Environment) -> &[String] {
    if environment.crashes.total.allows_any() { &environment.crashes.of_roles } else { &[] }
}

fn by_network(environment: &Environment) -> Option<Change> {
    match environment.network {
        NetworkKind::Fifo => Some(Change::Network(NetworkKind::Unordered)),
        NetworkKind::Unordered => Some(Change::Network(NetworkKind::Duplicating)),
        NetworkKind::Duplicating => None,
    }
}
