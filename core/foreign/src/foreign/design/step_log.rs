//! Which states lead to a finding? The steps that a search has taken show that, without running the model again.
//!
//! The engine would otherwise expand every level a second time, backwards. That takes longer than the search, because the
//! states are dropped by then. The log takes two or three bytes for a step.
//!
//! Suppose that the search has taken the steps `0 -> 1`, `0 -> 2`, `1 -> 3` and `2 -> 4`, and has a finding in state 4. Read
//! backwards, the log gives state 2 the distance 1, and state 0 the distance 2. One pass is enough, because a breadth-first
//! search takes the steps of a shortest path in their order.

use parking_lot::Mutex;
use quorate_system::cancel;
use quorate_system::system::Word;

/// A search with more steps needs its memory for states, and forgets the log.
const BYTES_MAX: usize = 256 << 20;
/// The lowest bits of a number in the log count its bytes.
const LENGTH_BITS: u32 = 3;
/// For a difference of two words, one bit that says which it is, and the length.
const NUMBER_BYTES_MAX: usize = 5;

pub(super) struct StepLog {
    /// `None` if it would lack some steps.
    parts: Mutex<Option<Parts>>,
}

/// Each part has steps out of one level.
#[derive(Default)]
struct Parts {
    encoded: Vec<Box<[u8]>>,
    bytes: usize,
}

impl Default for StepLog {
    fn default() -> Self {
        Self { parts: Mutex::new(Some(Parts::default())) }
    }
}

impl StepLog {
    /// Adds steps out of one level, each as the numbers of its two states.
    pub(super) fn add(&self, steps: impl ExactSizeIterator<Item = [Word; 2]>) {
        self.add_part(encode(steps));
    }

    fn add_part(&self, part: Box<[u8]>) {
        let mut locked = self.parts.lock();
        let Some(parts) = locked.as_mut() else { return };

        parts.bytes += part.len() + size_of_val(&part);
        parts.encoded.push(part);
        if parts.bytes > BYTES_MAX {
            *locked = None;
        }
    }

    /// Ends the log, because it cannot have all steps.
    pub(super) fn forget(&self) {
        *self.parts.lock() = None;
    }

    /// Indexed by the `state_count` states: the length of a path to some target, or `u32::MAX`. That is the distance for
    /// each state on a shortest path from the start.
    pub(super) fn distances(&self, targets: impl Iterator<Item = Word>, state_count: usize) -> Option<Vec<u32>> {
        let locked = self.parts.lock();
        let parts = locked.as_ref()?;
        let mut distances = vec![u32::MAX; state_count];
        targets.for_each(|target| distances[target as usize] = 0);

        for (part_ix, part) in parts.encoded.iter().rev().enumerate() {
            cancel::point_at(part_ix);
            decode(part, |[from, to]| {
                let through_step = distances[to as usize].saturating_add(1);
                distances[from as usize] = distances[from as usize].min(through_step);
            });
        }
        Some(distances)
    }

    pub(super) fn bytes(&self) -> usize {
        self.parts.lock().as_ref().map_or(0, |parts| parts.bytes)
    }
}

/// Writes the differences between one step and the next. The lowest bit of a number says whether it is about the first
/// state, which is left out while it stays the same.
///
/// No branch depends on a difference, because the processor could not predict it.
fn encode(steps: impl ExactSizeIterator<Item = [Word; 2]>) -> Box<[u8]> {
    let mut bytes = vec![0; 2 * NUMBER_BYTES_MAX * steps.len() + size_of::<u64>()];
    let mut end = 0;
    let mut last = [0; 2];
    for step in steps {
        let [from, to] = [0, 1].map(|ix| zigzag(step[ix].wrapping_sub(last[ix])));
        end += write_number(&mut bytes[end..], from << 1 | 1) * usize::from(from != 0);
        end += write_number(&mut bytes[end..], to << 1);
        last = step;
    }
    bytes[..end].into()
}

fn decode(mut bytes: &[u8], mut take: impl FnMut([Word; 2])) {
    let mut step: [Word; 2] = [0; 2];
    while let Some(first) = bytes.first() {
        let written;
        (written, bytes) = bytes.split_at(usize::from(first % (1 << LENGTH_BITS)));
        let number = written.iter().rfold(0, |number, byte| number << u8::BITS | u64::from(*byte)) >> LENGTH_BITS;

        let difference = from_zigzag(number >> 1);
        if number & 1 == 1 {
            step[0] = step[0].wrapping_add(difference);
        } else {
            step[1] = step[1].wrapping_add(difference);
            take(step);
        }
    }
}

/// Writes a number above the count of its bytes, and returns that count. It overwrites eight bytes.
#[inline]
fn write_number(bytes: &mut [u8], number: u64) -> usize {
    let length = (number << LENGTH_BITS | 1).ilog2() / u8::BITS + 1;
    bytes[..size_of::<u64>()].copy_from_slice(&(number << LENGTH_BITS | u64::from(length)).to_le_bytes());
    length as usize
}

/// Maps the differences 0, -1, 1 and -2 to 0, 1, 2 and 3.
#[inline]
fn zigzag(difference: Word) -> u64 {
    (difference << 1 ^ (difference.cast_signed() >> 31).cast_unsigned()).into()
}

fn from_zigzag(number: u64) -> Word {
    (number as Word >> 1) ^ (number as Word & 1).wrapping_neg()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(quorate_test_support::effort::seeded(256))]

        #[test]
        fn steps_are_read_as_they_were_written(steps in any::<Vec<[Word; 2]>>(), shift in 0..32_u32) {
            let steps = Vec::from_iter(steps.into_iter().map(|step| step.map(|number| number >> shift)));
            let mut read = Vec::new();
            decode(&encode(steps.iter().copied()), |step| read.push(step));
            prop_assert_eq!(read, steps);
        }
    }
}
