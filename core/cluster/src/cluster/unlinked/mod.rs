//! A cluster without its network, for the reduced search and for bursts.

mod events;

use std::sync::atomic::{AtomicBool, Ordering};

use quorate_system::sort::Arrange;
use quorate_system::store::memo::PairMemo;
use quorate_system::system::{
    Delivery, EventSystem, NodeLife, NodeStep, NodeSystem, PropertySet, Receipt, ShowsIn, StepKind, Successors, Word,
    difference,
};

use super::judge::{HANDLERS_BEHAVE, Judge};
use super::nodes::{Effect, NodeEvent, NodeGraphs, NodeState};
use super::rules::{Cost, message_of, with_message};
use super::steps::{Move, Step, Steps, read_moves};
use super::words::Words;
use crate::behaviour::{Input, Kind};
use crate::model::NetworkKind;

/// More than any step takes of a budget.
const PLENTY: Word = 1 << 20;
const NO_FACTS: u32 = u32::MAX - 1;

/// The steps of a cluster's nodes. Their words have empty inboxes.
pub(super) struct Unlinked<'a> {
    steps: &'a Steps,
    judge: &'a Judge,
    words: &'a Words,
    graphs: &'a NodeGraphs,
    /// The names of the properties and assumptions that read the history.
    readers: Vec<&'a str>,
    /// (facts, 0) -> those of them that the readers need.
    read_facts: PairMemo,
    has_skipped_facts: AtomicBool,
}

impl<'a> Unlinked<'a> {
    pub(super) fn new(steps: &'a Steps) -> Self {
        let judge = steps.judge();
        let outline = steps.graphs().behaviour().outline();
        let assumed = (outline.conditions.len() - outline.assumptions.len()..).zip(outline.assumptions.iter().copied());
        let conditions = outline.properties.iter().map(|card| card.name.as_str()).enumerate().chain(assumed);
        let readers = conditions
            .filter(|(ix, _)| {
                let trigger = outline.triggers.get(*ix).copied().flatten();
                [*ix].into_iter().chain(trigger).any(|ix| outline.conditions[ix].reads.has_history())
            })
            .map(|(_, name)| name)
            .chain((outline.has_fallible_history || judge.unread_facts().can_panic()).then_some(HANDLERS_BEHAVE))
            .collect();
        Self {
            steps,
            judge,
            words: steps.words(),
            graphs: steps.graphs(),
            readers,
            read_facts: PairMemo::default(),
            has_skipped_facts: AtomicBool::new(false),
        }
    }

    fn without_inbox(&self, node: usize, state: u32) -> Word {
        self.words.intern(node, state, Box::default())
    }

