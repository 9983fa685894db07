//! Which part of each line of a source is code?
//!
//! In `x = "#"  # a mark`, the code ends before the second `#`. Where this file cannot be sure that something is a comment,
//! it takes all that follows for code. That costs a search, and the opposite mistake would hide an edit.

use crate::text::file_kind::is_python;

/// The lines of a source without their comments, and without the spaces at their ends. `None` stands for a line without
/// code. A line that ends within a string stays whole, even if it is empty.
pub(super) fn code_lines<'t>(file: &str, text: &'t str) -> Vec<Option<&'t str>> {
    let language = if is_python(file) { Language::Python } else { Language::Rust };
    let mut scanner = Scanner { language, closing: None, is_in_doubt: false };

    // Other languages may have strings of any form, so there only a whole line counts as a comment.
    if language == Language::Rust && !file.ends_with(".rs") {
        let lines = text.lines().map(unless_empty);
        return lines.map(|line| line.filter(|line| !line.trim_start().starts_with("//"))).collect();
    }
    text.lines().map(|line| scanner.code_of(line)).collect()
}

fn unless_empty(code: &str) -> Option<&str> {
    Some(code.trim_end()).filter(|code| !code.is_empty())
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Language {
    Python,
    Rust,
}

/// Reads a source line by line.
struct Scanner {
    language: Language,
    /// The end of the string in which the last line has ended.
    closing: Option<Closing>,
    /// Whether it has met something after which it cannot tell strings from code.
    is_in_doubt: bool,
}

/// How a string ends.
struct Closing {
    quotes: String,
    has_escapes: bool,
}

impl Scanner {
    fn code_of<'t>(&mut self, line: &'t str) -> Option<&'t str> {
        let marker = if self.language == Language::Python { "#" } else { "//" };
        let mut at = 0;

        while let Some(letter) = line[at..].chars().next() {
            let (before, rest) = line.split_at(at);
            self.is_in_doubt |= self.closing.is_none() && self.raises_doubt(before, rest);
            if self.is_in_doubt {
                break;
            }

            at += match &self.closing {
                Some(closing) if closing.has_escapes && letter == '\\' => length_of_first(rest, 2),
                Some(closing) if rest.starts_with(&closing.quotes) => {
                    self.closing.take().map_or(0, |it| it.quotes.len())
                }
                Some(_) => letter.len_utf8(),
                None if rest.starts_with(marker) => return unless_empty(before),
                None => self.open(before, rest).unwrap_or(letter.len_utf8()),
            };
        }
        if self.closing.is_some() || self.is_in_doubt { Some(line) } else { unless_empty(line) }
    }

    /// A field of a formatted string in Python may contain the quotes of that string, as in `f"{marks["#"]}"`. A block
    /// comment in Rust may contain any quotes and slashes.
    fn raises_doubt(&self, before: &str, rest: &str) -> bool {
        match self.language {
            Language::Python => rest.starts_with('#') && before.ends_with(['"', '\'']) && before.contains('{'),
            Language::Rust => rest.starts_with("/*"),
        }
    }

    /// Begins a string, if one starts at `rest`. Returns the length of what it has read.
    fn open(&mut self, before: &str, rest: &str) -> Option<usize> {
        if self.language == Language::Python {
            let quotes = ["\"\"\"", "'''", "\"", "'"].into_iter().find(|quotes| rest.starts_with(quotes))?;
            self.closing = Some(Closing { quotes: quotes.to_owned(), has_escapes: true });
            return Some(quotes.len());
        }

        // This character is a quote, and starts no string.
        if let Some(literal) = ["'\"'", "'\\\"'"].into_iter().find(|literal| rest.starts_with(literal)) {
            return Some(literal.len());
        }
        rest.strip_prefix('"')?;

        let prefix = before.trim_end_matches('#');
        let is_raw = prefix.ends_with('r');
        let hashes = if is_raw { &before[prefix.len()..] } else { "" };
        self.closing = Some(Closing { quotes: format!("\"{hashes}"), has_escapes: !is_raw });
        Some(1)
    }
}

/// The bytes of the first characters of a text.
fn length_of_first(text: &str, count: usize) -> usize {
    text.chars().take(count).map(char::len_utf8).sum()
}

#[cfg(test)]
mod tests {
    fn code_lines<'t>(file: &str, text: &'t str) -> Vec<&'t str> {
        super::code_lines(file, text).into_iter().map(Option::unwrap_or_default).collect()
    }

    #[test]
    fn nothing_is_a_comment_after_a_doubt() {
        for (file, text) in
            [("a.py", "a = {1: 'b'}['b'# it's\nb = len('#')"), ("a.rs", "/* http://a */ f();\ng(\"//\");")]
        {
            assert_eq!(code_lines(file, text), Vec::from_iter(text.lines()));
        }
    }

    #[test]
    fn an_empty_line_counts_only_in_a_string() {
        assert_eq!(super::code_lines("a.py", "\n'''\n\n'''"), [None, Some("'''"), Some(""), Some("'''")]);
    }

    #[test]
    fn a_marker_in_a_string_starts_no_comment() {
        let python =
            "a = '#'  # one\nb = \"\\\"#\" # two\nc = '''\n# three \n'''  # four\n  # five\nd = f\"{m[\"#\"]}\"";
        let code = ["a = '#'", "b = \"\\\"#\"", "c = '''", "# three ", "'''", "", "d = f\"{m[\"#\"]}\""];
        assert_eq!(code_lines("a.py", python), code);

        let rust = "f::<'a>('\"'); // one\ng(r#\"\"//\\\"#); // two\nh(\"a\n// three\"); // four";
        assert_eq!(code_lines("a.rs", rust), ["f::<'a>('\"');", "g(r#\"\"//\\\"#);", "h(\"a", "// three\");"]);
    }

    #[test]
    fn any_text_gives_a_prefix_of_each_line() {
        let pieces = ["'", "\"", "#", "//", "\\", "r", "é", "\n", " ", "{"];
        for seed in 0..20_000_usize {
            let digits = std::iter::successors(Some(seed * 7_919), |rest| Some(rest / 10)).take(8);
            let text = String::from_iter(digits.map(|rest| pieces[rest % 10]));

            for file in ["a.py", "a.rs", "a.js"] {
                let code = code_lines(file, &text);
                assert_eq!(code.len(), text.lines().count());
                assert!(text.lines().zip(code).all(|(line, code)| line.starts_with(code)), "{text:?}");
            }
        }
    }
}
