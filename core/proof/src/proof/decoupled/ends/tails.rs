//! In which decoupled states can a fair run stay forever?
//!
//! A decoupled state has a *centre* (the servers), and for each *leaf* (a client) a set of *members*: its possible
//! states with their messages. The *tail* of a run is the states that it visits forever. It lies in one strongly
//! connected component of the graph of states. A [`Tail`] here is an upper bound: each real tail is inside one of those
//! that [`TailFinder::refine`] returns, but one of these need not have a real tail.
//!
//! A member is dropped if no fair [thread](super::threads), the path of one leaf, can stay in it. An edge is dropped
//! unless a thread of every leaf can take it again and again. What is left is divided into components again, until
//! nothing changes. Say that A polls a server, which toggles a flag each time, while a grant for B is in flight:
//!
//! ```text
//! before    flag off <==> flag on      A: {idle, polling, answered}     B: {granted, holding}
//! after     flag off <==> flag on      A: {idle, polling, answered}     B: {holding}
//! ```
//!
//! B cannot stay in `granted`, because fairness requires the delivery. If the caller looks for runs in which B never
//! holds the lock, it also drops `holding`. The set of B is then empty, no tail remains, and the goal is proved.

use std::cell::RefCell;

use quorate_system::components::Components;
use quorate_system::system::{Budgets, Centre, FairInstance};
use rustc_hash::FxHashMap;

use super::duty::{Component, Duty, InnerStep, TICK, may_renew};
use super::threads::{BranchLabel, ThreadGraph};
use crate::proof::decoupled::sets::{MemberSets, SetIx};
use crate::proof::decoupled::space::{Mover, StarSpace, StarState};
use crate::proof::decoupled::stored::{BranchEdge, StarStateIx, StoredGraph};
use crate::proof::decoupled::tables::{RoundStop, StarPlace, StarTables};

/// A subgraph of the stored graph, in which a run may stay forever.
#[derive(Clone, Default)]
pub(super) struct Tail {
    /// The index of a state in this list is its *position*.
    pub(super) states: Vec<TailState>,
    /// In a component, they are ascending by their first state.
    links: Vec<TailLink>,
}

/// A stored state, with those of its members that a tail may have.
#[derive(Clone, PartialEq)]
pub(super) struct TailState {
    pub(super) index: StarStateIx,
    /// The stored state, with a subset of each set. If one is empty, the state is no longer part of the tail.
    pub(super) narrowed: StarState,
}

/// An edge of the stored graph between two states of a tail.
#[derive(Clone, Copy)]
struct TailLink {
    /// The positions of the two states in the tail.
    from: usize,
    to: usize,
    /// The index among the edges of the first state.
    edge_ix: usize,
}

impl Tail {
    /// The edge of the stored graph that a link stands for.
    fn edge<'g>(&self, graph: &'g StoredGraph, link: TailLink) -> &'g BranchEdge {
        &graph.edges(self.states[link.from].index)[link.edge_ix]
    }

    /// The number of leaves. The tail must have a state.
    fn leaf_count(&self) -> usize {
        self.states[0].narrowed.sets.len()
    }
}

impl TailState {
    /// Whether each leaf still has a member. Otherwise the state stands for no real one.
    fn has_members(&self) -> bool {
        !self.narrowed.sets.contains(&MemberSets::EMPTY)
    }
}

/// Returns a state without the members that the wanted tails cannot have, or `None` if they cannot have the state.
pub(super) type StateFilter<'f> =
    dyn FnMut(&mut StarSpace<'_, '_>, &StarState) -> Result<Option<StarState>, RoundStop> + 'f;

/// By centre, set and timer: whether something there may set that timer of the centre again.
type Renewals = RefCell<FxHashMap<(Centre, SetIx, FairInstance), bool>>;

/// Finds the tails of the runs with one duty, in a graph whose search is complete.
pub(super) struct TailFinder<'t> {
    graph: &'t StoredGraph,
    duty: Duty,
    /// The results of [`resting_members`](Self::resting_members) so far.
    resting: FxHashMap<(Centre, SetIx), SetIx>,
    renewing: Renewals,
}

impl<'t> TailFinder<'t> {
    pub(super) fn new(graph: &'t StoredGraph, duty: Duty) -> Self {
        Self { graph, duty, resting: FxHashMap::default(), renewing: Renewals::default() }
    }

