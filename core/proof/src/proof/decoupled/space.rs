//! Which successors does a decoupled state have?
//!
//! The *centre* is the servers, and a *leaf* is one client. A *part* is the state of a leaf with the messages to it and
//! from it, and a *member* is a part with its *cost*, the faults that lead to it. A decoupled state has one centre, and
//! a set of members for each leaf. It stands for each *combination* of one member of each set that its budgets afford.
//!
//! A move is *local* if it changes only its own part. All other steps are grouped into *branches*, and only those lead
//! to other states. Here a lock server grants A's request, and will refuse B's:
//!
//! ```text
//!                      centre       set of A                        set of B
//! the state            free         idle, asking                    idle, asking
//! 1. take the branch   taken by A   granted                         idle, asking
//! 2. close the sets    taken by A   granted, holding, releasing     idle, asking, refused
//! ```
//!
//! 1. The leaf that moves keeps only the members that the branch leads to. Each other leaf keeps all its members, since
//!    the branch is possible whichever it is in. If the branch sends such a leaf a message, this *echo* is applied to
//!    each member. Faults that a leaf has now certainly spent move from its costs to the budgets of the state.
//! 2. Each set gains all that local moves reach at the new centre.
//!
//! So each real step from a combination leads to a combination of the same state, or of one of its successors.
//!
//! `lacks(Guard::…)` is `true` only in a test, which switches that rule off to show that it is needed.

use std::rc::Rc;

use indexmap::IndexMap;
use quorate_system::store::grown;
use quorate_system::system::{Budgets, Centre, Echo, FairInstance, Part};
use rustc_hash::{FxBuildHasher, FxHashMap};
use smallvec::SmallVec;

use super::guards::Guard;
use super::sets::{CostSplit, MemberSets, SetIx, SetMember};
use super::tables::{RoundStop, StarTables};

/// A set with more members than this seems to have no end, and the search gives up.
const MEMBERS_MAX: usize = 1 << 17;
/// The search also gives up if the members of one set have more messages in flight together. If messages pile up,
/// memory grows with the square of the members, and would run out long before [`MEMBERS_MAX`].
const FLIGHTS_MAX: usize = 1 << 24;
/// The estimated size of an entry in one of the caches.
const MEMO_BYTES: usize = 48;

/// A decoupled state: all real states with this centre and one member of each set, as far as the budgets afford their
/// costs together.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct StarState {
    pub(super) centre: Centre,
    /// The fault budgets, before the costs of the members are taken from them.
    pub(super) left: Budgets,
    /// Indexed by leaf.
    pub(super) sets: SmallVec<SetIx, 8>,
}

/// Indexed by leaf: a subset of its set in some state. It stands for all combinations of these members.
pub(super) type Region = SmallVec<SetIx, 8>;

/// The steps of one mover that have the same effect on the centre and on the other leaves.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Branch {
    pub(super) mover: Mover,
    /// The centre after the step.
    pub(super) centre: Centre,
    /// The other leaves that the step reaches, ascending, each with what it does to them.
    pub(super) echoes: Box<[(usize, Echo)]>,
}

/// What causes a branch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Mover {
    /// A step of this leaf, or a step of the centre that takes a message of this leaf.
    Leaf(usize),
    /// A step of the centre alone, with the faults that it spends, its name for fairness, and whether it
    /// [is a way](quorate_system::system::StarMove::is_way).
    Centre { cost: Budgets, instance: FairInstance, is_way: bool },
    /// A tick, which changes the centre and all parts at once.
    Time,
}

impl Branch {
    /// The faults that the centre spends in this branch. What a leaf spends is in the costs of its members instead.
    pub(super) fn cost(&self) -> Budgets {
        match self.mover {
            Mover::Centre { cost, .. } => cost,
            Mover::Leaf(_) | Mover::Time => Budgets::ZERO,
        }
    }

