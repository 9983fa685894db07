//! The environment of a protocol: network, faults and time.

mod defaults;
mod faults;
mod interpretation;
mod stored;
mod ticks;
mod topology;

use serde::{Deserialize, Serialize};

pub use self::defaults::Defaults;
pub use self::faults::{FAULTS, Fault, FaultSetting};
pub use self::interpretation::{Breadth, Edition, Interpretation, LookAhead};
pub use self::topology::Topology;

/// The environment of a protocol: the network, the faults with their budgets, and the model of time.
///
/// `cluster` defines the exact rules.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(from = "stored::Environment", into = "stored::Environment")]
pub struct Environment {
    /// The network.
    pub network: NetworkKind,
    /// Whether a FIFO network keeps the order only between nodes that have a connection.
    pub orders_only_connections: bool,
    /// What happens to a message whose delivery would change nothing.
    pub no_op: NoOpDelivery,
    /// How many messages may be lost, and to which roles.
    pub loss: Losses,
    /// How many messages may be delivered and stay in flight, and to which roles.
    pub duplicates: Losses,
    /// How many messages may arrive with another payload, and to which roles.
    pub corruptions: Losses,
    /// How many nodes may crash, and how.
    pub crashes: Crashes,
    /// How many saves may be lost by crashes, and of which roles. A crash loses one or more of the last saves.
    pub lost_saves: Losses,
    /// In how many crashes the last save may be written in part, and of which roles.
    pub torn_saves: Losses,
    /// How many calls of `try_save` may fail or end in doubt, and of which roles.
    pub failed_saves: Losses,
    /// How many crashes may lose writes that are not synced, and of which roles.
    pub power_failures: Losses,
    /// How many nodes may be paused, and how.
    pub pauses: Pauses,
    /// How often the network may split, and how.
    pub partitions: Partitions,
    /// How many timers may fire although the answer that they wait for can still
    /// come, and of which roles.
    pub timeouts: Losses,
    /// The names of the `Assumption`s that the check makes.
    pub assume: Vec<String>,
    /// The names of the assumptions that the check does not make, and tests as invariants instead.
    pub tested_assumptions: Vec<String>,
    /// The model of time.
    pub time: Time,
    /// What the checker has chosen for this search or run.
    pub interpretation: Interpretation,
}

impl Environment {
    /// Why a design takes no option for a network, a fault or time. It follows the name of the design.
    pub const WITHOUT_NODES: &str = "has no nodes, so it has no network, faults or time to set. \
                                     Write a fault as one of its actions, and give its budget as a parameter";

    /// Whether it is that of a protocol with nodes. A design without any has no network, faults or time.
    pub fn has_nodes(&self) -> bool {
        !self.interpretation.no_nodes
    }

    /// Whether a step of the system can lose a message: a drop, a crash or a partition.
    pub fn can_lose_messages(&self) -> bool {
        let at_crash = self.crashes.in_flight == InFlightAtCrash::Lost || self.interpretation.breadth == Breadth::All;

        self.loss.total.allows_any()
            || self.crashes.total.allows_any() && at_crash
            || self.partitions.total.allows_any() && self.partitions.in_flight == InFlightAcrossSides::Lost
    }

    /// The bounds of timed mode; `None` where time is asynchronous.
    pub fn timing(&self) -> Option<&Timing> {
        match &self.time {
            Time::Asynchronous => None,
            Time::Timed(timing) => Some(timing),
        }
    }

    /// Whether a node, a disk or the network may fail. An early timeout does not count: most protocols allow it by
    /// default.
    pub fn has_faults(&self) -> bool {
        FAULTS.iter().any(|fault| fault.step.is_some() && fault.total(self).allows_any())
    }

    /// Whether this many nodes may be down forever.
    pub fn may_lose_nodes(&self, count: usize) -> bool {
        let budgets = [self.crashes.total, self.crashes.at_once];
        !self.crashes.restart && budgets.iter().all(|budget| budget.bound().is_none_or(|most| most as usize >= count))
    }

    /// Whether a crash, a pause or a partition may last forever.
    pub fn has_lasting_faults(&self) -> bool {
        self.may_lose_nodes(1)
            || self.pauses.total.allows_any() && !self.pauses.resume
            || self.partitions.total.allows_any() && !self.partitions.heal
    }

