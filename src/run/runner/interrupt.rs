//! Requests to end a run.

use std::sync::atomic::{AtomicBool, Ordering};

use quorate_core::engine::{self, Statistics};
use quorate_core::simulate::{self, Covered};

/// Passes an interruption on to a search or to walks, and ignores their progress.
#[derive(Clone, Copy, Default)]
pub(crate) struct Interrupt<'a>(pub(super) Option<&'a AtomicBool>);

impl Interrupt<'_> {
    pub(crate) fn is_set(self) -> bool {
        self.0.is_some_and(|flag| flag.load(Ordering::Relaxed))
    }
}

impl engine::Progress for Interrupt<'_> {
    fn tick(&self, _: &Statistics, _: u64) {}

    fn interrupted(&self) -> bool {
        self.is_set()
    }
}

impl simulate::Progress for Interrupt<'_> {
    fn tick(&self, _: u64, _: u64, _: Covered) {}

    fn interrupted(&self) -> bool {
        self.is_set()
    }
}

/// Whether the run should end without waiting for its searches.
#[derive(Debug, Default)]
pub(crate) struct Hurry {
    is_asked: AtomicBool,
    is_heeded: AtomicBool,
}

impl Hurry {
    /// Requests that. Returns `false` if it has no effect: no run polls it, or it was requested before.
    pub(crate) fn ask(&self) -> bool {
        self.is_heeded.load(Ordering::Relaxed) && !self.is_asked.swap(true, Ordering::Relaxed)
    }

    pub(crate) fn is_asked(&self) -> bool {
        self.is_heeded.store(true, Ordering::Relaxed);
        self.is_asked.load(Ordering::Relaxed)
    }
}
