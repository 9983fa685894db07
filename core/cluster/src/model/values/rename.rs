//! How values are renamed when members change places.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use stateright::actor::{Envelope, Id};

use super::gather::Gather;

/// A permutation of the ids of members.
#[derive(Clone, Copy, Debug)]
pub struct Renaming<'a> {
    images: &'a [u8],
}

impl<'a> Renaming<'a> {
    /// Maps id `n` to `images[n]`. Unknown ids are unchanged.
    pub(crate) fn new(images: &'a [u8]) -> Self {
        Self { images }
    }

    /// Reorders a list that is indexed by member: the entry of a member moves to the index of its new id.
    ///
    /// # Panics
    /// If the list is too short for a member that changes places with one in it.
    pub fn places<T: Clone>(&self, list: &[T]) -> Vec<T> {
        let mut moved = list.to_vec();
        for (node, value) in list.iter().enumerate() {
            let place = usize::from(self.id(Id::from(node)));
            assert!(place < moved.len(), "the list needs an entry for every interchangeable member");
            moved[place].clone_from(value);
        }
        moved
    }

    /// The new id of a member.
    pub fn id(&self, id: Id) -> Id {
        self.images.get(usize::from(id)).map_or(id, |image| Id::from(usize::from(*image)))
    }
}

/// A value whose members can be renamed.
///
/// Every [`Id`] in the value is replaced, also in sets and in the keys of maps. `#[derive(quorate::Rename)]`
/// implements this for structs and enums. Two cases need your own code: a number that stands for a member, and a list that is
/// indexed by member (see [`Renaming::places`]). The search detects a mistake: it compares what handlers do with
/// renamed values with the renamed result.
pub trait Rename {
    /// The value with renamed members.
    #[must_use]
    fn rename(&self, names: &Renaming<'_>) -> Self;
}

/// [`Rename`] for the data of a `protocol!` that declares no symmetry. Its author may implement that trait, so the
/// macro cannot.
pub trait Permute {
    /// The value with renamed members.
    #[must_use]
    fn permute(&self, names: &Renaming<'_>) -> Self;
}

impl Permute for Id {
    fn permute(&self, names: &Renaming<'_>) -> Self {
        self.rename(names)
    }
}

impl Rename for Id {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        names.id(*self)
    }
}

/// Types that contain no member.
macro_rules! nameless {
    ($($nameless:ty),* $(,)?) => {
        $(impl Rename for $nameless {
            fn rename(&self, _: &Renaming<'_>) -> Self {
                self.clone()
            }
        }

        impl Permute for $nameless {
            fn permute(&self, _: &Renaming<'_>) -> Self {
                self.clone()
            }
        })*
    };
}

nameless!((), bool, char, i8, i16, i32, i64, isize, u8, u16, u32, u64, usize, String, &'static str);
nameless!(i128, u128, std::time::Duration);

/// Implements one of the two traits for the containers of the standard library.
macro_rules! containers {
    ($Trait:ident, $method:ident) => {
        impl<T: $Trait> $Trait for Option<T> {
            fn $method(&self, names: &Renaming<'_>) -> Self {
                self.as_ref().map(|value| value.$method(names))
            }
        }

        impl<T: $Trait, E: $Trait> $Trait for Result<T, E> {
            fn $method(&self, names: &Renaming<'_>) -> Self {
                self.as_ref().map(|value| value.$method(names)).map_err(|error| error.$method(names))
            }
        }

        impl<T: $Trait> $Trait for Box<T> {
            fn $method(&self, names: &Renaming<'_>) -> Self {
                Self::new((**self).$method(names))
            }
        }

        impl<T: $Trait> $Trait for Vec<T> {
            fn $method(&self, names: &Renaming<'_>) -> Self {
                self.iter().map(|value| value.$method(names)).collect()
            }
        }

        impl<T: $Trait> $Trait for VecDeque<T> {
            fn $method(&self, names: &Renaming<'_>) -> Self {
                self.iter().map(|value| value.$method(names)).collect()
            }
        }

        impl<T: $Trait, const N: usize> $Trait for [T; N] {
            fn $method(&self, names: &Renaming<'_>) -> Self {
                self.each_ref().map(|value| value.$method(names))
            }
        }

        impl<T: $Trait + Ord> $Trait for BTreeSet<T> {
            fn $method(&self, names: &Renaming<'_>) -> Self {
                self.iter().map(|value| value.$method(names)).gather()
            }
        }

        impl<K: $Trait + Ord, V: $Trait> $Trait for BTreeMap<K, V> {
            fn $method(&self, names: &Renaming<'_>) -> Self {
                self.iter().map(|(key, value)| (key.$method(names), value.$method(names))).gather()
            }
        }

        impl<A: $Trait, B: $Trait> $Trait for (A, B) {
            fn $method(&self, names: &Renaming<'_>) -> Self {
                (self.0.$method(names), self.1.$method(names))
            }
        }

        impl<A: $Trait, B: $Trait, C: $Trait> $Trait for (A, B, C) {
            fn $method(&self, names: &Renaming<'_>) -> Self {
                (self.0.$method(names), self.1.$method(names), self.2.$method(names))
            }
        }

        impl<A: $Trait, B: $Trait, C: $Trait, D: $Trait> $Trait for (A, B, C, D) {
            fn $method(&self, names: &Renaming<'_>) -> Self {
                (self.0.$method(names), self.1.$method(names), self.2.$method(names), self.3.$method(names))
            }
        }

        impl<M: $Trait> $Trait for Envelope<M> {
            fn $method(&self, names: &Renaming<'_>) -> Self {
                Self { src: names.id(self.src), dst: names.id(self.dst), msg: self.msg.$method(names) }
            }
        }
    };
}

containers!(Rename, rename);
containers!(Permute, permute);

/// Implements [`Rename`] for structs and enums, as `#[derive(quorate::Rename)]` does. List all of their fields.
/// `no ids in` is for types that contain no member, even if their fields lack the trait.
///
/// ```
/// use quorate::stateright::actor::Id;
///
/// #[derive(Clone)]
/// struct Ballot {
///     round: u32,
///     proposer: Id,
/// }
/// #[derive(Clone)]
/// enum Message {
///     Prepare(Ballot),
///     Promise { ballot: Ballot, voted: Option<Ballot> },
///     Reset,
/// }
/// #[derive(Clone)]
/// enum Phase {
///     Idle,
/// }
/// quorate::rename! {
///     struct Ballot { round, proposer }
///     enum Message { Prepare(ballot), Promise { ballot, voted }, Reset }
///     no ids in Phase
/// }
/// ```
#[macro_export]
macro_rules! rename {
    () => {};
    (struct $name:ident { $($field:ident),* $(,)? } $($rest:tt)*) => {
        impl $crate::model::Rename for $name {
            #[inline]
            fn rename(&self, names: &$crate::model::Renaming<'_>) -> Self {
                let Self { $($field),* } = self;
                Self { $($field: $crate::model::Rename::rename($field, names)),* }
            }
        }
        $crate::rename! { $($rest)* }
    };
    (struct $name:ident ( $($field:ident),* $(,)? ) $($rest:tt)*) => {
        impl $crate::model::Rename for $name {
            #[inline]
            fn rename(&self, names: &$crate::model::Renaming<'_>) -> Self {
                let Self($($field),*) = self;
                Self($($crate::model::Rename::rename($field, names)),*)
            }
        }
        $crate::rename! { $($rest)* }
    };
    (enum $name:ident {
        $($variant:ident $({ $($field:ident),* $(,)? })? $(( $($item:ident),* $(,)? ))?),* $(,)?
    } $($rest:tt)*) => {
        impl $crate::model::Rename for $name {
            #[inline]
            fn rename(&self, names: &$crate::model::Renaming<'_>) -> Self {
                // Unused if no variant has fields.
                let _ = names;
                match self {
                    $(Self::$variant $({ $($field),* })? $(( $($item),* ))? => {
                        Self::$variant
                            $({ $($field: $crate::model::Rename::rename($field, names)),* })?
                            $(( $($crate::model::Rename::rename($item, names)),* ))?
                    })*
                }
            }
        }
        $crate::rename! { $($rest)* }
    };
    (no ids in $name:ident $($rest:tt)*) => {
        impl $crate::model::Rename for $name {
            #[inline]
            fn rename(&self, _: &$crate::model::Renaming<'_>) -> Self {
                ::core::clone::Clone::clone(self)
            }
        }
        $crate::rename! { $($rest)* }
    };
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
    struct Ballot {
        round: u32,
        proposer: Id,
    }

    #[derive(Clone, Debug, PartialEq)]
    struct Pair(Id, Phase);

    #[derive(Clone, Debug, PartialEq)]
    enum Phase {
        Idle,
    }

    #[derive(Clone, Debug, PartialEq)]
    enum Message {
        Prepare(Ballot),
        Promise { ballot: Ballot, by: BTreeSet<Id> },
        Reset,
    }

    rename! {
        struct Ballot { round, proposer }
        struct Pair(id, phase)
        enum Message { Prepare(ballot), Promise { ballot, by }, Reset }
        no ids in Phase
    }

    #[test]
    fn nested_ids_are_renamed() {
        let names = Renaming::new(&[0, 2, 3, 1]);
        let ballot = |proposer: usize| Ballot { round: 1, proposer: Id::from(proposer) };
        let ids = |ids: &[usize]| ids.iter().map(|id| Id::from(*id)).collect::<BTreeSet<Id>>();
        assert_eq!(ballot(1).rename(&names), ballot(2));
        assert_eq!(Message::Prepare(ballot(3)).rename(&names), Message::Prepare(ballot(1)));
        let promise = |proposer, by: &[usize]| Message::Promise { ballot: ballot(proposer), by: ids(by) };
        assert_eq!(promise(0, &[1, 2]).rename(&names), promise(0, &[2, 3]));
        assert_eq!(Message::Reset.rename(&names), Message::Reset);
        assert_eq!(Pair(Id::from(3), Phase::Idle).rename(&names), Pair(Id::from(1), Phase::Idle));
        let map = |entries: [(usize, u8); 2]| BTreeMap::from(entries.map(|(id, n)| (Id::from(id), n)));
        assert_eq!(map([(1, 7), (3, 8)]).rename(&names), map([(2, 7), (1, 8)]));
        assert_eq!(Id::from(9).rename(&names), Id::from(9));
    }
}
