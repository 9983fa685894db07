//! Text in lines that fit a terminal.

use quorate_system::wrap::{at_spaces, is_hidden};

/// The width of a story.
const WIDTH: usize = 108;

/// A builder for wrapped text.
#[derive(Debug)]
pub(super) struct Lines {
    text: String,
    /// The maximum line width, unless a single word is longer.
    width: usize,
}

impl Default for Lines {
    fn default() -> Self {
        Self::new(WIDTH)
    }
}

impl Lines {
    pub(super) fn new(width: usize) -> Self {
        Self { text: String::new(), width }
    }

    /// Adds a paragraph indented by `indent` columns, with `label` on its first line. Continuation lines are indented
    /// by two more.
    ///
    /// Lines break only at spaces and are never truncated. Control characters are escaped, so that an untrusted trace
    /// cannot control the terminal.
    pub(super) fn paragraph(&mut self, indent: usize, label: &str, text: &str) {
        let label = format!("{:indent$}", visible(label));
        if text.is_empty() {
            return self.push(&label);
        }

        let margin = " ".repeat(indent + 2);
        let options = at_spaces(self.width).initial_indent(&label).subsequent_indent(&margin);
        for line in textwrap::wrap(&visible(text), options) {
            self.push(&line);
        }
    }

    /// Adds a line as it is.
    pub(super) fn line(&mut self, text: &str) {
        self.push(&visible(text));
    }

    /// Adds an empty line.
    pub(super) fn gap(&mut self) {
        self.text.push('\n');
    }

    /// Commands of GitHub Actions get a backslash, because a failed test prints its trace to that log.
    fn push(&mut self, line: &str) {
        let mut line = line.trim_end().replace("##[", "#\\#[");
        if line.trim_start().starts_with("::") {
            line = line.replacen("::", "\\::", 1);
        }
        self.text.push_str(&line);
        self.text.push('\n');
    }

    /// The text so far.
    pub(super) fn finish(self) -> String {
        self.text
    }
}

/// The text on one line, with hidden characters in their escaped form.
pub(super) fn visible(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '\n' => shown.push(' '),
            character if is_hidden(character) => shown.extend(character.escape_default()),
            character => shown.push(character),
        }
    }
    shown
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_text_is_broken_at_spaces_and_nothing_is_lost() {
        let words: Vec<String> = (0..60).map(|ix| "x".repeat(ix % 9 + 1)).collect();
        let mut lines = Lines::default();
        lines.paragraph(4, "a:", &words.join(" "));
        let text = lines.finish();
        assert!(text.lines().count() > 2 && text.lines().all(|line| line.len() <= WIDTH));
        assert!(text.starts_with("a:  x xx") && text.lines().skip(1).all(|line| line.starts_with("      x")));
        assert_eq!(text.split_whitespace().skip(1).collect::<Vec<_>>(), words);
    }

    #[test]
    fn a_word_that_is_too_long_stays_whole() {
        let word = "y".repeat(200);
        let mut lines = Lines::default();
        lines.paragraph(0, "", &format!("a {word} b"));
        assert_eq!(lines.finish(), format!("a\n  {word}\n  b\n"));
    }

    #[test]
    fn control_characters_are_shown() {
        let mut lines = Lines::default();
        lines.paragraph(0, "", "two\nlines \u{1b}[2J a\u{202e}b");
        assert_eq!(lines.finish(), "two lines \\u{1b}[2J a\\u{202e}b\n");
    }
}
