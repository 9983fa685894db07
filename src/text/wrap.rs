//! Paragraphs beside a label.

use quorate_core::wrap::at_spaces;
use textwrap::WordSeparator;
use textwrap::core::{Word, display_width};

use super::visible::with_visible_marks;

/// The most columns of a line.
pub(crate) const WIDTH: usize = 100;

/// Wraps `text` at column `indent`, with `label` before the first line. Only blank lines force a break. The label may
/// have colours.
pub(crate) fn wrapped(label: &str, indent: usize, text: &str) -> String {
    wrapped_within(WIDTH, label, indent, text)
}

/// Like [`wrapped`], for lines of `columns` columns.
pub(crate) fn wrapped_within(columns: usize, label: &str, indent: usize, text: &str) -> String {
    let padded_label = label.to_owned() + &" ".repeat(indent.saturating_sub(display_width(label)));
    let margin = " ".repeat(indent);
    let text = with_visible_marks(text);
    let lines: Vec<&str> = text.lines().collect();

    let mut wrapped = String::new();
    for paragraph in lines.split(|line| line.trim().is_empty()).filter(|lines| !lines.is_empty()) {
        let first = if wrapped.is_empty() { &padded_label } else { &margin };
        let options = at_spaces(columns).initial_indent(first).subsequent_indent(&margin);
        wrapped += &textwrap::fill(&single_spaced(&paragraph.join(" ")), options);
        wrapped.push('\n');
    }
    if wrapped.is_empty() { format!("{label}\n") } else { wrapped }
}

/// The words of a text in lines of `columns` columns. A blank text has no lines.
pub(crate) fn wrapped_lines(columns: usize, text: &str) -> Vec<String> {
    textwrap::fill(&single_spaced(text), at_spaces(columns)).lines().map(str::to_owned).collect()
}

fn single_spaced(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

/// A paragraph at column `indent`, whose further lines are indented more. What is in backticks stays on one line.
pub(crate) fn hanging(columns: usize, indent: usize, text: &str) -> String {
    const MORE: usize = 4;
    let [first, others] = [indent, indent + MORE].map(|count| " ".repeat(count));
    let options = at_spaces(columns).word_separator(WordSeparator::Custom(words_and_quotes));
    textwrap::fill(text, options.initial_indent(&first).subsequent_indent(&others)) + "\n"
}

/// Splits a line at the spaces that are not between backticks.
fn words_and_quotes(line: &str) -> Box<dyn Iterator<Item = Word<'_>> + '_> {
    let mut is_quoted = false;
    let words = line.split_inclusive(move |letter| {
        is_quoted ^= letter == '`';
        letter == ' ' && !is_quoted
    });
    Box::new(words.map(Word::from))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_wrap_and_paragraphs_start_a_new_line() {
        let long = "word ".repeat(25);
        let lines = wrapped("  label", 12, &format!(" one\n two\n\n{long}"));
        let lines: Vec<&str> = lines.lines().collect();
        assert_eq!(lines[0], "  label     one two");
        assert!(lines[1..].iter().all(|line| line.starts_with("            word") && line.len() <= WIDTH));
    }

    #[test]
    fn colours_take_no_columns_and_wide_characters_two() {
        assert_eq!(wrapped_within(8, "\x1b[1ma\x1b[0m", 2, "共识 b c"), "\x1b[1ma\x1b[0m 共识 b\n  c\n");
    }

    #[test]
    fn long_names_and_quoted_commands_stay_whole() {
        assert_eq!(
            hanging(12, 1, "run `quorate check` on two-phase-commit"),
            " run\n     `quorate check`\n     on\n     two-phase-commit\n"
        );
    }
}
