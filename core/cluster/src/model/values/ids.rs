//! A small set of members.

use std::fmt;

use serde::{Serialize, Serializer};
use stateright::actor::Id;

use super::rename::{Rename, Renaming};

/// A set of members with ids below 64, stored as one number. It keeps states small and `Copy`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Ids(u64);

impl Ids {
    /// The empty set.
    pub const EMPTY: Self = Self(0);

    /// Adds a member.
    ///
    /// # Panics
    /// If the id is 64 or more.
    #[must_use]
    pub fn with(self, id: Id) -> Self {
        Self(self.0 | bit(id))
    }

    /// Adds a member in place. Returns whether it is new.
    ///
    /// # Panics
    /// If the id is 64 or more.
    pub fn insert(&mut self, id: Id) -> bool {
        let is_new = !self.contains(id);
        *self = self.with(id);
        is_new
    }

    /// Removes a member in place. Returns whether it was in the set.
    pub fn remove(&mut self, id: Id) -> bool {
        let was_member = self.contains(id);
        if was_member {
            self.0 &= !bit(id);
        }
        was_member
    }

    /// The union of two sets.
    #[must_use]
    pub fn union(self, others: Self) -> Self {
        Self(self.0 | others.0)
    }

    /// Whether the member is in the set.
    pub fn contains(self, id: Id) -> bool {
        usize::from(id) < 64 && self.0 & bit(id) != 0
    }

    /// The number of members.
    pub fn len(self) -> usize {
        self.0.count_ones() as usize
    }

    /// Whether the set is empty.
    pub fn is_empty(self) -> bool {
        self == Self::EMPTY
    }

    /// The members, in order.
    pub fn iter(self) -> impl Iterator<Item = Id> {
        (0..64).map(Id::from).filter(move |id| self.contains(*id))
    }

    /// A bit for each member.
    pub fn bits(self) -> u64 {
        self.0
    }
}

fn bit(id: Id) -> u64 {
    assert!(usize::from(id) < 64, "`Ids` only holds ids below 64");
    1 << usize::from(id)
}

impl FromIterator<Id> for Ids {
    fn from_iter<I: IntoIterator<Item = Id>>(ids: I) -> Self {
        ids.into_iter().fold(Self::EMPTY, Self::with)
    }
}

impl IntoIterator for Ids {
    type Item = Id;
    type IntoIter = std::vec::IntoIter<Id>;

    fn into_iter(self) -> Self::IntoIter {
        Vec::from_iter(self.iter()).into_iter()
    }
}

/// The items are ids and not references, because the set stores none.
impl IntoIterator for &Ids {
    type Item = Id;
    type IntoIter = <Ids as IntoIterator>::IntoIter;

    fn into_iter(self) -> Self::IntoIter {
        Ids::into_iter(*self)
    }
}

impl super::rename::Permute for Ids {
    fn permute(&self, names: &Renaming<'_>) -> Self {
        self.rename(names)
    }
}

impl Rename for Ids {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        self.iter().map(|id| names.id(id)).collect()
    }
}

impl Serialize for Ids {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.iter())
    }
}

impl fmt::Debug for Ids {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.iter()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn set_operations_work() {
        let ids: Ids = [3, 1, 63, 3].map(Id::from).into_iter().collect();
        assert_eq!((ids.len(), ids.contains(Id::from(3)), ids.contains(Id::from(2))), (3, true, false));
        assert_eq!(ids.iter().map(usize::from).collect::<Vec<_>>(), [1, 3, 63]);
        assert!(ids.iter().eq(ids) && (&ids).into_iter().eq(ids));
        assert_eq!(ids.rename(&Renaming::new(&[0, 3, 2, 1])), ids);
        assert!(!ids.contains(Id::from(64)) && Ids::EMPTY.is_empty());
        assert_eq!(ids.union(Ids::EMPTY.with(Id::from(0))).len(), 4);
    }

    #[test]
    fn remove_says_whether_the_id_was_a_member() {
        let mut ids: Ids = [1, 3].map(Id::from).into_iter().collect();
        assert_eq!([3, 3, 64].map(|id| ids.remove(Id::from(id))), [true, false, false]);
        assert_eq!(ids, Ids::EMPTY.with(Id::from(1)));
    }
}
