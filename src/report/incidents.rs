//! The list of incidents, and the report of one: its link, the counterexample of the bug, the verdict of the fix, and
//! where the model differs from the report.

use quorate_core::engine::Verdict;
use quorate_core::exit::Exit;
use serde::Serialize;
use serde_json::json;

use super::numbers::counted;
use super::style::{DOUBTFUL, FAINT, GOOD, NAME, STRONG, paint};
use super::terminal::detail::Layout;
use super::terminal::table::status_word;
use super::text::visible::visible;
use super::text::wrap::wrapped;
use crate::account::RunResult;
use crate::run::{CheckOutcome, CheckResult};
use crate::spec::{CheckRequest, Expected, Incident, ParsedSpec};

/// An incident with its name and protocol.
#[derive(Serialize)]
pub(crate) struct Summary {
    pub(crate) name: String,
    pub(crate) protocol: String,
    #[serde(flatten)]
    pub(crate) incident: Incident,
}

impl Summary {
    /// `None` unless the spec is an incident.
    pub(crate) fn of(spec: &ParsedSpec) -> Option<Self> {
        let protocol = spec.checks.first()?.instance.protocol.clone();
        Some(Self { name: spec.name(), protocol, incident: spec.incident.clone()? })
    }

    fn heading(&self) -> String {
        let name = paint(NAME, visible(&self.name));
        let protocol = paint(FAINT, &self.protocol);
        format!("{name}  {protocol}  {}\n", visible(&self.incident.url))
    }
}

pub(crate) fn list(summaries: &[Summary]) -> String {
    if summaries.is_empty() {
        return "no incidents: no spec in `specs/incidents` has an `[incident]` table\n".to_owned();
    }
    let entry = |one: &Summary| one.heading() + &wrapped("  ", 2, &visible(&one.incident.bug));
    let hint = paint(FAINT, "`quorate check incidents/NAME` reproduces the bug and checks the fix");
    format!("{}\n{hint}\n", summaries.iter().map(entry).collect::<String>())
}

pub(crate) fn json(summaries: &[Summary]) -> String {
    let version = env!("CARGO_PKG_VERSION");
    super::text::document::text(
        &json!({ "format": "quorate-incidents", "version": 1, "quorate": version, "incidents": summaries }),
    )
}

/// The checks of one incident. The reasons for a failed check are printed elsewhere.
pub(crate) fn story(summary: &Summary, run: &RunResult<'_>, layout: Layout<'_>) -> String {
    let prefix = format!("{}: ", summary.name);
    let broken: Vec<&str> = run.checks.iter().flat_map(expected_violations).collect();
    let mut text = summary.heading();
    for checked in run.checks {
        let name = checked.check.name.trim_prefix(&prefix);
        text.push('\n');
        text += &match name {
            "bug" => paragraph(name, &summary.incident.bug),
            "fix" => paragraph(name, &summary.incident.fix),
            _ => format!("{}\n", paint(STRONG, visible(name))),
        };
        text.push('\n');
        let shown: Vec<_> = checked.traces().filter(|trace| broken.contains(&trace.property.as_str())).collect();
        text += &match checked.outcome().filter(|_| checked.exit() == Exit::Expected) {
            None => format!("  {}\n", status_word(checked)),
            Some(_) if name == "bug" && !shown.is_empty() => {
                parameters(&checked.check) + &layout.stories(&shown, checked.replay_time()).join("\n")
            }
            Some(outcome) => verdicts(outcome, &broken),
        };
    }
    if let Some(differs) = &summary.incident.differs {
        text.push('\n');
        text += &paragraph("model", differs);
    }
    text
}

/// The parameters of a check: an incident may be a mistake of configuration, and have no deviation.
fn parameters(check: &CheckRequest) -> String {
    let parameters: Vec<String> = check.instance.params.iter().map(|(name, value)| format!("{name}={value}")).collect();
    if parameters.is_empty() {
        return String::new();
    }
    wrapped(&paint(FAINT, "given:"), 7, &visible(&parameters.join(" ")))
}

fn paragraph(label: &str, text: &str) -> String {
    let width = label.len() + 1;
    wrapped(&paint(STRONG, format!("{label}:")), width + 1, &visible(text))
}

fn expected_violations(checked: &CheckResult) -> impl Iterator<Item = &str> {
    let violated = checked.check.expect.iter().filter(|(_, expected)| matches!(expected, Expected::Violated { .. }));
    violated.map(|(name, _)| name.as_str())
}

/// The verdicts of the `broken` properties and of all that are violated, then the extent of the search.
fn verdicts(outcome: &CheckOutcome, broken: &[&str]) -> String {
    let mut text = String::new();
    for (ix, card) in outcome.properties.iter().enumerate() {
        let verdict = match outcome.verdict(ix) {
            Verdict::Violated => paint(DOUBTFUL, "is violated"),
            _ if !broken.contains(&card.name.as_str()) => continue,
            Verdict::Holds => paint(GOOD, "holds"),
            other => paint(DOUBTFUL, format!("is {}", other.word())),
        };
        text += &format!("  {} {verdict}\n", card.name);
    }
    let extent = super::searches::extent(outcome);
    text + &format!("  {}; {extent}\n", counted(outcome.state_count(), "state"))
}