    /// What the branch does to a leaf that has not caused it. `None` if it does not reach that leaf.
    fn echo(&self, leaf: usize) -> Option<Echo> {
        self.echoes.iter().find(|(reached, _)| *reached == leaf).map(|(_, echo)| *echo)
    }
}

/// What becomes of one member in one step.
#[derive(Clone, Copy, Debug)]
pub(super) struct LeafStep {
    pub(super) before: SetMember,
    /// Its cost is that of `before`, plus what the leaf spends in the step.
    pub(super) after: SetMember,
    /// The name of the step for fairness. `None` unless the leaf is the mover.
    pub(super) instance: Option<FairInstance>,
    /// Whether it [is a way](quorate_system::system::StarMove::is_way), as far as this leaf decides that.
    pub(super) is_way: bool,
}

impl LeafStep {
    /// The step in which a member does not change.
    pub(super) fn staying(member: SetMember) -> Self {
        Self { before: member, after: member, instance: None, is_way: true }
    }

    /// The step in which an echo or a tick turns a member into this part. That costs the leaf nothing.
    fn passive(before: SetMember, part: Part) -> Self {
        Self { before, after: SetMember { part, ..before }, instance: None, is_way: true }
    }

    /// Whether the leaf spends no fault in the step. Only such a step can recur forever.
    pub(super) fn is_free(&self) -> bool {
        self.after.cost == self.before.cost
    }
}

/// A state that a branch leads to. Its sets are not yet [closed](StarSpace::close_sets).
pub(super) struct BranchSuccessor {
    pub(super) branch: Rc<Branch>,
    pub(super) state: StarState,
    /// Indexed by leaf: what has moved from the costs of its members to the budgets of the state.
    pub(super) spent: SmallVec<Budgets, 8>,
}

/// A successor that has sets only for its first leaves so far.
#[derive(Clone)]
struct PartialSuccessor {
    state: StarState,
    /// Indexed by leaf, as in [`BranchSuccessor`].
    spent: SmallVec<Budgets, 8>,
}

impl PartialSuccessor {
    /// Gives the next leaf its set, and charges what that has spent. `None` if the budgets do not afford it.
    fn with_split(mut self, split: CostSplit) -> Option<Self> {
        self.state.left = self.state.left.minus(split.spent)?;
        self.state.sets.push(split.rest);
        self.spent.push(split.spent);

        Some(self)
    }
}

/// The branches of one leaf, each with the set of the members that it leads to.
type LeafBranches = Rc<[(Rc<Branch>, SetIx)]>;

/// Computes decoupled states. Many states share the set of a leaf, so each result for a set is cached.
pub(super) struct StarSpace<'r, 'a> {
    pub(super) tables: StarTables<'r, 'a>,
    pub(super) sets: MemberSets,

    /// The results of [`close`](Self::close), by its arguments.
    closed: FxHashMap<(Centre, SetIx, Budgets), SetIx>,
    /// The results of [`branches_of_leaf`](Self::branches_of_leaf), by centre, set and budgets.
    branches: FxHashMap<(Centre, SetIx, Budgets), LeafBranches>,
    /// The set after an echo, by the echo and the set before it.
    echoed: FxHashMap<(Echo, SetIx), SetIx>,
    /// The set after a tick, by the centre and the set before it.
    ticked: FxHashMap<(Centre, SetIx), SetIx>,

    /// Indexed by part: its costs in the set that is being closed. All are empty between two closures.
    closure_costs: Vec<SmallVec<Budgets, 2>>,
    /// The memory of the sets and the caches that the tables have counted so far.
    held_bytes: usize,
}

impl<'r, 'a> StarSpace<'r, 'a> {
    pub(super) fn new(tables: StarTables<'r, 'a>) -> Self {
        Self {
            sets: MemberSets::new(tables.lacks(Guard::Costs)),
            tables,
            closed: FxHashMap::default(),
            branches: FxHashMap::default(),
            echoed: FxHashMap::default(),
            ticked: FxHashMap::default(),
            closure_costs: Vec::new(),
            held_bytes: 0,
        }
    }