    /// Whether a crash within a handler is a step of the system.
    pub fn interrupts_steps(&self) -> bool {
        let is_in_system = match self.crashes.within_steps {
            WithinSteps::Never => false,
            WithinSteps::Unstated | WithinSteps::LateSaves => self.interpretation.breadth != Breadth::First,
            WithinSteps::Saves | WithinSteps::Messages => true,
        };
        is_in_system && self.crashes.total.allows_any()
    }

    /// Whether every message arrives within a bound.
    pub fn bounds_delays(&self) -> bool {
        self.timing().is_some_and(|timing| timing.delay.at_most.is_some())
    }

    /// Whether a delivery that changes nothing removes the message: if the check asks for it, if other messages wait
    /// behind it, and if messages arrive within a bound.
    pub fn consumes_no_ops(&self) -> bool {
        self.no_op == NoOpDelivery::Consume || self.network == NetworkKind::Fifo || self.bounds_delays()
    }

    /// Whether a delivered message stays in flight: on a duplicating network, unless messages arrive within a bound. In
    /// that case each arrives once or more within the bound.
    pub fn keeps_delivered(&self) -> bool {
        self.network == NetworkKind::Duplicating && !self.bounds_delays()
    }
}

/// Defaults are not serialised, so that adding a setting does not change existing files.
fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// How the network delivers messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NetworkKind {
    /// In any order, each message once.
    #[default]
    Unordered,
    /// In any order, each message at least once.
    Duplicating,
    /// In the order of sending, between each pair of nodes.
    Fifo,
}

/// What happens to a message whose delivery would change nothing.
///
/// On a FIFO network such a message is always removed, since others wait behind it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NoOpDelivery {
    /// It stays in flight: a later state may react to it. If a condition can tell the difference, a check also searches
    /// with [`Consume`](Self::Consume), unless it states this value.
    #[default]
    Wait,
    /// It is removed. On a duplicating network each message arrives once or more, and need not arrive again.
    Consume,
}

/// How often a fault may happen in one run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Budget {
    /// Any number of times.
    Unlimited,
    /// At most this often.
    #[serde(untagged)]
    AtMost(u32),
}

impl Default for Budget {
    fn default() -> Self {
        Self::NEVER
    }
}

impl Budget {
    /// Never.
    pub const NEVER: Self = Self::AtMost(0);

    /// Whether it may happen.
    pub fn allows_any(self) -> bool {
        self != Self::NEVER
    }

    /// The bound, if there is one.
    pub fn bound(self) -> Option<u32> {
        match self {
            Self::AtMost(bound) => Some(bound),
            Self::Unlimited => None,
        }
    }
}

/// A budget for faults of messages, saves or timers.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Losses {
    /// How often in one run.
    pub total: Budget,
    /// The affected roles: the receivers of messages or the owners of saves or timers. All if empty.
    #[serde(default, rename = "of")]
    pub of_roles: Vec<String>,
}

/// A budget for crashes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Crashes {
    /// How many crashes in one run.
    pub total: Budget,
    /// How many nodes may be down at the same time.
    pub at_once: Budget,
    /// The roles that may crash; all if empty.
    #[serde(rename = "of")]
    pub of_roles: Vec<String>,
    /// Whether a crashed node may restart.
    pub restart: bool,
    /// What happens to messages to a node that crashes or is down.
    pub in_flight: InFlightAtCrash,
    /// Where a node may crash within a step.
    pub within_steps: WithinSteps,
}

impl Default for Crashes {
    fn default() -> Self {
        Self {
            total: Budget::NEVER,
            at_once: Budget::Unlimited,
            of_roles: Vec::new(),
            restart: true,
            in_flight: InFlightAtCrash::default(),
            within_steps: WithinSteps::default(),
        }
    }
}

/// Where a crash may come within a step. The *effects* of a handler are its saves, messages and facts. They happen one
/// after the other, in the order issued.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WithinSteps {
    /// As with [`Messages`](Self::Messages), unless the protocol assumes reliable links. Most properties
    /// cannot notice most of these crashes, so the first search of a check [lacks them](Breadth).
    #[default]
    Unstated,
    /// Nowhere: a step happens as a whole or not at all.
    Never,
    /// Before each *late* save, which follows a send or another save of the same handler. So a handler that saves once,
    /// before it sends, is never interrupted.
    LateSaves,
    /// Before each save. What was sent earlier in the step is in flight.
    Saves,
    /// Between any two effects. Any of the messages after the same save may be missing, since each receiver has its own
    /// connection.
    Messages,
}

