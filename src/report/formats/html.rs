//! A whole run as one offline page: a row for each check, failures first, with their counterexamples.
//!
//! The page needs every state of a trace and the enabled actions, so each trace is replayed.

use std::time::Instant;

use crate::account::{Account, ChangeAccount, CheckAccount, RunResult, Tone, failing_traces, open_command};
use crate::exit::Exit;
use crate::report::numbers::counted;
use crate::report::traces::{Retold, page_run};
use crate::report::viewer::{Page, PageCheck, PageRun};
use crate::report::{plain, status_word, verdicts};
use crate::run::CheckResult;
use crate::run::against::Regression;
use crate::trace::{Bounds, Code, NO_RETURN_STATES_MAX, Outcome, Trace, analysed_within, retake};

/// Traces of failures on one page. Further rows show the command that opens their trace.
const FAILURES_MAX: usize = 200;
/// Expected violations are added while the page has fewer traces than this.
const EXPECTED_MAX: usize = 40;

pub(in crate::report) fn report(account: &Account<'_>) -> String {
    let mut page = Page { title: "quorate check".to_owned(), runs: Vec::new(), checks: Vec::new() };
    let run = &account.run;
    for check in account.failures_first() {
        let checked = check.result;
        let mut row = row(account, check);
        let (mut traces, mut limit) = (failing_traces(checked), FAILURES_MAX);
        if traces.is_empty() {
            traces = checked.traces().filter(|trace| trace.verdict == Outcome::Violated).collect();
            limit = EXPECTED_MAX;
        }
        let mut traces: Vec<_> = traces.into_iter().map(|trace| (checked, trace, limit)).collect();
        for Regression { checked, .. } in account.changes_of(check).filter_map(ChangeAccount::regression) {
            traces.extend(checked.traces().map(|trace| (checked, trace, FAILURES_MAX)));
        }
        for (checked, trace, limit) in traces {
            match (page.runs.len() < limit).then(|| replayed(run, checked, trace)).flatten() {
                Some(replayed) => {
                    row.runs.push(page.runs.len());
                    page.runs.push(replayed);
                }
                None => row.commands.extend(open_command(trace, run.catalogue)),
            }
        }
        page.checks.push(row);
    }
    page.html()
}

/// The offline page of one trace of a check; `None` if the trace does not replay.
#[cfg(feature = "commands")]
pub(crate) fn trace_page(run: &RunResult<'_>, checked: &CheckResult, trace: &Trace) -> Option<String> {
    Some(Page::of(replayed(run, checked, trace)?).html())
}

fn replayed(run: &RunResult<'_>, checked: &CheckResult, trace: &Trace) -> Option<PageRun> {
    let entry = run.catalogue.iter().find(|entry| entry.card().name == trace.instance.protocol).copied()?;
    let system = entry.build(&trace.instance).ok()?;
    let property_ix = system.properties().iter().position(|card| card.name == trace.property)?;
    let path = retake(&*system, trace, property_ix).1?;
    let mut trace = trace.clone();
    if trace.no_return.is_none() && trace.contrast.is_none() {
        // The check has not analysed this trace. The analysis stays within its limits.
        let (started, limits) = (Instant::now(), checked.check.limits);
        let should_continue =
            || run.exit != Exit::Interrupted && limits.time.is_none_or(|time| started.elapsed() < time);
        let bounds = Bounds::new(&should_continue, limits.memory_bytes);
        trace = analysed_within(trace, &*system, &path, Some(entry), NO_RETURN_STATES_MAX, &bounds);
    }
    let states: Vec<_> = path.states.iter().map(|state| system.snapshot(state)).collect();
    let code = Code::of(&*system, &path, &trace.instance, &trace.property).text();
    Some(page_run(Retold { trace: &trace, states: &states, code: &code, system: &*system, path: &path }, Some(entry)))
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

fn row(account: &Account<'_>, check: &CheckAccount<'_>) -> PageCheck {
    let checked = check.result;
    let reasons: Vec<&str> = check.reasons.iter().map(|reason| &*reason.text).collect();
    PageCheck {
        title: format!("{}: {}", checked.check.instance.protocol, checked.check.name),
        expected: checked.exit() == Exit::Expected,
        status: plain(&status_word(checked)),
        words: if reasons.is_empty() { passed(checked) } else { reasons.join("; ") },
        runs: Vec::new(),
        commands: Vec::new(),
        caveats: check.notable().cloned().collect(),
        warned: checked.exit() == Exit::Expected && check.tone != Tone::Good,
        changes: account.changes_of(check).map(ChangeAccount::summary).collect(),
    }
}
