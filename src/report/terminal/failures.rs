//! The text report of a check that did not pass: reasons and counterexamples.

use quorate_core::cluster::{HANDLERS_BEHAVE, find_entry};
use quorate_core::exit::Exit;
use quorate_core::trace::Trace;

use super::detail::Layout;
use super::table::status_word;
use crate::account::{Account, OUT_OF_TIME, again_command, clear, error_text, failing_traces, next_command, undecided};
use crate::report::style::{BAD, DOUBTFUL, FAINT, STRONG, paint};
use crate::run::{CheckConclusion, CheckOutcome, CheckResult, Failure};
use crate::text::numbers::counted;
use crate::text::visible::visible;

/// The checks that did not pass, the worst first. It leaves out what a change or a worse check shows.
pub(crate) fn failure_reports(account: &Account<'_>, layout: Layout<'_>) -> Vec<String> {
    let own = account.failures_first().into_iter().filter(|check| !check.is_explained);
    let (repeating, new): (Vec<_>, Vec<_>) = own.partition(|check| check.repeats());
    let reports = new.iter().map(|check| report(check.result, layout, &|trace| !check.is_repeated(trace)));
    let mut reports: Vec<String> = reports.filter(|it| !it.is_empty()).map(|it| it.trim_start().to_owned()).collect();
    if !repeating.is_empty() {
        let checks = counted(repeating.len() as u64, "more check");
        reports.push(format!("The same properties are violated in {checks}; `--verbose` prints every run.\n"));
    }
    reports
}

/// The failures of a run that is in progress, in the order in which their checks end. Only the report has their runs.
#[cfg(feature = "commands")]
#[derive(Default)]
pub(crate) struct FailureLog {
    /// The violations that it has printed.
    shown: Vec<Trace>,
    /// The headings of their checks. A check may come twice: with its violation, and when it ends.
    headings: Vec<String>,
}

#[cfg(feature = "commands")]
impl FailureLog {
    /// Why a check fails, and the commands that open its new runs and repeat it. One line, if the log has them all.
    pub(crate) fn entry(&mut self, mut checked: CheckResult, layout: Layout<'_>) -> String {
        // A check that has failed may get another turn, which decides its other properties.
        if checked.exit_of_verdicts() == Exit::Differs
            && let CheckConclusion::Searched(outcome) = &mut checked.conclusion
        {
            outcome.failures.retain(|failure| !matches!(failure, Failure::Undecided { .. }));
        }

        let heading = heading(&checked);
        let (repeated, new): (Vec<_>, Vec<_>) =
            failing_traces(&checked).into_iter().partition(|trace| self.has(&checked, trace));
        if new.is_empty() && self.headings.contains(&heading) {
            return String::new();
        }
        self.headings.push(heading.clone());

        if new.is_empty() && !repeated.is_empty() {
            let names = Vec::from_iter(repeated.iter().map(|trace| trace.property.as_str()));
            return format!("{}  as above: {}\n", heading.trim_end(), names.join(", "));
        }

        let why = match &checked.conclusion {
            CheckConclusion::Searched(outcome) => reasons(outcome, layout),
            _ => format!("  {}\n", error_text(&checked)),
        };
        let mut text = heading + &why;
        for trace in new {
            let name = |code: &str| layout.short_name(code);
            let command = crate::account::open_command(trace, layout.catalogue, checked.replay_time(), name);
            text.extend(command.map(|command| format!("  {} {command}\n", paint(FAINT, "open:"))));
            self.shown.push(trace.clone());
        }
        text + again(&checked).trim_start_matches('\n')
    }

    /// Whether an earlier run stands for this one. Each check of programs runs other code, so none does there.
    fn has(&self, checked: &CheckResult, trace: &Trace) -> bool {
        checked.check.programs.is_none() && self.shown.iter().any(|shown| crate::account::is_repeated_by(shown, trace))
    }
}

/// Explains why a check did not pass; empty if it passed.
pub(crate) fn failure_report(checked: &CheckResult, layout: Layout<'_>) -> String {
    report(checked, layout, &|_| true)
}

