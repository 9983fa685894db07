//! The settings of faults that are not fields of [`Environment`].
//!
//! A new field would break programs that list all fields of that struct. So these settings are entries of
//! [`Environment::assume`], and only this file reads and writes them.

use serde::{Deserialize, Serialize};

use super::{Environment, Losses, WithinSteps, is_default};

/// Starts the entry that holds the options, as JSON.
const PREFIX: &str = "faults ";
/// The entries that allow crashes within a step.
const CRASH_POINTS: [(WithinSteps, &str); 2] =
    [(WithinSteps::Saves, "crashes between saves"), (WithinSteps::Messages, "crashes between saves and messages")];

/// More faults of the network, the disk and timers.
///
/// ```
/// use quorate::model::{Budget, Environment};
///
/// let mut environment = Environment::default().with_fault_options(|options| options.one_way = true);
/// environment.partitions.total = Budget::AtMost(1);
/// assert!(environment.fault_options().one_way);
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct FaultOptions {
    /// Whether a partition cuts one direction only: from one side to the other, or of each link.
    #[serde(skip_serializing_if = "is_default")]
    pub one_way: bool,
    /// If set, a partition cuts up to this many links between pairs of nodes, and has no sides. At least 1.
    #[serde(skip_serializing_if = "is_default")]
    pub links: Option<u32>,
    /// If not empty, a partition cuts exactly these links. An entry is `A <-> B` for both directions, or `A -> B` for
    /// one. Each side has names of nodes with commas between them, or `*` for all.
    #[serde(skip_serializing_if = "is_default")]
    pub cut: Vec<String>,
    /// In timed mode, the longest partition in ticks of true time. At least 1; `None` means without bound.
    #[serde(skip_serializing_if = "is_default")]
    pub longest_partition: Option<u32>,
    /// How many calls of [`try_save`](crate::model::Disk::try_save) may fail or end in doubt, and of which roles.
    #[serde(skip_serializing_if = "is_default")]
    pub failed_saves: Losses,
    /// How many crashes may lose writes that are not [synced](crate::model::Disk::sync), and of which roles.
    #[serde(skip_serializing_if = "is_default")]
    pub power_failures: Losses,
    /// How many timers may fire although the [answer](crate::model::Protocol::AWAITED) that they wait for can still
    /// come, and of which roles.
    #[serde(skip_serializing_if = "is_default")]
    pub timeouts: Losses,
    /// A check raises this where its verdicts depend on it, and the trace keeps it for the replay.
    #[doc(hidden)]
    #[serde(skip_serializing_if = "is_default")]
    pub look_ahead: LookAhead,
    /// A check sets this for its search without the losses that happen while a node has no resend left.
    #[doc(hidden)]
    #[serde(skip_serializing_if = "is_default")]
    pub no_late_losses: bool,
    /// The index in its role of the node that each property for several nodes is about. A check tries each, and the
    /// trace keeps it for the replay.
    #[doc(hidden)]
    #[serde(skip_serializing_if = "is_default")]
    pub subject: usize,
    /// It is set where a stored file fits only a former edition. What is derived from that file keeps it.
    #[doc(hidden)]
    #[serde(skip_serializing_if = "is_default")]
    pub edition: Edition,
    /// It is set for a design without nodes, so that a stored run of one is shown as such.
    #[doc(hidden)]
    #[serde(skip_serializing_if = "is_default")]
    pub no_nodes: bool,
}

/// How much of the earlier versions a check imitates. Those before 0.6 concern only the Python library.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[doc(hidden)]
pub enum Edition {
    /// Nothing.
    #[default]
    Current,
    /// Version 0.7: a session has its whole timeout after its connection, a key outlives its deadline in a pause, and a
    /// resend to a node that stays down counts as lost.
    FormerSessions,
    /// Version 0.6: nothing is [counted down](crate::model::CountDown), so a store forgets its deadlines in a crash.
    FormerDeadlines,
    /// Version 0.5: no read replaces another, and a session may get the name of one that is still held.
    FormerCalls,
    /// Version 0.4: tasks, calls and sessions are also numbered in the order of their start.
    /// A write of SQL locks its rows in one step, with a warning.
    FormerNames,
    /// It also follows the rules that were corrected since. This is for counts, and never for verdicts.
    FormerRules,
}

