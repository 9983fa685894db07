//! The steps of the environment: partitions, ticks, and the drift of clocks.

use smallvec::SmallVec;

use super::connections::Connections;
use super::losses::{is_excluded_loss, partition_loses_message};
use super::{Shortcut, Steps};
use crate::cluster::rules::{Cost, Passing, WHOLE, at_gain, at_loss, at_tick};
use crate::cluster::words::with_sessions_in_time;
use crate::model::{Clocks, InFlightAcrossSides};
use crate::system::{StepKind, Successors, Word};

/// A step of the environment rather than of a node.
#[derive(Clone, Copy, Debug)]
pub(crate) enum GlobalStep {
    /// The partition with this number starts.
    Partition(Word),
    /// The partition heals.
    Heal,
    /// Time passes.
    Tick,
    /// The clock of the node gains a tick.
    Gain(usize),
    /// The clock of the node will miss a tick.
    Lose(usize),
}

impl GlobalStep {
    pub(super) fn kind(self) -> StepKind {
        match self {
            Self::Partition(_) => StepKind::Partition,
            Self::Heal => StepKind::Heal,
            Self::Tick => StepKind::Tick,
            Self::Gain(_) | Self::Lose(_) => StepKind::Drift,
        }
    }
}

impl Steps {
    /// Adds the successors for all global steps.
    #[inline(never)]
    pub(crate) fn apply_all_global(&self, state: &[Word], out: &mut Successors) {
        for step in self.global_steps(state) {
            self.apply_global(step, state, out);
        }
    }

    /// Cuts the run if an assumption blocks what is overdue. `out` has all successors of the state.
    ///
    /// Time then stands still for every node, so the end of that run says nothing about the protocol.
    pub(super) fn cut_if_time_stops(&self, state: &[Word], out: &mut Successors) {
        let is_stuck = out.all_ruled_out().is_some() && self.judge.conditions().assume_any() && !out.goes_on();
        if is_stuck && self.rules().environment().timing().is_some() && self.tick(state, |_, _| {}).is_none() {
            self.shortcuts.add(Shortcut::StoppedTime);
            out.cut_time();
        }
    }

    /// The candidate global steps in `state`.
    pub(crate) fn global_steps(&self, state: &[Word]) -> impl Iterator<Item = GlobalStep> {
        let splits = match self.layout().split {
            Some(position) if state[position] == WHOLE => 1..self.rules().splits().count() + 1,
            Some(_) | None => 0..0,
        };
        let heals = self.rules().environment().partitions.heal && self.layout().split_of(state) != WHOLE;
        let ticks = self.rules().environment().timing().map(|_| GlobalStep::Tick);
        let drifting = 0..self.layout().clock_count();
        let drifts = drifting.clone().map(GlobalStep::Gain).chain(drifting.map(GlobalStep::Lose));
        splits.map(GlobalStep::Partition).chain(heals.then_some(GlobalStep::Heal)).chain(ticks).chain(drifts)
    }

    /// Adds the successor for `step` to `out`, unless it is disabled or changes nothing.
    pub(crate) fn apply_global(&self, step: GlobalStep, state: &[Word], out: &mut Successors) -> bool {
        let kind = step.kind();
        let cost = Cost { kind, number: 0, within: None };
        let spent = self.layout().spend(cost, state, |position, word| out.edit(position, word));
        let seen = spent.and_then(|()| match step {
            GlobalStep::Partition(split) => Some(self.split(split, state, out)),
            GlobalStep::Heal => Some(self.split(WHOLE, state, out)),
            GlobalStep::Tick => self.tick(state, |position, word| out.edit(position, word)),
            GlobalStep::Gain(node) => self.drift(node, true, state, |position, word| out.edit(position, word)),
            GlobalStep::Lose(node) => self.drift(node, false, state, |position, word| out.edit(position, word)),
        });
        let Some(seen) = seen else {
            out.abandon();
            return false;
        };
        let visible = seen | self.judge.conditions().read_world(out.asked());
        let loses_message =
            || matches!(step, GlobalStep::Partition(split) if partition_loses_message(self, split, state));
        if self.is_assumed_away(seen, state, out) || is_excluded_loss(self, loses_message, state, out) {
            out.assume_away(kind.action_kind());
            return false;
        }
        out.finish(kind, visible)
    }

