//! Sets of parts with their costs.

use std::rc::Rc;

use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::system::{Budgets, Part};

/// A part, and what its leaf has spent to reach it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Member {
    pub(super) part: Part,
    pub(super) cost: Budgets,
}

/// The number of a set.
pub(super) type SetIx = u32;

/// What has been spent, and the members that have spent at least that, with the rest of their costs.
pub(super) type Split = (Budgets, SetIx);

/// A bit for each part of some sets, which other parts share.
#[derive(Clone, Copy, Default)]
pub(super) struct Signature([u64; 4]);

impl Signature {
    /// A quick test: `false` only if `other` lacks one of its parts.
    pub(super) fn may_be_within(self, other: Self) -> bool {
        self.0.iter().zip(other.0).fold(0, |lacking, (own, others)| lacking | own & !others) == 0
    }
}

/// Each set is ascending, and has no member that costs more than another one with its part.
pub(super) struct Sets {
    all: IndexSet<Rc<[Member]>, FxBuildHasher>,
    signatures: Vec<Signature>,
    splits: FxHashMap<SetIx, Rc<[Split]>>,
    surcharges: FxHashMap<(SetIx, SetIx), Option<Budgets>>,
    member_count: usize,
    keeps_one_cost: bool,
}

impl Sets {
    pub(super) const EMPTY: SetIx = 0;

    pub(super) fn new(keeps_one_cost: bool) -> Self {
        let (all, (splits, surcharges)) = (IndexSet::from_iter([Rc::from([])]), Default::default());
        Self { all, signatures: vec![Signature::default()], splits, surcharges, member_count: 0, keeps_one_cost }
    }

    pub(super) fn get(&self, set: SetIx) -> Rc<[Member]> {
        Rc::clone(&self.all[set as usize])
    }

    pub(super) fn number(&mut self, mut members: Vec<Member>) -> SetIx {
        members.sort_unstable();
        let mut count = 0;
        for at in 0..members.len() {
            let member = members[at];
            let mut same = members[..count].iter().rev().take_while(|other| other.part == member.part);
            if !same.any(|other| member.cost.affords(other.cost) || self.keeps_one_cost) {
                members[count] = member;
                count += 1;
            }
        }
        self.all.get_index_of(&members[..count]).unwrap_or_else(|| {
            let mut signature = Signature::default();
            members[..count].iter().for_each(|it| signature.0[it.part as usize / 64 % 4] |= 1 << (it.part % 64));
            self.signatures.push(signature);
            self.member_count += count;
            self.all.insert_full(members[..count].into()).0
        }) as SetIx
    }

    /// Divides a set into sets that have a member without costs. Each member is in at least one of them.
    pub(super) fn splits(&mut self, set: SetIx) -> Rc<[Split]> {
        if let Some(known) = self.splits.get(&set) {
            return Rc::clone(known);
        }
        let members = self.get(set);
        let mut costs: Vec<Budgets> = members.iter().map(|member| member.cost).collect();
        costs.sort_unstable();
        costs.dedup();
        let least = costs.iter().filter(|cost| !costs.iter().any(|other| other != *cost && cost.affords(*other)));
        let rest = |spent: Budgets| {
            members.iter().filter_map(move |member| Some(Member { cost: member.cost.minus(spent)?, ..*member }))
        };
        let splits: Rc<[Split]> = least.map(|spent| (*spent, self.number(rest(*spent).collect()))).collect();
        self.splits.insert(set, Rc::clone(&splits));
        splits
    }

    pub(super) fn signature(&self, sets: &[SetIx]) -> Signature {
        let word = |at: usize| sets.iter().fold(0, |word, set| word | self.signatures[*set as usize].0[at]);
        Signature(std::array::from_fn(word))
    }

    /// How much more a part of `set` may cost in `other`. `None` if `other` lacks one.
    pub(super) fn surcharge(&mut self, set: SetIx, other: SetIx) -> Option<Budgets> {
        if set == other {
            return Some(Budgets::ZERO);
        }
        let (members, mut others) = (&*self.all[set as usize], &*self.all[other as usize]);
        *self.surcharges.entry((set, other)).or_insert_with(|| {
            members.iter().try_fold(Budgets::ZERO, |most, member| {
                others = &others[others.iter().position(|it| it.part >= member.part)?..];
                let same = others.iter().take_while(|it| it.part == member.part);
                Some(most.plus(same.map(|it| it.cost.beyond(member.cost).beyond(most)).min()?))
            })
        })
    }

    pub(super) fn bytes(&self) -> usize {
        self.member_count * size_of::<Member>()
            + self.all.len() * 96
            + self.splits.len() * 64
            + self.surcharges.len() * 32
    }
}
