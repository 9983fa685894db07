//! The result of `check --grow`: as text, as JSON, and as the checks of a spec.
//!
//! In the text, properties with the same results share a table. It has a row for each setting that was changed alone:
//!
//! ```text
//! mutual-exclusion
//!   setting            holds with  violated with  undecided with
//!   clients            4           -              5
//!   crashes of master  -           1              -
//!
//!   violated with a crash of master:
//!     quorate check redis-lock --crashes 1,master --property mutual-exclusion
//! ```
//!
//! Many properties would need many tables. So without `--verbose`, properties with different results get one table together.

use std::fmt::Write;

use indexmap::IndexMap;
use quorate_core::cluster::Entry;
use serde_json::json;
use toml_edit::{InlineTable, Value};

use super::formats::json::Ending;
use super::origin;
use super::terminal::caveats::own_caveats;
use super::terminal::closing::result_line;
use super::terminal::detail::Layout;
use super::terminal::single::title;
use crate::account::growth::{GrownInstance, GrowthAccount, PropertyExtent};
use crate::text::document;
use crate::text::numbers::counted;
use crate::text::style::{BAD, DOUBTFUL, FAINT, GOOD, STRONG, paint};
use crate::text::visible::{padded, visible, width as width_of};
use crate::text::wrap::hanging;

/// A spec gets a check for so many of the combinations in which a property holds.
const TOGETHER_MAX: usize = 3;
/// The verdicts, in the order of their columns.
const COLUMNS: [(&str, anstyle::Style); 3] =
    [("holds with", GOOD), ("violated with", BAD), ("undecided with", DOUBTFUL)];

pub(crate) fn as_text(account: &GrowthAccount, layout: Layout<'_>) -> String {
    let mut names_by_rows: IndexMap<String, Vec<&str>> = IndexMap::new();
    for property in account.properties.iter().filter(|property| property.not_tested.is_none()) {
        names_by_rows.entry(rows(property, layout)).or_default().push(&property.name);
    }

    let mut text = title(&account.instance.protocol, &account.setting, layout) + "\n";
    if names_by_rows.len() > 1 && !layout.is_full() {
        text += &overview(account, layout);
    } else {
        for (rows, names) in names_by_rows {
            let names = hanging(layout.width, 0, &visible(&names.join(", ")));
            let _ = write!(text, "\n{}\n{rows}", paint(STRONG, names.trim_end()));
        }
    }

    text.push('\n');
    for sentence in account.properties.iter().filter_map(|property| property.not_tested.as_ref()) {
        text += &hanging(layout.width, 2, &visible(sentence));
    }
    text += &own_caveats(&account.caveats, layout);

    let mut instances = account.properties.iter().flat_map(|it| [&it.holds, &it.violated, &it.undecided]).flatten();
    if instances.any(|instance| instance.cell.is_some()) {
        text += &hanging(layout.width, 2, "each value is a check of your instance with only that setting changed");
    }
    text += &hanging(layout.width, 2, &coverage(account));
    text + &result_line(account.tone, &account.result)
}

/// How many instances are left, and how to get further.
fn coverage(account: &GrowthAccount) -> String {
    let undecided = counted(account.undecided as u64, "instance");
    match (account.undecided, &account.limits[..]) {
        (0, _) => "no instance stayed undecided; --grow=STEPS sets how far it goes".to_owned(),
        (_, []) => format!("{undecided} stayed undecided, because it was interrupted"),
        (_, limits) => format!("{undecided} stayed undecided; raise {} to decide more", limits.join(" and ")),
    }
}

/// One table for all properties, and then each violated instance once, with the command for its first property.
fn overview(account: &GrowthAccount, layout: Layout<'_>) -> String {
    let mut violations: IndexMap<&str, (&GrownInstance, Vec<&str>)> = IndexMap::new();
    for PropertyExtent { name, violated, .. } in &account.properties {
        for instance in violated {
            violations.entry(&instance.difference).or_insert((instance, Vec::new())).1.push(name);
        }
    }

    let has_others = account.properties.iter().any(PropertyExtent::is_violated_as_given);
    let holding = if has_others { "the others hold with" } else { "all hold with" };
    let violated = violations.values().filter_map(|(instance, _)| instance.cell.as_ref()).collect();
    let table = table(&[(holding, GOOD, account.all_hold.iter().collect()), ("violated with", BAD, violated)]);

    let count = account.properties.iter().filter(|property| property.not_tested.is_none()).count();
    let mut text = format!("\n{}\n{table}\n", paint(STRONG, format!("{count} properties")));
    for (difference, (instance, names)) in violations {
        let line = hanging(layout.width, 2, &visible(&format!("violated with {difference}: {}", names.join(", "))));
        let _ = writeln!(
            text,
            "{}    {}",
            line.replacen("violated with", &paint(BAD, "violated with"), 1),
            instance.command
        );
    }
    text + &format!("  {}\n", paint(FAINT, "--verbose has a table for each property, with what is undecided"))
}