    /// All expanded states, with the edges that [can recur](Self::can_recur). This contains the tail of every run.
    pub(super) fn whole_graph(&self) -> Tail {
        let graph = self.graph;

        // Indexed by state. Each edge leads to an expanded state, so the others need no position.
        let mut positions = vec![0; graph.state_count()];
        for (position, index) in graph.uncovered().enumerate() {
            positions[index as usize] = position;
        }

        let mut whole = Tail::default();
        for (from, index) in graph.uncovered().enumerate() {
            whole.states.push(TailState { index, narrowed: graph.state(index).clone() });

            for (edge_ix, edge) in graph.edges(index).iter().enumerate() {
                if self.can_recur(edge) {
                    whole.links.push(TailLink { from, to: positions[graph.target(edge) as usize], edge_ix });
                }
            }
        }

        whole
    }

    /// Whether a run can take an edge forever. It cannot if the centre spends a fault there, since budgets are finite.
    /// A tick counts only among the runs in which time keeps passing.
    fn can_recur(&self, edge: &BranchEdge) -> bool {
        edge.branch.cost() == Budgets::ZERO && (self.duty.has_ticks || edge.branch.mover != Mover::Time)
    }

    /// Returns the strongly connected pieces of these tails in which a fair run may stay, if it visits only what the
    /// `filter` keeps.
    ///
    /// Dropping a member or an edge can split a component, and a smaller component owes more. So a component that has
    /// changed is refined again. That ends, because each change makes it smaller.
    pub(super) fn refine(
        &mut self,
        space: &mut StarSpace<'_, '_>,
        mut pending: Vec<Tail>,
        filter: &mut StateFilter<'_>,
    ) -> Result<Vec<Tail>, RoundStop> {
        let mut stable = Vec::new();

        while let Some(whole) = pending.pop() {
            for mut tail in components(whole) {
                let states_before = tail.states.clone();
                let link_count_before = tail.links.len();
                space.tables.spend((6 * states_before.len() * tail.leaf_count() + link_count_before) as u64)?;

                self.drop_unfair(space, &mut tail)?;
                drop_unwanted(space, &mut tail, filter)?;

                // A state that is dropped has only empty sets by now.
                if tail.states.iter().all(|state| state.narrowed.sets[0] == MemberSets::EMPTY) {
                    continue;
                }

                if tail.states == states_before && tail.links.len() == link_count_before {
                    stable.push(tail);
                } else {
                    pending.push(tail);
                }
            }
        }

        Ok(stable)
    }

    /// Drops the members and edges of a component in which no fair run stays, or the whole component.
    fn drop_unfair(&mut self, space: &mut StarSpace<'_, '_>, tail: &mut Tail) -> Result<(), RoundStop> {
        if !self.may_be_fair_to_centre(space, tail)? {
            *tail = Tail::default();
            return Ok(());
        }
        if !tail.links.is_empty() {
            return self.drop_unfair_to_leaves(space, tail);
        }

        // Most components are one state without an edge. Its leaves are independent, and their results can be cached.
        debug_assert_eq!(tail.states.len(), 1);
        let state = &mut tail.states[0].narrowed;
        for set in &mut state.sets {
            *set = self.resting_members(space, state.centre, *set)?;
        }

        Ok(())
    }

    /// The members of a set in which a fair thread may stay, if only local moves happen at this centre from now on.
    fn resting_members(
        &mut self,
        space: &mut StarSpace<'_, '_>,
        centre: Centre,
        set: SetIx,
    ) -> Result<SetIx, RoundStop> {
        if let Some(known) = self.resting.get(&(centre, set)) {
            return Ok(*known);
        }

        let threads = ThreadGraph::new(space, vec![(centre, set)])?;
        let resting = threads.lasting_sets(space, self.duty, &mut |_| {})?[0];

        self.resting.insert((centre, set), resting);
        Ok(resting)
    }

    /// Keeps only the members of a component in which a fair thread may stay, and the edges that fair threads of all
    /// leaves may take again and again. Each step of a run is a step of every thread, even of one that it leaves as it
    /// is.
    fn drop_unfair_to_leaves(&self, space: &mut StarSpace<'_, '_>, tail: &mut Tail) -> Result<(), RoundStop> {
        let leaf_count = tail.leaf_count();
        let threads = self.thread_graph(space, tail)?;

        // Indexed by link, and then by leaf.
        let mut is_taken = vec![false; tail.links.len() * leaf_count];
        let lasting = threads.lasting_sets(space, self.duty, &mut |label| is_taken[label as usize] = true)?;

        for (state, sets) in tail.states.iter_mut().zip(lasting.chunks(leaf_count)) {
            state.narrowed.sets.copy_from_slice(sets);
        }

        let links = tail.links.iter().zip(is_taken.chunks(leaf_count));
        tail.links = links.filter(|(_, by_leaf)| !by_leaf.contains(&false)).map(|(link, _)| *link).collect();
        Ok(())
    }

