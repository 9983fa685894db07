//! Decoupled states, and their successors.

use std::rc::Rc;

use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap};
use smallvec::SmallVec;

use super::guards::Guard;
use super::sets::{Member, SetIx, Sets};
use super::tables::{Stop, Tables};
use crate::store::grown;
use crate::system::{Budgets, Centre, Echo, FairInstance, Part};

/// A leaf with more members than this seems to have no end.
const MEMBERS_MAX: usize = 1 << 17;
/// So does one whose members have more messages in flight together. If messages pile up, memory grows with the square of
/// the members, and would run out long before [`MEMBERS_MAX`].
const FLIGHTS_MAX: usize = 1 << 24;
const MEMO_BYTES: usize = 48;

/// All states with this centre and one member of each set, as far as the budgets afford their costs together.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct State {
    pub(super) centre: Centre,
    pub(super) left: Budgets,
    /// By leaf.
    pub(super) sets: SmallVec<[SetIx; 8]>,
}

/// The steps that have the same effect on the centre and on the other leaves.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Branch {
    pub(super) mover: Mover,
    pub(super) centre: Centre,
    pub(super) echoes: Box<[(usize, Echo)]>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Mover {
    Leaf(usize),
    Centre { cost: Budgets, instance: FairInstance },
    Time,
}

impl Branch {
    /// What it costs besides the moves of a leaf.
    pub(super) fn cost(&self) -> Budgets {
        if let Mover::Centre { cost, .. } = self.mover { cost } else { Budgets::ZERO }
    }

    fn echo(&self, leaf: usize) -> Option<Echo> {
        self.echoes.iter().find(|(other, _)| *other == leaf).map(|(_, echo)| *echo)
    }
}

/// What becomes of a member in one step.
#[derive(Clone, Copy, Debug)]
pub(super) struct LeafStep {
    pub(super) before: Member,
    /// Its cost includes that of the step.
    pub(super) after: Member,
    /// `None` unless the step is that of its leaf.
    pub(super) instance: Option<FairInstance>,
}

impl LeafStep {
    pub(super) fn staying(member: Member) -> Self {
        Self { before: member, after: member, instance: None }
    }
}

pub(super) struct Successor {
    pub(super) branch: Rc<Branch>,
    pub(super) state: State,
    /// By leaf: what has moved from the costs of its members to the budgets of the state.
    pub(super) spent: SmallVec<[Budgets; 8]>,
}

/// Branches of a leaf, each with the members that it leads to.
type Branches = Rc<[(Rc<Branch>, SetIx)]>;

pub(super) struct Space<'r, 'a> {
    pub(super) tables: Tables<'r, 'a>,
    pub(super) sets: Sets,
    closed: FxHashMap<(Centre, SetIx, Budgets), SetIx>,
    branches: FxHashMap<(Centre, SetIx, Budgets), Branches>,
    echoed: FxHashMap<(Echo, SetIx), SetIx>,
    ticked: FxHashMap<(Centre, SetIx), SetIx>,
    /// By part: its costs in the set that is being closed.
    costs: Vec<SmallVec<[Budgets; 2]>>,
    held_bytes: usize,
}

impl<'r, 'a> Space<'r, 'a> {
    pub(super) fn new(tables: Tables<'r, 'a>) -> Self {
        let (sets, (closed, branches, echoed, ticked)) = (Sets::new(tables.lacks(Guard::Costs)), Default::default());
        Self { tables, sets, closed, branches, echoed, ticked, costs: Vec::new(), held_bytes: 0 }
    }

    pub(super) fn initial(&mut self) -> Result<State, Stop> {
        let initial = self.tables.system().initial().swap_remove(0);
        let (centre, parts, left) = self.tables.star().divide(&initial);
        let close = |part| {
            let seed = self.sets.number(vec![Member { part, cost: Budgets::ZERO }]);
            self.close(centre, seed, left)
        };
        Ok(State { centre, left, sets: parts.into_iter().map(close).collect::<Result<_, _>>()? })
    }

