//! What deadlocks and liveness need to know of steps: their fairness instances, and whether they change a node.
//!
//! An *instance* is what a fair run must not neglect forever: one message, timer or choice of one node. It has the same
//! number in every state. Suppose that a follower has an election timer, and that a heartbeat sets it again:
//!
//! | the heartbeat | the timer is | so under weak fairness |
//! |---|---|---|
//! | changes the state | *renewed* by that step | a loop with that step is fair to the timer |
//! | changes nothing, and can arrive again forever | *postponed* | the timer need not fire, although no step shows why |
//!
//! A timer that waits for an answer is a *deadline*. It must fire if it stays set, whatever is left of the budget of
//! timeouts.
//!
//! The *moves* of a node depend only on its *word*: its state and inbox. Applying one to a state adds at most one
//! successor. A move that a bound of the model *cuts* has none, but is still enabled.

use quorate_system::system::{FairInstance, FairInstances, StepKind, Successors, TimerClaims, Word};

use super::Steps;
use super::moves::{Delivery, Move, corrupted, read_moves};
use crate::behaviour::{Input, Kind};
use crate::cluster::nodes::NodeEvent;
use crate::cluster::rules::WHOLE;
use crate::model::NetworkKind;

/// The numbers of the instances of timers from this one on belong to actions.
const FIRST_OF_ACTIONS: u32 = 1 << 31;

pub(super) fn instance(kind: StepKind, node: usize, number: u32) -> FairInstance {
    FairInstance { kind: kind.basic(), node: node as u32, number }
}

/// Lists the instance of the one step that was applied to `applied`, unless that is disabled. Clears `applied` for the
/// next.
#[inline]
fn list_instance(instance: FairInstance, applied: &mut Successors, out: &mut FairInstances) {
    debug_assert!(applied.len() <= 1, "a step has at most one successor");
    if !applied.is_empty() {
        out.taken_by.push(instance);
    } else if applied.escapes() {
        out.ruled_out.push(instance);
    }
    applied.clear();
}

impl Steps {
    /// Lists the instance of each successor of a state, and those of the steps that are cut. It applies the steps in
    /// the order of the successors, so the indices agree.
    pub(crate) fn fair_instances(&self, state: &[Word], out: &mut FairInstances) {
        out.taken_by.clear();
        out.ruled_out.clear();
        let mut steps = Successors::default();

        for node in 0..self.rules().node_count() {
            for (step, instance) in self.moves_with_instances(node, state[node]) {
                self.apply(node, &step, state, &mut steps);
                list_instance(instance, &mut steps, out);
            }
        }

        // The environment counts as one more node, with one instance for each kind of step.
        for step in self.global_steps(state) {
            self.apply_global(step, state, &mut steps);
            list_instance(instance(step.kind(), self.rules().node_count(), 0), &mut steps, out);
        }

        // If an assumption blocks what is overdue, the tick counts as cut. Only all successors together show that.
        if self.rules().environment().timing().is_some() && self.judge.conditions().assume_any() {
            self.successors(state, &mut steps);
            let tick = instance(StepKind::Tick, self.rules().node_count(), 0);
            if steps.leads_beyond(tick.kind) {
                out.ruled_out.push(tick);
            }
        }
    }

    /// The moves of `node` with this word, each with the instance that it takes.
    pub(crate) fn moves_with_instances(
        &self,
        node: usize,
        word: Word,
    ) -> impl Iterator<Item = (Move<'_>, FairInstance)> {
        read_moves(self.moves(node, word)).zip(self.instance_numbers(node, word)).map(move |(step, number)| {
            // A further copy is an arrival of its message, even where it is not required.
            let kind = if step.delivery == Delivery::Again { StepKind::Deliver } else { step.kind };
            (step, instance(kind, node, *number))
        })
    }

    /// The instance of a timer. All timers of an action are one instance. Actions are numbered from the top, so that
    /// none has the number of a timer.
    pub(crate) fn timer_instance(&self, node: usize, timer: u32) -> FairInstance {
        let number = self.graphs().behaviour().action(timer).map_or(timer, |action| u32::MAX - action);
        instance(StepKind::Timeout, node, number)
    }

    /// The instance that the image of a step takes: `images[n]` is the new id of member `n`.
    pub(crate) fn instance_under(&self, images: &[u8], taken: FairInstance) -> FairInstance {
        let FairInstance { kind, node, number } = taken;
        // The environment counts as one more node.
        let Some(&image) = images.get(node as usize) else { return taken };

        let graphs = self.graphs();
        let number = match kind {
            StepKind::Deliver | StepKind::Duplicate | StepKind::Drop | StepKind::Corrupt => {
                graphs.message_under(images, node as usize, number)
            }
            StepKind::Timeout if number >= FIRST_OF_ACTIONS => {
                u32::MAX - graphs.behaviour().action_under(images, u32::MAX - number)
            }
            StepKind::Timeout => graphs.rename(Kind::Timer, number, images),
            StepKind::Choose if number % 2 == 1 => 2 * graphs.behaviour().owner_under(images, number / 2) + 1,
            _ => number,
        };
        FairInstance { kind, node: image.into(), number }
    }