    /// The first decoupled state: the real initial state, with all that each leaf reaches from it by local moves.
    pub(super) fn initial(&mut self) -> Result<StarState, RoundStop> {
        let initial = self.tables.system().initial().swap_remove(0);
        let (centre, parts, left) = self.tables.star().divide(&initial);

        let mut sets = SmallVec::new();
        for part in parts {
            let seed = self.sets.intern(vec![SetMember { part, cost: Budgets::ZERO }]);
            sets.push(self.close(centre, seed, left)?);
        }

        Ok(StarState { centre, left, sets })
    }

    /// The successors of a state: by the branches of each leaf, then by the steps of the centre alone, then by a tick.
    /// The order is the same in each call, so an index identifies a successor.
    pub(super) fn successors(&mut self, state: &StarState) -> Result<Vec<BranchSuccessor>, RoundStop> {
        let centre_row = self.tables.row(state.centre, None)?;
        let mut successors = Vec::new();

        for leaf in 0..state.sets.len() {
            for (branch, moved) in self.branches_of_leaf(state, leaf)?.iter() {
                self.follow(state, branch, *moved, &mut successors)?;
            }
        }

        for step in &centre_row.moves {
            let mover = Mover::Centre { cost: step.cost, instance: step.instance, is_way: step.is_way };
            let branch = Branch { mover, centre: step.centre, echoes: step.echoes.clone() };
            self.follow(state, &Rc::new(branch), MemberSets::EMPTY, &mut successors)?;
        }

        if let Some(centre) = centre_row.ticked {
            let tick = Branch { mover: Mover::Time, centre, echoes: Box::default() };
            self.follow(state, &Rc::new(tick), MemberSets::EMPTY, &mut successors)?;
        }

        self.hold_new_bytes();
        self.tables.spend(4 * (successors.len() * state.sets.len()) as u64)?;
        Ok(successors)
    }

    /// Counts the memory that the sets and the caches have gained since the last call.
    fn hold_new_bytes(&mut self) {
        let memo_count = self.closed.len() + self.branches.len() + self.echoed.len() + self.ticked.len();
        let bytes = self.sets.bytes() + memo_count * MEMO_BYTES;

        self.tables.hold(bytes - self.held_bytes);
        self.held_bytes = bytes;
    }

    /// Groups the moves of a leaf's members that are not local, and that the budgets afford, by their effect on the
    /// centre and the other leaves. The others cannot tell the moves of one group apart, so one branch has them all.
    fn branches_of_leaf(&mut self, state: &StarState, leaf: usize) -> Result<LeafBranches, RoundStop> {
        let StarState { centre, left, .. } = *state;
        let set = state.sets[leaf];
        let key = (centre, set, left);
        if let Some(known) = self.branches.get(&key) {
            return Ok(Rc::clone(known));
        }

        let mut groups = IndexMap::<Branch, Vec<SetMember>, FxBuildHasher>::default();
        for member in self.sets.members(set).iter() {
            for step in &self.tables.row(centre, Some(member.part))?.moves {
                let cost = member.cost.plus(step.cost);
                if let Some(part) = step.part
                    && !self.tables.is_local(centre, step)
                    && left.affords(cost)
                {
                    let branch = Branch { mover: Mover::Leaf(leaf), centre: step.centre, echoes: step.echoes.clone() };
                    groups.entry(branch).or_default().push(SetMember { part, cost });
                }
            }
        }
        self.tables.hold(groups.len() * 2 * MEMO_BYTES);

        let mut branches = Vec::with_capacity(groups.len());
        for (branch, moved) in groups {
            branches.push((Rc::new(branch), self.sets.intern(moved)));
        }

        let branches: LeafBranches = branches.into();
        self.branches.insert(key, Rc::clone(&branches));
        Ok(branches)
    }

