//! Quoting for shells.
//!
//! These commands are printed for people to read. `shlex` would quote every `terms=1`, and it would pass control
//! characters on to the terminal.

use super::visible::visible;

/// Joins words into a command line, with shell quoting.
pub fn command_line<'a>(words: impl Iterator<Item = &'a str>) -> String {
    words.map(shell_word).collect::<Vec<_>>().join(" ")
}

/// Quotes a word for a shell.
pub(crate) fn shell_word(word: &str) -> String {
    if !word.is_empty() && word.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_./:=,+@".contains(letter)) {
        word.to_owned()
    } else if visible(word) != word {
        // `$'…'` allows escapes for invisible characters.
        format!("$'{}'", String::from_iter(word.chars().map(escaped)))
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}

/// A character as it stands in `$'…'`.
fn escaped(letter: char) -> String {
    let text = letter.to_string();
    if !letter.is_control() && !"\\'[".contains(letter) && visible(&text).len() == text.len() {
        return text;
    }
    text.bytes().map(|byte| format!("\\x{byte:02x}")).collect()
}
