//! The verdicts that each deviation changes.

use serde::Serialize;

use super::numbers::counted;
use super::style::{BAD, DOUBTFUL, FAINT, GOOD, NAME, paint};
use super::text::wrap::wrapped;
use crate::engine::Verdict;
use crate::exit::Exit;
use crate::model::DeviationCard;
use crate::spec::{Checked, Outcome};

/// A deviation, and the same instance without it and with it.
#[derive(Debug)]
pub struct Variant<'a> {
    /// The deviation.
    pub card: DeviationCard,
    /// Without it.
    pub plain: &'a Checked,
    /// With it.
    pub deviant: &'a Checked,
}

/// A verdict that differs.
#[derive(Debug, Serialize)]
struct Flip<'a> {
    property: &'a str,
    from: &'static str,
    to: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    steps: Option<u32>,
}

/// How a deviation came out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Caught {
    /// It breaks the property that it names, which holds without it; or is called harmless and breaks none. See
    /// [`Variant::plain_depth`] for a search of the correct protocol that is incomplete.
    AsNamed,
    /// It does not, though every state was seen; or it is called harmless and breaks one.
    NotAsNamed,
    /// The property is violated without it, too: the environment is to blame.
    FailsWithout,
    /// The run without it is the same.
    NeverActed,
    /// A limit ended the search.
    Undecided,
}

impl Variant<'_> {
    /// Whether it breaks what it names, and the protocol without it does not.
    pub fn caught(&self) -> Caught {
        let (Some(plain), Some(deviant)) = (self.plain.outcome(), self.deviant.outcome()) else {
            return Caught::Undecided;
        };
        if plain.is_same_run(deviant) {
            return Caught::NeverActed;
        }
        let all = 0..deviant.properties.len();
        if let Some(property) = self.card.breaks {
            let named = all.into_iter().find(|ix| deviant.properties[*ix].name == property);
            return named.map_or(Caught::NotAsNamed, |ix| broken(plain, deviant, ix));
        }
        let breaks =
            |ix: usize| deviant.verdict(ix) == Verdict::Violated && broken(plain, deviant, ix) != Caught::FailsWithout;
        let is_cut = all.clone().any(|ix| matches!(deviant.verdict(ix), Verdict::Undecided(_)));
        match all.into_iter().any(breaks) {
            true => Caught::NotAsNamed,
            false if is_cut => Caught::Undecided,
            false => Caught::AsNamed,
        }
    }

    /// If the deviation breaks its property, but a limit ended the search of the correct protocol: the depth up to
    /// which the correct protocol has no violation.
    pub fn plain_depth(&self) -> Option<u32> {
        let plain = self.plain.outcome().filter(|_| self.caught() == Caught::AsNamed)?;
        let ix = plain.properties.iter().position(|card| Some(card.name.as_str()) == self.card.breaks)?;
        plain.exploration.clear_steps(ix, plain.properties[ix].kind)
    }

    /// The exit code for this deviation.
    pub fn exit(&self) -> Exit {
        match (self.caught(), self.card.breaks) {
            _ if self.plain.conclusion.is_panic() || self.deviant.conclusion.is_panic() => Exit::Internal,
            (Caught::AsNamed, _) => Exit::Expected,
            (Caught::NeverActed, None) | (Caught::Undecided, _) => Exit::Undecided,
            (Caught::NotAsNamed | Caught::FailsWithout | Caught::NeverActed, _) => Exit::Differs,
        }
    }

    /// The verdicts that differ, as far as they are known.
    fn flips(&self) -> Vec<Flip<'_>> {
        let (Some(plain), Some(deviant)) = (self.plain.outcome(), self.deviant.outcome()) else { return Vec::new() };
        let flip = |ix: usize| {
            let (from, to) = (plain.verdict(ix), deviant.verdict(ix));
            let is_flip = !matches!(to, Verdict::Undecided(_)) && from.word() != to.word();
            let property = deviant.properties[ix].name.as_str();
            is_flip.then(|| Flip { property, from: from.word(), to: to.word(), steps: deviant.steps(ix) })
        };
        (0..deviant.properties.len()).filter_map(flip).collect()
    }

    /// Where it was run: the name of a check, or options.
    fn checked_in(&self) -> &str {
        &self.deviant.check.name
    }
}

/// Whether the deviation breaks a property. The correct protocol must be clear for at least as many steps.
fn broken(plain: &Outcome, deviant: &Outcome, ix: usize) -> Caught {
    let kind = plain.properties[ix].kind;
    match (deviant.verdict(ix), plain.verdict(ix)) {
        (Verdict::Violated, Verdict::Violated) => Caught::FailsWithout,
        (Verdict::Violated, Verdict::Undecided(_)) if plain.exploration.clear_steps(ix, kind) < deviant.steps(ix) => {
            Caught::Undecided
        }
        (Verdict::Violated, _) => Caught::AsNamed,
        (Verdict::Undecided(_), _) => Caught::Undecided,
        (Verdict::Holds | Verdict::Reachable | Verdict::Unreachable, _) => Caught::NotAsNamed,
    }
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
    text += &format!("  {} {}{ran}\n", paint(FAINT, "checked:"), variant.checked_in());
    for Flip { property, from, to, steps } in variant.flips() {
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
        checked: variant.checked_in(),
        flips: variant.flips(),
    }
}
