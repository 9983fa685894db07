//! What is a step, apart from the states before and after it?
//!
//! Take a crash of `server0` that loses writes which were not synced. Searches count it as a `StepKind::PowerFailure`.
//! A trace stores it as an `Action::TearSave` with the storage that is left, and prints `tear-save server0: 2`. A
//! `PortableStep` has both, so that another system of the same protocol can take the same step.
//!
//! | file | contains |
//! |---|---|
//! | `kind` | the kinds of step |
//! | `action` | a step with its values |
//! | `stored` | an action as trace files have it |
//! | `text` | an action in one line |

mod action;
mod kind;
mod stored;
mod text;

pub use action::Action;
pub use kind::StepKind;
