//! Which successors do the moves of the nodes give in one state?
//!
//! A node's *word* numbers its state and inbox. The *row* of that word lists its *moves*, whatever the other nodes do.
//! A move has the node's new word, a *bundle* of messages for each receiver, and facts for the history. Suppose that a
//! server handles a duplicate of a request, and answers it. Applying that move has these stages:
//!
//! | stage | function | in the example |
//! |---|---|---|
//! | 1. Is it possible, and is it a fault here? | `apply` | no partition, or *split*, may cut off the client |
//! | 2. Charge its budgets. | `pay_and_apply` | one duplicate less |
//! | 3. Change the nodes. | `apply_paid`, or `edit_coupled` | the server's new word, and the answer in the client's inbox |
//! | 4. Change the history, and test bounds and assumptions. | `record` | the successor is complete |
//!
//! Each stage adds *edits* to `out`: a position and its new word. A position is edited at most once, and only if its
//! word changes. A move without an edit is no step. The functions return whether they have added a successor, and leave
//! no edit behind otherwise.
//!
//! A step is *visible* if it changes something that a property reads. Only then is its target evaluated.

use quorate_system::system::{StepKind, Successors, Word};
use smallvec::SmallVec;

use super::connections::Connections;
use super::free_losses::allows_free_loss;
use super::global::{GlobalStep, edit_nodes};
use super::losses::{is_excluded_loss, step_loses_message};
use super::moves::{Delivery, Head, Move, Moves, read_moves, take_first};
use super::repeats::remove_replaced;
use super::{Shortcut, Steps};
use crate::cluster::rules::{Cost, WHOLE};
use crate::cluster::words::Row;
use crate::model::InFlightAcrossSides;

/// A step out of a global state.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Step<'a> {
    /// A step of one node.
    OfNode(usize, Move<'a>),
    /// A global step.
    Global(GlobalStep),
}

