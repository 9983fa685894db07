//! The text report of a single check: a line for each property, then the counterexamples.

use super::census::after_limit;
use super::detail::Layout;
use crate::engine::Verdict;
use crate::report::assurance::footer;
use crate::report::numbers::counted;
use crate::report::problem::{error_text, failing_traces};
use crate::report::searches::{numbers, origin, undecided};
use crate::report::style::{BAD, DOUBTFUL, FAINT, GOOD, STRONG, paint};
use crate::report::verdicts::{clear, kind_width};
use crate::run::{CheckConclusion, CheckOutcome, CheckResult, Failure, Warning};
use crate::text::visible::visible;

/// The report of a check that was given on the command line.
pub(crate) fn single_report(checked: &CheckResult, layout: Layout<'_>) -> String {
    let title = paint(STRONG, &checked.check.instance.protocol);
    let title = format!("{title}  {}", visible(&checked.check.name));
    match &checked.conclusion {
        CheckConclusion::Unsupported(unsupported) if unsupported.trace.is_some() => {
            format!("{}\n\n{}", title.trim_end(), layout.stories(&failing_traces(checked)).concat())
        }
        CheckConclusion::Rejected(_) | CheckConclusion::Unsupported(_) | CheckConclusion::Panicked(_) => {
            format!("{}: {}\n", paint(BAD, "error"), error_text(checked))
        }
        CheckConclusion::Skipped | CheckConclusion::OutOfTime => format!("{}: {title}\n", paint(DOUBTFUL, "not run")),
        CheckConclusion::Searched(outcome) => {
            let (properties, stories) = (properties(checked, outcome), stories(outcome, layout));
            let rests_on = footer(checked, outcome).map(|line| format!("  {line}\n")).unwrap_or_default();
            let audit = audit(outcome) + &unused(checked) + &after_limit(checked);
            format!("{}\n\n{properties}\n{}{rests_on}{audit}{stories}", title.trim_end(), numbers(outcome))
        }
    }
}

fn properties(checked: &CheckResult, outcome: &CheckOutcome) -> String {
    let width = outcome.properties.iter().map(|card| card.name.chars().count()).max().unwrap_or_default();
    let kind_width = kind_width(&outcome.properties);
    let line = |(ix, card): (usize, &crate::system::PropertyCard)| {
        let verdict = outcome.verdict(ix);
        let not_tested = checked.not_tested(ix);
        let is_untested = not_tested.is_some();
        let style = match verdict {
            _ if is_untested => DOUBTFUL,
            Verdict::Holds | Verdict::Reachable => GOOD,
            Verdict::Violated => BAD,
            Verdict::Unreachable | Verdict::Undecided(_) => DOUBTFUL,
        };
        let more = match (verdict, outcome.steps(ix)) {
            (Verdict::Undecided(cut), _) => format!(": {}{}", undecided(outcome, cut), clear(outcome, ix)),
            (_, Some(steps)) => format!(" in {}", counted(u64::from(steps), "step")),
            (Verdict::Unreachable, None) => ": other properties may hold vacuously".to_owned(),
            (Verdict::Holds, None) => not_tested.map(|reason| format!(": {reason}")).unwrap_or_default(),
            (Verdict::Violated | Verdict::Reachable, None) => String::new(),
        };
        let kind = card.kind.word();
        let assumed = checked.warnings().iter().find_map(|warning| match warning {
            Warning::Retransmission { property, assumption } if *property == card.name && !is_untested => {
                Some(format!(", assuming that {}", visible(assumption)))
            }
            _ => None,
        });
        let more = more + origin(outcome, ix) + &assumed.unwrap_or_default();
        format!(
            "  {:width$}  {}  {}{more}{}\n",
            card.name,
            paint(FAINT, format!("{kind:kind_width$}")),
            paint(style, if is_untested { "not tested" } else { verdict.word() }),
            checked.fairness(ix).map(|fairness| paint(FAINT, format!("  ({fairness})"))).unwrap_or_default(),
        )
    };
    outcome.properties.iter().enumerate().map(line).collect()
}

/// The deviations and assumptions without effect.
fn unused(checked: &CheckResult) -> String {
    let unused = checked.warnings().iter().filter(|warning| warning.property().is_none());
    unused
        .map(|warning| format!("  {}: {}\n", paint(DOUBTFUL, warning.level()), visible(&warning.to_string())))
        .collect()
}

/// Failures that invalidate all verdicts: audit findings, and a handler that hangs.
fn audit(outcome: &CheckOutcome) -> String {
    let is_of_all = |failure: &&Failure| matches!(failure, Failure::Unsound { .. } | Failure::NoReturn { .. });
    let unsound = outcome.failures.iter().filter(is_of_all);
    unsound.map(|failure| format!("  {}\n", paint(BAD, failure))).collect()
}

fn stories(outcome: &CheckOutcome, layout: Layout<'_>) -> String {
    let violated = (0..outcome.properties.len()).filter(|ix| outcome.verdict(*ix) == Verdict::Violated);
    let traces = violated.filter_map(|ix| outcome.traces[ix].as_ref());
    layout.stories(&traces.collect::<Vec<_>>()).iter().map(|story| format!("\n{story}")).collect()
}
