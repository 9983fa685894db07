//! The audit of a model by removing its safeguards.

use std::fmt::Write as _;
use std::path::Path;

use serde_json::{Value as Json, json};

use crate::report::numbers::counted;
use crate::report::style::{BAD, DOUBTFUL, FAINT, GOOD, NAME, paint};
use crate::run::audit::safeguards::{Catch, Fallible, Mask, Safeguards, SettingRow, Tested, Variant};
use crate::run::source::{Becomes, Safeguard};
use crate::text::visible::{cut, padded, visible, width};

const CODE_WIDTH_MAX: usize = 44;
const REASON_WIDTH_MAX: usize = 200;

/// `file` is the path of the model.
pub(crate) fn text(audit: &Safeguards, file: &str) -> String {
    let removed = counted(audit.safeguards.len() as u64, "safeguard");
    let settings = audit.settings.len() as u64;
    let undecided = audit.undecided_count();
    let lead =
        if undecided > 0 { paint(DOUBTFUL, format!("{undecided} of {removed} undecided")) } else { removed.clone() };
    let mut text = format!("{}  {lead}, {}\n", paint(NAME, visible(file)), counted(settings, "setting"));
    text += &columns(audit.settings.iter().map(|row| [visible(&row.name).into_owned(), setting(row)]));
    let first = audit.settings.first().map_or("", |row| &row.name);
    let rows = audit.safeguards.iter().map(|(it, tested)| [place(it, file), edit(it), result(tested, first)]);
    text += &format!("\n{}\n", columns(rows));
    text += &columns(audit.properties.iter().map(|(name, it)| [name.clone(), fallible(it, file, first)]));
    let count = |is_it: fn(&Tested) -> bool| audit.safeguards.iter().filter(|(_, tested)| is_it(tested)).count();
    let counts = [
        (count(|it| matches!(it, Tested::Caught { .. })), "caught"),
        (count(|it| matches!(it, Tested::Untested { .. })), "untested"),
        (undecided, "undecided"),
        (count(|it| matches!(it, Tested::CannotBeChecked { .. })), "cannot be checked"),
    ];
    let counts: Vec<String> =
        counts.iter().filter(|(count, _)| *count > 0).map(|(count, word)| format!("{count} {word}")).collect();
    let _ = writeln!(text, "\n{removed}{}{}", if counts.is_empty() { "" } else { ": " }, counts.join(", "));
    if audit.properties.iter().any(|(_, it)| matches!(it, Fallible::Violated)) {
        let advice = "a property that is violated already catches nothing: fix the model, and audit it again";
        let _ = writeln!(text, "{}", paint(FAINT, advice));
    } else if count(|it| matches!(it, Tested::Undecided { masked, .. } if !masked.is_empty())) > 0 {
        let advice = "a property catches nothing where it is violated already: fix the model, or expect that in a spec";
        let _ = writeln!(text, "{}", paint(FAINT, advice));
    }
    if count(|it| matches!(it, Tested::Undecided { checks, .. } if !checks.is_empty())) > 0 {
        let _ = writeln!(
            text,
            "{}",
            paint(FAINT, "to decide more, raise --max-time or --max-states, or choose a smaller instance with -p")
        );
    }
    text + "\n"
}

/// Rows whose cells start in the same columns. Only the last cell may have colours.
fn columns<const N: usize>(rows: impl Iterator<Item = [String; N]>) -> String {
    let rows: Vec<[String; N]> = rows.collect();
    let widest = |ix: usize| if ix + 1 < N { rows.iter().map(|row| width(&row[ix])).max().unwrap_or(0) } else { 0 };
    let widths: Vec<usize> = (0..N).map(widest).collect();
    let line = |row: &[String; N]| {
        let cells = row.iter().zip(&widths).map(|(cell, width)| format!("  {}", padded(cell, *width)));
        format!("{}\n", cells.collect::<String>().trim_end())
    };
    rows.iter().map(line).collect()
}

fn setting(row: &SettingRow) -> String {
    if let Some(error) = &row.error {
        return paint(BAD, format!("left out: {}", cut(&visible(error), REASON_WIDTH_MAX)));
    }
    let lists = [("violates", &row.violated), ("is undecided in", &row.undecided)];
    let parts =
        lists.iter().filter(|(_, names)| !names.is_empty()).map(|(verb, names)| format!("{verb} {}", names.join(", ")));
    let parts: Vec<String> = parts.collect();
    if parts.is_empty() { String::new() } else { paint(DOUBTFUL, format!("the model itself {}", parts.join(", and "))) }
}

fn path(safeguard: &Safeguard, model: &str) -> String {
    Path::new(model).with_file_name(&safeguard.file).display().to_string()
}

