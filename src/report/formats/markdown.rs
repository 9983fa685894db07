//! Markdown, for summaries and pull requests: each failure with its diagram, then all verdicts and the sweeps.

use std::fmt::Write;

use quorate_core::cluster::Entry;
use quorate_core::exit::Exit;
use quorate_core::trace::{Trace, story_labelled};
use serde::{Deserialize, Serialize};

use crate::account::{
    Account, Cause, ChangeAccount, CheckAccount, Finding, NOT_REPLAYED, Overall, Shared, diff, with_warnings,
};
use crate::program::CodeOrigin;
use crate::report::grid::{Grid, grids, words};
use crate::report::numbers::{count, elapsed};
use crate::report::terminal::table::{row_status, total_line};
use crate::report::traces::mermaid;
use crate::report::{origin, plain, status_word, verdicts};
use crate::run::CheckResult;
use crate::text::markdown::{escaped, longest_run};
use crate::text::visible::visible;

/// The offline page of a failure among the artifacts of a CI job.
pub(crate) struct Artifact<'a> {
    pub(crate) trace: &'a Trace,
    pub(crate) file: String,
}

/// The items of each section, in the order of the document. Each item is Markdown.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Content {
    totals: Vec<String>,
    origins: Vec<CodeOrigin>,
    /// The failed checks, and the changes against a base.
    findings: Vec<String>,
    caveats: Vec<String>,
    /// Those of the table of all checks.
    rows: Vec<String>,
    sweeps: Vec<String>,
}

pub(super) fn content(account: &Account<'_>) -> Content {
    content_with_artifacts(account, &[], None)
}

/// The report with the page of each failure. `url` is where the artifacts can be downloaded.
pub(crate) fn report_with_artifacts(account: &Account<'_>, artifacts: &[Artifact<'_>], url: Option<&str>) -> String {
    render(vec![content_with_artifacts(account, artifacts, url)], account.overall())
}

fn content_with_artifacts(account: &Account<'_>, artifacts: &[Artifact<'_>], url: Option<&str>) -> Content {
    let page = |finding: &Finding<'_>| {
        artifacts.iter().find(|page| std::ptr::eq(page.trace, finding.trace)).map(|page| match url {
            Some(url) => format!("Offline page: [{}]({url})\n\n", escaped(&page.file)),
            None => format!("Offline page: {}\n\n", code(&page.file)),
        })
    };
    let links = |finding: &Finding<'_>| {
        let command = finding.open_command(str::to_owned).map(|command| format!("```sh\n{command}\n```\n\n"));
        page(finding).into_iter().chain(command).collect()
    };
    let section = |one: &ChangeAccount<'_>| change(one, &one.finding.as_ref().and_then(page).unwrap_or_default());

    let (worse, milder) = account.changes_around_failures();
    let mut failed = account.failures_first();
    failed.retain(|check| check.result.exit() != Exit::Expected && !check.is_explained && !check.repeats());
    let failures = failed.into_iter().map(|check| failure(check, &links));

    Content {
        totals: vec![plain(&total_line(account))],
        origins: account.origins.values().cloned().collect(),
        findings: worse.iter().map(section).chain(failures).chain(milder.iter().map(section)).collect(),
        caveats: account.notable().into_iter().map(caveat).collect(),
        rows: account.failures_first().into_iter().map(row).collect(),
        sweeps: grids(account.run.checks).iter().map(sweep).collect(),
    }
}

pub(super) fn render(contents: Vec<Content>, overall: Overall<'_>) -> String {
    let mut all = Content::default();
    for content in contents {
        all.totals.extend(content.totals);
        all.origins.extend(content.origins);
        all.findings.extend(content.findings);
        all.caveats.extend(content.caveats);
        all.rows.extend(content.rows);
        all.sweeps.extend(content.sweeps);
    }

    let warnings = with_warnings(if overall.exit == Exit::Expected { overall.warning_count } else { 0 });
    let mut text = format!("# quorate: {}{warnings}\n", ending(overall.exit));
    text.extend(all.totals);
    text.extend(origin::sentence(&all.origins).map(|code| format!("\nCode: {}\n", escaped(&code))));
    text.extend(all.findings);
    if !all.caveats.is_empty() {
        text += "\n## Warnings and notes\n\n";
        text.extend(all.caveats);
    }

    text += "\n## All checks\n";
    text += "\n| protocol | check | verdict | states | depth | time | |\n|---|---|---|--:|--:|--:|---|\n";
    text.extend(all.rows);
    text.extend(all.sweeps);
    text
}

/// A counterexample on a page of its own, with the labels of the protocol.
pub(crate) fn labelled_page(trace: &Trace, checked: &CheckResult, catalogue: &[&dyn Entry]) -> String {
    format!(
        "# {}: {}\n\nCheck: {}\n\n{}",
        code(&trace.property),
        trace.verdict.word(),
        escaped(&format!("{}: {}", checked.check.instance.protocol, checked.check.name)),
        counterexample(&Finding::within(trace, catalogue, checked.replay_time()), "")
    )
}

