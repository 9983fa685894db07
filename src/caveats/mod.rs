//! The kinds of warning and note, and which of them a user denies or allows.

mod kind;
mod levels;

pub(crate) use kind::{Kind, Level};
pub(crate) use levels::{Levels, Selector};
