//! Pages that describe protocols, in Markdown, from the catalogue and the specs.
//!
//! The specs give the verdicts: `quorate check` confirms them. Counterexamples come from a run. Text from
//! protocols and specs is shown as it is: only code between backticks has a meaning.

use std::fmt::Write;

use quorate_core::cluster::Entry;
use quorate_core::model::{Domain, Parameter};
use quorate_core::sort::Arrange;
use quorate_core::system::PropertyCard;
use quorate_core::trace::{Labels, Trace, outline_labelled, setting};

use crate::report::numbers::count;
use crate::spec::{CheckRequest, Expected, Size};
use crate::text::visible::visible;
use crate::text::wrap::WIDTH;

/// A protocol and its checks.
pub(crate) type ProtocolChecks<'a> = (&'a dyn Entry, Vec<CheckRequest>);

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
fn spec_file(protocol: &str, check: Option<&CheckRequest>) -> String {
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

/// The shortest counterexample of each check, with the trace of the property that [`property_to_show`] names.
pub(crate) fn counterexample_page(entry: &dyn Entry, found: &[(&CheckRequest, &Trace)]) -> String {
    let card = entry.card();
    let mut page = format!("# {}: counterexamples\n\n", line(card.title));
    let name = card.name;
    let spec = spec_file(name, found.first().map(|(check, _)| *check));
    push(
        &mut page,
        format_args!(
            "Each is the shortest counterexample of a check; [the page of the protocol](../protocols/{name}.md) describes the \
             properties. To write the traces of a check to files, run `quorate check {spec} --name 'CHECK' --trace-dir \
             FOLDER`. `quorate explore FILE` opens a trace in the browser, and `quorate trace show FILE` prints what each step \
             changes.\n"
        ),
    );
    for (check, trace) in found {
        let name = line(&check.name);
        let claim = line(&trace.claim);
        let evidence = line(&trace.evidence);
        push(&mut page, format_args!("\n## {name}\n\n{}.\n\n", line(&setting(&check.instance))));
        push(&mut page, format_args!("{} is violated: {claim}. {evidence}.\n\n", code(&trace.property)));
        page += &fenced(&outline_labelled(trace, &Labels::of(trace, &[entry]), WIDTH));
    }
    page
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

/// A table with a row for each protocol: how many checks hold, what is violated, how many deviations are caught.
pub(crate) fn overview_page(documented: &[ProtocolChecks<'_>]) -> String {
    let rows = documented.iter().map(|(entry, checks)| {
        let card = entry.card();
        let properties = entry.properties();
        let plain = checks.iter().filter(|check| check.instance.deviations.is_empty());
        let (broken, whole): (Vec<&CheckRequest>, Vec<&CheckRequest>) =
            plain.filter(|check| ends(check)).partition(|check| !violated(check, &properties).is_empty());
        let caught = entry.deviations().iter().filter(|card| card.breaks.is_some()).count();
        let largest = checks.iter().filter_map(|check| check.lock).map(|lock| lock.states).max().unwrap_or_default();
        let mut fallen: Vec<String> =
            broken.iter().flat_map(|check| violated(check, &properties)).map(|card| code(&card.name)).collect();
        fallen.arrange();
        fallen.dedup();
        let fallen = if fallen.is_empty() { "—".to_owned() } else { fallen.join(", ") };
        let link = format!("[{}](protocols/{}.md)", line(card.title), card.name);
        [link, count(whole.len() as u64), fallen, count(caught as u64), count(largest)]
    });
    let heads = [
        "protocol",
        "checks that hold",
        "violated without a deviation",
        "deviations caught",
        "states of the largest check",
    ];
    rows_of(heads, rows)
}

/// Whether the check is known to explore every state: only then its counts are locked.
fn ends(check: &CheckRequest) -> bool {
    check.lock.is_some()
}

fn violated<'p>(check: &CheckRequest, properties: &'p [PropertyCard]) -> Vec<&'p PropertyCard> {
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

fn rows_of<const N: usize>(heads: [&str; N], rows: impl Iterator<Item = [String; N]>) -> String {
    let mut text = format!("| {} |\n|{}\n", heads.join(" | "), "---|".repeat(N));
    rows.for_each(|row| push(&mut text, format_args!("| {} |\n", row.join(" | "))));
    text
}

fn push(page: &mut String, arguments: std::fmt::Arguments<'_>) {
    page.write_fmt(arguments).expect("a text can be written to");
}

/// A text on one line, in which only code between backticks has a meaning for Markdown. It can be a cell of a table.
fn line(text: &str) -> String {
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

fn code(word: &str) -> String {
    format!("`{}`", visible(word).replace('`', "'").replace('|', "\\|"))
}

/// A text as a block of code, between fences that it does not contain.
fn fenced(text: &str) -> String {
    let longest = text.split(|letter| letter != '`').map(str::len).max().unwrap_or_default();
    let fence = "`".repeat(longest.max(2) + 1);
    format!("{fence}text\n{text}{fence}\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_stays_text() {
        assert_eq!(line("a <b> [x](y) *z*"), "a \\<b\\> \\[x\\](y) \\*z\\*");
        assert_eq!(line("by `a_b | c`,\n not a_b"), "by `a_b \\| c`, not a\\_b");
        assert_eq!(line("one ` alone"), "one \\` alone");
        assert_eq!(fenced("```\n"), "````text\n```\n````\n");
    }

    #[test]
    fn anchors_are_those_of_github() {
        assert_eq!(anchor("No `WAIT`: two  holders, one_lock"), "no-wait-two-holders-one_lock");
    }
}
