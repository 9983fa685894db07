//! The part of a stream that is read and not yet consumed, as text.

use std::io::{self, BufRead, Read};

/// The least that is read at once.
const CHUNK_BYTES: usize = 64 << 10;

pub(super) struct Window<'r> {
    input: &'r mut dyn BufRead,
    text: String,
    /// Where the unconsumed text begins.
    start: usize,
    /// The last bytes that were read, if they may be the start of a character.
    partial: Vec<u8>,
    has_ended: bool,
    position: Position,
}

/// A place in a stream.
#[derive(Clone, Copy)]
pub(super) struct Position {
    /// From 1.
    pub(super) line: usize,
    /// In bytes, from 0.
    pub(super) column: usize,
    pub(super) offset: u64,
    /// Whether the last byte was a carriage return, so that a line feed starts no further line.
    after_return: bool,
}

impl<'r> Window<'r> {
    pub(super) fn new(input: &'r mut dyn BufRead) -> Self {
        let position = Position { line: 1, column: 0, offset: 0, after_return: false };
        Self { input, text: String::new(), start: 0, partial: Vec::new(), has_ended: false, position }
    }

    /// Bytes that are not UTF-8 are replaced.
    pub(super) fn text(&self) -> &str {
        &self.text[self.start..]
    }

    /// Where [`text`](Self::text) begins.
    pub(super) fn position(&self) -> Position {
        self.position
    }

    /// Whether the text reaches to the end of the stream.
    pub(super) fn has_ended(&self) -> bool {
        self.has_ended
    }

    /// Doubles the text, so that scanning it again after each call takes linear time. It stays near `bytes_max`.
    pub(super) fn grow(&mut self, bytes_max: usize) -> io::Result<()> {
        self.text.drain(..std::mem::take(&mut self.start));
        let wanted = self.text.len().min(bytes_max.saturating_sub(self.text.len())).max(CHUNK_BYTES);
        let mut bytes = std::mem::take(&mut self.partial);
        self.has_ended = (&mut *self.input).take(wanted as u64).read_to_end(&mut bytes)? < wanted;
        let is_lead = |at: &usize| bytes[*at] >= 0xC0;
        if let Some(lead) = (bytes.len().saturating_sub(3)..bytes.len()).rfind(is_lead).filter(|_| !self.has_ended) {
            self.partial = bytes.split_off(lead);
        }
        self.text.push_str(&String::from_utf8_lossy(&bytes));
        Ok(())
    }

    /// Consumes and returns the start of the text.
    pub(super) fn take(&mut self, length: usize) -> &str {
        let taken = &self.text[self.start..][..length];
        let at = &mut self.position;
        let mut line_start = None;
        for (ix, byte) in taken.bytes().enumerate() {
            if matches!(byte, b'\n' | b'\r') {
                let after_return = ix.checked_sub(1).map_or(at.after_return, |last| taken.as_bytes()[last] == b'\r');
                at.line += usize::from(byte == b'\r' || !after_return);
                line_start = Some(ix + 1);
            }
        }
        at.column = line_start.map_or(at.column + length, |start| length - start);
        at.after_return = taken.bytes().next_back().map_or(at.after_return, |byte| byte == b'\r');
        at.offset += length as u64;
        self.start += length;
        taken
    }
}
