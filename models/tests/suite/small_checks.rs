//! The small checks of the library have their expected results, and their traces replay and read well.

use quorate::__private::testing::{CheckRequest, Detail, counterexample};
use quorate::cluster::Entry;
use quorate::trace::confirm;
use quorate_core::system::Action;
use quorate_core::trace::{Code, Join, Labels, Outcome, Replay, Trace, outline_labelled, replay};
use quorate_models::CATALOGUE;

use crate::library::{Found, entry_of, found, in_parallel, is_wide, sample, search, small_checks};

fn name(check: &CheckRequest) -> String {
    format!("{} {}", check.instance.protocol, check.name)
}

/// Most states of the library are in its wide checks. `quorate check` runs all checks.
#[test]
fn each_has_its_expected_result_and_its_traces_replay_after_a_round_trip_through_json() {
    let (wide, narrow): (Vec<CheckRequest>, Vec<CheckRequest>) = small_checks().into_iter().partition(is_wide);
    in_parallel([sample(narrow, 1), sample(wide, 5)].concat(), |check| {
        let found = found(&check);
        assert!(found.failures.is_empty(), "{}: {:?}", name(&check), found.failures);
        replay_all(entry_of(&check), &found, &name(&check));
    });
}

#[test]
fn verdicts_traces_and_counts_are_the_same_with_1_2_and_8_threads() {
    for check in sample(small_checks().into_iter().filter(|check| !is_wide(check)), 10) {
        for threads in [2, 8] {
            assert!(search(&check, threads) == *found(&check), "{}: {threads} threads", name(&check));
        }
    }
}

fn replay_all(entry: &dyn Entry, found: &Found, name: &str) {
    let traces = found.traces.iter().enumerate().filter_map(|(ix, trace)| Some((ix, trace.as_ref()?)));
    let (violations, witnesses): (Vec<_>, Vec<_>) = traces.partition(|(_, trace)| trace.verdict == Outcome::Violated);
    for (property_ix, trace) in violations.into_iter().chain(sample(witnesses, 5)) {
        let read = Trace::parse(&trace.to_json(), "trace.json").expect("what was written can be read");
        // Use a fresh system: interned numbers are valid only within one.
        let system = entry.build(&read.instance).expect("what was built can be built again");
        if trace.ending.is_none() {
            let code = Code::of_trace(&read, CATALOGUE).unwrap();
            assert_eq!(confirm(CATALOGUE, &code).as_ref(), Ok(&trace.evidence), "{name} {}", trace.property);
        }
        if trace.verdict == Outcome::Violated {
            reads_well(&read, name);
        }
        let replayed = replay(&*system, &read, property_ix);
        assert!(
            matches!(&replayed, Replay::Confirmed { steps, .. } if *steps == trace.steps.len()),
            "{name} {}: {replayed}",
            trace.property
        );
    }
}

/// At 100 columns each step has its whole label on one line, and the cause says more than the name of a deviation.
fn reads_well(trace: &Trace, name: &str) {
    let labels = Labels::of(trace, CATALOGUE);
    let steps = outline_labelled(trace, &labels, 100);
    let text = counterexample(trace, Detail::Brief, 100, CATALOGUE);
    // A crash within a step lists all that the step has done, and may take more lines.
    let is_short = |action: &Action| !matches!(action, Action::CrashWithin { .. } | Action::TearSave { .. });
    for (ix, step) in trace.steps.iter().enumerate().filter(|(_, step)| is_short(&step.action)) {
        let subject = labels.action(&step.action).subject();
        let label = match &step.action {
            Action::Deliver { message, .. } | Action::Drop { message, .. } | Action::Duplicate { message, .. } => {
                labels.message(message)
            }
            // The delivery stands for this step too.
            Action::Choose { .. } if labels.joins().get(ix + 1) == Some(&Some(Join::Sent)) => continue,
            Action::Timeout { .. } | Action::Choose { .. } => subject,
            _ => continue,
        };
        assert!(steps.lines().any(|line| line.contains(&label)), "{name}: `{label}` is not on one line\n{text}");
    }
    assert!(steps.lines().all(|line| line.chars().count() <= 100) && !steps.contains('…'), "{name}\n{text}");
    let Some((_, cause)) = text.split_once("cause:") else {
        return assert!(trace.instance.deviations.is_empty(), "{name}: there is no cause\n{text}");
    };
    let cause = cause.split_whitespace().collect::<Vec<_>>().join(" ");
    for empty in ["has the deviation", "` differently", "changes the initial state;", "changes the initial state.", "…"]
    {
        assert!(!cause.contains(empty), "{name}: the cause says nothing\n{text}");
    }
}
