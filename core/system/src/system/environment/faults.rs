//! The table of all faults. Flags, specs, the explorer, the audit and reports are derived from it.

use serde::Serialize;

use super::{Budget, Crashes, Environment, Losses, NetworkKind, Partitions, Pauses};
use crate::system::StepKind::{self, Corrupt, Crash, Drop, Duplicate, FailSave, LoseSave, Partition, Pause, TearSave};

/// A kind of fault that has a budget.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Fault {
    /// Its key in the table `faults` of a check. With `-` for `_`, it is also its flag.
    pub key: &'static str,
    /// The help of its flag, and its description in the schema.
    pub about: &'static str,
    /// Its name in a sentence: singular and plural.
    pub nouns: [&'static str; 2],
    /// The kind of step that shows that it happened. `None` if it may rightly have no effect.
    pub step: Option<StepKind>,
    needs_crash: bool,
    select: fn(&mut Environment) -> FaultSetting<'_>,
}

/// The budget of a fault, with its details.
#[derive(Debug, Serialize)]
#[serde(untagged)]
pub enum FaultSetting<'a> {
    /// A fault of messages to some roles.
    Messages(&'a mut Losses),
    /// A fault of the saves of some roles.
    Saves(&'a mut Losses),
    /// A fault of the timers of some roles.
    Timers(&'a mut Losses),
    /// Crashes of nodes.
    Crashes(&'a mut Crashes),
    /// Pauses of nodes.
    Pauses(&'a mut Pauses),
    /// Partitions of the network.
    Partitions(&'a mut Partitions),
}

/// All faults. The order is part of the names of checks without a spec, and so of their checkpoint folders.
pub const FAULTS: [Fault; 11] = [
    Fault {
        key: "loss",
        about: "Lose at most this many messages: a number, `unlimited`, or a table as in a spec",
        nouns: ["lost message", "lost messages"],
        step: Some(Drop),
        needs_crash: false,
        select: |environment| FaultSetting::Messages(&mut environment.loss),
    },
    Fault {
        key: "duplicates",
        about: "Deliver at most this many messages twice",
        nouns: ["duplicated message", "duplicated messages"],
        step: Some(Duplicate),
        needs_crash: false,
        select: |environment| FaultSetting::Messages(&mut environment.duplicates),
    },
    Fault {
        key: "corruptions",
        about: "Corrupt at most this many messages",
        nouns: ["corrupted message", "corrupted messages"],
        step: Some(Corrupt),
        needs_crash: false,
        select: |environment| FaultSetting::Messages(&mut environment.corruptions),
    },
    Fault {
        key: "crashes",
        about: "Crash nodes at most this many times: `1`, or `{ total = 2, at_once = 1 }`. They restart; to crash one \
             role for good: `{ total = 1, of = [\"coordinator\"], restart = false }`",
        nouns: ["crash", "crashes"],
        step: Some(Crash),
        needs_crash: false,
        select: |environment| FaultSetting::Crashes(&mut environment.crashes),
    },
    Fault {
        key: "lost_saves",
        about: "Lose at most this many saves, each the last before a crash",
        nouns: ["lost save", "lost saves"],
        step: Some(LoseSave),
        needs_crash: true,
        select: |environment| FaultSetting::Saves(&mut environment.lost_saves),
    },
    Fault {
        key: "torn_saves",
        about: "Leave the last save incomplete in at most this many crashes",
        nouns: ["torn save", "torn saves"],
        step: Some(TearSave),
        needs_crash: true,
        select: |environment| FaultSetting::Saves(&mut environment.torn_saves),
    },
    Fault {
        key: "failed_saves",
        about: "Let at most this many saves fail or end in doubt, where the protocol uses `try_save`",
        nouns: ["failed save", "failed saves"],
        step: Some(FailSave),
        needs_crash: false,
        select: |environment| FaultSetting::Saves(&mut environment.failed_saves),
    },
    // It loses nothing if every write is synced.
    Fault {
        key: "power_failures",
        about: "Lose writes that are not synced in at most this many crashes",
        nouns: ["power failure", "power failures"],
        step: None,
        needs_crash: true,
        select: |environment| FaultSetting::Saves(&mut environment.power_failures),
    },
    Fault {
        key: "pauses",
        about: "Pause nodes at most this many times: `1`, or `{ total = 1, resume = false }`",
        nouns: ["pause", "pauses"],
        step: Some(Pause),
        needs_crash: false,
        select: |environment| FaultSetting::Pauses(&mut environment.pauses),
    },
    Fault {
        key: "partitions",
        about: "Partition the network at most this many times: `1`, `{ total = 1, of = [\"acceptor\"], in_flight = \
             \"lost\", heal = false }`, or `{ total = 1, links = 2, one_way = true, longest = 5 }`",
        nouns: ["partition", "partitions"],
        step: Some(Partition),
        needs_crash: false,
        select: |environment| FaultSetting::Partitions(&mut environment.partitions),
    },
    // A protocol may have no timer that waits for an answer.
    Fault {
        key: "timeouts",
        about: "Let at most this many timers fire although the answer that they wait for can still come",
        nouns: ["early timeout", "early timeouts"],
        step: None,
        needs_crash: false,
        select: |environment| FaultSetting::Timers(&mut environment.timeouts),
    },
];

impl Fault {
    /// Whether it happens only in a crash.
    pub fn needs_crash(self) -> bool {
        self.needs_crash
    }

    /// Calls `change` with the setting of this fault in `environment`.
    pub fn change<T>(self, environment: &mut Environment, change: impl FnOnce(FaultSetting<'_>) -> T) -> T {
        change((self.select)(environment))
    }

    /// Calls `look` with a copy of the setting of this fault.
    pub fn read<T>(self, environment: &Environment, look: impl FnOnce(FaultSetting<'_>) -> T) -> T {
        look((self.select)(&mut environment.clone()))
    }

    /// Its budget in `environment`.
    pub fn total(self, environment: &Environment) -> Budget {
        self.read(environment, |setting| *setting.total())
    }

    /// Sets its budget.
    pub fn set_total(self, environment: &mut Environment, total: Budget) {
        self.change(environment, |setting| *setting.total() = total);
    }

    /// Lets this fault happen once, with a crash if it needs one.
    pub fn allow_once(self, environment: &mut Environment) {
        self.set_total(environment, Budget::AtMost(1));
        if self.needs_crash() && !environment.crashes.total.allows_any() {
            environment.crashes.total = Budget::AtMost(1);
        }
    }
}

impl<'a> FaultSetting<'a> {
    fn total(self) -> &'a mut Budget {
        match self {
            Self::Messages(Losses { total, .. })
            | Self::Saves(Losses { total, .. })
            | Self::Timers(Losses { total, .. })
            | Self::Crashes(Crashes { total, .. })
            | Self::Pauses(Pauses { total, .. })
            | Self::Partitions(Partitions { total, .. }) => total,
        }
    }
}

impl Environment {
    /// Whether it asks for a network, a fault or time, none of which means anything without nodes.
    pub fn needs_nodes(&self) -> bool {
        let has_budget = FAULTS.iter().any(|fault| fault.total(self).allows_any());
        has_budget || self.timing().is_some() || self.network != NetworkKind::default()
    }
}
