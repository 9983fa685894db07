//! Changes against a base, and further counterexamples.
//!
//! | file | contains |
//! |---|---|
//! | `terminal` | the text report |
//! | `json` | the members of the JSON report |

pub(super) mod json;
#[cfg(feature = "commands")]
pub(crate) mod terminal;
