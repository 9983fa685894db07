//! In which states can one client be, and which faults does each of them need?
//!
//! A *part* is the state of one client (a *leaf*) with the messages to it and from it. A *member* is a part with a
//! *cost*: how much of each fault budget the leaf has spent to reach it. A decoupled state has a set of members for
//! each leaf. [`MemberSets`] stores each distinct set once, and gives it a number.
//!
//! ```text
//! given    retrying (1 loss), retrying (2 losses), retrying (1 crash), idle (2 losses)
//! stored   retrying (1 loss),                      retrying (1 crash), idle (2 losses)
//! split    1 loss is spent:  retrying (free), idle (1 loss)
//!          1 crash is spent: retrying (free)
//! ```
//!
//! A member is dropped if its part is also there at a cost that is no higher in any budget. That loses no run, because
//! more budget only allows more faults. Costs are only partly ordered, so a part can stay with several.
//!
//! For budgets, `a.affords(b)` means that `a` is at least `b` in each count, and `a.beyond(b)` is the excess of `a` in
//! each count. Their `Ord` is total, and never puts `a` before another `b` that it affords.

use std::rc::Rc;

use indexmap::IndexSet;
use quorate_system::system::{Budgets, Part};
use rustc_hash::{FxBuildHasher, FxHashMap};

/// A part, and what its leaf has spent to reach it. Members are ordered by part, and then by cost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct SetMember {
    pub(super) part: Part,
    pub(super) cost: Budgets,
}

/// The number of a set in [`MemberSets`]. Equal sets have equal numbers.
pub(super) type SetIx = u32;

/// The members of a set that have all spent at least a certain cost.
#[derive(Clone, Copy)]
pub(super) struct CostSplit {
    pub(super) spent: Budgets,
    /// Those members, each with its cost less `spent`. Invariant: one of them has no cost left.
    pub(super) rest: SetIx,
}

/// A summary of the parts in some sets: each part sets the bit `part % 256`.
#[derive(Clone, Copy, Default)]
pub(super) struct PartSignature([u64; 4]);

impl PartSignature {
    fn of(members: &[SetMember]) -> Self {
        let mut limbs = [0; 4];
        for member in members {
            limbs[member.part as usize / 64 % 4] |= 1 << (member.part % 64);
        }

        Self(limbs)
    }

    /// Whether `other` may have all parts of this signature. `false` is certain, since a missing bit means a missing
    /// part. `true` is not, since parts share bits.
    pub(super) fn may_be_within(self, other: Self) -> bool {
        self.0.iter().zip(other.0).fold(0, |lacking, (own, others)| lacking | (own & !others)) == 0
    }
}

/// All sets of members of one round.
pub(super) struct MemberSets {
    /// Indexed by set. Invariant: each is ascending, and no member's cost affords that of another with the same part.
    all: IndexSet<Rc<[SetMember]>, FxBuildHasher>,
    /// Indexed by set.
    signatures: Vec<PartSignature>,
    /// The results of [`splits`](Self::splits) so far.
    splits: FxHashMap<SetIx, Rc<[CostSplit]>>,
    /// The results of [`surcharge`](Self::surcharge) so far.
    surcharges: FxHashMap<(SetIx, SetIx), Option<Budgets>>,
    /// The results of [`union`](Self::union) so far.
    unions: FxHashMap<(SetIx, SetIx), SetIx>,
    /// The sum of the lengths of all sets.
    member_count: usize,
    /// Whether a part keeps only its first cost. That is unsound, and only tests ask for it.
    keeps_one_cost: bool,
}

impl MemberSets {
    /// The number of the set without members.
    pub(super) const EMPTY: SetIx = 0;

    pub(super) fn new(keeps_one_cost: bool) -> Self {
        Self {
            all: IndexSet::from_iter([Rc::from([])]),
            signatures: vec![PartSignature::default()],
            splits: FxHashMap::default(),
            surcharges: FxHashMap::default(),
            unions: FxHashMap::default(),
            member_count: 0,
            keeps_one_cost,
        }
    }

    /// The members of a set, ascending.
    pub(super) fn members(&self, set: SetIx) -> Rc<[SetMember]> {
        Rc::clone(&self.all[set as usize])
    }

    /// Whether a set has this part, at any cost.
    pub(super) fn has_part(&self, set: SetIx, part: Part) -> bool {
        self.all[set as usize].binary_search_by_key(&part, |member| member.part).is_ok()
    }

    /// Whether a set has the part of this member, at no higher cost.
    pub(super) fn has(&self, set: SetIx, member: SetMember) -> bool {
        self.all[set as usize].iter().any(|other| other.part == member.part && member.cost.affords(other.cost))
    }

    /// Whether `other` may have all parts of `set`. Only `false` is certain.
    pub(super) fn may_be_within(&self, set: SetIx, other: SetIx) -> bool {
        self.signatures[set as usize].may_be_within(self.signatures[other as usize])
    }

