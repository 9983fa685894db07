//! What two traces have in common, step by step.

use quorate_core::cluster::Entry;
use quorate_core::subsequence::common;
use quorate_core::trace::{Labels, Trace, setting};

use super::style::{BAD, FAINT, GOOD, paint};

/// The steps of both, aligned by what they have in common: `-` only in the first, `+` only in the second.
pub(crate) fn labelled_comparison(before: &Trace, after: &Trace, catalogue: &[&dyn Entry]) -> String {
    let mut text = String::new();
    let headings = [before, after].map(|trace| {
        let steps = trace.steps.len();
        format!("{} is {} after {steps} steps; {}", trace.property, trace.verdict.word(), setting(&trace.instance))
    });
    let [old, new] = headings;
    if old == new {
        text += &format!("  {old}\n");
    } else {
        text += &format!("{}\n{}\n", paint(BAD, format!("- {old}")), paint(GOOD, format!("+ {new}")));
    }
    let actions = [before, after].map(|trace| {
        let labels = Labels::of(trace, catalogue);
        trace.steps.iter().map(|step| labels.in_full(&step.action).to_string()).collect::<Vec<_>>()
    });
    let [old, new] = &actions;
    let mut i = 0;
    let mut j = 0;
    for (next_i, next_j) in common(old, new).into_iter().chain([(old.len(), new.len())]) {
        for action in &old[i..next_i] {
            text += &format!("{}\n", paint(BAD, format!("- {action}")));
        }
        for action in &new[j..next_j] {
            text += &format!("{}\n", paint(GOOD, format!("+ {action}")));
        }
        if let Some(action) = old.get(next_i) {
            text += &format!("  {}\n", paint(FAINT, action));
        }
        (i, j) = (next_i + 1, next_j + 1);
    }
    text
}
