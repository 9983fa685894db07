//! Interchangeable leaves.
//!
//! Nothing is assumed about the model. Each row and each echo that the search uses is compared with its image under
//! every exchange, and so are those images. The images of a run are therefore runs. This saves no call of a handler,
//! but the orders of the leaves, which are far more.

use std::hash::BuildHasher;

use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

use super::guards::Guard;
use super::sets::{Member, SetIx};
use super::space::{Space, State};
use super::stored::Exchanges;
use super::tables::{Place, Stop, Tables};
use crate::system::{ActionKind, Budgets, Centre, Echo, Part, StarRow};

/// The leaf that an exchange maps this one to.
pub(super) fn exchanged_leaf(leaf: usize, exchange: usize) -> usize {
    match leaf.checked_sub(exchange) {
        Some(0) => leaf + 1,
        Some(1) => leaf - 1,
        _ => leaf,
    }
}

/// The ends of a move, its echoes, its cost, its kind, and whether it is owed.
type MoveShape = (Centre, Option<Part>, Vec<Echo>, Budgets, ActionKind, bool);

/// A row without the numbers of its instances, in a fixed order.
#[derive(PartialEq)]
struct Shape {
    moves: Vec<MoveShape>,
    owed: Vec<(ActionKind, bool)>,
    ticked: Option<u32>,
    is_waiting: bool,
}

#[derive(Default)]
pub(super) struct Orbits {
    /// The exchanges that leave the initial state as it is.
    exchanges: Vec<usize>,
    /// How many rows and echoes were compared.
    row_count: usize,
    echo_count: usize,
    /// A number that is equal for the images of a part, and one for those of a set.
    classes: FxHashMap<Part, u32>,
    ranks: FxHashMap<SetIx, u64>,
    set_images: FxHashMap<(SetIx, usize), SetIx>,
}

impl Orbits {
    pub(super) fn new(tables: &mut Tables<'_, '_>) -> Self {
        let initial = tables.system().initial().swap_remove(0);
        let ((centre, parts, _), mut exchanges) = (tables.star().divide(&initial), tables.star().exchanges());
        exchanges.retain(|&exchange| {
            let is_kept =
                |leaf: usize| tables.exchanged_part(parts[leaf], exchange) == parts[exchanged_leaf(leaf, exchange)];
            (0..parts.len()).all(is_kept) && tables.exchanged_centre(centre, exchange) == centre
        });
        Self { exchanges, ..Self::default() }
    }

    pub(super) fn exchanges(&self) -> &[usize] {
        &self.exchanges
    }

    /// Compares the new rows and echoes with their images.
    pub(super) fn verify(&mut self, tables: &mut Tables<'_, '_>) -> Result<(), Stop> {
        if self.exchanges.is_empty() || tables.lacks(Guard::SymmetricSteps) {
            return Ok(());
        }
        while let Some((centre, part)) = tables.nth_row(self.row_count) {
            let row = tables.row(centre, part)?;
            for &exchange in &self.exchanges {
                let image = exchanged(tables, (centre, part), exchange);
                let there = tables.row(image.0, image.1)?;
                let is_same = exchanged(tables, image, exchange) == (centre, part)
                    && shape(tables, &row, part.is_some(), Some(exchange))
                        == shape(tables, &there, part.is_some(), None);
                is_same.then_some(()).ok_or(Stop::Asymmetry)?;
            }
            tables.spend((self.exchanges.len() * (4 + 3 * row.moves.len())) as u64)?;
            self.row_count += 1;
        }
        while let Some((echo, part)) = tables.nth_echo(self.echo_count) {
            for &exchange in &self.exchanges {
                let echo_image = tables.star().exchanged_echo(echo, exchange).ok_or(Stop::Asymmetry)?;
                let (after, image) = (tables.echoed(echo, part), tables.exchanged_part(part, exchange));
                let is_same = tables.exchanged_part(after, exchange) == tables.echoed(echo_image, image);
                is_same.then_some(()).ok_or(Stop::Asymmetry)?;
            }
            tables.spend(8 * self.exchanges.len() as u64)?;
            self.echo_count += 1;
        }
        Ok(())
    }

    /// A centre and a part, and all their images.
    pub(super) fn orbit(&self, tables: &mut Tables<'_, '_>, first: Place) -> Vec<Place> {
        self.closure(first, |pair, exchange| exchanged(tables, pair, exchange))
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

fn exchanged(tables: &mut Tables<'_, '_>, (centre, part): Place, exchange: usize) -> Place {
    (tables.exchanged_centre(centre, exchange), part.map(|part| tables.exchanged_part(part, exchange)))
}

/// The shape of a row, or of its image. `None` if an echo has no image.
fn shape(tables: &mut Tables<'_, '_>, row: &StarRow, has_part: bool, exchange: Option<usize>) -> Option<Shape> {
    let mut moves = Vec::with_capacity(row.moves.len());
    for step in &row.moves {
        let (centre, part) =
            exchange.map_or((step.centre, step.part), |it| exchanged(tables, (step.centre, step.part), it));
        let image =
            |(_, echo): &(usize, Echo)| exchange.map_or(Some(*echo), |it| tables.star().exchanged_echo(*echo, it));
        let mut echoes = step.echoes.iter().map(image).collect::<Option<Vec<_>>>()?;
        echoes.sort_unstable();
        let is_owed = row.owed.iter().any(|owed| owed.instance == step.instance);
        moves.push((centre, part, echoes, step.cost, step.instance.kind, is_owed));
    }
    let mut owed: Vec<_> = row.owed.iter().map(|it| (it.instance.kind, it.is_deadline)).collect();
    moves.sort_unstable();
    owed.sort_unstable();
    let ticked = row.ticked.map(|ticked| match exchange {
        Some(exchange) if has_part => tables.exchanged_part(ticked, exchange),
        Some(exchange) => tables.exchanged_centre(ticked, exchange),
        None => ticked,
    });
    Some(Shape { moves, owed, ticked, is_waiting: row.is_waiting })
}
