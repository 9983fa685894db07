//! Confirms by real runs what the calls of a search suggest: that a caveat applies, a line runs, or a fault happens.

pub(super) mod caveats;
pub(super) mod coverage;
pub(super) mod faults;
pub(super) mod invariants;
