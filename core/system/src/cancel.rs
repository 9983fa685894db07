//! Ends work between two calls of a model's code, at a deadline, after a signal, or for lack of memory.
//!
//! A search checks its limits between batches of states, which is enough if handlers take microseconds. But a single
//! state may need thousands of slow calls, and [`successors`](crate::system::TransitionSystem::successors) cannot fail.
//! So each call is preceded by a cancellation [`point`], which unwinds to the nearest [`within`]. The tables stay valid,
//! because a result is stored only after its call has returned.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::OnceLock;
use std::time::{Duration, Instant};

/// The time that work gets to stop by itself. A search on several processes then ends in an orderly way.
const GRACE: Duration = Duration::from_millis(200);

const ITEMS_PER_POINT: usize = 1 << 10;

/// When the process was asked to end.
static SIGNALLED: OnceLock<Instant> = OnceLock::new();

thread_local! {
    static CURRENT: Cell<Region> = const { Cell::new(Region::Outside) };
}

/// Why work was ended. It is the payload of the unwinding, and code that catches panics must pass it on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cancelled {
    Deadline,
    Signal,
    Memory,
}

/// Whether the work of a thread may be cancelled.
#[derive(Clone, Copy)]
pub enum Region {
    Outside,
    Inside { deadline: Option<Instant>, after_signal: Duration },
}

impl Region {
    #[inline]
    pub fn current() -> Self {
        CURRENT.get()
    }

    /// Runs `work` in this region. Threads of a pool enter the region of the thread that waits for them.
    pub fn enter<T>(self, work: impl FnOnce() -> T) -> T {
        struct Restore(Region);
        impl Drop for Restore {
            fn drop(&mut self) {
                CURRENT.set(self.0);
            }
        }
        let _restore = Restore(CURRENT.replace(self));
        work()
    }
}

/// The end of a limit on time.
pub fn deadline(started: Instant, limit: Option<Duration>) -> Option<Instant> {
    started.checked_add(limit?)
}

/// Cancels all work of this process from now on.
pub fn signal() {
    SIGNALLED.get_or_init(Instant::now);
}

/// Whether the process was asked to end. This is for work that no [`within`] surrounds, and that may be left undone.
pub fn is_signalled() -> bool {
    SIGNALLED.get().is_some()
}

/// Runs `work` until the deadline, that of an enclosing call, or a [`signal`].
///
/// # Errors
/// If the work was cancelled.
pub fn within<T>(deadline: Option<Instant>, work: impl FnOnce() -> T) -> Result<T, Cancelled> {
    let region = match Region::current() {
        Region::Outside => Region::Inside { deadline, after_signal: GRACE },
        Region::Inside { deadline: outer, after_signal } => {
            Region::Inside { deadline: outer.into_iter().chain(deadline).min(), after_signal }
        }
    };
    cancellable(region, work)
}

/// Like [`within`], for the short work that explains an end: it may continue for some time after a [`signal`], or
/// from now if the signal has come already.
///
/// # Errors
/// If the work was cancelled.
pub fn with_grace<T>(
    after_signal: Duration,
    deadline: Option<Instant>,
    work: impl FnOnce() -> T,
) -> Result<T, Cancelled> {
    let after_signal = after_signal.saturating_add(SIGNALLED.get().map_or(Duration::ZERO, Instant::elapsed));
    cancellable(Region::Inside { deadline, after_signal }, work)
}

fn cancellable<T>(region: Region, work: impl FnOnce() -> T) -> Result<T, Cancelled> {
    let result = region.enter(|| catch_unwind(AssertUnwindSafe(work)));
    result.map_err(|payload| *payload.downcast().unwrap_or_else(|other| resume_unwind(other)))
}

/// Unwinds if the work of this thread is overdue.
#[inline]
pub fn point() {
    let Region::Inside { deadline, after_signal } = Region::current() else { return };
    let is_over =
        |since: Option<Instant>, grace| cfg!(panic = "unwind") && since.is_some_and(|it| it.elapsed() > grace);
    if is_over(SIGNALLED.get().copied(), after_signal) {
        resume_unwind(Box::new(Cancelled::Signal));
    } else if is_over(deadline, GRACE) {
        resume_unwind(Box::new(Cancelled::Deadline));
    }
}

/// Unwinds if the work of this thread may be cancelled.
pub(crate) fn for_lack_of_memory() {
    if cfg!(panic = "unwind") && matches!(Region::current(), Region::Inside { .. }) {
        resume_unwind(Box::new(Cancelled::Memory));
    }
}

/// A [`point`] for a long loop over numbered items, each of which costs less than reading the clock.
#[inline]
pub fn point_at(item: usize) {
    if item.is_multiple_of(ITEMS_PER_POINT) {
        point();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parallel;
    use crate::running;

    #[test]
    fn only_overdue_work_is_cancelled_and_on_every_thread() {
        let past = Instant::now().checked_sub(2 * GRACE);
        assert_eq!(within(None, point), Ok(()));
        assert_eq!(within(past, || within(None, point)), Ok(Err(Cancelled::Deadline)));
        assert_eq!(within(past, || running::caught(point)), Err(Cancelled::Deadline));
        let on_pool = || parallel::with_threads(4, || parallel::map(0..64, |_| within(None, point)));
        assert_eq!(within(past, on_pool), Ok(vec![Err(Cancelled::Deadline); 64]));
        assert_eq!(on_pool(), [Ok(()); 64]);
    }
}