    /// Adds the successors of a state by one branch. If the mover is a leaf, `moved` has its members after the branch.
    ///
    /// There is one successor for each affordable choice of one [split](MemberSets::splits) for each leaf. Each member
    /// is in some split, so each combination after the branch is in some successor. There is none if a set becomes
    /// empty, as when no member of a leaf allows a tick.
    fn follow(
        &mut self,
        state: &StarState,
        branch: &Rc<Branch>,
        moved: SetIx,
        successors: &mut Vec<BranchSuccessor>,
    ) -> Result<(), RoundStop> {
        let Some(left) = state.left.minus(branch.cost()) else { return Ok(()) };

        let without_sets = StarState { centre: branch.centre, left, sets: SmallVec::new() };
        let mut partials = vec![PartialSuccessor { state: without_sets, spent: SmallVec::new() }];
        for leaf in 0..state.sets.len() {
            let is_mover = branch.mover == Mover::Leaf(leaf);
            let set = if is_mover { moved } else { self.set_of_bystander(state, branch, leaf)? };
            partials = with_each_split(partials, &self.sets.splits(set));
        }

        let complete = |PartialSuccessor { state, spent }| BranchSuccessor { branch: Rc::clone(branch), state, spent };
        successors.extend(partials.into_iter().map(complete));
        Ok(())
    }

    /// The set of a leaf after a branch that it has not caused. Only an echo or a tick changes it.
    fn set_of_bystander(&mut self, state: &StarState, branch: &Branch, leaf: usize) -> Result<SetIx, RoundStop> {
        debug_assert_ne!(branch.mover, Mover::Leaf(leaf));
        let set = state.sets[leaf];
        let echo = branch.echo(leaf);

        let known = match echo {
            Some(echo) => self.echoed.get(&(echo, set)),
            None if branch.mover == Mover::Time => self.ticked.get(&(state.centre, set)),
            None => return Ok(set),
        };
        if let Some(known) = known {
            return Ok(*known);
        }

        let leaf_steps = self.branch_leaf_steps(state.centre, branch, leaf, set)?;
        let after = self.sets.intern(leaf_steps.iter().map(|leaf_step| leaf_step.after).collect());

        match echo {
            Some(echo) => self.echoed.insert((echo, set), after),
            None => self.ticked.insert((state.centre, set), after),
        };
        Ok(after)
    }

    /// Closes each set of a state under local moves.
    pub(super) fn close_sets(&mut self, state: &mut StarState) -> Result<(), RoundStop> {
        for set in &mut state.sets {
            *set = self.close(state.centre, *set, state.left)?;
        }

        self.hold_new_bytes();
        Ok(())
    }

    /// Closes a set under local moves: returns all members that they reach from it at this centre, within the budgets.
    ///
    /// # Errors
    /// [`RoundStop::LargeLeaf`] if the closure seems to have no end.
    fn close(&mut self, centre: Centre, set: SetIx, left: Budgets) -> Result<SetIx, RoundStop> {
        if let Some(closed) = self.closed.get(&(centre, set, left)) {
            return Ok(*closed);
        }

        let mut members = Vec::new();
        for &member in self.sets.members(set).iter() {
            self.add_to_closure(&mut members, member, left);
        }

        // A breadth-first search, whose queue is the rest of `members`.
        let mut done_count = 0;
        let mut flight_count = 0;
        while let Some(&member) = members.get(done_count) {
            let row = self.tables.row(centre, Some(member.part))?;
            for step in &row.moves {
                if let Some(part) = step.part
                    && self.tables.is_local(centre, step)
                {
                    self.add_to_closure(&mut members, SetMember { part, cost: member.cost.plus(step.cost) }, left);
                }
            }

            done_count += 1;
            flight_count += row.flight_count as usize;
            if done_count > MEMBERS_MAX || flight_count > FLIGHTS_MAX {
                return Err(RoundStop::LargeLeaf);
            }
        }

        for member in &members {
            self.closure_costs[member.part as usize].clear();
        }
        self.tables.spend(2 * members.len() as u64)?;

        let closed = self.sets.intern(members);
        debug_assert!(self.sets.members(closed).iter().all(|member| left.affords(member.cost)));

        // A closed set is its own closure.
        self.closed.extend([((centre, set, left), closed), ((centre, closed, left), closed)]);
        Ok(closed)
    }