    /// The places of a tail in which a fair thread may stay, if it visits only those that are kept.
    pub(super) fn lasting_places(
        &self,
        space: &mut StarSpace<'_, '_>,
        tail: &Tail,
        is_kept: &mut dyn FnMut(&mut StarTables<'_, '_>, StarPlace) -> Result<bool, RoundStop>,
    ) -> Result<Vec<StarPlace>, RoundStop> {
        let mut tail = tail.clone();
        for StarState { centre, sets, .. } in tail.states.iter_mut().map(|state| &mut state.narrowed) {
            for set in sets {
                let mut kept = Vec::new();
                for &member in space.sets.members(*set).iter() {
                    kept.extend(is_kept(&mut space.tables, (*centre, Some(member.part)))?.then_some(member));
                }
                *set = space.sets.intern(kept);
            }
        }

        let lasting = self.thread_graph(space, &tail)?.lasting_sets(space, self.duty, &mut |_| {})?;
        let mut places = Vec::new();
        for (site, set) in lasting.into_iter().enumerate() {
            let centre = tail.states[site / tail.leaf_count()].narrowed.centre;
            places.extend(space.sets.members(set).iter().map(|member| (centre, Some(member.part))));
        }
        Ok(places)
    }

    /// Builds the graph of all threads through a component. A leaf's set in a state is the site
    /// `position * leaf_count + leaf`, and its steps on a link have the label `link * leaf_count + leaf`.
    fn thread_graph(&self, space: &mut StarSpace<'_, '_>, tail: &Tail) -> Result<ThreadGraph<'t>, RoundStop> {
        let states = tail.states.iter().map(|state| &state.narrowed);
        let sites = states.flat_map(|state| state.sets.iter().map(|set| (state.centre, *set)));
        let mut threads = ThreadGraph::new(space, sites.collect())?;

        for link_ix in 0..tail.links.len() {
            for leaf in 0..tail.leaf_count() {
                self.add_link_steps(space, &mut threads, tail, link_ix, leaf)?;
            }
        }

        Ok(threads)
    }

    /// Adds to the threads what one link does to the members of one leaf, except where the leaf spends a fault. If the
    /// edge swaps leaves, the thread continues as another leaf, with the image of its part.
    fn add_link_steps(
        &self,
        space: &mut StarSpace<'_, '_>,
        threads: &mut ThreadGraph<'t>,
        tail: &Tail,
        link_ix: usize,
        leaf: usize,
    ) -> Result<(), RoundStop> {
        let link = tail.links[link_ix];
        let edge = tail.edge(self.graph, link);
        let state = &tail.states[link.from].narrowed;
        let exchanges = &*edge.exchanges;

        let leaf_count = tail.leaf_count();
        let from_site = link.from * leaf_count + leaf;
        let to_site = link.to * leaf_count + exchanges.iter().fold(leaf, |leaf, it| it.image_of_leaf(leaf));
        let label = BranchLabel { number: (link_ix * leaf_count + leaf) as u32, exchanges };

        let leaf_steps = space.branch_leaf_steps(state.centre, &edge.branch, leaf, state.sets[leaf])?;
        for leaf_step in leaf_steps.iter().filter(|leaf_step| leaf_step.is_free()) {
            let part = space.tables.part_after_exchanges(leaf_step.after.part, exchanges);

            // A tick is a step of every leaf.
            let instance = if edge.branch.mover == Mover::Time { Some(TICK) } else { leaf_step.instance };
            threads.add_step((from_site, leaf_step.before.part), (to_site, part), instance, Some(label));
        }

        space.tables.spend(2 * leaf_steps.len() as u64)
    }

    /// Whether a run that stays in a component may be fair to the steps of the centre alone.
    fn may_be_fair_to_centre(&self, space: &mut StarSpace<'_, '_>, tail: &Tail) -> Result<bool, RoundStop> {
        let centres = Centres { tail, graph: self.graph, sets: &space.sets, renewing: &self.renewing };
        self.duty.may_stay_in(&mut space.tables, &centres, 0)
    }
}

