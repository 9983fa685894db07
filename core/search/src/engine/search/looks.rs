//! When does an unfinished search look for deadlocks and fair runs?
//!
//! Suppose that the levels have 1, 2, 4, 8, ... states. A first search has 65,535 states after 16 levels, which is past
//! 32,768, so it looks. The next look is due with eight times as many, after 19 levels.

/// The states grow by this factor between two looks, so all looks together cost little more than the last.
const FACTOR: u64 = 8;

/// After which levels a search looks. It depends only on their widths, so a resumed search looks after the same ones.
pub(super) struct Looks {
    /// The number of states at which the next look is due.
    due: u64,
    /// Whether to wait while the levels shrink, because the search is then near its end.
    awaits_end: bool,
    /// The levels that were counted so far.
    level_count: usize,
    /// The states in those levels.
    state_count: u64,
}

impl Looks {
    /// A small search completes instead, and has the shortest counterexamples.
    pub(super) fn of_first_search() -> Self {
        Self { due: 1 << 15, awaits_end: true, level_count: 0, state_count: 0 }
    }

    /// Where messages are missed there is often a short violation, and a huge graph.
    pub(super) fn of_second_search() -> Self {
        Self { due: 16, awaits_end: false, ..Self::of_first_search() }
    }

    /// Whether a look is due after the last of the levels, which have `widths` states.
    ///
    /// It counts each level once. A resumed search passes many new levels at once, and the looks that were due among
    /// them move the threshold as if they had happened.
    pub(super) fn is_due(&mut self, widths: &[u64]) -> bool {
        let mut is_due = false;
        for level in self.level_count..widths.len() {
            self.state_count += widths[level];

            // Shrinking levels put a look off by one factor, and not forever.
            let waits = self.awaits_end && level > 0 && widths[level] < widths[level - 1];
            let threshold = if waits { self.due.saturating_mul(FACTOR) } else { self.due };
            is_due = self.state_count >= threshold;
            if is_due {
                self.due = self.state_count.saturating_mul(FACTOR);
            }
        }

        self.level_count = widths.len();
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_resumed_search_looks_after_the_same_levels() {
        let widths: Vec<u64> = (0..30).map(|level| 1 << level.min(40 - level)).collect();
        let mut looks = Looks::of_first_search();
        let due: Vec<usize> = (1..=30).filter(|count| looks.is_due(&widths[..*count])).collect();
        assert_eq!(due, [16, 19]);
        let resumed = (1..=30).filter(|count| Looks::of_first_search().is_due(&widths[..*count]));
        assert_eq!(resumed.collect::<Vec<_>>(), due);
    }
}
