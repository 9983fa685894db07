//! States as terms and back, so that a model in Python can keep them in a field.
//!
//! Serde would turn a set into a list, which symmetry cannot sort again after it has renamed the nodes in it.

use std::hash::{Hash, Hasher};

pub(crate) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Hashes a field that an earlier release lacks. Its checkpoints have the hashes, so the default must add nothing.
pub(crate) fn hash_unless_default<T: Default + PartialEq + Hash>(field: &T, state: &mut impl Hasher) {
    if !is_default(field) {
        field.hash(state);
    }
}

/// Implements `Plain` for structs and enums, as tuples. Without the feature `python` it does nothing.
///
/// The fields after `;` are left out at the end while they have their defaults, so that adding one keeps the terms in stored
/// files.
macro_rules! plain {
    () => {};
    (struct $name:ty { $($field:tt),* $(; $($added:ident),+)? } $($rest:tt)*) => {
        #[cfg(feature = "python")]
        impl $crate::plain::Plain for $name {
            fn term(&self) -> ::quorate::dynamic::Term {
                let terms = [$($crate::plain::Plain::term(&self.$field)),*];
                $(let is_set = [$(!$crate::plain::is_default(&self.$added)),+];
                if let Some(last) = is_set.iter().rposition(|is_set| *is_set) {
                    let added = [$($crate::plain::Plain::term(&self.$added)),+];
                    return $crate::plain::tuple(terms.into_iter().chain(added.into_iter().take(last + 1)));
                })?
                $crate::plain::tuple(terms)
            }

            fn read(term: &::quorate::dynamic::Term) -> Option<Self> {
                let mut items = $crate::plain::items(term)?.iter();
                Some(Self {
                    $($field: $crate::plain::Plain::read(items.next()?)?,)*
                    $($($added: items.next().map_or(Some(Default::default()), $crate::plain::Plain::read)?,)+)?
                })
            }
        }
        $crate::plain::plain!($($rest)*);
    };
    (enum $name:ty { $($variant:ident $(($($part:ident),*))?),* } $($rest:tt)*) => {
        #[cfg(feature = "python")]
        impl $crate::plain::Plain for $name {
            fn term(&self) -> ::quorate::dynamic::Term {
                match self {
                    $(Self::$variant $(($($part),*))? => $crate::plain::tuple(
                        [$crate::plain::Plain::term(&stringify!($variant)) $($(, $crate::plain::Plain::term($part))*)?],
                    )),*
                }
            }

            fn read(term: &::quorate::dynamic::Term) -> Option<Self> {
                match $crate::plain::tagged(term)? {
                    $((stringify!($variant), [$($($part),*)?]) => {
                        Some(Self::$variant $(($($crate::plain::Plain::read($part)?),*))?)
                    })*
                    _ => None,
                }
            }
        }
        $crate::plain::plain!($($rest)*);
    };
}

pub(crate) use plain;

#[cfg(feature = "python")]
pub(crate) use self::terms::{Plain, interned, items, tagged, tuple};

#[cfg(feature = "python")]
mod terms {
    use std::borrow::Borrow;
    use std::cell::RefCell;
    use std::collections::{BTreeMap, BTreeSet, VecDeque};
    use std::sync::{Mutex, PoisonError};

    use quorate::Id;
    use quorate::dynamic::Term;

    pub(crate) trait Plain: Sized {
        fn term(&self) -> Term;

        /// `None` if the term has another form.
        fn read(term: &Term) -> Option<Self>;
    }

    pub(crate) fn tuple(items: impl IntoIterator<Item = Term>) -> Term {
        Term::Tuple(items.into_iter().collect())
    }

    pub(crate) fn items(term: &Term) -> Option<&[Term]> {
        match term {
            Term::Tuple(items) | Term::List(items) | Term::Set { items, .. } => Some(items),
            _ => None,
        }
    }

    /// The text at the start of a tuple, and the other items.
    pub(crate) fn tagged(term: &Term) -> Option<(&str, &[Term])> {
        if let [Term::Text(tag), rest @ ..] = items(term)? { Some((tag, rest)) } else { None }
    }

