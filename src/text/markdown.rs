//! Users' text in Markdown.

use super::visible::visible;

/// Escapes text for one line of Markdown, also in the cell of a table. GitHub reads `$` as the start of a formula.
pub(crate) fn escaped(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for letter in visible(&text.replace(['\n', '\r'], " ")).chars() {
        match letter {
            '&' => escaped += "&amp;",
            '<' => escaped += "&lt;",
            // Only at the start of a line does it begin a quotation.
            '>' if escaped.trim_start().is_empty() => escaped += "\\>",
            '\\' | '|' | '*' | '_' | '`' | '[' | ']' | '#' | '~' | '$' | '@' => escaped.extend(['\\', letter]),
            letter => escaped.push(letter),
        }
    }
    escaped
}

/// How often a letter occurs in a row, at most. The fence around a text must be longer than its runs of backticks.
pub(crate) fn longest_run(text: &str, letter: char) -> usize {
    let mut longest = 0;
    let mut rest = text;
    while let Some(start) = rest.find(letter) {
        let after = rest[start..].trim_start_matches(letter);
        longest = longest.max((rest.len() - start - after.len()) / letter.len_utf8());
        rest = after;
    }
    longest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn special_characters_are_escaped() {
        assert_eq!(escaped("a_b [x](y) <b>\n@all"), r"a\_b \[x\](y) &lt;b> \@all");
        assert_eq!(escaped("> $5 to $6, a\u{202e}b"), r"\> \$5 to \$6, a\\u{202e}b");
        assert_eq!(longest_run("a``b`", '`'), 2);
    }
}
