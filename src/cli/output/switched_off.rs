//! Asks the models which code the parameters and deviations of a check switch off.
//!
//! A check has no warning for such code, although it never ran there. So it must not refute that of another check.

use std::collections::BTreeMap;

use quorate_core::cluster::{Entry, Instance};
use quorate_core::system::Lines;

use crate::cli::Session;
use crate::cli::base::source;
use crate::run::{CheckConclusion, CheckResult, is_proved};

/// Adds these lines to the outcomes. Each answer costs a process, so only the checks that need one get it.
pub(super) fn add(session: &Session<'_>, checks: &mut [CheckResult]) {
    let mut sources = BTreeMap::new();
    let mut answers: Vec<(Instance, Vec<Lines>)> = Vec::new();
    let warned = warned_lines(checks);
    let needs_answer = Vec::from_iter(checks.iter().map(|checked| may_refute(checked, &warned)));
    for (checked, needs_answer) in checks.iter_mut().zip(needs_answer) {
        if !needs_answer {
            continue;
        }
        let CheckResult { check, conclusion: CheckConclusion::Searched(outcome) } = checked else { continue };
        if let Some((_, lines)) = answers.iter().find(|(other, _)| has_same_code(other, &check.instance)) {
            outcome.switched_off.clone_from(lines);
            continue;
        }
        let Some(file) = session.workspace().entry(&check.instance.protocol).and_then(Entry::file) else {
            continue;
        };
        let model = sources.entry(file).or_insert_with(|| source(session, &session.folder.join(file), None));
        let lines = model.as_ref().ok().and_then(|model| model.switched_off(&check.instance).ok());
        outcome.switched_off = lines.unwrap_or_default();
        answers.push((check.instance.to_instance(), outcome.switched_off.clone()));
    }
}

/// The code that a warning calls unreached, each time with the instance of its check.
fn warned_lines(checks: &[CheckResult]) -> Vec<(&Instance, &Lines)> {
    let mut warned = Vec::new();
    for checked in checks {
        for caveat in checked.caveats() {
            warned.extend(caveat.subject.unreached_lines().map(|lines| (&*checked.check.instance, lines)));
        }
    }
    warned
}

/// Whether a check lacks a warning that one with other parameters or deviations has.
fn may_refute(checked: &CheckResult, warned: &[(&Instance, &Lines)]) -> bool {
    let own = &checked.check.instance;
    let mut of_variants =
        warned.iter().filter(|(other, _)| other.protocol == own.protocol && !has_same_code(other, own));
    checked.outcome().is_some_and(|outcome| is_proved(&outcome.properties, &outcome.decisions))
        && of_variants.any(|(_, lines)| !checked.has_skipped(lines))
}

fn has_same_code(one: &Instance, other: &Instance) -> bool {
    (&one.protocol, &one.params, &one.deviations) == (&other.protocol, &other.params, &other.deviations)
}
