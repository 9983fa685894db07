//! Fault budgets as words of the state.

use super::clock::first_word;
use super::split::WHOLE;
use super::targets::Targets;
use crate::behaviour::{Mark, Outline};
use crate::model::{Clocks, Environment, NetworkKind};
use crate::system::{StepKind, Word};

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
    torn_saves: Option<usize>,
    failed_saves: Option<usize>,
    power_failures: Option<usize>,
    timeouts: Option<usize>,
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
    /// See [`free_kinds`](Self::free_kinds).
    free_kinds: u32,
}

impl Layout {
    pub(crate) fn new(outline: &Outline, environment: &Environment, targets: &Targets) -> Self {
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
        let power_failures = place("power failures", options.power_failures.total.bound());
        let longest = options.longest_partition.filter(|_| environment.partitions.total.allows_any());
        let partition_ticks = place("partition ticks", longest).zip(longest);
        let has_timeouts = targets.awaiting.contains(&true);
        let timeouts = place("timeouts", options.timeouts.total.bound().filter(|_| has_timeouts));
        let split = environment.partitions.total.allows_any().then_some(node_count + 1 + budgets.len());
        let kind = environment.timing().map_or(Clocks::Perfect, |timing| timing.clocks);
        let first = node_count + 1 + budgets.len() + usize::from(split.is_some());
        let clocks = (kind != Clocks::Perfect).then_some(first);
        let drops = if loss.is_none() && !has_timeouts { bit(StepKind::Drop) } else { 0 };
        let free_kinds = bit(StepKind::Deliver) | bit(StepKind::Timeout) | bit(StepKind::Choose) | drops;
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
            power_failures,
            timeouts,
            pauses,
            partitions,
            partition_ticks,
            split,
            clocks,
            first_clock: first_word(kind),
            budgets,
            free_kinds: if outline.connections.is_empty() && !outline.marks.contains(&Mark::Slot) {
                free_kinds
            } else {
                0
            },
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

    /// The positions of the budgets that never grow, and are at most this large.
    pub(crate) fn falling_budgets(&self, most: u32) -> impl Iterator<Item = usize> {
        let growing = [self.down_at_once, self.partition_ticks.map(|(position, _)| position)];
        let all = (self.node_count + 1..).zip(&self.budgets);
        all.filter(move |(position, (_, bound))| *bound <= most && !growing.contains(&Some(*position))).map(|it| it.0)
    }

    /// Whether the state has a budget or a partition.
    pub(crate) fn has_budgets(&self) -> bool {
        !self.budgets.is_empty() || self.split.is_some()
    }

    /// A bit set of kinds of node steps that need no budget, and only send messages. With connections there are none. A
    /// drop is not among them if a timer may wait for its message.
    #[inline]
    pub(crate) fn free_kinds(&self) -> u32 {
        self.free_kinds
    }

    /// A bit set of kinds of node steps whose budget is used up.
    #[inline]
    pub(crate) fn spent_kinds(&self, state: &[Word]) -> u32 {
        let bit =
            |kind: StepKind, position: Option<usize>| position.map_or(0, |at| u32::from(state[at] == 0) << kind as u32);
        bit(StepKind::Drop, self.loss)
            | bit(StepKind::Crash, self.crashes)
            | bit(StepKind::Duplicate, self.duplicates)
            | bit(StepKind::Pause, self.pauses)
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
                StepKind::Duplicate if !within.is_again => take(self.duplicates, 1)?,
                StepKind::Corrupt => take(self.corruptions, 1)?,
                StepKind::FailSave => take(self.failed_saves, 1)?,
                StepKind::EarlyTimeout => take(self.timeouts, 1)?,
                // It was down before.
                StepKind::Restart => down_at_once = None,
                _ => {}
            }
        }
        if cost.kind.is_crash() {
            take(self.crashes, 1)?;
            take(down_at_once, 1)?;
        }
        match cost.kind {
            StepKind::Deliver
            | StepKind::Timeout
            | StepKind::Choose
            | StepKind::Resume
            | StepKind::Tick
            | StepKind::Drift
            | StepKind::Crash => Some(()),
            StepKind::Heal => match self.partition_ticks {
                Some((position, _)) if state[position] > 0 => take(Some(position), state[position]),
                _ => Some(()),
            },
            StepKind::Drop => take(self.loss, 1),
            StepKind::Duplicate => take(self.duplicates, 1),
            StepKind::Corrupt => take(self.corruptions, 1),
            StepKind::LoseSave => take(self.lost_saves, cost.number + 1),
            StepKind::TearSave => take(self.torn_saves, 1),
            StepKind::PowerFailure => take(self.power_failures, 1),
            StepKind::FailSave => take(self.failed_saves, 1),
            StepKind::EarlyTimeout => take(self.timeouts, 1),
            StepKind::Restart => {
                if let Some(position) = self.down_at_once {
                    edit(position, state[position] + 1);
                }
                Some(())
            }
            StepKind::Pause => take(self.pauses, 1),
            StepKind::Partition if self.partition_ticks.is_some_and(|(position, _)| state[position] == 0) => None,
            StepKind::Partition => take(self.partitions, 1),
        }
    }
}

fn bit(kind: StepKind) -> u32 {
    1 << kind as u32
}

/// A step that a crash interrupts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Within {
    pub(crate) kind: StepKind,
    /// Whether it is a redelivery of a message that has arrived.
    pub(crate) is_again: bool,
    pub(crate) number: u32,
    /// Which of the crashes that may come within it. `None` if the node has taken a message, and the handler has had
    /// no effect yet.
    pub(crate) place: Option<u32>,
}

/// What decides which budgets a step needs.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cost<'a> {
    pub(crate) kind: StepKind,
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
