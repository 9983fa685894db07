//! JUnit XML: a suite for each protocol, a test case for each check.
//!
//! A wrong verdict, a wrong count or a denied warning is a `failure`. A check that is undecided, refused or not run is
//! an `error`.
//!
//! A case has at most one such element, because Jenkins reads only the first. Its text is complete, because GitLab
//! shows no attributes. The document follows the schema of Jenkins' xUnit plugin. The caveats and changes of a case that
//! passes are its output.

use std::fmt::Write;

use quorate_core::exit::Exit;
use quorate_core::trace::story_labelled;

use crate::account::{Account, ChangeAccount, CheckAccount, Finding};
use crate::report::plain;
use crate::run::CheckResult;
use crate::text::xml::{escaped, quoted};

pub(in crate::report) fn report(account: &Account<'_>) -> String {
    let mut protocols: Vec<&str> = Vec::new();
    let run = &account.run;
    let checks = account.failures_first();
    for check in &checks {
        let protocol = check.result.check.instance.protocol.as_str();
        if !protocols.contains(&protocol) {
            protocols.push(protocol);
        }
    }
    let (failures, errors) = counts(run.checks.iter());
    let mut suites = String::new();
    for protocol in protocols {
        suite(account, protocol, &checks, &mut suites);
    }
    document([run.checks.len(), failures, errors], run.elapsed_us, &suites)
}

/// The whole document around the elements of its suites.
pub(super) fn document([tests, failures, errors]: [usize; 3], elapsed_us: u64, suites: &str) -> String {
    let time = seconds(elapsed_us);
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n\
         <testsuites name=\"quorate\" tests=\"{tests}\" failures=\"{failures}\" errors=\"{errors}\" time=\"{time}\">\n\
         {suites}</testsuites>\n"
    )
}

fn suite<'a>(account: &Account<'a>, protocol: &str, checks: &[&CheckAccount<'a>], text: &mut String) {
    let own = || checks.iter().copied().filter(|check| check.result.check.instance.protocol == protocol);
    let (failures, errors) = counts(own().map(|check| check.result));
    let elapsed_us = own().map(|check| elapsed_us(check.result)).sum();
    let _ = writeln!(
        text,
        "  <testsuite name={} tests=\"{}\" failures=\"{failures}\" errors=\"{errors}\" skipped=\"0\" time=\"{}\">",
        quoted(protocol),
        own().count(),
        seconds(elapsed_us)
    );
    if let Some(origin) = account.origins.get(protocol) {
        let _ = writeln!(
            text,
            "    <properties><property name=\"code\" value={}/></properties>",
            quoted(&origin.to_string())
        );
    }
    own().for_each(|check| case(account, check, text));
    *text += "  </testsuite>\n";
}

fn case<'a>(account: &Account<'a>, of_check: &CheckAccount<'a>, text: &mut String) {
    let CheckAccount { result: checked, reasons, .. } = of_check;
    let check = &checked.check;
    let class = quoted(&format!("quorate.{}", check.instance.protocol));
    let time = seconds(elapsed_us(checked));
    let _ = write!(text, "    <testcase classname={class} name={} time=\"{time}\"", quoted(&check.name));
    // A change is described once, in the check that shows it best.
    let is_first = |change: &&ChangeAccount<'_>| std::ptr::eq(account.checks[change.check_ixs[0]].result, *checked);
    let (own, others): (Vec<_>, Vec<_>) = account.changes_of(of_check).partition(is_first);
    let mut remarks: Vec<String> = own.iter().flat_map(|change| change.summary()).collect();
    remarks.extend(others.iter().map(|change| change.title.clone()));
    remarks.extend(of_check.notable().map(|caveat| format!("{}: {}", caveat.level.word(), caveat.text())));
    let Some(first) = reasons.first() else {
        return text.push_str(&match remarks.is_empty() {
            true => "/>\n".to_owned(),
            false => format!(">\n      <system-out>{}</system-out>\n    </testcase>\n", escaped(&remarks.join("\n"))),
        });
    };
    let mut lines: Vec<String> = of_check.findings().iter().flat_map(Finding::explanation).collect();
    lines.extend(reasons.iter().map(|reason| reason.text.clone()).chain(remarks));
    lines.extend(check.place.as_ref().map(|(file, line)| format!("{file}:{line}")));
    let of_changes = own.iter().filter_map(|change| change.finding.as_ref());
    let findings = of_changes.chain(of_check.new_findings().filter(|_| !of_check.is_explained));
    lines.extend(findings.map(|Finding { trace, labels, .. }| format!("\n{}", story_labelled(trace, labels))));
    let element = if is_failure(checked) { "failure" } else { "error" };
    let word = quoted(first.word);
    let message = quoted(&first.text);
    let body = escaped(&plain(&lines.join("\n")));
    let _ = writeln!(text, ">\n      <{element} type={word} message={message}>{body}</{element}>\n    </testcase>");
}

fn is_failure(checked: &CheckResult) -> bool {
    checked.exit() == Exit::Differs || !checked.denials().is_empty()
}

/// The numbers of failures and of errors.
fn counts<'a>(checks: impl Iterator<Item = &'a CheckResult>) -> (usize, usize) {
    checks.fold((0, 0), |(failures, errors), checked| match checked.exit() {
        Exit::Expected => (failures, errors),
        _ if is_failure(checked) => (failures + 1, errors),
        _ => (failures, errors + 1),
    })
}

fn elapsed_us(checked: &CheckResult) -> u64 {
    checked.outcome().map_or(0, |outcome| outcome.decisions.statistics().elapsed_us)
}

fn seconds(us: u64) -> String {
    format!("{}.{:03}", us / 1_000_000, us / 1_000 % 1_000)
}
