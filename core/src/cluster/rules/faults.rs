//! Fault budgets as words of the state, and the nodes that each fault may hit.

use super::clock::first_word;
use super::split::WHOLE;
use crate::behaviour::{MemberInfo, Outline};
use crate::model::{Budget, Clocks, Delay, Environment, FaultOptions, NetworkKind, Pauses, Time};
use crate::system::{ActionKind, Word};

/// A move of the kind `LoseSave` with this number or more is a failed save and no crash. The rest is its option.
pub(crate) const FAILED_SAVE: u32 = 1 << 16;

/// The positions of the global words: the history, the remaining fault budgets, the partition and the clocks.
#[derive(Clone, Debug)]
pub(crate) struct Layout {
    node_count: usize,
    loss: Option<usize>,
    duplicates: Option<usize>,
    corruptions: Option<usize>,
    crashes: Option<usize>,
    /// How many more nodes may be down at the same time.
    down_at_once: Option<usize>,
    lost_saves: Option<usize>,
    /// Torn saves or power failures, which exclude each other.
    torn_saves: Option<usize>,
    failed_saves: Option<usize>,
    pauses: Option<usize>,
    partitions: Option<usize>,
    /// The position and the bound of the ticks that a partition may still last. A heal sets them to 0 until the next
    /// tick. No partition starts meanwhile, or two of them would be one longer partition.
    partition_ticks: Option<(usize, u32)>,
    /// The position of the current split. `None` without partitions.
    pub(crate) split: Option<usize>,
    /// The position of the first clock word, if clocks need one. There is one for each node.
    clocks: Option<usize>,
    first_clock: Word,
    /// Name and bound of each budget word, in the order of their positions.
    budgets: Vec<(&'static str, u32)>,
    pub(crate) has_connections: bool,
}

impl Layout {
    pub(crate) fn new(outline: &Outline, environment: &Environment) -> Self {
        let node_count = outline.members.len();
        let mut budgets = Vec::new();
        let mut place = |name, bound: Option<u32>| {
            let bound = bound.filter(|bound| *bound > 0)?;
            budgets.push((name, bound));
            Some(node_count + budgets.len())
        };
        let loss = place("loss", environment.loss.total.bound());
        let duplicates = place("duplicates", environment.duplicates.total.bound());
        let corruptions = place("corruptions", environment.corruptions.total.bound());
        let crashes = place("crashes", environment.crashes.total.bound());
        let down_at_once = place("down at once", bound_at_once(environment, node_count));
        let lost_saves = place("lost saves", environment.lost_saves.total.bound());
        let torn_saves = place("torn saves", environment.torn_saves.total.bound());
        let pauses = place("pauses", environment.pauses.total.bound());
        let partitions = place("partitions", environment.partitions.total.bound());
        let options = environment.fault_options();
        let failed_saves = place("failed saves", options.failed_saves.total.bound());
        let torn_saves = torn_saves.or(place("power failures", options.power_failures.total.bound()));
        let longest = options.longest_partition.filter(|_| environment.partitions.total.allows_any());
        let partition_ticks = place("partition ticks", longest).zip(longest);
        let split = environment.partitions.total.allows_any().then_some(node_count + 1 + budgets.len());
        let kind = environment.timing().map_or(Clocks::Perfect, |timing| timing.clocks);
        let first = node_count + 1 + budgets.len() + usize::from(split.is_some());
        let clocks = (kind != Clocks::Perfect).then_some(first);
        Self {
            node_count,
            loss,
            // A network that duplicates by itself needs no budget for it.
            duplicates: duplicates.filter(|_| environment.network != NetworkKind::Duplicating),
            corruptions,
            crashes,
            down_at_once,
            lost_saves,
            torn_saves,
            failed_saves,
            pauses,
            partitions,
            partition_ticks,
            split,
            clocks,
            first_clock: first_word(kind),
            budgets,
            has_connections: !outline.connections.is_empty(),
        }
    }

    /// The position of the history's word.
    #[inline]
    pub(crate) fn history(&self) -> usize {
        self.node_count
    }

    pub(crate) fn word_count(&self) -> usize {
        self.node_count + 1 + self.budgets.len() + usize::from(self.split.is_some()) + self.clock_count()
    }

    /// The initial words after the history: full budgets, no partition, and the initial clocks.
    pub(crate) fn first_words(&self) -> impl Iterator<Item = Word> {
        let clocks = std::iter::repeat_n(self.first_clock, self.clock_count());
        self.budgets.iter().map(|(_, bound)| *bound).chain(self.split.map(|_| WHOLE)).chain(clocks)
    }

