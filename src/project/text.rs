//! Reads text files.
//!
//! Specs, `quorate.toml`, traces and reports are all read here. A file is UTF-8, unless its byte-order mark says that it
//! is UTF-16, which is what `>` writes in Windows PowerShell. Quorate itself writes only UTF-8.

use std::io;
use std::path::Path;

use encoding_rs::{DecoderResult, UTF_8};

/// The text of a file, without its byte-order mark.
///
/// # Errors
/// If the file cannot be read, or has invalid bytes. The message then has their position.
pub(crate) fn read(file: &Path) -> io::Result<String> {
    decode(&std::fs::read(file)?)
}

fn decode(bytes: &[u8]) -> io::Result<String> {
    // This decoder changes its encoding if it finds a mark.
    let mut decoder = UTF_8.new_decoder();
    let capacity = decoder.max_utf8_buffer_length_without_replacement(bytes.len());
    let mut text = String::with_capacity(capacity.ok_or(io::ErrorKind::FileTooLarge)?);

    let (result, read_count) = decoder.decode_to_string_without_replacement(bytes, &mut text, true);
    let DecoderResult::Malformed(invalid_count, later_count) = result else {
        text.shrink_to_fit();
        return Ok(text);
    };

    let line = text.matches('\n').count() + 1;
    let column = text.rsplit('\n').next().unwrap_or_default().chars().count() + 1;
    let byte = bytes[read_count - usize::from(invalid_count + later_count)];
    let encoding = decoder.encoding().name();
    let message =
        format!("line {line}, column {column}: the byte 0x{byte:02X} is not {encoding}; save the file as UTF-8");
    Err(io::Error::new(io::ErrorKind::InvalidData, message))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const MARKS: [&[u8]; 4] = [b"", b"\xEF\xBB\xBF", b"\xFF\xFE", b"\xFE\xFF"];

    #[test]
    fn marks_and_utf_16_are_understood() {
        let text = "protocol = \"zäb😀\"\r\n";
        let little = Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes));
        let big = Vec::from_iter(text.encode_utf16().flat_map(u16::to_be_bytes));

        for (mark, bytes) in MARKS.into_iter().zip([text.as_bytes(), text.as_bytes(), &little, &big]) {
            assert_eq!(decode(&[mark, bytes].concat()).unwrap(), text);
        }
    }

    #[test]
    fn invalid_encoding_is_reported_with_its_position() {
        for (bytes, expected) in [
            (&b"name = 1\nby = \"Andr\xE9\""[..], "line 2, column 11: the byte 0xE9 is not UTF-8"),
            (b"\xEF\xBB", "line 1, column 1: the byte 0xEF is not UTF-8"),
            (b"\xFF\xFEa\0\n\0b", "line 2, column 1: the byte 0x62 is not UTF-16LE"),
            (b"\xFE\xFF\0a\xD8\0\0b", "line 1, column 2: the byte 0xD8 is not UTF-16BE"),
        ] {
            assert_eq!(decode(bytes).unwrap_err().to_string(), format!("{expected}; save the file as UTF-8"));
        }
    }

    proptest! {
        #![proptest_config(quorate_test_support::effort::seeded(256))]

        #[test]
        fn any_bytes_are_decoded_whole_or_rejected(
            mark in prop::sample::select(&MARKS[..]),
            rest in prop::collection::vec(any::<u8>(), 0..40),
        ) {
            let bytes = [mark, &rest].concat();
            let (text, _, has_errors) = UTF_8.decode(&bytes);
            prop_assert_eq!(decode(&bytes).ok(), (!has_errors).then(|| text.into_owned()));
        }
    }
}
