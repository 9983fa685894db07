//! The states in which a fair run can stay forever, or more.
//!
//! The tail of a run lies in one strongly connected component of the graph of states. A member is dropped if no
//! [thread](super::threads) can stay in it, and an edge unless a thread of every leaf can take it again and again. What
//! is left is divided into components again, until nothing changes.

use rustc_hash::FxHashMap;

use super::orbits::exchanged_leaf;
use super::sets::{SetIx, Sets};
use super::space::{Mover, Space, State};
use super::stored::{Edge, StateIx, Stored};
use super::tables::Stop;
use super::threads::{Duty, Label, TICK, Threads, is_affordable, owed_by_all, renews};
use crate::components::Components;
use crate::system::{ActionKind, Budgets, Centre, FairInstance};

/// States, each with some of its members, and edges between them.
#[derive(Clone, Default)]
pub(super) struct Tail {
    pub(super) states: Vec<(StateIx, State)>,
    links: Vec<Link>,
}

impl Tail {
    /// Whether one of its edges exchanges leaves.
    pub(super) fn is_exchanging(&self, stored: &Stored) -> bool {
        self.links.iter().any(|link| !stored.edges(self.states[link.ends[0]].0)[link.edge].exchanges.is_empty())
    }
}

/// An edge by its index, between two states of a tail by theirs.
#[derive(Clone, Copy)]
struct Link {
    ends: [usize; 2],
    edge: usize,
}

/// Drops members of a state that a tail may not have, or the whole state.
pub(super) type Narrow<'n> = dyn FnMut(&mut Space<'_, '_>, &State) -> Result<Option<State>, Stop> + 'n;

pub(super) struct Tails<'t> {
    stored: &'t Stored,
    duty: Duty,
    /// The members of a set that can stay while the centre does not change.
    resting: FxHashMap<(Centre, SetIx), SetIx>,
    /// Whether the centre, or a member of a set there, may set a timer again.
    renewing: FxHashMap<(Centre, SetIx, FairInstance), bool>,
}

impl<'t> Tails<'t> {
    pub(super) fn new(stored: &'t Stored, duty: Duty) -> Self {
        Self { stored, duty, resting: FxHashMap::default(), renewing: FxHashMap::default() }
    }

    /// The whole graph, without the edges that cannot recur.
    pub(super) fn whole(&self) -> Tail {
        let (stored, mut places) = (self.stored, vec![0; self.stored.len()]);
        stored.expanded().iter().enumerate().for_each(|(place, state)| places[*state as usize] = place);
        let mut tail = Tail::default();
        for (place, &state) in stored.expanded().iter().enumerate() {
            tail.states.push((state, stored.state(state).clone()));
            for (index, edge) in stored.edges(state).iter().enumerate() {
                if edge.branch.cost() == Budgets::ZERO && (self.duty.has_ticks || edge.branch.mover != Mover::Time) {
                    tail.links.push(Link { ends: [place, places[stored.target(edge) as usize]], edge: index });
                }
            }
        }
        tail
    }

    /// The parts of these tails in which a fair run can stay.
    pub(super) fn refine(
        &mut self,
        space: &mut Space<'_, '_>,
        mut open: Vec<Tail>,
        narrow: &mut Narrow<'_>,
    ) -> Result<Vec<Tail>, Stop> {
        let mut tails = Vec::new();
        while let Some(whole) = open.pop() {
            for mut tail in components(whole) {
                let (before, link_count) = (tail.states.clone(), tail.links.len());
                space.tables.spend((6 * before.len() * before[0].1.sets.len() + link_count) as u64)?;
                self.prune(space, &mut tail)?;
                for (_, state) in &mut tail.states {
                    let is_possible = is_affordable(space, state.left, &state.sets);
                    match if is_possible { narrow(space, state)? } else { None } {
                        Some(narrow) => *state = narrow,
                        None => state.sets.fill(Sets::EMPTY),
                    }
                }
                if tail.states.iter().any(|(_, state)| state.sets[0] != Sets::EMPTY) {
                    let is_final = tail.states == before && tail.links.len() == link_count;
                    if is_final { tails.push(tail) } else { open.push(tail) }
                }
            }
        }
        Ok(tails)
    }

