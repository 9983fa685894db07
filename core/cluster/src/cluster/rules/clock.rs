//! How long a timer runs, and how clocks differ.
//!
//! States contain no absolute time. Timers, messages and pauses store their remaining ticks. A clock stores its offset
//! from true time, or the time since it last drifted. All of these are bounded, so the state space is finite.
//!
//! A *skewed* clock is ahead of true time by at most a bound, and its word is that lead. Until the first tick the word
//! is larger by the bound plus one, because the initial lead can still be chosen. With a bound of 2:
//!
//! ```text
//! 3 --is ahead from the start--> 4 --tick, which it misses--> 0 --gains a tick--> 1
//! ```
//!
//! A *drifting* clock gains or misses at most one tick in `n`. Its word is the number of ticks until it may drift
//! again, and `n + 1` means that it will miss the next tick. With `n = 3`:
//!
//! ```text
//! 0 --gains a tick--> 3 --tick--> 2 --tick--> 1 --tick--> 0
//! 0 --will miss one--> 4 --tick, which it misses--> 2 --tick--> 1 --tick--> 0
//! ```

use std::ops::Range;
use std::time::Duration;

use quorate_system::system::Word;

use crate::model::{Clocks, Timing};

/// The remaining time of a timer, in ticks of its node's clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Span {
    /// Ticks until it may fire.
    pub(crate) earliest: u32,
    /// Ticks until it must fire. `None` if it has no deadline.
    pub(crate) latest: Option<u32>,
}

impl Span {
    /// A timer that may fire at any moment and has no deadline.
    const ANY: Self = Self { earliest: 0, latest: None };

    /// Converts the range of `Out::set_timer` to ticks, rounding outwards. In asynchronous time, or for an empty range
    /// such as stateright's `model_timeout`, the timer may fire at any moment.
    pub(crate) fn of(timing: Option<&Timing>, range: &Range<Duration>) -> Self {
        let Some(timing) = timing.filter(|_| !range.end.is_zero()) else { return Self::ANY };
        let tick_ns = u128::from(timing.tick_ms) * 1_000_000;
        let earliest = u32::try_from(range.start.as_nanos() / tick_ns).unwrap_or(u32::MAX);
        let latest = u32::try_from(range.end.as_nanos().div_ceil(tick_ns)).unwrap_or(u32::MAX);
        Self { earliest, latest: Some(latest.max(earliest)) }
    }

    /// After one tick.
    pub(crate) fn ticked(self) -> Self {
        Self { earliest: self.earliest.saturating_sub(1), latest: self.latest.map(|latest| latest.saturating_sub(1)) }
    }

    pub(crate) fn may_fire(self) -> bool {
        self.earliest == 0
    }

    pub(crate) fn must_fire(self) -> bool {
        self.latest == Some(0)
    }
}

/// Which clocks advance in a tick at a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Passing {
    /// True time alone: the node's clock misses the tick.
    World,
    /// The node's clock alone: it gains a tick.
    Clock,
    /// Both.
    Both,
}

impl Passing {
    pub(crate) fn code(self) -> u32 {
        self as u32
    }

    pub(crate) fn from_code(code: u32) -> Option<Self> {
        [Self::World, Self::Clock, Self::Both].into_iter().find(|passing| passing.code() == code)
    }

    pub(crate) fn of_world(self) -> bool {
        self != Self::Clock
    }

    pub(crate) fn of_clock(self) -> bool {
        self != Self::World
    }
}

/// The word of a clock at the start: it shows true time, and is free to deviate.
pub(super) fn first_word(clocks: Clocks) -> Word {
    match clocks {
        Clocks::Perfect | Clocks::Drifting { .. } => 0,
        Clocks::Skewed { ticks } => Word::from(ticks) + 1,
    }
}

/// How many ticks a skewed clock is ahead, and whether time has not passed yet.
fn ahead(ticks: u8, word: Word) -> (Word, bool) {
    let bound = Word::from(ticks);
    if word > bound { (word - bound - 1, true) } else { (word, false) }
}

/// The value shown in reports: the offset of a skewed clock, otherwise its word.
pub(crate) fn shown(clocks: Clocks, word: Word) -> Word {
    match clocks {
        Clocks::Skewed { ticks } => ahead(ticks, word).0,
        Clocks::Perfect | Clocks::Drifting { .. } => word,
    }
}

/// The clock's word after a tick of true time, and whether the clock ticks too. A skewed clock stays put if it is
/// ahead, and advances otherwise.
pub(crate) fn at_tick(clocks: Clocks, word: Word) -> (Word, Passing) {
    match clocks {
        Clocks::Perfect => (word, Passing::Both),
        Clocks::Skewed { ticks } => match ahead(ticks, word).0 {
            0 => (0, Passing::Both),
            ahead => (ahead - 1, Passing::World),
        },
        // The missed tick is the first of the `n` until the next drift, so `n + 1` becomes `n - 1`.
        Clocks::Drifting { one_tick_in } if word > u32::from(one_tick_in) => (word - 2, Passing::World),
        Clocks::Drifting { .. } => (word.saturating_sub(1), Passing::Both),
    }
}

