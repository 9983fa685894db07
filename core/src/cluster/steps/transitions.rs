//! The transitions of a global state: the steps of its nodes, built from their rows.

use smallvec::SmallVec;

use super::Steps;
use super::connections::Connections;
use super::global::{GlobalStep, edit_nodes};
use super::losses::{is_excluded_loss, step_loses_message};
use super::moves::{Delivery, Head, Move, Moves, delivered, read_moves, take_first};
use super::repeats::remove_replaced;
use crate::cluster::rules::{Cost, WHOLE};
use crate::cluster::words::Row;
use crate::model::InFlightAcrossSides;
use crate::system::{StepKind, Successors, Word};

/// A step out of a global state.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Step<'a> {
    /// A step of one node.
    OfNode(usize, Move<'a>),
    /// A global step.
    Global(GlobalStep),
}

impl Steps {
    /// See [`TransitionSystem::successors`](crate::system::TransitionSystem::successors).
    #[inline]
    pub(crate) fn successors(&self, state: &[Word], out: &mut Successors) {
        out.clear();
        let free = if self.layout().split_of(state) == WHOLE { self.layout().free_kinds() } else { 0 };
        let spent = self.layout().spent_kinds(state);
        let conditions = self.judge.conditions();
        let (reads_world, assumes) = (conditions.read_world(out.asked()), conditions.assume_any());
        let mut uncached = None;
        for node in 0..self.rules().node_count() {
            let mut row = match self.words().cache(node).row(state[node]) {
                Some(row) if self.graphs().is_cached(node) => row,
                None if self.caches_new_rows(node) => self.remember_moves(node, state[node]),
                Some(_) | None => self.uncached_moves(node, state[node], &mut uncached),
            };
            while let Some((head, rest)) = Head::of(row) {
                if head.is_plain_of(free) {
                    if head.is_local() && !assumes {
                        out.push(node, head.word, head.kind(), head.is_visible() | reads_world);
                        row = rest;
                    } else {
                        let step;
                        (step, row) = head.plain(rest);
                        self.apply_paid(node, &step, WHOLE, state, out);
                    }
                } else if head.is_plain_of(spent) {
                    row = head.plain(rest).1;
                } else {
                    row = self.apply_first(node, row, state, out);
                }
            }
        }
        if self.rules().has_global_steps() {
            self.apply_all_global(state, out);
            self.cut_if_time_stops(state, out);
        }
    }

    /// Whether a search stores the rows of `node` that it computes.
    pub(super) fn caches_new_rows(&self, node: usize) -> bool {
        self.graphs().is_cached(node) && !self.words().cache(node).is_full()
    }

