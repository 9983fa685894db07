//! The steps of the environment: partitions, ticks, and the drift of clocks.
//!
//! Suppose that a message must arrive within one tick, and that a timer must fire in two. A tick lowers both counts.
//! The message is then *overdue*, and no further tick passes until it is delivered or lost. If a partition cuts off its
//! sender, it cannot arrive, so time passes all the same.
//!
//! A step adds *edits* to `out`: a position of the state and its new word. The word of a node numbers its state with
//! its inbox, and a *split* is the number of a partition. A step is *visible* if it changes something that a property
//! reads.

use quorate_system::system::{StepKind, Successors, Word};
use smallvec::SmallVec;

use super::connections::Connections;
use super::losses::{is_excluded_loss, partition_loses_message};
use super::{Shortcut, Steps};
use crate::cluster::rules::{Cost, Passing, WHOLE, at_gain, at_loss, at_tick};
use crate::cluster::words::{is_silent_session, with_sessions_in_time};
use crate::model::{Clocks, InFlightAcrossSides};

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

    /// The global steps to try in `state`, always in this order. [`apply_global`](Self::apply_global) tests their
    /// budgets, and what is overdue.
    pub(crate) fn global_steps(&self, state: &[Word]) -> impl Iterator<Item = GlobalStep> {
        // A partition must heal before the next one starts. They are numbered from 1.
        let splits = match self.layout().split {
            Some(position) if state[position] == WHOLE => 1..self.rules().splits().count() + 1,
            Some(_) | None => 0..0,
        };
        let heals = self.rules().environment().partitions.heal && self.layout().split_of(state) != WHOLE;

        // Perfect clocks have no words, and so no drift.
        let ticks = self.rules().environment().timing().map(|_| GlobalStep::Tick);
        let drifting = 0..self.layout().clock_count();
        let drifts = drifting.clone().map(GlobalStep::Gain).chain(drifting.map(GlobalStep::Lose));

        splits.map(GlobalStep::Partition).chain(heals.then_some(GlobalStep::Heal)).chain(ticks).chain(drifts)
    }

    /// Adds the successor for `step` to `out`, and returns whether there is one. If the step is disabled or changes
    /// nothing, it leaves no edit behind.
    pub(crate) fn apply_global(&self, step: GlobalStep, state: &[Word], out: &mut Successors) -> bool {
        let Some(is_visible_in_nodes) = self.edit_global(step, state, out) else {
            out.abandon();
            return false;
        };

        if self.is_assumed_away(is_visible_in_nodes, state, out)
            || is_excluded_loss(self, || self.loses_message(step, state), state, out)
        {
            out.assume_away(step.kind());
            return false;
        }

        // A property that reads the whole state sees every step.
        out.finish_if_edited(step.kind(), is_visible_in_nodes | self.judge.conditions().read_world(out.asked()))
    }

    /// Charges a global step to its budget, and adds its edits. Returns whether a condition that reads nodes may see
    /// them, or `None` if the step is disabled.
    #[inline]
    fn edit_global(&self, step: GlobalStep, state: &[Word], out: &mut Successors) -> Option<bool> {
        let cost = Cost { kind: step.kind(), number: 0, within: None };
        self.layout().spend(cost, state, |position, word| out.edit(position, word))?;

        match step {
            GlobalStep::Partition(split) => self.split(split, state, out),
            GlobalStep::Heal => self.split(WHOLE, state, out),
            GlobalStep::Tick => return self.tick(state, |position, word| out.edit(position, word)),
            GlobalStep::Gain(node) => return self.drift(node, true, state, |position, word| out.edit(position, word)),
            GlobalStep::Lose(node) => return self.drift(node, false, state, |position, word| out.edit(position, word)),
        }
        // A split changes only inboxes and timers, which such a condition does not read.
        Some(false)
    }

    /// Whether a global step loses a message in flight, which only the start of a partition can.
    fn loses_message(&self, step: GlobalStep, state: &[Word]) -> bool {
        matches!(step, GlobalStep::Partition(split) if partition_loses_message(self, split, state))
    }

    /// Starts a partition, or heals it if `split` is [`WHOLE`].
    fn split(&self, split: Word, state: &[Word], out: &mut Successors) {
        let before = self.layout().split_of(state);
        out.edit(self.layout().split.expect("only a network that can split does"), split);

        // Messages between the sides are lost at the start, or else wait. Their delay then starts again at the heal.
        let environment = self.rules().environment();
        let mut nodes = SmallVec::<Word, 8>::new();
        for (node, &word) in state[..self.rules().node_count()].iter().enumerate() {
            nodes.push(match (split, environment.partitions.in_flight) {
                (WHOLE, _) if environment.bounds_delays() => self.words().healed(node, word, before),
                (1.., InFlightAcrossSides::Lost) => self.words().cut(node, word, split),
                _ => word,
            });
        }

        // The whole network separates no nodes. So connections are reset only at the start, and the timers that have
        // waited for an answer from another side become ordinary ones only at the heal.
        Connections::of(self.words()).after_split(split, &mut nodes);
        if self.rules().has_timeouts() {
            self.free_timers_across(before, &mut nodes);
        }
        edit_nodes(state, &nodes, out);
    }

    /// One tick for all nodes: calls `edit` with positions and new words. `None` if something is overdue; then the
    /// edits so far are void. Otherwise, whether a property that reads nodes may see a difference.
    pub(crate) fn tick(&self, state: &[Word], mut edit: impl FnMut(usize, Word)) -> Option<bool> {
        let clocks = self.rules().environment().timing()?.clocks;
        // A partition that has reached its longest duration must heal first.
        self.layout().tick_partition(state, &mut edit)?;

        let mut visible = false;
        for (node, &word) in state[..self.rules().node_count()].iter().enumerate() {
            // `passing` says whether the node's own clock takes part in this tick of true time.
            let clock_at = self.layout().clock(node);
            let (clock, passing) = at_tick(clocks, clock_at.map_or(0, |position| state[position]));
            if self.holds_up_tick(node, passing, state) {
                return None;
            }

            // The ends of a session notice a partition within a deadline, so their notices can hold up the tick too.
            let word = if passing.of_clock() { with_sessions_in_time(self.words(), node, state)? } else { word };
            visible |= self.edit_ticked(node, word, passing, &mut edit);
            if let Some(position) = clock_at.filter(|position| state[*position] != clock) {
                edit(position, clock);
            }
        }
        Some(visible)
    }

    /// Whether something must happen at a node before a tick. A timer runs on the node's clock, so it is not late in a
    /// tick that this clock misses. A message from another side cannot arrive, and waits.
    #[inline]
    fn holds_up_tick(&self, node: usize, passing: Passing, state: &[Word]) -> bool {
        let split = self.layout().split_of(state);
        let overdue = self.words().overdue(node, state[node]);
        overdue.pause
            || overdue.choice
            || (overdue.timer && passing.of_clock())
            || overdue.senders.iter().any(|sender| {
                self.rules().splits().connects(split, *sender, node)
                    && !is_silent_session(self.words(), *sender, node, state)
            })
    }

    /// The clock of `node` gains a tick, or will miss the next one. Returns whether a condition that reads nodes may
    /// see the edits, or `None` if the clock may not do so now.
    fn drift(&self, node: usize, gains: bool, state: &[Word], mut edit: impl FnMut(usize, Word)) -> Option<bool> {
        let clocks = self.rules().environment().timing()?.clocks;
        let position = self.layout().clock(node)?;
        let word = state[node];

        // What is due by the node's own clock happens first. Messages and pauses follow true time, which stands still
        // here.
        let overdue = self.words().overdue(node, word);
        if overdue.timer || overdue.choice {
            return None;
        }
        // A clock drifts only while a tick of it would change its node. Otherwise that would only add states.
        if matches!(clocks, Clocks::Drifting { .. }) && self.words().ticked(node, word, Passing::Clock) == word {
            return None;
        }

        // A gain reaches the node at once. A loss is only noted in the clock, for the next tick.
        if gains {
            edit(position, at_gain(clocks, state[position])?);
            Some(self.edit_ticked(node, word, Passing::Clock, &mut edit))
        } else {
            edit(position, at_loss(clocks, state[position])?);
            Some(false)
        }
    }

    /// Lets time pass for one node. Returns whether a condition that reads nodes may see the difference.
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
