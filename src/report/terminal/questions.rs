//! Textbook questions on a terminal: in `show`, above the check that answers them, and after a related check.

use quorate_core::cluster::Entry;
use quorate_core::engine::Verdict;
use quorate_core::model::FAULTS;
use quorate_core::trace::step_lines;

use super::closing::closing_line;
use super::detail::Layout;
use super::known::{nearest_failure, with_answer, with_command};
use super::pass::pass_report;
use super::single::{Runs, single_report};
use crate::account::{CheckAccount, Grounds};
use crate::program::{self, Question};
use crate::project::ModelOptions;
use crate::report::style::{FAINT, paint};
use crate::run::faults::{FaultCheck, counterexample_with_fault, run_past_fault};
use crate::run::{CheckOutcome, CheckResult, commands_for_untested};
use crate::spec::CheckRequest;
use crate::text::visible::visible;
use crate::text::wrap::hanging;

/// The most questions after a check.
const RELATED_MAX: usize = 2;

/// All questions about a protocol, and an empty line if there are any.
pub(in crate::report) fn questions_about(protocol: &str, columns: usize) -> String {
    let Some(own) = program::topic(protocol) else { return String::new() };
    let topics = [own].into_iter().chain(own.see_also.iter().filter_map(|other| program::topic(other)));
    let blocks = topics.flat_map(|topic| topic.questions.iter().map(move |it| with_command(topic, it, columns)));
    blocks.collect::<String>() + "\n"
}

/// A run in which the protocol gets past a fault of the check, with an empty line after it.
fn story_past_fault(checked: &CheckResult, entry: &dyn Entry, layout: Layout<'_>) -> Option<String> {
    let questions = program::topic(entry.card().name).map_or(&[][..], |topic| topic.questions);
    let witness = questions.iter().find(|it| it.check == checked.check.name).and_then(|question| question.witness);
    let run = run_past_fault(checked, entry, witness)?;
    let steps = step_lines(&run.labels, layout.width);
    let command = format!("{} explore {}", program::name(), layout.short_name(&run.code));
    Some(format!("a run that gets past a fault:\n{steps}{}  {command}\n\n", paint(FAINT, "open:")))
}

/// The counterexample of a question with the fault that it asks about, if the shortest one has none.
fn story_with_fault(checked: &CheckResult, entry: &dyn Entry, property: &str, layout: Layout<'_>) -> Option<String> {
    let trace = counterexample_with_fault(checked, entry, property)?;
    let story = layout.stories(&[&trace], checked.replay_time()).concat();
    Some(format!("{story}{}  the same steps also violate it without the fault\n\n", paint(FAINT, "note:")))
}

/// The report of a check that was selected by its name: what it answers, its options, its run and its verdicts.
pub(crate) fn named_report(
    account: &CheckAccount<'_>,
    entry: &dyn Entry,
    grounds: &Grounds,
    layout: Layout<'_>,
) -> String {
    let check = &account.result.check;
    let all = program::topic(&check.instance.protocol).into_iter().flat_map(|topic| topic.questions);
    let is_answered =
        |it: &&Question| it.check == check.name && account.result.verdict_of(it.property) == Some(it.verdict);
    let answered = Vec::from_iter(all.filter(is_answered));

    // The report of the check prints the runs of the other properties.
    let mut stories = String::new();
    let mut properties = Vec::new();
    for question in &answered {
        match story_with_fault(account.result, entry, question.property, layout) {
            Some(story) => stories += &story,
            None => properties.push(question.property),
        }
    }
    if answered.iter().any(|question| question.verdict == Verdict::Holds) {
        stories.extend(story_past_fault(account.result, entry, layout));
    }

    let runs = if answered.is_empty() { Runs::Main } else { Runs::Of(&properties) };
    let answers: String = answered.iter().map(|question| with_answer(question, 0, layout.width)).collect();
    // A violation or a witness has its run below.
    let holding = answered.iter().filter(|question| question.verdict == Verdict::Holds);
    let proofs: String = holding.map(|question| format!(", in which {} holds", question.property)).collect();
    let options = ModelOptions::of(check, entry).command(program::target(entry), &check.selected);
    let report = pass_report(account, entry, grounds, runs, layout)
        .unwrap_or_else(|| single_report(account, runs, layout) + &next_checks(account.result, entry, grounds, layout));
    let closing = account.headline.as_ref().map(|headline| closing_line(&headline.resting_on(grounds)));
    format!(
        "{answers}check `{}`{proofs}\n  {}\n\n{stories}{report}{}",
        visible(&check.name),
        paint(FAINT, options),
        closing.unwrap_or_default()
    )
}

/// What to run after a check without a violation: a check for each selected property that is off, and the nearest failure.
pub(crate) fn next_checks(checked: &CheckResult, entry: &dyn Entry, grounds: &Grounds, layout: Layout<'_>) -> String {
    let mut text = String::new();
    if checked.outcome().is_none_or(|outcome| outcome.violated().next().is_some()) {
        return text;
    }

    for (property, command) in commands_for_untested(&checked.check, entry) {
        text += &format!("  to test {property}: {}\n", paint(FAINT, command));
    }
    if let Some(failure) = &grounds.failure {
        let printed = Vec::from_iter(checked.caveats().iter().filter_map(|caveat| caveat.support.command.as_deref()));
        text += &nearest_failure(failure, &printed, layout);
    }
    text
}

/// Names the check that needs a fault, after a counterexample that needs none.
pub(crate) fn needing_fault(needing: &FaultCheck, entry: &dyn Entry, layout: Layout<'_>) -> String {
    let sentence = format!("the run above needs no fault; {}:", needing.sentence());
    format!("\n{}  {}\n", hanging(layout.width, 0, &visible(&sentence)), paint(FAINT, needing.command(entry)))
}

/// The questions that a check comes close to, but whose answer is another verdict: those about the same deviations and
/// one of its faults, and the cures of its violations. `shipped` reads the built-in checks of the protocol.
pub(crate) fn see_also(checked: &CheckResult, shipped: &dyn Fn() -> Vec<CheckRequest>, layout: Layout<'_>) -> String {
    let instance = &checked.check.instance;
    let Some(topic) = program::topic(&instance.protocol) else { return String::new() };
    let faults = Vec::from_iter(FAULTS.iter().filter(|fault| fault.total(&instance.environment).allows_any()));
    let checks = if faults.is_empty() { Vec::new() } else { shipped() };
    let is_close = |check: &CheckRequest| {
        check.instance.deviations == instance.deviations
            && faults.iter().any(|fault| fault.total(&check.instance.environment).allows_any())
    };
    let is_bounded = checked.outcome().is_some_and(CheckOutcome::has_reached_bound);
    let is_related = |question: &&Question| match checked.verdict_of(question.property) {
        None | Some(Verdict::Undecided(_)) => false,
        Some(Verdict::Violated) if question.is_cure => true,
        Some(own) => {
            (own != question.verdict || is_bounded) && checks.iter().any(|it| it.name == question.check && is_close(it))
        }
    };
    // Without a violation, the nearest known failure takes one of the places.
    let is_violated = checked.outcome().is_some_and(|outcome| outcome.violated().next().is_some());
    let related = topic.questions.iter().filter(is_related).take(RELATED_MAX - usize::from(!is_violated));
    let text: String = related.map(|question| with_command(topic, question, layout.width)).collect();
    if text.is_empty() { text } else { format!("\nsee also\n{text}") }
}
