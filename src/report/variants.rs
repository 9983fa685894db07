//! The verdicts that each deviation changes.

use serde::Serialize;

use super::numbers::counted;
use super::style::{BAD, DOUBTFUL, FAINT, GOOD, NAME, paint};
use super::text::wrap::wrapped;
use crate::engine::Verdict;
use crate::exit::Exit;
pub use crate::run::variants::{Caught, Variant};
use crate::spec::Outcome;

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
fn flips<'a>(variant: &Variant<'a>) -> Vec<Flip<'a>> {
    let (Some(plain), Some(deviant)) = (variant.plain.outcome(), variant.deviant.outcome()) else { return Vec::new() };
    let flip = |ix: usize| {
        let (from, to) = (plain.verdict(ix), deviant.verdict(ix));
        let is_flip = !matches!(to, Verdict::Undecided(_)) && from.word() != to.word();
        let property = deviant.properties[ix].name.as_str();
        is_flip.then(|| Flip { property, from: from.word(), to: to.word(), steps: deviant.steps(ix) })
    };
    (0..deviant.properties.len()).filter_map(flip).collect()
}

/// Where it was run: the name of a check, or options.
fn checked_in<'a>(variant: &Variant<'a>) -> &'a str {
    &variant.deviant.check.name
}

/// The report as text.
pub fn text(variants: &[Variant<'_>]) -> String {
    let mut text: String = variants.iter().map(one).collect();
    if variants.iter().any(|variant| variant.plain_depth().is_some()) {
        let note = "the correct protocol may fail beyond the searched depth; raise the limits (`--max-states`)";
        text += &format!("{}: {note}\n", paint(DOUBTFUL, "note"));
    }
    text
}

fn one(variant: &Variant<'_>) -> String {
    let (style, word) = match (variant.caught(), variant.card.breaks) {
        _ if variant.exit() == Exit::Internal => (BAD, "PANICKED".to_owned()),
        (Caught::AsNamed, Some(_)) => match variant.plain_depth() {
            None => (GOOD, "caught".to_owned()),
            Some(depth) => (DOUBTFUL, format!("violated, but the correct protocol was searched only to depth {depth}")),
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
    text += &wrapped("  ", 2, 2, &about);
    let ran = variant.deviant.outcome().map(states).unwrap_or_default();
    text += &format!("  {} {}{ran}\n", paint(FAINT, "checked:"), checked_in(variant));
    for Flip { property, from, to, steps } in flips(variant) {
        let steps = steps.map(|steps| format!(" in {}", counted(u64::from(steps), "step"))).unwrap_or_default();
        text += &format!("    {property}: {from} -> {to}{steps}\n");
    }
    text + "\n"
}

fn states(outcome: &Outcome) -> String {
    format!(", {}", counted(outcome.exploration.statistics.distinct, "state"))
}

#[derive(Serialize)]
struct Document<'a> {
    format: &'static str,
    version: u32,
    quorate: &'static str,
    variants: Vec<Row<'a>>,
}

#[derive(Serialize)]
struct Row<'a> {
    deviation: &'a str,
    breaks: Option<&'a str>,
    caught: Caught,
    #[serde(skip_serializing_if = "Option::is_none")]
    correct_only_to_depth: Option<u32>,
    checked: &'a str,
    flips: Vec<Flip<'a>>,
}

/// The report as JSON.
pub fn json(variants: &[Variant<'_>]) -> String {
    super::text::document::text(&Document {
        format: "quorate-variants",
        version: 1,
        quorate: env!("CARGO_PKG_VERSION"),
        variants: variants.iter().map(row).collect(),
    })
}

fn row<'a>(variant: &'a Variant<'_>) -> Row<'a> {
    Row {
        deviation: variant.card.name,
        breaks: variant.card.breaks,
        caught: variant.caught(),
        correct_only_to_depth: variant.plain_depth(),
        checked: checked_in(variant),
        flips: flips(variant),
    }
}
