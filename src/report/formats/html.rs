//! A whole run as one offline page: its result, its changes and its checks, the worst first, with their counterexamples.
//!
//! The page needs every state of a trace and the enabled actions, so each trace is replayed.

use std::time::Instant;

use quorate_core::exit::Exit;
use quorate_core::sort::Arrange;
use quorate_core::trace::{Bounds, Code, NO_RETURN_STATES_MAX, Outcome, Trace, analysed_within, retake};
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use crate::account::{
    Account, ChangeAccount, CheckAccount, Overall, RunResult, Tone, diff, failing_traces, open_command,
};
use crate::report::numbers::counted;
use crate::report::traces::{ReplayedTrace, page_run};
use crate::report::viewer::{Page, PageChange, PageCheck, PageLinks, PageRun, PageSummary};
use crate::report::{origin, plain, status_word, total_line, verdicts};
use crate::run::CheckResult;
use crate::text::document::shift_indices;

/// Traces of failures on one page. Further rows show the command that opens their trace.
const FAILURES_MAX: usize = 200;
/// Expected violations are added while the page has fewer traces than this.
const EXPECTED_MAX: usize = 40;
/// A longer run also gets only its command. Each step adds kilobytes to a page, and a signal must wait for all pages.
const STEPS_MAX: usize = 2_000;

/// The lists of a [`Page`] and of its summary.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Content {
    runs: Vec<Json>,
    checks: Vec<Json>,
    changes: Vec<Json>,
    caveats: Vec<Json>,
    totals: Vec<String>,
}

pub(super) fn content(account: &Account<'_>) -> Content {
    content_within(account, EXPECTED_MAX)
}

/// For the index of a folder of artifacts. It has no runs of checks that pass, because each costs a search.
#[cfg(feature = "commands")]
pub(super) fn index_content(account: &Account<'_>) -> Content {
    content_within(account, 0)
}

fn content_within(account: &Account<'_>, expected_max: usize) -> Content {
    let mut runs = Runs { run: &account.run, traces: Vec::new(), pages: Vec::new() };
    let leading = account.changes_around_failures().0.len();
    let changes = account.changes.iter().enumerate();
    let changes = changes.map(|(ix, one)| json!(change(one, ix < leading, &mut runs))).collect();
    let checks = account.failures_first().into_iter().map(|it| json!(row(it, expected_max, &mut runs))).collect();

    let caveats = account.notable().into_iter().map(|shared| {
        let mut caveat = shared.caveat.clone();
        caveat.sentence = shared.sentence();
        json!(caveat)
    });
    let mut totals = plain(&total_line(account)).trim().to_owned();
    totals.extend(origin::sentence(account.origins.values()).map(|code| format!("; code: {code}")));

    let runs = runs.pages.iter().map(|run| json!(run)).collect();
    Content { runs, checks, changes, caveats: caveats.collect(), totals: vec![totals] }
}

pub(super) fn render(contents: Vec<Content>, overall: Overall<'_>) -> String {
    let mut all = Content::default();
    for mut content in contents {
        for linked in content.checks.iter_mut().chain(&mut content.changes) {
            shift_indices(linked, &["runs"], all.runs.len());
        }
        all.runs.extend(content.runs);
        all.checks.extend(content.checks);
        all.changes.extend(content.changes);
        all.caveats.extend(content.caveats);
        all.totals.extend(content.totals);
    }

    let Content { runs, checks, changes, caveats, totals } = all;
    let tone = overall.tone();
    let summary = PageSummary { tone, result: result(overall.exit, tone), totals: totals.join(". "), changes, caveats };
    Page { title: "quorate check".to_owned(), runs, checks, summary: Some(summary) }.html()
}

/// The heading of the page.
fn result(exit: Exit, tone: Tone) -> &'static str {
    match (exit, tone) {
        (_, Tone::Good) => "Passed",
        (_, Tone::Bad) => "Failed",
        (Exit::Expected, _) => "Passed, with warnings",
        (Exit::Interrupted, _) => "Interrupted",
        _ => "Undecided",
    }
}

/// The runs of a report, each once.
struct Runs<'a> {
    run: &'a RunResult<'a>,
    /// The trace of each page.
    traces: Vec<&'a Trace>,
    pages: Vec<PageRun>,
}

impl<'a> Runs<'a> {
    /// Adds the traces while there are fewer pages than `limit`.
    fn link(&mut self, checked: &CheckResult, traces: Vec<&'a Trace>, limit: usize) -> PageLinks {
        let mut links = PageLinks::default();
        for trace in traces {
            if self.pages.len() < limit
                && !self.traces.iter().any(|known| std::ptr::eq(*known, trace))
                && let Some(page) = replayed(self.run, checked, trace)
            {
                self.traces.push(trace);
                self.pages.push(page);
            }
            match self.traces.iter().position(|known| std::ptr::eq(*known, trace)) {
                Some(ix) => links.runs.push(ix),
                None => {
                    links.commands.extend(open_command(
                        trace,
                        self.run.catalogue,
                        checked.replay_time(),
                        str::to_owned,
                    ));
                }
            }
        }
        links
    }
}

