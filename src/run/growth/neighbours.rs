//! The instances that differ from that of a check in one parameter, by one fault, or in the network.

use crate::cluster::{Entry, Instance};
use crate::model::{Budget, Domain, FAULTS, Fault, NetworkKind, ParamValue, Parameter};
use crate::system::StepKind;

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
    AnyCrash,
    Network(NetworkKind),
}

impl Change {
    /// The name of what it changes.
    pub(crate) fn axis(&self) -> &'static str {
        match self {
            Self::Parameter { parameter, .. } => parameter.name,
            Self::Fault { fault, .. } => fault.key,
            Self::AnyCrash => "crashes",
            Self::Network(_) => "network",
        }
    }

    /// How rarely such a change shows a mistake. One more unit is worth half as much work.
    pub(crate) fn distance(&self) -> i32 {
        match self {
            Self::Parameter { to: ParamValue::Count(_), .. } if self.is_growth() => 2,
            Self::Parameter { to: ParamValue::Count(_), .. } => 4,
            Self::Parameter { .. } => 3,
            Self::AnyCrash => 0,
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
            Self::AnyCrash | Self::Network(_) => true,
        }
    }

    /// Whether it only changes which messages arrive, and when.
    pub(crate) fn is_of_delivery(&self) -> bool {
        match self {
            Self::Fault { fault, .. } => is_of_delivery(fault),
            Self::Network(_) => true,
            Self::Parameter { .. } | Self::AnyCrash => false,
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
            Self::AnyCrash | Self::Network(_) => true,
        }
    }

    /// Whether it may remove a bound of the model, as `bounded = false` or `rounds = 0` do.
    pub(crate) fn may_lift_a_bound(&self) -> bool {
        matches!(self, Self::Parameter { .. }) && !self.is_beyond_bounds()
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
            Self::Fault { fault, from, .. } => fault.total(&instance.environment).bound().is_none_or(|own| own > *from),
            Self::AnyCrash => instance.environment.crashes.total.allows_any(),
            Self::Network(network) => instance.environment.network == *network,
        }
    }
}

/// Whether a fault only decides which messages arrive, and when.
pub(crate) fn is_of_delivery(fault: &Fault) -> bool {
    matches!(fault.step, Some(StepKind::Drop | StepKind::Duplicate | StepKind::Pause | StepKind::Partition))
}

pub(crate) struct Neighbour {
    pub(crate) change: Change,
    pub(crate) instance: Instance,
}

/// The protocol may refuse some of them.
pub(crate) fn neighbours(instance: &Instance, entry: &dyn Entry) -> Vec<Neighbour> {
    let by_parameters = entry.parameters().into_iter().flat_map(|parameter| by_parameter(instance, &parameter));
    let by_faults = FAULTS.into_iter().flat_map(|fault| by_fault(instance, entry, fault));
    by_parameters.chain(by_faults).chain(by_network(instance)).collect()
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

fn by_parameter(instance: &Instance, parameter: &Parameter) -> Vec<Neighbour> {
    let from = value(instance, parameter);
    let values = match (&from, &parameter.domain) {
        (ParamValue::Count(count), _) => {
            [1, -1, 2].map(|step| ParamValue::Count(count.saturating_add_signed(step))).to_vec()
        }
        (ParamValue::Flag(flag), _) => vec![ParamValue::Flag(!flag)],
        (ParamValue::Choice(_), Domain::Choice { options, .. }) => {
            options.iter().map(|(option, _)| ParamValue::Choice((*option).to_owned())).collect()
        }
        (ParamValue::Choice(_), _) => Vec::new(),
    };

    let mut all = Vec::new();
    for to in values.into_iter().filter(|to| *to != from && parameter.domain.contains(to)) {
        let mut instance = instance.clone();
        instance.params.insert(parameter.name.to_owned(), to.clone());
        all.push(Neighbour {
            change: Change::Parameter { parameter: parameter.clone(), from: from.clone(), to },
            instance,
        });
    }
    all
}

fn by_fault(instance: &Instance, entry: &dyn Entry, fault: Fault) -> Vec<Neighbour> {
    let crashes = &instance.environment.crashes;
    let can_happen = !fault.needs_crash() || crashes.total.allows_any();
    let Some(from) = fault.total(&instance.environment).bound().filter(|_| can_happen) else { return Vec::new() };

    let mut raised = instance.clone();
    fault.set_total(&mut raised.environment, Budget::AtMost(from.saturating_add(1)));

    let mut all =
        if fault.step == Some(StepKind::Crash) { by_spared_role(instance, entry, fault, from) } else { Vec::new() };
    let change =
        if from == 0 && !all.is_empty() { Change::AnyCrash } else { Change::Fault { fault, from, role: None } };
    all.push(Neighbour { change, instance: raised });
    all
}

/// Lets one more role crash, in an instance with `from` crashes. A protocol may survive the crash of one role and not that
/// of another, which would hide the first.
fn by_spared_role(instance: &Instance, entry: &dyn Entry, fault: Fault, from: u32) -> Vec<Neighbour> {
    let crashing = if from == 0 { &[][..] } else { &instance.environment.crashes.of_roles };
    let roles = entry.shape(instance).map(|(_, roles)| roles).unwrap_or_default();
    if roles.len() < 2 || from > 0 && crashing.is_empty() {
        return Vec::new();
    }

    let mut all = Vec::new();
    for (role, _) in roles.into_iter().filter(|(role, count)| *count > 0 && crashing.iter().all(|it| it != role)) {
        let mut instance = instance.clone();
        instance.environment.crashes.total = Budget::AtMost(from.max(1));
        instance.environment.crashes.of_roles = [crashing, &[role.to_owned()]].concat();
        all.push(Neighbour { change: Change::Fault { fault, from, role: Some(role) }, instance });
    }
    all
}

fn by_network(instance: &Instance) -> Option<Neighbour> {
    let harder = match instance.environment.network {
        NetworkKind::Fifo => NetworkKind::Unordered,
        NetworkKind::Unordered => NetworkKind::Duplicating,
        NetworkKind::Duplicating => return None,
    };

    let mut instance = instance.clone();
    instance.environment.network = harder;
    Some(Neighbour { change: Change::Network(harder), instance })
}
