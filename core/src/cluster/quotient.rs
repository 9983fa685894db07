//! The symmetry group and the caches of images.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicUsize, Ordering};

use super::group::Group;
use crate::behaviour::{MemberInfo, Outline};
use crate::store::memo::PairMemo;
use crate::store::table::Table;

/// Maximum words in a state under symmetry.
pub(super) const WORDS_MAX: usize = 96;
/// Maximum members of a cluster under symmetry.
pub(super) const NODES_MAX: usize = 32;

/// The symmetry group and the caches of images.
pub(super) struct Quotient {
    pub(super) group: Group,
    /// By node.
    pub(super) images: Vec<Images>,
    /// The images of each history, laid out like those of words.
    pub(super) histories: Table<Box<[AtomicU32]>>,
    /// (split, permutation) -> split.
    pub(super) splits: PairMemo,
    /// By history: a hash of its content.
    pub(super) history_digests: Table<u32>,
    /// Whether images are compared by their numbers, as an old checkpoint requires, and not by content.
    by_number: AtomicBool,
    /// Number of rows of images.
    row_count: AtomicUsize,
    /// The first asymmetry found.
    pub(super) asymmetry: OnceLock<String>,
}

/// An image that was not needed yet.
const UNKNOWN: u32 = u32::MAX;

/// Cached images of one node's values.
#[derive(Default)]
pub(super) struct Images {
    /// (state, permutation) -> state.
    pub(super) states: PairMemo,
    /// (message, permutation) -> message.
    pub(super) messages: PairMemo,
    /// By word: its images, by permutation, as far as they were needed; otherwise [`UNKNOWN`].
    pub(super) words: Table<Box<[AtomicU32]>>,
    /// By state, by message and by word: see [`class`](super::AnyCluster::class).
    pub(super) state_classes: Table<u32>,
    pub(super) message_classes: Table<u32>,
    pub(super) classes: Table<u64>,
    /// By state, by message and by word: a hash of its content.
    pub(super) state_digests: Table<u32>,
    pub(super) message_digests: Table<u32>,
    pub(super) digests: Table<u32>,
}

/// The images of the parts of one state, by permutation.
pub(super) struct Rows<'q> {
    pub(super) words: [&'q [AtomicU32]; NODES_MAX],
    pub(super) history: &'q [AtomicU32],
}

/// The image in a row, computed on first use. Racing threads compute the same value.
#[inline]
pub(super) fn known(cell: &AtomicU32, image: impl FnOnce() -> u32) -> u32 {
    match cell.load(Ordering::Relaxed) {
        UNKNOWN => {
            let image = image();
            cell.store(image, Ordering::Relaxed);
            image
        }
        known => known,
    }
}

impl Quotient {
    /// Builds the quotient that the protocol declares.
    ///
    /// # Errors
    /// If it declares no symmetry, or the group is invalid or too large.
    pub(super) fn new(outline: &Outline, word_count: usize) -> Result<Self, String> {
        let members = &outline.members;
        let groups = outline.groups.clone().ok_or("this instance declares no members interchangeable")?;
        if members.len() > NODES_MAX || word_count > WORDS_MAX {
            return Err(format!("`symmetry` supports at most {NODES_MAX} members"));
        }
        check_groups(&groups, members)?;
        Ok(Self {
            group: Group::new(members.len(), groups)?,
            images: members.iter().map(|_| Images::default()).collect(),
            histories: Table::default(),
            splits: PairMemo::default(),
            history_digests: Table::default(),
            by_number: AtomicBool::new(false),
            row_count: AtomicUsize::new(0),
            asymmetry: OnceLock::new(),
        })
    }

    pub(super) fn order_by_number(&self) {
        self.by_number.store(true, Ordering::Relaxed);
    }

    pub(super) fn orders_by_number(&self) -> bool {
        self.by_number.load(Ordering::Relaxed)
    }

    /// A row without any image yet.
    pub(super) fn row(&self) -> Box<[AtomicU32]> {
        self.row_count.fetch_add(1, Ordering::Relaxed);
        (0..self.group.order()).map(|_| AtomicU32::new(UNKNOWN)).collect()
    }

    /// Whether the node becomes the first of its group.
    pub(super) fn is_first(&self, node: usize, permutation: usize) -> bool {
        let image = self.image_of_node(node, permutation);
        self.group.groups.iter().any(|group| group[0] == image)
    }

    pub(super) fn image_of_node(&self, node: usize, permutation: usize) -> usize {
        usize::from(self.group.images(permutation)[node])
    }

    /// Records an asymmetry. Only the first is kept.
    pub(super) fn report_asymmetry(&self, sentence: impl FnOnce() -> String) {
        self.asymmetry.get_or_init(sentence);
    }

    pub(super) fn bytes(&self) -> usize {
        let of_node = |images: &Images| {
            images.states.bytes()
                + images.messages.bytes()
                + images.words.bytes()
                + images.classes.bytes()
                + images.digests.bytes()
        };
        let rows = self.row_count.load(Ordering::Relaxed) * self.group.order() * size_of::<u32>();
        self.images.iter().map(of_node).sum::<usize>() + self.histories.bytes() + rows
    }
}

/// Faults target roles, so members of different roles are not interchangeable.
fn check_groups(groups: &[Vec<usize>], members: &[MemberInfo]) -> Result<(), String> {
    let role = |node: &usize| members.get(*node).map(|member| member.role);
    let is_of_one_role =
        |group: &Vec<usize>| role(&group[0]).is_some() && group.iter().all(|node| role(node) == role(&group[0]));
    let mut grouped: Vec<usize> = groups.iter().flatten().copied().collect();
    let count = grouped.len();
    grouped.sort_unstable();
    grouped.dedup();
    if grouped.len() < count || !groups.iter().all(is_of_one_role) {
        return Err("interchangeable members must share a role, and groups must not overlap".to_owned());
    }
    Ok(())
}
