//! Selected steps of one node, for following a log.
//!
//! A search takes every step of a state. A line of a log names one of them, so the handlers of the others need not run.
//! A log also records events that change nothing, so these are steps here.

use quorate_system::system::{StepKind, Successors, Word};

use super::nodes::{Life, NodeEvent, NodeGraphs};
use super::rules::{Cost, Rules, WHOLE, message_of};
use super::steps::{GlobalStep, Move, Step, Steps, read_moves};
use super::words::Words;
use crate::behaviour::Input;

/// What a node has besides the state of its actor.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Surroundings {
    pub storage: Option<u32>,
    pub timers: Vec<Input>,
    /// The options of all open choices.
    pub choices: Vec<Input>,
}

/// What starts a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Trigger {
    /// A basic kind.
    pub kind: StepKind,
    /// `None` for steps of the network and of time.
    pub node: Option<usize>,
    /// What the node's handler gets.
    pub input: Option<Input>,
}

/// A step and its result.
#[derive(Clone, Debug)]
pub struct Transition {
    pub trigger: Trigger,
    pub after: Box<[Word]>,
    /// Messages, by their numbers in the behaviour.
    pub sent: Vec<u32>,
    /// If the step is a fault that changes nothing: the position of its budget in the state. The cluster has no such
    /// step and spends nothing on it, but a log shows it.
    pub unpaid: Option<usize>,
}

/// What identifies a step in other states too. Its index and the place of its message do not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StepName {
    pub kind: StepKind,
    node: Option<usize>,
    input: Option<Input>,
    /// For a step without an input: the lost message, the damage to the storage, or the partition.
    detail: u32,
    /// For a crash within a step: the kind of that step, and which of its crashes this is.
    within: Option<(StepKind, Option<u32>)>,
}

/// The steps of a cluster, one at a time.
pub struct Stepper<'a> {
    steps: &'a Steps,
    words: &'a Words,
    graphs: &'a NodeGraphs,
    rules: &'a Rules,
}

impl<'a> Stepper<'a> {
    pub(super) fn new(steps: &'a Steps) -> Self {
        Self { steps, words: steps.words(), graphs: steps.graphs(), rules: steps.rules() }
    }

    /// The number of the state of a node's actor; `None` while the node is down.
    pub fn state_of_actor(&self, state: &[Word], node: usize) -> Option<u32> {
        self.words.state(node, state[node]).actor_state()
    }

    /// Where a state has the word of its history.
    pub fn history_position(&self) -> usize {
        self.rules.layout().history()
    }

    /// The word at a position of a state. For a node it is the number of all that the node has, without its inbox.
    pub fn without_inbox(&self, state: &[Word], position: usize) -> u32 {
        let word = state[position];
        if position < self.rules.node_count() { self.words.state_number(position, word) } else { word }
    }

    pub fn surroundings(&self, state: &[Word], node: usize) -> Surroundings {
        let node = self.words.state(node, state[node]);
        Surroundings {
            storage: node.storage,
            timers: self.graphs.lists().timers(node).iter().map(|set| Input::Timer(set.timer)).collect(),
            choices: self.graphs.lists().options(node).collect(),
        }
    }

    /// The state with at most so many copies of each message in flight.
    pub fn with_fewer_messages(&self, state: &[Word], copies: &dyn Fn(u32) -> usize) -> Box<[Word]> {
        let mut fewer = Box::<[Word]>::from(state);
        for (node, word) in fewer[..self.rules.node_count()].iter_mut().enumerate() {
            let kept = |same: &[u32]| same.len().min(copies(self.graphs.message(node, message_of(same[0])).message));
            let inbox = self.words.inbox(node, *word).chunk_by(u32::eq).flat_map(|same| &same[..kept(same)]);
            *word = self.words.intern(node, self.words.state_number(node, *word), inbox.copied().collect());
        }
        fewer
    }

    /// The size of the lists of messages in flight, which `table_bytes` leaves out.
    pub fn inbox_bytes(&self, state: &[Word]) -> usize {
        (0..self.rules.node_count()).map(|node| size_of_val(self.words.inbox(node, state[node]))).sum()
    }

    pub fn are_equal_but_inboxes(&self, one: &[Word], other: &[Word]) -> bool {
        let count = self.rules.node_count();
        (0..count).all(|node| self.words.state_number(node, one[node]) == self.words.state_number(node, other[node]))
            && one[count..] == other[count..]
    }

