//! Paragraphs beside a label.

use quorate_core::wrap::wrap;

use super::visible::with_visible_marks;

/// The most characters of a line.
pub(crate) const WIDTH: usize = 100;

/// Wraps `text` at column `indent`, with `label` before the first line. Only blank lines force a break. `label_width`
/// is the width of the label without its colours.
pub(crate) fn wrapped(label: &str, label_width: usize, indent: usize, text: &str) -> String {
    wrapped_within(WIDTH, label, label_width, indent, text)
}

/// Like [`wrapped`], for lines of `columns` characters.
pub(crate) fn wrapped_within(columns: usize, label: &str, label_width: usize, indent: usize, text: &str) -> String {
    let mut margin = label.to_owned() + &" ".repeat(indent.saturating_sub(label_width));
    let mut taken = label_width.max(indent);
    let text = with_visible_marks(text);
    let lines: Vec<&str> = text.lines().collect();
    let mut wrapped = String::new();
    for paragraph in lines.split(|line| line.trim().is_empty()).filter(|lines| !lines.is_empty()) {
        let rooms = [std::mem::replace(&mut taken, indent), indent].map(|taken| columns.saturating_sub(taken));
        for line in wrap(paragraph.iter().flat_map(|line| line.split_whitespace()), rooms) {
            wrapped += &format!("{}{line}\n", std::mem::replace(&mut margin, " ".repeat(indent)));
        }
    }
    if wrapped.is_empty() { format!("{label}\n") } else { wrapped }
}

/// A paragraph at column `indent`, whose further lines are indented more. What is in backticks stays on one line.
pub(crate) fn hanging(columns: usize, indent: usize, text: &str) -> String {
    const MORE: usize = 4;
    let mut is_quoted = false;
    let words = text.split(|letter| {
        is_quoted ^= letter == '`';
        letter == ' ' && !is_quoted
    });
    let lines = wrap(words, [indent, indent + MORE].map(|taken| columns.saturating_sub(taken)));
    format!("{:indent$}{}\n", "", lines.join(&format!("\n{}", " ".repeat(indent + MORE))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_wrap_and_paragraphs_start_a_new_line() {
        let long = "word ".repeat(25);
        let lines = wrapped("  label", 7, 12, &format!(" one\n two\n\n{long}"));
        let lines: Vec<&str> = lines.lines().collect();
        assert_eq!(lines[0], "  label     one two");
        assert!(lines[1..].iter().all(|line| line.starts_with("            word") && line.len() <= WIDTH));
    }
}
