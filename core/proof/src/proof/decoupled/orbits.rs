//! Which one of the states that differ only in the order of their nodes does the search keep?
//!
//! A decoupled state has a *centre* (the servers), and for each *leaf* (a client) a set of *parts*: its possible states
//! with their messages. An *exchange* swaps two neighbouring leaves, and renames them in the centre and in all
//! parts. The result is an *image*. The search gives each new state the [anchor](super::anchors) of its centre,
//! and sorts the leaves that this does not distinguish, with the larger sets first:
//!
//! ```text
//!                     centre       set of A                       set of B
//! a successor         taken by B   done                           granted, holding, releasing
//! its image           taken by A   granted, holding, releasing    done
//! ```
//!
//! The nodes of the centre, its *hubs*, are exchanged too: the servers of a quorum, for example. They have no sets to
//! sort by, and they are few. So the search sorts the leaves for each order of the hubs, and keeps the least result.
//!
//! Nothing is assumed about the model. Each call of its code and each result of a condition is
//! [compared](StarTables::verify_symmetry) with all its images. The images of a run are therefore runs with the same
//! findings, and any image can stand for a state. So the order need not be canonical: a bad one only costs states. This
//! saves no call of a handler, but the orders of the leaves, which are far more.

use std::hash::BuildHasher;

use quorate_system::system::{Centre, Exchange, Part};
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

use super::anchors::Anchors;
use super::sets::{SetIx, SetMember};
use super::space::{StarSpace, StarState};
use super::stored::Exchanges;
use super::tables::StarTables;

/// Only so many exchanges of hubs are used. They give up to 24 orders, each of which is tried for each successor.
const HUB_EXCHANGES_MAX: usize = 3;

/// Sorts the interchangeable nodes of states.
#[derive(Default)]
pub(super) struct StarOrbits {
    /// The exchanges in use: those of leaves, and then those of hubs. Invariant: each leaves the initial state as it is.
    exchanges: Vec<Exchange>,
    /// How many of them are of leaves.
    leaf_exchange_count: usize,
    anchors: Anchors,
    /// The results of [`class`](Self::class) so far.
    classes: FxHashMap<Part, Part>,
    /// The results of [`rank`](Self::rank) so far.
    ranks: FxHashMap<SetIx, u64>,
    /// The image of a set, by the set and the exchange.
    set_images: FxHashMap<(SetIx, Exchange), SetIx>,
}

impl StarOrbits {
    /// Chooses the exchanges of a round, and makes the tables verify them. It takes those that the star offers,
    /// unless their two nodes are kept `apart`, or they change the initial state: the image of a run must start where
    /// the run does.
    pub(super) fn new(tables: &mut StarTables<'_, '_>, apart: &[[usize; 2]]) -> Self {
        let initial = tables.system().initial().swap_remove(0);
        let (centre, parts, _) = tables.star().divide(&initial);

        let mut exchanges = Vec::new();
        for exchange in tables.star().exchanges() {
            let is_apart = apart.contains(&tables.exchanged_nodes(exchange));
            if !is_apart && is_own_image(tables, centre, &parts, exchange) {
                exchanges.push(exchange);
            }
        }

        let leaf_exchange_count = exchanges.partition_point(|exchange| exchange.first_leaf().is_some());
        exchanges.truncate(leaf_exchange_count + HUB_EXCHANGES_MAX);

        if !exchanges.is_empty() {
            tables.use_symmetry(&exchanges);
        }
        Self { exchanges, leaf_exchange_count, ..Self::default() }
    }

    /// The exchanges in use.
    pub(super) fn exchanges(&self) -> &[Exchange] {
        &self.exchanges
    }

    /// Replaces a state by one of its images, and returns the exchanges that lead there. Most images of one state become
    /// the same.
    pub(super) fn sort(&mut self, space: &mut StarSpace<'_, '_>, state: &mut StarState) -> Exchanges {
        let mut images = self.orders_of_hubs(space, state);
        for (image, taken) in &mut images {
            self.sort_leaves(space, image, taken);
        }

        let least = images.into_iter().min_by(|(one, _), (other, _)| numbers(one).cmp(&numbers(other)));
        let (image, taken) = least.expect("a state is its own image");
        *state = image;
        taken.into()
    }

    /// A state and its distinct images under the exchanges of hubs, each with the exchanges that lead to it.
    fn orders_of_hubs(&mut self, space: &mut StarSpace<'_, '_>, state: &StarState) -> Vec<(StarState, Vec<Exchange>)> {
        let mut images = vec![(state.clone(), Vec::new())];

        // Each exchange brings in one more hub, which then moves left through every place of each order so far.
        for last in self.leaf_exchange_count..self.exchanges.len() {
            for (mut image, mut taken) in images.clone() {
                for at in (self.leaf_exchange_count..=last).rev() {
                    image = self.image(space, &image, self.exchanges[at]);
                    taken.push(self.exchanges[at]);
                    if images.iter().all(|(known, _)| *known != image) {
                        images.push((image.clone(), taken.clone()));
                    }
                }
            }
        }

        images
    }

