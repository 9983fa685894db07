//! What does a verdict rest on, and what has a check not tested? Each such fact is one [`Caveat`].
//!
//! Suppose that a client in a model gives up after three retries. Its handler *raises* the caveat "3 retries" of the kind
//! `bound-reached`. The lists of all searches of the check are [merged](merge()), and a real run that reaches the bound
//! confirms the caveat. `settle::answer` returns it beside the verdicts, and each report prints
//! "a bound was reached: 3 retries".
//!
//! A caveat changes no verdict, but it may keep a check from passing. Where missing runs can change a verdict,
//! they are recorded as [`Shortcuts`](super::Shortcuts) and `Cuts` too.
//!
//! | file | contains |
//! |---|---|
//! | `kind` | the table of kinds, each with its name, merge rule and wording |
//! | `name` | the table of names, each with its level and its kind of omission |
//! | `record`, `subject` | a caveat and its sentence; what it is about |
//! | `merge` | the one function that combines the caveats of two searches |
//! | `declared` | a caveat as a model in another process sends it |

mod declared;
mod kind;
mod merge;
mod name;
mod record;
mod subject;

pub use declared::{DeclaredCaveat, DeclaredKind};
pub use kind::Kind;
pub use merge::{Covering, merge};
pub use name::{Level, Name, Omission};
pub use record::{Caveat, Certainty, Reach, Support};
pub use subject::Subject;
