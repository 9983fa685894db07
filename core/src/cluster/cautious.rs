//! A view of a cluster without fairness for messages that may have been missed.

use std::sync::atomic::{AtomicBool, Ordering};

use super::any::{AnyCluster, Messages};
use super::event::Event;
use super::forward::forward;
use super::inbox::Inbox;
use super::missable::Gone;
use super::moves::{self, Manner};
use crate::system::table::Table;
use crate::system::{
    Action, ActionKind, Evidence, Explain, FairInstance, FairInstances, PropertyCard, PropertySet, Snapshot,
    Successors, TransitionSystem, Word,
};

/// The states and steps of a cluster. Delivering a message that may be gone is optional, unless its sender retransmits
/// it.
pub(super) struct Cautious<'a> {
    pub(super) any: &'a AnyCluster,
    pub(super) missable: Messages,
    /// By node.
    gone: Vec<Gone>,
    /// By node and its word: whether some delivery may be missed.
    missing: Vec<Table<bool>>,
    /// By node and its word: whether it has a step that needs no budget, is no fault, and cannot be missed.
    going_on: Vec<Table<bool>>,
    /// By property: whether it ever depended on which messages are in flight.
    network_dependence: Vec<AtomicBool>,
    /// By node and its state: the missable messages that its timers send again, with their receivers, while the node
    /// stays as it is.
    repeated: Vec<Table<Box<[Receipt]>>>,
}

/// A receiver and a message to it.
type Receipt = (usize, u32);

impl<'a> Cautious<'a> {
    pub(super) fn new(any: &'a AnyCluster, missable: Messages, gone: Vec<Gone>) -> Self {
        Self {
            any,
            missable,
            gone,
            missing: any.nodes.iter().map(|_| Table::default()).collect(),
            going_on: any.nodes.iter().map(|_| Table::default()).collect(),
            network_dependence: any.conditions.cards.iter().map(|_| AtomicBool::new(false)).collect(),
            repeated: any.nodes.iter().map(|_| Table::default()).collect(),
        }
    }

    /// The message of a step, if the step delivers one that may be gone.
    fn maybe_gone(&self, node: usize, word: Word, step: &moves::Move<'_>) -> Option<u32> {
        let tables = &self.any.nodes[node];
        let message = (step.kind == ActionKind::Deliver).then(|| tables.message_at(word, step.number as usize))?;
        let message = tables.messages.get(message).message;
        self.gone[node].get(&message)?.contains(tables.state_number(word)).then_some(message)
    }

    fn may_miss(&self, node: usize, word: Word) -> bool {
        let compute =
            || moves::read(self.any.moves(node, word)).any(|step| self.maybe_gone(node, word, &step).is_some());
        *self.missing[node].get_or_set(word as usize, compute)
    }

    /// Whether some node has a step that nothing can disable or make optional. Nodes whose moves are not cached are
    /// left out, because looking would fill their caches.
    pub(super) fn surely_goes_on(&self, state: &[Word]) -> bool {
        let goes_on = |node: usize, word: Word| {
            moves::read(self.any.moves(node, word)).any(|step| {
                let is_plain = step.manner == Manner::Plain && step.within.is_none();
                let needs_no_budget =
                    matches!(step.kind, ActionKind::Deliver | ActionKind::Timeout | ActionKind::Choose);
                let changes_node = step.word != word && step.sends().all(|(receiver, _)| receiver != node);
                is_plain && needs_no_budget && changes_node && self.maybe_gone(node, word, &step).is_none()
            })
        };
        let mut nodes = self.going_on.iter().zip(state).enumerate();
        self.any.is_unrestricted(state)
            && nodes.any(|(node, (known, word))| {
                self.any.nodes[node].remembers() && *known.get_or_set(*word as usize, || goes_on(node, *word))
            })
    }

    /// By index of the successor: a delivery that may be missed. The list may end after the last such delivery.
    fn missed(&self, state: &[Word]) -> Vec<Option<Receipt>> {
        let (mut out, mut missed) = (Successors::default(), Vec::new());
        let Some(last) = (0..self.any.nodes.len()).rfind(|node| self.may_miss(*node, state[*node])) else {
            return missed;
        };
        for node in 0..=last {
            for step in moves::read(self.any.moves(node, state[node])) {
                if self.any.apply(node, &step, state, &mut out) {
                    missed.push(self.maybe_gone(node, state[node], &step).map(|message| (node, message)));
                }
            }
        }
        missed
    }

    /// Whether any finding of this property so far depended on the messages in flight.
    pub(super) fn depends_on_network(&self, property_ix: usize) -> bool {
        self.network_dependence[property_ix].load(Ordering::Relaxed)
    }

