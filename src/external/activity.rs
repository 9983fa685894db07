//! Whether any model of this process is at work. Programs of several specs may write into one folder, so the counts are
//! global.

use std::sync::atomic::{AtomicU64, Ordering};

static BEGUN: AtomicU64 = AtomicU64::new(0);
static ENDED: AtomicU64 = AtomicU64::new(0);

/// A call of a model, until it is dropped.
pub(super) struct RunningCall(());

impl RunningCall {
    pub(super) fn begin() -> Self {
        BEGUN.fetch_add(1, Ordering::SeqCst);
        Self(())
    }
}

impl Drop for RunningCall {
    fn drop(&mut self) {
        ENDED.fetch_add(1, Ordering::SeqCst);
    }
}

/// The number of calls so far; `None` during a call.
#[cfg(feature = "cli")]
pub(crate) fn calls_if_idle() -> Option<u64> {
    Some(ENDED.load(Ordering::SeqCst)).filter(|ended| *ended == BEGUN.load(Ordering::SeqCst))
}
