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
use quorate_cluster::model::Ids;
use stateright::actor::{Envelope, Id};
use stateright::util::{HashableHashMap, HashableHashSet};

use super::{Encoder, Fingerprint, Room, Width};

/// Each line has the generics, a type, how one of its values is encoded, and perhaps how it is prefetched.
macro_rules! encodings {
    ($([$($generics:tt)*] $type:ty => |$value:pat_param, $encoder:pat_param| $encode:expr $(, prefetch $prefetch:expr)?;)*) => {
        $(impl<$($generics)*> Fingerprint for $type {
            #[inline]
            fn encode(this: &Self, encoder: &mut Encoder) {
                let $value = this;
                let $encoder = encoder;
                $encode;
            }

            $(#[inline(always)]
            fn prefetch(this: &Self) {
                let $value = this;
                $prefetch;
            })?
        })*
    };
}

impl Fingerprint for u8 {
    const WIDTH: Width = Width::BYTE;

    #[inline]
    fn encode(this: &Self, encoder: &mut Encoder) {
        encoder.byte(*this);
    }

    #[inline(always)]
    fn write(this: &Self, room: Room<'_>) {
        room.0[0] = *this;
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
            fn encode(this: &Self, encoder: &mut Encoder) {
                encoder.byte($to_byte(*this));
            }

            #[inline(always)]
            fn write(this: &Self, room: Room<'_>) {
                u8::write(&$to_byte(*this), room);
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
    fn encode(this: &Self, encoder: &mut Encoder) {
        encoder.all(this);
    }

    #[inline(always)]
    fn write(this: &Self, room: Room<'_>) {
        T::write_all(this, room);
    }

    #[inline(always)]
    fn prefetch(this: &Self) {
        this.iter().for_each(T::prefetch);
    }
}

impl<T: Fingerprint> Fingerprint for Option<T> {
    const WIDTH: Width = Width::of_variants(&[T::WIDTH]);

    #[inline]
    fn encode(this: &Self, encoder: &mut Encoder) {
        if Self::WIDTH.is_fixed() {
            return encoder.fixed(this);
        }
        encoder.put(&this.is_some());
        this.iter().for_each(|value| encoder.put(value));
    }

    #[inline(always)]
    fn write(this: &Self, mut room: Room<'_>) {
        room.put(&this.is_some());
        this.iter().for_each(|value| room.put(value));
    }

    #[inline(always)]
    fn prefetch(this: &Self) {
        this.iter().for_each(T::prefetch);
    }
}

encodings! {
    [] () => |_, _| {};
    [] char => |value, encoder| encoder.number((*value).into());
    [] u16 => |value, encoder| encoder.number((*value).into());
    [] u32 => |value, encoder| encoder.number((*value).into());
    [] u64 => |value, encoder| encoder.number(*value);
    [] usize => |value, encoder| encoder.number(*value as u64);
    [] u128 => |value, encoder| encoder.put(&[*value as u64, (*value >> u64::BITS) as u64]);
    [] i16 => |value, encoder| encoder.put(&value.cast_unsigned());
    [] i32 => |value, encoder| encoder.put(&value.cast_unsigned());
    [] i64 => |value, encoder| encoder.put(&value.cast_unsigned());
    [] isize => |value, encoder| encoder.put(&value.cast_unsigned());
    [] i128 => |value, encoder| encoder.put(&value.cast_unsigned());
    [] str => |text, encoder| encoder.put(text.as_bytes());
    [] String => |text, encoder| encoder.put(text.as_bytes()), prefetch prefetch_items(text.as_bytes());
    [] Duration => |time, encoder| encoder.put(&time.as_nanos());
    [] Id => |id, encoder| encoder.put(&usize::from(*id));
    [] Ids => |ids, encoder| encoder.put(&ids.bits());

    [T: ?Sized] PhantomData<T> => |_, _| {};
    [T: Fingerprint + ?Sized] &T => |value, encoder| T::encode(value, encoder);
    [T: Fingerprint + ?Sized] Box<T> => |value, encoder| T::encode(value, encoder);
    [T: Fingerprint + ?Sized] Arc<T> => |value, encoder| T::encode(value, encoder);
    [T: Fingerprint + ToOwned + ?Sized] Cow<'_, T> => |value, encoder| T::encode(value, encoder);
    [T: Fingerprint] Reverse<T> => |Reverse(value), encoder| encoder.put(value);
    [T: Fingerprint] Range<T> => |Range { start, end }, encoder| encoder.put(&(start, end));
    [T: Fingerprint] Envelope<T> => |Envelope { src, dst, msg }, encoder| encoder.put(&(src, dst, msg));
    [T: Fingerprint, E: Fingerprint] Result<T, E> => |result, encoder| match result {
        Ok(value) => encoder.put(&(0_u8, value)),
        Err(error) => encoder.put(&(1_u8, error)),
    };

    [T: Fingerprint] [T] => |items, encoder| {
        encoder.number(items.len() as u64);
        // Copying no bytes would still call `memcpy`.
        if !items.is_empty() {
            encoder.all(items);
        }
    };
    [T: Fingerprint] Vec<T> => |items, encoder| encoder.put(items.as_slice()), prefetch prefetch_items(items);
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
            fn encode(this: &Self, encoder: &mut Encoder) {
                let ($first, $($other),*) = this;
                encoder.put($first);
                $(encoder.put($other);)*
            }

            #[inline(always)]
            fn write(this: &Self, mut room: Room<'_>) {
                let ($first, $($other),*) = this;
                room.put($first);
                $(room.put($other);)*
            }

            #[inline(always)]
            fn prefetch(this: &Self) {
                let ($first, $($other),*) = this;
                Fingerprint::prefetch($first);
                $(Fingerprint::prefetch($other);)*
            }
        }
        tuples!($($other)*);
    };
}

tuples!(A B C D E F G H I J K L);
