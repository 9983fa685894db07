//! The report of a single check that passes, in about ten lines and with at most two commands.
//!
//! The first command does without the main assumption, and the second one shows a known failure. `--verbose` has every
//! property and the command of every assumption.

use quorate_core::cluster::{Entry, HANDLERS_BEHAVE};
use quorate_core::engine::Verdict;
use quorate_core::exit::Exit;
use quorate_core::system::Caveat;

use super::caveats::own_caveats;
use super::detail::Layout;
use super::known::known_failure;
use super::single::{Runs, heading, is_said_above, properties, search_lines, stories, uncommon_rows};
use crate::account::{CheckAccount, Grounds, Premise, ReportedCaveat};
use crate::caveats::Kind;
use crate::program::{self, CodeOrigin};
use crate::report::style::{GOOD, paint};
use crate::run::{CheckOutcome, CheckResult, by_importance};
use crate::text::visible::visible;
use crate::text::wrap::hanging;

/// The report without its last line. `None` unless the check passes with a verdict for each property and no violation,
/// and the layout is brief.
pub(crate) fn pass_report(
    account: &CheckAccount<'_>,
    entry: &dyn Entry,
    grounds: &Grounds,
    runs: Runs<'_>,
    layout: Layout<'_>,
) -> Option<String> {
    let checked = account.result;
    let outcome = checked.outcome().filter(|outcome| outcome.is_decided() && outcome.violated().next().is_none())?;
    if layout.is_full() || checked.exit() != Exit::Expected {
        return None;
    }

    // The author of a model wants to see each of its properties, and so does a user who names them or asks for all.
    let is_overview = program::origin(entry) == Some(CodeOrigin::Library)
        && checked.check.selected.is_empty()
        && !matches!(runs, Runs::Violations);
    let verdicts = if is_overview {
        overview(checked, outcome, entry, layout)
    } else {
        properties(checked, outcome, runs, layout)
    };

    let main = main_caveat(account, grounds);
    let failure = grounds.failure.as_ref().map(|failure| known_failure(failure, entry.card().name, main, layout));
    Some(format!(
        "{}\n{}\n{verdicts}{}{}{}",
        heading(checked, layout),
        stories(checked, outcome, runs, layout),
        search_lines(checked, outcome, layout),
        caveats(account, grounds, layout),
        failure.unwrap_or_default(),
    ))
}

/// A row for each property with more to say than its verdict, and one line for all others.
fn overview(checked: &CheckResult, outcome: &CheckOutcome, entry: &dyn Entry, layout: Layout<'_>) -> String {
    let mut own = by_importance(&checked.check, Some(entry), &outcome.properties);
    own.retain(|ix| outcome.properties[*ix].name != HANDLERS_BEHAVE);
    let (off, tested): (Vec<_>, Vec<_>) = own.into_iter().partition(|ix| checked.options_for(*ix).is_some());
    let (rows, mut plain) = uncommon_rows(checked, outcome, tested, layout);

    let reached_count = plain.extract_if(.., |ix| outcome.verdict(*ix) == Verdict::Reachable).count();
    let counts = [(reached_count, "reachable"), (off.len(), "not tested")];
    let counts = counts.iter().filter(|(count, _)| *count > 0).map(|(count, verdict)| format!("{count} {verdict}; "));
    let rest = String::from_iter(counts) + "--verbose has all";

    let names = Vec::from_iter(plain.iter().map(|ix| outcome.properties[*ix].name.as_str()));
    rows + &summary_line(names, &rest, layout.width)
}

/// The line with as many `names` of properties that hold as fit before the `rest`.
fn summary_line(mut names: Vec<&str>, rest: &str, width: usize) -> String {
    let count = match names.len() {
        0 => return format!("  {rest}\n"),
        1 => "1 holds".to_owned(),
        count => format!("{count} hold"),
    };
    while names.len() > 2 && format!("  {count}: {}; {rest}", names.join(", ")).chars().count() > width {
        names.truncate(names.len() - 2);
        names.push("…");
    }
    hanging(width, 2, &format!("{count}: {}; {rest}", names.join(", "))).replacen(&count, &paint(GOOD, &count), 1)
}

/// The caveats of a check. The `main` assumption keeps its command, and the other premises share a paragraph.
fn caveats(account: &CheckAccount<'_>, grounds: &Grounds, layout: Layout<'_>) -> String {
    let main = main_caveat(account, grounds);
    let rest = account.notable().filter(|caveat| Some(*caveat) != main && !is_said_above(caveat));
    let (premises, others): (Vec<_>, Vec<_>) = rest.partition(|caveat| main.is_some() && is_plain_premise(caveat));

    let mut text = own_caveats(others, layout);
    let is_needless = grounds.premise.as_ref().is_some_and(Premise::is_needless);
    text += &match main.filter(|caveat| is_needless && caveat.is_note()).and_then(ReportedCaveat::warning) {
        Some(caveat) => needless(caveat, layout),
        None => own_caveats(main, layout),
    };

    let premises = Vec::from_iter(premises.iter().filter_map(|caveat| Some(caveat.warning()?.text.as_str())));
    if !premises.is_empty() {
        text += &hanging(layout.width, 2, &visible(&format!("also assumes: {}", premises.join("; "))));
    }
    text
}

/// The caveat of the assumption that matters most.
fn main_caveat<'a>(account: &'a CheckAccount<'_>, grounds: &Grounds) -> Option<&'a ReportedCaveat> {
    grounds.premise.as_ref().map(|premise| &account.caveats[premise.caveat_ix])
}

/// The lines about an assumption of the check that no property needs.
fn needless(caveat: &Caveat, layout: Layout<'_>) -> String {
    let command =
        caveat.support.command.iter().map(|command| format!("    holds without that: {}\n", visible(command)));
    hanging(layout.width, 2, &format!("assumed, but not needed: {}", caveat.text)) + &String::from_iter(command)
}

/// Whether a caveat is a premise that needs no action.
fn is_plain_premise(caveat: &ReportedCaveat) -> bool {
    matches!(caveat.kind, Kind::Idealised | Kind::Progress | Kind::Assumes)
        && caveat.is_note()
        && caveat.warning().is_some()
}
