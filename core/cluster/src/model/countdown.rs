//! Deadlines that a node keeps as data, so that it can read them and save them.
//!
//! A timer cannot be read, and a crash cancels it. A server such as Redis needs both: it reports the time that a key has
//! left, and it writes the deadline to its disk. An absolute deadline would make the states infinite. So the node keeps
//! the time that is left, and the cluster counts it down, in the node's memory and on its disk:
//!
//! | step | memory | disk |
//! |---|---|---|
//! | a key is set for 10 s, and saved | 10 s | 10 s |
//! | 3 s pass | 7 s | 7 s |
//! | the node crashes, and 2 s pass | | 5 s |
//! | the node restarts, and sets a timer for the rest | 5 s | 5 s |

use std::cell::Cell;
use std::collections::BTreeMap;

use serde::Deserialize;

/// The time after which every deadline has run out.
pub const FOREVER_MS: u32 = u32::MAX;

thread_local! {
    /// A second argument of [`CountDown::count_down`]. Users' types pass only `ms` on to the stores in them.
    static IS_PAUSED: Cell<bool> = const { Cell::new(false) };
}

/// Whether the state that this thread counts down is that of a paused node. Its timers then fire late.
pub fn is_node_paused() -> bool {
    IS_PAUSED.get()
}

/// Calls `count_down`, for which [`is_node_paused`] returns `is_paused`.
pub(crate) fn while_paused<T>(is_paused: bool, count_down: impl FnOnce() -> T) -> T {
    /// Restores the previous value, even after a panic.
    struct Restore(bool);
    impl Drop for Restore {
        fn drop(&mut self) {
            IS_PAUSED.set(self.0);
        }
    }

    let _restore = Restore(IS_PAUSED.replace(is_paused));
    count_down()
}

/// A value with times that run out, such as a store whose keys expire.
///
/// In timed mode, `protocol!` counts down each field of a role that implements this trait. Implement it for a type of
/// your own that contains a store.
pub trait CountDown {
    /// When a check has to count the times of this type down.
    const COUNTDOWN: Countdown = Countdown::Always;

    /// Lets `ms` milliseconds pass. The times must stop at 0, so that the states stay finite.
    ///
    /// It is also called with 0 after each handler. So a value can know before the first tick that it has a clock.
    /// And it is called with `u32::MAX` on copies: a step between two values that are then equal is no progress.
    fn count_down(&mut self, ms: u32);
}

/// When a timed check counts down the times that a node keeps. A greater variant includes the lesser ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Countdown {
    /// The node keeps no times.
    #[default]
    Never,
    /// Only a restart reads them, so they are counted only if the node can crash and restart.
    ForRestarts,
    /// The end of a connection reads them too.
    ForSessions,
    /// Any handler may read them.
    Always,
}

impl<T: CountDown> CountDown for Box<T> {
    const COUNTDOWN: Countdown = T::COUNTDOWN;

    fn count_down(&mut self, ms: u32) {
        T::count_down(self, ms);
    }
}

impl<T: CountDown> CountDown for Option<T> {
    const COUNTDOWN: Countdown = T::COUNTDOWN;

    fn count_down(&mut self, ms: u32) {
        count_all_down(self, ms);
    }
}

impl<T: CountDown> CountDown for Vec<T> {
    const COUNTDOWN: Countdown = T::COUNTDOWN;

    fn count_down(&mut self, ms: u32) {
        count_all_down(self, ms);
    }
}

impl<T: CountDown, const N: usize> CountDown for [T; N] {
    const COUNTDOWN: Countdown = T::COUNTDOWN;

    fn count_down(&mut self, ms: u32) {
        count_all_down(self, ms);
    }
}

impl<K, T: CountDown> CountDown for BTreeMap<K, T> {
    const COUNTDOWN: Countdown = T::COUNTDOWN;

    fn count_down(&mut self, ms: u32) {
        count_all_down(self.values_mut(), ms);
    }
}

fn count_all_down<'a, T: CountDown + 'a>(values: impl IntoIterator<Item = &'a mut T>, ms: u32) {
    for value in values {
        value.count_down(ms);
    }
}
