//! How far has a run come in its scenario?
//!
//! A *point* is a state of the model with the number of lines that the run has matched. Take the lines "a times out", "a
//! is a candidate" and "a sends `Ask`":
//!
//! | edge | lines matched | why |
//! |---|--:|---|
//! | b times out | 0 | any step may come between the lines |
//! | a times out | 2 | the step matches the first line, and its result the second |
//! | the `Ask` to b is taken for the third line | 3 | a `send` line names a message of the node's latest step |
//!
//! A step or a state matches its line at the first opportunity. That loses no run, because whatever can follow a later
//! match can follow this one. Only for a `send` line is there a choice, since the next line may need the same message.

use quorate_cluster::behaviour::Input;
use quorate_cluster::cluster::{AnyCluster, StepName, Transition, Trigger};
use quorate_cluster::model::NetworkKind;
use quorate_system::system::{StepKind, TransitionSystem, Word};
use rustc_hash::FxHashMap;

use crate::logs::line::{Event, Line};
use crate::logs::model::Model;

/// The work of computing and storing an edge, in steps of the full search.
const EDGE_WORK: u64 = 16;
/// The work of comparing a value with a line.
const MATCH_WORK: u64 = 100;

/// A state of the model, and the position in the scenario.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Point {
    pub(super) words: Box<[Word]>,
    /// The index of the first line that is not matched.
    pub(super) next: usize,
    /// The messages of each node's latest step that a line may still name, ascending.
    sent: Vec<u32>,
}

/// A way from one point to another.
pub(super) enum Edge {
    /// The successor of the state with this index.
    Step(usize, StepName, Transition),
    /// An event that changes nothing. It is no step of the model, but a line can name it.
    Idle(Transition),
    /// The next line names this message.
    Send(u32),
}

/// What identifies an edge at other points too.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum EdgeName {
    Step(StepName),
    Idle(Trigger),
    Send(u32),
}

impl Edge {
    pub(super) fn name(&self) -> EdgeName {
        match self {
            Self::Step(_, name, _) => EdgeName::Step(*name),
            Self::Idle(event) => EdgeName::Idle(event.trigger),
            Self::Send(message) => EdgeName::Send(*message),
        }
    }

    /// The message that it delivers, if it is a step.
    pub(super) fn received(&self) -> Option<u32> {
        let Self::Step(.., step) = self else { return None };
        if let Some(Input::Message(message)) = step.trigger.input { Some(message) } else { None }
    }

    /// The messages that it puts into the network.
    pub(super) fn sent(&self) -> &[u32] {
        if let Self::Step(.., step) = self { &step.sent } else { &[] }
    }
}

/// How the state of one node compares with one line.
#[derive(Clone, Copy)]
struct NodeMatch {
    is_as_before: bool,
    is_as_after: bool,
    distance: u32,
}

/// The points and edges of a model with a scenario.
pub(super) struct Guide<'a> {
    model: &'a Model,
    lines: &'a [Line],
    /// By line, node and the node's state.
    node_matches: FxHashMap<(usize, usize, u32), NodeMatch>,
    /// By line and input.
    input_matches: FxHashMap<(usize, Option<Input>), bool>,
    edge_count: u64,
}

impl<'a> Guide<'a> {
    pub(super) fn new(model: &'a Model, lines: &'a [Line]) -> Self {
        Self { model, lines, node_matches: FxHashMap::default(), input_matches: FxHashMap::default(), edge_count: 0 }
    }

