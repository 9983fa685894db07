//! Changes against a base, and further counterexamples.
//!
//! | file | contains |
//! |---|---|
//! | `message` | what every format says about a change |
//! | `terminal` | the text report |
//! | `json` | the members of the JSON report |

pub(super) mod json;
pub(super) mod message;
#[cfg(feature = "commands")]
pub(crate) mod terminal;
