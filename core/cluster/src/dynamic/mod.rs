//! Protocols that are described at run time, such as models in Python.
//!
//! A [`DynamicProtocol`] gives its names and types when it is asked, and all its values are [`Term`]s. The module
//! `quorate::dynamic` has an example.

mod batches;
pub(crate) mod description;
mod error;
pub(crate) mod memo;
mod protocol;
pub(crate) mod read_tree;
mod store_steps;
mod surroundings;
mod term;

pub use description::Description;
pub use error::{DescriptionError, JsonError};
pub use protocol::{Batches, DynamicProtocol, Effect, Event, Handlers, Judgement, Outcome, Setting};
pub use store_steps::{DeclaredStep, StoreSteps};
pub use term::Term;
pub(crate) use term::name;