    /// Starts or heals a partition. This is invisible to properties that read nodes.
    fn split(&self, split: Word, state: &[Word], out: &mut Successors) -> bool {
        out.edit(self.layout().split.expect("only a network that can split does"), split);
        let (environment, before) = (self.rules().environment(), self.layout().split_of(state));
        let mut nodes = SmallVec::<[Word; 8]>::new();
        for (node, &word) in state[..self.rules().node_count()].iter().enumerate() {
            nodes.push(match (split, environment.partitions.in_flight) {
                (WHOLE, _) if environment.bounds_delays() => self.words().healed(node, word, before),
                (1.., InFlightAcrossSides::Lost) => self.words().cut(node, word, split),
                _ => word,
            });
        }
        Connections::of(self.words()).after_split(split, &mut nodes);
        if self.rules().has_timeouts() {
            self.free_timers_across(before, &mut nodes);
        }
        edit_nodes(state, &nodes, out);
        false
    }

    /// One tick for all nodes: calls `edit` with positions and new words. `None` if something is overdue; then the
    /// edits so far are void. Otherwise, whether a property that reads nodes may see a difference.
    pub(crate) fn tick(&self, state: &[Word], mut edit: impl FnMut(usize, Word)) -> Option<bool> {
        let clocks = self.rules().environment().timing()?.clocks;
        let (split, splits) = (self.layout().split_of(state), self.rules().splits());
        self.layout().tick_partition(state, &mut edit)?;
        let mut visible = false;
        for (node, &word) in state[..self.rules().node_count()].iter().enumerate() {
            let clock_at = self.layout().clock(node);
            let (clock, passing) = at_tick(clocks, clock_at.map_or(0, |position| state[position]));
            let overdue = self.words().overdue(node, word);
            let message_waits = || overdue.senders.iter().any(|sender| splits.connects(split, *sender, node));
            if overdue.pause || overdue.choice || overdue.timer && passing.of_clock() || message_waits() {
                return None;
            }
            let word = if passing.of_clock() { with_sessions_in_time(self.words(), node, state)? } else { word };
            visible |= self.edit_ticked(node, word, passing, &mut edit);
            if let Some(position) = clock_at.filter(|position| state[*position] != clock) {
                edit(position, clock);
            }
        }
        Some(visible)
    }

    /// The clock of `node` gains a tick, or will miss the next one; otherwise as [`tick`](Self::tick).
    ///
    /// A clock drifts only while it matters: while its node has a timer running, or reads it.
    fn drift(&self, node: usize, gains: bool, state: &[Word], mut edit: impl FnMut(usize, Word)) -> Option<bool> {
        let (clocks, word) = (self.rules().environment().timing()?.clocks, state[node]);
        let position = self.layout().clock(node)?;
        let is_read = || self.words().ticked(node, word, Passing::Clock) != word;
        let overdue = self.words().overdue(node, word);
        if overdue.timer || overdue.choice || matches!(clocks, Clocks::Drifting { .. }) && !is_read() {
            return None;
        }
        let clock = if gains { at_gain(clocks, state[position]) } else { at_loss(clocks, state[position]) };
        edit(position, clock?);
        Some(gains && self.edit_ticked(node, word, Passing::Clock, &mut edit))
    }

    fn edit_ticked(&self, node: usize, word: Word, passing: Passing, edit: &mut impl FnMut(usize, Word)) -> bool {
        let next = self.words().ticked(node, word, passing);
        if next == word {
            return false;
        }
        edit(node, next);
        self.judge.sees_difference(node, self.words().state_number(node, word), self.words().state_number(node, next))
    }
}

/// Edits the words of the nodes that differ.
pub(super) fn edit_nodes(state: &[Word], nodes: &[Word], out: &mut Successors) {
    for (node, word) in nodes.iter().enumerate().filter(|(node, word)| state[*node] != **word) {
        out.edit(node, *word);
    }
}
