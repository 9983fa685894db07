//! In which ways can interchangeable members change names?
//!
//! A permutation is the list of the new ids, or *images*, of all nodes. For a server 0 and the interchangeable clients
//! 1, 2 and 3 there are six, numbered in lexicographic order:
//!
//! | number | 0 | 1 | 2 | 3 | 4 | 5 |
//! |---|---|---|---|---|---|---|
//! | images | 0 1 2 3 | 0 1 3 2 | 0 2 1 3 | 0 2 3 1 | 0 3 1 2 | 0 3 2 1 |
//!
//! So a number has one digit for each member: the index of its image among those that are still free, whose count is
//! the digit's base. Number 3 has the digits 1 of 3, 1 of 2, and 0 of 1. With several groups, the first has the highest
//! digits.
//!
//! Numbers 1 and 2 are the *exchanges*: each swaps two neighbours of a group.

use crate::behaviour::{MemberInfo, Outline};
use crate::error::BuildError;

/// Maximum number of permutations.
const ORDER_MAX: usize = 5_040;
/// Maximum words in a state under symmetry.
pub(crate) const WORDS_MAX: usize = 96;
/// Maximum members of a cluster under symmetry.
pub(crate) const NODES_MAX: usize = 32;

/// All permutations of some nodes within their groups. Number [`IDENTITY`] leaves everything as it is.
#[derive(Clone, Debug)]
pub(crate) struct Group {
    /// The members that are interchangeable, group by group, ascending.
    pub(crate) groups: Vec<Vec<usize>>,
    /// The image of each node, indexed by permutation.
    images: Vec<Box<[u8]>>,
    /// The preimage of each node, indexed by permutation.
    sources: Vec<Box<[u8]>>,
    exchanges: Vec<usize>,
}

/// The permutation that changes nothing.
pub(crate) const IDENTITY: usize = 0;

impl Group {
    /// The permutations of a protocol's members within these groups, for states of `word_count` words.
    ///
    /// # Errors
    /// If the groups are invalid or too large.
    pub(super) fn of_members(
        outline: &Outline,
        groups: Vec<Vec<usize>>,
        word_count: usize,
    ) -> Result<Self, BuildError> {
        if outline.members.len() > NODES_MAX || word_count > WORDS_MAX {
            return Err(BuildError::TooManyMembers { max: NODES_MAX });
        }
        check_groups(&groups, &outline.members)?;
        Self::new(outline.members.len(), groups)
    }

    /// The permutations of `node_count` nodes that keep every node in its group.
    ///
    /// # Errors
    /// If there are too many.
    pub(crate) fn new(node_count: usize, groups: Vec<Vec<usize>>) -> Result<Self, BuildError> {
        let order = groups.iter().try_fold(1_usize, |order, group| order.checked_mul(factorial(group.len())?));
        if node_count > usize::from(u8::MAX) || order.is_none_or(|order| order > ORDER_MAX) {
            return Err(BuildError::TooManyOrders { sizes: groups.iter().map(Vec::len).collect(), max: ORDER_MAX });
        }

        // The groups are disjoint, so each permutation of one combines with each of the others.
        let mut images = vec![(0..node_count).map(|node| node as u8).collect::<Box<[u8]>>()];
        for group in &groups {
            images = images.iter().flat_map(|images| with_group_permuted(images, group)).collect();
        }
        debug_assert_eq!(Some(images.len()), order);

        let sources = images.iter().map(|images| inverse(images)).collect();
        let exchanges = (0..images.len()).filter(|ix| is_exchange(&images[*ix], &groups)).collect();
        Ok(Self { groups, images, sources, exchanges })
    }

    /// Number of permutations.
    pub(crate) fn order(&self) -> usize {
        self.images.len()
    }

    /// The image of each node.
    pub(crate) fn images(&self, permutation: usize) -> &[u8] {
        &self.images[permutation]
    }

    /// The preimage of each node.
    pub(crate) fn sources(&self, permutation: usize) -> &[u8] {
        &self.sources[permutation]
    }

    /// Calls `each` with every permutation in which `fits(member, position)` holds for all members.
    pub(crate) fn each_fitting(&self, fits: &impl Fn(usize, usize) -> bool, each: &mut impl FnMut(usize)) {
        self.place(0, 0, 0, 0, fits, each);
    }

    /// Places member `member_ix` of a group and all later members. `taken` is a bit set of the group's occupied
    /// positions. `begun` is the permutation's number so far, with one digit for each member: its index among the free
    /// positions.
    fn place(
        &self,
        group_ix: usize,
        member_ix: usize,
        taken: u32,
        begun: usize,
        fits: &impl Fn(usize, usize) -> bool,
        each: &mut impl FnMut(usize),
    ) {
        let Some(group) = self.groups.get(group_ix) else { return each(begun) };
        if member_ix == group.len() {
            return self.place(group_ix + 1, 0, 0, begun, fits, each);
        }

        // A free position counts for the digit even if it does not fit, so the numbers stay those of all permutations.
        let mut digit = 0;
        for (place_ix, place) in group.iter().enumerate() {
            if taken >> place_ix & 1 == 1 {
                continue;
            }
            if fits(group[member_ix], *place) {
                let begun = begun * (group.len() - member_ix) + digit;
                self.place(group_ix, member_ix + 1, taken | 1 << place_ix, begun, fits, each);
            }
            digit += 1;
        }
    }

