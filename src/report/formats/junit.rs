//! JUnit XML: a suite for each protocol, a test case for each check.
//!
//! A wrong verdict or count is a `failure`. A check that is undecided, refused or not run is an `error`. A case has at
//! most one such element, because Jenkins reads only the first. Its text is complete, because GitLab shows no
//! attributes. The document follows the schema of Jenkins' xUnit plugin. The warnings of a case that passes are its output.

use std::fmt::Write;

use crate::exit::Exit;
use crate::report::plain;
use crate::report::problem::{explanation, failing_traces, failures_first, reasons};
use crate::report::run::RunResult;
use crate::run::CheckResult;
use crate::text::xml::{escaped, quoted};
use crate::trace::{Labels, story_labelled};

pub(in crate::report) fn report(run: &RunResult<'_>) -> String {
    let mut protocols: Vec<&str> = Vec::new();
    let checks = failures_first(run.checks);
    for checked in &checks {
        let protocol = checked.check.instance.protocol.as_str();
        if !protocols.contains(&protocol) {
            protocols.push(protocol);
        }
    }
    let (failures, errors) = counts(run.checks.iter());
    let mut text = String::from("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n");
    let _ = writeln!(
        text,
        "<testsuites name=\"quorate\" tests=\"{}\" failures=\"{failures}\" errors=\"{errors}\" time=\"{}\">",
        run.checks.len(),
        seconds(run.elapsed_us)
    );
    for protocol in protocols {
        suite(run, protocol, &checks, &mut text);
    }
    text += "</testsuites>\n";
    text
}

fn suite(run: &RunResult<'_>, protocol: &str, checks: &[&CheckResult], text: &mut String) {
    let own = || checks.iter().copied().filter(|checked| checked.check.instance.protocol == protocol);
    let (failures, errors) = counts(own());
    let elapsed_us = own().map(elapsed_us).sum();
    let _ = writeln!(
        text,
        "  <testsuite name={} tests=\"{}\" failures=\"{failures}\" errors=\"{errors}\" skipped=\"0\" time=\"{}\">",
        quoted(protocol),
        own().count(),
        seconds(elapsed_us)
    );
    own().for_each(|checked| case(run, checked, text));
    *text += "  </testsuite>\n";
}

fn case(run: &RunResult<'_>, checked: &CheckResult, text: &mut String) {
    let check = &checked.check;
    let class = quoted(&format!("quorate.{}", check.instance.protocol));
    let time = seconds(elapsed_us(checked));
    let _ = write!(text, "    <testcase classname={class} name={} time=\"{time}\"", quoted(&check.name));
    let reasons = reasons(checked);
    let warnings = checked.warnings();
    let warnings: Vec<String> = warnings.iter().map(|warning| format!("{}: {warning}", warning.level())).collect();
    let Some(first) = reasons.first() else {
        return text.push_str(&match warnings.is_empty() {
            true => "/>\n".to_owned(),
            false => format!(">\n      <system-out>{}</system-out>\n    </testcase>\n", escaped(&warnings.join("\n"))),
        });
    };
    let traces = failing_traces(checked).into_iter().map(|trace| (trace, Labels::of(trace, run.catalogue)));
    let traces: Vec<_> = traces.collect();
    let mut lines: Vec<String> =
        traces.iter().flat_map(|(trace, labels)| explanation(trace, labels, run.catalogue)).collect();
    lines.extend(reasons.iter().map(|reason| reason.text.clone()).chain(warnings));
    lines.extend(check.place.as_ref().map(|(file, line)| format!("{file}:{line}")));
    lines.extend(traces.iter().map(|(trace, labels)| format!("\n{}", story_labelled(trace, labels))));
    let element = if checked.exit() == Exit::Differs { "failure" } else { "error" };
    let (word, message, body) = (quoted(first.word), quoted(&first.text), escaped(&plain(&lines.join("\n"))));
    let _ = writeln!(text, ">\n      <{element} type={word} message={message}>{body}</{element}>\n    </testcase>");
}

/// The numbers of failures and of errors.
fn counts<'a>(checks: impl Iterator<Item = &'a CheckResult>) -> (usize, usize) {
    checks.fold((0, 0), |(failures, errors), checked| match checked.exit() {
        Exit::Expected => (failures, errors),
        Exit::Differs => (failures + 1, errors),
        Exit::Usage | Exit::Undecided | Exit::NothingSelected | Exit::Internal | Exit::Interrupted => {
            (failures, errors + 1)
        }
    })
}

fn elapsed_us(checked: &CheckResult) -> u64 {
    checked.outcome().map_or(0, |outcome| outcome.decisions.statistics().elapsed_us)
}

fn seconds(us: u64) -> String {
    format!("{}.{:03}", us / 1_000_000, us / 1_000 % 1_000)
}