    /// The names of the assumptions that read the history, and of such properties among these.
    fn readers_among(&self, properties: PropertySet) -> Vec<&'a str> {
        let assumptions = &self.graphs.behaviour().outline().assumptions;
        let cards = self.judge.conditions().cards();
        let properties = properties.filter(|ix| self.reads_history(ix)).iter().map(|ix| cards[ix].name.as_str());
        self.readers.iter().copied().filter(|name| assumptions.contains(name)).chain(properties).collect()
    }

    fn select_facts(&self, facts: u32, readers: &[&str]) -> Option<u32> {
        if self.judge.unread_facts().are_needed_by(readers) {
            return Some(facts);
        }
        let selected = self.graphs.select_facts(facts, readers);
        let is_declared = self.graphs.behaviour().drafts().is_some();
        self.has_skipped_facts.fetch_or(is_declared && selected != Some(facts), Ordering::Relaxed);
        selected
    }

    fn read_facts(&self, facts: Option<u32>) -> Option<u32> {
        let facts = facts.filter(|_| !self.readers.is_empty())?;
        let select = || self.select_facts(facts, &self.readers).unwrap_or(NO_FACTS);
        Some(self.read_facts.get_or_compute(facts, 0, select)).filter(|facts| *facts != NO_FACTS)
    }

    /// The messages of some bundles. Unless the network keeps their order, it is that of their content.
    fn receipts(&self, sends: impl Iterator<Item = (usize, u32)>) -> Box<[Receipt]> {
        let mut receipts = Vec::new();
        for (receiver, bundle) in sends {
            let start = receipts.len();
            let number = |(_, message): &Receipt| self.graphs.message(receiver, *message).message;
            receipts.extend(self.graphs.bundle(receiver, bundle).iter().map(|message| (receiver as u32, *message)));
            if !self.steps.rules().has_channels() {
                receipts[start..].arrange_by(|one, other| {
                    self.graphs.behaviour().compare(Kind::Message, number(one), number(other))
                });
            }
        }
        receipts.into()
    }

    /// A step without costs, from one state of a node to another.
    fn step(
        &self,
        node: usize,
        [before, after]: [u32; 2],
        facts: Option<u32>,
        sends: impl Iterator<Item = (usize, u32)>,
    ) -> NodeStep {
        NodeStep {
            word: self.without_inbox(node, after),
            sends: self.receipts(sends),
            facts: self.read_facts(facts),
            costs: Box::default(),
            is_fault: false,
            is_visible: self.judge.sees_difference(node, before, after),
        }
    }

    fn of_move(&self, node: usize, before: u32, step: &Move<'_>) -> NodeStep {
        let layout = self.steps.layout();
        let mut costs = Vec::new();
        let cost = Cost { kind: step.kind, number: step.number, within: step.within.as_ref() };
        layout.spend(cost, &vec![PLENTY; layout.word_count()], |position, left| {
            costs.push((position as u32, left as i32 - PLENTY as i32));
        });
        let states = [before, self.words.state_number(node, step.word)];
        NodeStep {
            costs: costs.into(),
            is_fault: step.kind.is_fault(),
            ..self.step(node, states, step.facts, step.sends())
        }
    }

    /// The real steps of a node, each with its index among the successors.
    fn real_moves(&self, state: &[Word], node: usize) -> impl Iterator<Item = (usize, Move<'a>)> {
        let mut successors = Successors::default();
        self.steps.successors(state, &mut successors);
        (0..successors.len()).filter_map(move |index| match self.steps.nth_step(state, index) {
            Step::OfNode(other, step) if other == node => Some((index, step)),
            _ => None,
        })
    }

    /// The message that a move begins with.
    fn taken(&self, node: usize, word: Word, step: &Move<'_>) -> Option<u32> {
        step.place().map(|place| self.words.message_at(node, word, place))
    }
}

