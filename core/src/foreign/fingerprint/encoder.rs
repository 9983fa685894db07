//! Where are encodings written, and how are they hashed?

use std::ops::Range;

use twox_hash::XxHash3_128;

use super::{Fingerprint, Room};

/// A buffer for encodings.
///
/// Writing never enlarges it, so that the compiler can keep the length in a register. What has no room is only counted, and
/// the value is then encoded again.
#[derive(Debug, Default)]
pub struct Encoder {
    buffer: Vec<u8>,
    /// The bytes so far, including those without room.
    length: usize,
}

impl Encoder {
    /// Writes a number, a length, or the index of a variant. Most of them take one byte.
    #[inline]
    pub fn number(&mut self, number: u64) {
        self.byte(u8::try_from(number).unwrap_or(u8::MAX));
        if number >= u8::MAX.into() {
            self.bytes(&number.to_le_bytes());
        }
    }

    #[inline]
    pub(super) fn byte(&mut self, byte: u8) {
        if let Some(room) = self.buffer.get_mut(self.length) {
            *room = byte;
        }
        self.length += 1;
    }

    #[inline]
    fn bytes(&mut self, bytes: &[u8]) {
        if let Some(room) = self.room(bytes.len()) {
            room.copy_from_slice(bytes);
        }
    }

    /// Counts the next bytes, and returns them if they have room.
    #[inline(always)]
    fn room(&mut self, byte_count: usize) -> Option<&mut [u8]> {
        let start = self.length;
        self.length += byte_count;
        self.buffer.get_mut(start..self.length)
    }

    /// Writes any value.
    #[inline(always)]
    pub(super) fn put<T: Fingerprint + ?Sized>(&mut self, value: &T) {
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
    pub(super) fn all<T: Fingerprint>(&mut self, items: &[T]) {
        if !T::WIDTH.is_fixed() {
            items.iter().for_each(|item| self.put(item));
        } else if let Some(room) = self.room(T::WIDTH.bytes() * items.len()) {
            T::write_all(items, Room(room));
        }
    }

    /// Adds the encoding of a value after the earlier ones, and returns where it is.
    #[inline]
    pub(in crate::foreign) fn append<T>(&mut self, value: &T, encode: impl Fn(&T, &mut Self)) -> Range<usize> {
        let start = self.length;
        loop {
            // An item of a hash set may enlarge the buffer after some bytes had no room.
            let room = self.buffer.len();
            encode(value, self);
            if self.length <= room {
                return start..self.length;
            }
            self.buffer.resize(self.buffer.len().max(2 * self.length), 0);
            self.length = start;
        }
    }

    /// The fingerprint of an encoding that was [appended](Self::append).
    #[inline]
    pub(in crate::foreign) fn fingerprint_at(&self, encoding: Range<usize>) -> u128 {
        XxHash3_128::oneshot(&self.buffer[encoding])
    }

    #[inline]
    pub(in crate::foreign) fn clear(&mut self) {
        self.length = 0;
    }

    /// The fingerprint of a value. It leaves the earlier bytes as they were.
    #[inline]
    pub fn fingerprint<T>(&mut self, value: &T, encode: impl Fn(&T, &mut Self)) -> u128 {
        let encoding = self.append(value, encode);
        self.length = encoding.start;
        self.fingerprint_at(encoding)
    }

    #[inline]
    pub(super) fn in_order(&mut self, items: impl ExactSizeIterator<Item: Fingerprint>) {
        self.number(items.len() as u64);
        for item in items {
            self.put(&item);
        }
    }

    /// Equal hash sets list their items in different orders, which the sum of their hashes does not show.
    pub(super) fn in_any_order(&mut self, items: impl ExactSizeIterator<Item: Fingerprint>) {
        self.number(items.len() as u64);
        let sum = items.fold(0_u128, |sum, item| sum.wrapping_add(self.fingerprint(&item, Fingerprint::encode)));
        self.bytes(&sum.to_le_bytes());
    }
}
