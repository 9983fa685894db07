//! How does a report show one caveat?
//!
//! A [`Caveat`] says what a verdict rests on. A [`ReportedCaveat`] adds what depends on the reader: its level under the
//! `deny` and `allow` of the check, and the lines below its sentence. An idle assertion is shown as:
//!
//! ```text
//! warning: found no state that one-at-a-time would reject [cannot-fail]     level, sentence and tag
//!   --> mutex.py:30  assert sum(w.working for w in workers) <= 1            an exhibit
//!   help: fix the model or the property, or add a deviation that breaks it  the advice
//! ```

use quorate_core::system::caveats::{Caveat, Omission, Subject};
use quorate_core::system::{Lines, Vacuity};
use serde::{Serialize, Serializer};

use crate::caveats::{Kind, Level, Levels};
use crate::spec::CheckRequest;

pub(crate) const SYMMETRY: &str = "symmetric states count as one";
pub(crate) const STALE_MESSAGES: &str = "stale messages are discarded";

/// A caveat as every format shows it. Its serialised form is that of the JSON report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct ReportedCaveat {
    #[serde(rename = "word", serialize_with = "as_name")]
    pub(crate) kind: Kind,
    pub(crate) level: Level,
    /// See [`Caveat::omission`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) omission: Option<Omission>,
    /// Whether the check has proved nothing unless the user allows the caveat by name.
    #[serde(rename = "unaccepted", skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_unaccepted: bool,
    /// The name of the property, if the caveat concerns exactly one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) property: Option<String>,
    pub(crate) sentence: String,
    /// See [`Caveat::only_tested`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) only_tested: Option<&'static str>,
    /// The code that the caveat is about.
    #[serde(flatten)]
    pub(crate) lines: Option<Lines>,
    /// The code to show below the sentence.
    #[serde(skip)]
    pub(super) quotes: Vec<Lines>,
    /// A run that shows the caveat, as lines of text.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    run: Vec<String>,
    /// A command that shows what the check has left out.
    #[serde(skip_serializing_if = "Option::is_none")]
    command: Option<String>,
    /// The next step. A note has none, once it has its [level](Self::under).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) help: Option<String>,
    /// See [`warning`](Self::warning).
    #[serde(skip)]
    warning: Option<Caveat>,
}

fn as_name<S: Serializer>(kind: &Kind, to: S) -> Result<S::Ok, S::Error> {
    kind.named().serialize(to)
}

impl ReportedCaveat {
    /// A sentence with the usual level of its kind, and nothing below it.
    pub(super) fn new(kind: Kind, sentence: String) -> Self {
        Self {
            kind,
            level: kind.level(),
            omission: kind.named().omission(),
            is_unaccepted: false,
            property: None,
            sentence,
            only_tested: None,
            lines: None,
            quotes: Vec::new(),
            run: Vec::new(),
            command: None,
            help: None,
            warning: None,
        }
    }

    /// Shows a caveat with its sentence and all that supports it.
    pub(super) fn of(caveat: &Caveat) -> Self {
        let mut reported = Self {
            property: caveat.subject.property().map(str::to_owned),
            omission: caveat.omission(),
            only_tested: caveat.only_tested(),
            lines: caveat.subject.unreached_lines().cloned(),
            run: caveat.support.run.clone(),
            command: caveat.support.command.clone(),
            ..Self::new(caveat.kind, caveat.to_string())
        };

        match caveat.unexcused_subject() {
            Some(Subject::Assertion { lines, .. }) => {
                reported.lines = Some(lines.clone());
                reported.quotes.push(lines.clone());
            }
            Some(Subject::UnfinishedTest(_)) => {
                let help = "allow more time, make the property cheaper, or add a deviation that breaks it";
                reported.help = Some(help.to_owned());
            }
            Some(Subject::Vacuous { reason: Vacuity::GoalAtStart, .. }) => {
                let help = "make the goal false at the start, or use `eventually_always` or `leads_to`";
                reported.help = Some(help.to_owned());
            }
            _ => {}
        }
        reported
    }

    /// Shows one of the [warnings of an outcome](crate::run::CheckOutcome::warnings), and remembers it.
    pub(super) fn of_warning(warning: &Caveat) -> Self {
        Self { warning: Some(warning.clone()), ..Self::of(warning) }
    }