    /// How a handler of the node failed, if one did.
    pub fn handler_failure(&self, state: &[Word], node: usize) -> Option<&'a str> {
        match self.words.state(node, state[node]).life {
            Life::Failed(how) => Some(self.graphs.lists().failure(how)),
            Life::Up(_) | Life::Down | Life::DownAfter(_) => None,
        }
    }

    /// The messages that a node sends when the cluster starts.
    pub fn sent_at_start(&self, node: usize) -> Vec<u32> {
        let effect = self.graphs.start(node);
        effect.sends.iter().flat_map(|&(to, bundle)| self.unbundled(to as usize, bundle)).collect()
    }

    /// The steps of `node` that `wanted` selects, including losses of messages to it. `wanted` must treat a duplicate
    /// like a delivery.
    pub fn node_steps(&self, state: &[Word], node: usize, wanted: &dyn Fn(Trigger) -> bool) -> Vec<Transition> {
        let split = self.rules.layout().split_of(state);
        let is_selected = |kind, event| match event {
            Some(NodeEvent::Deliver(message)) if split != WHOLE && !self.words.passes(node, message, split) => false,
            _ => wanted(self.trigger(state, node, kind, event)),
        };
        let mut steps = Vec::new();
        let mut out = Successors::default();
        for (kind, event, moves) in self.steps.selected_moves(node, state[node], &is_selected) {
            let mut after = Box::<[Word]>::from(state);
            let mut sent = Vec::new();
            let mut unpaid = None;
            if let Some(step) = read_moves(moves.row()).next() {
                out.clear();
                self.steps.apply(node, &step, state, &mut out);
                let cost = Cost { kind, number: step.number, within: step.within.as_ref() };
                // A timer that waits for an answer is free in some states, so only `apply` knows its cost. The step that
                // a crash interrupts may be such a timeout, or a delivery that a partition blocks.
                let is_possible = if kind == StepKind::EarlyTimeout || step.within.is_some() {
                    !out.is_empty() || out.all_ruled_out().is_some()
                } else {
                    self.rules.layout().spend(cost, state, |_, _| {}).is_some()
                };
                // A step that a bound cuts changes nothing, and its handler names the bound.
                if out.all_ruled_out().is_some() && !step.is_cut || !is_possible {
                    continue;
                }
                out.iter().for_each(|successor| successor.apply(&mut after));
                sent.extend(step.sends().flat_map(|(to, bundle)| self.unbundled(to, bundle)));
            } else {
                let cost = Cost { kind, number: 0, within: None };
                if self.rules.layout().spend(cost, state, |position, _| unpaid = Some(position)).is_none() {
                    continue;
                }
            }
            steps.push(Transition { trigger: self.trigger(state, node, kind, event), after, sent, unpaid });
        }
        steps
    }

    /// The steps that belong to no node: partitions and time.
    pub fn world_steps(&self, state: &[Word]) -> Vec<Transition> {
        let mut out = Successors::default();
        self.steps.apply_all_global(state, &mut out);
        let steps = out.iter().map(|successor| {
            let mut after = Box::<[Word]>::from(state);
            successor.apply(&mut after);
            let trigger = Trigger { kind: successor.kind, node: None, input: None };
            Transition { trigger, after, sent: Vec::new(), unpaid: None }
        });
        steps.collect()
    }

    /// The successors of a state, in their order.
    pub fn named_steps(&self, state: &[Word]) -> Vec<(StepName, Transition)> {
        let mut successors = Successors::default();
        self.steps.successors(state, &mut successors);

        let mut named = Vec::with_capacity(successors.len());
        for (index, (successor, step)) in successors.iter().zip(self.steps.enabled_steps(state)).enumerate() {
            let mut name = StepName { kind: successors.kind(index), node: None, input: None, detail: 0, within: None };
            let mut trigger = Trigger { kind: successor.kind, node: None, input: None };
            let mut sent = Vec::new();

            match step {
                Step::OfNode(node, step) => {
                    trigger = self.trigger(state, node, step.kind, self.steps.event(node, &step, state[node]));
                    sent.extend(step.sends().flat_map(|(to, bundle)| self.unbundled(to, bundle)));
                    name.node = Some(node);
                    name.input = trigger.input;
                    name.detail = self.detail(state, node, &step);
                    name.within = step.within.map(|within| (within.kind, within.place));
                }
                Step::Global(GlobalStep::Partition(split)) => name.detail = split,
                Step::Global(GlobalStep::Gain(node)) => name.node = Some(node),
                Step::Global(GlobalStep::Lose(node)) => name = StepName { node: Some(node), detail: 1, ..name },
                Step::Global(GlobalStep::Heal | GlobalStep::Tick) => {}
            }
            named.push((name, Transition { trigger, after: successor.after(state), sent, unpaid: None }));
        }
        named
    }

    /// The [`StepName::detail`] of a node's step.
    fn detail(&self, state: &[Word], node: usize, step: &Move<'_>) -> u32 {
        match step.kind {
            StepKind::Drop => self.words.message_at(node, state[node], step.number as usize),
            kind if kind.is_crash() => step.number,
            _ => 0,
        }
    }

    /// What starts a step of `node`. Without an event, the node does not notice it.
    fn trigger(&self, state: &[Word], node: usize, kind: StepKind, event: Option<NodeEvent>) -> Trigger {
        let before = self.words.state(node, state[node]);
        Trigger {
            // A log shows a failed save as the choice that ends it.
            kind: if kind == StepKind::FailSave { StepKind::Choose } else { kind.basic() },
            node: event.map(|_| node),
            input: event.and_then(|event| self.graphs.input(&self.graphs.call(node, before, event))),
        }
    }

    fn unbundled(&self, to: usize, bundle: u32) -> impl Iterator<Item = u32> {
        self.graphs.bundle(to, bundle).iter().map(move |message| self.graphs.message(to, *message).message)
    }
}
