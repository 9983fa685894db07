//! The end of the report of a single check: the properties that are off, and the answer in one line.

use indexmap::IndexMap;
use quorate_core::system::caveats::{Caveat, Subject};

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
    if groups.is_empty() {
        return String::new();
    }
    let count = format!("{} not tested", groups.values().map(Vec::len).sum::<usize>());
    let group_count = groups.len();
    groups.retain(|options, _| group_count <= NAMED_GROUPS_MAX || is_chosen(outcome, options));
    let mut parts = Vec::from_iter(groups.iter().map(|(options, names)| needing(names, options)));
    if parts.len() < group_count {
        let rest = if parts.is_empty() { "they" } else { "the others" };
        parts.push(format!("{rest} need other parameters or faults, which --verbose lists"));
    }
    let line = format!("{count}: {}", parts.join("; "));
    hanging(width, 2, &line).replacen(&count, &paint(FAINT, &count), 1)
}

/// Whether the properties that need these options are off because of the user's own. The user may not know what those
/// have cost, so such properties are always named.
fn is_chosen(outcome: &CheckOutcome, needed: &str) -> bool {
    let mut subjects = outcome.caveats.iter().filter_map(Caveat::unexcused_subject);
    subjects.any(|it| matches!(it, Subject::Off { options, is_ruled_out: true, .. } if options == needed))
}

/// What some properties lack, such as "work-kept needs --crashes 1".
pub(in crate::report) fn needing(names: &[&str], options: &str) -> String {
    format!("{} {} {options}", names.join(", "), if names.len() == 1 { "needs" } else { "need" })
}

/// The last line of a report. Scripts read it, so it is never wrapped.
pub(crate) fn closing_line(headline: &Headline) -> String {
    result_line(headline.tone, headline.short.as_ref().unwrap_or(&headline.sentence))
}

pub(in crate::report) fn result_line(tone: Tone, sentence: &str) -> String {
    let style = match tone {
        Tone::Good => GOOD,
        Tone::Doubtful => DOUBTFUL,
        Tone::Bad => BAD,
    };
    format!("\nresult: {}\n", paint(style, visible(sentence)))
}