    /// The timers of a state that are renewed, postponed or deadlines. Its successors must have been computed, because
    /// running the handlers reveals which nodes renew timers.
    pub(crate) fn timer_claims(&self, state: &[Word]) -> TimerClaims {
        let mut claims = TimerClaims::default();
        let nodes = 0..self.rules().node_count();
        let has_renewals = nodes.clone().any(|node| self.graphs().renews_timers(node));
        if !has_renewals && !self.rules().has_timeouts() {
            return claims;
        }

        // This collects the successors in their usual order, so the last has the index of the move just applied.
        let mut steps = Successors::default();
        for node in nodes {
            let numbers = self.instance_numbers(node, state[node]);
            for (step, &number) in read_moves(self.moves(node, state[node])).zip(numbers) {
                if has_renewals && self.apply(node, &step, state, &mut steps) {
                    let renewed = self.renewed_by(node, &step, state[node]);
                    claims.renewed.extend(renewed.map(|timer| (steps.len() - 1, self.timer_instance(node, timer))));
                }

                // It is tried as an ordinary timeout, so that the budget plays no part.
                let is_deadline = step.kind == StepKind::EarlyTimeout && step.delivery == Delivery::Plain;
                if is_deadline && self.is_enabled(node, &step.begun_as(StepKind::Timeout), state) {
                    claims.deadlines.push(instance(StepKind::Timeout, node, number));
                }
            }
            claims
                .postponed
                .extend(self.postponed(node, state).into_iter().map(|timer| self.timer_instance(node, timer)));
        }
        claims
    }

    /// The running timers that a move sets again.
    pub(super) fn renewed_by(&self, node: usize, step: &Move<'_>, word: Word) -> impl Iterator<Item = u32> {
        let state = self.words().state_number(node, word);
        let event = self.event(node, step, word).into_iter();
        event.flat_map(move |event| self.graphs().renewed(node, state, event)).map(|set| set.timer)
    }

    /// The timers of a node that an event sets again which needs no budget and leaves the whole state as it is.
    pub(super) fn postponed(&self, node: usize, state: &[Word]) -> Vec<u32> {
        if !self.graphs().renews_timers(node) {
            return Vec::new();
        }

        // The cached moves lack the events that change nothing, so these are computed again.
        let own = self.words().state_number(node, state[node]);
        let mut events = self.selected_moves(node, state[node], &|kind, event| {
            event.is_some_and(|event| {
                !self.graphs().renewed(node, own, event).is_empty() && self.can_recur(node, kind, event, state)
            })
        });
        events.retain(|(kind, _, moves)| match read_moves(moves.row()).next() {
            Some(step) => self.stays(node, &step, state),
            // An ignored message that waits in flight arrives only once.
            None => *kind != StepKind::Deliver || self.rules().inbox().keeps_delivered,
        });

        let events = events.iter().filter_map(|(_, event, _)| *event);
        events.flat_map(|event| self.graphs().renewed(node, own, event)).map(|set| set.timer).collect()
    }

    /// Whether neither a partition nor a budget keeps an event from happening in `state` any number of times.
    fn can_recur(&self, node: usize, kind: StepKind, event: NodeEvent, state: &[Word]) -> bool {
        let split = self.layout().split_of(state);
        if let NodeEvent::Deliver(message) = event
            && split != WHOLE
            && !self.words().passes(node, message, split)
        {
            return false;
        }

        let environment = self.rules().environment();
        match (kind, event) {
            (StepKind::Deliver | StepKind::Timeout | StepKind::Choose, _) => true,
            (StepKind::Duplicate, _) => {
                environment.network == NetworkKind::Duplicating || environment.duplicates.total.bound().is_none()
            }
            (StepKind::Corrupt, _) => environment.corruptions.total.bound().is_none(),
            (StepKind::FailSave, _) => environment.failed_saves.total.bound().is_none(),
            // With an unlimited budget the timer would be an ordinary one, so it recurs only where it is free.
            (StepKind::EarlyTimeout, NodeEvent::Timeout(place)) => {
                self.is_timeout_free(node, place, state, &mut Successors::default())
            }
            _ => false,
        }
    }

