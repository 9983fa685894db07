//! The verdicts that each deviation changes.

use quorate_core::engine::Verdict;
use quorate_core::exit::Exit;
use serde::Serialize;

use super::numbers::counted;
use super::style::{BAD, DOUBTFUL, FAINT, GOOD, NAME, paint};
use super::text::visible::visible;
use super::text::wrap::wrapped;
use crate::program::CodeOrigin;
use crate::run::CheckOutcome;
pub(crate) use crate::run::variants::Caught;
use crate::run::variants::TriedDeviation;

/// A verdict that differs.
#[derive(Debug, Serialize)]
struct Flip<'a> {
    property: &'a str,
    from: &'static str,
    to: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    steps: Option<u32>,
}

/// The verdicts that differ, as far as they are known.
fn flips<'a>(variant: &TriedDeviation<'a>) -> Vec<Flip<'a>> {
    let (Some(plain), Some(deviant)) = (variant.plain.outcome(), variant.deviant.outcome()) else { return Vec::new() };
    let flip = |ix: usize| {
        let from = plain.verdict(ix);
        let to = deviant.verdict(ix);
        let is_flip = !matches!(to, Verdict::Undecided(_)) && from.word() != to.word();
        let property = deviant.properties[ix].name.as_str();
        is_flip.then(|| Flip { property, from: from.word(), to: to.word(), steps: deviant.steps(ix) })
    };
    (0..deviant.properties.len()).filter_map(flip).collect()
}

/// Where it was run: the name of a check, or options.
fn checked_in<'a>(variant: &TriedDeviation<'a>) -> &'a str {
    &variant.deviant.check.name
}

/// The report as text.
pub(crate) fn as_text(variants: &[TriedDeviation<'_>]) -> String {
    let mut text: String = variants.iter().map(one).collect();
    if variants.iter().any(|variant| variant.is_open() && variant.unsupported().is_none()) {
        let note =
            "to decide more, raise the limits (`--max-time`); one on states or depth allows only the full search";
        text += &format!("{}: {note}\n", paint(DOUBTFUL, "note"));
    }
    text
}

fn one(variant: &TriedDeviation<'_>) -> String {
    let (style, word) = match (variant.caught(), variant.card.breaks) {
        _ if variant.exit() == Exit::Internal => (BAD, "PANICKED".to_owned()),
        _ if variant.unsupported().is_some() => (BAD, visible(&limit(variant).unwrap_or_default()).into_owned()),
        (Caught::AsNamed, Some(_)) => match variant.plain_depth() {
            None => (GOOD, "caught".to_owned()),
            Some(depth) => (
                DOUBTFUL,
                format!("violated, but the protocol without the deviation was searched only to depth {depth}"),
            ),
        },
        (Caught::AsNamed, None) => (GOOD, "harmless".to_owned()),
        (Caught::NotAsNamed, Some(property)) => (BAD, format!("NOT CAUGHT on {property}")),
        (Caught::NotAsNamed, None) => (BAD, "NOT HARMLESS".to_owned()),
        (Caught::FailsWithout, _) => (BAD, "VIOLATED WITHOUT IT, TOO".to_owned()),
        (Caught::NeverActed, _) => (BAD, "NEVER ACTED".to_owned()),
        (Caught::Undecided, _) => (DOUBTFUL, "undecided".to_owned()),
    };
    let about = variant.card.about.split_whitespace().collect::<Vec<_>>().join(" ");
    let mut text = format!("{}  {}\n", paint(NAME, variant.card.name), paint(style, word));
    text += &wrapped("  ", 2, &about);
    let ran = variant.deviant.outcome().map(states).unwrap_or_default();
    text += &format!("  {} {}{ran}\n", paint(FAINT, "checked:"), checked_in(variant));
    for Flip { property, from, to, steps } in flips(variant) {
        let steps = steps.map(|steps| format!(" in {}", counted(u64::from(steps), "step"))).unwrap_or_default();
        text += &format!("    {property}: {from} -> {to}{steps}\n");
    }
    text + "\n"
}

fn limit(variant: &TriedDeviation<'_>) -> Option<String> {
    variant.unsupported().map(ToString::to_string)
}

fn states(outcome: &CheckOutcome) -> String {
    format!(", {}", counted(outcome.state_count(), "state"))
}

#[derive(Serialize)]
struct Document<'a> {
    format: &'static str,
    version: u32,
    quorate: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    origin: Option<CodeOrigin>,
    variants: Vec<Row<'a>>,
}

#[derive(Serialize)]
struct Row<'a> {
    deviation: &'a str,
    breaks: Option<&'a str>,
    caught: Caught,
    #[serde(skip_serializing_if = "Option::is_none")]
    correct_only_to_depth: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    refused: Option<String>,
    checked: &'a str,
    flips: Vec<Flip<'a>>,
}

/// The report as JSON.
pub(crate) fn as_json(variants: &[TriedDeviation<'_>], origin: Option<CodeOrigin>) -> String {
    super::text::document::text(&Document {
        format: "quorate-variants",
        version: 1,
        quorate: env!("CARGO_PKG_VERSION"),
        origin,
        variants: variants.iter().map(row).collect(),
    })
}

fn row<'a>(variant: &'a TriedDeviation<'_>) -> Row<'a> {
    Row {
        deviation: variant.card.name,
        breaks: variant.card.breaks,
        caught: variant.caught(),
        correct_only_to_depth: variant.plain_depth(),
        refused: limit(variant),
        checked: checked_in(variant),
        flips: flips(variant),
    }
}