fn change<'a>(change: &'a ChangeAccount<'_>, leads: bool, runs: &mut Runs<'a>) -> PageChange {
    let checked = change.regression().map_or(&runs.run.checks[change.check_ixs[0]], |regression| &regression.checked);
    let links = runs.link(checked, change.finding.iter().map(|finding| finding.trace).collect(), FAILURES_MAX);
    for ix in &links.runs {
        runs.pages[*ix].explanation.cause = change.cause();
    }
    PageChange {
        word: change.word,
        title: change.title.clone(),
        level: change.level,
        leads,
        place: change.blamed().map(|place| format!("{}:{}", place.file, place.line)),
        diff: change.blamed().map(diff).unwrap_or_default(),
        verdicts: change.verdicts.clone(),
        sentence: change.sentence.clone(),
        lines: change.details.iter().cloned().chain(change.unblamed()).chain(change.advice.clone()).collect(),
        links,
    }
}

/// The offline page of one trace of a check; `None` if the trace is too long, or does not replay.
#[cfg(feature = "commands")]
pub(crate) fn trace_page(
    run: &RunResult<'_>,
    checked: &CheckResult,
    trace: &Trace,
    changes: &[ChangeAccount<'_>],
) -> Option<String> {
    let mut page = replayed(run, checked, trace)?;
    if let Some(change) = changes.iter().find(|it| it.finding.as_ref().is_some_and(|finding| finding.trace == trace)) {
        page.explanation.cause = change.cause();
    }
    Some(Page::of(page).html())
}

fn replayed(run: &RunResult<'_>, checked: &CheckResult, trace: &Trace) -> Option<PageRun> {
    if trace.steps.len() > STEPS_MAX {
        return None;
    }
    checked.replay_time().attempt(|| page_by_replay(run, checked, trace))?
}

fn page_by_replay(run: &RunResult<'_>, checked: &CheckResult, trace: &Trace) -> Option<PageRun> {
    let entry = run.catalogue.iter().find(|entry| entry.card().name == trace.instance.protocol).copied()?;
    let system = entry.build(&trace.instance).ok()?;
    let property_ix = system.properties().iter().position(|card| card.name == trace.property)?;
    let path = retake(&*system, trace, property_ix).1?;
    let mut trace = trace.clone();
    if trace.no_return.is_none() && trace.contrast.is_none() {
        // The check has not analysed this trace. The analysis stays within its limits.
        let started = Instant::now();
        let limits = checked.check.limits;
        let should_continue =
            || run.exit != Exit::Interrupted && limits.time.is_none_or(|time| started.elapsed() < time);
        let bounds = Bounds::new(&should_continue, limits.memory_bytes);
        trace = analysed_within(trace, &*system, &path, Some(entry), NO_RETURN_STATES_MAX, &bounds);
    }
    let states: Vec<_> = path.states.iter().map(|state| system.snapshot(state)).collect();
    let code = Code::of(&*system, &path, &trace.instance, &trace.property).text();
    Some(page_run(
        ReplayedTrace { trace: &trace, states: &states, code: &code, system: &*system, path: &path },
        Some(entry),
    ))
}

/// The verdicts of a check that has passed. A bare "violated" beside "ok" would look like a contradiction.
fn passed(checked: &CheckResult) -> String {
    let violations = checked.traces().filter(|trace| trace.verdict == Outcome::Violated);
    let found = violations.map(|trace| format!("{} in {}", trace.property, counted(trace.steps.len() as u64, "step")));
    match found.collect::<Vec<_>>().join(", ") {
        found if found.is_empty() || checked.exit() != Exit::Expected => verdicts::found(checked),
        found => format!("finds the bug, as expected: a counterexample to {found}"),
    }
}

fn row<'a>(check: &'a CheckAccount<'_>, expected_max: usize, runs: &mut Runs<'a>) -> PageCheck {
    let checked = check.result;
    let links = match failing_traces(checked) {
        mut failing if !failing.is_empty() => {
            // A card shows its first run.
            failing.arrange_by_key(|trace| check.is_repeated(trace));
            runs.link(checked, failing, FAILURES_MAX)
        }
        _ => runs.link(checked, checked.traces().filter(|it| it.verdict == Outcome::Violated).collect(), expected_max),
    };
    let reasons: Vec<&str> = check.reasons.iter().map(|reason| &*reason.text).collect();
    PageCheck {
        title: format!("{}: {}", checked.check.instance.protocol, checked.check.name),
        expected: checked.exit() == Exit::Expected,
        status: plain(&status_word(checked)),
        words: if reasons.is_empty() { passed(checked) } else { reasons.join("; ") },
        tone: check.tone,
        repeats: check.is_explained || check.repeats(),
        caveats: check.notable().cloned().collect(),
        links,
    }
}