    /// Whether a move that needs no budget changes the state or is cut, and no assumption disables it.
    fn is_enabled(&self, node: usize, step: &Move<'_>, state: &[Word]) -> bool {
        match self.judge.conditions().assume_any() {
            true if step.is_cut => true,
            // Only applying it shows whether an assumption disables it.
            true if !self.is_bounded(step) => self.apply(node, step, state, &mut Successors::default()),
            // Nothing is assumed, or only a boundary, which cuts steps and disables none.
            _ => !self.stays(node, step, state),
        }
    }

    /// Whether a move that is enabled leaves the whole state as it is.
    fn stays(&self, node: usize, step: &Move<'_>, state: &[Word]) -> bool {
        let mut out = Successors::default();
        !self.words().differs(node, state[node], step.word)
            && !self.apply(node, step, state, &mut out)
            && out.all_ruled_out().is_none()
    }

    /// Whether fairness applies to a move that a bound cuts.
    pub(crate) fn escapes(&self, node: usize, step: &Move<'_>, state: &[Word]) -> bool {
        let mut out = Successors::default();
        self.is_bounded(step) && !self.apply(node, step, state, &mut out) && out.escapes()
    }

    /// The kind of a step. A further copy is a fault, unless the sender retransmits the message.
    pub(super) fn kind_of(&self, node: usize, step: &Move<'_>, state: &[Word]) -> StepKind {
        if step.delivery != Delivery::Again {
            return step.kind;
        }
        let message = self.words().message_at(node, state[node], step.number as usize);
        if self.is_retransmitted(state, node, message) { StepKind::Deliver } else { step.kind }
    }

    /// Whether the sender of a message to `node` [retransmits](crate::model::Retransmission) it in this state.
    pub(crate) fn is_retransmitted(&self, state: &[Word], node: usize, message: u32) -> bool {
        let from = self.graphs().sender(node, message);
        let sender = self.words().state(from, state[from]);
        let is_possible = self.rules().inbox().keeps_delivered && sender.is_going();
        let Some(sender) = sender.actor_state().filter(|_| is_possible) else { return false };
        self.graphs().retransmits(node, sender, message)
    }

    /// For each move of `node` with this word, in their order: which of the node's messages, timers or choices it
    /// is about, by a number that is the same in every state.
    fn instance_numbers(&self, node: usize, word: Word) -> &[u32] {
        self.instances[node].get_or_set(word as usize, || {
            read_moves(self.moves(node, word)).map(|step| self.instance_number(node, word, &step)).collect()
        })
    }

    /// The number of a move's instance. The move's own number is a place in the inbox, the timers or the options, which
    /// changes from state to state.
    fn instance_number(&self, node: usize, word: Word, step: &Move<'_>) -> u32 {
        use StepKind::*;
        let lists = self.graphs().lists();
        match step.kind {
            Deliver | Duplicate | Drop => self.words().message_at(node, word, step.number as usize),
            Corrupt => self.words().message_at(node, word, corrupted(step.number).0),
            Timeout | EarlyTimeout => {
                let timer = lists.timers(self.words().state(node, word))[step.number as usize].timer;
                self.timer_instance(node, timer).number
            }
            // All options of a choice are one instance, unless the protocol gives them owners. Even numbers are
            // choices, and odd ones owners.
            Choose => {
                let state = self.words().state(node, word);
                let (choice, place) = lists.option(state, step.number).expect("the option index is in range");
                let option = Input::Option { options: choice.options, place };
                self.graphs().behaviour().owner(choice.key, option).map_or(2 * choice.key, |owner| 2 * owner + 1)
            }
            // The kind and the node are enough.
            Restart | Resume | Crash | LoseSave | TearSave | Pause | FailSave | PowerFailure => 0,
            Heal | Tick | Partition | Drift => unreachable!("not a step of a node"),
        }
    }

    /// Whether a move changes its node, and is enabled in every [unrestricted](Self::is_unrestricted) state.
    pub(crate) fn changes_for_free(&self, node: usize, word: Word, step: &Move<'_>) -> bool {
        let is_free = matches!(step.kind, StepKind::Deliver | StepKind::Timeout | StepKind::Choose);
        is_free && step.delivery == Delivery::Plain && self.words().differs(node, word, step.word)
    }

    /// A quick test: `true` only if a step that is no fault changes a node.
    pub(crate) fn surely_changes(&self, state: &[Word]) -> bool {
        // Looking at a node whose moves are not cached would fill its cache.
        let mut cached = (0..self.rules().node_count()).filter(|node| self.graphs().is_cached(*node));
        self.is_unrestricted(state)
            && cached.any(|node| {
                read_moves(self.moves(node, state[node])).any(|step| self.changes_for_free(node, state[node], &step))
            })
    }
}
