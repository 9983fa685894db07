//! Prints user text safely on one line of a terminal or log.

use std::borrow::Cow;
use std::fmt::Write;

use quorate_core::wrap::is_hidden;
use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

/// Escapes invisible characters.
///
/// Line breaks, control characters and bidirectional marks become escapes such as `\n` and `\u{9b}`: they could break
/// tables or imitate quorate's output. Commands of GitHub Actions (`::error::`, `##[error]`) get a backslash.
pub fn visible(text: &str) -> Cow<'_, str> {
    let is_command = text.trim_start().starts_with("::") || text.contains("##[");
    if !is_command && !text.contains(is_hidden) {
        return Cow::Borrowed(text);
    }
    let mut seen = String::with_capacity(text.len() + 8);
    if text.trim_start().starts_with("::") {
        seen.push('\\');
    }
    for letter in text.chars() {
        if is_hidden(letter) {
            let _ = write!(seen, "{}", letter.escape_default());
        } else {
            seen.push(letter);
        }
    }
    Cow::Owned(seen.replace("##[", "#\\#["))
}

/// Escapes the invisible characters that are no control characters, such as the bidirectional mark `\u{202e}`.
///
/// This is for a text with several lines or with colours, and for formats with their own rules for control characters.
pub(crate) fn with_visible_marks(text: &str) -> Cow<'_, str> {
    if text.is_ascii() {
        return Cow::Borrowed(text);
    }

    let mut seen = String::with_capacity(text.len());
    for letter in text.chars() {
        if is_hidden(letter) && !letter.is_control() {
            seen.extend(letter.escape_default());
        } else {
            seen.push(letter);
        }
    }
    Cow::Owned(seen)
}

/// The width of a text on a terminal.
pub(crate) fn width(text: &str) -> usize {
    text.width()
}

/// Truncates a text to `columns`, with `…`.
pub(crate) fn cut(text: &str, columns: usize) -> Cow<'_, str> {
    if text.width() <= columns {
        return Cow::Borrowed(text);
    }
    let mut cut = String::new();
    let mut taken = 1;
    for letter in text.chars() {
        taken += letter.width().unwrap_or(0);
        if taken > columns {
            break;
        }
        cut.push(letter);
    }
    cut.push('…');
    Cow::Owned(cut)
}

/// Pads a text with spaces to `columns`.
pub(crate) fn padded(text: &str, columns: usize) -> String {
    format!("{text}{}", " ".repeat(columns.saturating_sub(text.width())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_is_hidden_and_nothing_is_a_command() {
        assert_eq!(visible("three acceptors, ein Absturz, 三个"), "three acceptors, ein Absturz, 三个");
        assert_eq!(visible("a\r\nb\t\u{9b}31m\u{1b}[0m"), "a\\r\\nb\\t\\u{9b}31m\\u{1b}[0m");
        assert_eq!(visible("a\u{202e}b"), "a\\u{202e}b");
        assert_eq!(visible("::error::forged"), "\\::error::forged");
        assert_eq!(visible("a ##[error]b"), "a #\\#[error]b");
        assert_eq!(visible("raft::vote"), "raft::vote");
    }

    #[test]
    fn marks_are_escaped_beside_lines_and_colours() {
        assert_eq!(with_visible_marks("三\u{202e}\n\u{1b}[1m\u{2066}"), "三\\u{202e}\n\u{1b}[1m\\u{2066}");
    }

    #[test]
    fn wide_characters_take_two_columns() {
        assert_eq!(width("三个"), 4);
        assert_eq!(padded("三", 4), "三  ");
        assert_eq!(cut("三个节点", 5), "三个…");
        assert_eq!(cut("三个节点", 6), "三个…");
        assert_eq!(cut("abc", 3), "abc");
        assert_eq!(cut("abcd", 3), "ab…");
    }
}
