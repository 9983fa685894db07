//! Can an invariant that holds fail at all?
//!
//! "At most one worker is working" holds trivially if no handler ever sets `working`. So the model evaluates the
//! invariant on made-up states too. If it rejects one, such as two workers that work, that is the `example`. If it
//! rejects none, the assertion is `idle`, and `working` is listed as `constant`.

use serde::Deserialize;

use crate::system::census::Lines;

/// Where the values for made-up states come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ValuesOf {
    /// The search of this system. These values do not depend on threads or on other checks.
    Search,
    /// Also every other search of the instance so far.
    Instance,
}

/// What an invariant does in made-up states: mixtures of real values, and small changes of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Rejections {
    /// The values in one state that the invariant rejects, in words.
    pub example: Option<String>,
    /// The assertions that no state has failed. Without an example, the property itself.
    pub idle: Vec<Lines>,
    /// The fields that the invariant reads, and that never change.
    pub constant: Vec<String>,
    /// Whether the test has ended before it could tell which assertions are idle.
    pub is_unfinished: bool,
}

impl Rejections {
    /// The result of a test that a limit or a failure has ended.
    pub fn unfinished() -> Self {
        Self { is_unfinished: true, ..Self::default() }
    }
}
