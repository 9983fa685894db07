//! What does a verdict rest on, and what has a check not tested? Each such fact is one [`Caveat`].
//!
//! Suppose that a client in a model gives up after three retries. Its handler *raises* the caveat "3 retries" of the kind
//! `bound-reached`. The lists of all searches of the check are [merged](merge()), and a real run that reaches the bound
//! confirms the caveat. [`settle::answer`](crate::settle::answer) returns it beside the verdicts, and each report prints
//! "a bound was reached: 3 retries".
//!
//! A caveat only explains a verdict. Where missing runs can change one, they are recorded as
//! [`Shortcuts`](super::Shortcuts) and [`Cuts`](crate::engine::Cuts) too.
//!
//! | file | contains |
//! |---|---|
//! | `kind` | the table of kinds, each with its name, level, merge rule and wording |
//! | `record`, `subject` | a caveat and its sentence; what it is about |
//! | `merge` | the one function that combines the caveats of two searches |
//! | `declared` | a caveat as a model in another process sends it |

mod declared;
mod kind;
mod merge;
mod record;
mod subject;

pub use declared::{DeclaredCaveat, DeclaredKind};
pub use kind::{Kind, Level};
pub use merge::{Covering, merge};
pub use record::{Caveat, Certainty, Reach, Support};
pub use subject::Subject;
