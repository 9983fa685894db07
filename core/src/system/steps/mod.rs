//! Steps as plain data.
//!
//! | file | contains |
//! |---|---|
//! | `kind`, `cut` | the kinds of step, and what a partition cuts: the types that the code works with |
//! | `action` | a step as trace files and other systems have it |
//! | `encoding` | how an action holds what it has no variant or field for |
//! | `portable` | how a step is found again in another system |

mod action;
mod cut;
mod encoding;
mod kind;
mod portable;

pub use action::{Action, ActionKind};
pub use cut::Cut;
pub use kind::StepKind;
pub(crate) use portable::PortableStep;
