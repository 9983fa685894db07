//! Why code of a model does not return: its own mistake, or a limit of the tool.

use std::fmt;
use std::panic::Location;

use serde::{Deserialize, Serialize};

/// Why a model cannot be checked: its code does something that quorate cannot explore, such as opening a real socket.
///
/// That is no mistake of the protocol, so it is no violation. The check ends with "cannot be checked", the run that
/// leads there, and exit code 2.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Refusal {
    reason: String,
    file: Option<String>,
    line: Option<u32>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_mistake: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    tick_ms: Option<u32>,
}

impl Refusal {
    /// `reason` says what cannot be explored, and what to do instead.
    pub fn new(reason: impl Into<String>) -> Self {
        Self { reason: reason.into(), file: None, line: None, is_mistake: false, tick_ms: None }
    }

    /// Sets the place in the model's code. Lines count from 1.
    #[must_use]
    pub fn at(self, file: impl Into<String>, line: u32) -> Self {
        Self { file: Some(file.into()), line: Some(line), ..self }
    }

    /// Sets the place to one in Rust code.
    #[must_use]
    pub fn at_location(self, location: &Location<'_>) -> Self {
        self.at(location.file(), location.line())
    }

    /// Declares that the check itself is wrong, as when its set-up fails, and that no limit of the tool was hit.
    #[must_use]
    pub fn by_mistake(self) -> Self {
        Self { is_mistake: true, ..self }
    }

    /// Whether the check itself is wrong, and no limit of the tool was hit.
    pub fn is_mistake(&self) -> bool {
        self.is_mistake
    }

    /// The refusal of a model that does not repeat a step which a search has taken.
    pub fn of_two_results() -> Self {
        let reason = "the same state and action gave two results. The model must not depend on a clock, a random number, \
                      the order of a hash set, or a field that `==` ignores";
        Self::new(reason).by_mistake()
    }

    /// Names a shorter tick with which the model can take the step.
    #[must_use]
    pub fn needing_tick(self, tick_ms: Option<u32>) -> Self {
        Self { tick_ms, ..self }
    }

    /// A shorter tick with which the model can take the refused step, if one is known.
    pub fn needed_tick_ms(&self) -> Option<u32> {
        self.tick_ms
    }

    /// What cannot be explored, and the remedy.
    pub fn reason(&self) -> &str {
        &self.reason
    }

    /// The file and the line, if they are known.
    pub fn place(&self) -> Option<(&str, u32)> {
        self.file.as_deref().zip(self.line)
    }

    /// Ends the handler or the property that runs. It unwinds with `self` as the payload, and prints nothing.
    pub fn raise(self) -> ! {
        std::panic::resume_unwind(Box::new(self))
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.reason)?;
        self.place().map_or(Ok(()), |(file, line)| write!(f, " ({file}:{line})"))
    }
}

/// Why code of a model has not returned.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Breakdown {
    /// A panic, an exception or a failed assertion, with its message. It is a mistake of the model.
    Panic(String),
    /// A limit of the tool.
    Refusal(Refusal),
}

impl Breakdown {
    /// What follows the name of the code in a sentence.
    pub fn predicate(&self) -> String {
        match self {
            Self::Panic(message) => format!("panicked: {message}"),
            Self::Refusal(refusal) => format!("cannot be checked: {refusal}"),
        }
    }

    /// Unwinds again, and prints nothing.
    #[cold]
    pub fn raise(self) -> ! {
        match self {
            Self::Panic(message) => std::panic::resume_unwind(Box::new(message)),
            Self::Refusal(refusal) => refusal.raise(),
        }
    }

    /// The refusal, if it is one.
    pub fn refusal(&self) -> Option<&Refusal> {
        if let Self::Refusal(refusal) = self { Some(refusal) } else { None }
    }
}

impl fmt::Display for Breakdown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Panic(message) => f.write_str(message),
            Self::Refusal(refusal) => refusal.fmt(f),
        }
    }
}
