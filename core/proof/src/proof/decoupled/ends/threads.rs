//! In which of its states can one client stay forever, in a fair run?
//!
//! A decoupled state has a *centre* (the servers), and for each *leaf* (a client) a set of *members*. A member is a
//! *part*, the leaf's state with its messages, with a cost in faults. A run has a *thread* for each leaf: the parts
//! that it passes through. This file builds the graph of all threads through some sets. A *site* is one of these sets
//! at its centre, and a *vertex* is one part at one site.
//!
//! From some point on, a thread stays in one strongly connected component of this graph. It must then take each step
//! that all vertices of the component [owe](super::duty). For two sets at a lock server that is taken by A:
//!
//! ```text
//! component                    all its vertices owe          a thread can stay
//! B: idle, asking, refused     nothing in common             yes
//! A: granted                   the delivery of the grant     no: that step leaves the component
//! ```
//!
//! A component may be one vertex without a step. A thread can stay there if it owes nothing, like a client that is
//! done. The graph has no step that spends a fault, because a budget cannot be spent forever.

use std::ops::Range;

use quorate_system::components::Components;
use quorate_system::system::{Centre, Exchange, FairInstance, Part};

use super::duty::{Component, Duty, InnerStep, may_renew};
use crate::proof::decoupled::sets::SetIx;
use crate::proof::decoupled::space::StarSpace;
use crate::proof::decoupled::tables::{RoundStop, StarPlace, StarTables};

/// Names a vertex: the index of a site, and a part in its set.
pub(super) type SitePart = (usize, Part);

/// An edge of the graph: what one step of the system does to one leaf.
#[derive(Clone, Copy)]
struct ThreadStep<'g> {
    /// The vertex after the step.
    to: u32,
    /// The name of the step for fairness. `None` if another leaf or the centre takes it.
    instance: Option<FairInstance>,
    /// `None` for a local move, which changes nothing but the leaf.
    label: Option<BranchLabel<'g>>,
}

/// Says which edge of the graph of decoupled states a step of a thread belongs to.
#[derive(Clone, Copy)]
pub(super) struct BranchLabel<'g> {
    /// The caller's number for the edge and the leaf.
    pub(super) number: u32,
    /// The exchanges on the edge, which rename the instances.
    pub(super) exchanges: &'g [Exchange],
}

/// The graph of the members of some sets, each at its centre.
pub(super) struct ThreadGraph<'g> {
    /// Indexed by site.
    sites: Vec<(Centre, SetIx)>,
    /// Indexed by site: its vertices, whose parts ascend.
    vertices: Vec<Range<usize>>,
    /// Indexed by vertex: its centre and its part.
    places: Vec<(Centre, Part)>,
    /// Indexed by vertex: the steps out of it.
    steps: Vec<Vec<ThreadStep<'g>>>,
}

impl<'g> ThreadGraph<'g> {
    /// Builds the graph with the local moves that spend no fault. The caller [adds](Self::add_step) the steps of
    /// branches, which connect the sites.
    pub(super) fn new(space: &mut StarSpace<'_, '_>, sites: Vec<(Centre, SetIx)>) -> Result<Self, RoundStop> {
        let mut graph = Self { sites, vertices: Vec::new(), places: Vec::new(), steps: Vec::new() };
        for site in 0..graph.sites.len() {
            graph.add_site(space, site)?;
        }

        Ok(graph)
    }

    /// Adds a vertex for each part of a site, and the local moves between them that spend no fault.
    fn add_site(&mut self, space: &mut StarSpace<'_, '_>, site: usize) -> Result<(), RoundStop> {
        let (centre, set) = self.sites[site];

        // A part has the same steps at each of its costs. A set is sorted by part, so this leaves one of each.
        let mut members = space.sets.members(set).to_vec();
        members.dedup_by_key(|member| member.part);

        self.vertices.push(self.places.len()..self.places.len() + members.len());
        for member in &members {
            self.places.push((centre, member.part));
            self.steps.push(Vec::new());
        }

        for leaf_step in space.local_leaf_steps(centre, &members)? {
            if leaf_step.is_free() {
                self.add_step((site, leaf_step.before.part), (site, leaf_step.after.part), leaf_step.instance, None);
            }
        }

        space.tables.spend(6 * members.len() as u64)
    }

