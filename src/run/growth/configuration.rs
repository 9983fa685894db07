//! Which instance is larger, and which has all runs of another?
//!
//! Three servers, one crash and a FIFO network are a *configuration*: the parameters, the fault budgets and the network of
//! an instance. A growth changes nothing else.
//!
//! Four servers with two crashes are *larger* than that, but a proof for four servers says nothing about three. Three
//! servers with two crashes *have all runs* of three servers with one, because a budget need not be spent. Only this second
//! order carries a verdict from one instance to another.

use quorate_core::cluster::Instance;
use quorate_core::model::{Environment, FAULTS, NetworkKind, ParamValue, Parameter};
use quorate_core::system::StepKind;

use super::neighbours::{Change, is_of_delivery, value};
use crate::project::option_of_unusual;
use crate::spec::{Budgets, InstanceRequest};

const UNLIMITED: u32 = u32::MAX;
/// From the most reliable to the least, each with its article and its name.
const NETWORKS: [(NetworkKind, &str, &str); 3] = [
    (NetworkKind::Fifo, "a", "FIFO"),
    (NetworkKind::Unordered, "an", "unordered"),
    (NetworkKind::Duplicating, "a", "duplicating"),
];

/// All that steps can change in a request. Two candidates of one origin with the same key have the same request.
///
/// Its `Debug` text is a key in the ledgers of shares, so it and its fields must keep their names.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RequestKey {
    values: Vec<ParamValue>,
    budgets: Budgets,
    network: Option<usize>,
}

impl RequestKey {
    /// `config` has the values of the request.
    pub(super) fn of(request: &InstanceRequest, config: &Configuration) -> Self {
        let mut budgets = request.budgets.clone();
        if let Some(roles) = &mut budgets.crashing {
            roles.sort();
        }
        Self { values: config.values.clone(), budgets, network: request.network.map(position_of) }
    }
}

/// The index of a network in [`NETWORKS`].
fn position_of(network: NetworkKind) -> usize {
    NETWORKS.iter().take_while(|(kind, ..)| *kind != network).count()
}

/// One setting in which an instance differs from another.
#[derive(Clone, Debug)]
pub(crate) struct Difference {
    /// Such as `2 crashes of server`.
    pub(crate) words: String,
    /// The same for a table: `crashes of server`, and `2`. `None` if the words say more than that.
    pub(crate) cell: Option<(String, String)>,
}

/// The parameters, fault budgets and network of an instance.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Configuration {
    /// Indexed by parameter.
    pub(super) values: Vec<ParamValue>,
    /// Indexed like [`FAULTS`].
    budgets: [u32; FAULTS.len()],
    /// The roles that may crash, sorted. `None` for all.
    crashing: Option<Vec<String>>,
    /// An index of [`NETWORKS`].
    network: usize,
}

impl Configuration {
    pub(super) fn of(instance: &Instance, parameters: &[Parameter]) -> Self {
        let environment = &instance.environment;
        let mut roles = environment.crashes.of_roles.clone();
        roles.sort();

        Self {
            values: parameters.iter().map(|parameter| value(instance, parameter)).collect(),
            budgets: FAULTS.map(|fault| fault.total(environment).bound().unwrap_or(UNLIMITED)),
            crashing: if environment.crashes.total.allows_any() {
                (!roles.is_empty()).then_some(roles)
            } else {
                Some(Vec::new())
            },
            network: position_of(environment.network),
        }
    }

    /// A guess of the configuration after a step that changes a parameter. It is right unless the faults depend on that
    /// parameter.
    pub(super) fn guess_after(&self, change: &Change, parameters: &[Parameter]) -> Self {
        let mut config = self.clone();
        if let Change::Parameter { parameter, to, .. } = change
            && let Some(ix) = parameters.iter().position(|it| it.name == parameter.name)
        {
            config.values[ix] = to.clone();
        }
        config
    }

    /// This configuration with the values of another.
    pub(super) fn with_values_of(&self, other: &Self) -> Self {
        Self { values: other.values.clone(), ..self.clone() }
    }

    /// This configuration without its budget of duplicates, if its network duplicates messages anyway.
    pub(super) fn without_redundant_duplicates(&self) -> Self {
        let mut config = self.clone();
        for (fault, budget) in FAULTS.iter().zip(&mut config.budgets) {
            if fault.step == Some(StepKind::Duplicate) && NETWORKS[self.network].0 == NetworkKind::Duplicating {
                *budget = 0;
            }
        }
        config
    }

