//! Which instance is larger, and which has all runs of another?
//!
//! Those are two orders. Four servers with two crashes are *larger* than three servers with one, but a proof for four
//! servers says nothing about three. Three servers with two crashes *have all runs* of three servers with one, because a
//! budget need not be spent. Only that order carries a verdict from one instance to another.

use super::neighbours::{is_of_delivery, value};
use crate::cluster::Instance;
use crate::model::{FAULTS, NetworkKind, ParamValue, Parameter};
use crate::system::StepKind;

const UNLIMITED: u32 = u32::MAX;
/// From the kindest to the hardest.
const NETWORKS: [(NetworkKind, &str); 3] = [
    (NetworkKind::Fifo, "a FIFO network"),
    (NetworkKind::Unordered, "an unordered network"),
    (NetworkKind::Duplicating, "a duplicating network"),
];

/// All that steps can change in an instance.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Point {
    /// Indexed by parameter.
    pub(super) values: Vec<ParamValue>,
    /// Indexed like [`FAULTS`].
    budgets: [u32; FAULTS.len()],
    /// The roles that may crash, sorted. `None` for all.
    crashing: Option<Vec<String>>,
    /// An index of [`NETWORKS`].
    network: usize,
}

impl Point {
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
            network: NETWORKS.iter().take_while(|(kind, _)| *kind != environment.network).count(),
        }
    }

    /// Whether it has the options of `other`, and no smaller count, budget or network.
    pub(super) fn is_at_least(&self, other: &Self) -> bool {
        self.network >= other.network && self.has_faults_of(other) && self.has_counts_of(other)
    }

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
        self.differences(&Self { budgets: [0; FAULTS.len()], ..self.clone() }, &[])
    }

    /// What it has in the place of the settings of `base`, such as `clients = 3` and `2 crashes of server`.
    pub(super) fn differences(&self, base: &Self, parameters: &[Parameter]) -> Vec<String> {
        let mut all = Vec::new();
        for (ix, parameter) in parameters.iter().enumerate().filter(|(ix, _)| self.values[*ix] != base.values[*ix]) {
            all.push(format!("{} = {}", parameter.name, self.values[ix]));
        }

        for (ix, fault) in FAULTS.iter().enumerate() {
            let is_crash = fault.step == Some(StepKind::Crash);
            if self.budgets[ix] != base.budgets[ix] || is_crash && self.crashing != base.crashing {
                let roles = self.crashing.as_ref().filter(|roles| is_crash && !roles.is_empty());
                let of_roles = roles.map(|roles| format!(" of {}", roles.join(" or "))).unwrap_or_default();
                all.push(amount(self.budgets[ix], fault.nouns) + &of_roles);
            }
        }

        if self.network != base.network {
            all.push(NETWORKS[self.network].1.to_owned());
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
