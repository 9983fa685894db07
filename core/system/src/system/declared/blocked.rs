//! Which step has an assumption disabled at the end of a stuck run?
//!
//! If a run ends because the assumption `one-retry` forbids a second retry, the report names that timeout and
//! `one-retry`. The reader can then tell a real deadlock from the end of the model.

/// A step that an assumption disables.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct BlockedStep {
    /// The step in words.
    pub step: String,
    /// The name of the assumption, as in `--assume`.
    pub assumption: &'static str,
}
