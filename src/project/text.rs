//! Reads text files in common encodings.
//!
//! Specs, `quorate.toml`, traces and reports are all read here. A file is UTF-8, with or without a byte-order mark,
//! or UTF-16, which is what `>` writes in Windows PowerShell.

use std::io::{self, BufRead, Cursor, Read};

/// The text of a file and its encoding.
#[derive(Debug)]
pub(crate) struct Text {
    /// Without a byte-order mark.
    pub(crate) text: String,
    unit: Unit,
    /// Its byte-order mark; empty if it has none.
    mark: &'static [u8],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Unit {
    Utf8,
    Utf16Le,
    Utf16Be,
}

const MARKS: [(Unit, &[u8]); 3] =
    [(Unit::Utf8, &[0xEF, 0xBB, 0xBF]), (Unit::Utf16Le, &[0xFF, 0xFE]), (Unit::Utf16Be, &[0xFE, 0xFF])];

/// The encoding of a stream in UTF-16.
#[derive(Clone, Copy)]
pub(crate) struct Utf16(Unit);

impl Utf16 {
    /// `None` unless a stream that begins with these bytes is UTF-16.
    pub(crate) fn of(head: &[u8]) -> Option<Self> {
        Some(encoding(head).0).filter(|unit| *unit != Unit::Utf8).map(Self)
    }

    /// The stream in UTF-8. Half a character is replaced, and a byte-order mark stays.
    pub(crate) fn decoder(self, bytes: impl Read) -> impl Read {
        Decoder { bytes, unit: self.0, undecoded: Vec::new(), decoded: Cursor::default() }
    }
}

struct Decoder<R> {
    bytes: R,
    unit: Unit,
    undecoded: Vec<u8>,
    decoded: Cursor<String>,
}

impl<R: Read> Read for Decoder<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        const CHUNK_BYTES: usize = 8 << 10;
        if self.decoded.fill_buf()?.is_empty() {
            let count = self.bytes.by_ref().take(CHUNK_BYTES as u64).read_to_end(&mut self.undecoded)?;
            let mut units: Vec<u16> = self.undecoded.as_chunks().0.iter().map(|pair| self.unit.number(*pair)).collect();
            // The other half of a surrogate pair is in the next chunk.
            units.pop_if(|last| count == CHUNK_BYTES && (0xD800..0xDC00).contains(last));
            self.undecoded.drain(..2 * units.len());
            self.decoded = Cursor::new(String::from_utf16_lossy(&units));
        }
        self.decoded.read(buffer)
    }
}

impl Unit {
    fn number(self, pair: [u8; 2]) -> u16 {
        match self {
            Self::Utf16Be => u16::from_be_bytes(pair),
            Self::Utf8 | Self::Utf16Le => u16::from_le_bytes(pair),
        }
    }
}

impl Text {
    /// # Errors
    /// If the bytes are invalid. The message has their position.
    pub(crate) fn decode(mut bytes: Vec<u8>) -> io::Result<Self> {
        let (unit, mark) = encoding(&bytes);
        let wrong = |before: &str, what: String| {
            let line = before.matches('\n').count() + 1;
            let column = before.rsplit('\n').next().unwrap_or_default().chars().count() + 1;
            io::Error::new(io::ErrorKind::InvalidData, format!("line {line}, column {column}: {what}"))
        };
        let text = match unit {
            Unit::Utf8 => {
                bytes.drain(..mark.len());
                String::from_utf8(bytes).map_err(|error| {
                    let end = error.utf8_error().valid_up_to();
                    let before = String::from_utf8_lossy(&error.as_bytes()[..end]);
                    let byte = error.as_bytes()[end];
                    wrong(&before, format!("the byte 0x{byte:02X} is not UTF-8; save the file as UTF-8"))
                })?
            }
            Unit::Utf16Le | Unit::Utf16Be => {
                let (pairs, rest) = bytes[mark.len()..].as_chunks::<2>();
                let mut text = String::with_capacity(pairs.len());
                for letter in char::decode_utf16(pairs.iter().map(|pair| unit.number(*pair))) {
                    let half = |_| wrong(&text, "half a character of UTF-16; save the file as UTF-8".to_owned());
                    let letter = letter.map_err(half)?;
                    text.push(letter);
                }
                if !rest.is_empty() {
                    return Err(wrong(&text, "the file ends in the middle of a character of UTF-16".to_owned()));
                }
                text
            }
        };
        Ok(Self { text, unit, mark })
    }