    /// The permutations that exchange two neighbours in a group. They generate all others.
    pub(crate) fn exchanges(&self) -> &[usize] {
        &self.exchanges
    }

    /// All but the identity.
    pub(crate) fn others(&self) -> std::ops::Range<usize> {
        1..self.order()
    }

    /// Whether the node becomes the first of its group.
    pub(crate) fn is_first(&self, node: usize, permutation: usize) -> bool {
        let image = self.image_of_node(node, permutation);
        self.groups.iter().any(|group| group[0] == image)
    }

    pub(crate) fn image_of_node(&self, node: usize, permutation: usize) -> usize {
        usize::from(self.images(permutation)[node])
    }
}

/// `None` if it overflows.
fn factorial(count: usize) -> Option<usize> {
    (2..=count).try_fold(1, usize::checked_mul)
}

/// Whether a permutation swaps two neighbours of a group, and moves nothing else.
fn is_exchange(images: &[u8], groups: &[Vec<usize>]) -> bool {
    let moved: Vec<usize> = (0..images.len()).filter(|node| usize::from(images[*node]) != *node).collect();
    let mut neighbours = groups.iter().flat_map(|members| members.windows(2));
    moved.len() == 2 && neighbours.any(|pair| moved.iter().all(|node| pair.contains(node)))
}

/// Refuses groups that overlap, or mix roles. Faults target roles, so members of different roles are not
/// interchangeable.
fn check_groups(groups: &[Vec<usize>], members: &[MemberInfo]) -> Result<(), BuildError> {
    let mut grouped = groups.concat();
    grouped.sort_unstable();
    let has_overlap = grouped.array_windows().any(|[one, next]| one == next);

    if has_overlap || !groups.iter().all(|group| is_of_one_role(group, members)) {
        return Err(BuildError::Misdeclared("interchangeable members must share a role, and groups must not overlap"));
    }
    Ok(())
}

/// Whether all nodes of a group exist, and have the role of the first.
fn is_of_one_role(group: &[usize], members: &[MemberInfo]) -> bool {
    let Some(first) = members.get(group[0]) else { return false };
    group.iter().all(|node| members.get(*node).is_some_and(|member| member.role == first.role))
}

/// Composes `images`, which leaves `group` fixed, with each permutation of `group`, starting with the identity.
fn with_group_permuted(images: &[u8], group: &[usize]) -> Vec<Box<[u8]>> {
    let mut all = Vec::new();
    let mut left: Vec<usize> = group.to_vec();
    extend(images, group, &mut left, &mut Vec::new(), &mut all);
    all
}

/// Appends each permutation in which the first members of `group` have the images `begun`, and the others those in
/// `left`.
fn extend(images: &[u8], group: &[usize], left: &mut Vec<usize>, begun: &mut Vec<usize>, all: &mut Vec<Box<[u8]>>) {
    if left.is_empty() {
        let mut images: Box<[u8]> = images.into();
        group.iter().zip(begun.iter()).for_each(|(node, image)| images[*node] = *image as u8);
        all.push(images);
    }

    // Each image goes back to its place, so `left` keeps its order, and the permutations come in that of their numbers.
    for at in 0..left.len() {
        let image = left.remove(at);
        begun.push(image);
        extend(images, group, left, begun, all);
        begun.pop();
        left.insert(at, image);
    }
}

fn inverse(images: &[u8]) -> Box<[u8]> {
    let mut sources = vec![0; images.len()];
    images.iter().enumerate().for_each(|(node, image)| sources[usize::from(*image)] = node as u8);
    sources.into_boxed_slice()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_permutation_is_there_once_and_the_identity_first() {
        let group = Group::new(6, vec![vec![1, 2, 3], vec![4, 5]]).unwrap();
        assert_eq!(group.order(), 12);
        assert_eq!(group.images(IDENTITY), [0, 1, 2, 3, 4, 5]);
        let distinct: BTreeSet<&[u8]> = (0..12).map(|permutation| group.images(permutation)).collect();
        assert_eq!(distinct.len(), 12);
        for permutation in 0..12 {
            let images = group.images(permutation);
            let sources = group.sources(permutation);
            assert!((0..6).all(|node| usize::from(sources[usize::from(images[node])]) == node));
            assert_eq!(images[0], 0);
            assert!([4, 5].contains(&images[4]));
        }
    }

    #[test]
    fn fitting_permutations_are_enumerated() {
        let group = Group::new(7, vec![vec![0, 2, 4, 6], vec![1, 5]]).unwrap();
        let rules: [fn(usize, usize) -> bool; 4] =
            [|_, _| true, |from, to| from == to, |from, to| from / 3 == to / 3, |from, to| from != to];
        for fits in rules {
            let mut found = Vec::new();
            group.each_fitting(&fits, &mut |permutation| found.push(permutation));
            let is_fitting = |ix: &usize| {
                let moved = group.groups.iter().flatten().copied();
                moved.map(|node| (node, usize::from(group.images(*ix)[node]))).all(|(from, to)| fits(from, to))
            };
            assert_eq!(found, (0..group.order()).filter(is_fitting).collect::<Vec<_>>());
        }
    }

    #[test]
    fn too_many_are_refused() {
        assert_eq!(Group::new(7, vec![(0..7).collect()]).unwrap().order(), 5_040);
        assert!(Group::new(8, vec![(0..8).collect()]).unwrap_err().to_string().contains("groups of 8"));
        assert!(Group::new(70, vec![(0..70).collect()]).is_err());
    }
}
