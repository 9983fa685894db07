//! A counter that shares its cache line with nothing.

use std::ops::Deref;
use std::sync::atomic::AtomicU32;

/// Threads that only read a table would otherwise lose the line with its pointers whenever another adds an entry.
#[derive(Debug, Default)]
#[repr(align(64))]
pub(super) struct Counter(AtomicU32);

impl Deref for Counter {
    type Target = AtomicU32;

    fn deref(&self) -> &AtomicU32 {
        &self.0
    }
}
