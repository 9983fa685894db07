//! Which partitions can the network have, and which messages pass in each?
//!
//! A state has the number of its *split*. Three nodes have three splits into two sides, each a list of the side of each
//! node: `[0, 0, 1]`, `[0, 1, 0]` and `[0, 1, 1]`.
//!
//! `[1, 1, 0]` would be the first one again, so sides have *canonical* numbers. Side 0 has the nodes that may not be
//! cut off, or else the first node. The other sides are numbered in the order of their first nodes.
//!
//! A partition that is one-way, or cuts only some links, has no sides. It is a *cut*: a list of directions.

use quorate_system::sort::Arrange;
use quorate_system::system::Word;

use super::links::{self, Links};
use crate::error::BuildError;
use crate::model::Partitions;

/// Maximum number of splits in a cluster.
const SPLITS_MAX: usize = 1 << 16;

/// The split number for an unpartitioned network.
pub(crate) const WHOLE: Word = 0;

/// All possible splits, numbered from 1. [`WHOLE`] means no split.
#[derive(Clone, Debug, Default)]
pub(crate) struct Splits {
    /// The side of each node, by number of the split less 1.
    sides: Vec<Box<[u8]>>,
    /// One-way or partial partitions, likewise, and sorted. Invariant: this or `sides` is empty.
    cuts: Vec<Links>,
}

impl Splits {
    /// Every split of the members into two or more sides. Members that may not be cut off stay on the first side.
    ///
    /// # Errors
    /// If there are too many.
    pub(crate) fn new(may_be_cut_off: &[bool], partitions: &Partitions) -> Result<Self, BuildError> {
        let mut splits = Self::default();
        splits.extend(may_be_cut_off, partitions.sides, &mut Vec::new())?;
        Ok(splits)
    }

    /// Every partition of the shape that `partitions` selects.
    ///
    /// # Errors
    /// If there are too many.
    pub(super) fn shaped(may_be_cut_off: &[bool], partitions: &Partitions) -> Result<Self, BuildError> {
        let cuts = match partitions.links {
            _ if !partitions.total.allows_any() => Vec::new(),
            Some(most) => links::of_links(may_be_cut_off, most, partitions.one_way)?,
            None if partitions.one_way => links::of_sides(&Self::new(may_be_cut_off, partitions)?.sides)?,
            None => return Self::new(may_be_cut_off, partitions),
        };
        Ok(Self { sides: Vec::new(), cuts })
    }

    /// One partition, which cuts these links.
    pub(super) fn only(cut: Links) -> Self {
        Self { sides: Vec::new(), cuts: vec![cut] }
    }

    /// The links that a one-way or partial partition cuts.
    pub(crate) fn cut(&self, split: Word) -> Option<&Links> {
        self.cuts.get((split as usize).checked_sub(1)?)
    }

    /// Adds the canonical splits in which the first nodes have the sides `begun`.
    fn extend(&mut self, may_be_cut_off: &[bool], most_sides: u8, begun: &mut Vec<u8>) -> Result<(), BuildError> {
        let node = begun.len();
        if node == may_be_cut_off.len() {
            return self.add(begun);
        }

        // A node joins a side that is in use, or opens the next one. Side 0 is always in use, by the anchor.
        let next_side = begun.iter().max().map_or(1, |highest| highest + 1);
        let stays = !may_be_cut_off[node] || node == anchor(may_be_cut_off);
        let highest = if stays { 0 } else { next_side.min(most_sides - 1) };
        for side in 0..=highest {
            begun.push(side);
            self.extend(may_be_cut_off, most_sides, begun)?;
            begun.pop();
        }
        Ok(())
    }

    /// Adds a split, unless it has all nodes on one side.
    fn add(&mut self, sides: &[u8]) -> Result<(), BuildError> {
        if sides.iter().any(|side| *side > 0) {
            self.sides.push(sides.into());
        }
        if self.sides.len() > SPLITS_MAX {
            return Err(BuildError::TooManyPartitions { node_count: sides.len() });
        }
        Ok(())
    }

    /// Number of splits, excluding [`WHOLE`].
    pub(crate) fn count(&self) -> u32 {
        (self.sides.len() + self.cuts.len()) as u32
    }

    /// Whether a message passes from one node to another.
    pub(crate) fn connects(&self, split: Word, from: usize, to: usize) -> bool {
        if let Some(cut) = self.cut(split) {
            return !cut.contains(&(from, to));
        }
        split == WHOLE || {
            let sides = &self.sides[split as usize - 1];
            sides[from] == sides[to]
        }
    }

    /// Whether a split cuts either direction between two nodes.
    pub(crate) fn separates(&self, split: Word, one: usize, other: usize) -> bool {
        !self.connects(split, one, other) || !self.connects(split, other, one)
    }

