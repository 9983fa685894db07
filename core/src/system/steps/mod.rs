//! What is a step, apart from the states before and after it?
//!
//! Take a crash of `server0` that loses writes which were not synced. Searches count it as a `StepKind::PowerFailure`.
//! A trace stores it as an `Action::TearSave` with the storage that is left, and prints `tear-save server0: 2`. A
//! `PortableStep` has both, so that another system of the same protocol can take the same step.
//!
//! | file | contains |
//! |---|---|
//! | `kind`, `cut` | the kinds of step, and what a partition cuts: the types that the code works with |
//! | `action`, `action_kind` | a step and its kind, as trace files and other systems have them |
//! | `encoding` | how an action holds what it has no variant or field for |
//! | `text` | an action in one line |

mod action;
mod action_kind;
mod cut;
mod encoding;
mod kind;
mod text;

pub use action::Action;
pub use action_kind::ActionKind;
pub use cut::Cut;
pub use kind::StepKind;