    /// Number of clock words: one for each node, unless clocks are perfect.
    pub(crate) fn clock_count(&self) -> usize {
        if self.clocks.is_some() { self.node_count } else { 0 }
    }

    /// The position of the word of a node's clock.
    pub(crate) fn clock(&self, node: usize) -> Option<usize> {
        self.clocks.map(|first| first + node)
    }

    /// The number of the split that the network is in.
    #[inline]
    pub(crate) fn split_of(&self, state: &[Word]) -> Word {
        self.split.map_or(WHOLE, |position| state[position])
    }

    /// Counts a tick against the longest partition. `None` if the partition must heal first.
    pub(crate) fn tick_partition(&self, state: &[Word], edit: &mut impl FnMut(usize, Word)) -> Option<()> {
        let Some((position, longest)) = self.partition_ticks else { return Some(()) };
        let left = if self.split_of(state) == WHOLE { longest } else { state[position].checked_sub(1)? };
        if left != state[position] {
            edit(position, left);
        }
        Some(())
    }

    /// What is left of each budget in `state`.
    pub(crate) fn left(&self, state: &[Word]) -> Vec<(String, u32)> {
        let words = &state[self.node_count + 1..];
        self.budgets.iter().zip(words).map(|((name, _), left)| ((*name).to_owned(), *left)).collect()
    }

    /// Whether the state has a budget or a partition.
    pub(crate) fn has_budgets(&self) -> bool {
        !self.budgets.is_empty() || self.split.is_some()
    }

    /// A bit set of kinds of node steps that need no budget, and only send messages. With connections there are none.
    #[inline]
    pub(crate) fn free_kinds(&self) -> u32 {
        let bit = |kind: ActionKind| 1 << kind as u32;
        if self.has_connections {
            return 0;
        }
        let drops = if self.loss.is_none() { bit(ActionKind::Drop) } else { 0 };
        bit(ActionKind::Deliver) | bit(ActionKind::Timeout) | bit(ActionKind::Choose) | drops
    }

    /// A bit set of kinds of node steps whose budget is used up.
    #[inline]
    pub(crate) fn spent_kinds(&self, state: &[Word]) -> u32 {
        let bit = |kind: ActionKind, position: Option<usize>| {
            position.map_or(0, |at| u32::from(state[at] == 0) << kind as u32)
        };
        bit(ActionKind::Drop, self.loss)
            | bit(ActionKind::Crash, self.crashes)
            | bit(ActionKind::Duplicate, self.duplicates)
            | bit(ActionKind::Pause, self.pauses)
    }

    /// Charges a step to its budgets by calling `edit` with each position and new word. Returns `None` if a budget is
    /// exhausted, and the caller must then discard the edits.
    #[inline]
    pub(crate) fn spend(&self, cost: Cost<'_>, state: &[Word], mut edit: impl FnMut(usize, Word)) -> Option<()> {
        let mut take = |position: Option<usize>, count: u32| match position {
            None => Some(()),
            Some(position) => state[position].checked_sub(count).map(|left| edit(position, left)),
        };
        let mut down_at_once = self.down_at_once;
        if let Some(within) = cost.within {
            match within.kind {
                ActionKind::Duplicate if !within.is_again => take(self.duplicates, 1)?,
                ActionKind::Corrupt => take(self.corruptions, 1)?,
                ActionKind::LoseSave => take(self.failed_saves, 1)?,
                // It was down before.
                ActionKind::Restart => down_at_once = None,
                _ => {}
            }
        }
        match cost.kind {
            ActionKind::Deliver
            | ActionKind::Timeout
            | ActionKind::Choose
            | ActionKind::Resume
            | ActionKind::Tick
            | ActionKind::Drift => Some(()),
            ActionKind::Heal => match self.partition_ticks {
                Some((position, _)) if state[position] > 0 => take(Some(position), state[position]),
                _ => Some(()),
            },
            ActionKind::Drop => take(self.loss, 1),
            ActionKind::Duplicate => take(self.duplicates, 1),
            ActionKind::Corrupt => take(self.corruptions, 1),
            ActionKind::Crash => take(self.crashes, 1).and_then(|()| take(down_at_once, 1)),
            ActionKind::LoseSave if cost.number >= FAILED_SAVE => take(self.failed_saves, 1),
            ActionKind::LoseSave => {
                take(self.crashes, 1)?;
                take(down_at_once, 1)?;
                take(self.lost_saves, cost.number + 1)
            }
            ActionKind::TearSave => {
                take(self.crashes, 1)?;
                take(down_at_once, 1)?;
                take(self.torn_saves, 1)
            }
            ActionKind::Restart => {
                if let Some(position) = self.down_at_once {
                    edit(position, state[position] + 1);
                }
                Some(())
            }
            ActionKind::Pause => take(self.pauses, 1),
            ActionKind::Partition if self.partition_ticks.is_some_and(|(position, _)| state[position] == 0) => None,
            ActionKind::Partition => take(self.partitions, 1),
        }
    }
}

/// A step that a crash interrupts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Within {
    pub(crate) kind: ActionKind,
    /// Whether it is a redelivery of a message that has arrived.
    pub(crate) is_again: bool,
    pub(crate) number: u32,
    /// Which of the crashes that may come within it, or [`Within::AT_ONCE`].
    pub(crate) place: u32,
}