    /// The split after the nodes have changed names: each takes the place of its preimage in `sources`. `split` is not
    /// [`WHOLE`].
    ///
    /// # Panics
    /// If the permutation does not preserve `may_be_cut_off`. One within roles does.
    pub(crate) fn image(&self, split: Word, sources: &[u8], may_be_cut_off: &[bool]) -> Word {
        if let Some(cut) = self.cut(split) {
            let at = self.cuts.binary_search(&links::image(cut, sources));
            return at.expect("cuts are permuted like the nodes that may be cut off") as Word + 1;
        }

        let sides = &self.sides[split as usize - 1];
        let moved: Vec<u8> = sources.iter().map(|source| sides[usize::from(*source)]).collect();
        let image = canonical(&moved, anchor(may_be_cut_off));
        let at = self.sides.iter().position(|sides| *sides == image);
        at.expect("splits are permuted like the nodes that may be cut off") as Word + 1
    }

    /// The nodes on each side, the sides by their first node; nothing for the whole network.
    pub(crate) fn sides(&self, split: Word) -> Vec<Vec<usize>> {
        let Some(sides) = (split as usize).checked_sub(1).map(|ix| &self.sides[ix]) else { return Vec::new() };
        let side_count = sides.iter().max().map_or(0, |highest| highest + 1);
        let mut sides: Vec<Vec<usize>> =
            (0..side_count).map(|side| (0..sides.len()).filter(|node| sides[*node] == side).collect()).collect();
        sides.arrange();
        sides
    }
}

/// A node that is on side 0 in every split.
fn anchor(may_be_cut_off: &[bool]) -> usize {
    may_be_cut_off.iter().position(|may| !may).unwrap_or(0)
}

/// The same division of the nodes, with canonical numbers for its sides.
fn canonical(sides: &[u8], anchor: usize) -> Box<[u8]> {
    // Indexed by the new number of a side: its old one.
    let mut numbered = vec![sides[anchor]];
    let mut renumbered = Vec::with_capacity(sides.len());
    for side in sides {
        let number = numbered.iter().position(|known| known == side).unwrap_or(numbered.len());
        if number == numbered.len() {
            numbered.push(*side);
        }
        renumbered.push(number as u8);
    }
    renumbered.into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::Budget;

    fn splits(may_be_cut_off: &[bool], sides: u8) -> Splits {
        let partitions = Partitions { total: Budget::AtMost(1), sides, ..Partitions::default() };
        Splits::new(may_be_cut_off, &partitions).unwrap()
    }

    #[test]
    fn split_count_matches_set_partitions() {
        // Two sides: 2^(n-1) - 1. Any number of sides: Bell's numbers, less the whole network.
        assert_eq!([2, 3, 4, 5].map(|n| splits(&vec![true; n], 2).count()), [1, 3, 7, 15]);
        assert_eq!([2, 3, 4, 5].map(|n| splits(&vec![true; n], 5).count()), [1, 4, 14, 51]);
        assert_eq!([2, 3, 4, 5].map(|n| splits(&vec![true; n], 3).count()), [1, 4, 13, 40]);
    }

    #[test]
    fn untargeted_nodes_stay_on_the_first_side() {
        let splits = splits(&[true, false, true], 2);
        let sides: Vec<_> = (1..=splits.count()).map(|split| splits.sides(split)).collect();
        assert_eq!(sides, [vec![vec![0, 1], vec![2]], vec![vec![0], vec![1, 2]], vec![vec![0, 2], vec![1]]]);
        assert!(splits.connects(WHOLE, 0, 1) && !splits.connects(2, 0, 1) && splits.connects(2, 1, 2));
    }

    #[test]
    fn an_image_is_a_split_of_the_same_sides() {
        for (may, most) in [(vec![true; 4], 2), (vec![true; 4], 4), (vec![true, false, true, true], 3)] {
            let splits = splits(&may, most);
            let sources = [2, 1, 3, 0];
            for split in 1..=splits.count() {
                let image = splits.image(split, &sources, &may);
                for (one, other) in (0..4).flat_map(|one| (0..4).map(move |other| (one, other))) {
                    let before = splits.connects(split, sources[one].into(), sources[other].into());
                    assert_eq!(splits.connects(image, one, other), before);
                }
            }
        }
    }

    #[test]
    fn too_many_are_refused() {
        let partitions = Partitions { total: Budget::Unlimited, ..Partitions::default() };
        assert!(Splits::new(&[true; 70], &partitions).unwrap_err().to_string().contains("70 nodes"));
        let one = [true].into_iter().chain([false; 69]).collect::<Vec<_>>();
        assert_eq!(Splits::new(&one, &partitions).unwrap().count(), 1);
    }
}