    fn edge(&self, tail: &Tail, link: Link) -> &'t Edge {
        &self.stored.edges(tail.states[link.ends[0]].0)[link.edge]
    }

    /// Drops members and edges of a component.
    fn prune(&mut self, space: &mut Space<'_, '_>, tail: &mut Tail) -> Result<(), Stop> {
        if !self.is_fair_to_centre(space, tail)? {
            *tail = Tail::default();
        } else if tail.links.is_empty() {
            let state = &mut tail.states[0].1;
            for set in &mut state.sets {
                *set = self.resting(space, state.centre, *set)?;
            }
        } else {
            let leaf_count = tail.states[0].1.sets.len();
            let mut is_supported = vec![false; tail.links.len() * leaf_count];
            let mut support = |label: u32| is_supported[label as usize] = true;
            let sets = self.threads(space, tail)?.lasting(space, self.duty, &mut support)?;
            tail.states
                .iter_mut()
                .zip(sets.chunks(leaf_count))
                .for_each(|((_, state), sets)| state.sets.copy_from_slice(sets));
            let mut by_link = is_supported.chunks(leaf_count);
            tail.links.retain(|_| by_link.next().is_some_and(|leaves| !leaves.contains(&false)));
        }
        Ok(())
    }

    fn resting(&mut self, space: &mut Space<'_, '_>, centre: Centre, set: SetIx) -> Result<SetIx, Stop> {
        if let Some(known) = self.resting.get(&(centre, set)) {
            return Ok(*known);
        }
        let resting = Threads::new(space, vec![(centre, set)])?.lasting(space, self.duty, &mut |_| {})?[0];
        self.resting.insert((centre, set), resting);
        Ok(resting)
    }

    /// The graph of all members. Places and labels are numbered by state or link, and then by leaf.
    fn threads(&self, space: &mut Space<'_, '_>, tail: &Tail) -> Result<Threads, Stop> {
        let places = tail.states.iter().flat_map(|(_, state)| state.sets.iter().map(|set| (state.centre, *set)));
        let mut threads = Threads::new(space, places.collect())?;
        for (number, &link) in tail.links.iter().enumerate() {
            let (edge, state) = (self.edge(tail, link), &tail.states[link.ends[0]].1);
            let (exchanges, count) = (edge.exchanges.iter().map(|it| usize::from(*it)), state.sets.len());
            for (leaf, set) in state.sets.iter().enumerate() {
                let [from, to] =
                    [link.ends[0] * count + leaf, link.ends[1] * count + exchanges.clone().fold(leaf, exchanged_leaf)];
                let label = Label { number: (number * count + leaf) as u32, exchanges: !edge.exchanges.is_empty() };
                let leaf_steps = space.leaf_steps(state.centre, &edge.branch, leaf, *set)?;
                for it in leaf_steps.iter().filter(|it| it.after.cost == it.before.cost) {
                    let part = exchanges.clone().fold(it.after.part, |part, it| space.tables.exchanged_part(part, it));
                    let instance = it.instance.or((edge.branch.mover == Mover::Time).then_some(TICK));
                    threads.add((from, it.before.part), (to, part), instance, Some(label));
                }
                space.tables.spend(2 * leaf_steps.len() as u64)?;
            }
        }
        Ok(threads)
    }

    /// Whether a component may take each instance that its centres owe.
    fn is_fair_to_centre(&mut self, space: &mut Space<'_, '_>, tail: &Tail) -> Result<bool, Stop> {
        let edges = tail.links.iter().map(|link| self.edge(tail, *link));
        if tail.is_exchanging(self.stored) {
            return Ok(true);
        }
        let mut neglected =
            owed_by_all(&mut space.tables, self.duty, tail.states.iter().map(|(_, it)| (it.centre, None)))?;
        neglected.retain(|owed| {
            !edges.clone().any(|edge| match edge.branch.mover {
                Mover::Centre { instance, .. } => instance == *owed,
                Mover::Time => *owed == TICK,
                Mover::Leaf(_) => false,
            })
        });
        let mut is_renewed = |timer| {
            tail.states.iter().any(|(_, State { centre, sets, .. })| {
                sets.iter().any(|set| {
                    *self.renewing.entry((*centre, *set, timer)).or_insert_with(|| {
                        let members = space.sets.get(*set);
                        let mut parts = members.iter().map(|it| Some(it.part)).chain([None]);
                        parts.any(|part| renews(&mut space.tables, (*centre, part), timer))
                    })
                })
            })
        };
        Ok(neglected.iter().all(|owed| owed.kind == ActionKind::Timeout) && neglected.into_iter().all(&mut is_renewed))
    }
}

/// The components among the states that have members.
fn components(whole: Tail) -> Vec<Tail> {
    let mut targets = vec![Vec::new(); whole.states.len()];
    whole.links.iter().for_each(|link| targets[link.ends[0]].push(link.ends[1] as u32));
    let has_members = |place: &u32| !whole.states[*place as usize].1.sets.contains(&Sets::EMPTY);
    let places: Vec<u32> = (0..whole.states.len() as u32).filter(has_members).collect();
    let groups =
        Components::new(targets.len()).among(&places, |place| targets[place as usize].iter().copied(), |_| true);
    let (mut homes, mut tails) = (vec![None; targets.len()], vec![Tail::default(); groups.len()]);
    for (number, group) in groups.iter().enumerate() {
        for (at, place) in group.iter().enumerate() {
            homes[*place as usize] = Some((number, at));
            tails[number].states.push(whole.states[*place as usize].clone());
        }
    }
    for link in whole.links {
        if let [Some((number, from)), Some((other, to))] = link.ends.map(|end| homes[end])
            && number == other
        {
            tails[number].links.push(Link { ends: [from, to], ..link });
        }
    }
    tails
}