fn place(safeguard: &Safeguard, model: &str) -> String {
    format!("{}:{}", visible(&path(safeguard, model)), safeguard.line)
}

fn edit(safeguard: &Safeguard) -> String {
    let code = cut(&visible(&safeguard.text), CODE_WIDTH_MAX).into_owned();
    match safeguard.becomes {
        Becomes::Removed => format!("without `{code}`"),
        Becomes::True => format!("always `{code}`"),
        Becomes::False => format!("never `{code}`"),
    }
}

/// A setting is named unless it is the `first`.
fn unless_first(setting: &str, first: &str) -> String {
    if setting == first { String::new() } else { format!(" ({})", visible(setting)) }
}

fn catch(catch: &Catch, first: &str) -> String {
    let how = catch.steps.map_or("is not reached".to_owned(), |steps| format!("in {}", counted(steps.into(), "step")));
    let setting = unless_first(&catch.check, first);
    let clear = catch.clear_steps.map(|steps| format!(" [the model itself has no violation within {steps}]"));
    format!("{how}{setting}{}", clear.unwrap_or_default())
}

fn catches(all: &[Catch], first: &str) -> String {
    let one = |it: &Catch| {
        format!("{}{} {}", it.property, if it.is_error { " raises an error" } else { "" }, catch(it, first))
    };
    all.iter().map(one).collect::<Vec<_>>().join(", ")
}

fn result(tested: &Tested, first: &str) -> String {
    match tested {
        Tested::Caught { by } => format!("{}: {}", paint(GOOD, "caught"), catches(by, first)),
        Tested::Untested { changes_steps: true } => paint(BAD, "untested"),
        Tested::Untested { changes_steps: false } => format!("{}: no step changes", paint(BAD, "untested")),
        Tested::Undecided { violates, .. } if !violates.is_empty() => {
            format!(
                "{}: {}, where the model itself is undecided",
                paint(DOUBTFUL, "undecided"),
                catches(violates, first)
            )
        }
        Tested::Undecided { checks, masked, .. } if checks.is_empty() => {
            let cause =
                masked.first().map(|Mask { property, check }| format!("{property}{}", unless_first(check, first)));
            format!("{}: the model itself violates {}", paint(DOUBTFUL, "undecided"), cause.unwrap_or_default())
        }
        Tested::Undecided { checks, .. } => {
            format!("{} in {}", paint(DOUBTFUL, "undecided"), counted(checks.len() as u64, "setting"))
        }
        Tested::CannotBeChecked { reason } => {
            let reason = reason.trim_prefix("cannot be checked: ");
            format!("{}: {}", paint(DOUBTFUL, "cannot be checked"), cut(&visible(reason), REASON_WIDTH_MAX))
        }
    }
}

fn fallible(fallible: &Fallible, file: &str, first: &str) -> String {
    match fallible {
        Fallible::Broken { count, by, catch: it } => {
            let by = match by {
                Variant::Without(safeguard) => place(safeguard, file),
                Variant::Deviation(name) => format!("`{name}`"),
            };
            let example = paint(FAINT, format!("{by} {}", catch(it, first)));
            format!("{}  {example}", paint(GOOD, format!("broken by {}", counted(*count as u64, "change"))))
        }
        Fallible::Conditional(check) => paint(DOUBTFUL, format!("broken only by the setting of `{}`", visible(check))),
        Fallible::Unbroken => paint(BAD, "nothing breaks it"),
        Fallible::Undecided => paint(DOUBTFUL, "undecided within the limits"),
        Fallible::Violated => paint(BAD, "the model itself violates it"),
    }
}

/// The members of the audit by deviations, and more.
pub(crate) fn json(audit: &Safeguards, protocol: &str, file: &str) -> Json {
    let safeguards = audit.safeguards.iter().map(|(safeguard, tested)| {
        let members = [json!(safeguard), json!({ "file": path(safeguard, file) }), json!(tested)];
        Json::Object(
            members.iter().filter_map(Json::as_object).flatten().map(|(name, it)| (name.clone(), it.clone())).collect(),
        )
    });
    let properties = audit.properties.iter().map(|(name, fallible)| {
        let result = match fallible {
            Fallible::Broken { .. } => "broken",
            Fallible::Conditional(_) => "conditional",
            Fallible::Unbroken => "unbroken",
            Fallible::Undecided => "undecided",
            Fallible::Violated => "violated",
        };
        json!({ "name": name, "result": result })
    });
    let mut document = super::vacuity_json(&audit.vacuity, protocol);
    document["undecided"] = audit.undecided_count().into();
    document["settings"] = json!(audit.settings);
    document["safeguards"] = safeguards.collect();
    document["properties"] = properties.collect();
    document
}