/// The table of a property, then the instances that fit no cell, and then the command of each violation.
fn rows(property: &PropertyExtent, layout: Layout<'_>) -> String {
    let PropertyExtent { holds, holds_together, violated, undecided, .. } = property;
    let [(holds_label, _), (violated_label, _), (undecided_label, _)] = COLUMNS;
    let mut lines = String::new();

    // Instances that differ in several settings are many, and the table has the smaller ones.
    let (open_together, open_alone): (Vec<_>, Vec<_>) = undecided.iter().partition(|it| it.is_combination);
    let mut listed =
        vec![(paint(GOOD, holds_label), Vec::from_iter(holds)), (paint(DOUBTFUL, undecided_label), open_alone)];
    if layout.is_full() || holds.is_empty() {
        listed[0].1.extend(holds_together.iter().take(if layout.is_full() { usize::MAX } else { TOGETHER_MAX }));
    }
    if layout.is_full() {
        listed[1].1.extend(open_together);
    }
    let listed_count: usize = listed.iter().map(|(_, instances)| instances.len()).sum();

    for (label, instances) in listed {
        for instance in instances.into_iter().filter(|instance| instance.cell.is_none()) {
            let _ = writeln!(lines, "  {label} {}", visible(&instance.difference));
        }
    }
    let hidden_count = holds.len() + holds_together.len() + undecided.len() - listed_count;
    if hidden_count > 0 {
        let hidden = counted(hidden_count as u64, "combination");
        let _ = writeln!(lines, "  {}", paint(FAINT, format!("--verbose adds {hidden} of several settings")));
    }

    for GrownInstance { difference, command, .. } in violated {
        let _ = writeln!(lines, "  {} {}:\n    {command}", paint(BAD, violated_label), visible(difference));
    }

    let columns = COLUMNS.into_iter().zip([holds, violated, undecided]).map(|((title, style), instances)| {
        (title, style, instances.iter().filter_map(|instance| instance.cell.as_ref()).collect())
    });
    let table = table(&Vec::from_iter(columns));
    if table.is_empty() || lines.is_empty() { table + &lines } else { format!("{table}\n{lines}") }
}

/// A title, its colour, and the name and the value of each setting below it.
type Column<'a> = (&'a str, anstyle::Style, Vec<&'a (String, String)>);

/// A row for each setting. Empty columns are left out.
fn table(of_verdicts: &[Column<'_>]) -> String {
    let mut values_by_setting: IndexMap<&str, Vec<Vec<&str>>> = IndexMap::new();
    for (column_ix, (_, _, cells)) in of_verdicts.iter().enumerate() {
        for (setting, value) in cells {
            values_by_setting.entry(setting).or_insert_with(|| vec![Vec::new(); of_verdicts.len()])[column_ix]
                .push(value);
        }
    }
    if values_by_setting.is_empty() {
        return String::new();
    }
    values_by_setting.sort_keys();

    let settings = values_by_setting.keys().map(|setting| visible(setting).into_owned());
    let mut columns = vec![("setting", anstyle::Style::new(), Vec::from_iter(settings))];
    for (column_ix, &(title, style, _)) in of_verdicts.iter().enumerate() {
        let cells = values_by_setting.values().map(|values| visible(&values[column_ix].join(", ")).into_owned());
        columns.push((title, style, cells.collect()));
    }
    columns.retain(|(_, _, cells)| cells.iter().any(|cell| !cell.is_empty()));

    let mut lines = vec![String::new(); values_by_setting.len() + 1];
    for (ix, (title, style, cells)) in columns.iter().enumerate() {
        let is_last = ix + 1 == columns.len();
        let width = cells.iter().map(|cell| width_of(cell)).fold(title.len(), usize::max);
        let cells = cells.iter().map(|cell| if cell.is_empty() { ("-", FAINT) } else { (cell.as_str(), *style) });

        for (line, (text, style)) in lines.iter_mut().zip([(*title, FAINT)].into_iter().chain(cells)) {
            let text = if is_last { text.to_owned() } else { padded(text, width) };
            let _ = write!(line, "  {}", paint(style, text));
        }
    }
    lines.join("\n") + "\n"
}

pub(crate) fn as_json(account: &GrowthAccount, catalogue: &[&dyn Entry]) -> String {
    let mut report = origin::added_to(json!(account), catalogue, &account.instance.protocol);
    report["format"] = json!("quorate-growth");
    report["version"] = json!(1);
    report["exit"] = json!(Ending::of(account.exit));
    document::text(&report)
}

/// A spec that requires the instances which the text lists as holding, and expects the violations. `protocol` is how its
/// file names the protocol.
pub(crate) fn as_spec(account: &GrowthAccount, protocol: &str) -> String {
    let mut checks: IndexMap<(bool, String), Vec<(&str, &GrownInstance)>> = IndexMap::new();
    for PropertyExtent { name, holds, holds_together, violated, .. } in &account.properties {
        let holding = holds.iter().chain(holds_together.iter().take(TOGETHER_MAX)).map(|instance| (false, instance));
        for (is_violated, instance) in holding.chain(violated.iter().map(|instance| (true, instance))) {
            let search = instance.search.map(|method| format!("search = \"{}\"\n", method.word())).unwrap_or_default();
            let keys = instance.options.keys().unwrap_or_default() + &search;
            checks.entry((is_violated, keys)).or_default().push((name, instance));
        }
    }

    let mut text = format!("protocol = {}\n", Value::from(protocol));
    for ((is_violated, keys), properties) in checks {
        let (first, instance) = properties[0];
        let name = format!("{first} {} with {}", if is_violated { "fails" } else { "holds" }, instance.difference);
        let names = properties.iter().map(|(name, _)| *name);
        let _ = writeln!(
            text,
            "\n[[check]]\nname = {}\n{keys}properties = {}",
            Value::from(name),
            Value::from_iter(names.clone())
        );
        if is_violated {
            let _ = writeln!(
                text,
                "tags = [\"limit\"]\nexpect = {}",
                InlineTable::from_iter(names.map(|name| (name, "violated")))
            );
        }
    }
    text
}
