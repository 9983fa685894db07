//! A random number generator for `rand`, whose results the search chooses.

use super::random::{Draw, Random};

/// The most things that a generator can choose among. It has a result for each of their orders.
const THINGS_MAX: u32 = 4;
/// `rand` multiplies a result by the size of a range, and keeps the high bits. So a result just above `j/n` of the
/// largest one gives `j` in a range of `n`. The fractions of small ranges come first.
const FRACTIONS: [(u64, u64); 6] = [(0, 1), (1, 2), (1, 3), (2, 3), (1, 4), (3, 4)];
/// Since version 0.9, `shuffle` draws one number below this, and takes the order from its remainders.
const SHUFFLE_RANGE: u64 = 479_001_600;
/// Divisible by every size of a range up to [`THINGS_MAX`], for code that takes the remainder of a result.
const MODULUS: u64 = 12;

/// A random number generator for `rand` 0.8, 0.9 and 0.10, whose results the search chooses.
///
/// It cannot try all 2³² results of a draw. It has a few, which give every outcome of a choice among a few things: each
/// number of a range, each element of a slice, each order of a shuffle. Other draws, such as a wide range or a
/// probability of 0.9, miss outcomes.
///
/// Each draw is a `choose` step, as with [`Random`]. A result that the node rejects, to draw again, is not tried.
#[derive(Clone, Debug)]
pub struct Generator {
    random: Random,
    result_count: u32,
}

impl Generator {
    /// A generator for choices among up to `things` things. A draw has 1, 2, 6 or 24 results. With one thing it is no
    /// step of the run: use that for draws without effect, such as the jitter of a timer.
    ///
    /// # Panics
    /// If `things` is not from 1 to 4.
    pub fn new(random: Random, things: u32) -> Self {
        assert!((1..=THINGS_MAX).contains(&things), "a generator chooses among 1 to {THINGS_MAX} things, not {things}");
        Self { random, result_count: (1..=things).product() }
    }

    fn word(&self) -> u32 {
        let index = u64::from(self.random.draw(Draw { options: self.result_count, may_be_rejected: true }));
        let (above, below) = FRACTIONS[index as usize % FRACTIONS.len()];
        let mut word = (above << 32) / below + 1;
        while word % MODULUS != index % MODULUS
            || ((word * SHUFFLE_RANGE) >> 32) % u64::from(self.result_count) != index
        {
            word += 1;
        }
        word as u32
    }

    /// One draw, in both halves: ranges read the high bits, and remainders the low ones.
    fn double_word(&self) -> u64 {
        let word = u64::from(self.word());
        word << 32 | word
    }

    /// One draw for all bytes.
    fn fill(&self, bytes: &mut [u8]) {
        let word = self.word().to_le_bytes();
        bytes.iter_mut().zip(word.iter().cycle()).for_each(|(byte, drawn)| *byte = *drawn);
    }
}

impl rand_core_06::RngCore for Generator {
    fn next_u32(&mut self) -> u32 {
        self.word()
    }

    fn next_u64(&mut self) -> u64 {
        self.double_word()
    }

    fn fill_bytes(&mut self, bytes: &mut [u8]) {
        self.fill(bytes);
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), rand_core_06::Error> {
        self.fill(bytes);
        Ok(())
    }
}

impl rand_core_09::RngCore for Generator {
    fn next_u32(&mut self) -> u32 {
        self.word()
    }

    fn next_u64(&mut self) -> u64 {
        self.double_word()
    }

    fn fill_bytes(&mut self, bytes: &mut [u8]) {
        self.fill(bytes);
    }
}

impl rand_chacha::rand_core::TryRng for Generator {
    type Error = !;

    fn try_next_u32(&mut self) -> Result<u32, !> {
        Ok(self.word())
    }

    fn try_next_u64(&mut self) -> Result<u64, !> {
        Ok(self.double_word())
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), !> {
        self.fill(bytes);
        Ok(())
    }
}