    /// Replaces a state by an image with sorted leaves, and adds the exchanges that lead there to `taken`.
    ///
    /// The centre becomes its [anchor](super::anchors), and stays that. The rest is an insertion sort by swaps of neighbours:
    /// after a swap, it looks at the previous pair again.
    fn sort_leaves(&mut self, space: &mut StarSpace<'_, '_>, state: &mut StarState, taken: &mut Vec<Exchange>) {
        let of_leaves = &self.exchanges[..self.leaf_exchange_count];
        let to_anchor = self.anchors.path(&mut space.tables, of_leaves, state.centre);
        for &exchange in to_anchor.iter().flatten() {
            *state = self.image(space, state, exchange);
            taken.push(exchange);
        }

        // In a model that is not symmetric, ranks can differ between images, and leaves could be exchanged forever.
        let taken_max = taken.len() + state.sets.len().pow(2);

        let mut at = 0;
        while at < self.leaf_exchange_count {
            let exchange = self.exchanges[at];
            let keeps_anchor =
                to_anchor.is_none() || space.tables.exchanged_centre(state.centre, exchange) == state.centre;
            if keeps_anchor
                && let Some(image) = self.better_image(space, state, exchange)
                && taken.len() < taken_max
            {
                *state = image;
                taken.push(exchange);
                at = at.saturating_sub(1);
            } else {
                at += 1;
            }
        }
    }

    /// The image of a state under an exchange, if it is sorted better: the two leaves get ascending ranks. Between
    /// equal ranks, the smaller [`numbers`] win, so that both orders choose the same state.
    fn better_image(
        &mut self,
        space: &mut StarSpace<'_, '_>,
        state: &StarState,
        exchange: Exchange,
    ) -> Option<StarState> {
        let leaf = exchange.first_leaf()?;
        let first_rank = self.rank(space, state.sets[leaf]);
        let second_rank = self.rank(space, state.sets[leaf + 1]);
        if first_rank < second_rank {
            return None;
        }

        let image = self.image(space, state, exchange);
        let is_better = first_rank > second_rank || numbers(&image) < numbers(state);
        is_better.then_some(image)
    }

    /// The image of a state under an exchange. All sets are renamed, since the part of a third leaf may name the two.
    pub(super) fn image(&mut self, space: &mut StarSpace<'_, '_>, state: &StarState, exchange: Exchange) -> StarState {
        space.tables.add_work(state.sets.len() as u64);

        let mut image = StarState { centre: space.tables.exchanged_centre(state.centre, exchange), ..state.clone() };
        for set in &mut image.sets {
            *set = *self.set_images.entry((*set, exchange)).or_insert_with(|| exchanged_set(space, *set, exchange));
        }
        exchange.reorder(&mut image.sets);

        image
    }

    /// The key by which sets are sorted. Exchanges of leaves do not change it, because it depends only on the
    /// [classes](Self::class) and costs of the members, in any order.
    ///
    /// Larger sets have smaller ranks, so that a state and one that covers it often have the same order.
    fn rank(&mut self, space: &mut StarSpace<'_, '_>, set: SetIx) -> u64 {
        if let Some(rank) = self.ranks.get(&set) {
            return *rank;
        }

        let members = space.sets.members(set);
        let mut hash_sum = 0_u32;
        for member in members.iter() {
            let class = self.class(&mut space.tables, member.part);
            hash_sum = hash_sum.wrapping_add(FxBuildHasher.hash_one((class, member.cost)) as u32);
        }

        let rank = (u64::from(!(members.len() as u32)) << 32) | u64::from(hash_sum);
        self.ranks.insert(set, rank);
        rank
    }

    /// A number that a part shares with its [orbit](Self::orbit): the first of them whose class was asked for.
    fn class(&mut self, tables: &mut StarTables<'_, '_>, part: Part) -> Part {
        if let Some(class) = self.classes.get(&part) {
            return *class;
        }

        for image in self.orbit(tables, part) {
            self.classes.insert(image, part);
        }

        part
    }

    /// A part, and all parts that exchanges of leaves make of it.
    fn orbit(&self, tables: &mut StarTables<'_, '_>, first: Part) -> Vec<Part> {
        let mut orbit = vec![first];
        let mut seen = FxHashSet::from_iter([first]);

        let mut done_count = 0;
        while let Some(&part) = orbit.get(done_count) {
            for &exchange in &self.exchanges[..self.leaf_exchange_count] {
                let image = tables.exchanged_part(part, exchange);
                if seen.insert(image) {
                    orbit.push(image);
                }
            }
            done_count += 1;
        }

        orbit
    }
}

/// The numbers of the centre and the sets of a state. They order its images in an arbitrary but fixed way.
fn numbers(state: &StarState) -> (Centre, &[SetIx]) {
    (state.centre, &state.sets)
}

/// Whether an exchange maps the real state with this centre and these parts, indexed by leaf, to itself.
fn is_own_image(tables: &mut StarTables<'_, '_>, centre: Centre, parts: &[Part], exchange: Exchange) -> bool {
    for (leaf, &part) in parts.iter().enumerate() {
        if tables.exchanged_part(part, exchange) != parts[exchange.image_of_leaf(leaf)] {
            return false;
        }
    }

    tables.exchanged_centre(centre, exchange) == centre
}

/// Computes the set of the images of a set's members, with the same costs. It counts the memory of a cache entry.
fn exchanged_set(space: &mut StarSpace<'_, '_>, set: SetIx, exchange: Exchange) -> SetIx {
    let mut images: Vec<SetMember> = space.sets.members(set).to_vec();
    for member in &mut images {
        member.part = space.tables.exchanged_part(member.part, exchange);
    }

    space.tables.hold(32);
    space.sets.intern(images)
}
