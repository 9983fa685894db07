//! The nodes that each fault may hit, and the settings that contradict each other.
//!
//! For two servers and a client, one crash of the role `server` gives `crashing = [true, true, false]`. Without a role
//! it may hit all three, and with a budget of 0 none. A lost save, a torn save and a power failure are kinds of crash,
//! so they happen only to a node that may crash.
//!
//! A setting that could have no effect is refused, because the check would otherwise pass without the fault that the
//! user has asked for.

use super::edition::EditionRules;
use crate::behaviour::{MemberInfo, Outline};
use crate::error::BuildError;
use crate::model::{Budget, Clocks, Countdown, Delay, Environment, Pauses, Time};

/// Which nodes a fault may hit, by node.
#[derive(Clone, Debug)]
pub(crate) struct Targets {
    /// Whether messages to it may be lost. Duplicates and corruptions also belong to the receiver.
    pub(crate) lossy: Vec<bool>,
    pub(crate) duplicating: Vec<bool>,
    pub(crate) corrupting: Vec<bool>,
    pub(crate) crashing: Vec<bool>,
    pub(crate) losing_saves: Vec<bool>,
    pub(crate) tearing_saves: Vec<bool>,
    pub(crate) failing_saves: Vec<bool>,
    pub(crate) losing_power: Vec<bool>,
    /// Whether its timers wait for answers. They are ordinary ones in timed mode, and if they may always fire early.
    pub(crate) awaiting: Vec<bool>,
    /// Whether a timer of it may fire although its answer can still come.
    pub(crate) timing_out: Vec<bool>,
    /// How many of the last saves a crash may undo or tear; `usize::MAX` if any number.
    pub(crate) loose_saves: Vec<usize>,
    pub(crate) pausing: Vec<bool>,
    /// Whether a partition may separate it from the nodes for which this is false.
    pub(crate) cut_off: Vec<bool>,
    /// Whether the times that it keeps are [counted down](crate::model::CountDown).
    pub(crate) counting_down: Vec<bool>,
}

impl Targets {
    /// Checks the settings of all faults, and resolves their roles to nodes.
    ///
    /// # Errors
    /// If a fault is aimed at a role that no member has, or needs another that is not allowed.
    pub(crate) fn new(outline: &Outline, environment: &Environment, edition: EditionRules) -> Result<Self, BuildError> {
        let members = &outline.members;
        let Environment {
            loss,
            duplicates,
            corruptions,
            crashes,
            lost_saves,
            torn_saves,
            failed_saves,
            power_failures,
            pauses,
            partitions,
            timeouts,
            ..
        } = environment;

        // If no node may be down, none may crash.
        let crashes_total = if crashes.at_once.allows_any() { crashes.total } else { Budget::NEVER };
        if !crashes_total.allows_any() && (lost_saves.total.allows_any() || torn_saves.total.allows_any()) {
            return Err(BuildError::NeedsCrashes { faults: "lost and torn saves" });
        }
        if partitions.total.allows_any() && partitions.sides < 2 {
            return Err(BuildError::TooFewSides { sides: partitions.sides });
        }
        check_time(&environment.time, pauses)?;
        check_partitions(environment)?;
        if power_failures.total.allows_any() {
            check_power_failures(outline, crashes_total)?;
        }

        let crashing = aimed(members, crashes_total, &crashes.of_roles)?;
        let losing_saves = aimed(members, lost_saves.total, &lost_saves.of_roles)?;
        let tearing_saves = aimed(members, torn_saves.total, &torn_saves.of_roles)?;
        let losing_power = aimed(members, power_failures.total, &power_failures.of_roles)?;
        let losing_power: Vec<bool> = (0..members.len()).map(|node| losing_power[node] && crashing[node]).collect();

        // A crash can undo as many saves as the budget allows, and can tear only the last.
        let lost_most = lost_saves.total.bound().map_or(usize::MAX, |most| most as usize);
        let loose_saves = (0..members.len()).map(|node| {
            let lost = if losing_saves[node] { lost_most } else { 0 };
            if crashing[node] { lost.max(usize::from(tearing_saves[node])) } else { 0 }
        });

        let timing_out = aimed(members, timeouts.total, &timeouts.of_roles)?;
        let awaits = outline.awaits_answers && environment.timing().is_none();
        let is_unlimited = timeouts.total == Budget::Unlimited;
        let awaiting = timing_out.iter().map(|&is_aimed| awaits && !(is_aimed && is_unlimited)).collect();

        Ok(Self {
            loose_saves: loose_saves.collect(),
            lossy: aimed(members, loss.total, &loss.of_roles)?,
            duplicating: aimed(members, duplicates.total, &duplicates.of_roles)?,
            corrupting: aimed(members, corruptions.total, &corruptions.of_roles)?,
            counting_down: counting_down(outline, environment, edition, &crashing),
            crashing,
            losing_saves,
            tearing_saves,
            failing_saves: aimed(members, failed_saves.total, &failed_saves.of_roles)?,
            losing_power,
            awaiting,
            timing_out,
            pausing: aimed(members, pauses.total, &pauses.of_roles)?,
            cut_off: aimed(members, partitions.total, &partitions.of_roles)?,
        })
    }
}

