//! Word wrapping.
//!
//! With 8 characters for each line, the words `a`, `leader` and `wins` give the lines `a leader` and `wins`.
//!
//! This does not use `textwrap`. Callers split the words themselves, for example to keep a command in backticks on one
//! line, and widths count characters. `textwrap::wrap` takes a whole text, and counts display columns. Its
//! `wrap_first_fit` would give the same lines, but the adapter for it is longer than this function.

/// Whether a terminal obeys a character instead of showing it: a control character, a separator of lines or paragraphs,
/// or a bidirectional mark.
pub fn is_hidden(letter: char) -> bool {
    letter.is_control() || matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Joins words by spaces into lines. The first line has at most `first` characters, and each other one `others`, unless
/// a single word is longer.
pub fn wrap<'t>(mut words: impl Iterator<Item = &'t str>, [first, others]: [usize; 2]) -> Vec<String> {
    let mut lines = Vec::new();
    let mut line = words.next().unwrap_or_default().to_owned();
    for word in words {
        if line.chars().count() + word.chars().count() >= if lines.is_empty() { first } else { others } {
            lines.push(std::mem::take(&mut line));
        } else {
            line.push(' ');
        }
        line += word;
    }
    lines.push(line);
    lines
}
