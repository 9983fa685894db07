//! Does a value of the model fit what a line of a log says about it?
//!
//! A line mentions some fields, and the others may be anything. So it describes a value by a [`Pattern`]: a list of
//! requirements, each with a place and the JSON that is expected there.
//!
//! Take a line with the state `{"role": "leader", "votedFor": 1, "log": {"len": 2}}`, and a mapping that translates the
//! name `1` to `server0`. The model's state is `State { role: Leader, term: 3, voted_for: server0, log: [7] }`.
//!
//! | place | the log expects | the model has | met |
//! |---|---|---|---|
//! | `role` | `"leader"` | `Leader` | yes, because case does not matter |
//! | `votedFor` | `1` | `server0` | yes, because beside a node `1` is a name |
//! | `log.len` | `2` | `1` | no |
//!
//! The line says nothing about `term`. The state does not match, and its only [`Difference`] is in `log.len`.
//!
//! | file | question |
//! |---|---|
//! | `requirements` | what does a line require, and how far is a value from that? |
//! | `difference` | in which fields does a value differ from a line? |
//! | `matching` | which part of a value is at a place, and does it fit the JSON? |
//! | `names` | what does the model call a name of the log? |
//! | `parts` | which fields, members and name does a value have? |
//! | `path` | what does a line have at a place? |

mod difference;
mod matching;
mod names;
mod parts;
mod path;
mod requirements;
#[cfg(test)]
mod tests;

pub use self::difference::Difference;
pub(super) use self::matching::Extent;
pub(super) use self::names::Names;
pub(super) use self::parts::{fields, name_of};
pub use self::path::FieldPath;
pub(super) use self::requirements::{Distance, Pattern, Requirement};
