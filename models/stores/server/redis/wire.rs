//! Requests and replies.

use serde::Serialize;

use crate::server::Word;

/// What a client sends.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, quorate::Rename)]
#[serde(remote = "Self")]
pub enum Request {
    /// The name and the arguments of a command.
    Command(Vec<Word>),
    /// The commands between `MULTI` and `EXEC`. They have no effect before it, so they travel together.
    Transaction(Vec<Vec<Word>>),
}

impl Request {
    /// The command with this name and these arguments.
    pub fn command(words: impl IntoIterator<Item: Into<Word>>) -> Self {
        Self::Command(words.into_iter().map(Into::into).collect())
    }

    /// Deletes a key only if it has this value, as the owner of a lock does. The reply is the number of deleted keys.
    pub fn compare_and_delete(key: impl Into<Word>, value: impl Into<Word>) -> Self {
        Self::Command(vec!["DELEX".into(), key.into(), "IFEQ".into(), value.into()])
    }

    /// Gives a key a new time to live only if it has this value. The reply is `OK`, or else nil.
    pub fn compare_and_expire(key: impl Into<Word>, value: impl Into<Word>, ms: u32) -> Self {
        let value = value.into();
        Self::command([
            "SET".into(),
            key.into(),
            value.clone(),
            "IFEQ".into(),
            value,
            "PX".into(),
            i64::from(ms).into(),
        ])
    }
}

/// A reply or an event, as RESP2 has them.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, quorate::Rename)]
#[serde(remote = "Self")]
pub enum Reply {
    /// Nothing: the key does not exist, or a condition was not met.
    Nil,
    /// A status, such as `OK`.
    Status(String),
    /// An error. Its first word is its code.
    Error(String),
    /// An integer.
    Number(i64),
    /// A string.
    Text(Word),
    /// Several replies. A published message is `message`, its channel and its payload.
    Array(Vec<Reply>),
}

impl Reply {
    /// `OK`.
    pub fn ok() -> Self {
        Self::Status("OK".to_owned())
    }

    /// An error with this message, on one line.
    pub fn error(message: &str) -> Self {
        Self::Error(message.replace(['\r', '\n'], " "))
    }
}