impl Edition {
    /// Those in which a stored run or checkpoint may have been written, latest first.
    pub(crate) const OF_RELEASES: [Self; 4] =
        [Self::FormerSessions, Self::FormerDeadlines, Self::FormerCalls, Self::FormerNames];
}

/// How thoroughly a cluster looks for the timeouts that [need no budget](crate::cluster#timeouts).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[doc(hidden)]
pub enum LookAhead {
    /// An answer counts as possible if many states are ahead.
    #[default]
    Near,
    /// It visits all states ahead.
    Whole,
    /// A timer also fires on a fair loop on which its answer never comes.
    Loops,
}

/// The entries of [`Environment::assume`], decoded.
#[derive(Default)]
struct Entries {
    assumptions: Vec<String>,
    within_steps: WithinSteps,
    options: FaultOptions,
}

impl Entries {
    /// A malformed entry counts as the name of an assumption, which is then refused as unknown.
    fn decode(entries: &[String]) -> Self {
        let mut decoded = Self::default();
        for entry in entries {
            let options = entry.strip_prefix(PREFIX).and_then(|json| serde_json::from_str(json).ok());
            match (options, crash_points(entry)) {
                (Some(options), _) => decoded.options = options,
                (None, Some(points)) => decoded.within_steps = points,
                (None, None) => decoded.assumptions.push(entry.clone()),
            }
        }
        decoded
    }

    /// The order is fixed, so that equal settings give equal environments.
    fn encode(self) -> Vec<String> {
        let Self { assumptions: mut entries, within_steps, options } = self;
        entries.extend(CRASH_POINTS.iter().filter(|(points, _)| *points == within_steps).map(|one| one.1.to_owned()));
        if !is_default(&options) {
            entries.push(PREFIX.to_owned() + &serde_json::to_string(&options).expect("the options are plain data"));
        }
        entries
    }
}

impl Environment {
    /// Why a design takes no option for a network, a fault or time. It follows the name of the design.
    #[doc(hidden)]
    pub const WITHOUT_NODES: &str = "has no nodes, so it has no network, faults or time to set. \
                                     Write a fault as one of its actions, and give its budget as a parameter";

    /// Whether it is that of a protocol with nodes. A design without any has no network, faults or time.
    #[doc(hidden)]
    pub fn has_nodes(&self) -> bool {
        !self.fault_options().no_nodes
    }

    /// Whether a message can be lost: by a drop, or at a crash or a partition.
    #[doc(hidden)]
    pub fn can_lose_messages(&self) -> bool {
        self.loss.total.allows_any()
            || self.crashes.total.allows_any() && self.crashes.in_flight == super::InFlightAtCrash::Lost
            || self.partitions.total.allows_any() && self.partitions.in_flight == super::InFlightAcrossSides::Lost
    }

    /// The settings of faults that are not fields of this struct.
    pub fn fault_options(&self) -> FaultOptions {
        Entries::decode(&self.assume).options
    }

    /// Changes the [`fault_options`](Self::fault_options).
    #[must_use]
    pub fn with_fault_options(self, change: impl FnOnce(&mut FaultOptions)) -> Self {
        let mut entries = Entries::decode(&self.assume);
        change(&mut entries.options);
        Self { assume: entries.encode(), ..self }
    }

    /// Where a node may crash within a step.
    pub fn within_steps(&self) -> WithinSteps {
        self.assume.iter().find_map(|entry| crash_points(entry)).unwrap_or_default()
    }

    /// Allows crashes within a step.
    #[must_use]
    pub fn with_crashes_within(self, within_steps: WithinSteps) -> Self {
        Self { assume: Entries { within_steps, ..Entries::decode(&self.assume) }.encode(), ..self }
    }

    /// The entries of [`assume`](Self::assume) that name an [`Assumption`](crate::model::Assumption) of the protocol.
    pub fn protocol_assumptions(&self) -> Vec<String> {
        Entries::decode(&self.assume).assumptions
    }

    /// What reports list beside a verdict: the protocol's assumptions and the crash points.
    #[doc(hidden)]
    pub fn reported_assumptions(&self) -> Vec<String> {
        Entries { options: FaultOptions::default(), ..Entries::decode(&self.assume) }.encode()
    }
}

fn crash_points(entry: &str) -> Option<WithinSteps> {
    CRASH_POINTS.into_iter().find_map(|(points, text)| (text == entry).then_some(points))
}
