//! Which vertices and edges does a system have, if the copies of its repeated messages are not counted?
//!
//! A vertex is a bare state with [`Queues`]. In the cheapest [`Precision`], repeated messages are *loose*: they are in no
//! queue, and make no further vertices. A client that repeats `Put` then has one vertex, with or without copies in
//! flight. Its [`LooseMessages`] cover all paths to it, and each possible one may arrive at any time. If they change, the
//! vertex is expanded again. That ends, because they only become wider.
//!
//! # Which messages are repeated
//!
//! At first none is. A message becomes repeated if a step that can follow itself sends it, or if it has more than
//! [`COPIES_MAX`] copies. The graph then begins again. So a message that is sent once arrives once, and in its order.

use std::collections::VecDeque;

use quorate_search::engine::StopReason;
use quorate_system::store::Numbered;
use quorate_system::system::{PropertySet, ShowsIn, StepKind};
use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use super::loose::LooseMessages;
use super::queues::Queues;
use super::tables::{BareIx, Edge, LabelIx, MessageIx, Tables};
use crate::proof::bits::Bits;

pub(super) type VertexIx = u32;
type QueuesIx = u32;

/// So many copies of a message are counted.
const COPIES_MAX: usize = 3;
/// A graph that must begin again first grows by this fraction, to find other repeated messages at the same depth.
const LEARNING_DIVISOR: usize = 2;
/// The work of computing the queues after a step, in steps of the full search.
const QUEUES_WORK: usize = 4;

/// What a graph keeps of the repeated messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Precision {
    /// Only bounds for each vertex.
    Loose,
    /// Their places in the queues, with up to so many runs for each.
    Runs(usize),
}

#[derive(Default)]
struct Vertex {
    loose: LooseMessages,
    /// The offered messages for which it has edges. `None` until it is expanded.
    expanded: Option<Bits>,
    edges: Vec<Edge>,
    /// The lanes with an offered message that cannot be delivered.
    blocked: SmallVec<u32, 4>,
    is_queued: bool,
}

/// The graph of one precision. Vertex 0 is the initial one.
pub(super) struct Graph {
    precision: Precision,
    repeated: Bits,
    /// The messages that were found to be repeated too. If there are any, the graph lacks the edges that send them.
    learned: Bits,
    /// The number of vertices before the first of these.
    unlearned_count: usize,
    keys: Numbered<(BareIx, QueuesIx)>,
    /// Indexed like `keys`.
    vertices: Vec<Vertex>,
    queues: Numbered<Queues>,
    queues_after: FxHashMap<(QueuesIx, LabelIx), SmallVec<QueuesIx, 2>>,
    waiting: VecDeque<VertexIx>,
    /// The properties that have a finding in a vertex or an edge.
    found: PropertySet,
    edge_count: usize,
    queue_bytes: usize,
}

// What a graph has.
impl Graph {
    pub(super) fn vertex_count(&self) -> usize {
        self.vertices.len()
    }

    pub(super) fn bare(&self, vertex: VertexIx) -> BareIx {
        self.keys[vertex as usize].0
    }

    pub(super) fn edges(&self, vertex: VertexIx) -> &[Edge] {
        &self.vertices[vertex as usize].edges
    }

    pub(super) fn blocked_lanes(&self, vertex: VertexIx) -> &[u32] {
        &self.vertices[vertex as usize].blocked
    }

    /// The messages that are in flight in each real state that a vertex stands for.
    pub(super) fn certain(&self, vertex: VertexIx) -> impl Iterator<Item = MessageIx> {
        let queues = &self.queues[self.keys[vertex as usize].1 as usize];
        queues.messages().chain(self.vertices[vertex as usize].loose.certain.iter())
    }

    pub(super) fn found(&self) -> PropertySet {
        self.found
    }

    /// Whether the graph has a path for every real run.
    pub(super) fn is_complete(&self) -> bool {
        self.waiting.is_empty() && self.learned.is_empty()
    }

