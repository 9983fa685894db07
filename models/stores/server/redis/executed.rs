//! The result of a command: a reply, an error of Redis, or a gap in the model.

use super::wire::Reply;
use crate::server::Word;

/// Why a command has no normal reply.
#[derive(Clone, Debug)]
#[doc(hidden)]
pub enum Problem {
    /// Redis replies with this error.
    Error(String),
    /// The model cannot say what Redis does. This is the rest of the sentence "the model of Redis lacks".
    Lacks(String),
}

#[doc(hidden)]
pub type Executed<T = Reply> = Result<T, Problem>;

pub(super) fn error<T>(message: &str) -> Executed<T> {
    Err(Problem::Error(message.to_owned()))
}

pub(super) fn number(text: &Word) -> Executed<i64> {
    text.number().map_or_else(|| error("ERR value is not an integer or out of range"), Ok)
}

pub(super) fn count(count: impl TryInto<i64>) -> Executed {
    Ok(Reply::Number(count.try_into().unwrap_or(i64::MAX)))
}
