//! When may 96 bits stand for a state? Only if they are a hash of *all* of it.
//!
//! `Hash` does not promise that. Stateright's `HashableHashSet` writes no length, so the pairs `({1}, {})` and `({}, {1})`
//! give a hasher the same input. The *encoding* of this module has one rule instead: no encoding of a type is the
//! beginning of another one of that type. So the fields of a struct can follow one another, and different values still
//! have different bytes.
//!
//! | value | bytes |
//! |---|---|
//! | `7_u64` | `7` |
//! | `300_u16` | `255`, and then all 8 bytes |
//! | `vec![4_u8, 5]` | `2, 4, 5` |
//! | `Some(7_u64)` | `1, 7` |
//! | `None::<[u8; 2]>` | `0, 0, 0` |
//!
//! The *fingerprint* is XXH3-128 of these bytes. That function is not cryptographic, and need not be: no user chooses states
//! to make them collide.
//!
//! | file | contains |
//! |---|---|
//! | `encoder` | the buffer, and the hash |
//! | `width` | encodings of a fixed length |
//! | `types` | the encodings of the types of `std` and stateright |

mod encoder;
mod types;
mod width;

pub use self::encoder::Encoder;
pub use self::width::{Room, Width};

/// A state for which a search may keep a fingerprint in place of the state itself. Derive it, and call `.fingerprints()`.
///
/// ```
/// use std::collections::BTreeSet;
///
/// use quorate::checker::Fingerprint;
///
/// #[derive(Clone, Debug, PartialEq, Hash, Fingerprint)]
/// struct State {
///     leader: Option<usize>,
///     voters: BTreeSet<usize>,
/// }
/// ```
///
/// It is implemented for integers, strings, tuples, arrays, the usual collections and pointers, and stateright's sets and
/// maps. The compiler refuses any other field, because quorate cannot see all of it:
///
/// ```compile_fail,E0277
/// #[derive(quorate::checker::Fingerprint)]
/// struct State {
///     started: std::time::Instant,
/// }
/// ```
#[diagnostic::on_unimplemented(
    message = "quorate cannot compute a fingerprint of `{Self}`",
    note = "add `#[derive(quorate::checker::Fingerprint)]` to your own types. If the state has a type of another crate, \
            remove the derive and `.fingerprints()`: states are then compared with `==`"
)]
pub trait Fingerprint {
    const WIDTH: Width = Width::VARIABLE;

    /// Only the derive may write these functions. None of them takes `self`. If `prefetch` did, the call
    /// `disk.prefetch()` would reach it, and not the user's own `fn prefetch(&mut self)`.
    fn encode(this: &Self, encoder: &mut Encoder);

    /// The same for a type with a width. `room` is that long, and has only zeros.
    fn write(_this: &Self, _room: Room<'_>) {
        unreachable!("the type has no width");
    }

    /// Writes items of such a type one after the other. Bytes do that at once.
    #[inline(always)]
    fn write_all(items: &[Self], mut room: Room<'_>)
    where
        Self: Sized,
    {
        room.0.fill(0);
        items.iter().for_each(|item| room.put(item));
    }

    /// Starts to bring the value's heap memory into the processor's cache. It may leave out any part.
    #[inline(always)]
    fn prefetch(_this: &Self) {}
}

impl Encoder {
    /// Writes any value.
    #[inline(always)]
    fn put<T: Fingerprint + ?Sized>(&mut self, value: &T) {
        T::encode(value, self);
    }

    /// Writes a value of a type with a width.
    #[inline(always)]
    pub fn fixed<T: Fingerprint + ?Sized>(&mut self, value: &T) {
        if let Some(room) = self.room(T::WIDTH.bytes()) {
            room.fill(0);
            T::write(value, Room(room));
        }
    }

    /// Writes items without their number.
    #[inline(always)]
    fn all<T: Fingerprint>(&mut self, items: &[T]) {
        if !T::WIDTH.is_fixed() {
            items.iter().for_each(|item| self.put(item));
        } else if let Some(room) = self.room(T::WIDTH.bytes() * items.len()) {
            T::write_all(items, Room(room));
        }
    }

    #[inline]
    fn in_order(&mut self, items: impl ExactSizeIterator<Item: Fingerprint>) {
        self.number(items.len() as u64);
        for item in items {
            self.put(&item);
        }
    }

    /// Equal hash sets list their items in different orders, which the sum of their hashes does not show.
    fn in_any_order(&mut self, items: impl ExactSizeIterator<Item: Fingerprint>) {
        self.number(items.len() as u64);
        let sum = items.fold(0_u128, |sum, item| sum.wrapping_add(self.fingerprint(&item, Fingerprint::encode)));
        self.bytes(&sum.to_le_bytes());
    }
}

impl Room<'_> {
    /// Writes the next value.
    #[inline(always)]
    pub fn put<T: Fingerprint + ?Sized>(&mut self, value: &T) {
        T::write(value, Room(self.0.split_off_mut(..T::WIDTH.bytes()).expect("a width is the sum of its parts")));
    }
}

/// The functions of a state's [`Fingerprint`], for code that must also accept states without it.
#[derive(Debug)]
pub struct Encoding<S> {
    pub(super) encode: fn(&S, &mut Encoder),
    pub(super) prefetch: fn(&S),
}

impl<S: Fingerprint> Default for Encoding<S> {
    fn default() -> Self {
        Self { encode: S::encode, prefetch: S::prefetch }
    }
}

impl<S> Clone for Encoding<S> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<S> Copy for Encoding<S> {}

/// How likely it is that two of so many states have the same 96 bits. There are n²/2 pairs, and 2^97 exceeds 10^29.
pub(super) fn odds_in_words(state_count: usize) -> String {
    let digit_count = state_count.max(1).ilog10() + 1;
    format!("The odds that two do are below 1 in 10^{}", 29 - 2 * digit_count)
}
