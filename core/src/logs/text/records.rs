//! Splits a stream of bytes into records: lines, or the objects of an array or of indented text.

use std::borrow::Cow;
use std::io::{self, BufRead, Chain, Cursor, Read};

use crate::logs::line::LogError;

/// The longest record. A longer one is probably no log, and would have to be held in memory.
pub(in crate::logs) const RECORD_BYTES_MAX: usize = 16 << 20;
/// How much of the start decides the layout.
const HEAD_BYTES: u64 = 4096;
const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

pub(in crate::logs) struct Records<'r> {
    input: Chain<Cursor<Vec<u8>>, &'r mut dyn BufRead>,
    /// Whether records are delimited by their braces, and not by lines.
    has_objects: bool,
    /// The number of the current line, from 1.
    line: usize,
    /// Whether the last byte was a carriage return, so that a line feed starts no further line.
    after_return: bool,
    record: Vec<u8>,
}

impl<'r> Records<'r> {
    pub(in crate::logs) fn new(input: &'r mut dyn BufRead) -> Result<Self, LogError> {
        let mut head = Vec::new();
        (&mut *input).take(HEAD_BYTES).read_to_end(&mut head).map_err(|error| unreadable(1, &error))?;
        if head.starts_with(BYTE_ORDER_MARK) {
            head.drain(..BYTE_ORDER_MARK.len());
        }
        let has_objects = has_objects(&String::from_utf8_lossy(&head));
        Ok(Self {
            input: Cursor::new(head).chain(input),
            has_objects,
            line: 1,
            after_return: false,
            record: Vec::new(),
        })
    }

    /// The next record that is not blank, and the line in which it begins. Bytes that are not UTF-8 are replaced.
    pub(in crate::logs) fn next(&mut self) -> Result<Option<(usize, Cow<'_, str>)>, LogError> {
        loop {
            self.record.clear();
            let first_line = self.line;
            let has_more = if self.has_objects { self.read_object()? } else { self.read_line()? };
            if !self.record.trim_ascii().is_empty() {
                return Ok(Some((first_line, String::from_utf8_lossy(self.record.trim_ascii()))));
            }
            if !has_more {
                return Ok(None);
            }
        }
    }

    /// Returns `false` at the end of the input.
    fn read_line(&mut self) -> Result<bool, LogError> {
        loop {
            let bytes = self.input.fill_buf().map_err(|error| unreadable(self.line, &error))?;
            if bytes.is_empty() {
                return Ok(false);
            }
            let length = bytes.iter().position(|byte| matches!(byte, b'\n' | b'\r')).unwrap_or(bytes.len());
            let end = bytes.get(length).copied();
            self.record.extend_from_slice(&bytes[..length.min(RECORD_BYTES_MAX + 1)]);
            self.input.consume(length);
            self.after_return &= length == 0;
            self.limit()?;
            if let Some(end) = end {
                self.pass(end);
                return Ok(true);
            }
        }
    }

    /// Reads an object, or other text up to the next object or line. Returns `false` at the end of the input.
    fn read_object(&mut self) -> Result<bool, LogError> {
        let (mut depth, mut is_quoted, mut is_escaped) = (0_usize, false, false);
        loop {
            let bytes = self.input.fill_buf().map_err(|error| unreadable(self.line, &error))?;
            let Some(&byte) = bytes.first() else { return Ok(false) };
            if depth == 0 && byte == b'{' && !self.record.is_empty() {
                return Ok(true);
            }
            self.pass(byte);
            let is_separator = self.record.is_empty() && b"[](), \t".contains(&byte);
            if depth == 0 && (is_separator || matches!(byte, b'\n' | b'\r')) {
                return Ok(true);
            }
            self.record.push(byte);
            self.limit()?;
            match byte {
                _ if is_escaped => is_escaped = false,
                b'\\' => is_escaped = true,
                b'"' if depth > 0 => is_quoted = !is_quoted,
                b'{' if !is_quoted => depth += 1,
                b'}' if !is_quoted && depth == 1 => return Ok(true),
                b'}' if !is_quoted => depth = depth.saturating_sub(1),
                _ => {}
            }
        }
    }