    pub(super) fn cluster(&self) -> &'a AnyCluster {
        &self.model.cluster
    }

    /// Whether a run to this point has matched all lines.
    pub(super) fn fits(&self, point: &Point) -> bool {
        point.next == self.lines.len()
    }

    /// Whether runs should have few steps of this kind. On a duplicating network, a duplicate is an ordinary step.
    pub(super) fn is_fault(&self, kind: StepKind) -> bool {
        let is_duplicating = self.cluster().environment().network == NetworkKind::Duplicating;
        kind.is_fault() && !(is_duplicating && kind == StepKind::Duplicate)
    }

    /// The number of edges that it has computed.
    pub(super) fn edge_count(&self) -> u64 {
        self.edge_count
    }

    /// All work so far, in steps of the full search.
    pub(super) fn work(&self) -> u64 {
        let meter = self.cluster().internals().work;
        let of_edges = self.edge_count * (EDGE_WORK + meter.step_work());
        let of_matches = (self.node_matches.len() + self.input_matches.len()) as u64 * MATCH_WORK;
        of_edges + of_matches + meter.code_work() + meter.condition_work() + meter.event_work()
    }

    pub(super) fn start(&mut self) -> Point {
        let start = self.model.start();
        self.settled(Point { words: start.words, next: 0, sent: start.unmatched })
    }

    /// All edges out of a point.
    pub(super) fn edges(&mut self, point: &Point) -> Vec<Edge> {
        let steps = self.cluster().stepper().named_steps(&point.words).into_iter().enumerate();
        let mut edges = Vec::from_iter(steps.map(|(index, (name, step))| Edge::Step(index, name, step)));

        if let Some(line) = self.lines.get(point.next).filter(|line| line.event != Event::State) {
            edges.extend(self.idle_events(point, line).map(Edge::Idle));
            for &message in &point.sent {
                let (sender, _) = self.model.ends(message);
                if self.names_send(point.next, message) && self.compare(point.next, sender, &point.words).is_as_after {
                    edges.push(Edge::Send(message));
                }
            }
        }

        self.edge_count += edges.len().max(1) as u64;
        edges
    }

    /// The events of a line's node that change nothing, and that the line may need. A resend on a duplicating network is one.
    fn idle_events(&self, point: &Point, line: &Line) -> impl Iterator<Item = Transition> {
        let events = self.model.nodes(line.node).flat_map(move |node| {
            self.cluster().stepper().node_steps(&point.words, node, &|trigger| {
                Event::of(trigger.kind).is_some_and(|event| line.event.covers(event) || line.event.covers(Event::Send))
            })
        });
        events.filter(|event| event.after == point.words)
    }

    /// The point to which an edge leads.
    pub(super) fn after(&mut self, point: &Point, edge: &Edge) -> Point {
        let mut sent = point.sent.clone();
        let (words, has_matched) = match edge {
            Edge::Send(message) => {
                sent.remove(sent.partition_point(|other| other < message));
                (&point.words, true)
            }
            Edge::Step(.., step) | Edge::Idle(step) => {
                if Event::of(step.trigger.kind).is_some() && !self.fits(point) {
                    sent.retain(|message| Some(self.model.ends(*message).0) != step.trigger.node);
                    sent.extend(&step.sent);
                }
                (&step.after, self.names_step(point, step))
            }
        };

        self.settled(Point { words: words.clone(), next: point.next + usize::from(has_matched), sent })
    }

    /// Passes the `state` lines that are true at a point, and forgets the messages that no later line names.
    fn settled(&mut self, mut point: Point) -> Point {
        while let Some(line) = self.lines.get(point.next)
            && line.event == Event::State
            && self.model.nodes(line.node).any(|node| self.compare(point.next, node, &point.words).is_as_after)
        {
            point.next += 1;
        }

        point.sent.retain(|message| (point.next..self.lines.len()).any(|line_ix| self.names_send(line_ix, *message)));
        point.sent.sort_unstable();
        point.sent.shrink_to_fit();
        point
    }

    /// Whether the next line describes this step out of a point.
    fn names_step(&mut self, point: &Point, step: &Transition) -> bool {
        let Some(line) = self.lines.get(point.next) else { return false };
        let Some((node, event)) = step.trigger.node.zip(Event::of(step.trigger.kind)) else { return false };

        line.event.covers(event)
            && line.node.is_none_or(|own| own == node)
            && self.names_input(point.next, step.trigger.input)
            && self.compare(point.next, node, &point.words).is_as_before
            && self.compare(point.next, node, &step.after).is_as_after
    }

    /// Whether a line describes the sending of this message, apart from the sender's state.
    fn names_send(&mut self, line_ix: usize, message: u32) -> bool {
        let line = &self.lines[line_ix];
        line.event.covers(Event::Send)
            && line.before.is_empty()
            && line.node.is_none_or(|own| own == self.model.ends(message).0)
            && self.names_input(line_ix, Some(Input::Message(message)))
    }

    fn names_input(&mut self, line_ix: usize, input: Option<Input>) -> bool {
        *self.input_matches.entry((line_ix, input)).or_insert_with(|| self.model.has_input(&self.lines[line_ix], input))
    }

    fn compare(&mut self, line_ix: usize, node: usize, words: &[Word]) -> NodeMatch {
        let line = &self.lines[line_ix];
        let state = self.cluster().stepper().without_inbox(words, node);

        *self.node_matches.entry((line_ix, node, state)).or_insert_with(|| NodeMatch {
            is_as_before: self.model.has_state(words, node, &line.before),
            is_as_after: self.model.has_result(words, node, line),
            distance: self.model.distance(words, node, line, true),
        })
    }

    /// An estimate of how far a point is from its next line. It is 0 if that line says nothing about a state.
    pub(super) fn distance(&mut self, point: &Point) -> u32 {
        if self.lines.get(point.next).is_none_or(|line| line.state.is_empty() && line.before.is_empty()) {
            return 0;
        }
        let of_nodes = self.model.nodes(None).map(|node| self.compare(point.next, node, &point.words).distance);
        of_nodes.fold(0, u32::saturating_add)
    }
}
