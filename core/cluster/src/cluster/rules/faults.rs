//! Where does a state keep what is left of each fault budget, and what does a step cost?
//!
//! With two nodes, two losses, one partition and skewed clocks, the words of a state are:
//!
//! | position | 0, 1 | 2 | 3 | 4 | 5 | 6, 7 |
//! |---|---|---|---|---|---|---|
//! | word | the nodes | the history | losses left | partitions left | the current split | the clocks |
//!
//! A drop lowers word 3, and is disabled when that is 0. A budget has no word if it is unlimited, and none if it is 0,
//! because its steps are then never offered. So a position of `None` always means that nothing is charged.
//!
//! Checkpoints depend on the order of the words, so a new budget comes after the others.

use quorate_system::system::{StepKind, Word};

use super::clock::first_word;
use super::split::WHOLE;
use super::targets::Targets;
use crate::behaviour::{Mark, Outline};
use crate::model::{Clocks, Environment, NetworkKind};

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
    /// One bit for each kind of node step that needs no budget, and affects other nodes only by sending.
    free_kinds: u32,
}

/// Gives the budgets consecutive positions.
struct BudgetWords {
    first_position: usize,
    /// The name and the bound of each.
    placed: Vec<(&'static str, u32)>,
}

impl BudgetWords {
    /// The position of a further budget. `None` if it needs no word.
    fn place(&mut self, name: &'static str, bound: Option<u32>) -> Option<usize> {
        let position = self.end();
        self.placed.push((name, bound.filter(|bound| *bound > 0)?));
        Some(position)
    }

    /// The position after the last budget.
    fn end(&self) -> usize {
        self.first_position + self.placed.len()
    }
}

impl Layout {
    /// Places the words that this environment needs, without gaps, in the order of [`first_words`](Self::first_words).
    /// If the cluster `prunes`, any step may remove messages elsewhere.
    pub(crate) fn new(outline: &Outline, environment: &Environment, targets: &Targets, prunes: bool) -> Self {
        let node_count = outline.members.len();
        let mut budgets = BudgetWords { first_position: node_count + 1, placed: Vec::new() };
        let loss = budgets.place("loss", environment.loss.total.bound());
        let duplicates = budgets.place("duplicates", environment.duplicates.total.bound());
        let corruptions = budgets.place("corruptions", environment.corruptions.total.bound());
        let crashes = budgets.place("crashes", environment.crashes.total.bound());
        let down_at_once = budgets.place("down at once", bound_at_once(environment, node_count));
        let lost_saves = budgets.place("lost saves", environment.lost_saves.total.bound());
        let torn_saves = budgets.place("torn saves", environment.torn_saves.total.bound());
        let pauses = budgets.place("pauses", environment.pauses.total.bound());
        let partitions = budgets.place("partitions", environment.partitions.total.bound());
        let failed_saves = budgets.place("failed saves", environment.failed_saves.total.bound());
        let power_failures = budgets.place("power failures", environment.power_failures.total.bound());
        let longest = environment.partitions.longest.filter(|_| environment.partitions.total.allows_any());
        let partition_ticks = budgets.place("partition ticks", longest).zip(longest);
        let has_timeouts = targets.awaiting.contains(&true);
        let timeouts = budgets.place("timeouts", environment.timeouts.total.bound().filter(|_| has_timeouts));

        let split = environment.partitions.total.allows_any().then_some(budgets.end());
        let kind = environment.timing().map_or(Clocks::Perfect, |timing| timing.clocks);
        let clocks = (kind != Clocks::Perfect).then_some(budgets.end() + usize::from(split.is_some()));

        Self {
            node_count,
            loss,
            // A network that duplicates by itself needs no budget for it. A declared one keeps its word, which
            // never changes: checkpoints have it.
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
            budgets: budgets.placed,
            free_kinds: if prunes { 0 } else { free_kinds(outline, loss.is_some(), has_timeouts) },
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

    /// A bit set of the kinds of node steps that need no budget, and affect other nodes only by sending messages.
    #[inline]
    pub(crate) fn free_kinds(&self) -> u32 {
        self.free_kinds
    }

    /// A bit set of kinds of node steps whose budget is used up. It has only the frequent kinds, to spare them
    /// [`spend`](Self::spend).
    #[inline]
    pub(crate) fn spent_kinds(&self, state: &[Word]) -> u32 {
        bit_if_spent(StepKind::Drop, self.loss, state)
            | bit_if_spent(StepKind::Crash, self.crashes, state)
            | bit_if_spent(StepKind::Duplicate, self.duplicates, state)
            | bit_if_spent(StepKind::Pause, self.pauses, state)
    }

    /// How many messages can still be lost, if that has a bound.
    pub(crate) fn losses_left(&self, state: &[Word]) -> Word {
        self.loss.map_or(0, |position| state[position])
    }

    /// Charges a step to its budgets by calling `edit` with each position and new word. Returns `None` if a budget is
    /// exhausted, and the caller must then discard the edits.
    ///
    /// A crash can need three kinds of budget. They are different words, so each is edited once.
    #[inline]
    pub(crate) fn spend(&self, cost: Cost<'_>, state: &[Word], edit: impl FnMut(usize, Word)) -> Option<()> {
        let mut payment = Payment { state, edit };
        if let Some(within) = cost.within {
            payment.take(self.budget_of_interrupted(within), 1)?;
        }

        if cost.kind.is_crash() {
            payment.take(self.crashes, 1)?;
            // A node that crashes within its restart already counts as down.
            if cost.within.is_none_or(|within| within.kind != StepKind::Restart) {
                payment.take(self.down_at_once, 1)?;
            }
        }

        match cost.kind {
            StepKind::Deliver
            | StepKind::Timeout
            | StepKind::Choose
            | StepKind::Resume
            | StepKind::Tick
            | StepKind::Drift
            | StepKind::Crash => Some(()),
            StepKind::Drop => payment.take(self.loss, 1),
            StepKind::Duplicate => payment.take(self.duplicates, 1),
            StepKind::Corrupt => payment.take(self.corruptions, 1),
            StepKind::LoseSave => payment.take(self.lost_saves, cost.number + 1),
            StepKind::TearSave => payment.take(self.torn_saves, 1),
            StepKind::PowerFailure => payment.take(self.power_failures, 1),
            StepKind::FailSave => payment.take(self.failed_saves, 1),
            StepKind::EarlyTimeout => payment.take(self.timeouts, 1),
            StepKind::Pause => payment.take(self.pauses, 1),
            StepKind::Restart => {
                payment.refund_one(self.down_at_once);
                Some(())
            }
            // A heal takes all ticks that the partition had left, which blocks the next one until a tick refills them.
            StepKind::Heal => match self.partition_ticks {
                Some((position, _)) if state[position] > 0 => payment.take(Some(position), state[position]),
                _ => Some(()),
            },
            StepKind::Partition if self.partition_ticks.is_some_and(|(position, _)| state[position] == 0) => None,
            StepKind::Partition => payment.take(self.partitions, 1),
        }
    }

    /// The budget of a step that a crash interrupts. A fault that has started a handler has happened, even if that does
    /// not finish.
    #[inline]
    fn budget_of_interrupted(&self, within: &Within) -> Option<usize> {
        match within.kind {
            StepKind::Duplicate if !within.is_again => self.duplicates,
            StepKind::Corrupt => self.corruptions,
            StepKind::FailSave => self.failed_saves,
            StepKind::EarlyTimeout => self.timeouts,
            _ => None,
        }
    }
}

/// The changes of one step to the budgets of `state`.
struct Payment<'a, E> {
    state: &'a [Word],
    edit: E,
}

impl<E: FnMut(usize, Word)> Payment<'_, E> {
    /// Lowers the budget at `position`, if it has a word. Returns `None` if less than `count` is left.
    #[inline]
    fn take(&mut self, position: Option<usize>, count: u32) -> Option<()> {
        if let Some(position) = position {
            (self.edit)(position, self.state[position].checked_sub(count)?);
        }
        Some(())
    }

