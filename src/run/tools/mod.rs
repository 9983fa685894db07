//! The commands that ask about more than one version of a protocol.
//!
//! | file | question |
//! |---|---|
//! | `against` | What has changed since a base? |
//! | `audit` | How much does a green spec prove? |
//! | `variants` | Does each deviation break what it names? |
//! | `bounds` | With which edit of its spec does a check pass that fails only at a bound, or in a lost promise? |
//! | `breakage` | Does a variant break a property of its model? |
//! | `source` | How does a model run with an edited source? |

pub(crate) mod against;
pub(crate) mod audit;
#[cfg(feature = "commands")]
pub(super) mod bounds;
mod breakage;
pub(crate) mod source;
pub(crate) mod variants;
