//! The source of a model: running it with edits, and comparing two versions of it.

mod comments;
pub(crate) mod hunks;
mod model;

pub(crate) use self::model::{Becomes, ModelSource, Safeguard, Texts};
