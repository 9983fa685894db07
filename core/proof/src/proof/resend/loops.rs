//! Can a real run that misses a goal stay in some part of a complete graph forever?
//!
//! The vertices and edges that a run uses infinitely often are strongly connected. A run that stops uses one vertex.
//! So the test takes each component, removes what such a run cannot use, and divides the rest again. The property holds
//! if nothing is left. Take a client that has stopped resending `Put`, which has a run of copies ahead of its `Commit`:
//!
//! ```text
//! the component       one vertex, with the edge "Put arrives, and more are left"
//! rule 2              no edge sends Put, so that edge goes
//! rule 3              Put is certain, and no edge delivers it, so the vertex goes
//! ```
//!
//! # Rules
//!
//! Each rule is about the edges within a component. What it removes there, it would also remove in each part of it.
//!
//! 1. **Timers, choices and restarts.** The bare state decides whether one is enabled, so fairness applies as in the
//!    full search. If no edge takes it, weak fairness rules out a component in which it is always enabled, and strong
//!    fairness each vertex in which it is. A timer that is set again satisfies weak fairness. The same
//!    rule applies to a message that the bare state holds, but at most weakly: it may also arrive as an orphan.
//! 2. **What is taken is sent.** A real network has finitely many copies. So an edge that uses one up needs an edge
//!    that sends one.
//! 3. **What is in flight arrives.** Suppose that no edge delivers or loses a message, and that no vertex blocks its
//!    lane. A copy would then reach the head of the lane, and stay there, which is unfair. So the run has no copy: it
//!    uses no edge that sends one, and no vertex in which one is certain. Strong fairness accepts no drop instead.
//!
//!    A fair run need not deliver a message that is ignored again and again. But then it can be delivered at those
//!    moments. That run is fair too, and has the same bare states.
//!
//! # Deadlocks and traps
//!
//! These do not depend on fairness. From such a state, take random steps forever, but no faults. From a deadlock, also
//! leave out the optional timers; all its steps are then idle. Leave out each timeout that may be early, too. That run
//! misses the goal, and with probability 1 it keeps the rules 2 and 3, and one in the place of the first:
//!
//! 4. **Each way is tried.** In a vertex that it keeps visiting, the run takes each step that needs no message, and a
//!    delivery from each lane that has a certain message and is not blocked. So these edges stay in the component.

use std::rc::Rc;

use quorate_search::engine::StopReason;
use quorate_system::components::Components;
use quorate_system::system::{Fairness, Level, PropertyKind, StepKind};

use super::graph::{Graph, VertexIx};
use super::guards::Guard;
use super::tables::{BareFacts, Edge, Label, MessageIx, Tables};
use crate::proof::bits::Bits;

/// Returns the parts of the graph in which a run may violate a deadlock or liveness property, each ascending. If there
/// is none, the property holds.
///
/// # Errors
/// At a limit.
pub(super) fn violating_parts(
    tables: &mut Tables<'_, '_>,
    graph: &Graph,
    property_ix: usize,
) -> Result<Vec<Vec<VertexIx>>, StopReason> {
    let card = &tables.system.properties()[property_ix];
    let has_own_fairness = card.kind.assumes_fairness() && tables.has(Guard::FairClasses);
    let fairness = if has_own_fairness { tables.ledger.fairness().over(card.fairness) } else { Fairness::default() };

    let is_member = vec![false; graph.vertex_count()];
    LoopSearch { tables, graph, property_ix, kind: card.kind, fairness, is_member }.run()
}

/// Vertices among which a run may stay, and the labels that it cannot use there.
struct Part {
    vertices: Vec<VertexIx>,
    excluded: Rc<Bits>,
}

/// What the edges within a component do.
#[derive(Default)]
struct Traffic {
    labels: Bits,
    sent: Bits,
    /// The messages that arrive, or are lost in a way that fairness accepts.
    served: Bits,
    /// The lanes that some vertex blocks.
    blocked: Bits,
    /// The instances that an edge takes.
    taken: Bits,
    /// The timers that may be set again.
    renewed: Bits,
}

struct LoopSearch<'s, 'l, 'a> {
    tables: &'s mut Tables<'l, 'a>,
    graph: &'s Graph,
    property_ix: usize,
    kind: PropertyKind,
    fairness: Fairness,
    /// By vertex: whether it is in the component that is being narrowed.
    is_member: Vec<bool>,
}