impl Within {
    /// The place of a crash that comes after the node has taken a message, and before the handler has any effect.
    pub(crate) const AT_ONCE: u32 = u32::MAX;
}

/// What decides which budgets a step needs.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cost<'a> {
    pub(crate) kind: ActionKind,
    /// The number of its move.
    pub(crate) number: u32,
    pub(crate) within: Option<&'a Within>,
}

/// The limit on nodes down at once, if it is tighter than the total.
fn bound_at_once(environment: &Environment, node_count: usize) -> Option<u32> {
    let crashes = &environment.crashes;
    let most_down = crashes.total.bound().unwrap_or(u32::MAX).min(node_count as u32);
    crashes.at_once.bound().filter(|bound| *bound < most_down)
}

/// Which nodes a fault may hit, by node.
#[derive(Clone, Debug)]
pub(crate) struct Targets {
    pub(crate) lossy: Vec<bool>,
    pub(crate) duplicating: Vec<bool>,
    pub(crate) corrupting: Vec<bool>,
    pub(crate) crashing: Vec<bool>,
    pub(crate) losing_saves: Vec<bool>,
    /// By a torn save or a power failure.
    pub(crate) tearing_saves: Vec<bool>,
    pub(crate) failing_saves: Vec<bool>,
    pub(crate) losing_power: Vec<bool>,
    /// Whether the environment allows power failures.
    pub(crate) has_power_failures: bool,
    /// How many of the last saves a crash may undo or tear; `usize::MAX` if any number.
    pub(crate) loose_saves: Vec<usize>,
    pub(crate) pausing: Vec<bool>,
    pub(crate) cut_off: Vec<bool>,
}

impl Targets {
    /// # Errors
    /// If a fault is aimed at a role that no member has, or needs another that is not allowed.
    pub(crate) fn new(outline: &Outline, environment: &Environment) -> Result<Self, String> {
        let (members, options) = (&outline.members, environment.fault_options());
        let Environment { loss, duplicates, corruptions, crashes, lost_saves, torn_saves, pauses, partitions, .. } =
            environment;
        let crashes_total = if crashes.at_once.allows_any() { crashes.total } else { Budget::NEVER };
        if !crashes_total.allows_any() && (lost_saves.total.allows_any() || torn_saves.total.allows_any()) {
            return Err("lost and torn saves need crashes: set a crash budget".to_owned());
        }
        if partitions.total.allows_any() && partitions.sides < 2 {
            return Err(format!("a partition needs at least 2 sides, not {}", partitions.sides));
        }
        check_time(&environment.time, pauses)?;
        check_partitions(environment, &options)?;
        let has_power_failures = options.power_failures.total.allows_any();
        if has_power_failures {
            check_power_failures(outline, environment, crashes_total)?;
        }
        let crashing = aimed(members, crashes_total, &crashes.of_roles)?;
        let losing_saves = aimed(members, lost_saves.total, &lost_saves.of_roles)?;
        let tearing_saves = aimed(members, torn_saves.total, &torn_saves.of_roles)?;
        let losing_power = aimed(members, options.power_failures.total, &options.power_failures.of_roles)?;
        let losing_power: Vec<bool> = (0..members.len()).map(|node| losing_power[node] && crashing[node]).collect();
        let lost_most = lost_saves.total.bound().map_or(usize::MAX, |most| most as usize);
        let loose_saves = |node: usize| {
            let lost = if losing_saves[node] { lost_most } else { 0 };
            if crashing[node] { lost.max(usize::from(tearing_saves[node])) } else { 0 }
        };
        Ok(Self {
            loose_saves: (0..members.len()).map(loose_saves).collect(),
            lossy: aimed(members, loss.total, &loss.of_roles)?,
            duplicating: aimed(members, duplicates.total, &duplicates.of_roles)?,
            corrupting: aimed(members, corruptions.total, &corruptions.of_roles)?,
            crashing,
            losing_saves,
            tearing_saves: if has_power_failures { losing_power.clone() } else { tearing_saves },
            failing_saves: aimed(members, options.failed_saves.total, &options.failed_saves.of_roles)?,
            losing_power,
            has_power_failures,
            pausing: aimed(members, pauses.total, &pauses.of_roles)?,
            cut_off: aimed(members, partitions.total, &partitions.of_roles)?,
        })
    }
}

