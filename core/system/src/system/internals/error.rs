//! Why a system rejects a checkpoint, or the result of a search.

/// Why a search cannot continue from saved tables.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RestoreError {
    #[error("this model does not support checkpoints")]
    Unsupported,
    /// The saved numbers make no sense.
    #[error("the tables in the checkpoint contradict each other")]
    Inconsistent,
    /// A repeated call of a node gives another result.
    #[error("the protocol's code has changed since this checkpoint was written")]
    ProtocolChanged,
    /// A repeated step of a model without nodes gives another state.
    #[error("the model has changed since this checkpoint was written")]
    ModelChanged,
    /// The tables fit, but a level that is searched again differs from the saved one.
    #[error("the code has changed since this checkpoint was written: it reaches other states at depth {depth}")]
    OtherStates { depth: usize },
    #[error("the code panics on the values of this checkpoint: {panic}")]
    Panicked { panic: String },
}

/// Why the result of a search cannot be trusted: the model breaks a promise that the search has relied on.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unsound {
    /// Two real nodes look alike, but behave differently. The report has the steps of both.
    #[error("{report}")]
    RealNodes { report: String },
    /// A declared symmetry or a declaration of stale messages is false. The report has the example.
    #[error("{report}")]
    Reduction { report: String },
    #[error("`fingerprint` of {node} panicked: {panic}")]
    FingerprintPanicked { node: String, panic: String },
    #[error("the function given to `fair` {failure}")]
    FairFailed { failure: String },
    #[error("the class {class} is both weakly and strongly fair: give it one level")]
    TwoLevels { class: String },
}