impl LoopSearch<'_, '_, '_> {
    fn run(&mut self) -> Result<Vec<Vec<VertexIx>>, StopReason> {
        let mut components = Components::new(self.graph.vertex_count());
        let mut parts = vec![Part { vertices: self.region(), excluded: Rc::default() }];
        let mut violating = Vec::new();

        while let Some(Part { vertices, excluded }) = parts.pop() {
            let missing_the_goal = components.among(
                &vertices,
                |from| self.usable_edges(from, &excluded).map(|edge| edge.to),
                |members| members.iter().any(|vertex| self.misses_goal(*vertex)),
            );

            for mut members in missing_the_goal {
                let edge_count: usize = members.iter().map(|vertex| self.graph.edges(*vertex).len()).sum();
                self.tables.spend(1 + edge_count / 2, 0)?;

                self.mark(&members, true);
                let rest = self.narrowed(&members, &excluded);
                self.mark(&members, false);

                if rest.vertices.len() == members.len() && rest.excluded == excluded {
                    members.sort_unstable();
                    violating.push(members);
                } else if !rest.vertices.is_empty() {
                    parts.push(rest);
                }
            }
        }
        Ok(violating)
    }

    fn mark(&mut self, members: &[VertexIx], is_member: bool) {
        for &vertex in members {
            self.is_member[vertex as usize] = is_member;
        }
    }

    fn facts(&self, vertex: VertexIx) -> &BareFacts {
        self.tables.facts(self.graph.bare(vertex))
    }

    fn misses_goal(&self, vertex: VertexIx) -> bool {
        self.facts(vertex).missed.contains(self.property_ix)
    }

    /// The vertices in which a violation may end: those that follow a request for the goal, without the goal on the way.
    fn region(&self) -> Vec<VertexIx> {
        let all = 0..self.graph.vertex_count() as VertexIx;
        let mut waiting: Vec<VertexIx> = match self.kind {
            // Such a run may reach the goal, and lose it again.
            PropertyKind::EventuallyAlways => return all.collect(),
            PropertyKind::NoDeadlock => return all.filter(|vertex| self.misses_goal(*vertex)).collect(),
            PropertyKind::Eventually => vec![0],
            _ => all.filter(|vertex| self.facts(*vertex).asked.contains(self.property_ix)).collect(),
        };

        let mut region = Vec::new();
        let mut is_seen = vec![false; self.graph.vertex_count()];
        while let Some(vertex) = waiting.pop() {
            if !std::mem::replace(&mut is_seen[vertex as usize], true) && self.misses_goal(vertex) {
                region.push(vertex);
                waiting.extend(self.usable_edges(vertex, &Bits::default()).map(|edge| edge.to));
            }
        }
        region
    }

    /// Whether the run that shows a violation may have such a step.
    fn may_take(&self, label: &Label) -> bool {
        let is_fault = label.kind.is_fault() && self.tables.has(Guard::NeedlessFaults);
        match self.kind {
            PropertyKind::NoDeadlock => !is_fault && !label.is_uncertain && !label.is_voluntary,
            PropertyKind::AlwaysPossible => !is_fault && !label.is_uncertain,
            _ => true,
        }
    }

    fn is_usable(&self, from: VertexIx, edge: Edge, excluded: &Bits) -> bool {
        !excluded.contains(edge.label)
            && self.may_take(self.tables.label(edge.label))
            && (self.kind != PropertyKind::NoDeadlock || self.is_idle(from, edge.to))
    }

    fn is_idle(&self, from: VertexIx, to: VertexIx) -> bool {
        let [before, after] = [from, to].map(|vertex| self.graph.bare(vertex));
        before == after
            || self.tables.system.internals().idling.is_idle(self.tables.state(before), self.tables.state(after))
    }

    fn usable_edges(&self, from: VertexIx, excluded: &Bits) -> impl Iterator<Item = &Edge> {
        self.graph.edges(from).iter().filter(move |edge| self.is_usable(from, **edge, excluded))
    }

    fn stays(&self, from: VertexIx, edge: Edge, excluded: &Bits) -> bool {
        self.is_member[edge.to as usize] && self.is_usable(from, edge, excluded)
    }

    /// Applies each rule once to the marked component.
    fn narrowed(&self, members: &[VertexIx], excluded: &Bits) -> Part {
        let traffic = self.traffic(members, excluded);

        let mut vertices = members.to_vec();
        if !self.kind.assumes_fairness() {
            vertices.retain(|vertex| self.can_try_each_way(*vertex, excluded));
        } else if self.is_weakly_unfair(members, &traffic) {
            vertices.clear();
        } else {
            vertices.retain(|vertex| self.demanded(*vertex, Level::Strong).is_subset(&traffic.taken));
        }
        vertices.retain(|vertex| !self.graph.certain(*vertex).any(|message| self.is_neglected(message, &traffic)));

        let mut excluded = excluded.clone();
        excluded.extend(traffic.labels.iter().filter(|label| {
            let label = self.tables.label(*label);
            self.lacks_copies(label, &traffic) || label.sends.iter().any(|sent| self.is_neglected(*sent, &traffic))
        }));
        Part { vertices, excluded: Rc::new(excluded) }
    }

    fn traffic(&self, members: &[VertexIx], excluded: &Bits) -> Traffic {
        let tables = &*self.tables;
        let mut traffic = Traffic::default();
        for &vertex in members {
            let inner = self.graph.edges(vertex).iter().filter(|edge| self.stays(vertex, **edge, excluded));
            traffic.labels.extend(inner.map(|edge| edge.label));
            if tables.has(Guard::BlockedLanes) {
                traffic.blocked.extend(self.graph.blocked_lanes(vertex).iter().copied());
            }
            if tables.has(Guard::PostponedTimers) {
                traffic.renewed.extend(self.facts(vertex).postponed.iter().copied());
            }
        }

        let accepts_drops = self.fairness.deliveries < Level::Strong && tables.has(Guard::LostCopies);
        for ix in traffic.labels.iter() {
            let label = tables.label(ix);
            traffic.taken.insert(label.instance);
            traffic.sent.extend(label.sends.iter().copied());
            traffic.served.extend(label.message.filter(|_| label.kind != StepKind::Drop || accepts_drops));
            if label.has_wipe {
                traffic.served.unite(&tables.wiped(ix));
            }
            if tables.has(Guard::RenewedTimers) {
                traffic.renewed.extend(label.renewed.iter().copied());
            }
        }
        traffic
    }

    /// The instances without a message that are enabled in a vertex, and have this level of fairness.
    fn demanded(&self, vertex: VertexIx, level: Level) -> Bits {
        let labels = self.graph.edges(vertex).iter().map(|edge| self.tables.label(edge.label));
        labels
            .filter(|label| label.message.is_none() && self.level_of(label) == level)
            .map(|label| label.instance)
            .collect()
    }

    /// The fairness that applies to a step which needs no offered message.
    fn level_of(&self, label: &Label) -> Level {
        let declared = self.fairness.of_kind(label.kind);
        if label.is_voluntary || label.is_uncertain {
            Level::Nothing
        } else if label.kind == StepKind::Deliver && self.tables.has(Guard::RenamedCalls) {
            declared.min(Level::Weak)
        } else {
            declared
        }
    }

    /// Rule 1, for weak fairness.
    fn is_weakly_unfair(&self, members: &[VertexIx], traffic: &Traffic) -> bool {
        let mut neglected = self.demanded(members[0], Level::Weak).without(&traffic.taken).without(&traffic.renewed);
        for &vertex in members[1..].iter().filter(|_| self.tables.has(Guard::AlwaysEnabled)) {
            neglected = neglected.intersection(&self.demanded(vertex, Level::Weak));
        }
        !neglected.is_empty()
    }

    /// Rule 2.
    fn lacks_copies(&self, label: &Label, traffic: &Traffic) -> bool {
        let used_up = if self.tables.has(Guard::FreeDuplicates) { label.taken } else { label.message };
        used_up.is_some_and(|message| !(traffic.sent.contains(message) && self.tables.has(Guard::ResentCopies)))
    }

    /// Rule 3: whether a run with a copy of this message would be unfair.
    fn is_neglected(&self, message: MessageIx, traffic: &Traffic) -> bool {
        self.fairness.deliveries >= Level::Weak
            && !traffic.served.contains(message)
            && !traffic.blocked.contains(self.tables.lane(message))
    }

    /// Rule 4.
    fn can_try_each_way(&self, vertex: VertexIx, excluded: &Bits) -> bool {
        let mut satisfied: Bits = self.graph.blocked_lanes(vertex).iter().copied().collect();
        for &edge in self.graph.edges(vertex) {
            let label = self.tables.label(edge.label);
            match (label.message, self.stays(vertex, edge, excluded)) {
                (Some(message), true) => satisfied.insert(self.tables.lane(message)),
                (None, false) if self.may_take(label) => return false,
                _ => {}
            }
        }
        self.graph.certain(vertex).all(|message| satisfied.contains(self.tables.lane(message)))
    }
}