    /// The members that local moves reach from a set, as far as the budgets afford them.
    fn close(&mut self, centre: Centre, set: SetIx, left: Budgets) -> Result<SetIx, Stop> {
        if let Some(closed) = self.closed.get(&(centre, set, left)) {
            return Ok(*closed);
        }
        let mut members = Vec::new();
        let mut add = |members: &mut Vec<Member>, member: Member| {
            let costs = grown(&mut self.costs, member.part as usize, SmallVec::new);
            if left.affords(member.cost) && !costs.iter().any(|cost| member.cost.affords(*cost)) {
                costs.push(member.cost);
                members.push(member);
            }
        };
        self.sets.get(set).iter().for_each(|member| add(&mut members, *member));
        let mut done = 0;
        let mut flight_count = 0;
        while let Some(&Member { part, cost }) = members.get(done) {
            let row = self.tables.row(centre, Some(part))?;
            for step in &row.moves {
                if let Some(part) = step.part.filter(|_| self.tables.is_local(centre, step)) {
                    add(&mut members, Member { part, cost: cost.plus(step.cost) });
                }
            }
            done += 1;
            flight_count += row.flight_count as usize;
            if done > MEMBERS_MAX || flight_count > FLIGHTS_MAX {
                return Err(Stop::LargeLeaf);
            }
        }
        members.iter().for_each(|member| self.costs[member.part as usize].clear());
        self.tables.spend(2 * members.len() as u64)?;
        let closed = self.sets.number(members);
        debug_assert!(self.sets.get(closed).iter().all(|member| left.affords(member.cost)));
        self.closed.extend([((centre, set, left), closed), ((centre, closed, left), closed)]);
        Ok(closed)
    }

    fn branches(&mut self, state: &State, leaf: usize) -> Result<Branches, Stop> {
        let key @ (centre, set, left) = (state.centre, state.sets[leaf], state.left);
        if let Some(known) = self.branches.get(&key) {
            return Ok(Rc::clone(known));
        }
        let mut groups = IndexMap::<Branch, Vec<Member>, FxBuildHasher>::default();
        for member in self.sets.get(set).iter() {
            for step in &self.tables.row(centre, Some(member.part))?.moves {
                let cost = member.cost.plus(step.cost);
                if let Some(part) = step.part.filter(|_| !self.tables.is_local(centre, step) && left.affords(cost)) {
                    let branch = Branch { mover: Mover::Leaf(leaf), centre: step.centre, echoes: step.echoes.clone() };
                    groups.entry(branch).or_default().push(Member { part, cost });
                }
            }
        }
        self.tables.hold(groups.len() * 2 * MEMO_BYTES);
        let branches: Branches =
            groups.into_iter().map(|(it, members)| (Rc::new(it), self.sets.number(members))).collect();
        self.branches.insert(key, Rc::clone(&branches));
        Ok(branches)
    }

    /// What a branch out of a centre does to the members of a leaf. Some may cost more than is left.
    pub(super) fn leaf_steps(
        &mut self,
        centre: Centre,
        branch: &Branch,
        leaf: usize,
        set: SetIx,
    ) -> Result<Vec<LeafStep>, Stop> {
        let mut leaf_steps = Vec::new();
        for &before in self.sets.get(set).iter() {
            let mut add = |part: Part, cost, instance| {
                leaf_steps.push(LeafStep { before, after: Member { part, cost: before.cost.plus(cost) }, instance });
            };
            if branch.mover == Mover::Leaf(leaf) {
                for step in &self.tables.row(centre, Some(before.part))?.moves {
                    if let Some(part) =
                        step.part.filter(|_| (step.centre, &step.echoes) == (branch.centre, &branch.echoes))
                    {
                        add(part, step.cost, Some(step.instance));
                    }
                }
            } else if branch.mover == Mover::Time {
                let ticked = self.tables.row(centre, Some(before.part))?.ticked;
                let ticked = ticked.or(self.tables.lacks(Guard::Overdue).then_some(before.part));
                ticked.into_iter().for_each(|part| add(part, Budgets::ZERO, None));
            } else {
                let part = branch.echo(leaf).map_or(before.part, |echo| self.tables.echoed(echo, before.part));
                add(part, Budgets::ZERO, None);
            }
        }
        Ok(leaf_steps)
    }

