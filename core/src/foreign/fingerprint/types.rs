//! The encodings of the types that a state may have without a derive.

#![expect(clippy::disallowed_types, reason = "a state may have a hash map, whose order a fingerprint ignores")]

use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet, VecDeque};
use std::marker::PhantomData;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use prefetch_index::prefetch_index;
use stateright::actor::{Envelope, Id};
use stateright::util::{HashableHashMap, HashableHashSet};

use super::{Encoder, Fingerprint, Room, Width};
use crate::model::Ids;

/// Each line has the generics, a type, how one of its values is encoded, and perhaps how it is prefetched.
macro_rules! encodings {
    ($([$($generics:tt)*] $type:ty => |$value:pat_param, $encoder:pat_param| $encode:expr $(, prefetch $prefetch:expr)?;)*) => {
        $(impl<$($generics)*> Fingerprint for $type {
            #[inline]
            fn encode(&self, encoder: &mut Encoder) {
                let $value = self;
                let $encoder = encoder;
                $encode;
            }

            $(#[inline(always)]
            fn prefetch(&self) {
                let $value = self;
                $prefetch;
            })?
        })*
    };
}

impl Fingerprint for u8 {
    const WIDTH: Width = Width::BYTE;

    #[inline]
    fn encode(&self, encoder: &mut Encoder) {
        encoder.byte(*self);
    }

    #[inline(always)]
    fn write(&self, room: Room<'_>) {
        room.0[0] = *self;
    }

    #[inline(always)]
    fn write_all(items: &[Self], room: Room<'_>) {
        room.0.copy_from_slice(items);
    }
}

/// Each line has a type, and how one of its values becomes a byte.
macro_rules! bytes {
    ($($type:ty => $to_byte:expr;)*) => {
        $(impl Fingerprint for $type {
            const WIDTH: Width = Width::BYTE;

            #[inline]
            fn encode(&self, encoder: &mut Encoder) {
                $to_byte(*self).encode(encoder);
            }

            #[inline(always)]
            fn write(&self, room: Room<'_>) {
                $to_byte(*self).write(room);
            }
        })*
    };
}

bytes! {
    bool => u8::from;
    i8 => i8::cast_unsigned;
}

/// Prefetches the start of a slice, and the heap memory of its first items.
#[inline(always)]
fn prefetch_items<T: Fingerprint>(items: &[T]) {
    // The processor finds the rest of a long slice by itself.
    const ITEMS_MAX: usize = 8;

    // The address of an empty slice is not mapped, which makes a prefetch slow.
    if !items.is_empty() {
        prefetch_index(items, 0);
    }
    if std::mem::needs_drop::<T>() {
        items.iter().take(ITEMS_MAX).for_each(T::prefetch);
    }
}

/// The same for a single value on the heap.
#[inline(always)]
fn prefetch_item<T: Fingerprint>(item: Option<&T>) {
    prefetch_items(item.map_or(&[], std::slice::from_ref));
}

impl<T: Fingerprint, const N: usize> Fingerprint for [T; N] {
    const WIDTH: Width = T::WIDTH.times(N);

    #[inline]
    fn encode(&self, encoder: &mut Encoder) {
        encoder.all(self);
    }

    #[inline(always)]
    fn write(&self, room: Room<'_>) {
        T::write_all(self, room);
    }

    #[inline(always)]
    fn prefetch(&self) {
        self.iter().for_each(T::prefetch);
    }
}

impl<T: Fingerprint> Fingerprint for Option<T> {
    const WIDTH: Width = Width::of_variants(&[T::WIDTH]);

    #[inline]
    fn encode(&self, encoder: &mut Encoder) {
        if Self::WIDTH.is_fixed() {
            return encoder.fixed(self);
        }
        self.is_some().encode(encoder);
        self.iter().for_each(|value| value.encode(encoder));
    }

    #[inline(always)]
    fn write(&self, mut room: Room<'_>) {
        room.put(&self.is_some());
        self.iter().for_each(|value| room.put(value));
    }

    #[inline(always)]
    fn prefetch(&self) {
        self.iter().for_each(T::prefetch);
    }
}

