//! What deadlocks and liveness need to know of steps: their fairness instances, and whether they change a node.

use super::Steps;
use super::moves::{Delivery, Move, corrupted, read_moves};
use crate::behaviour::Input;
use crate::cluster::nodes::NodeEvent;
use crate::cluster::rules::{WHOLE, message_of};
use crate::model::NetworkKind;
use crate::system::{FairInstance, FairInstances, StepKind, Successors, TimerClaims, Word};

pub(super) fn instance(kind: StepKind, node: usize, number: u32) -> FairInstance {
    FairInstance { kind: kind.action_kind(), node: node as u32, number }
}

impl Steps {
    /// See [`TransitionSystem::fair_instances`](crate::system::TransitionSystem::fair_instances).
    pub(crate) fn fair_instances(&self, state: &[Word], out: &mut FairInstances) {
        out.taken_by.clear();
        out.ruled_out.clear();
        let mut steps = Successors::default();
        let mut list = |instance, steps: &mut Successors| {
            if !steps.is_empty() {
                out.taken_by.push(instance);
            } else if steps.escapes() {
                out.ruled_out.push(instance);
            }
            steps.clear();
        };
        for node in 0..self.rules().node_count() {
            for (step, instance) in self.moves_with_instances(node, state[node]) {
                self.apply(node, &step, state, &mut steps);
                list(instance, &mut steps);
            }
        }
        for step in self.global_steps(state) {
            self.apply_global(step, state, &mut steps);
            list(instance(step.kind(), self.rules().node_count(), 0), &mut steps);
        }
        if self.rules().environment().timing().is_some() && self.judge.conditions().assume_any() {
            self.successors(state, &mut steps);
            let tick = instance(StepKind::Tick, self.rules().node_count(), 0);
            out.ruled_out.extend(steps.leads_beyond(tick.kind).then_some(tick));
        }
    }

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

    /// See [`TimerClaims`]. The successors of the state must have been computed.
    pub(crate) fn timer_claims(&self, state: &[Word]) -> TimerClaims {
        let mut claims = TimerClaims::default();
        let nodes = 0..self.rules().node_count();
        let has_renewals = nodes.clone().any(|node| self.graphs().renews_timers(node));
        if !has_renewals && !self.rules().has_timeouts() {
            return claims;
        }
        let mut steps = Successors::default();
        for node in nodes {
            let of_timer = |timer| instance(StepKind::Timeout, node, timer);
            let numbers = self.instance_numbers(node, state[node]);
            for (step, &number) in read_moves(self.moves(node, state[node])).zip(numbers) {
                if has_renewals && self.apply(node, &step, state, &mut steps) {
                    let renewed = self.renewed_by(node, &step, state[node]);
                    claims.renewed.extend(renewed.map(|timer| (steps.len() - 1, of_timer(timer))));
                }
                let is_deadline = step.kind == StepKind::EarlyTimeout && step.delivery == Delivery::Plain;
                if is_deadline && self.is_enabled(node, &step.begun_as(StepKind::Timeout), state) {
                    claims.deadlines.push(of_timer(number));
                }
            }
            claims.postponed.extend(self.postponed(node, state).into_iter().map(of_timer));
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
    fn postponed(&self, node: usize, state: &[Word]) -> Vec<u32> {
        if !self.graphs().renews_timers(node) {
            return Vec::new();
        }
        let environment = self.rules().environment();
        let split = self.layout().split_of(state);
        let own = self.words().state_number(node, state[node]);
        let renewed = |event: Option<NodeEvent>| event.map_or(&[][..], |it| self.graphs().renewed(node, own, it));
        let can_recur = |kind, event| match (kind, event) {
            (_, Some(NodeEvent::Deliver(it))) if split != WHOLE && !self.words().passes(node, it, split) => false,
            (StepKind::Deliver, _) => true,
            (StepKind::Duplicate, _) => {
                environment.network == NetworkKind::Duplicating || environment.duplicates.total.bound().is_none()
            }
            (StepKind::Corrupt, _) => environment.corruptions.total.bound().is_none(),
            (StepKind::FailSave, _) => environment.fault_options().failed_saves.total.bound().is_none(),
            (StepKind::EarlyTimeout, Some(NodeEvent::Timeout(place))) => {
                self.is_timeout_free(node, place, state, &mut Successors::default())
            }
            _ => matches!(kind, StepKind::Timeout | StepKind::Choose),
        };
        let mut events =
            self.selected_moves(node, state[node], &|kind, it| !renewed(it).is_empty() && can_recur(kind, it));
        events.retain(|(kind, _, moves)| match read_moves(moves.row()).next() {
            Some(step) => self.stays(node, &step, state),
            // An ignored message that waits in flight arrives only once.
            None => *kind != StepKind::Deliver || self.rules().inbox().keeps_delivered,
        });
        events.iter().flat_map(|(_, event, _)| renewed(*event)).map(|set| set.timer).collect()
    }

    /// Whether a move changes the state, and no assumption disables it.
    fn is_enabled(&self, node: usize, step: &Move<'_>, state: &[Word]) -> bool {
        match self.judge.conditions().assume_any() {
            true if step.is_cut => true,
            true if !self.is_bounded(step) => self.apply(node, step, state, &mut Successors::default()),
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
        let message = || self.words().message_at(node, state[node], step.number as usize);
        let is_retransmitted = step.delivery == Delivery::Again && self.is_retransmitted(state, node, message());
        if is_retransmitted { StepKind::Deliver } else { step.kind }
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
        use StepKind::*;
        self.instances[node].get_or_set(word as usize, || {
            let (state, inbox) = (self.words().state(node, word), self.words().inbox(node, word));
            let number = |kind, number: u32| match kind {
                Deliver | Duplicate | Drop => message_of(inbox[number as usize]),
                Timeout | EarlyTimeout => self.graphs().lists().timers(state)[number as usize].timer,
                Choose => {
                    let (choice, place) =
                        self.graphs().lists().option(state, number).expect("the option index is in range");
                    let option = Input::Option { options: choice.options, place };
                    self.graphs().behaviour().owner(choice.key, option).map_or(2 * choice.key, |owner| 2 * owner + 1)
                }
                Corrupt => message_of(inbox[corrupted(number).0]),
                Restart | Resume | Crash | LoseSave | TearSave | Pause | FailSave | PowerFailure => 0,
                Heal | Tick | Partition | Drift => {
                    unreachable!("not a step of a node")
                }
            };
            read_moves(self.moves(node, word)).map(|step| number(step.kind, step.number)).collect()
        })
    }

    /// Whether a move changes its node, and is enabled in every [unrestricted](Self::is_unrestricted) state.
    pub(crate) fn changes_for_free(&self, node: usize, word: Word, step: &Move<'_>) -> bool {
        let is_free = matches!(step.kind, StepKind::Deliver | StepKind::Timeout | StepKind::Choose);
        is_free && step.delivery == Delivery::Plain && self.words().differs(node, word, step.word)
    }

    /// A quick test: `true` only if a step that is no fault changes a node.
    pub(crate) fn surely_changes(&self, state: &[Word]) -> bool {
        let changes = |(node, &word): (usize, &Word)| {
            // Looking at a node whose moves are not cached would fill its cache.
            self.graphs().is_cached(node)
                && read_moves(self.moves(node, word)).any(|step| self.changes_for_free(node, word, &step))
        };
        self.is_unrestricted(state) && state[..self.rules().node_count()].iter().enumerate().any(changes)
    }
}