    /// Gives the caveat the level that it has in a check with these levels, and the next step if that is more than a note.
    /// One that the user expects is a detail even if its kind is denied.
    pub(super) fn under(mut self, levels: &Levels) -> Self {
        let is_expected = self.warning().is_some_and(Caveat::is_expected);
        self.level = if is_expected { Level::Detail } else { levels.of(self.kind) };

        if let Some(reason) = levels.reason(self.kind) {
            self.sentence += &format!("; as the spec says, {reason}");
        }

        if self.is_note() {
            self.help = None;
        } else if self.help.is_none() {
            self.help = Some(self.kind.next_step().to_owned());
        }
        self
    }

    /// Marks the caveat as one that `check` has yet to accept, and says how. It fails the check, unless that may stay
    /// undecided.
    pub(super) fn unaccepted_in(self, check: &CheckRequest) -> Self {
        let step = match self.help.as_deref().unwrap_or(self.kind.next_step()) {
            // The usual next step has the way to accept it too.
            step if step == Kind::NotTested.next_step() => "change the instance or the property",
            step => step,
        };
        let help = Some(format!("{step}. To accept it, {}", self.acceptance(check)));

        let level = if check.undecided_allowed { Level::Warning } else { Level::Error };
        Self { level, is_unaccepted: true, help, ..self }
    }

    /// What the user must write to accept the caveat.
    fn acceptance(&self, check: &CheckRequest) -> String {
        let name = self.kind.name();
        if check.place.is_none() {
            return format!("pass `--allow {name}`");
        }

        match self.warning().map_or(&[][..], |warning| warning.subject.not_tested_keys()) {
            [] => format!("add `allow.{name} = \"REASON\"` to the check"),
            keys => {
                let lines = Vec::from_iter(keys.iter().map(|key| format!("`not_tested.{key} = \"REASON\"`")));
                format!("add {} to the check", lines.join(" and "))
            }
        }
    }

    /// The warning of the outcome that this caveat shows. `None` for any other, such as a setting of the check.
    pub(crate) fn warning(&self) -> Option<&Caveat> {
        self.warning.as_ref()
    }

    /// Whether the caveat needs no action at its level.
    pub(crate) fn is_note(&self) -> bool {
        self.level < Level::Warning
    }

    /// Whether a brief report shows it.
    pub(crate) fn is_notable(&self) -> bool {
        self.level > Level::Detail
    }

    /// Whether the sentence begins with "assumes" or "progress assumes".
    pub(crate) fn is_assumption(&self) -> bool {
        matches!(self.kind, Kind::Idealised | Kind::Progress | Kind::Assumes | Kind::NamedFacts)
    }

    /// What follows the sentence of a warning: its name for `--deny` and `--allow`.
    pub(crate) fn tag(&self) -> String {
        if self.is_note() { String::new() } else { format!(" [{}]", self.kind.name()) }
    }

    /// The lines with the caveat's code, its run and its command. They must not be wrapped.
    pub(crate) fn exhibits(&self) -> Vec<String> {
        let quotes = self.quotes.iter().map(|lines| format!("--> {}:{}  {}", lines.file, lines.line, lines.text));

        let lead = match self.kind {
            Kind::NotBroken => "fails in",
            // A property need not fail without such a premise.
            Kind::Progress | Kind::Assumes => "without that",
            _ => "fails without that",
        };
        let command = self.command.iter().map(|command| format!("{lead}: {command}"));

        quotes.chain(self.run.iter().cloned()).chain(command).collect()
    }

    /// The line with the next step, if there is one.
    pub(crate) fn advice(&self) -> Option<String> {
        self.help.as_ref().map(|help| format!("help: {help}"))
    }

    /// All lines of the caveat, with `sentence` in the place of its own.
    pub(crate) fn lines_after(&self, sentence: &str) -> Vec<String> {
        [format!("{sentence}{}", self.tag())].into_iter().chain(self.exhibits()).chain(self.advice()).collect()
    }

    /// All lines of the caveat as one text.
    pub(crate) fn text(&self) -> String {
        self.lines_after(&self.sentence).join("\n")
    }
}
