//! The key `scenario` of a check, which has a few lines in the format of logs:
//!
//! ```toml
//! scenario = '''
//! {"node": "server0", "timer": "Election"}
//! {"node": "server0", "event": "crash"}
//! '''
//! ```
//!
//! The lines are read when the check runs, because only its instance has the nodes and their values.

use quorate_core::logs::Scenario;

use super::reader::{Reader, Section};

const EXPECTED: &str = "lines in the format of logs, between ''' and '''";
/// The keys that are about another search.
const EXCLUDED_KEYS: [&str; 3] = ["search", "reduce", "lock"];

/// Reads the scenario of a check in `file`, if it has one.
pub(super) fn read(reader: &mut Reader, check: &Section<'_>, file: &str) -> Option<Scenario> {
    let node = check.get("scenario")?;
    for entry in EXCLUDED_KEYS.into_iter().filter_map(|key| check.entry(key)) {
        let wrong = format!("a check with a `scenario` cannot have `{}`", entry.key);
        reader.wrong(&entry.key_span, wrong, "a scenario has a search of its own");
    }

    // A line is JSON or logfmt. Anything else is most likely the name of a file.
    let text = reader.text_of(node, EXPECTED)?;
    if !text.contains(['{', '=']) {
        reader.wrong(&node.span, "the scenario has no lines", format!("expected {EXPECTED}"));
        return None;
    }

    // TOML drops a line break after the opening quotes, so the lines are counted from the closing ones.
    let last_line = reader.line_of(&(node.span.end..node.span.end));
    let first_line = last_line.saturating_sub(text.matches('\n').count()).max(reader.line_of(&node.span));
    Some(Scenario::new(file, first_line, text))
}