/// What happens to messages to a node that crashes or is down.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum InFlightAtCrash {
    /// As with [`Either`](Self::Either), unless the protocol assumes reliable links. They are then kept.
    #[default]
    Unstated,
    /// Each of them is lost, or waits until the node restarts.
    Either,
    /// They wait until the node restarts.
    Kept,
    /// They are lost, including those sent while it is down.
    Lost,
}

/// A budget for pauses: a node does nothing for a while, keeps its state, and does not notice.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pauses {
    /// How many pauses in one run.
    pub total: Budget,
    /// The roles that may be paused; all if empty.
    #[serde(default, rename = "of")]
    pub of_roles: Vec<String>,
    /// Whether a paused node may resume.
    pub resume: bool,
    /// In timed mode, the longest pause in ticks of true time; `None` means without bound.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub longest: Option<u32>,
}

impl Default for Pauses {
    fn default() -> Self {
        Self { total: Budget::NEVER, of_roles: Vec::new(), resume: true, longest: None }
    }
}

/// A budget for partitions: the network splits into sides, and no message passes between them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Partitions {
    /// How many partitions in one run.
    pub total: Budget,
    /// The roles whose members may be cut off, from all others and from each other; all if empty.
    #[serde(rename = "of")]
    pub of_roles: Vec<String>,
    /// The largest number of sides; at least 2.
    pub sides: u8,
    /// Whether a partition may heal.
    pub heal: bool,
    /// What happens to messages between the sides.
    pub in_flight: InFlightAcrossSides,
    /// Whether a partition cuts one direction only: from one side to the other, or of each link.
    pub one_way: bool,
    /// If set, a partition cuts up to this many links between pairs of nodes, and has no sides. At least 1.
    pub links: Option<u32>,
    /// If not empty, a partition cuts exactly these links. An entry is `A <-> B` for both directions, or `A -> B` for
    /// one. Each side has names of nodes with commas between them, or `*` for all.
    pub cut: Vec<String>,
    /// In timed mode, the longest partition in ticks of true time. At least 1; `None` means without bound.
    pub longest: Option<u32>,
}

impl Default for Partitions {
    fn default() -> Self {
        Self {
            total: Budget::NEVER,
            of_roles: Vec::new(),
            sides: 2,
            heal: true,
            in_flight: InFlightAcrossSides::Kept,
            one_way: false,
            links: None,
            cut: Vec::new(),
            longest: None,
        }
    }
}

/// What happens to messages between the sides of a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum InFlightAcrossSides {
    /// They wait until the partition heals.
    #[default]
    Kept,
    /// They are lost, including those sent during the partition.
    Lost,
}

/// The model of time.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(tag = "mode", rename_all = "kebab-case")]
pub enum Time {
    /// There is no clock: a timer that is set may fire at any moment, a message may take any time.
    #[default]
    Asynchronous,
    /// Time passes in ticks, and timers, messages and clocks have bounds.
    Timed(Timing),
}

/// The bounds of timed mode.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Timing {
    /// The length of a tick in milliseconds, at least 1. It converts the ranges of `Out::set_timer` into ticks.
    pub tick_ms: u32,
    /// How long messages take.
    pub delay: Delay,
    /// How far clocks are from true time.
    pub clocks: Clocks,
    /// How long a choice stays open.
    #[serde(default, skip_serializing_if = "is_default")]
    pub choices: Choosing,
}

impl Default for Timing {
    fn default() -> Self {
        Self { tick_ms: 1, delay: Delay::default(), clocks: Clocks::Perfect, choices: Choosing::AnyTime }
    }
}

/// How long a choice may stay open.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Choosing {
    /// Any time. The choice stands for something that takes time, such as a decision of a user.
    #[default]
    AnyTime,
    /// It is taken before time passes. The choice says what happens, and not when.
    AtOnce,
}

/// How long messages take, in ticks of true time; both bounds included.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Delay {
    /// The shortest delay.
    pub at_least: u8,
    /// The longest delay, while the receiver can be reached; `None` means without bound.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at_most: Option<u8>,
}

/// How far the clocks of the nodes are from true time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Clocks {
    /// All clocks show true time.
    #[default]
    Perfect,
    /// Each clock is at most this many ticks ahead of true time.
    Skewed {
        /// The bound; at least 1.
        ticks: u8,
    },
    /// Each clock gains or loses at most one tick in this many ticks of true time.
    Drifting {
        /// The number of ticks between two such errors; at least 2.
        one_tick_in: u16,
    },
}