    /// The local moves of the members of a set.
    pub(super) fn local_leaf_steps(&mut self, centre: Centre, members: &[Member]) -> Result<Vec<LeafStep>, Stop> {
        let mut leaf_steps = Vec::new();
        for &before in members {
            for step in &self.tables.row(centre, Some(before.part))?.moves {
                if let Some(part) = step.part.filter(|_| self.tables.is_local(centre, step)) {
                    let after = Member { part, cost: before.cost.plus(step.cost) };
                    leaf_steps.push(LeafStep { before, after, instance: Some(step.instance) });
                }
            }
        }
        Ok(leaf_steps)
    }

    /// The members of a leaf after a branch that is not its own.
    fn passed(&mut self, state: &State, branch: &Branch, leaf: usize) -> Result<SetIx, Stop> {
        let (centre, set, echo) = (state.centre, state.sets[leaf], branch.echo(leaf));
        let known = match echo {
            Some(echo) => self.echoed.get(&(echo, set)),
            None if branch.mover == Mover::Time => self.ticked.get(&(centre, set)),
            None => return Ok(set),
        };
        if let Some(known) = known {
            return Ok(*known);
        }
        let members = self.leaf_steps(centre, branch, leaf, set)?.iter().map(|it| it.after).collect();
        let passed = self.sets.number(members);
        match echo {
            Some(echo) => self.echoed.insert((echo, set), passed),
            None => self.ticked.insert((centre, set), passed),
        };
        Ok(passed)
    }

    pub(super) fn successors(&mut self, state: &State) -> Result<Vec<Successor>, Stop> {
        let (mut successors, row) = (Vec::new(), self.tables.row(state.centre, None)?);
        for leaf in 0..state.sets.len() {
            for (branch, members) in self.branches(state, leaf)?.iter() {
                self.follow(state, branch, *members, &mut successors)?;
            }
        }
        let of_centre = row.moves.iter().map(|step| Branch {
            mover: Mover::Centre { cost: step.cost, instance: step.instance },
            centre: step.centre,
            echoes: step.echoes.clone(),
        });
        let tick = row.ticked.map(|centre| Branch { mover: Mover::Time, centre, echoes: Box::default() });
        for branch in of_centre.chain(tick) {
            self.follow(state, &Rc::new(branch), Sets::EMPTY, &mut successors)?;
        }
        let memo_count = self.closed.len() + self.branches.len() + self.echoed.len() + self.ticked.len();
        let bytes = self.sets.bytes() + memo_count * MEMO_BYTES;
        self.tables.hold(bytes - std::mem::replace(&mut self.held_bytes, bytes));
        self.tables.spend(4 * (successors.len() * state.sets.len()) as u64)?;
        Ok(successors)
    }

    /// Adds the successors by a branch, which leads to these members of its leaf if it has one.
    fn follow(
        &mut self,
        state: &State,
        branch: &Rc<Branch>,
        moved: SetIx,
        out: &mut Vec<Successor>,
    ) -> Result<(), Stop> {
        let Some(left) = state.left.minus(branch.cost()) else { return Ok(()) };
        let mut begun = vec![(State { centre: branch.centre, left, sets: SmallVec::new() }, SmallVec::new())];
        for leaf in 0..state.sets.len() {
            let set = if branch.mover == Mover::Leaf(leaf) { moved } else { self.passed(state, branch, leaf)? };
            let splits = self.sets.splits(set);
            let extend = |(mut next, mut all_spent): (State, SmallVec<[Budgets; 8]>), (spent, set)| {
                next.left = next.left.minus(spent)?;
                next.sets.push(set);
                all_spent.push(spent);
                Some((next, all_spent))
            };
            begun = match *splits {
                [split] => begun.into_iter().filter_map(|it| extend(it, split)).collect(),
                _ => begun.iter().flat_map(|it| splits.iter().filter_map(|split| extend(it.clone(), *split))).collect(),
            };
        }
        for (mut next, spent) in begun {
            for leaf in 0..next.sets.len() {
                next.sets[leaf] = self.close(next.centre, next.sets[leaf], next.left)?;
            }
            out.push(Successor { branch: Rc::clone(branch), state: next, spent });
        }
        Ok(())
    }
}
