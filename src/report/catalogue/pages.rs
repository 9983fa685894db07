//! Pages that describe protocols, in Markdown, from the catalogue and the specs.
//!
//! The specs give the verdicts: `quorate check` confirms them. Counterexamples come from a run. Text from
//! protocols and specs is shown as it is: only code between backticks has a meaning.

use std::fmt::Write;

use quorate_core::cluster::Entry;
use quorate_core::model::{Domain, Parameter};
use quorate_core::system::PropertyCard;
use quorate_core::trace::setting;

use crate::report::numbers::count;
use crate::spec::{CheckRequest, Expected, Size};
use crate::text::visible::visible;

/// A line of Markdown in which web addresses are links.
fn with_links(text: &str) -> String {
    let word = |word: &str| {
        let (address, rest) = word.split_at(word.trim_end_matches([',', ';', '.']).len());
        let is_plain = address.chars().all(|letter| letter.is_ascii_graphic() && !"<>".contains(letter));
        if address.starts_with("https://") && is_plain { format!("<{address}>{rest}") } else { line(word) }
    };
    text.split_whitespace().map(word).collect::<Vec<_>>().join(" ")
}

/// Everything about one protocol: source, model, properties, parameters, deviations, and the verdict of each check.
pub fn protocol_page(entry: &dyn Entry, checks: &[CheckRequest]) -> String {
    let card = entry.card();
    let mut page = format!("# {}\n\n{}\n\n", line(card.title), code(card.name));
    for (label, text) in [("Source", card.source), ("Modelled", card.modelled), ("Not modelled", card.left_out)] {
        push(&mut page, format_args!("- **{label}.** {}\n", with_links(text)));
    }
    let properties = entry.properties();
    let claims = properties.iter().map(|card| [code(&card.name), card.kind.word().to_owned(), line(&card.about)]);
    page += &table("Properties", ["property", "kind", "meaning"], claims);
    let settings = entry.parameters();
    page += &table("Parameters", ["parameter", "values", "meaning"], settings.iter().map(parameter));
    let deviations = entry.deviations().iter().map(|card| {
        let breaks = card.breaks.map_or_else(|| "nothing by itself".to_owned(), code);
        [code(card.name), breaks, line(card.about)]
    });
    page += &table("Deviations", ["deviation", "breaks", "mistake"], deviations);
    let verdicts = checks.iter().map(|check| {
        let found = check.lock.map_or_else(|| "not explored completely".to_owned(), |lock| count(lock.states));
        let name = if property_to_show(entry, check).is_some() { linked(check, "..") } else { line(&check.name) };
        [name, line(&setting(&check.instance)), verdict(check, &properties), found]
    });
    page += &table("Checks", ["check", "model", "verdict", "states"], verdicts);
    push(
        &mut page,
        format_args!("\n`quorate check {}` runs the small checks.\n", spec_file(card.name, checks.first())),
    );
    page
}

/// The path of a protocol's spec in its project. It may be in a subfolder of `specs`.
pub(super) fn spec_file(protocol: &str, check: Option<&CheckRequest>) -> String {
    let below_specs = check.and_then(|check| Some(check.place.as_ref()?.0.rsplit_once("specs/")?.1));
    // The path is printed between backticks.
    let is_plain = |path: &&str| path.chars().all(|char| char.is_alphanumeric() || "-_./".contains(char));
    below_specs.filter(is_plain).map_or_else(|| format!("specs/{protocol}.toml"), |path| format!("specs/{path}"))
}

/// The property whose counterexample the pages show for this check: the one that its deviation breaks, or else the first
/// that is violated. `None` for a check that finds no violation, is not small, or belongs to a sweep.
pub(crate) fn property_to_show(entry: &dyn Entry, check: &CheckRequest) -> Option<PropertyCard> {
    if check.size != Size::Small || check.cell.is_some() {
        return None;
    }
    let deviations = entry.deviations();
    let own = deviations.iter().filter(|card| check.instance.deviations.iter().any(|name| name == card.name));
    let broken: Vec<&str> = own.filter_map(|card| card.breaks).collect();
    let properties = entry.properties();
    let fallen = violated(check, &properties);
    let named = fallen.iter().find(|card| broken.contains(&card.name.as_str()));
    named.or(fallen.first()).map(|card| (*card).clone())
}

/// A link to the counterexample of a check, from a page in the folder `docs` or in one below it.
fn linked(check: &CheckRequest, docs: &str) -> String {
    let page = &check.instance.protocol;
    format!("[{}]({docs}/counterexamples/{page}.md#{})", line(&check.name), anchor(&check.name))
}

