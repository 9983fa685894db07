//! Confirms by real runs what the calls of a search suggest: that a caveat applies, a line runs, a fault happens,
//! or an option rules a witness out.

pub(super) mod caveats;
pub(super) mod coverage;
pub(super) mod faults;
pub(super) mod invariants;
pub(super) mod witnesses;
