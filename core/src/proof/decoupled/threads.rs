//! Where one leaf can stay forever.
//!
//! A run has a *thread* for each leaf: the members that it passes through. The tail of a thread lies in one strongly
//! connected component of the graph of members, and takes each instance that all members of that component owe.

use rustc_hash::FxHashMap;

use super::guards::Guard;
use super::sets::{Member, SetIx};
use super::space::Space;
use super::tables::{Place, Stop, Tables};
use crate::components::Components;
use crate::system::{ActionKind, Budgets, Centre, FairInstance, Fairness, Level, Part};

/// The instance of a tick.
pub(super) const TICK: FairInstance = FairInstance { kind: ActionKind::Tick, node: u32::MAX, number: 0 };

/// What a run must do.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Duty {
    pub(super) fairness: Fairness,
    /// Whether a timer that waits for an answer must fire.
    pub(super) has_deadlines: bool,
    /// Whether time can pass infinitely often. Otherwise it never passes.
    pub(super) has_ticks: bool,
}

impl Duty {
    /// The instances that a part, or else a centre, surely owes.
    pub(super) fn owed(
        self,
        tables: &mut Tables<'_, '_>,
        centre: Centre,
        part: Option<Part>,
    ) -> Result<Vec<FairInstance>, Stop> {
        let row = tables.row(centre, part)?;
        let owed = row.owed.iter().filter(|it| self.has_deadlines || !it.is_deadline).map(|it| it.instance);
        let needs_time = self.has_ticks && row.ticked != Some(part.unwrap_or(centre));
        Ok(owed.chain(needs_time.then_some(TICK)).filter(|it| self.fairness.of_kind(it.kind) >= Level::Weak).collect())
    }
}

/// Whether a timer may be set again here.
pub(super) fn renews(tables: &mut Tables<'_, '_>, here: Place, timer: FairInstance) -> bool {
    debug_assert_eq!(timer.kind, ActionKind::Timeout);
    !tables.lacks(Guard::Renewals) && tables.star().has_renewals() && tables.renewed(here).contains(&timer)
}

/// A step of a thread.
#[derive(Clone, Copy)]
struct Arc {
    to: u32,
    instance: Option<FairInstance>,
    label: Option<Label>,
}

/// What an arc between two sets belongs to.
#[derive(Clone, Copy)]
pub(super) struct Label {
    pub(super) number: u32,
    /// Whether leaves are exchanged on it. The instances before and after it are then not comparable.
    pub(super) exchanges: bool,
}

/// The graph of the members of some sets, each at its centre.
pub(super) struct Threads {
    places: Vec<(Centre, SetIx)>,
    /// (place, part) -> node.
    numbers: FxHashMap<(usize, Part), u32>,
    nodes: Vec<(Centre, Part)>,
    arcs: Vec<Vec<Arc>>,
}

impl Threads {
    /// The graph with the local moves that cost nothing. A budget cannot be spent forever.
    pub(super) fn new(space: &mut Space<'_, '_>, places: Vec<(Centre, SetIx)>) -> Result<Self, Stop> {
        let mut threads = Self { places, numbers: FxHashMap::default(), nodes: Vec::new(), arcs: Vec::new() };
        for place in 0..threads.places.len() {
            let (centre, set) = threads.places[place];
            let mut members = space.sets.get(set).to_vec();
            members.dedup_by_key(|member| member.part);
            for member in &members {
                threads.numbers.insert((place, member.part), threads.nodes.len() as u32);
                threads.nodes.push((centre, member.part));
                threads.arcs.push(Vec::new());
            }
            for it in space.local_leaf_steps(centre, &members)?.iter().filter(|it| it.after.cost == it.before.cost) {
                threads.add((place, it.before.part), (place, it.after.part), it.instance, None);
            }
            space.tables.spend(6 * members.len() as u64)?;
        }
        Ok(threads)
    }

