//! Annotations for GitHub Actions: one for each change against a base, at its line; one for each other check that did
//! not pass, at its place in the spec; then the warnings.
//!
//! The syntax follows GitHub's "Workflow commands". A message escapes `%` and line ends, a property also `:` and `,`.

use quorate_core::exit::Exit;
use quorate_core::sort::Arrange;
use quorate_core::trace::brief_labelled;
use serde::{Deserialize, Serialize};

use crate::account::{Account, ChangeAccount, CheckAccount, Finding, Overall, Topic};
use crate::caveats::Level;
use crate::report::numbers::counted;
use crate::report::{origin, plain};
use crate::run::{CheckConclusion, CheckResult};
use crate::text::visible::{cut, visible, with_visible_marks};
use crate::text::wrap::WIDTH;

/// The runner keeps this many annotations of one level from each step.
const ANNOTATIONS_MAX: usize = 10;
/// The runner truncates a message at this many UTF-16 units. A text never has fewer bytes than units.
const MESSAGE_BYTES_MAX: usize = 4096;
const TRUNCATED: &str = "… (the log has the rest)";

#[derive(Serialize, Deserialize)]
pub(super) struct Annotation {
    /// `error`, `warning` or `notice`.
    level: String,
    /// A file and a line.
    place: Option<(String, usize)>,
    title: String,
    lines: Vec<String>,
}

impl Annotation {
    /// One that may be about several checks.
    fn of_run(level: &str, place: Option<(String, usize)>, lines: Vec<String>) -> Self {
        Self { level: level.to_owned(), place, title: "quorate".to_owned(), lines }
    }
}

pub(super) fn render(contents: Vec<Vec<Annotation>>, _: Overall<'_>) -> String {
    let mut text = String::new();
    for Annotation { level, place, title, lines } in contents.into_iter().flatten() {
        let place = place.map(|(file, line)| format!("file={},line={line},", property(&file))).unwrap_or_default();
        text += &format!("::{level} {place}title={}::{}\n", property(&title), message(&truncated(&lines)));
    }
    text
}

pub(super) fn content(account: &Account<'_>) -> Vec<Annotation> {
    let mut changes: Vec<&ChangeAccount<'_>> = account.changes.iter().collect();
    changes.arrange_by_key(|change| change.level < Level::Warning);
    changes.truncate(ANNOTATIONS_MAX / 2);
    let mut checks = account.failures_first();
    checks.retain(|check| {
        let checked = check.result;
        let is_failed = checked.exit() != Exit::Expected && !matches!(checked.conclusion, CheckConclusion::Skipped);
        let is_shown = |one: &ChangeAccount<'_>| {
            (matches!(one.topic, Topic::Change(_)) || one.regression().is_some())
                && changes.iter().any(|shown| std::ptr::eq(*shown, one))
        };
        is_failed && !(check.is_explained && account.changes_of(check).any(is_shown))
    });
    let room = ANNOTATIONS_MAX - changes.len();
    checks.arrange_by_key(|check| check.repeats());
    let new_count = checks.partition_point(|check| !check.repeats());
    let do_all_fit = new_count == checks.len() && new_count <= room;
    let (shown, omitted) = checks.split_at(if do_all_fit { new_count } else { new_count.min(room - 1) });
    let (worse, _) = account.changes_around_failures();
    let is_worse = |change: &&ChangeAccount<'_>| worse.iter().any(|it| std::ptr::eq(it, *change));
    let (worse, milder): (Vec<_>, Vec<_>) = changes.into_iter().partition(is_worse);
    let mut all: Vec<Annotation> = worse.iter().map(|change| of_change(account, change)).collect();
    all.extend(shown.iter().map(|check| annotation(account, check)));
    all.extend(milder.iter().map(|change| of_change(account, change)));
    if let Some(worst) = omitted.iter().min_by_key(|check| level(check.result) != "error") {
        let count = format!("{} did not pass:", counted(omitted.len() as u64, "more check"));
        let lines: Vec<String> =
            std::iter::once(count).chain(omitted.iter().map(|check| title(check.result))).collect();
        all.push(Annotation::of_run(level(worst.result), None, lines));
    }
    let warnings = account.notable();
    let room = room.saturating_sub(shown.len() + usize::from(!omitted.is_empty()));
    for (ix, one) in warnings.iter().enumerate().take(room) {
        // The last annotation has all that are left.
        let group = &warnings[ix..if ix + 1 == room { warnings.len() } else { ix + 1 }];
        let lines: Vec<String> = group.iter().flat_map(|one| one.caveat.lines_after(&one.sentence())).collect();
        all.push(Annotation::of_run(command(one.caveat.level), one.checks[0].place.clone(), lines));
    }
    all
}

fn annotation(account: &Account<'_>, check: &CheckAccount<'_>) -> Annotation {
    let checked = check.result;
    let mut lines: Vec<String> = check.reasons.iter().map(|reason| cut(&reason.text, 500).into_owned()).collect();
    let code = origin::sentence(account.origins.get(checked.check.instance.protocol.as_str()));
    lines.extend(code.map(|code| format!("code: {code}")));
    lines.extend(check.new_findings().flat_map(Finding::explanation));
    for Finding { trace, labels, .. } in check.new_findings() {
        lines.push(String::new());
        lines.extend(brief_labelled(trace, labels, WIDTH).lines().map(str::to_owned));
    }
    Annotation { level: level(checked).to_owned(), place: checked.check.place.clone(), title: title(checked), lines }
}

fn of_change(account: &Account<'_>, change: &ChangeAccount<'_>) -> Annotation {
    let line = change.annotated().map(|(file, line)| (file.to_owned(), line));
    let place = line.or_else(|| account.run.checks[change.check_ixs[0]].check.place.clone());
    Annotation { level: command(change.level).to_owned(), place, title: change.title.clone(), lines: change.lines() }
}

fn command(level: Level) -> &'static str {
    if level < Level::Warning { "notice" } else { level.word() }
}

fn title(checked: &CheckResult) -> String {
    format!("{}: {}", checked.check.instance.protocol, visible(&checked.check.name))
}

fn level(checked: &CheckResult) -> &'static str {
    let is_open = matches!(checked.exit(), Exit::Undecided | Exit::Interrupted);
    if is_open && !checked.is_denied() { "warning" } else { "error" }
}

/// The whole lines that fit into a message. Half of a command would be useless.
fn truncated(lines: &[String]) -> String {
    let mut text = String::new();
    for line in lines {
        let line = plain(&with_visible_marks(line));
        if text.len() + line.len() + TRUNCATED.len() >= MESSAGE_BYTES_MAX {
            return text + TRUNCATED;
        }
        text += &line;
        text.push('\n');
    }
    text
}

fn message(text: &str) -> String {
    text.trim_end().replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A")
}

fn property(text: &str) -> String {
    message(&with_visible_marks(text)).replace(':', "%3A").replace(',', "%2C")
}
