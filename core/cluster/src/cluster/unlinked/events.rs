//! The events of a cluster's nodes, for the reductions that need the cause of each step.

use quorate_system::system::{
    Cause, EventSystem, Faults, Handling, NodeStep, PropertySet, Receipt, StepKind, Successors, Word,
};

use super::Unlinked;
use crate::behaviour::{Input, Kind, Mark, Reads};
use crate::cluster::nodes::{NodeEvent, Pace};
use crate::cluster::steps::{Delivery, Move, Step, read_moves};
use crate::model::NetworkKind;

impl Unlinked<'_> {
    fn cause(&self, node: usize, word: Word, step: &Move<'_>) -> Option<Cause> {
        let state = self.words.state(node, word);
        let lists = self.graphs.lists();
        Some(match self.steps.event(node, step, word)? {
            NodeEvent::Deliver(message) => Cause::Message(message),
            NodeEvent::Timeout(place) if step.kind == StepKind::Timeout => {
                Cause::Timer(lists.timers(state)[place as usize].timer)
            }
            NodeEvent::Choose(place) if step.kind == StepKind::Choose => {
                let (choice, place) = lists.option(state, place)?;
                Cause::Option { key: choice.key, option: self.graphs.behaviour().single_option(choice.options, place) }
            }
            NodeEvent::Restart => Cause::Restart,
            NodeEvent::Crash if step.kind == StepKind::Crash => Cause::Crash,
            _ => return None,
        })
    }
}

