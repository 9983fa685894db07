//! How far does a pass over the levels follow the idle steps of each state?
//!
//! Suppose that a node sends to a crashed peer at every timeout, and that these messages pile up. Idle steps then have
//! no end in most states. The test for a deadlock gives up in each, and the states that it has visited are *wasted*. With
//! a fixed limit, a look would take hundreds of times as long as the search.
//!
//! So a look halves its limit as the waste grows. It does that only between levels, which keeps its result independent of
//! the number of threads. A test that has an answer wastes nothing, however long it is.

use quorate_system::system::IDLE_STATES_MAX;

/// About a thousand tests may give up before the limit shrinks at all.
const WASTED_PER_HALVING: usize = 1024 * IDLE_STATES_MAX;

/// That leaves 16 states, which is enough for a request that is refused forever.
const HALVINGS_MAX: usize = 4;

/// How many states one test for a deadlock may visit.
#[derive(Clone, Copy)]
pub(super) enum IdleLimit {
    /// The graph is complete, so each test ends. A proof needs all their answers.
    Unlimited,
    /// For a look, which proves nothing and so may overlook a deadlock.
    Shrinking,
}

impl IdleLimit {
    /// The limit for a level, if the tests of the earlier ones have wasted so many states.
    pub(super) fn after_wasting(self, state_count: usize) -> usize {
        match self {
            Self::Unlimited => usize::MAX,
            Self::Shrinking => IDLE_STATES_MAX >> (state_count / WASTED_PER_HALVING).min(HALVINGS_MAX),
        }
    }
}
