//! Interchangeable leaves.
//!
//! Nothing is assumed about the model. Each call of its code and each result of a condition is
//! [compared](Tables::verify) with all its images. The images of a run are therefore runs. This saves no call of a
//! handler, but the orders of the leaves, which are far more.

use std::hash::BuildHasher;

use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

use super::sets::{Member, SetIx};
use super::space::{Space, State};
use super::stored::Exchanges;
use super::tables::Tables;
use crate::system::Part;

/// The leaf that an exchange maps this one to.
pub(super) fn exchanged_leaf(leaf: usize, exchange: usize) -> usize {
    match leaf.checked_sub(exchange) {
        Some(0) => leaf + 1,
        Some(1) => leaf - 1,
        _ => leaf,
    }
}

#[derive(Default)]
pub(super) struct Orbits {
    /// The exchanges that leave the initial state as it is.
    exchanges: Vec<usize>,
    /// A number that is equal for the images of a part, and one for those of a set.
    classes: FxHashMap<Part, u32>,
    ranks: FxHashMap<SetIx, u64>,
    set_images: FxHashMap<(SetIx, usize), SetIx>,
}

impl Orbits {
    /// It never exchanges the pairs of nodes that are kept `apart`.
    pub(super) fn new(tables: &mut Tables<'_, '_>, apart: &[[usize; 2]]) -> Self {
        let initial = tables.system().initial().swap_remove(0);
        let ((centre, parts, _), mut exchanges) = (tables.star().divide(&initial), tables.star().exchanges());
        exchanges.retain(|exchange| !apart.contains(&tables.pair(*exchange)));
        exchanges.retain(|&exchange| {
            let is_kept =
                |leaf: usize| tables.exchanged_part(parts[leaf], exchange) == parts[exchanged_leaf(leaf, exchange)];
            (0..parts.len()).all(is_kept) && tables.exchanged_centre(centre, exchange) == centre
        });
        if !exchanges.is_empty() {
            tables.use_symmetry(&exchanges);
        }
        Self { exchanges, ..Self::default() }
    }

    pub(super) fn exchanges(&self) -> &[usize] {
        &self.exchanges
    }

    fn closure<T: Copy + Eq + std::hash::Hash>(&self, first: T, mut image: impl FnMut(T, usize) -> T) -> Vec<T> {
        let (mut all, mut seen, mut done) = (vec![first], FxHashSet::from_iter([first]), 0);
        while let Some(&value) = all.get(done) {
            all.extend(self.exchanges.iter().map(|it| image(value, *it)).filter(|image| seen.insert(*image)));
            done += 1;
        }
        all
    }

    /// Sorts the leaves of a state. Most images of it then become the same.
    pub(super) fn sort(&mut self, space: &mut Space<'_, '_>, state: &mut State) -> Exchanges {
        let (mut taken, mut at) = (Vec::new(), 0);
        while let Some(&exchange) = self.exchanges.get(at) {
            let [one, other] = [exchange, exchange + 1].map(|leaf| self.rank(space, state.sets[leaf]));
            let image = (one >= other).then(|| self.image(space, state, exchange));
            match image.filter(|image| one > other || (image.centre, &image.sets) < (state.centre, &state.sets)) {
                // Ranks that differ between images, in a model that is not symmetric, could be exchanged forever.
                Some(image) if taken.len() < state.sets.len().pow(2) => {
                    *state = image;
                    taken.push(exchange as u8);
                    at = at.saturating_sub(1);
                }
                Some(_) | None => at += 1,
            }
        }
        taken.into()
    }

    pub(super) fn image(&mut self, space: &mut Space<'_, '_>, state: &State, exchange: usize) -> State {
        space.tables.add_work(state.sets.len() as u64);
        let mut image = State { centre: space.tables.exchanged_centre(state.centre, exchange), ..state.clone() };
        for set in &mut image.sets {
            *set = *self.set_images.entry((*set, exchange)).or_insert_with(|| {
                let image = |it: &Member| Member { part: space.tables.exchanged_part(it.part, exchange), ..*it };
                let members = space.sets.get(*set).iter().map(image).collect();
                space.tables.hold(32);
                space.sets.number(members)
            });
        }
        image.sets.swap(exchange, exchange + 1);
        image
    }

    /// Larger sets come first, so that a state and one that covers it often have the same order.
    fn rank(&mut self, space: &mut Space<'_, '_>, set: SetIx) -> u64 {
        if let Some(rank) = self.ranks.get(&set) {
            return *rank;
        }
        let (members, mut sum) = (space.sets.get(set), 0_u32);
        for member in members.iter() {
            if !self.classes.contains_key(&member.part) {
                let images = self.closure(member.part, |part, exchange| space.tables.exchanged_part(part, exchange));
                self.classes.extend(images.into_iter().map(|image| (image, member.part)));
            }
            sum = sum.wrapping_add(FxBuildHasher.hash_one((self.classes[&member.part], member.cost)) as u32);
        }
        *self.ranks.entry(set).or_insert(u64::from(!(members.len() as u32)) << 32 | u64::from(sum))
    }
}
