//! Which [shortcuts](quorate_system::system::Shortcuts) the steps of a cluster have taken.

use std::sync::atomic::{AtomicU32, Ordering};

/// A rule that may have left out runs. The values are bits of a checkpoint.
#[derive(Clone, Copy)]
pub(crate) enum Shortcut {
    /// A look-ahead has reached its limit, and has presumed that an awaited answer can come.
    PresumedAnswer = 1,
    /// A run was cut, because an assumption has blocked what had to happen before the next tick.
    StoppedTime = 2,
    /// A timeout could not happen, because the budget was spent.
    BarredTimeout = 4,
    /// A timer may stay set on a fair loop. With [`LookAhead::Loops`](crate::model::LookAhead::Loops), one does.
    LoopingWait = 8,
}

/// A set that all threads add to, and that never shrinks.
#[derive(Default)]
pub(crate) struct TakenShortcuts(AtomicU32);

impl TakenShortcuts {
    pub(super) fn add(&self, shortcut: Shortcut) {
        // Many steps take the same shortcut, and a write would slow the other threads down.
        if !self.contains(shortcut) {
            self.add_bits(shortcut as u32);
        }
    }

    pub(crate) fn contains(&self, shortcut: Shortcut) -> bool {
        self.bits() & shortcut as u32 != 0
    }

    pub(crate) fn bits(&self) -> u32 {
        self.0.load(Ordering::Relaxed)
    }

    pub(crate) fn add_bits(&self, bits: u32) {
        self.0.fetch_or(bits, Ordering::Relaxed);
    }
}
