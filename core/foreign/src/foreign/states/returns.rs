//! Which thread frees a state? The one that has allocated it.
//!
//! Say that thread 0 computes a state, and thread 1 expands it. If thread 1 frees it, glibc gives that memory to the next states
//! of thread 1, although it belongs to the heap of thread 0. Soon both threads wait for the locks of both heaps, and are slower
//! than one. So thread 1 *returns* the state, and thread 0 frees it when it next drops states.

use std::sync::Arc;

use parking_lot::Mutex;
use quorate_system::store::Chunks;

use super::contended::Contended;
use crate::foreign::stage::Stage;

/// A thread that has not taken so many states may be idle. Further ones are freed at once.
const RETURNED_STATES_MAX: usize = 1 << 9;

/// The [index](quorate_system::parallel::thread_ix) of a thread. With more threads than it counts, some share one.
pub(super) type Maker = u8;

#[derive(Default)]
pub(super) struct Returns {
    /// By maker.
    states: Chunks<Contended<Mutex<Vec<Arc<Stage>>>>>,
}

impl Returns {
    /// The maker that this thread is.
    #[inline]
    pub(super) fn own_maker() -> Maker {
        quorate_system::parallel::thread_ix() as Maker
    }

    /// Frees a state, or leaves that to its maker.
    #[inline]
    pub(super) fn free(&self, state: Arc<Stage>, maker: Maker) {
        if maker != Self::own_maker() {
            let mut returned = self.states.cell(maker.into()).lock();
            if returned.len() < RETURNED_STATES_MAX {
                returned.push(state);
            }
        }
    }

    /// Frees the states that other threads have returned to this one.
    #[inline]
    pub(super) fn free_returned(&self) {
        if let Some(returned) = self.states.get(Self::own_maker().into()) {
            // They are dropped after the lock.
            let states = Vec::from_iter(returned.lock().drain(..));
            drop(states);
        }
    }
}
