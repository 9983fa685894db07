//! What the full search and the searches beside it know of each other.
//!
//! Before each level, the full search passes its [`SearchStatus`], such as "a million states, and `agreement` is open".
//! It gets a [`Turn`] with the work that the others may do for that many states. The turn ends with
//! [`DecidedByOthers`], such as "`agreement` is cleared".

use quorate_system::memory::Meter;
use quorate_system::system::{Explain, PropertySet};

use super::super::exploration::Statistics;

/// The properties that other searches have decided.
#[derive(Clone, Copy, Debug, Default)]
pub struct DecidedByOthers {
    /// Those with a violation or a witness.
    pub found: PropertySet,
    /// Those without a finding in any run.
    pub cleared: PropertySet,
    /// Whether the check may stop with their findings.
    pub is_enough: bool,
    /// Whether they need the memory of the full search to continue.
    pub lacks_memory: bool,
}

/// Where a full search stands before a level. A second search begins again at depth 0.
#[derive(Clone, Copy)]
pub struct SearchStatus<'a> {
    pub system: &'a dyn Explain,
    pub statistics: &'a Statistics,
    /// The properties that it searches for, and that have no finding.
    pub open: PropertySet,
    /// The states that come from a checkpoint.
    pub resumed_count: u64,
    /// The bytes of its tables in this process.
    pub bytes: u64,
    /// Whether it has a disk or workers for its states.
    pub can_offload: bool,
}

/// What the other searches do beside one level.
pub enum Turn<'a> {
    /// They have no work now, and this is what they have decided so far.
    Idle(DecidedByOthers),
    /// Work that reads nothing of the full search.
    Busy(Box<dyn FnOnce() -> DecidedByOthers + Send + 'a>),
}

/// The reductions and walks of a check, as its full search sees them.
pub trait OtherSearches: Sync {
    /// Their work beside the next level.
    fn turn(&self, status: SearchStatus<'_>) -> Turn<'_>;

    /// The meter that they share with the full search.
    fn memory(&self) -> Option<&Meter> {
        None
    }

    /// Whether [`finish`](Self::finish) may decide something, or free memory.
    fn can_finish(&self, _status: SearchStatus<'_>) -> bool {
        false
    }

    /// Works for as long as one of the `open` properties may be proved, and then frees all memory. `is_alone` is whether
    /// the full search has freed its set.
    fn finish(&self, _open: PropertySet, _is_alone: bool) -> DecidedByOthers {
        DecidedByOthers::default()
    }

    /// Frees their memory. They start again if the full search runs out of it.
    fn evict(&self) {}
}

impl<F: Fn(&Statistics, PropertySet) -> DecidedByOthers + Sync> OtherSearches for F {
    fn turn(&self, status: SearchStatus<'_>) -> Turn<'_> {
        Turn::Idle(self(status.statistics, status.open))
    }
}