/// By node: whether this check counts its times down.
///
/// Unlike a timer, such a time can be read, and survives a crash. It adds states, so it is counted only where it
/// matters. Without ticks it cannot be, and former editions, which replay stored runs, lack the rule.
fn counting_down(outline: &Outline, environment: &Environment, edition: EditionRules, crashing: &[bool]) -> Vec<bool> {
    let mut counting = vec![false; crashing.len()];
    if environment.timing().is_none() || !edition.counts_down_times {
        return counting;
    }

    let Environment { loss, partitions, pauses, .. } = environment;
    let may_disconnect = loss.total.allows_any() || partitions.total.allows_any() || crashing.contains(&true);
    for &(node, countdown) in &outline.countdowns {
        counting[node] = match countdown {
            Countdown::Never => false,
            Countdown::ForRestarts => crashing[node] && environment.crashes.restart,
            // Only a fault closes the connections of a declared server. Other nodes may end a session by themselves.
            Countdown::ForSessions => {
                edition.counts_down_for_sessions && (may_disconnect || outline.servers.is_empty())
            }
            Countdown::Always => true,
        };
    }

    // The caller reports an unknown role.
    let pausing = aimed(&outline.members, pauses.total, &pauses.of_roles).unwrap_or_default();
    for &node in &outline.expiring_on_access {
        counting[node] |= edition.expires_keys_in_pauses && pausing.get(node) == Some(&true);
    }
    counting
}

/// Refuses a partition with two shapes, or with a longest duration that nothing could enforce. Without a budget its
/// settings play no part.
fn check_partitions(environment: &Environment) -> Result<(), BuildError> {
    let partitions = &environment.partitions;
    let has_shape =
        partitions.links.is_some() || partitions.one_way || partitions.sides > 2 || !partitions.of_roles.is_empty();

    let mistake = match (partitions.links, partitions.longest) {
        _ if !partitions.total.allows_any() => return Ok(()),
        _ if !partitions.cut.is_empty() && has_shape => {
            BuildError::Invalid("`partitions.cut` names the links itself: remove `links`, `one_way`, `sides` and `of`")
        }
        (Some(0), _) => BuildError::Zero { key: "partitions.links" },
        (_, Some(0)) => BuildError::Zero { key: "partitions.longest" },
        (Some(_), _) if partitions.sides > 2 => {
            BuildError::Invalid("a partition with `links` has no sides: remove `sides`")
        }
        _ if partitions.one_way && partitions.sides > 2 => {
            BuildError::Invalid("a one-way partition has 2 sides: remove `sides`")
        }
        (_, Some(_)) if environment.timing().is_none() => BuildError::NeedsTime { key: "partitions.longest" },
        (_, Some(_)) if !partitions.heal => {
            BuildError::Invalid("`partitions.longest` and `heal = false` exclude each other")
        }
        _ => return Ok(()),
    };
    Err(mistake)
}

/// A power failure is a crash that loses the unsynced parts of the storage, so it needs both crashes and parts.
fn check_power_failures(outline: &Outline, crashes: Budget) -> Result<(), BuildError> {
    let mistake = if outline.storage_parts.is_empty() {
        BuildError::Unsupported(
            "a power failure loses nothing here, because the model does not say what needs a sync, with `storage_parts` in Rust \
         or `buffered=True` in Python: use `lost_saves`",
        )
    } else if !crashes.allows_any() {
        BuildError::NeedsCrashes { faults: "power failures" }
    } else {
        return Ok(());
    };
    Err(mistake)
}

/// Refuses durations without ticks, an empty range of delays, and clocks whose bounds have no meaning.
fn check_time(time: &Time, pauses: &Pauses) -> Result<(), BuildError> {
    let Time::Timed(timing) = time else {
        let longest = pauses.longest.filter(|_| pauses.total.allows_any());
        return longest.map_or(Ok(()), |_| Err(BuildError::NeedsTime { key: "pauses.longest" }));
    };

    if timing.tick_ms == 0 {
        return Err(BuildError::Zero { key: "tick_ms" });
    }
    if let Delay { at_least, at_most: Some(at_most) } = timing.delay
        && at_most < at_least
    {
        return Err(BuildError::EmptyDelay { at_least, at_most });
    }

    match timing.clocks {
        Clocks::Skewed { ticks: 0 } => {
            Err(BuildError::Invalid("`skew` must be at least 1: omit it for perfect clocks"))
        }
        Clocks::Drifting { one_tick_in: 0 | 1 } => {
            Err(BuildError::Invalid("`drift_one_in` must be at least 2, or a clock could stop"))
        }
        Clocks::Perfect | Clocks::Skewed { .. } | Clocks::Drifting { .. } => Ok(()),
    }
}

/// By node: whether a fault with this budget may hit it. No roles means all. A misspelt role is refused even without a
/// budget.
fn aimed(members: &[MemberInfo], budget: Budget, of_roles: &[String]) -> Result<Vec<bool>, BuildError> {
    let mut roles: Vec<&str> = members.iter().map(|member| member.role).collect();
    roles.dedup();
    if let Some(unknown) = of_roles.iter().find(|role| !roles.contains(&role.as_str())) {
        return Err(BuildError::UnknownRole { name: unknown.clone(), roles });
    }

    let is_named = members.iter().map(|member| of_roles.is_empty() || of_roles.iter().any(|role| role == member.role));
    Ok(is_named.map(|is_named| is_named && budget.allows_any()).collect())
}
