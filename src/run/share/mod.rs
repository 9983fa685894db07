//! Divides a run among runners that do not communicate, and merges their results.

pub(crate) mod file;
mod merge;
mod partition;
mod record;
mod walks;

pub use file::Partition;
pub use merge::{Merged, merge};
pub use partition::{Assignment, Timings};
pub(crate) use walks::{Answer, WalkJob};
