//! Checks that renaming is a group action.
//!
//! An omitted state and its representative are images of each other. This requires that renaming by two permutations in
//! turn equals renaming by their composition, and that the identity changes nothing. A `Rename` that resets or sorts a
//! field breaks this, possibly without affecting any handler. So every value from the search is checked with each
//! permutation followed by each adjacent transposition in a group. Those generate all other permutations.

use super::{GoOn, first};
use crate::behaviour::Kind;
use crate::cluster::nodes::NodeGraphs;
use crate::cluster::rules::{Group, IDENTITY};

/// Renamings, each as the image of each node.
struct Compositions {
    /// Adjacent transpositions.
    exchanges: Vec<Box<[u8]>>,
    /// Their compositions, indexed by permutation and then by transposition.
    both: Vec<Vec<Box<[u8]>>>,
}

impl Compositions {
    fn of(group: &Group) -> Self {
        let neighbours = group.groups.iter().flat_map(|members| members.windows(2));
        let exchanges: Vec<Box<[u8]>> = neighbours
            .map(|pair| {
                let mut images: Box<[u8]> = group.images(IDENTITY).into();
                images.swap(pair[0], pair[1]);
                images
            })
            .collect();
        let after = |first: &[u8], then: &[u8]| first.iter().map(|node| then[usize::from(*node)]).collect();
        let with_each = |permutation| exchanges.iter().map(|then| after(group.images(permutation), then)).collect();
        let both = (0..group.order()).map(with_each).collect();
        Self { exchanges, both }
    }

    /// Whether `rename` acts on `value` as the group does.
    fn is_action(&self, group: &Group, value: u32, rename: &dyn Fn(u32, &[u8]) -> u32) -> bool {
        (0..group.order()).all(|permutation| {
            let once = rename(value, group.images(permutation));
            let mut both = self.exchanges.iter().zip(&self.both[permutation]);
            (permutation != IDENTITY || once == value)
                && both.all(|(then, both)| rename(once, then) == rename(value, both))
        })
    }
}

/// Describes a value for which two renamings in turn differ from their composition.
pub(super) fn misnamed(graphs: &NodeGraphs, group: &Group, go_on: GoOn<'_>) -> Option<String> {
    let compositions = Compositions::of(group);
    Kind::ALL.into_iter().find_map(|kind| {
        let rename = |value: u32, images: &[u8]| graphs.behaviour().rename(kind, value, images);
        first(graphs.behaviour().data().count(kind), go_on, &|ix| {
            let (value, text) = (ix as u32, |value| graphs.behaviour().text(kind, value));
            let is_action = compositions.is_action(group, value, &rename);
            (!is_action).then(|| {
                format!(
                    "renaming {} by two permutations in turn differs from renaming it by their composition",
                    text(value)
                )
            })
        })
    })
}

#[cfg(test)]
mod tests {
    use stateright::actor::Id;

    use super::*;
    use crate::model::{Rename, Renaming};
    use crate::store::Interner;

    fn is_action(rename: &dyn Fn(&Vec<Id>, &Renaming<'_>) -> Vec<Id>) -> bool {
        let group = Group::new(4, vec![vec![1, 2, 3]]).unwrap();
        let values: Interner<Vec<Id>> = Interner::default();
        let rename = |value: u32, images: &[u8]| values.intern(rename(values.get(value), &Renaming::new(images)));
        let lists = [&[1, 2][..], &[2, 0]].map(|ids| values.intern(ids.iter().map(|id| Id::from(*id)).collect()));
        lists.iter().all(|value| Compositions::of(&group).is_action(&group, *value, &rename))
    }

    #[test]
    fn a_renaming_that_loses_something_is_found() {
        assert!(is_action(&|ids, names| ids.rename(names)));
        assert!(!is_action(&|ids, names| {
            let mut ids = ids.rename(names);
            ids.sort();
            ids
        }));
        // Correct for a swap, but wrong for a cycle of three.
        assert!(!is_action(&|ids, names| {
            let from = |id: &Id| (0..4).map(Id::from).find(|other| names.id(*other) == *id);
            ids.iter().filter_map(from).collect()
        }));
    }
}