impl NodeSystem for Unlinked<'_> {
    fn node_count(&self) -> usize {
        self.steps.rules().node_count()
    }

    fn start(&self) -> (Box<[Word]>, Vec<Receipt>) {
        let mut state = self.words.initial();
        let mut sent = Vec::new();
        let history = self.node_count();
        state[history] = self.graphs.first_history();
        for node in 0..self.node_count() {
            let Effect { state: started, sends, facts } = &*self.graphs.start(node);
            state[node] = self.without_inbox(node, *started);
            sent.extend(self.receipts(sends.iter().map(|(receiver, bundle)| (*receiver as usize, *bundle))));
            state[history] = self.read_facts(*facts).map_or(state[history], |facts| self.record(state[history], facts));
        }
        (state, sent)
    }

    fn steps(&self, node: usize, word: Word, message: Option<u32>) -> Vec<NodeStep> {
        let rules = self.steps.rules();
        let state = self.words.state_number(node, word);
        let mut steps: Vec<NodeStep> = match message {
            Some(_) if !self.graphs.state(node, state).is_going() => return Vec::new(),
            // Most messages have no effect, and a row for each would take longer than the handler.
            Some(message) if !rules.targets().corrupting[node] && !rules.may_interrupt(node) => {
                let effect = self.graphs.effect(node, state, NodeEvent::Deliver(message));
                let sends = effect.sends.iter().map(|(receiver, bundle)| (*receiver as usize, *bundle));
                effect
                    .changes(state)
                    .then(|| self.step(node, [state, effect.state], effect.facts, sends))
                    .into_iter()
                    .collect()
            }
            _ => {
                let inbox = message.map(|message| with_message(message, rules.inbox().first_left()));
                let moves =
                    read_moves(self.steps.moves(node, self.words.intern(node, state, inbox.into_iter().collect())));
                let is_wanted = |step: &Move<'_>| {
                    !matches!(step.begun().0, StepKind::Drop | StepKind::Duplicate | StepKind::Pause)
                        && step.place().is_some() == message.is_some()
                };
                moves.filter(is_wanted).map(|step| self.of_move(node, state, &step)).collect()
            }
        };
        // A step that only uses up a budget allows nothing.
        steps.retain(|step| step.word != word || step.facts.is_some() || !step.sends.is_empty());
        steps
    }

    fn sender(&self, (node, message): Receipt) -> usize {
        self.graphs.sender(node as usize, message)
    }

    fn delivery(&self) -> Delivery {
        match self.steps.rules().environment().network {
            NetworkKind::Unordered => Delivery::Once,
            NetworkKind::Fifo => Delivery::InOrder,
            NetworkKind::Duplicating => Delivery::Repeated,
        }
    }

    fn record(&self, history: Word, facts: u32) -> Word {
        self.graphs.record(history, facts)
    }

    fn facts_for(&self, properties: PropertySet, facts: u32) -> Option<u32> {
        let readers = Some(self.readers_among(properties)).filter(|readers| !readers.is_empty())?;
        self.select_facts(facts, &readers)
    }

    fn is_seen_by(&self, properties: PropertySet, node: usize, [before, after]: [Word; 2]) -> bool {
        properties.iter().any(|ix| self.readings(ix, node, before) != self.readings(ix, node, after))
            || self.has_assumptions() && self.assumed_reading(node, before) != self.assumed_reading(node, after)
            || self.life(node, after) == NodeLife::Failed
    }

    fn has_skipped_facts(&self) -> bool {
        self.has_skipped_facts.load(Ordering::Relaxed)
    }

    fn test_unread_facts(&self, properties: PropertySet) -> bool {
        self.judge.unread_facts().test(self.graphs, self.judge.conditions(), properties)
    }

    fn record_all_facts(&self) {
        self.judge.unread_facts().ignore_declaration();
    }

    fn value_count(&self) -> u64 {
        ((0..self.node_count()).map(|node| self.graphs.state_count(node)).sum::<usize>() + self.graphs.history_count())
            as u64
    }

    fn call_work(&self) -> u64 {
        self.graphs.call_work()
    }

    fn ends_endless_calls(&self) -> bool {
        self.graphs.behaviour().is_dynamic()
    }

    fn describe_change(&self, (node, message): Receipt, words: [Word; 2]) -> String {
        let node = node as usize;
        let behaviour = self.graphs.behaviour();
        let message = self.graphs.message(node, message).message;
        let states = words.map(|it| self.words.state(node, it));
        let fields = |kind, [before, after]: [Option<u32>; 2]| {
            let [before, after] = [before?, after?].map(|number| behaviour.value(kind, number));
            let paths = difference(&before, &after).into_iter().map(|it| it.path.to_string());
            // An element stands for its list or map.
            let name = |path: &str| {
                let outermost = path.split(['[', '.']).next()?;
                let internal = behaviour.declaring().and_then(|it| it.name_for_readers(node, outermost));
                Some(format!("`{}`", internal.or(path.split('[').next())?))
            };
            let mut fields: Vec<_> = paths.filter_map(|path| name(&path)).collect();
            fields.dedup();
            Some(fields.join(" and ")).filter(|fields| !fields.is_empty() && fields != "``")
        };
        let fields = fields(Kind::State, states.map(NodeState::actor_state))
            .or_else(|| fields(Kind::Storage, states.map(|state| state.storage)));
        let handler = behaviour.caption(Input::Message(message)).label;
        let handler = handler.unwrap_or_else(|| behaviour.value(Kind::Message, message).to_string());
        format!("`{handler}` changes {} of {}", fields.as_deref().unwrap_or("the state"), self.graphs.name(node))
    }

    fn events(&self, readers: PropertySet) -> Box<dyn EventSystem + '_> {
        Box::new(Unlinked { readers: self.readers_among(readers), ..Unlinked::new(self.steps) })
    }

    fn decides(&self, property_ix: usize) -> bool {
        let kind = self.judge.conditions().cards()[property_ix].kind;
        matches!(kind.shows_in(), ShowsIn::State | ShowsIn::Step) && !self.judge.reads_world(property_ix)
    }

    fn has_assumptions(&self) -> bool {
        self.judge.conditions().assume_any()
    }

    fn is_assumed_away(&self, state: &[Word]) -> bool {
        self.judge.broken_assumption(state).is_some()
    }

    fn real_step(
        &self,
        state: &[Word],
        node: usize,
        step: &NodeStep,
        message: Option<u32>,
        is_needed_again: bool,
    ) -> Option<usize> {
        let before = self.words.state_number(node, state[node]);
        let fitting = self.real_moves(state, node).filter(|(_, real)| {
            let NodeStep { word, sends, facts, .. } = self.of_move(node, before, real);
            (word, &sends, facts) == (step.word, &step.sends, step.facts)
        });
        let best = fitting.min_by_key(|(_, real)| {
            let is_duplicate = real.kind == StepKind::Duplicate;
            (
                self.taken(node, state[node], real) != message,
                is_duplicate != is_needed_again,
                real.kind.is_fault() != step.is_fault,
                // A torn save and a power failure may leave the same storage.
                real.kind.is_crash() && self.of_move(node, before, real).costs != step.costs,
            )
        });
        best.map(|(index, _)| index)
    }

    fn unblocking_step(&self, state: &[Word], (node, message): Receipt) -> Option<usize> {
        let sender = self.sender((node, message));
        let node = node as usize;
        let is_in_flight = self.words.inbox(node, state[node]).iter().any(|flight| message_of(*flight) == message);
        let is_ahead = |other: u32| other != message && self.graphs.sender(node, other) == sender;
        let unblocks = |(_, step): &(usize, Move<'_>)| {
            step.kind == StepKind::Deliver && self.taken(node, state[node], step).is_some_and(is_ahead)
        };
        (self.steps.rules().has_channels() && is_in_flight)
            .then(|| Some(self.real_moves(state, node).find(unblocks)?.0))?
    }

    fn storage(&self, node: usize, word: Word) -> Option<u32> {
        self.words.state(node, word).storage
    }

    fn life(&self, node: usize, word: Word) -> NodeLife {
        match self.words.state(node, word) {
            state if state.is_going() => NodeLife::Up,
            state if state.is_down() => NodeLife::Down,
            _ => NodeLife::Failed,
        }
    }

    fn exchanges(&self) -> Vec<[usize; 2]> {
        self.graphs.exchanges()
    }

    fn exchanged_word(&self, node: usize, word: Word, pair: [usize; 2]) -> Word {
        let images = self.graphs.exchanged_ids(pair);
        self.without_inbox(
            images[node].into(),
            self.graphs.state_under(&images, node, self.words.state_number(node, word)),
        )
    }

    fn exchanged_message(&self, (node, message): Receipt, pair: [usize; 2]) -> Receipt {
        let images = self.graphs.exchanged_ids(pair);
        (images[node as usize].into(), self.graphs.message_under(&images, node as usize, message))
    }

    fn exchanged_history(&self, history: Word, pair: [usize; 2]) -> Word {
        self.graphs.history_under(&self.graphs.exchanged_ids(pair), history)
    }

    fn exchanged_facts(&self, facts: u32, pair: [usize; 2]) -> u32 {
        self.graphs.facts_under(&self.graphs.exchanged_ids(pair), facts)
    }
}
