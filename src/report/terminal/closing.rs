//! The end of the report of a single check: the properties that are off, and the answer in one line.

use indexmap::IndexMap;

use crate::account::{Headline, Tone};
use crate::report::style::{BAD, DOUBTFUL, FAINT, GOOD, paint};
use crate::run::{CheckOutcome, CheckResult};
use crate::text::visible::visible;
use crate::text::wrap::hanging;

/// With more sets of options than this, the line leaves the names of their properties to `--verbose`.
const NAMED_GROUPS_MAX: usize = 3;

/// The line for those of these properties that are off.
pub(super) fn off_line(checked: &CheckResult, outcome: &CheckOutcome, property_ixs: &[usize], width: usize) -> String {
    let mut groups: IndexMap<&str, Vec<&str>> = IndexMap::new();
    for (ix, options) in property_ixs.iter().filter_map(|ix| Some((*ix, checked.options_for(*ix)?))) {
        groups.entry(options).or_default().push(&outcome.properties[ix].name);
    }
    let count = format!("{} not tested", groups.values().map(Vec::len).sum::<usize>());
    let line = match groups.len() {
        0 => return String::new(),
        1..=NAMED_GROUPS_MAX => {
            let parts = groups.iter().map(|(options, names)| format!("{options} tests {}", names.join(", ")));
            format!("{count}: {}", Vec::from_iter(parts).join("; "))
        }
        _ => format!("{count}: they are off, and --verbose says what turns them on"),
    };
    hanging(width, 2, &line).replacen(&count, &paint(FAINT, &count), 1)
}

/// The last line of a report. Scripts read it, so it is never wrapped.
pub(crate) fn closing_line(headline: &Headline) -> String {
    let style = match headline.tone {
        Tone::Good => GOOD,
        Tone::Doubtful => DOUBTFUL,
        Tone::Bad => BAD,
    };
    format!("\nresult: {}\n", paint(style, visible(&headline.sentence)))
}