    /// The deliveries that may be missed in a state.
    pub(super) fn missed_in(&self, state: &[Word]) -> Vec<Receipt> {
        self.missed(state).into_iter().flatten().collect()
    }

    /// Whether a node keeps retransmitting a message that may have been missed.
    pub(super) fn repeats(&self, state: &[Word]) -> bool {
        (0..self.any.nodes.len()).any(|node| !self.repeated_by(node, state).is_empty())
    }

    fn repeated_by(&self, node: usize, state: &[Word]) -> &[Receipt] {
        let (any, tables) = (self.any, &self.any.nodes[node]);
        let number = tables.state_number(state[node]);
        self.repeated[node].get_or_set(number as usize, || {
            let node_state = tables.states.get(number);
            // In timed mode, resetting a timer changes the state.
            if !node_state.is_going() || any.environment.timing().is_some() {
                return Box::default();
            }
            let timers = 0..any.lists.timers(node_state).len() as u32;
            let effects = timers.map(|timer| any.effect(node, number, Event::Timeout(timer)));
            let mut repeated = Vec::new();
            for (receiver, bundle) in
                effects.filter(|effect| effect.state == number).flat_map(|effect| effect.sends.clone())
            {
                let receiver = receiver as usize;
                let tables = &any.nodes[receiver];
                let messages = tables.bundles.get(bundle).iter().map(|message| tables.messages.get(*message).message);
                let missable = messages.filter(|message| self.missable[receiver].contains(message));
                repeated.extend(missable.map(|message| (receiver, message)));
            }
            repeated.into()
        })
    }

    fn is_repeated(&self, state: &[Word], receipt: Receipt) -> bool {
        (0..self.any.nodes.len()).any(|node| self.repeated_by(node, state).contains(&receipt))
    }
}

impl TransitionSystem for Cautious<'_> {
    forward! {
        fn word_count(&self) -> usize;
        fn initial(&self) -> Vec<Box<[Word]>>;
        fn properties(&self) -> &[PropertyCard];
        fn step_findings(&self, before: &[Word], after: &[Word], open: PropertySet) -> PropertySet;
        fn asks(&self, state: &[Word], open: PropertySet) -> PropertySet;
        fn panics(&self, state: &[Word], property_ix: usize) -> bool;
        fn preserves(&self, property_ix: usize) -> bool;
        fn is_quotient(&self) -> bool;
        fn represent(&self, state: &mut [Word]);
        fn table_bytes(&self) -> usize;
    }

    /// The findings regardless of which messages are still in flight.
    fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet {
        let found = self.any.findings(state, open);
        let reading = open.intersection(self.any.reading_world());
        if reading.is_empty() {
            return found;
        }
        let mut silent: Box<[Word]> = state.into();
        for (word, tables) in silent.iter_mut().zip(&self.any.nodes) {
            *word = tables.word(tables.state_number(*word), Inbox::default());
        }
        let in_silence = self.any.findings(&silent, reading);
        for property_ix in reading.iter().filter(|ix| found.contains(*ix) != in_silence.contains(*ix)) {
            self.network_dependence[property_ix].store(true, Ordering::Relaxed);
        }
        found.union(in_silence)
    }

    fn successors(&self, state: &[Word], out: &mut Successors) {
        self.any.successors(state, out);
        for (index, missed) in self.missed(state).into_iter().enumerate() {
            match missed {
                None => {}
                // It arrives because a timer fires.
                Some(receipt) if self.is_repeated(state, receipt) => out.set_kind(index, ActionKind::Timeout),
                Some(_) => out.mark_optional(index),
            }
        }
    }

    fn fair_instances(&self, state: &[Word], out: &mut FairInstances) {
        self.any.fair_instances(state, out);
        for (instance, missed) in out.taken_by.iter_mut().zip(self.missed(state)) {
            match missed {
                None => {}
                Some(receipt) if self.is_repeated(state, receipt) => {
                    // No timer has such a number.
                    let node = instance.node + 1 + self.any.nodes.len() as u32;
                    *instance = FairInstance { kind: ActionKind::Timeout, node, number: instance.number };
                }
                // Duplicates have no fairness.
                Some(_) => instance.kind = ActionKind::Duplicate,
            }
        }
    }
}

impl Explain for Cautious<'_> {
    forward! {
        fn action(&self, state: &[Word], index: usize) -> Action;
        fn snapshot(&self, state: &[Word]) -> Snapshot;
        fn evidence(&self, state: &[Word], property: usize) -> Option<Evidence>;
        fn step_evidence(&self, before: &[Word], after: &[Word], property: usize) -> Option<Evidence>;
    }
}
