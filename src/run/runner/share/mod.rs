//! Divides a run among runners that do not communicate, and merges their results.

pub(crate) mod file;
mod merge;
mod partition;
mod record;
mod walks;

pub use file::Partition;
pub(crate) use merge::{MergedShares, merge_shares, protocols};
pub use partition::{Assignment, Timings};
pub(crate) use walks::{Answer, WalkJob};

pub use crate::compat::shares::{Merged, merge};
