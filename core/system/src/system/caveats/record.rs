//! What is one caveat, and how is it put into words?
//!
//! A caveat has a kind, a subject and a text. Its sentence is the name of the subject, the wording in the row of the
//! kind, and then the text:
//!
//! | kind | subject | text | sentence |
//! |---|---|---|---|
//! | `BoundReached` | `Check` | 3 retries | a bound was reached: 3 retries |
//! | `RulesOut` | `Property("safe")` | two leaders | safe rules out two leaders |
//!
//! A subject with several facts, such as a vacuous property and its reason, has a sentence of its own.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::kind::Kind;
use super::name::{Level, Omission};
use super::subject::Subject;
use crate::system::census::Oversight;
use crate::system::observation::Observation;

/// One thing that the verdicts of a check rest on, or that the check has not tested.
///
/// Shares store it field by field, so a change to a field needs an upgrade of stored shares.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Caveat {
    pub kind: Kind,
    pub subject: Subject,
    /// What the kind and the subject do not say. It is only printed, and it may be empty.
    pub text: String,
    pub support: Support,
    /// The reason that `not_tested` of the spec gives for this caveat, if it gives one.
    pub excuse: Option<String>,
}

/// What shows that a caveat applies.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Support {
    /// The steps of a run that shows it, as lines of text. Empty if no run is shown.
    pub run: Vec<String>,
    pub certainty: Certainty,
    /// A command that shows what the check has left out.
    pub command: Option<String>,
}

/// Whether a caveat is known to apply to a real run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Certainty {
    #[default]
    Certain,
    /// A limit has ended the attempt to confirm or refute the caveat. It is reported with that doubt.
    Unconfirmed,
    /// A call of a handler has raised the caveat. A search also makes calls that no run makes, so its [`Reach`] must be
    /// decided before it is reported.
    Raised,
}

/// Whether a real run raises a caveat.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reach {
    /// This run does: its states, and the index of each step. The step that raises the caveat is the last, unless it
    /// changes nothing.
    Run(Vec<Box<[u32]>>, Vec<usize>),
    /// A complete search has found no such run.
    Never,
    /// A limit has ended the search.
    Unknown,
}

impl Caveat {
    /// A caveat about the check as a whole. `text` is a phrase without the wording of the kind.
    pub fn new(kind: Kind, text: impl Into<String>) -> Self {
        Self::about(kind, Subject::Check).with_text(text)
    }

    /// A caveat without a text.
    pub fn about(kind: Kind, subject: Subject) -> Self {
        Self { kind, subject, text: String::new(), support: Support::default(), excuse: None }
    }

    /// A caveat that a call of a handler [raises](Certainty::Raised).
    pub fn raised(kind: Kind, text: impl Into<String>) -> Self {
        Self::new(kind, text).with_certainty(Certainty::Raised)
    }

    /// The caveat that no search explores some behaviour of the checked code.
    pub fn unexplored(behaviour: impl Into<String>) -> Self {
        Self::about(Kind::NotExplored, Subject::Behaviour).with_text(behaviour)
    }

    /// The caveat that runs reach a bound which quorate has chosen. `text` says what the user can write instead.
    pub fn default_bound(text: impl Into<String>) -> Self {
        Self::about(Kind::BoundReached, Subject::DefaultBound).with_text(text)
    }

    /// Whether it is a [`default_bound`](Self::default_bound).
    pub fn is_default_bound(&self) -> bool {
        self.subject == Subject::DefaultBound
    }

    #[must_use]
    pub fn with_text(mut self, text: impl Into<String>) -> Self {
        self.text = text.into();
        self
    }

    #[must_use]
    pub fn with_run(mut self, run: Vec<String>) -> Self {
        self.support.run = run;
        self
    }

    #[must_use]
    pub fn with_command(mut self, command: impl Into<String>) -> Self {
        self.support.command = Some(command.into());
        self
    }

    #[must_use]
    pub fn with_certainty(mut self, certainty: Certainty) -> Self {
        self.support.certainty = certainty;
        self
    }

    /// What remains of a raised caveat after the search for a run that raises it. Only a complete search drops it, because
    /// a verdict without it might claim too much.
    pub fn after_reach(self, reach: &Reach) -> Option<Self> {
        match reach {
            Reach::Run(..) => Some(self.with_certainty(Certainty::Certain)),
            Reach::Unknown => Some(self.with_certainty(Certainty::Unconfirmed)),
            Reach::Never => None,
        }
    }

    /// Whether a handler has raised the caveat, and no real run has been sought yet.
    pub fn is_raised(&self) -> bool {
        self.support.certainty == Certainty::Raised
    }

    /// Whether the caveat is a bound that a handler has [raised](Self::is_raised). Such a one can change a verdict.
    pub fn is_raised_bound(&self) -> bool {
        self.is_raised() && self.kind == Kind::BoundReached
    }

    pub fn is_unconfirmed(&self) -> bool {
        self.support.certainty == Certainty::Unconfirmed
    }