    /// Adds a member to the set that is being closed, unless it costs more than is `left`, or its part is already there
    /// at no higher cost. In that case the cheaper member reaches all that this one would.
    #[inline]
    fn add_to_closure(&mut self, members: &mut Vec<SetMember>, member: SetMember, left: Budgets) {
        let known_costs = grown(&mut self.closure_costs, member.part as usize, SmallVec::new);

        if left.affords(member.cost) && !known_costs.iter().any(|known| member.cost.affords(*known)) {
            known_costs.push(member.cost);
            members.push(member);
        }
    }

    /// What a branch out of `centre` does to each member of a leaf's set. A member that does not allow the branch has
    /// no step. The budgets are not checked, so a step may cost more than is left.
    pub(super) fn branch_leaf_steps(
        &mut self,
        centre: Centre,
        branch: &Branch,
        leaf: usize,
        set: SetIx,
    ) -> Result<Vec<LeafStep>, RoundStop> {
        let mut leaf_steps = Vec::new();

        for &before in self.sets.members(set).iter() {
            if branch.mover == Mover::Leaf(leaf) {
                for step in &self.tables.row(centre, Some(before.part))?.moves {
                    if let Some(part) = step.part
                        && step.centre == branch.centre
                        && step.echoes == branch.echoes
                    {
                        let after = SetMember { part, cost: before.cost.plus(step.cost) };
                        leaf_steps.push(LeafStep { before, after, instance: Some(step.instance), is_way: step.is_way });
                    }
                }
            } else if branch.mover == Mover::Time {
                if let Some(part) = self.part_after_tick(centre, before.part)? {
                    leaf_steps.push(LeafStep::passive(before, part));
                }
            } else {
                let part = match branch.echo(leaf) {
                    Some(echo) => self.tables.echoed(echo, before.part),
                    None => before.part,
                };
                leaf_steps.push(LeafStep::passive(before, part));
            }
        }

        Ok(leaf_steps)
    }

    /// The part after a tick. `None` if something in it is overdue: time cannot pass until that has happened.
    fn part_after_tick(&mut self, centre: Centre, part: Part) -> Result<Option<Part>, RoundStop> {
        match self.tables.row(centre, Some(part))?.ticked {
            None if self.tables.lacks(Guard::Overdue) => Ok(Some(part)),
            ticked => Ok(ticked),
        }
    }

    /// The local moves of these members at a centre. The budgets are not checked.
    pub(super) fn local_leaf_steps(
        &mut self,
        centre: Centre,
        members: &[SetMember],
    ) -> Result<Vec<LeafStep>, RoundStop> {
        let mut leaf_steps = Vec::new();

        for &before in members {
            for step in &self.tables.row(centre, Some(before.part))?.moves {
                if let Some(part) = step.part
                    && self.tables.is_local(centre, step)
                {
                    let after = SetMember { part, cost: before.cost.plus(step.cost) };
                    leaf_steps.push(LeafStep { before, after, instance: Some(step.instance), is_way: step.is_way });
                }
            }
        }

        Ok(leaf_steps)
    }
}

/// Continues each partial successor with each split of the next leaf that its budgets afford.
fn with_each_split(partials: Vec<PartialSuccessor>, splits: &[CostSplit]) -> Vec<PartialSuccessor> {
    // One split is the usual case, and needs no copies.
    if let [split] = *splits {
        return partials.into_iter().filter_map(|partial| partial.with_split(split)).collect();
    }

    let mut continued = Vec::new();
    for partial in &partials {
        continued.extend(splits.iter().filter_map(|split| partial.clone().with_split(*split)));
    }

    continued
}