/// The word of a clock that gains a tick, if it may: a skewed one below its bound, or a drifting one that has waited
/// long enough.
pub(crate) fn at_gain(clocks: Clocks, word: Word) -> Option<Word> {
    match clocks {
        Clocks::Perfect => None,
        Clocks::Skewed { ticks } => {
            let (ahead, _) = ahead(ticks, word);
            (ahead < Word::from(ticks)).then_some(word + 1)
        }
        Clocks::Drifting { one_tick_in } => (word == 0).then_some(u32::from(one_tick_in)),
    }
}

/// The word of a clock that will miss the next tick, if it may.
///
/// A skewed clock misses ticks only to give up a lead. So this chooses a larger initial lead, before the first tick.
/// The word changes as for a gain, but no time passes for the node's timers.
pub(crate) fn at_loss(clocks: Clocks, word: Word) -> Option<Word> {
    match clocks {
        Clocks::Perfect => None,
        Clocks::Skewed { ticks } => {
            let (ahead, is_start) = ahead(ticks, word);
            (is_start && ahead < Word::from(ticks)).then_some(word + 1)
        }
        Clocks::Drifting { one_tick_in } => (word == 0).then_some(u32::from(one_tick_in) + 1),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn timing(tick_ms: u32) -> Timing {
        Timing { tick_ms, ..Timing::default() }
    }

    #[test]
    fn ranges_become_ticks_rounded_outwards() {
        let span = |tick_ms, from, to| {
            let range = Duration::from_millis(from)..Duration::from_millis(to);
            let span = Span::of(Some(&timing(tick_ms)), &range);
            (span.earliest, span.latest)
        };
        assert_eq!(span(1, 3, 5), (3, Some(5)));
        assert_eq!(span(10, 25, 31), (2, Some(4)));
        assert_eq!(span(10, 0, 1), (0, Some(1)));
        assert_eq!(span(1, 4, 2), (4, Some(4)));
        assert_eq!(span(1, 0, 0), (0, None));
        assert_eq!(Span::of(None, &(Duration::ZERO..Duration::from_secs(1))), Span::ANY);
    }

    /// Over any stretch of `T` ticks, a clock that drifts by one tick in `n` is at most `T / n + 1` ticks off.
    #[test]
    fn drift_stays_within_its_bound() {
        let clocks = Clocks::Drifting { one_tick_in: 4 };
        // (word, local ticks - true ticks), everything reachable in `true_ticks`.
        let mut reached = std::collections::BTreeSet::from([(0_u32, 0_i64)]);
        for true_ticks in 0..=12_i64 {
            let strayed = reached.iter().flat_map(|&(word, off)| {
                let gained = at_gain(clocks, word).map(|word| (word, off + 1));
                gained.into_iter().chain(at_loss(clocks, word).map(|word| (word, off)))
            });
            let strayed: Vec<_> = strayed.collect();
            reached.extend(strayed);
            let least = reached.iter().map(|(_, off)| *off).min();
            let most = reached.iter().map(|(_, off)| *off).max();
            assert_eq!(most, Some(true_ticks / 4 + 1), "after {true_ticks}");
            assert_eq!(least, Some(-((true_ticks + 3) / 4)), "after {true_ticks}");
            let tick = |(word, off): (u32, i64)| match at_tick(clocks, word) {
                (word, Passing::World) => (word, off - 1),
                (word, Passing::Clock | Passing::Both) => (word, off),
            };
            reached = reached.into_iter().map(tick).collect();
        }
    }

    #[test]
    fn a_skewed_clock_is_never_behind_and_never_further_ahead_than_its_bound() {
        let clocks = Clocks::Skewed { ticks: 2 };
        assert_eq!((at_gain(clocks, 1), at_gain(clocks, 2)), (Some(2), None));
        assert_eq!((at_tick(clocks, 2), at_tick(clocks, 0)), ((1, Passing::World), (0, Passing::Both)));
        assert_eq!(at_loss(clocks, 0), None);
    }

    #[test]
    fn a_skewed_clock_may_have_been_ahead_from_the_start() {
        let clocks = Clocks::Skewed { ticks: 2 };
        let first = first_word(clocks);
        let twice = at_loss(clocks, at_loss(clocks, first).unwrap()).unwrap();
        assert_eq!([first, twice].map(|word| shown(clocks, word)), [0, 2]);
        assert_eq!((at_loss(clocks, twice), at_gain(clocks, twice)), (None, None));
        // It stays put for two ticks, then advances normally.
        assert_eq!((at_tick(clocks, twice), at_tick(clocks, first)), ((1, Passing::World), (0, Passing::Both)));
    }
}
