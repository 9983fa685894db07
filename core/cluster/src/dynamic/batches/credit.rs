//! How many calls may a batch guess?

/// The most calls in one batch.
pub(super) const BATCH_CALLS_MAX: usize = 1 << 10;

/// Keeps the calls that no search has asked for in proportion to the others.
#[derive(Default)]
pub(super) struct Credit {
    pub(super) asked: usize,
    pub(super) guessed: usize,
}

impl Credit {
    /// How many calls the next batch may guess.
    pub(super) fn left(&self) -> usize {
        (2 * self.asked).saturating_sub(self.guessed).min(BATCH_CALLS_MAX)
    }
}
