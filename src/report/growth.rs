//! The result of `check --grow`: as text, as JSON, and as the checks of a spec.

use std::fmt::Write;

use indexmap::IndexMap;
use serde_json::json;
use toml_edit::{InlineTable, Value};

use super::formats::json::Ending;
use super::origin;
use super::terminal::caveats::own_caveats;
use super::terminal::closing::result_line;
use super::terminal::detail::Layout;
use super::terminal::single::title;
use crate::account::growth::{GrownInstance, GrowthAccount, PropertyExtent};
use crate::cluster::Entry;
use crate::text::document;
use crate::text::numbers::counted;
use crate::text::style::{BAD, DOUBTFUL, FAINT, GOOD, STRONG, paint};
use crate::text::visible::visible;
use crate::text::wrap::hanging;
use crate::wrap::wrap;

/// The column at which the instances of a row begin.
const MARGIN: usize = 17;
/// Without `--verbose`, a property lists so many combinations that hold. A spec gets a check for each of them.
const TOGETHER_MAX: usize = 3;
/// Without `--verbose`, a property lists so many undecided instances.
const UNDECIDED_MAX: usize = 5;

pub(crate) fn as_text(account: &GrowthAccount, layout: Layout<'_>) -> String {
    let mut names_by_rows: IndexMap<String, Vec<&str>> = IndexMap::new();
    for property in account.properties.iter().filter(|property| property.not_tested.is_none()) {
        names_by_rows.entry(rows(property, layout)).or_default().push(&property.name);
    }

    let mut text = title(&account.instance.protocol, &account.setting, layout) + "\n";
    for (rows, names) in names_by_rows {
        let _ = write!(
            text,
            "\n{}\n{rows}",
            paint(STRONG, hanging(layout.width, 0, &visible(&names.join(", "))).trim_end())
        );
    }

    text.push('\n');
    for sentence in account.properties.iter().filter_map(|property| property.not_tested.as_ref()) {
        text += &hanging(layout.width, 2, &visible(sentence));
    }
    text += &own_caveats(&account.caveats, layout);

    let GrowthAccount { decided, undecided, work, .. } = *account;
    let next = if undecided > 0 && account.limits.is_empty() {
        "it was interrupted".to_owned()
    } else if undecided > 0 {
        format!("raise {} to decide more", account.limits.join(" and "))
    } else {
        "--grow=STEPS sets how far it goes".to_owned()
    };
    let all = counted((decided + undecided) as u64, "instance");
    text += &hanging(
        layout.width,
        2,
        "each entry is the given instance with only those changes; nothing grows past a violation",
    );
    let _ = writeln!(text, "  {decided} of {all} decided, with work {work}; {next}");
    text + &result_line(account.tone, &account.result)
}

fn rows(property: &PropertyExtent, layout: Layout<'_>) -> String {
    let together = if property.holds.is_empty() { "holds with    " } else { "in combination" };
    let mut text = row(&paint(GOOD, "holds with    "), &property.holds, usize::MAX, layout);
    text += &row(&paint(GOOD, together), &property.holds_together, TOGETHER_MAX, layout);

    for GrownInstance { difference, command, .. } in &property.violated {
        let _ = writeln!(text, "  {} {}", paint(BAD, "violated with "), visible(difference));
        let _ = writeln!(text, "{:MARGIN$}  {}", "", paint(FAINT, command));
    }
    text + &row(&paint(DOUBTFUL, "undecided with"), &property.undecided, UNDECIDED_MAX, layout)
}

/// Some instances beside a label. A line ends only between two of them.
fn row(label: &str, instances: &[GrownInstance], count_max: usize, layout: Layout<'_>) -> String {
    if instances.is_empty() {
        return String::new();
    }

    let shown = instances.iter().take(if layout.is_full() { usize::MAX } else { count_max });
    let mut parts = Vec::from_iter(shown.map(|instance| format!("{};", visible(&instance.difference))));
    if parts.len() < instances.len() {
        parts.push(format!("{} more (--verbose)", instances.len() - parts.len()));
    }

    let lines = wrap(parts.iter().map(String::as_str), [layout.width.saturating_sub(MARGIN); 2]);
    format!("  {label} {}\n", lines.join(&format!("\n{:MARGIN$}", "")).trim_end_matches(';'))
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
