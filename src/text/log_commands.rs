//! Keeps text from becoming a command in the log of GitHub Actions.
//!
//! The runner obeys a line that begins with `::`, or has `##[` anywhere. Wrapping can move a model's words to the start of
//! a line, so they are escaped last, in the stream: `::error::x` becomes `:\:error::x`, and `##[error]` becomes
//! `##\u005berror]`. JSON keeps its meaning.

/// Escapes the commands in one stream, wherever its writes are divided.
#[derive(Default)]
pub(crate) struct Escaper {
    start: LineStart,
    /// How many of the last characters are `#`.
    hash_count: usize,
    /// Colours may be removed later, so they separate nothing.
    is_in_colour: bool,
}

/// What the current line has so far.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum LineStart {
    #[default]
    Blank,
    Colon,
    Text,
}

impl Escaper {
    /// The next bytes of the stream, without commands.
    pub(crate) fn escape(&mut self, bytes: &[u8]) -> Vec<u8> {
        let mut escaped = Vec::with_capacity(bytes.len());
        for &byte in bytes {
            match byte {
                _ if self.skips_colour(byte) => {
                    escaped.push(byte);
                    continue;
                }
                b':' if self.start == LineStart::Colon => escaped.extend(br"\:"),
                b'[' if self.hash_count >= 2 => escaped.extend(br"\u005b"),
                _ => escaped.push(byte),
            }
            self.advance(byte);
        }
        escaped
    }

    /// Whether the byte belongs to a sequence such as `ESC [ 1 m`.
    fn skips_colour(&mut self, byte: u8) -> bool {
        let was_in_colour = self.is_in_colour;
        self.is_in_colour = byte == 0x1b || was_in_colour && matches!(byte, b'[' | b';' | b'0'..=b'9');
        self.is_in_colour || was_in_colour && byte.is_ascii_alphabetic()
    }

    fn advance(&mut self, byte: u8) {
        self.hash_count = if byte == b'#' { self.hash_count + 1 } else { 0 };
        self.start = match (self.start, byte) {
            (_, b'\n' | b'\r') => LineStart::Blank,
            (LineStart::Blank, b':') => LineStart::Colon,
            // Unicode has further spaces.
            (LineStart::Blank, _) if !byte.is_ascii_graphic() => LineStart::Blank,
            _ => LineStart::Text,
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn escaped(text: &str) -> String {
        let mut escaper = Escaper::default();
        String::from_utf8(text.bytes().flat_map(|byte| escaper.escape(&[byte])).collect()).unwrap()
    }

    #[test]
    fn commands_are_escaped_behind_spaces_and_colours() {
        assert_eq!(escaped("a::b\r \u{a0}\x1b[1m::error::c"), "a::b\r \u{a0}\x1b[1m:\\:error::c");
        assert_eq!(escaped("#[a] ###\x1b[0m[b]"), "#[a] ###\x1b[0m\\u005bb]");
    }

    #[test]
    fn json_keeps_its_meaning() {
        assert_eq!(serde_json::from_str::<String>(&escaped("\"##[error]\"")).unwrap(), "##[error]");
    }
}