impl Steps {
    /// Puts all successors of `state` into `out`: node by node in the order of the rows, and then those of the global
    /// steps.
    ///
    /// The result is that of [`apply`](Self::apply) for each move. A *plain* move, which is no special case of its
    /// kind, skips the stages that can do nothing for it.
    #[inline]
    pub(crate) fn successors(&self, state: &[Word], out: &mut Successors) {
        out.clear();

        // Bit sets of kinds. The free ones need no budget, and do nothing to other nodes but send. In a split network,
        // each move needs stage 1.
        let free = if self.layout().split_of(state) == WHOLE { self.layout().free_kinds() } else { 0 };
        let spent = self.layout().spent_kinds(state);
        let conditions = self.judge.conditions();
        let reads_world = conditions.read_world(out.asked());
        let assumes = conditions.assume_any();

        let mut uncached = None;
        for node in 0..self.rules().node_count() {
            // All three arms give the same row.
            let mut row = match self.words().cache(node).row(state[node]) {
                Some(row) if self.graphs().is_cached(node) => row,
                None if self.caches_new_rows(node) => self.remember_moves(node, state[node]),
                Some(_) | None => self.uncached_moves(node, state[node], &mut uncached),
            };

            while let Some((head, rest)) = Head::of(row) {
                if head.is_plain_of(free) {
                    if head.is_local() && !assumes {
                        // It sends and records nothing, so it is in the row only because it changes this word.
                        out.push(node, head.word, head.kind(), head.is_visible() | reads_world);
                        row = rest;
                    } else {
                        let step;
                        (step, row) = head.plain(rest);
                        self.apply_paid(node, &step, WHOLE, state, out);
                    }
                } else if head.is_plain_of(spent) {
                    // Its budget is used up, so stage 2 would fail.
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

    /// Computes a row into `moves`, which most states never need to initialise.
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

        // A further copy of a message that has arrived needs no budget. It is a delivery if its sender retransmits it,
        // and otherwise a duplicate.
        if step.delivery == Delivery::Again {
            return self.apply_paid(node, &step.begun_as(self.kind_of(node, step, state)), split, state, out);
        }
        // The fault that causes such a loss has closed the connections, and freed the timers.
        if matches!(step.delivery, Delivery::Unheard | Delivery::Unsent) {
            return allows_free_loss(self, node, step, state) && self.apply_paid(node, step, split, state, out);
        }
        if step.begun().0 == StepKind::EarlyTimeout {
            return self.apply_timeout(node, step, split, state, out);
        }
        self.pay_and_apply(node, step, split, state, out)
    }

    /// Applies a move that begins with a timer which waits for an answer. If the answer cannot come, that is an
    /// ordinary timeout. Otherwise it is a fault, which must be aimed at the node and paid for.
    #[cold]
    fn apply_timeout(&self, node: usize, step: &Move<'_>, split: Word, state: &[Word], out: &mut Successors) -> bool {
        if self.is_timeout_free(node, step.begun().1, state, out) {
            return self.pay_and_apply(node, &step.begun_as(StepKind::Timeout), split, state, out);
        }

        let is_applied = self.apply_early_timeout(node, step, state, out);
        if !is_applied {
            self.shortcuts.add(Shortcut::BarredTimeout);
        }
        is_applied
    }

    /// Applies such a move as a fault, whether or not the answer can come.
    pub(super) fn apply_early_timeout(
        &self,
        node: usize,
        step: &Move<'_>,
        state: &[Word],
        out: &mut Successors,
    ) -> bool {
        self.rules().targets().timing_out[node]
            && self.pay_and_apply(node, step, self.layout().split_of(state), state, out)
    }

    /// Charges a possible move to its budgets, and applies it unless one of them is spent.
    #[inline(always)]
    fn pay_and_apply(&self, node: usize, step: &Move<'_>, split: Word, state: &[Word], out: &mut Successors) -> bool {
        let cost = Cost { kind: step.kind, number: step.number, within: step.within.as_ref() };
        if self.layout().spend(cost, state, |position, word| out.edit(position, word)).is_none() {
            out.abandon();
            return false;
        }

        // With any of these features, a step can do more to other nodes than send to them.
        let rules = self.rules();
        if rules.has_connections() || rules.has_timeouts() || rules.has_slots() || self.pruner.is_some() {
            return self.edit_coupled(node, step, split, state, out) && self.record(node, step, state, out);
        }
        self.apply_paid(node, step, split, state, out)
    }

    /// Edits the words of the nodes for a step that may also close connections, replace messages, free timers or abandon calls.
    /// Returns whether the step has a result.
    ///
    /// Several of these rules can change the same node. So they work on a copy of the words, and only the differences
    /// at the end become edits.
    #[cold]
    fn edit_coupled(&self, node: usize, step: &Move<'_>, split: Word, state: &[Word], out: &mut Successors) -> bool {
        let words = self.words();
        let connections = Connections::of(self.words());
        let mut next = SmallVec::<Word, 8>::from(&state[..self.rules().node_count()]);
        next[node] = step.word;

        // Messages on a connection have their own rules for crashes and partitions. Any other message replaces the
        // earlier ones with its slot, even if it is lost itself.
        connections.carry(node, state[node], step, split, &mut next);
        for (receiver, bundle) in step.sends().filter(|(to, _)| !self.graphs().channels().are_connected(node, *to)) {
            remove_replaced(words, node, receiver, bundle, &mut next);
            if split == WHOLE || !self.is_lost_between(split, node, receiver) {
                next[receiver] = words.add(receiver, next[receiver], bundle);
            }
        }

        // Connections close after the sends, so that the notice of a crash follows what the node has sent before it.
        connections.after_step(node, state[node], step, &mut next);

        // After a drop or a restart, the state no longer shows that an answer may be lost. So the timers that wait for
        // it become ordinary ones now.
        self.free_timers_after(node, state[node], step, &mut next);

        let pruner = self.pruner().filter(|_| !out.is_unpruned());
        if pruner.is_some_and(|pruner| !pruner.prune_step(words, step.taken_by(node), state, &mut next)) {
            out.abandon();
            return false;
        }
        edit_nodes(state, &next, out);
        true
    }

    /// Applies a move that is possible and paid for, and that affects other nodes only by what it sends.
    #[inline(always)]
    fn apply_paid(&self, node: usize, step: &Move<'_>, split: Word, state: &[Word], out: &mut Successors) -> bool {
        // Each receiver occurs once. Only the node itself can change twice, so its edit comes last.
        let mut own = step.word;
        for (receiver, bundle) in step.sends() {
            if receiver == node {
                own = self.words().add(node, own, bundle);
                continue;
            }
            if split != WHOLE && self.is_lost_between(split, node, receiver) {
                continue;
            }

            // A send changes nothing if it is lost at a node that is down, or a duplicating network already has it.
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

    /// Adds the facts of a step to the history, and completes its successor, unless a bound or an assumption forbids
    /// it.
    #[inline(always)]
    fn record(&self, node: usize, step: &Move<'_>, state: &[Word], out: &mut Successors) -> bool {
        let mut visible = step.visible | self.judge.conditions().read_world(out.asked());
        if let Some(facts) = step.facts {
            let at = self.layout().history();
            let word = self.graphs().record(state[at], facts);
            if word != state[at] {
                // Once any history has failed, the built-in property must see each new one.
                visible |= self.judge.conditions().read_history(out.asked()) | self.graphs().has_failed_history();
                out.edit(at, word);
            }
        }

        // An assumption is about the state after the step, so it needs all edits.
        if step.is_cut || self.is_assumed_away(step.visible, state, out) {
            discard(step, self.is_bounded(step), out);
            return false;
        }

        // The assumption about resends excludes only steps that lose a message.
        if is_excluded_loss(self, || step_loses_message(self, node, step, state), state, out) {
            // A real node would take this step, so a run that stops before it is not stuck.
            discard(step, !step.kind.is_fault(), out);
            return false;
        }

        // Fairness requires neither of these kinds of step, but a goal may lie behind a voluntary one.
        let is_a_step = out.finish_if_edited(step.kind, visible);
        if is_a_step && is_incidental(step) {
            out.mark_optional(out.len() - 1);
        } else if is_a_step && step.delivery == Delivery::Voluntary {
            out.mark_voluntary(out.len() - 1);
        }
        is_a_step
    }

    /// Whether a step that is discarded has passed a bound, and so is still enabled. The assumption of a stateright
    /// model is its boundary, which is a bound too.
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
        let Some(place) = step.place() else { return true };
        self.words().passes(node, self.words().message_at(node, state[node], place), split)
            || Connections::of(self.words()).has_outlived(node, self.words().inbox(node, state[node]), place)
    }

    /// Whether a split loses what is sent from one node to another, and does not keep it until the heal.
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

    /// The steps behind the successors of a state, in their order. Only applying a move shows whether it has a
    /// successor.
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

/// Discards the edits of a step that an assumption disables, or that a bound cuts.
///
/// A cut step is still enabled, and counts as it would with a successor: an ordinary one prevents a deadlock, a
/// voluntary one may lead to a goal, and an incidental one does neither.
#[cold]
fn discard(step: &Move<'_>, is_cut: bool, out: &mut Successors) {
    let kind = step.kind;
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