    /// Whether the user expects the caveat: the spec excuses it, or it is about a property that is off and that the user
    /// has not asked for.
    pub fn is_expected(&self) -> bool {
        self.excuse.is_some() || matches!(self.subject, Subject::Off { is_named: false, .. })
    }

    /// Whether the caveat needs no action, in a check that neither denies nor allows its kind.
    pub fn is_note(&self) -> bool {
        self.is_expected() || self.kind.level() < Level::Warning
    }

    /// The declaration that the caveat is about, if a proof rests on it and only a sample of states has tested it. An
    /// observation that was explored to the end is more than tested.
    pub fn only_tested(&self) -> Option<&'static str> {
        if self.subject == Subject::Observation(Observation::Explored) { None } else { self.kind.only_tested() }
    }

    /// The kind of omission that the caveat reports, if it leaves out runs. An observation that was explored to the end
    /// rests only on the fingerprint, which the user has written.
    pub fn omission(&self) -> Option<Omission> {
        match self.subject {
            Subject::Observation(Observation::Explored) => Some(Omission::Stated),
            Subject::DefaultBound => Some(Omission::Chosen("a bound was reached that the model has not set")),
            _ => self.kind.named().omission(),
        }
    }

    /// The subject, unless the spec excuses the caveat. An excused caveat is only shown, and has no other consequence.
    pub fn unexcused_subject(&self) -> Option<&Subject> {
        self.excuse.is_none().then_some(&self.subject)
    }

    /// Writes the sentence, without a doubt and without an excuse.
    fn write_statement(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let wording = self.kind.wording();
        let text = &self.text;

        match &self.subject {
            Subject::Check | Subject::Behaviour | Subject::DefaultBound | Subject::Defaults { remedy: None } => {
                write!(f, "{wording}{text}")
            }
            Subject::Defaults { remedy: Some(command) } => write!(f, "{wording}{text}. This check holds: {command}"),
            Subject::Property(name) | Subject::NotTestedKey(name) => write!(f, "{name} {wording}{text}"),
            Subject::Deviations(names) => write!(f, "{} {wording}{text}", names.join(" and ")),
            Subject::Assumption(name) => write!(f, "assumption {name} {wording}{text}"),

            Subject::Vacuous { property, reason } => write!(f, "{property} is not tested: {reason}"),
            Subject::Off { property, options, .. } => write!(f, "{property} is not tested: it needs {options}"),
            Subject::Assertion { property, lines, is_whole, constant } => {
                let part = if *is_whole { String::new() } else { format!("line {} of ", lines.line) };
                write!(f, "found no state that {part}{property} would reject{}", constant_fields_clause(constant))
            }
            Subject::Unbroken { deviation, property } => {
                write!(f, "{property} holds, although the deviation {deviation} is declared to break it")
            }
            Subject::StuckRun { assumptions, properties } => write!(
                f,
                "assumption {} blocks a run, but a search without it proves {}; declare it a guard if that run is really stuck",
                assumptions.join(" or "),
                properties.join(", ")
            ),
            Subject::AllDeliveries => f.write_str("no message ever arrives: the assumptions rule out every delivery"),
            Subject::AllSteps => f.write_str("no node takes a step: the assumptions rule out each one"),
            Subject::UnfinishedTest(property) => write!(f, "the test whether {property} can fail did not finish"),
            Subject::KeptFailure => write!(f, "{wording}the model later receives the {text} of a failed task"),
            Subject::Oversight(oversight) => write!(f, "{oversight}"),
            Subject::Observation(observation) => f.write_str(observation.clause()),
        }
    }
}

/// The end of a sentence that names the fields which never change. Empty if there are none.
fn constant_fields_clause(fields: &[String]) -> String {
    match fields {
        [] => String::new(),
        [field] => format!("; `{field}` never changes"),
        _ => format!("; `{}` never change", fields.join("`, `")),
    }
}

impl From<Oversight> for Caveat {
    fn from(oversight: Oversight) -> Self {
        let kind = match oversight {
            Oversight::NeverRan(_) | Oversight::IdleRole { .. } => Kind::NeverRan,
            Oversight::IgnoredDuration { .. } => Kind::IgnoredDuration,
            _ => Kind::Oversight,
        };
        Self::about(kind, Subject::Oversight(oversight))
    }
}

impl From<Observation> for Caveat {
    fn from(observation: Observation) -> Self {
        Self::about(Kind::Observed, Subject::Observation(observation))
    }
}

impl fmt::Display for Caveat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write_statement(f)?;

        if self.is_unconfirmed() {
            f.write_str(match self.kind {
                Kind::NeverRan => " (in the runs that were tried; --search full tries all)",
                _ => " (unconfirmed: the search for such a run hit its limit)",
            })?;
        }
        if let Some(reason) = &self.excuse {
            write!(f, "; as the spec says, {reason}")?;
        }
        Ok(())
    }
}