    /// Whether it has the options of `other`, and no smaller count, budget or network.
    pub(super) fn is_at_least(&self, other: &Self) -> bool {
        self.network >= other.network && self.has_faults_of(other) && self.has_counts_of(other)
    }

    /// Whether every run of `other` is also a run of this configuration.
    pub(super) fn has_runs_of(&self, other: &Self) -> bool {
        self.network == other.network && self.has_faults_of(other) && self.values == other.values
    }

    /// Like [`has_runs_of`](Self::has_runs_of), if its messages may arrive in any order, any number of times or never.
    pub(super) fn has_relaxed_runs_of(&self, other: &Self) -> bool {
        (0..FAULTS.len()).all(|ix| self.budgets[ix] >= other.budgets[ix] || is_of_delivery(&FAULTS[ix]))
            && self.has_roles_of(other)
            && self.values == other.values
    }

    fn has_counts_of(&self, other: &Self) -> bool {
        self.values.iter().zip(&other.values).all(|pair| match pair {
            (ParamValue::Count(own), ParamValue::Count(other)) => own >= other,
            (own, other) => own == other,
        })
    }

    fn has_faults_of(&self, other: &Self) -> bool {
        self.budgets.iter().zip(&other.budgets).all(|(own, other)| own >= other) && self.has_roles_of(other)
    }

    fn has_roles_of(&self, other: &Self) -> bool {
        match (&self.crashing, &other.crashing) {
            (None, _) => true,
            (Some(_), None) => false,
            (Some(own), Some(others)) => others.iter().all(|role| own.contains(role)),
        }
    }

    pub(super) fn faults(&self) -> Vec<String> {
        let differences = self.differences(&Self { budgets: [0; FAULTS.len()], ..self.clone() }, &[], None);
        differences.into_iter().map(|difference| difference.words).collect()
    }

    /// What it has in the place of the settings of `base`, such as `clients = 3` and `2 crashes of server`.
    ///
    /// `environment` is that of this configuration. A heading says nothing about a fault without a budget. So if `base`
    /// lacks a fault, and that has options, they are named: `a crash (crashes = { total = 1, restart = false })`.
    pub(super) fn differences(
        &self,
        base: &Self,
        parameters: &[Parameter],
        environment: Option<&Environment>,
    ) -> Vec<Difference> {
        let mut all = Vec::new();
        for (ix, parameter) in parameters.iter().enumerate().filter(|(ix, _)| self.values[*ix] != base.values[*ix]) {
            let name = parameter.name;
            let value = &self.values[ix];
            all.push(Difference {
                words: format!("{name} = {value}"),
                cell: Some((name.to_owned(), value.to_string())),
            });
        }

        for (ix, fault) in FAULTS.iter().enumerate() {
            let is_crash = fault.step == Some(StepKind::Crash);
            if self.budgets[ix] != base.budgets[ix] || is_crash && self.crashing != base.crashing {
                let roles = self.crashing.as_ref().filter(|roles| is_crash && !roles.is_empty());
                let of_roles = roles.map(|roles| format!(" of {}", roles.join(" or "))).unwrap_or_default();
                let is_new = base.budgets[ix] == 0 && self.budgets[ix] > 0;
                let option = environment.filter(|_| is_new).and_then(|it| option_of_unusual(*fault, it));

                let budget = self.budgets[ix];
                let value = if budget == UNLIMITED { "unlimited".to_owned() } else { budget.to_string() };
                let cell = option.is_none().then(|| (format!("{}{of_roles}", fault.nouns[1]), value));
                let option = option.map(|option| format!(" ({option})")).unwrap_or_default();
                all.push(Difference { words: amount(budget, fault.nouns) + &of_roles + &option, cell });
            }
        }

        if self.network != base.network {
            let (_, article, kind) = NETWORKS[self.network];
            let cell = Some(("network".to_owned(), kind.to_owned()));
            all.push(Difference { words: format!("{article} {kind} network"), cell });
        }
        all
    }
}

/// A budget in words, such as `no crash`, `an early timeout` or `2 pauses`.
fn amount(budget: u32, [singular, plural]: [&str; 2]) -> String {
    match budget {
        0 => format!("no {singular}"),
        1 if singular.starts_with(['a', 'e', 'i', 'o', 'u']) => format!("an {singular}"),
        1 => format!("a {singular}"),
        UNLIMITED => format!("unlimited {plural}"),
        count => format!("{count} {plural}"),
    }
}
