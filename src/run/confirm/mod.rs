//! Confirms by real runs what the calls of a search suggest: that a caveat applies, or that a line runs.

pub(super) mod caveats;
pub(super) mod coverage;