    /// Adds an arc between two members, each with its place, if the sets have them.
    pub(super) fn add(
        &mut self,
        from: (usize, Part),
        to: (usize, Part),
        instance: Option<FairInstance>,
        label: Option<Label>,
    ) {
        if let (Some(&from), Some(&to)) = (self.numbers.get(&from), self.numbers.get(&to)) {
            self.arcs[from as usize].push(Arc { to, instance, label });
        }
    }

    /// For each place, the members that are in fair components. Calls `supports` with the labels inside of those.
    pub(super) fn lasting(
        &self,
        space: &mut Space<'_, '_>,
        duty: Duty,
        supports: &mut dyn FnMut(u32),
    ) -> Result<Vec<SetIx>, Stop> {
        let all: Vec<u32> = (0..self.nodes.len() as u32).collect();
        let targets = |node: u32| self.arcs[node as usize].iter().map(|arc| arc.to);
        let (mut component_of, mut lasts) = (vec![usize::MAX; all.len()], vec![false; all.len()]);
        for (number, nodes) in Components::new(all.len()).among(&all, targets, |_| true).into_iter().enumerate() {
            nodes.iter().for_each(|node| component_of[*node as usize] = number);
            let inner = nodes.iter().flat_map(|node| &self.arcs[*node as usize]);
            let inner = inner.filter(|arc| component_of[arc.to as usize] == number);
            let is_exchanging = inner.clone().any(|arc| arc.label.is_some_and(|label| label.exchanges));
            if is_exchanging || self.is_fair(&mut space.tables, duty, &nodes, &inner)? {
                nodes.iter().for_each(|node| lasts[*node as usize] = true);
                inner.filter_map(|arc| arc.label).for_each(|label| supports(label.number));
            }
        }
        let of_place = |(place, (_, set)): (usize, &(Centre, SetIx))| {
            let is_kept = |member: &Member| lasts[self.numbers[&(place, member.part)] as usize];
            space.sets.number(space.sets.get(*set).iter().copied().filter(is_kept).collect())
        };
        Ok(self.places.iter().enumerate().map(of_place).collect())
    }

    fn is_fair<'t>(
        &self,
        tables: &mut Tables<'_, '_>,
        duty: Duty,
        nodes: &[u32],
        inner: &(impl Iterator<Item = &'t Arc> + Clone),
    ) -> Result<bool, Stop> {
        let pairs = nodes.iter().map(|node| self.nodes[*node as usize]).map(|(centre, part)| (centre, Some(part)));
        let mut neglected = owed_by_all(tables, duty, pairs.clone())?;
        neglected.retain(|owed| !inner.clone().any(|arc| arc.instance == Some(*owed)));
        Ok(neglected.iter().all(|owed| owed.kind == ActionKind::Timeout)
            && neglected.iter().all(|timer| pairs.clone().any(|pair| renews(tables, pair, *timer))))
    }
}

/// The instances that each of these parts or centres owes.
pub(super) fn owed_by_all(
    tables: &mut Tables<'_, '_>,
    duty: Duty,
    mut pairs: impl Iterator<Item = Place>,
) -> Result<Vec<FairInstance>, Stop> {
    let mut all = pairs.next().map_or(Ok(Vec::new()), |(centre, part)| duty.owed(tables, centre, part))?;
    while let Some((centre, part)) = pairs.next().filter(|_| !all.is_empty()) {
        let owed = duty.owed(tables, centre, part)?;
        all.retain(|instance| owed.contains(instance));
    }
    Ok(all)
}

/// Whether the budgets afford one member of each set, as far as a quick test shows.
pub(super) fn is_affordable(space: &mut Space<'_, '_>, left: Budgets, sets: &[SetIx]) -> bool {
    let mut rests = vec![left];
    for set in sets {
        let splits = space.sets.splits(*set);
        rests = rests.iter().flat_map(|left| splits.iter().filter_map(|(spent, _)| left.minus(*spent))).collect();
        rests.sort_unstable();
        rests.dedup();
    }
    !rests.is_empty()
}