    pub(super) fn bytes(&self) -> usize {
        /// About what an entry of a hash table takes.
        const ENTRY_BYTES: usize = 40;

        let entry_count = self.keys.len() + self.queues.len() + self.queues_after.len();
        size_of_val(&self.vertices[..])
            + self.edge_count * size_of::<Edge>()
            + entry_count * ENTRY_BYTES
            + self.queue_bytes
    }
}

// How it grows.
impl Graph {
    /// A graph with only the initial vertex.
    pub(super) fn new(tables: &mut Tables<'_, '_>, precision: Precision, repeated: Bits) -> Self {
        let mut graph = Self {
            precision,
            repeated,
            learned: Bits::default(),
            unlearned_count: 0,
            keys: Numbered::default(),
            vertices: Vec::new(),
            queues: Numbered::default(),
            queues_after: FxHashMap::default(),
            waiting: VecDeque::new(),
            found: PropertySet::EMPTY,
            edge_count: 0,
            queue_bytes: 0,
        };

        let (bare, sent) = tables.start();
        let queues = graph.with_sent(tables, Queues::default(), &sent);
        let start = graph.number_vertex(tables, bare, queues);
        let mut loose = LooseMessages::default();
        if precision == Precision::Loose {
            loose.send(tables, &sent);
        }
        graph.arrive(tables, start, loose);
        graph
    }

    /// Expands one vertex, or begins again with more repeated messages.
    ///
    /// # Errors
    /// At a limit or an obstacle.
    pub(super) fn grow(&mut self, tables: &mut Tables<'_, '_>) -> Result<(), StopReason> {
        if self.learned.is_empty() {
            self.unlearned_count = self.vertices.len();
        }
        let has_learned_enough = self.vertices.len() > self.unlearned_count + self.unlearned_count / LEARNING_DIVISOR;
        let Some(from) = self.waiting.pop_front().filter(|_| !has_learned_enough) else {
            self.repeated.unite(&self.learned);
            *self = Self { found: self.found, ..Self::new(tables, self.precision, self.repeated.clone()) };
            return Ok(());
        };

        let known_count = self.queues_after.len();

        // The edges that stay come first, or each answer would reach the later vertices in a wave of its own.
        loop {
            self.add_edges(tables, from)?;
            let before = self.vertices[from as usize].loose.clone();
            self.pass_on_loose(tables, from, |to| to == from);
            if self.vertices[from as usize].loose == before {
                break;
            }
        }
        self.vertices[from as usize].is_queued = false;
        self.pass_on_loose(tables, from, |to| to != from);

        let statistics = tables.ledger.statistics();
        statistics.distinct = self.vertices.len() as u64;
        statistics.generated = self.edge_count as u64;
        let work = 1 + self.edges(from).len() + (self.queues_after.len() - known_count) * QUEUES_WORK;
        tables.spend(work, self.waiting.len())
    }

    /// Adds the edges that a vertex still lacks: those without a message, and those of each newly offered one.
    fn add_edges(&mut self, tables: &mut Tables<'_, '_>, from: VertexIx) -> Result<(), StopReason> {
        let (bare, queues) = self.keys[from as usize];
        let vertex = &mut self.vertices[from as usize];
        let mut offered = self.queues[queues as usize].offered(tables);
        offered.unite(&vertex.loose.possible.intersection(&self.repeated));

        let expanded = vertex.expanded.replace(offered.clone());
        let mut steps = if expanded.is_none() { tables.row(bare, None)? } else { SmallVec::new() };
        for message in offered.without(&expanded.unwrap_or_default()).iter() {
            let row = tables.row(bare, Some(message))?;
            if !row.iter().any(|step| tables.label(step.label).kind == StepKind::Deliver) {
                vertex.blocked.push(tables.lane(message));
            }
            steps.extend(row);
        }
        vertex.edges.reserve_exact(steps.len());

        let of_steps = tables.open_where(|kind| kind.shows_in() == ShowsIn::Step).without(self.found);
        for step in steps {
            if !of_steps.is_empty() {
                let found = tables.system.step_findings(tables.state(bare), tables.state(step.to), of_steps);
                self.found = self.found.union(found);
            }
            self.follow(tables, from, step);
        }
        Ok(())
    }

