//! What the library knows, on a terminal: the answer to a textbook question, or a check that fails.

use super::detail::Layout;
use crate::account::ReportedCaveat;
use crate::program::{self, Question, Topic};
use crate::report::style::{FAINT, STRONG, paint};
use crate::run::faults::KnownFailure;
use crate::text::visible::visible;
use crate::text::wrap::hanging;

pub(super) fn with_answer(question: &Question, indent: usize, columns: usize) -> String {
    let text = hanging(columns, indent, &format!("{} {}", question.text, question.answer));
    text.replacen(question.text, &paint(STRONG, question.text), 1)
}

pub(super) fn with_command(topic: &Topic, question: &Question, columns: usize) -> String {
    format!("{}    {}\n", with_answer(question, 2, columns), paint(FAINT, topic.command(question)))
}

/// The lines about a known failure. Its command is left out if one of those that are `printed` runs the same instance.
pub(super) fn nearest_failure(failure: &KnownFailure, printed: &[&str], layout: Layout<'_>) -> String {
    let sentence = format!("nearest known failure: {} is violated {}", failure.property, failure.difference);
    let sentence = hanging(layout.width, 2, &visible(&sentence));
    let is_shown = printed.iter().any(|command| failure.is_shown_by(command));
    if is_shown { sentence } else { format!("{sentence}    {}\n", paint(FAINT, &failure.command)) }
}

/// The lines about a known failure in a brief report, below the `main` assumption: its textbook question, if it has one.
pub(super) fn known_failure(
    failure: &KnownFailure,
    protocol: &str,
    main: Option<&ReportedCaveat>,
    layout: Layout<'_>,
) -> String {
    match program::topic(protocol).zip(failure.question) {
        Some((topic, question)) => with_command(topic, question, layout.width),
        None => {
            let printed = main.and_then(|caveat| caveat.warning()?.support.command.as_deref());
            nearest_failure(failure, printed.as_slice(), layout)
        }
    }
}
