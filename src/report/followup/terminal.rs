//! Changes and further counterexamples on a terminal.

use indexmap::IndexMap;
use quorate_core::exit::Exit;
use quorate_core::trace::brief_labelled;

use crate::account::{Account, ChangeAccount, Finding, RunResult, diff};
use crate::caveats::Level;
use crate::report::numbers::counted;
use crate::report::style::{BAD, DOUBTFUL, FAINT, GOOD, STRONG, paint};
use crate::report::{Layout, failure_reports};
use crate::run::causes::{Causes, Novelty};
use crate::text::visible::visible;
use crate::text::wrap::wrapped_within;

/// Adds the changes and the further counterexamples to a report: after one that has counterexamples, and before a summary.
/// A summary also gets the failed checks.
pub(crate) fn around(report: &str, account: &Account<'_>, layout: Layout<'_>, has_stories: bool) -> String {
    let run = &account.run;
    let (worse, milder) = account.changes_around_failures();
    let block = |message| change(message, layout, has_stories);
    let mut parts: Vec<String> = worse.iter().map(block).collect();
    if !has_stories {
        parts.extend(failure_reports(account, layout));
    }
    parts.extend(milder.iter().map(block));
    parts.extend(run.followup.causes.iter().map(|causes| others(causes, run, layout)));
    parts.insert(if has_stories { 0 } else { parts.len() }, report.to_owned());
    parts.extend(Some(totals(account)).filter(|totals| !totals.is_empty()));
    parts.join("\n")
}

fn change(message: &ChangeAccount<'_>, layout: Layout<'_>, is_printed: bool) -> String {
    let width = layout.width.saturating_sub(2);
    let paragraph = |label: &str, text: &str| {
        wrapped_within(width, &paint(FAINT, label), if label.is_empty() { 0 } else { 7 }, text)
    };
    let mut body: String = message.verdicts.iter().map(|line| format!("{line}\n")).collect();
    if let Some(place) = message.blamed() {
        body += &format!("\n{}\n", paint(STRONG, format!("{}:{}", visible(&place.file), place.line)));
        body.extend(
            diff(place).iter().map(|it| format!("  {}\n", paint(if it.starts_with('-') { BAD } else { GOOD }, it))),
        );
    }
    if let Some(sentences) = message.unblamed() {
        body += &format!("\n{}", paragraph("", &sentences));
    }
    body.push('\n');
    // This also saves the cause for a run that is printed above.
    let name = |code: &str| layout.name_with_cause(code, message.cause().as_ref());
    let open = message.finding.as_ref().and_then(|finding| finding.open_command(name));
    match &message.finding {
        Some(_) if is_printed && message.regression().is_none() => body += &paragraph("cause:", &message.sentence),
        Some(Finding { trace, labels, .. }) => {
            body += &(brief_labelled(trace, labels, width) + &paragraph("cause:", &message.sentence));
            if let Some(command) = open {
                body += &format!("{}  {command}\n", paint(FAINT, "open:"));
            }
        }
        None => body += &paragraph("", &message.sentence),
    }
    body.extend(message.details.iter().chain(&message.advice).map(|line| format!("{line}\n")));
    let is_bad = message.level == Level::Error || message.regression().is_some();
    let word = paint(if is_bad { BAD } else { DOUBTFUL }, message.word);
    format!("{word}  {}\n{}", paint(STRONG, &message.title), indented(body.trim_start_matches('\n')))
}

fn indented(text: &str) -> String {
    text.lines().map(|line| if line.is_empty() { "\n".to_owned() } else { format!("  {line}\n") }).collect()
}

fn others(causes: &Causes, run: &RunResult<'_>, layout: Layout<'_>) -> String {
    let check = &run.checks[causes.check_ix].check;
    let within = check.place.as_ref().map(|_| format!(" in `{}`", visible(&check.name))).unwrap_or_default();
    let mut parts = Vec::new();
    for (ix, (trace, novelties)) in causes.others.iter().enumerate() {
        let words = novelties.iter().map(|novelty| match novelty {
            Novelty::Evidence => "fails in another way".to_owned(),
            Novelty::Needs(fault) => format!("needs `{}`", visible(fault)),
            Novelty::Lacks(step) => format!("has no `{}`", visible(step)),
        });
        let title = paint(STRONG, format!("counterexample {} of {}{within}", ix + 2, causes.property));
        parts.push(format!(
            "{title}: it {}\n{}",
            words.collect::<Vec<_>>().join(", and "),
            layout.story(&Finding::of(trace, run.catalogue))
        ));
    }
    let none = format!("no other cause of {} was found{within}", causes.property);
    match (causes.is_cut, parts.is_empty()) {
        (true, _) => parts.push(format!("{none} before a limit; raise --max-time or --max-states\n")),
        (false, true) => parts.push(format!("{none}\n")),
        (false, false) => {}
    }
    parts.join("\n")
}

/// What the comparison has covered. It is empty without a base.
fn totals(account: &Account<'_>) -> String {
    let run = &account.run;
    let Some(comparison) = &run.followup.comparison else { return String::new() };
    let changed: usize = comparison.changes.iter().map(|change| change.checks.len()).sum();
    let failing = comparison.same.iter().filter(|ix| run.checks[**ix].exit_of_verdicts() == Exit::Differs).count();
    let counts = [
        (changed, "changed"),
        (comparison.same.len() - failing, "unchanged"),
        (failing, "failing in the base too"),
        (comparison.skipped.len(), "not compared"),
    ];
    let counts: Vec<String> =
        counts.iter().filter(|(count, _)| *count > 0).map(|(count, word)| format!("{count} {word}")).collect();
    let checks = counted(run.checks.len() as u64, "check");
    let mut text = format!("{checks} against {}: {}\n", visible(&comparison.base), counts.join(", "));
    // The last lines must not look as if all were well.
    for one in account.changes.iter().filter(|one| one.level >= Level::Warning) {
        let level = paint(if one.level == Level::Error { BAD } else { DOUBTFUL }, one.level.word());
        text.extend(one.kind.map(|kind| format!("{level}: {} [{}]\n", one.title, kind.name())));
    }
    let mut reasons: IndexMap<&str, Vec<usize>> = IndexMap::new();
    comparison.skipped.iter().for_each(|(ix, reason)| reasons.entry(reason).or_default().push(*ix));
    for (reason, checks) in reasons {
        let which = match checks[..] {
            [ix] => format!("`{}` is", visible(&run.checks[ix].check.name)),
            _ => format!("{} checks are", checks.len()),
        };
        text += &format!("{}: {which} not compared: {}\n", paint(DOUBTFUL, "note"), visible(reason));
    }
    text
}