fn check_partitions(environment: &Environment, options: &FaultOptions) -> Result<(), String> {
    let partitions = &environment.partitions;
    let has_shape =
        options.links.is_some() || options.one_way || partitions.sides > 2 || !partitions.of_roles.is_empty();
    let mistake = match (options.links, options.longest_partition) {
        _ if !partitions.total.allows_any() => return Ok(()),
        _ if !options.cut.is_empty() && has_shape => {
            "`partitions.cut` names the links itself: remove `links`, `one_way`, `sides` and `of`"
        }
        (Some(0), _) => "`partitions.links` must be at least 1",
        (_, Some(0)) => "`partitions.longest` must be at least 1",
        (Some(_), _) if partitions.sides > 2 => "a partition with `links` has no sides: remove `sides`",
        _ if options.one_way && partitions.sides > 2 => "a one-way partition has 2 sides: remove `sides`",
        (_, Some(_)) if environment.timing().is_none() => "`partitions.longest` needs timed mode",
        (_, Some(_)) if !partitions.heal => "`partitions.longest` and `heal = false` exclude each other",
        _ => return Ok(()),
    };
    Err(mistake.to_owned())
}

fn check_power_failures(outline: &Outline, environment: &Environment, crashes: Budget) -> Result<(), String> {
    let mistake = if outline.storage_parts.is_empty() {
        "this protocol has no `storage_parts`, so a power failure loses nothing: use `lost_saves`"
    } else if !crashes.allows_any() {
        "power failures need crashes: set a crash budget"
    } else if environment.lost_saves.total.allows_any() || environment.torn_saves.total.allows_any() {
        "`power_failures` cannot be combined with `lost_saves` or `torn_saves`: use separate checks"
    } else {
        return Ok(());
    };
    Err(mistake.to_owned())
}

/// Validates the timing bounds.
fn check_time(time: &Time, pauses: &Pauses) -> Result<(), String> {
    let Time::Timed(timing) = time else {
        let longest = pauses.longest.filter(|_| pauses.total.allows_any());
        return longest.map_or(Ok(()), |_| Err("`pauses.longest` needs timed mode".to_owned()));
    };
    if timing.tick_ms == 0 {
        return Err("`tick_ms` must be at least 1".to_owned());
    }
    if let Delay { at_least, at_most: Some(at_most) } = timing.delay
        && at_most < at_least
    {
        return Err(format!("the minimum delay ({at_least} ticks) exceeds the maximum ({at_most})"));
    }
    match timing.clocks {
        Clocks::Skewed { ticks: 0 } => Err("`skew` must be at least 1: omit it for perfect clocks".to_owned()),
        Clocks::Drifting { one_tick_in: 0 | 1 } => {
            Err("`drift_one_in` must be at least 2, or a clock could stop".to_owned())
        }
        Clocks::Perfect | Clocks::Skewed { .. } | Clocks::Drifting { .. } => Ok(()),
    }
}

fn aimed(members: &[MemberInfo], budget: Budget, of_roles: &[String]) -> Result<Vec<bool>, String> {
    let mut roles: Vec<&str> = members.iter().map(|member| member.role).collect();
    roles.dedup();
    if let Some(unknown) = of_roles.iter().find(|role| !roles.contains(&role.as_str())) {
        return Err(format!("a fault targets unknown role `{unknown}`; the roles are {}", roles.join(", ")));
    }
    let hit = |role: &str| budget.allows_any() && (of_roles.is_empty() || of_roles.iter().any(|aimed| aimed == role));
    Ok(members.iter().map(|member| hit(member.role)).collect())
}