/// The centres of a tail. A vertex is the position of a state.
struct Centres<'c> {
    tail: &'c Tail,
    graph: &'c StoredGraph,
    sets: &'c MemberSets,
    renewing: &'c Renewals,
}

impl Component for Centres<'_> {
    fn place(&self, vertex: u32) -> StarPlace {
        (self.tail.states[vertex as usize].narrowed.centre, None)
    }

    fn steps(&self, vertex: u32) -> impl Iterator<Item = InnerStep<'_>> {
        let links = &self.tail.links;
        let own = links[links.partition_point(|link| link.from < vertex as usize)..].iter();

        own.take_while(move |link| link.from == vertex as usize).map(|link| {
            let edge = self.tail.edge(self.graph, *link);
            let instance = match edge.branch.mover {
                Mover::Centre { instance, .. } => Some(instance),
                Mover::Time => Some(TICK),
                // The thread of that leaf owes its step.
                Mover::Leaf(_) => None,
            };
            InnerStep { to: link.to as u32, instance, exchanges: &edge.exchanges }
        })
    }

    /// A message of some member may set the timer again, or the centre alone.
    fn may_renew(&self, tables: &mut StarTables<'_, '_>, vertex: u32, timer: FairInstance) -> bool {
        let StarState { centre, sets, .. } = &self.tail.states[vertex as usize].narrowed;

        sets.iter().any(|&set| {
            *self.renewing.borrow_mut().entry((*centre, set, timer)).or_insert_with(|| {
                let members = self.sets.members(set);
                let mut parts = members.iter().map(|member| Some(member.part)).chain([None]);
                parts.any(|part| may_renew(tables, (*centre, part), timer))
            })
        })
    }
}

/// Applies the filter to each state of a tail. A state that it rejects, or that has no affordable combination any more,
/// gets only empty sets. It keeps its position, so that the links stay valid.
fn drop_unwanted(
    space: &mut StarSpace<'_, '_>,
    tail: &mut Tail,
    filter: &mut StateFilter<'_>,
) -> Result<(), RoundStop> {
    for TailState { narrowed: state, .. } in &mut tail.states {
        if has_affordable_combination(&mut space.sets, state)
            && let Some(kept) = filter(space, state)?
        {
            *state = kept;
        } else {
            state.sets.fill(MemberSets::EMPTY);
        }
    }

    Ok(())
}

/// Whether the budgets of a state afford one member of each set. It is enough to try the minimal costs of each set,
/// which are those of its splits. An empty set has none.
fn has_affordable_combination(sets: &mut MemberSets, state: &StarState) -> bool {
    // What the leaves so far can leave of the budgets.
    let mut rests = vec![state.left];

    for &set in &state.sets {
        let splits = sets.splits(set);
        rests = rests.iter().flat_map(|left| splits.iter().filter_map(|split| left.minus(split.spent))).collect();
        rests.sort_unstable();
        rests.dedup();
    }

    !rests.is_empty()
}

/// Divides a tail into its strongly connected components, without the states that have lost a set. A link between two
/// components is dropped, because a run takes it at most once.
fn components(whole: Tail) -> Vec<Tail> {
    let state_count = whole.states.len();
    let mut targets = vec![Vec::new(); state_count];
    for link in &whole.links {
        targets[link.from].push(link.to as u32);
    }

    let positions: Vec<u32> = (0..state_count as u32).filter(|at| whole.states[*at as usize].has_members()).collect();
    let groups = Components::new(state_count).among(&positions, |at| targets[at as usize].iter().copied(), |_| true);

    // Indexed by the old position: the number of the component, and the position in that.
    let mut homes = vec![None; state_count];
    let mut tails = vec![Tail::default(); groups.len()];
    for (number, group) in groups.iter().enumerate() {
        for (new_position, &old_position) in group.iter().enumerate() {
            homes[old_position as usize] = Some((number, new_position));
            tails[number].states.push(whole.states[old_position as usize].clone());
        }
    }

    for link in whole.links {
        if let Some((from_number, from)) = homes[link.from]
            && let Some((to_number, to)) = homes[link.to]
            && from_number == to_number
        {
            tails[from_number].links.push(TailLink { from, to, ..link });
        }
    }

    for tail in &mut tails {
        tail.links.sort_unstable_by_key(|link| (link.from, link.edge_ix));
    }
    tails
}