/// The anchor of a heading, as GitHub makes it.
pub(in crate::report) fn anchor(heading: &str) -> String {
    let is_kept = |letter: &char| letter.is_alphanumeric() || matches!(letter, ' ' | '-' | '_');
    let words = heading.split_whitespace().collect::<Vec<_>>().join(" ");
    words.to_lowercase().chars().filter(is_kept).collect::<String>().replace(' ', "-")
}

/// Whether the check is known to explore every state: only then its counts are locked.
pub(super) fn ends(check: &CheckRequest) -> bool {
    check.lock.is_some()
}

pub(super) fn violated<'p>(check: &CheckRequest, properties: &'p [PropertyCard]) -> Vec<&'p PropertyCard> {
    let is_violated = |card: &&PropertyCard| matches!(check.expected(card), Expected::Violated { .. });
    properties.iter().filter(is_violated).collect()
}

/// The verdict that a check expects.
pub(in crate::report) fn verdict(check: &CheckRequest, properties: &[PropertyCard]) -> String {
    let fallen = violated(check, properties);
    let size = Some(check.size).filter(|size| *size != Size::Small).map(Size::word);
    let reductions = check.reductions.words().into_iter().map(|word| format!("reduced by {}", word.replace('-', " ")));
    let notes: Vec<String> = size.map(str::to_owned).into_iter().chain(reductions).collect();
    let size = if notes.is_empty() { String::new() } else { format!(" ({})", notes.join("; ")) };
    if fallen.is_empty() {
        let undecided = properties.iter().any(|card| check.expected(card) == Expected::Undecided);
        let word = match (ends(check), undecided) {
            (false, _) => "no violation within the limits",
            (true, true) => "undecided within the limits",
            (true, false) => "holds",
        };
        return format!("{word}{size}");
    }
    let one = |card: &&PropertyCard| match check.expected(card) {
        Expected::Violated { at_most_steps: Some(steps) } => format!("{} in {steps}", code(&card.name)),
        _ => code(&card.name),
    };
    format!("violated: {}{size}", fallen.iter().map(one).collect::<Vec<_>>().join(", "))
}

fn parameter(parameter: &Parameter) -> [String; 3] {
    let Parameter { name, about, domain } = parameter;
    let meanings = match domain {
        Domain::Count { .. } | Domain::Flag { .. } => String::new(),
        Domain::Choice { options, .. } => options
            .iter()
            .map(|(option, meaning)| format!(" {}: {}.", code(option), line(meaning).trim_end_matches('.')))
            .collect(),
    };
    [code(name), format!("{domain}; default {}", domain.default_value()), format!("{}{meanings}", line(about))]
}

fn table<const N: usize>(title: &str, heads: [&str; N], rows: impl Iterator<Item = [String; N]>) -> String {
    let rows: Vec<[String; N]> = rows.collect();
    if rows.is_empty() { String::new() } else { format!("\n## {title}\n\n{}", rows_of(heads, rows.into_iter())) }
}

pub(super) fn rows_of<const N: usize>(heads: [&str; N], rows: impl Iterator<Item = [String; N]>) -> String {
    let mut text = format!("| {} |\n|{}\n", heads.join(" | "), "---|".repeat(N));
    rows.for_each(|row| push(&mut text, format_args!("| {} |\n", row.join(" | "))));
    text
}

pub(super) fn push(page: &mut String, arguments: std::fmt::Arguments<'_>) {
    page.write_fmt(arguments).expect("a text can be written to");
}

/// A text on one line, in which only code between backticks has a meaning for Markdown. It can be a cell of a table.
pub(super) fn line(text: &str) -> String {
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    let text = visible(&text);
    // A last backtick without a partner is a character.
    let ticks = text.matches('`').count() / 2 * 2;
    let mut line = String::with_capacity(text.len());
    let mut seen = 0;
    for letter in text.chars() {
        let is_code = seen % 2 == 1;
        match letter {
            '`' if seen < ticks => {
                seen += 1;
                line.push(letter);
            }
            '|' => line += "\\|",
            '&' | '<' | '>' | '\\' | '*' | '_' | '[' | ']' | '#' | '~' | '`' if !is_code => line.extend(['\\', letter]),
            letter => line.push(letter),
        }
    }
    line
}

pub(super) fn code(word: &str) -> String {
    format!("`{}`", visible(word).replace('`', "'").replace('|', "\\|"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_stays_text() {
        assert_eq!(line("a <b> [x](y) *z*"), "a \\<b\\> \\[x\\](y) \\*z\\*");
        assert_eq!(line("by `a_b | c`,\n not a_b"), "by `a_b \\| c`, not a\\_b");
        assert_eq!(line("one ` alone"), "one \\` alone");
    }

    #[test]
    fn anchors_are_those_of_github() {
        assert_eq!(anchor("No `WAIT`: two  holders, one_lock"), "no-wait-two-holders-one_lock");
    }
}