    /// The set with the members of both.
    pub(super) fn union(&mut self, set: SetIx, other: SetIx) -> SetIx {
        if let Some(known) = self.unions.get(&(set, other)) {
            return *known;
        }

        let union = self.intern([self.members(set), self.members(other)].concat());
        self.unions.insert((set, other), union);
        union
    }

    /// Returns the number of the set with the cheapest of these members, and stores the set if it is new.
    pub(super) fn intern(&mut self, mut members: Vec<SetMember>) -> SetIx {
        self.keep_cheapest(&mut members);
        if let Some(set) = self.all.get_index_of(&members[..]) {
            return set as SetIx;
        }

        self.signatures.push(PartSignature::of(&members));
        self.member_count += members.len();
        let (set, _) = self.all.insert_full(members[..].into());
        debug_assert_eq!(self.signatures.len(), self.all.len());

        set as SetIx
    }

    /// Sorts members, and drops each whose part is also there at a cost that is no higher in any budget. After the sort
    /// such a cheaper member comes earlier, so one pass is enough.
    fn keep_cheapest(&self, members: &mut Vec<SetMember>) {
        members.sort_unstable();

        let mut kept_count = 0;
        for at in 0..members.len() {
            let member = members[at];
            let mut same_part = members[..kept_count].iter().rev().take_while(|kept| kept.part == member.part);
            if !same_part.any(|kept| member.cost.affords(kept.cost) || self.keeps_one_cost) {
                members[kept_count] = member;
                kept_count += 1;
            }
        }

        members.truncate(kept_count);
    }

    /// Divides a set into one split for each of its minimal costs. The caller charges that cost to the budgets of the
    /// state, so that equal situations get equal sets, whichever leaf has spent the faults.
    ///
    /// No member is lost, because each cost is at least one of the minimal ones. The empty set has no split.
    pub(super) fn splits(&mut self, set: SetIx) -> Rc<[CostSplit]> {
        if let Some(known) = self.splits.get(&set) {
            return Rc::clone(known);
        }

        let members = self.members(set);
        let mut splits = Vec::new();
        for spent in minimal_costs(&members) {
            let rest =
                members.iter().filter_map(|member| Some(SetMember { cost: member.cost.minus(spent)?, ..*member }));
            splits.push(CostSplit { spent, rest: self.intern(rest.collect()) });
        }

        let splits: Rc<[CostSplit]> = splits.into();
        self.splits.insert(set, Rc::clone(&splits));
        splits
    }

    /// The number of members in these sets together.
    pub(super) fn member_count_of(&self, sets: &[SetIx]) -> usize {
        sets.iter().map(|set| self.all[*set as usize].len()).sum()
    }

    /// The signature of all parts in these sets together.
    pub(super) fn signature(&self, sets: &[SetIx]) -> PartSignature {
        PartSignature(std::array::from_fn(|limb_ix| {
            sets.iter().fold(0, |limb, set| limb | self.signatures[*set as usize].0[limb_ix])
        }))
    }

    /// An extra budget with which `other` can stand in for `set`: for each member of `set`, `other` has the same part
    /// at a cost that is higher by at most this much. Returns `None` if `other` lacks a part.
    pub(super) fn surcharge(&mut self, set: SetIx, other: SetIx) -> Option<Budgets> {
        if set == other {
            return Some(Budgets::ZERO);
        }
        if !self.may_be_within(set, other) {
            return None;
        }

        let members = &*self.all[set as usize];
        let others = &*self.all[other as usize];
        *self.surcharges.entry((set, other)).or_insert_with(|| surcharge_between(members, others))
    }

    /// An estimate of the memory in use. It never shrinks.
    pub(super) fn bytes(&self) -> usize {
        self.member_count * size_of::<SetMember>()
            + self.all.len() * 96
            + self.splits.len() * 64
            + (self.surcharges.len() + self.unions.len()) * 32
    }
}

/// The distinct costs of these members below which there is no other one, ascending.
fn minimal_costs(members: &[SetMember]) -> Vec<Budgets> {
    let mut costs: Vec<Budgets> = members.iter().map(|member| member.cost).collect();
    costs.sort_unstable();
    costs.dedup();

    costs.iter().copied().filter(|cost| !costs.iter().any(|other| other != cost && cost.affords(*other))).collect()
}

/// Computes [`MemberSets::surcharge`] in one pass over two ascending lists.
///
/// For each member it raises the surcharge just enough for one of the costs that the part has in `others`. The result
/// need not be the lowest possible one. A higher one only keeps a state from being covered.
fn surcharge_between(members: &[SetMember], mut others: &[SetMember]) -> Option<Budgets> {
    let mut surcharge = Budgets::ZERO;

    for member in members {
        let start = others.iter().position(|other| other.part >= member.part)?;
        others = &others[start..];

        let same_part = others.iter().take_while(|other| other.part == member.part);
        let raise = same_part.map(|other| other.cost.beyond(member.cost).beyond(surcharge)).min()?;
        surcharge = surcharge.plus(raise);
    }

    Some(surcharge)
}
