//! Nodes and steps as conditions see them.

use std::ops::Deref;

use quorate_system::system::Evidence;
use stateright::actor::Id;

/// A node as a condition sees it. It dereferences to the node's fields.
///
/// A node that is down shows its saved fields, and the initial values of the others. Two nodes are equal if their fields
/// are.
#[derive(Clone, Debug)]
pub struct Seen<T> {
    id: Id,
    is_up: bool,
    fields: T,
}

impl<T> Seen<T> {
    /// The id of the node.
    pub fn id(&self) -> Id {
        self.id
    }

    /// False from a crash to the restart.
    pub fn is_up(&self) -> bool {
        self.is_up
    }
}

impl<S> Seen<Option<S>> {
    /// The state of a node whose role is an actor. `None` while it is down.
    pub fn state(&self) -> Option<&S> {
        self.fields.as_ref()
    }
}

impl<T> Deref for Seen<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.fields
    }
}

impl<T: PartialEq> PartialEq for Seen<T> {
    fn eq(&self, other: &Self) -> bool {
        self.fields == other.fields
    }
}

/// A node or the history at both ends of a step, for `always_step`.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Change<T> {
    /// The value before the step.
    pub before: T,
    /// The value after the step.
    pub after: T,
}

/// Each two items once, the earlier one first. It suits a condition such as "no two leaders have the same term".
///
/// ```
/// # use quorate::short::pairs;
/// assert_eq!(Vec::from_iter(pairs([1, 2, 3])), [(1, 2), (1, 3), (2, 3)]);
/// ```
pub fn pairs<T: Clone>(items: impl IntoIterator<Item = T>) -> impl Iterator<Item = (T, T)> {
    let items = Vec::from_iter(items);
    let places = (0..items.len()).flat_map(|later| (0..later).map(move |earlier| (earlier, later)));
    places.map(move |(earlier, later)| (items[earlier].clone(), items[later].clone()))
}

/// The nodes with these ids. `view` gets the index of a node, and returns whether it is up, and its fields.
#[doc(hidden)]
pub fn seen<T>(ids: &[Id], view: impl Fn(usize) -> (bool, T)) -> Vec<Seen<T>> {
    let node = |id: &Id| {
        let (is_up, fields) = view(usize::from(*id));
        Seen { id: *id, is_up, fields }
    };
    ids.iter().map(node).collect()
}

/// The first evidence that `judge` finds for one of the `ids` of a role, or for the one with the index `subject`.
#[doc(hidden)]
pub fn for_each(ids: &[Id], subject: Option<usize>, judge: impl Fn(&[Id]) -> Option<Evidence>) -> Option<Evidence> {
    subjects(ids, subject).chunks(1).find_map(|one| {
        let found = judge(one)?;
        Some(Evidence::lazily(|| Evidence::new(format!("for {:?}, {}", one[0], found.sentence))))
    })
}

/// The ids of a role, or only the one with the index `subject`.
#[doc(hidden)]
pub fn subjects(ids: &[Id], subject: Option<usize>) -> &[Id] {
    subject.map_or(ids, |ix| ids.get(ix..=ix).unwrap_or_default())
}

#[doc(hidden)]
pub fn change<T>(before: T, after: T) -> Change<T> {
    Change { before, after }
}

#[doc(hidden)]
pub fn each_change<T>(all: Change<Vec<T>>) -> Vec<Change<T>> {
    all.before.into_iter().zip(all.after).map(|(before, after)| Change { before, after }).collect()
}
