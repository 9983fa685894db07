//! Quoting for shells.

use super::visible::visible;

/// Joins words into a command line, with shell quoting.
pub fn command_line<'a>(words: impl Iterator<Item = &'a str>) -> String {
    words.map(shell_word).collect::<Vec<_>>().join(" ")
}

/// Quotes a word for a shell.
pub(crate) fn shell_word(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "-_./:=,+@".contains(c);
    if !word.is_empty() && word.chars().all(plain) {
        word.to_owned()
    } else if visible(word) != word {
        // `$'…'` allows escapes for invisible characters.
        let code = |letter: char| letter.to_string().bytes().map(|byte| format!("\\x{byte:02x}")).collect();
        let plain = |letter: char| {
            !letter.is_control() && !"\\'[".contains(letter) && visible(&letter.to_string()).len() == letter.len_utf8()
        };
        let seen = |letter: char| if plain(letter) { letter.to_string() } else { code(letter) };
        format!("$'{}'", word.chars().map(seen).collect::<String>())
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}