    #[inline]
    fn refund_one(&mut self, position: Option<usize>) {
        if let Some(position) = position {
            (self.edit)(position, self.state[position] + 1);
        }
    }
}

/// The kinds of node steps that need no budget, and affect other nodes only by sending messages.
fn free_kinds(outline: &Outline, counts_losses: bool, has_timeouts: bool) -> u32 {
    // With connections, or messages that replace earlier ones, any step may remove messages elsewhere.
    if !outline.connections.is_empty() || outline.marks.contains(&Mark::Slot) {
        return 0;
    }

    // A drop changes the timers that wait for its message.
    let drops = if counts_losses || has_timeouts { 0 } else { bit(StepKind::Drop) };
    bit(StepKind::Deliver) | bit(StepKind::Timeout) | bit(StepKind::Choose) | drops
}

fn bit(kind: StepKind) -> u32 {
    1 << kind as u32
}

/// The bit of a kind of step, if its budget has a word and that is 0.
#[inline]
fn bit_if_spent(kind: StepKind, position: Option<usize>, state: &[Word]) -> u32 {
    position.map_or(0, |at| u32::from(state[at] == 0) << kind as u32)
}

/// A step that a crash interrupts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Within {
    pub(crate) kind: StepKind,
    /// Whether it is a redelivery of a message that has arrived, which needs no budget.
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
    /// The number of its move. For lost saves, that is how many are lost besides the last.
    pub(crate) number: u32,
    pub(crate) within: Option<&'a Within>,
}

/// The limit on nodes down at once, if it is tighter than the total.
fn bound_at_once(environment: &Environment, node_count: usize) -> Option<u32> {
    let crashes = &environment.crashes;
    let most_down = crashes.total.bound().unwrap_or(u32::MAX).min(node_count as u32);
    crashes.at_once.bound().filter(|bound| *bound < most_down)
}
