//! Which [shortcuts](crate::system::Shortcuts) the steps of a cluster have taken.

use std::sync::atomic::{AtomicU32, Ordering};

/// The values are bits of a checkpoint.
#[derive(Clone, Copy)]
pub(crate) enum Shortcut {
    PresumedAnswer = 1,
    StoppedTime = 2,
}

#[derive(Default)]
pub(crate) struct TakenShortcuts(AtomicU32);

impl TakenShortcuts {
    pub(super) fn add(&self, shortcut: Shortcut) {
        self.add_bits(shortcut as u32);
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
