//! Why a text is no term, or no description of a protocol.

/// A text is not JSON, or not of the expected form.
#[derive(Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct JsonError {
    message: String,
    /// The line of the mistake, from 1.
    pub line: usize,
    /// The column of the mistake, from 1.
    pub column: usize,
}

quorate_system::public_error!(JsonError);

impl JsonError {
    /// Copies the error of the parser, which can be neither cloned nor compared.
    pub(super) fn new(error: &serde_json::Error) -> Self {
        Self { message: error.to_string(), line: error.line(), column: error.column() }
    }
}

/// Why a description of a protocol is invalid.
#[derive(Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum DescriptionError {
    #[error(transparent)]
    Json(#[from] JsonError),
    #[error("there are {count} nodes; expected 1 to {max}")]
    NodeCount { count: usize, max: usize },
    #[error("there are more than {max} properties")]
    TooManyProperties { max: usize },
    #[error("{name:?} is no name for a {noun}; use letters and digits, with `-` or `_` between them")]
    InvalidName { noun: &'static str, name: String },
    #[error("the {noun} `{name}` exists already")]
    DuplicateName { noun: &'static str, name: String },
    #[error("`{key}` names {name:?}, which is no role{}", hint(nearest.as_deref()))]
    UnknownRole { key: &'static str, name: String, nearest: Option<String> },
    #[error("the deviation `{deviation}` breaks {name:?}, which is no property{}", hint(nearest.as_deref()))]
    UnknownProperty { deviation: String, name: String, nearest: Option<String> },
    #[error("the `server` {server:?} must be exactly one of the roles in `between`")]
    ServerOutsideConnection { server: String },
    #[error("the default of `{parameter}` is not {domain}")]
    DefaultOutOfDomain { parameter: &'static str, domain: String },
    /// The keys of a property or an assumption do not go together.
    #[error("`{name}`: {mistake}")]
    Condition { name: String, mistake: String },
    #[error("`timing.tick_ms` must be at least 1")]
    ZeroTick,
    #[error("each of `timing.finer_ticks_ms` must divide `timing.tick_ms`")]
    FinerTick,
    #[error("a delay of {delay_ms} ms is more than {} ticks of {tick_ms} ms; use a longer tick", u8::MAX)]
    LongDelay { delay_ms: u32, tick_ms: u32 },
}

quorate_system::public_error!(DescriptionError);

fn hint(nearest: Option<&str>) -> String {
    nearest.map(|nearest| format!("; did you mean `{nearest}`?")).unwrap_or_default()
}
