//! Limits for the analysis of a violation.
//!
//! Shortening a trace and finding its point of no return need searches of their own. They stay within the limits of the
//! check and end when the run is interrupted. Their partial results are valid.

use std::fmt;

use quorate_system::system::TransitionSystem;

/// The limits.
#[derive(Clone, Copy)]
pub struct Bounds<'a> {
    /// Whether there is time left and the run is not interrupted.
    pub go_on: &'a (dyn Fn() -> bool + Sync),
    /// The maximum number of bytes, including the system's tables.
    pub memory_bytes: Option<u64>,
}

impl Bounds<'static> {
    /// No limits.
    pub const NONE: Self = Self { go_on: &|| true, memory_bytes: None };
}

impl fmt::Debug for Bounds<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Bounds").field("memory_bytes", &self.memory_bytes).finish_non_exhaustive()
    }
}

impl<'a> Bounds<'a> {
    /// Limits that last while `should_continue` returns `true`.
    pub const fn new(should_continue: &'a (dyn Fn() -> bool + Sync), memory_bytes: Option<u64>) -> Self {
        Self { go_on: should_continue, memory_bytes }
    }

    /// Whether there is time left and the run is not interrupted.
    pub fn should_continue(&self) -> bool {
        (self.go_on)()
    }

    /// Whether there is time left, and memory for `bytes` on top of the system's tables.
    pub(in crate::trace) fn allow<S: TransitionSystem + ?Sized>(&self, system: &S, bytes: usize) -> bool {
        let fits = |most: u64| (system.internals().usage.table_bytes() + bytes) as u64 <= most;
        self.should_continue() && self.memory_bytes.is_none_or(fits)
    }
}