    /// Encodes `text` in this file's encoding.
    pub(crate) fn encode(&self, text: &str) -> Vec<u8> {
        let mut bytes = self.mark.to_vec();
        match self.unit {
            Unit::Utf8 => bytes.extend(text.bytes()),
            Unit::Utf16Le => bytes.extend(text.encode_utf16().flat_map(u16::to_le_bytes)),
            Unit::Utf16Be => bytes.extend(text.encode_utf16().flat_map(u16::to_be_bytes)),
        }
        bytes
    }
}

/// The unit and the byte-order mark. TOML and JSON begin with an ASCII character and contain no NUL, so UTF-16 is
/// detectable without a mark.
fn encoding(bytes: &[u8]) -> (Unit, &'static [u8]) {
    let unmarked = match bytes {
        [first, 0, ..] if *first != 0 => Unit::Utf16Le,
        [0, second, ..] if *second != 0 => Unit::Utf16Be,
        _ => Unit::Utf8,
    };
    MARKS.into_iter().find(|(_, mark)| bytes.starts_with(mark)).unwrap_or((unmarked, &[]))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn utf16(text: &str) -> Vec<u8> {
        text.encode_utf16().flat_map(u16::to_le_bytes).collect()
    }

    #[test]
    fn marks_and_utf_16_are_understood() {
        let text = "protocol = \"zäb\"\r\n";
        let big: Vec<u8> = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
        let forms = [
            text.as_bytes().to_vec(),
            [&[0xEF, 0xBB, 0xBF], text.as_bytes()].concat(),
            utf16(text),
            [&[0xFF, 0xFE], &utf16(text)[..]].concat(),
            [&[0xFE, 0xFF], &big[..]].concat(),
            big,
        ];
        for bytes in forms {
            let read = Text::decode(bytes.clone()).unwrap();
            assert_eq!(read.text, text);
            assert_eq!(read.encode(text), bytes, "written as it was read");
        }
    }

    #[test]
    fn stream_in_utf_16_keeps_characters_that_span_chunks() {
        let text = "a😀".repeat(10_000);
        let bytes = utf16(&text);
        let mut read = String::new();
        Utf16::of(&bytes).unwrap().decoder(&bytes[..]).read_to_string(&mut read).unwrap();
        assert!(read == text);
    }

    #[test]
    fn invalid_encoding_is_reported_with_its_position() {
        let wrong = |bytes: &[u8]| Text::decode(bytes.to_vec()).unwrap_err().to_string();
        assert_eq!(
            wrong(b"name = 1\nby = \"Andr\xE9\""),
            "line 2, column 11: the byte 0xE9 is not UTF-8; save the file as UTF-8"
        );
        assert_eq!(
            wrong(b"\xFF\xFEa\0\n\0b"),
            "line 2, column 1: the file ends in the middle of a character of UTF-16"
        );
        assert_eq!(
            wrong(b"\xFF\xFEa\0\0\xD8b\0"),
            "line 1, column 2: half a character of UTF-16; save the file as UTF-8"
        );
    }

    proptest! {
        #![proptest_config(quorate_test_support::effort::seeded(256))]

        #[test]
        fn any_bytes_round_trip_or_are_rejected(bytes in proptest::collection::vec(any::<u8>(), 0..40)) {
            if let Ok(read) = Text::decode(bytes.clone()) {
                prop_assert_eq!(read.encode(&read.text), bytes);
            }
        }
    }
}
