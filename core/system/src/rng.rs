//! Reproducible random numbers.
//!
//! The generator is ChaCha with 8 rounds. Its output is fixed by its definition, not by the version of a library. The
//! seed of a run is its key, and the number of a walk is its stream. Numbers below a bound and weighted draws are
//! computed here for the same reason.

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

/// The random numbers of one walk.
#[derive(Clone, Debug)]
pub struct WalkRng(ChaCha8Rng);

/// The first stream of pilot walks, far from those of the walks of a run.
pub const PILOTS: u64 = 1 << 63;

impl WalkRng {
    /// The random numbers of walk number `walk` under `seed`.
    pub fn of(seed: u64, walk: u64) -> Self {
        let mut generator = ChaCha8Rng::seed_from_u64(seed);
        generator.set_stream(walk);
        Self(generator)
    }

    #[inline]
    pub fn word(&mut self) -> u64 {
        self.0.next_u64()
    }

    /// A number below `count`, each equally likely: the high half of a product, drawn again where that would be biased
    /// (Lemire 2019).
    ///
    /// # Panics
    /// If `count` is 0.
    #[inline]
    pub fn below(&mut self, count: usize) -> usize {
        let count = count as u64;
        assert!(count > 0, "there is something to choose from");
        let unfair = count.wrapping_neg() % count;
        loop {
            let product = u128::from(self.word()) * u128::from(count);
            if product as u64 >= unfair {
                return (product >> 64) as usize;
            }
        }
    }

    /// A number from 0 to below 1, in steps of 2^-53.
    pub fn unit(&mut self) -> f64 {
        (self.word() >> 11) as f64 / (1_u64 << 53) as f64
    }

    /// An index, drawn in proportion to its weight; `None` if no weight is above 0.
    pub fn weighted(&mut self, weights: &[f64]) -> Option<usize> {
        let total: f64 = weights.iter().sum();
        let mut left = self.unit() * total;
        let mut last = None;
        for (ix, weight) in weights.iter().enumerate().filter(|(_, weight)| **weight > 0.0) {
            if left < *weight {
                return Some(ix);
            }
            left -= weight;
            last = Some(ix);
        }
        // Reached only through rounding errors.
        last
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_words_of_a_seed_never_change() {
        let words = |seed, walk| {
            [(); 2].map({
                let mut rng = WalkRng::of(seed, walk);
                move |()| rng.word()
            })
        };
        assert_eq!(words(0, 0), words(0, 0));
        assert_ne!(words(0, 0), words(0, 1));
        assert_ne!(words(0, 0), words(1, 0));
        // Changing these values changes every report, which needs a new major version.
        assert_eq!(words(7, 3), [3_348_856_302_973_006_449, 1_713_045_363_199_913_294]);
    }

    #[test]
    fn draws_have_the_right_distribution() {
        let mut rng = WalkRng::of(1, 0);
        let mut counts = [0_u32; 6];
        (0..60_000).for_each(|_| counts[rng.below(6)] += 1);
        assert!(counts.iter().all(|count| (9_600..10_400).contains(count)), "{counts:?}");
        let mut counts = [0_u32; 4];
        (0..60_000).for_each(|_| counts[rng.weighted(&[1.0, 0.0, 3.0, 2.0]).unwrap()] += 1);
        assert!((9_600..10_400).contains(&counts[0]) && counts[1] == 0, "{counts:?}");
        assert!((29_500..30_500).contains(&counts[2]), "{counts:?}");
        assert_eq!(rng.weighted(&[0.0, 0.0]), None);
    }
}