fn report(checked: &CheckResult, layout: Layout<'_>, is_shown: &dyn Fn(&Trace) -> bool) -> String {
    if let Some(story) = checked.unsupported().and_then(|unsupported| layout.indented().story_of_limit(unsupported)) {
        return format!("\n{}{}{}", heading(checked), indented(&story), again(checked));
    }
    match &checked.conclusion {
        CheckConclusion::Skipped => String::new(),
        CheckConclusion::OutOfTime => {
            format!("\n{}  {OUT_OF_TIME}\n{}", heading(checked), again(checked))
        }
        CheckConclusion::Rejected(_) | CheckConclusion::Unsupported(_) | CheckConclusion::Panicked(_) => {
            format!("\n{}  {}\n", heading(checked), error_text(checked))
        }
        CheckConclusion::Searched(outcome) if outcome.failures.is_empty() => String::new(),
        CheckConclusion::Searched(outcome) => {
            let traces = Vec::from_iter(failing_traces(checked).into_iter().filter(|trace| is_shown(trace)));
            let stories = layout.indented().stories(&traces, checked.replay_time());
            let stories: String = stories.iter().map(|story| format!("\n{}", indented(story))).collect();
            let reasons = reasons(outcome, layout) + &super::census::after_limit(checked);
            let next = next_line(checked, layout).map_or_else(|| again(checked), |line| format!("\n  {line}"));
            format!("\n{}{reasons}{}{stories}{next}", heading(checked), origin(checked, outcome))
        }
    }
}

fn heading(checked: &CheckResult) -> String {
    let check = &checked.check;
    let place = check
        .place
        .as_ref()
        .map(|(file, line)| paint(FAINT, format!("  {}:{line}", visible(file))))
        .unwrap_or_default();
    let name = paint(STRONG, format!("{}: {}", check.instance.protocol, visible(&check.name)));
    format!("{}  {name}{place}\n", status_word(checked))
}

/// A line for each failure. Properties with the same failure share a line, and undecided ones come last.
fn reasons(outcome: &CheckOutcome, layout: Layout<'_>) -> String {
    let is_counted = |failure: &&Failure| matches!(failure, Failure::Undecided { .. }) && !layout.is_full();
    let (counted, others): (Vec<_>, Vec<_>) = outcome.failures.iter().partition(is_counted);
    let mut counted: Vec<usize> = counted.into_iter().filter_map(Failure::property_ix).collect();
    if counted.len() > 1 {
        counted.retain(|ix| outcome.properties[*ix].name != HANDLERS_BEHAVE);
    }
    let mut lines: Vec<(String, Vec<&str>, Exit)> = Vec::new();
    for failure in others {
        let name = failure.property_ix().map(|ix| outcome.properties[ix].name.as_str());
        let sentence = match failure {
            Failure::Undecided { property_ix, cut } => {
                format!("undecided: {}{}", undecided(outcome, *cut), clear(outcome, *property_ix))
            }
            _ => failure.to_string(),
        };
        match lines.iter_mut().find(|(other, _, _)| *other == sentence) {
            Some((_, names, _)) => names.extend(name),
            None => lines.push((sentence, name.into_iter().collect(), failure.exit())),
        }
    }
    let line = |(sentence, names, exit): &(String, Vec<&str>, Exit)| {
        let style = if *exit == Exit::Differs { BAD } else { DOUBTFUL };
        let names = if names.is_empty() { String::new() } else { format!("{}: ", names.join(", ")) };
        format!("  {}{}\n", paint(STRONG, names), paint(style, sentence))
    };
    lines.iter().map(line).collect::<String>() + &super::undecided::lines(outcome, &counted)
}

/// The source of the locked counts, if they have changed.
fn origin(checked: &CheckResult, outcome: &CheckOutcome) -> String {
    let moved = outcome.failures.iter().any(|failure| matches!(failure, Failure::CountMoved { .. }));
    let source = checked.check.source.as_ref().filter(|_| moved);
    source.map(|source| format!("  {} {}\n", paint(FAINT, "source:"), visible(source))).unwrap_or_default()
}

fn again(checked: &CheckResult) -> String {
    let command = again_command(&checked.check);
    command.map(|command| format!("\n  {} {command}\n", paint(FAINT, "again:"))).unwrap_or_default()
}

/// The line with the command to try after an undecided check.
pub(crate) fn next_line(checked: &CheckResult, layout: Layout<'_>) -> Option<String> {
    let command = next_command(checked, find_entry(layout.catalogue, &checked.check.instance.protocol))?;
    Some(format!("{} {command}\n", paint(FAINT, "next:")))
}

fn indented(text: &str) -> String {
    text.lines().map(|line| if line.is_empty() { "\n".to_owned() } else { format!("  {line}\n") }).collect()
}
