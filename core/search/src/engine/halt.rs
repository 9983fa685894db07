//! Why a level could not be finished.

use std::io;

use quorate_system::cancel::Cancelled;

use super::exploration::StopReason;

/// Checks for an interruption and the time limit.
pub(super) type Poll<'a> = &'a (dyn Fn() -> Result<(), StopReason> + Sync);

/// A limit or a failure. The levels before it stay valid.
#[derive(Debug)]
pub(super) struct Halt {
    pub(super) reason: StopReason,
    /// What failed, if the reason does not say enough.
    pub(super) note: Option<String>,
}

impl Halt {
    /// Another process has failed or cannot be reached.
    pub(super) fn of_peer(note: String) -> Self {
        Self { reason: StopReason::Interrupted, note: Some(note) }
    }
}

impl From<Cancelled> for StopReason {
    fn from(cancelled: Cancelled) -> Self {
        match cancelled {
            Cancelled::Deadline => Self::Time,
            Cancelled::Signal => Self::Interrupted,
            Cancelled::Memory => Self::Memory,
        }
    }
}

impl From<StopReason> for Halt {
    fn from(reason: StopReason) -> Self {
        Self { reason, note: None }
    }
}

/// A search that cannot write to its disk is out of memory.
impl From<io::Error> for Halt {
    fn from(error: io::Error) -> Self {
        Self { reason: StopReason::Memory, note: Some(error.to_string()) }
    }
}
