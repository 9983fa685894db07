//! The edits of specs with which checks pass that have failed only at a bound, or in a promise that a variant has lost.

use std::fmt::Write;

use super::detail::Layout;
use crate::report::style::{BAD, FAINT, GOOD, STRONG, paint};
use crate::run::CheckResult;
use crate::run::remedy::{Loosening, SpecEdit};
use crate::text::visible::visible;
use crate::text::wrap::hanging;

/// Each edit as a diff, and then what such an edit gives up. Empty if no check has one.
pub(crate) fn spec_edits(checks: &[CheckResult], layout: Layout<'_>) -> String {
    let mut text = String::new();
    let mut costs = Vec::new();
    for checked in checks {
        let Some(edit) = checked.outcome().and_then(|outcome| outcome.bound_edit.as_ref()) else { continue };
        let (Some(SpecEdit { line, removed, added }), Some((file, _))) = (&edit.in_spec, &checked.check.place) else {
            continue;
        };

        let title = paint(STRONG, format!("`{}` passes with this edit", visible(&checked.check.name)));
        let _ = writeln!(text, "\n{title}  {}", paint(FAINT, format!("{}:{line}", visible(file))));
        for (sign, style, lines) in [('-', BAD, removed), ('+', GOOD, added)] {
            text.extend(lines.iter().map(|line| format!("  {}\n", paint(style, format!("{sign} {}", visible(line))))));
        }

        for cost in costs_of(&edit.loosening) {
            if !costs.contains(&cost) {
                costs.push(cost);
            }
        }
    }

    text.extend(costs.iter().map(|cost| format!("\n{}", hanging(layout.width, 0, &visible(cost)))));
    text
}

fn costs_of(loosening: &Loosening) -> Vec<String> {
    match loosening {
        Loosening::Assume(name) => vec![cost_of_assuming(name)],
        Loosening::Raise { parameter, .. } => {
            vec![format!(
                "Raise `{parameter}` only if your variant is meant to need that. Otherwise the failure is a bug."
            )]
        }
        Loosening::GiveUp { assumption, .. } => {
            let loss = "The variant has lost a promise: it can stop making progress if a node stays down. That is a bug, \
                        unless your variant is meant to wait there. Only then record the loss by expecting \"violated\".";
            assumption.as_deref().map(cost_of_assuming).into_iter().chain([loss.to_owned()]).collect()
        }
    }
}

fn cost_of_assuming(name: &str) -> String {
    format!("`{name}` leaves out the runs in which a node loses its last resend.")
}