    /// Adds the edges for one step of a vertex's bare state, unless it shows that a counted message is repeated.
    fn follow(&mut self, tables: &Tables<'_, '_>, from: VertexIx, step: Edge) {
        let (bare, queues) = self.keys[from as usize];
        let label = tables.label(step.label);

        let can_follow_itself = step.to == bare && label.taken.is_none_or(|taken| self.repeated.contains(taken));
        let counted = label.sends.iter().copied().filter(|sent| !self.repeated.contains(*sent));
        let piling: SmallVec<MessageIx, 4> = counted
            .filter(|sent| can_follow_itself || self.queues[queues as usize].entry_count(*sent) >= COPIES_MAX)
            .collect();
        if !piling.is_empty() {
            self.learned.extend(piling);
            return;
        }

        for after in self.queues_after(tables, queues, step.label) {
            let to = if (step.to, after) == (bare, queues) { from } else { self.number_vertex(tables, step.to, after) };
            self.vertices[from as usize].edges.push(Edge { label: step.label, to });
            self.edge_count += 1;
        }
    }

    /// All that a step may leave in the queues.
    fn queues_after(&mut self, tables: &Tables<'_, '_>, queues: QueuesIx, label: LabelIx) -> SmallVec<QueuesIx, 2> {
        if let Some(known) = self.queues_after.get(&(queues, label)) {
            return SmallVec::from(&known[..]);
        }

        let before = &self.queues[queues as usize];
        let rests = match tables.label(label).taken {
            Some(message) => before.after_taking(message, tables),
            None => [before.clone()].into_iter().collect(),
        };

        let mut results = SmallVec::new();
        for mut rest in rests {
            rest.wipe(&tables.wiped(label));
            results.push(self.with_sent(tables, rest, &tables.label(label).sends));
        }
        self.queues_after.insert((queues, label), results.clone());
        results
    }

    /// Adds the sent messages that are not loose, and numbers the result.
    fn with_sent(&mut self, tables: &Tables<'_, '_>, mut queues: Queues, sent: &[MessageIx]) -> QueuesIx {
        for &message in sent {
            match self.precision {
                _ if !self.repeated.contains(message) => queues.add_one(tables.lane(message), message),
                Precision::Runs(runs_max) => queues.add_repeated(tables.lane(message), message, runs_max),
                Precision::Loose => {}
            }
        }

        let (ix, is_new) = self.queues.insert_full(queues);
        self.queue_bytes += if is_new { self.queues[ix].bytes() } else { 0 };
        ix as QueuesIx
    }

    fn number_vertex(&mut self, tables: &Tables<'_, '_>, bare: BareIx, queues: QueuesIx) -> VertexIx {
        let (ix, is_new) = self.keys.insert_full((bare, queues));
        if is_new {
            self.vertices.push(Vertex::default());
            self.found = self.found.union(tables.facts(bare).found);
        }
        ix as VertexIx
    }

    /// Carries the loose messages of a vertex along the edges whose target is wanted.
    fn pass_on_loose(&mut self, tables: &Tables<'_, '_>, from: VertexIx, is_wanted: impl Fn(VertexIx) -> bool) {
        for place in 0..self.edges(from).len() {
            let edge = self.edges(from)[place];
            if !is_wanted(edge.to) {
                continue;
            }

            let loose = match self.precision {
                Precision::Loose => self.vertices[from as usize].loose.after(tables, edge.label),
                Precision::Runs(_) => LooseMessages::default(),
            };
            self.arrive(tables, edge.to, loose);
        }
    }

    /// Lets a vertex cover one more path, and queues it if that is the first or changes its loose messages.
    fn arrive(&mut self, tables: &Tables<'_, '_>, to: VertexIx, loose: LooseMessages) {
        let vertex = &mut self.vertices[to as usize];
        let is_first = vertex.expanded.is_none() && !vertex.is_queued;
        if is_first {
            vertex.loose = loose;
        } else if !vertex.loose.cover(tables, &loose) {
            return;
        }

        if !std::mem::replace(&mut vertex.is_queued, true) {
            self.waiting.push_back(to);
        }
    }
}