    /// `None` if the set of the site lacks the part.
    fn vertex(&self, (site, part): SitePart) -> Option<u32> {
        let vertices = self.vertices[site].clone();
        let offset = self.places[vertices.clone()].binary_search_by_key(&part, |(_, other)| *other).ok()?;

        Some((vertices.start + offset) as u32)
    }

    /// Adds a step between two vertices. It is ignored if a set lacks its part: the caller has then ruled out that a
    /// thread stays there.
    pub(super) fn add_step(
        &mut self,
        from: SitePart,
        to: SitePart,
        instance: Option<FairInstance>,
        label: Option<BranchLabel<'g>>,
    ) {
        if let Some(from) = self.vertex(from)
            && let Some(to) = self.vertex(to)
        {
            self.steps[from as usize].push(ThreadStep { to, instance, label });
        }
    }

    /// Returns for each site the set of its members in which a fair thread may stay forever: those in a component that
    /// [may be fair](Duty::may_stay_in). It also calls `on_lasting_label` with the number of each labelled step inside
    /// such a component. A fair thread takes no other labelled step again and again.
    pub(super) fn lasting_sets(
        &self,
        space: &mut StarSpace<'_, '_>,
        duty: Duty,
        on_lasting_label: &mut dyn FnMut(u32),
    ) -> Result<Vec<SetIx>, RoundStop> {
        // Both are indexed by vertex.
        let mut component_of = vec![usize::MAX; self.places.len()];
        let mut is_lasting = vec![false; self.places.len()];

        for (number, component) in self.components().into_iter().enumerate() {
            for &vertex in &component {
                component_of[vertex as usize] = number;
            }

            let threads = ThreadComponent { graph: self, component_of: &component_of };
            if !duty.may_stay_in(&mut space.tables, &threads, component[0])? {
                continue;
            }

            for &vertex in &component {
                is_lasting[vertex as usize] = true;
            }
            for label in component.iter().flat_map(|vertex| threads.inner_steps(*vertex)).filter_map(|step| step.label)
            {
                on_lasting_label(label.number);
            }
        }

        let mut lasting_sets = Vec::with_capacity(self.sites.len());
        for (site, &(_, set)) in self.sites.iter().enumerate() {
            let mut members = space.sets.members(set).to_vec();
            members.retain(|member| self.vertex((site, member.part)).is_some_and(|it| is_lasting[it as usize]));
            lasting_sets.push(space.sets.intern(members));
        }

        Ok(lasting_sets)
    }

    /// The strongly connected components, each as a list of vertices. Every vertex is in one.
    fn components(&self) -> Vec<Vec<u32>> {
        let all: Vec<u32> = (0..self.places.len() as u32).collect();

        Components::new(all.len()).among(
            &all,
            |vertex| self.steps[vertex as usize].iter().map(|step| step.to),
            |_| true,
        )
    }
}

/// The components of a graph of threads that are numbered so far.
struct ThreadComponent<'c> {
    graph: &'c ThreadGraph<'c>,
    /// Indexed by vertex.
    component_of: &'c [usize],
}

impl ThreadComponent<'_> {
    fn inner_steps(&self, vertex: u32) -> impl Iterator<Item = &ThreadStep<'_>> {
        let number = self.component_of[vertex as usize];
        self.graph.steps[vertex as usize].iter().filter(move |step| self.component_of[step.to as usize] == number)
    }
}

impl Component for ThreadComponent<'_> {
    fn place(&self, vertex: u32) -> StarPlace {
        let (centre, part) = self.graph.places[vertex as usize];

        (centre, Some(part))
    }

    fn steps(&self, vertex: u32) -> impl Iterator<Item = InnerStep<'_>> {
        self.inner_steps(vertex).map(|step| InnerStep {
            to: step.to,
            instance: step.instance,
            exchanges: step.label.map_or(&[], |label| label.exchanges),
        })
    }

    fn may_renew(&self, tables: &mut StarTables<'_, '_>, vertex: u32, timer: FairInstance) -> bool {
        may_renew(tables, self.place(vertex), timer)
    }
}