    #[inline(never)]
    fn uncached_moves<'a>(&self, node: usize, word: Word, moves: &'a mut Option<Moves>) -> &'a Row {
        let moves = moves.insert(Moves::default());
        self.compute_moves(node, word, moves);
        moves.row()
    }

    /// Applies the first move of a row, and returns the others.
    #[inline(never)]
    fn apply_first<'a>(&self, node: usize, mut row: &'a Row, state: &[Word], out: &mut Successors) -> &'a Row {
        if let Some(step) = take_first(&mut row) {
            self.apply(node, &step, state, out);
        }
        row
    }

    /// Adds the successor for `step` of `node` to `out`, unless the step is disabled or changes nothing.
    pub(crate) fn apply(&self, node: usize, step: &Move<'_>, state: &[Word], out: &mut Successors) -> bool {
        let split = self.layout().split_of(state);
        if split != WHOLE && !self.passes(node, step, state, split) {
            return false;
        }
        if step.delivery == Delivery::Again {
            return self.apply_paid(node, &step.begun_as(self.kind_of(node, step, state)), split, state, out);
        }
        if step.begun().0 == StepKind::EarlyTimeout {
            return self.apply_timeout(node, step, split, state, out);
        }
        self.pay_and_apply(node, step, split, state, out)
    }

    /// Like [`apply`](Self::apply), for a step that begins with a timer which waits for an answer.
    #[cold]
    fn apply_timeout(&self, node: usize, step: &Move<'_>, split: Word, state: &[Word], out: &mut Successors) -> bool {
        if self.is_timeout_free(node, step.begun().1, state, out) {
            return self.pay_and_apply(node, &step.begun_as(StepKind::Timeout), split, state, out);
        }
        self.rules().targets().timing_out[node] && self.pay_and_apply(node, step, split, state, out)
    }

    #[inline(always)]
    fn pay_and_apply(&self, node: usize, step: &Move<'_>, split: Word, state: &[Word], out: &mut Successors) -> bool {
        let cost = Cost { kind: step.kind, number: step.number, within: step.within.as_ref() };
        if self.layout().spend(cost, state, |position, word| out.edit(position, word)).is_none() {
            out.abandon();
            return false;
        }
        if self.rules().has_connections() || self.rules().has_timeouts() || self.rules().has_slots() {
            self.edit_coupled(node, step, split, state, out);
            return self.record(node, step, state, out);
        }
        self.apply_paid(node, step, split, state, out)
    }

    /// Edits the words of the nodes for a step that may also close connections, replace messages or free timers.
    #[cold]
    fn edit_coupled(&self, node: usize, step: &Move<'_>, split: Word, state: &[Word], out: &mut Successors) {
        let (words, connections) = (self.words(), Connections::of(self.words()));
        let mut next = SmallVec::<[Word; 8]>::from_slice(&state[..self.rules().node_count()]);
        next[node] = step.word;
        connections.carry(node, state[node], step, &mut next);
        for (receiver, bundle) in step.sends().filter(|(to, _)| !self.graphs().channels().are_connected(node, *to)) {
            remove_replaced(words, node, receiver, bundle, &mut next);
            if split == WHOLE || !self.is_lost_between(split, node, receiver) {
                next[receiver] = words.add(receiver, next[receiver], bundle);
            }
        }
        connections.after_step(node, state[node], step, &mut next);
        self.free_timers_after(node, state[node], step, &mut next);
        edit_nodes(state, &next, out);
    }

    /// Like [`apply`](Self::apply), for a step that is enabled and has been charged to its budgets.
    #[inline(always)]
    fn apply_paid(&self, node: usize, step: &Move<'_>, split: Word, state: &[Word], out: &mut Successors) -> bool {
        let mut own = step.word;
        for (receiver, bundle) in step.sends() {
            if receiver == node {
                own = self.words().add(node, own, bundle);
                continue;
            }
            if split != WHOLE && self.is_lost_between(split, node, receiver) {
                continue;
            }
            let word = self.words().add(receiver, state[receiver], bundle);
            if word != state[receiver] {
                out.edit(receiver, word);
            }
        }
        if own != state[node] {
            out.edit(node, own);
        }
        self.record(node, step, state, out)
    }

    /// Adds the facts of a step to the history, and closes its successor.
    #[inline(always)]
    fn record(&self, node: usize, step: &Move<'_>, state: &[Word], out: &mut Successors) -> bool {
        let mut visible = step.visible | self.judge.conditions().read_world(out.asked());
        if let Some(facts) = step.facts {
            let at = self.layout().history();
            let word = self.graphs().record(state[at], facts);
            if word != state[at] {
                visible |= self.judge.conditions().read_history(out.asked()) | self.graphs().has_failed_history();
                out.edit(at, word);
            }
        }
        if step.is_cut || self.is_assumed_away(step.visible, state, out) {
            discard(step, self.is_bounded(step), out);
            return false;
        }
        if is_excluded_loss(self, || step_loses_message(self, node, step, state), state, out) {
            // A real node would take this step, so a run that stops before it is not stuck.
            discard(step, !step.kind.is_fault(), out);
            return false;
        }
        let is_a_step = out.finish(step.kind, visible);
        if is_a_step && is_incidental(step) {
            out.mark_optional(out.len() - 1);
        } else if is_a_step && step.delivery == Delivery::Voluntary {
            out.mark_voluntary(out.len() - 1);
        }
        is_a_step
    }

    /// Whether a step that is discarded has passed a bound, and so is still enabled.
    pub(super) fn is_bounded(&self, step: &Move<'_>) -> bool {
        step.is_cut || self.graphs().behaviour().outline().has_stateright_conditions
    }

    /// Whether an assumption disables the step whose edits `out` has so far. `is_visible` says whether a condition that
    /// reads nodes may see them.
    #[inline(always)]
    pub(super) fn is_assumed_away(&self, is_visible: bool, state: &[Word], out: &Successors) -> bool {
        let conditions = self.judge.conditions();
        if !conditions.assume_any() || out.ignores_assumptions() {
            return false;
        }
        self.judge.is_ruled_out(state, out.unfinished(), is_visible)
    }

    /// Whether the message that `step` of `node` takes, if any, passes in a split network.
    #[cold]
    pub(crate) fn passes(&self, node: usize, step: &Move<'_>, state: &[Word], split: Word) -> bool {
        let (kind, number) = step.begun();
        let Some(place) = delivered(kind, number) else { return true };
        self.words().passes(node, self.words().message_at(node, state[node], place), split)
    }

    #[cold]
    pub(super) fn is_lost_between(&self, split: Word, from: usize, to: usize) -> bool {
        self.rules().environment().partitions.in_flight == InFlightAcrossSides::Lost
            && !self.rules().splits().connects(split, from, to)
    }

    /// Whether neither a partition nor an assumption can disable a step out of this state.
    #[inline]
    pub(crate) fn is_unrestricted(&self, state: &[Word]) -> bool {
        self.layout().split_of(state) == WHOLE && !self.judge.conditions().assume_any()
    }

    /// The step behind the successor with the given index.
    pub(crate) fn nth_step(&self, state: &[Word], index: usize) -> Step<'_> {
        self.enabled_steps(state).nth(index).unwrap_or_else(|| panic!("the state has no successor {index}"))
    }

    /// The steps behind the successors of a state, in their order.
    pub(crate) fn enabled_steps<'s>(&'s self, state: &[Word]) -> impl Iterator<Item = Step<'s>> {
        let of_nodes = (0..self.rules().node_count())
            .flat_map(move |node| read_moves(self.moves(node, state[node])).map(move |step| Step::OfNode(node, step)));

        let mut out = Successors::default();
        of_nodes.chain(self.global_steps(state).map(Step::Global)).filter(move |step| match step {
            Step::OfNode(node, step) => self.apply(*node, step, state, &mut out),
            Step::Global(step) => self.apply_global(*step, state, &mut out),
        })
    }
}

/// Discards the edits of a step that an assumption disables, or that a bound cuts. Fairness still applies to the latter.
#[cold]
fn discard(step: &Move<'_>, is_cut: bool, out: &mut Successors) {
    let kind = step.kind.action_kind();
    if !is_cut {
        out.assume_away(kind);
    } else if is_incidental(step) {
        out.rule_out_optional(kind);
    } else if step.delivery == Delivery::Voluntary {
        out.rule_out_voluntary(kind);
    } else {
        out.rule_out(kind);
    }
}

/// Whether no goal may depend on a step, although its action is no fault.
#[inline(always)]
fn is_incidental(step: &Move<'_>) -> bool {
    step.delivery == Delivery::Ignored || step.kind == StepKind::EarlyTimeout
}
