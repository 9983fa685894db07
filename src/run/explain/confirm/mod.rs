//! What may a report claim about a finished search? These files turn what the search suggests into caveats that real runs
//! support.
//!
//! A reduction calls a handler for a message that arrives twice, although the network of the check never duplicates one.
//! So that call shows neither that its lines run, nor that the caveat which it raises applies. Both count only once a real
//! run has them.
//!
//! | file | the question |
//! |---|---|
//! | `caveats` | Does a real run raise this caveat? |
//! | `coverage` | Which code does no real run use? |
//! | `deviations` | Could a property fail in this instance at all? |
//! | `faults` | Which of the allowed faults happen? |
//! | `invariants` | Could this invariant fail at all? |
//! | `witnesses` | Is it an option of the check that rules this witness out? |

pub(in crate::run) mod caveats;
pub(in crate::run) mod coverage;
pub(in crate::run) mod deviations;
pub(in crate::run) mod faults;
pub(in crate::run) mod invariants;
pub(in crate::run) mod witnesses;