encodings! {
    [] () => |_, _| {};
    [] char => |value, encoder| encoder.number((*value).into());
    [] u16 => |value, encoder| encoder.number((*value).into());
    [] u32 => |value, encoder| encoder.number((*value).into());
    [] u64 => |value, encoder| encoder.number(*value);
    [] usize => |value, encoder| encoder.number(*value as u64);
    [] u128 => |value, encoder| [*value as u64, (*value >> u64::BITS) as u64].encode(encoder);
    [] i16 => |value, encoder| value.cast_unsigned().encode(encoder);
    [] i32 => |value, encoder| value.cast_unsigned().encode(encoder);
    [] i64 => |value, encoder| value.cast_unsigned().encode(encoder);
    [] isize => |value, encoder| value.cast_unsigned().encode(encoder);
    [] i128 => |value, encoder| value.cast_unsigned().encode(encoder);
    [] str => |text, encoder| text.as_bytes().encode(encoder);
    [] String => |text, encoder| text.as_bytes().encode(encoder), prefetch prefetch_items(text.as_bytes());
    [] Duration => |time, encoder| time.as_nanos().encode(encoder);
    [] Id => |id, encoder| usize::from(*id).encode(encoder);
    [] Ids => |ids, encoder| ids.bits().encode(encoder);

    [T: ?Sized] PhantomData<T> => |_, _| {};
    [T: Fingerprint + ?Sized] &T => |value, encoder| T::encode(value, encoder);
    [T: Fingerprint + ?Sized] Box<T> => |value, encoder| T::encode(value, encoder);
    [T: Fingerprint + ?Sized] Arc<T> => |value, encoder| T::encode(value, encoder);
    [T: Fingerprint + ToOwned + ?Sized] Cow<'_, T> => |value, encoder| T::encode(value, encoder);
    [T: Fingerprint] Reverse<T> => |Reverse(value), encoder| value.encode(encoder);
    [T: Fingerprint] Range<T> => |Range { start, end }, encoder| (start, end).encode(encoder);
    [T: Fingerprint] Envelope<T> => |Envelope { src, dst, msg }, encoder| (src, dst, msg).encode(encoder);
    [T: Fingerprint, E: Fingerprint] Result<T, E> => |result, encoder| match result {
        Ok(value) => (0_u8, value).encode(encoder),
        Err(error) => (1_u8, error).encode(encoder),
    };

    [T: Fingerprint] [T] => |items, encoder| {
        encoder.number(items.len() as u64);
        // Copying no bytes would still call `memcpy`.
        if !items.is_empty() {
            encoder.all(items);
        }
    };
    [T: Fingerprint] Vec<T> => |items, encoder| items.as_slice().encode(encoder), prefetch prefetch_items(items);
    [T: Fingerprint] VecDeque<T> => |items, encoder| encoder.in_order(items.iter()), prefetch prefetch_item(items.front());
    [T: Fingerprint] BTreeSet<T> => |items, encoder| encoder.in_order(items.iter()), prefetch prefetch_item(items.iter().next());
    [K: Fingerprint, V: Fingerprint] BTreeMap<K, V> => |map, encoder| encoder.in_order(map.iter()), prefetch {
        let (key, value) = map.iter().next().unzip();
        prefetch_item(key);
        prefetch_item(value);
    };
    [T: Fingerprint, S] HashSet<T, S> => |items, encoder| encoder.in_any_order(items.iter());
    [K: Fingerprint, V: Fingerprint, S] HashMap<K, V, S> => |map, encoder| encoder.in_any_order(map.iter());
    [T: Fingerprint, S] HashableHashSet<T, S> => |items, encoder| encoder.in_any_order(items.iter());
    [K: Fingerprint, V: Fingerprint, S] HashableHashMap<K, V, S> => |map, encoder| encoder.in_any_order(map.iter());
}

/// Implements the trait for the tuple of these types, and for each shorter one.
macro_rules! tuples {
    () => {};
    ($first:ident $($other:ident)*) => {
        #[allow(non_snake_case, reason = "each value has the name of its type")]
        impl<$first: Fingerprint, $($other: Fingerprint),*> Fingerprint for ($first, $($other),*) {
            const WIDTH: Width = Width::of_fields(&[$first::WIDTH, $($other::WIDTH),*]);

            #[inline]
            fn encode(&self, encoder: &mut Encoder) {
                let ($first, $($other),*) = self;
                $first.encode(encoder);
                $($other.encode(encoder);)*
            }

            #[inline(always)]
            fn write(&self, mut room: Room<'_>) {
                let ($first, $($other),*) = self;
                room.put($first);
                $(room.put($other);)*
            }

            #[inline(always)]
            fn prefetch(&self) {
                let ($first, $($other),*) = self;
                $first.prefetch();
                $($other.prefetch();)*
            }
        }
        tuples!($($other)*);
    };
}

tuples!(A B C D E F G H I J K L);