    /// Leaks each distinct value once.
    pub(crate) fn interned<T>(known: &Mutex<BTreeSet<&'static T>>, value: &T) -> &'static T
    where
        T: Ord + ToOwned + ?Sized,
    {
        let mut known = known.lock().unwrap_or_else(PoisonError::into_inner);
        known.get(value).copied().unwrap_or_else(|| {
            let owned: &'static T::Owned = Box::leak(Box::new(value.to_owned()));
            let leaked: &'static T = owned.borrow();
            known.insert(leaked);
            leaked
        })
    }

    impl Plain for Term {
        fn term(&self) -> Term {
            self.clone()
        }

        fn read(term: &Term) -> Option<Self> {
            Some(term.clone())
        }
    }

    macro_rules! numbers {
        ($($type:ty),*) => {$(
            impl Plain for $type {
                fn term(&self) -> Term {
                    Term::Int((*self).into())
                }

                fn read(term: &Term) -> Option<Self> {
                    if let Term::Int(number) = term { Self::try_from(i128::from(*number)).ok() } else { None }
                }
            }
        )*};
    }

    numbers!(u8, u32, i32, i64);

    impl Plain for bool {
        fn term(&self) -> Term {
            Term::Bool(*self)
        }

        fn read(term: &Term) -> Option<Self> {
            if let Term::Bool(flag) = term { Some(*flag) } else { None }
        }
    }

    impl Plain for Id {
        fn term(&self) -> Term {
            Term::Node((*self).into())
        }

        fn read(term: &Term) -> Option<Self> {
            if let Term::Node(node) = term { Some((*node).into()) } else { None }
        }
    }

    impl Plain for String {
        fn term(&self) -> Term {
            self.as_str().into()
        }

        fn read(term: &Term) -> Option<Self> {
            if let Term::Text(text) = term { Some(text.to_string()) } else { None }
        }
    }

    impl Plain for &'static str {
        /// Each state of a store has the same few names many times, so their terms share the text.
        fn term(&self) -> Term {
            thread_local!(static BY_ADDRESS: RefCell<BTreeMap<(*const u8, usize), Term>> = RefCell::default());
            let address = (self.as_ptr(), self.len());
            BY_ADDRESS.with_borrow_mut(|terms| terms.entry(address).or_insert_with(|| (*self).into()).clone())
        }

        fn read(term: &Term) -> Option<Self> {
            static TEXTS: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());
            if let Term::Text(text) = term { Some(interned(&TEXTS, &**text)) } else { None }
        }
    }

    /// No value in an option is `None` in Python.
    impl<T: Plain> Plain for Option<T> {
        fn term(&self) -> Term {
            self.as_ref().map_or(Term::Null, T::term)
        }

        fn read(term: &Term) -> Option<Self> {
            if *term == Term::Null { Some(None) } else { T::read(term).map(Some) }
        }
    }

    macro_rules! collections {
        ($($type:ident<T: $($bound:ident),*> => $make:expr, $add:ident;)*) => {$(
            impl<T: $($bound +)*> Plain for $type<T> {
                fn term(&self) -> Term {
                    $make(self.iter().map(T::term).collect::<Vec<_>>())
                }

                fn read(term: &Term) -> Option<Self> {
                    let mut all = Self::new();
                    for item in items(term)? {
                        all.$add(T::read(item)?);
                    }
                    Some(all)
                }
            }
        )*};
    }

    // `collect` would compile a sort for each type of set and map.
    collections! {
        Vec<T: Plain> => tuple, push;
        VecDeque<T: Plain> => tuple, push_back;
        BTreeSet<T: Plain, Ord> => Term::set, insert;
    }

    impl<K: Plain + Ord, V: Plain> Plain for BTreeMap<K, V> {
        fn term(&self) -> Term {
            Term::map(self.iter().map(|(key, value)| (key.term(), value.term())).collect())
        }

        fn read(term: &Term) -> Option<Self> {
            let Term::Map { entries, .. } = term else { return None };
            let mut all = Self::new();
            for (key, value) in entries.iter() {
                all.insert(K::read(key)?, V::read(value)?);
            }
            Some(all)
        }
    }

    impl<A: Plain, B: Plain> Plain for (A, B) {
        fn term(&self) -> Term {
            tuple([self.0.term(), self.1.term()])
        }

        fn read(term: &Term) -> Option<Self> {
            if let [a, b] = items(term)? { A::read(a).zip(B::read(b)) } else { None }
        }
    }

    impl<A: Plain, B: Plain, C: Plain> Plain for (A, B, C) {
        fn term(&self) -> Term {
            tuple([self.0.term(), self.1.term(), self.2.term()])
        }

        fn read(term: &Term) -> Option<Self> {
            if let [a, b, c] = items(term)? { Some((A::read(a)?, B::read(b)?, C::read(c)?)) } else { None }
        }
    }
}