    /// Consumes a byte, and counts lines.
    fn pass(&mut self, byte: u8) {
        self.input.consume(1);
        self.line += usize::from(byte == b'\r' || byte == b'\n' && !self.after_return);
        self.after_return = byte == b'\r';
    }

    fn limit(&self) -> Result<(), LogError> {
        if self.record.len() <= RECORD_BYTES_MAX {
            return Ok(());
        }
        let problem = format!("a line or an object is longer than the limit of {} MiB", RECORD_BYTES_MAX >> 20);
        Err(LogError::Line { number: self.line, problem })
    }
}

fn unreadable(number: usize, error: &io::Error) -> LogError {
    LogError::Line { number, problem: format!("cannot read: {error}") }
}

/// Whether the text begins with a list of objects, or with an object that continues on the next line.
fn has_objects(head: &str) -> bool {
    // A comment or a banner may precede an indented list.
    if head.lines().take_while(|line| !line.contains('{')).any(|line| line.trim() == "[") {
        return true;
    }
    let head = head.trim_start();
    if let Some(list) = head.strip_prefix(['[', '(']) {
        return list.trim_start().starts_with('{') || list.trim_start().starts_with("#jepsen");
    }
    let (first, rest) = head.split_once(['\n', '\r']).unwrap_or((head, ""));
    let continues = first.trim_end() == "{" || rest.trim_start().starts_with(['"', ':']);
    first.starts_with('{') && first.matches('{').count() > first.matches('}').count() && continues
}

#[cfg(test)]
mod tests {
    use std::io::BufReader;

    use proptest::prelude::*;
    use quorate_test_support::damage::config;
    use serde_json::{Value as Json, json};

    use super::*;

    fn records(bytes: &[u8]) -> Result<Vec<(usize, String)>, LogError> {
        let mut input = BufReader::with_capacity(7, bytes);
        let (mut records, mut all) = (Records::new(&mut input)?, Vec::new());
        while let Some((line, text)) = records.next()? {
            all.push((line, text.into_owned()));
        }
        Ok(all)
    }

    #[test]
    fn every_kind_of_line_end_counts_once() {
        let expected = [(1, "a"), (2, "b"), (4, "c"), (5, "\u{fffd}")].map(|(line, text)| (line, text.to_owned()));
        assert_eq!(records(b"\xEF\xBB\xBFa\r\nb\r\rc\n\xE9").unwrap(), expected);
    }

    #[test]
    fn endless_line_is_refused() {
        let mut endless = BufReader::new(io::repeat(b'a'));
        assert!(Records::new(&mut endless).unwrap().next().unwrap_err().to_string().contains("limit of 16 MiB"));
    }

    proptest! {
            #![proptest_config(config())]

            #[test]
            fn every_layout_gives_the_same_objects(texts in prop::collection::vec(r#"[a{}\[\]"\\\n ,]{0,6}"#, 1..4)) {
                let objects: Vec<Json> = texts.iter().map(|text| json!({ "text": text, "inner": [{ text.as_str(): 1 }] })).collect();
                let joined = |write: fn(&Json) -> String| objects.iter().map(write).collect::<Vec<_>>().join("\n");
                let array = json!(objects);
                for layout in [joined(Json::to_string), joined(|one| format!("{one:#}")), array.to_string(), format!("{array:#}")] {
                    let read = records(layout.as_bytes()).unwrap();
                    prop_assert_eq!(&read.iter().map(|(_, text)| text.parse().unwrap()).collect::<Vec<Json>>(), &objects);
                    let has_starts = read.iter().all(|(line, _)| layout.lines().nth(line - 1).unwrap().contains('{'));
    prop_assert!(has_starts);
                }
            }

            #[test]
            fn any_bytes_are_split(start in r"(\[\{)?", bytes in prop::collection::vec(any::<u8>(), 0..60)) {
                prop_assert!(records(&[start.as_bytes(), &bytes].concat()).unwrap().is_sorted_by_key(|(line, _)| *line));
            }
        }
}