fn ending(exit: Exit) -> &'static str {
    match exit {
        Exit::Expected => "every verdict is as expected",
        Exit::Differs => "a verdict or a count differs",
        Exit::Usage => "a check could not be run",
        Exit::Undecided => "undecided",
        Exit::NothingSelected => "nothing was selected",
        Exit::Internal => "an internal error",
        Exit::Interrupted => "interrupted",
    }
}

fn row(CheckAccount { result: checked, tone, .. }: &CheckAccount<'_>) -> String {
    let numbers = checked.outcome().map(|outcome| {
        let statistics = outcome.decisions.statistics();
        let states = count(outcome.state_count());
        let depth = if outcome.states_of_proofs().is_some() { String::new() } else { statistics.depth.to_string() };
        let time = elapsed(statistics.elapsed_us);
        format!("{} | {states} | {depth} | {time}", escaped(&verdicts::found(checked)))
    });
    let numbers = numbers.unwrap_or_else(|| " | | | ".to_owned());

    let protocol = escaped(&checked.check.instance.protocol);
    let status = plain(&row_status(checked, *tone));
    format!("| {protocol} | {} | {numbers} | {status} |\n", escaped(&checked.check.name))
}

fn sweep(grid: &Grid<'_>) -> String {
    let head: Vec<String> = grid.head.iter().map(|head| escaped(head)).collect();
    let mut text =
        format!("\n## {}\n\n| {} |\n|{}\n", escaped(&grid.title), head.join(" | "), "---|".repeat(head.len()));
    for (values, across) in &grid.rows {
        let cells =
            values.iter().map(|value| escaped(value)).chain(across.iter().map(|checked| escaped(&words(*checked))));
        let _ = writeln!(text, "| {} |", cells.collect::<Vec<_>>().join(" | "));
    }
    text
}

fn caveat(one: &Shared<'_>) -> String {
    let exhibits = one.caveat.exhibits();
    let exhibits = if exhibits.is_empty() { String::new() } else { format!("\n{}\n", fenced("text", &exhibits)) };
    let advice = one.caveat.advice().map(|advice| format!("  - {}\n", escaped(&advice))).unwrap_or_default();
    format!("- {}: {}\n{advice}{exhibits}", one.caveat.level.word(), escaped(&(one.sentence() + &one.caveat.tag())))
}

fn failure(of_check: &CheckAccount<'_>, links: &dyn Fn(&Finding<'_>) -> String) -> String {
    let checked = of_check.result;
    let check = &checked.check;
    let status = plain(&status_word(checked));
    let mut text = format!("\n## {status} {}: {}\n\n", escaped(&check.instance.protocol), escaped(&check.name));
    text.extend(check.place.iter().map(|(file, line)| format!("{}:{line}\n\n", code(file))));
    text.extend(of_check.reasons.iter().map(|reason| format!("- {}\n", escaped(&reason.text))));
    text.extend(of_check.new_findings().map(|finding| format!("\n{}", counterexample(finding, &links(finding)))));
    text
}

fn change(message: &ChangeAccount<'_>, page: &str) -> String {
    let mut text = format!("\n## {} {}\n\n{page}", message.word, escaped(&message.title));
    if let Some(place) = message.blamed() {
        text += &format!("{}:{}\n\n{}\n", code(&place.file), place.line, fenced("diff", &diff(place)));
    }
    text += &fenced("text", &message.lines());
    text.extend(message.finding.iter().map(|it| format!("\n```mermaid\n{}```\n", mermaid(it.trace, &it.labels))));
    text
}

fn fenced(language: &str, lines: &[String]) -> String {
    let body = lines.join("\n");
    let fence = "`".repeat(longest_run(&body, '`').max(2) + 1);
    format!("{fence}{language}\n{body}\n{fence}\n")
}

/// The paragraph with the cause. What the sentence quotes in backticks stays code.
fn cause(cause: &Cause) -> String {
    let parts =
        cause.sentence.split('`').enumerate().map(|(ix, part)| if ix % 2 == 0 { escaped(part) } else { code(part) });
    format!("**Cause:** {}\n\n", parts.collect::<String>())
}

/// The evidence, the cause, `links`, a diagram, and the folded steps.
fn counterexample(finding: &Finding<'_>, links: &str) -> String {
    let Finding { trace, labels, prints, .. } = finding;
    let story =
        plain(&story_labelled(trace, labels)) + &String::from_iter(prints.lines().iter().map(|it| format!("{it}\n")));
    let fence = "`".repeat(longest_run(&story, '`').max(2) + 1);
    let note = finding.is_cut.then(|| format!("Note: {NOT_REPLAYED}.\n\n"));
    format!(
        "{}\n\n{}{links}```mermaid\n{}```\n\n<details><summary>Step by step</summary>\n\n{fence}text\n{story}{fence}\n\n</details>\n",
        escaped(labels.evidence(trace)),
        finding.cause.as_ref().map(cause).or(note).unwrap_or_default(),
        mermaid(trace, labels)
    )
}

fn code(text: &str) -> String {
    format!("`{}`", visible(text).replace('`', "'"))
}