impl EventSystem for Unlinked<'_> {
    fn faults(&self) -> Faults {
        let environment = self.steps.rules().environment();
        let targets = self.steps.rules().targets();
        let has_budget = environment.network != NetworkKind::Duplicating;
        Faults {
            crashes: environment.crashes.total.bound().expect("crashes without a bound are declined"),
            losses: environment.loss.total.bound(),
            duplicates: environment.duplicates.total.bound(),
            crashing: targets.crashing.clone(),
            lossy: targets.lossy.clone(),
            duplicating: targets.duplicating.iter().map(|is_hit| *is_hit && has_budget).collect(),
        }
    }

    fn own_steps(&self, node: usize, word: Word) -> Result<Vec<(Cause, NodeStep)>, String> {
        let state = self.words.state_number(node, word);
        if self.graphs.state(node, state).pace == Pace::Cut {
            return Err(format!("{} reaches a bound of the model", self.graphs.name(node)));
        }
        let of_move = |step: Move<'_>| {
            let cause = self.cause(node, word, &step)?;
            let step = self.of_move(node, state, &step);
            (step.costs.len() == usize::from(cause == Cause::Crash)).then_some((cause, step))
        };
        let moves = read_moves(self.steps.moves(node, word)).filter(|step| step.kind != StepKind::Pause);
        let steps: Option<_> = moves.map(of_move).collect();
        steps.ok_or_else(|| format!("{} has a kind of step that it does not know", self.graphs.name(node)))
    }

    fn has_optional_timer(&self, node: usize, word: Word) -> bool {
        let timers = self.graphs.lists().timers(self.words.state(node, word));
        timers.iter().any(|set| self.graphs.behaviour().has_mark(Input::Timer(set.timer), Mark::Optional))
    }

    fn is_optional(&self, cause: Cause) -> bool {
        matches!(cause, Cause::Timer(timer) if self.graphs.behaviour().has_mark(Input::Timer(timer), Mark::Optional))
    }

    fn retransmits(&self, sender_word: Word, (node, message): Receipt) -> bool {
        let sent = self.graphs.message(node as usize, message);
        let sender = self.words.state(sent.from as usize, sender_word);

        self.steps.rules().inbox().keeps_delivered
            && sender.is_going()
            && sender.actor_state().is_some_and(|state| self.graphs.behaviour().retransmits(state, sent.message))
    }

    fn after_renewals(&self, node: usize, word: Word, messages: &[u32]) -> Vec<Word> {
        if !self.graphs.renews_timers(node) {
            return Vec::new();
        }
        let state = self.words.state(node, word);
        let number = self.words.state_number(node, word);
        let timers = (0..self.graphs.lists().timers(state).len() as u32).map(NodeEvent::Timeout);
        let options = (0..self.graphs.lists().option_count(state))
            .filter(|option| self.graphs.kind_of_option(node, state, *option).is_some());
        let events =
            messages.iter().copied().map(NodeEvent::Deliver).chain(timers).chain(options.map(NodeEvent::Choose));
        let renewing = events.filter(|event| !self.graphs.renewed(node, number, *event).is_empty());
        renewing.map(|event| self.without_inbox(node, self.graphs.effect(node, number, event).state)).collect()
    }

    fn is_idle_between(&self, node: usize, one: Word, other: Word) -> bool {
        !self.words.differs(node, one, other)
    }

    fn has_tasks(&self) -> bool {
        self.graphs.behaviour().outline().has_tasks
    }

    fn stands_still_between(&self, node: usize, one: Word, other: Word) -> bool {
        if !self.has_tasks() {
            return self.is_idle_between(node, one, other);
        }

        let [one, other] = [one, other].map(|word| self.words.state(node, word));
        (one.life, one.storage) == (other.life, other.storage)
    }

    fn readings(&self, property_ix: usize, node: usize, word: Word) -> [u32; 2] {
        self.judge.readings_of(property_ix, node, self.words.state_number(node, word))
    }

    fn reads_history(&self, property_ix: usize) -> bool {
        let conditions = self.judge.conditions();
        // The built-in property does if the code of the history can fail.
        conditions.read_history(PropertySet::EMPTY.with(property_ix))
            || property_ix == conditions.built_in_ix() && self.judge.unread_facts().can_panic()
            || conditions.property_reads(property_ix, Reads::has_history)
    }

    fn history_readings(&self, property_ix: usize, history: Word) -> [u32; 2] {
        self.judge.history_readings_of(property_ix, history)
    }

    fn assumed_reading(&self, node: usize, word: Word) -> u32 {
        self.judge.assumed_reading(node, self.words.state_number(node, word))
    }

    fn assumes_of_history(&self) -> bool {
        self.judge.conditions().assumptions_read(Reads::has_history)
    }

    fn reads_world(&self, property_ix: usize) -> bool {
        self.judge.reads_world(property_ix)
    }

    fn without_messages(&self, node: usize, word: Word) -> Word {
        self.without_inbox(node, self.words.state_number(node, word))
    }

    fn real_events(&self, state: &[Word]) -> Vec<Option<(usize, Cause, Handling)>> {
        let mut successors = Successors::default();
        self.steps.successors(state, &mut successors);
        let event = |index: usize| {
            let Step::OfNode(node, step) = self.steps.nth_step(state, index) else { return None };
            let handling = match step.kind {
                _ if step.delivery == Delivery::Again => Handling::Again,
                StepKind::Drop => {
                    let message = self.words.message_at(node, state[node], step.number as usize);
                    return Some((node, Cause::Message(message), Handling::Drop));
                }
                StepKind::Duplicate => Handling::Duplicate,
                StepKind::Crash => Handling::Crash,
                _ => Handling::Take,
            };
            Some((node, self.cause(node, state[node], &step)?, handling))
        };
        (0..successors.len()).map(event).collect()
    }

    fn exchanged_cause(&self, node: usize, cause: Cause, pair: [usize; 2]) -> Cause {
        let behaviour = self.graphs.behaviour();
        let images = self.graphs.exchanged_ids(pair);
        match cause {
            Cause::Message(message) => Cause::Message(self.graphs.message_under(&images, node, message)),
            Cause::Timer(timer) => Cause::Timer(behaviour.rename(Kind::Timer, timer, &images)),
            Cause::Option { key, option } => {
                Cause::Option { key, option: behaviour.rename(Kind::Options, option, &images) }
            }
            Cause::Choice { .. } | Cause::Restart | Cause::Crash => cause,
        }
    }
}
