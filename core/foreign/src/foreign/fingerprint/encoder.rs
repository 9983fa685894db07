//! Where are encodings written, and how are they hashed?

use std::ops::Range;

use twox_hash::XxHash3_128;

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
    pub(super) fn bytes(&mut self, bytes: &[u8]) {
        if let Some(room) = self.room(bytes.len()) {
            room.copy_from_slice(bytes);
        }
    }

    /// Counts the next bytes, and returns them if they have room.
    #[inline(always)]
    pub(super) fn room(&mut self, byte_count: usize) -> Option<&mut [u8]> {
        let start = self.length;
        self.length += byte_count;
        self.buffer.get_mut(start..self.length)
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
}
