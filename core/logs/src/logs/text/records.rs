//! Splits a stream into records: maps, and lines of other text.
//!
//! A map is a record wherever it begins and ends: several may share a line, and one may have many lines. Enclosing
//! lists, commas and comments are dropped. A damaged map is a record too, and must not take its neighbours with it.

use std::borrow::Cow;
use std::cell::Cell;
use std::io::BufRead;
use std::ops::Range;

use super::notation::{Notation, Reach};
use super::window::Window;
use crate::logs::error::LogError;

/// The longest record. A longer one is probably no log, and would have to be held in memory.
const RECORD_BYTES_MAX: usize = 16 << 20;
/// A piece is certain once so much text follows it.
const LOOKAHEAD_BYTES: usize = 1 << 10;
/// The longest text before the maps of a line. Each of their records repeats it.
const PREFIX_BYTES_MAX: usize = 1 << 10;
const LINE_COMMENTS: [&str; 3] = [";", "//", "#"];

pub(in crate::logs) struct Records<'r> {
    window: Window<'r>,
    notation: &'static Notation,
    /// The number of enclosing lists.
    lists: usize,
    /// The offset at which the last map ended.
    map_end: Option<u64>,
    /// A damaged map was scanned up to this offset. Maps before it must end in their line, which keeps the time linear.
    single_lines_until: u64,
    /// There is no line break before this offset. A long line is not scanned again for each of its maps.
    unbroken_until: Cell<u64>,
    /// A line with several maps behind a prefix.
    shared: Shared,
}

#[derive(Default)]
struct Shared {
    line: usize,
    text: String,
    prefix_length: usize,
    /// The maps that are left, the next one last.
    maps: Vec<Range<usize>>,
}

/// The start of a text.
struct Piece {
    kind: Kind,
    length: usize,
    /// How much text was scanned to find it.
    scanned: usize,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Gap,
    ListStart,
    ListEnd,
    Map,
    DamagedMap,
    Text,
}

impl Kind {
    fn of_length(self, length: usize) -> Piece {
        Piece { kind: self, length, scanned: length }
    }
}

impl<'r> Records<'r> {
    pub(in crate::logs) fn new(input: &'r mut dyn BufRead, notation: &'static Notation) -> Self {
        let window = Window::new(input);
        let shared = Shared::default();
        Self { window, notation, lists: 0, map_end: None, single_lines_until: 0, unbroken_until: Cell::new(0), shared }
    }

    /// From now on no record has several lines.
    pub(in crate::logs) fn keep_to_lines(&mut self) {
        self.single_lines_until = u64::MAX;
    }

    /// The next record, and the line in which it begins. Bytes that are not UTF-8 are replaced.
    pub(in crate::logs) fn next(&mut self) -> Result<Option<(usize, Cow<'_, str>)>, LogError> {
        while self.shared.maps.is_empty() {
            let Some(Piece { kind, length, scanned }) = self.certain_piece()? else { return Ok(None) };
            let start = self.window.position();
            match kind {
                Kind::Gap => {}
                Kind::ListStart => self.lists += 1,
                Kind::ListEnd => self.lists = self.lists.saturating_sub(1),
                Kind::Map | Kind::DamagedMap => {
                    if kind == Kind::DamagedMap {
                        self.single_lines_until = self.single_lines_until.max(start.offset + scanned as u64);
                    }
                    self.map_end = Some(start.offset + length as u64);
                    return Ok(Some((start.line, self.window.take(length).trim_ascii_end().into())));
                }
                Kind::Text => {
                    let text = self.window.text()[..length].trim_ascii_end();
                    let Some(mut maps) = self.maps_behind_prefix(text) else {
                        return Ok(Some((start.line, self.window.take(length).trim_ascii_end().into())));
                    };
                    let prefix_length = maps[0].start;
                    maps.reverse();
                    self.shared = Shared { line: start.line, text: text.to_owned(), prefix_length, maps };
                }
            }
            self.window.take(length);
        }
        let Shared { line, text, prefix_length, maps } = &mut self.shared;
        Ok(maps.pop().map(|map| (*line, [&text[..*prefix_length], &text[map]].concat().into())))
    }

    /// Reads until more text cannot change the next piece. `None` at the end of the input.
    fn certain_piece(&mut self) -> Result<Option<Piece>, LogError> {
        let number = self.window.position().line;
        loop {
            let text = self.window.text();
            let piece = (!text.is_empty()).then(|| self.piece(text));
            let is_full = text.len() > RECORD_BYTES_MAX + LOOKAHEAD_BYTES;
            let is_certain = piece.as_ref().is_some_and(|piece| piece.scanned + LOOKAHEAD_BYTES <= text.len());
            if piece.as_ref().is_some_and(|piece| piece.length > RECORD_BYTES_MAX) {
                let problem = format!("a line or an object is longer than the limit of {} MiB", RECORD_BYTES_MAX >> 20);
                return Err(LogError::Line { number, problem });
            }
            if is_certain || is_full || self.window.has_ended() {
                return Ok(piece);
            }
            let grown = self.window.grow(RECORD_BYTES_MAX);
            grown.map_err(|error| LogError::Line { number, problem: format!("cannot read: {error}") })?;
        }
    }

    fn piece(&self, text: &str) -> Piece {
        let at = self.window.position();
        let is_among_values = self.lists > 0 || self.map_end.is_some_and(|end| at.offset - end <= at.column as u64);
        // After `cat a.log b.log`, the byte-order mark of a file can begin any line.
        let is_blank = |letter: char| letter.is_ascii_whitespace() || letter == '\u{feff}';
        let blanks = text.chars().take(LOOKAHEAD_BYTES).take_while(|letter| is_blank(*letter));
        let blank_length: usize = blanks.map(char::len_utf8).sum();
        if blank_length > 0 {
            return Kind::Gap.of_length(blank_length);
        }
        let scope = self.scope(text);
        let (kind, reach) = match text.as_bytes()[0] {
            b'{' => (Kind::Map, Some((self.notation.map)(scope))),
            b'[' | b'(' if self.begins_list(&text[1..]) => return Kind::ListStart.of_length(1),
            b']' | b')' if is_among_values => return Kind::ListEnd.of_length(1),
            b',' if is_among_values || text[1..].trim_ascii_start().starts_with('{') => return Kind::Gap.of_length(1),
            _ => (Kind::Gap, (self.notation.annotation)(scope)),
        };
        match reach {
            Some(Reach::Whole(length)) => kind.of_length(length),
            Some(Reach::Damaged(scanned)) => {
                let length = damaged_length(scope, at.column, self.lists > 0);
                Piece { kind: Kind::DamagedMap, length, scanned: scanned.max(length) }
            }
            None => self.comment(text, is_among_values).unwrap_or_else(|| Kind::Text.of_length(line_length(text))),
        }
    }

    /// The part of the window's text in which a map or a comment must end.
    fn scope<'t>(&self, text: &'t str) -> &'t str {
        let offset = self.window.position().offset;
        if offset >= self.single_lines_until {
            return text;
        }
        let known = self.unbroken_until.get().saturating_sub(offset) as usize;
        let length = known + line_length(&text[known..]);
        self.unbroken_until.set(offset + length as u64);
        &text[..length]
    }

    /// Whether this text follows the bracket of a list. A line of plain text may begin with a bracket too.
    fn begins_list(&self, rest: &str) -> bool {
        let rest = rest.trim_start_matches([' ', '\t']);
        let ends_line = |rest: &str| rest.is_empty() || rest.starts_with(['\n', '\r']);
        let is_empty = rest.strip_prefix([']', ')']).is_some_and(ends_line);
        let is_comment = [";", "//", "/*", "# ", "#{"].iter().any(|mark| rest.starts_with(mark));
        ends_line(rest) || is_empty || is_comment || self.begins_map(rest) || (self.notation.annotation)(rest).is_some()
    }

    fn begins_map(&self, text: &str) -> bool {
        let inner = text.strip_prefix('{').map(str::trim_ascii_start);
        inner.is_some_and(|inner| inner.starts_with(self.notation.key_starts) || inner.starts_with(['}', ';']))
    }

    fn comment(&self, text: &str, is_among_values: bool) -> Option<Piece> {
        let counts = |rest: &str| {
            self.notation.has_comment_lines
                || is_among_values
                || self.begins_map(rest.trim_start_matches([' ', '\t', ';', '/', '#']))
        };
        if text.strip_prefix("/*").is_some_and(|rest| counts(rest) || rest.starts_with(['\n', '\r'])) {
            let unended = Piece { kind: Kind::DamagedMap, length: line_length(text), scanned: text.len() };
            return Some(
                self.scope(text)[2..].find("*/").map_or(unended, |end| Kind::Gap.of_length(end + "/**/".len())),
            );
        }
        let rest = LINE_COMMENTS.iter().find_map(|mark| text.strip_prefix(mark))?;
        counts(rest).then(|| Kind::Gap.of_length(line_length(text)))
    }

    /// The maps of a line that ends with several.
    fn maps_behind_prefix(&self, line: &str) -> Option<Vec<Range<usize>>> {
        let after = |end: usize| line.len() - line[end..].trim_start_matches([' ', '\t', ',']).len();
        let has_neighbours = || line.match_indices('}').any(|(at, _)| line[after(at + 1)..].starts_with('{'));
        if !line.ends_with('}') || !has_neighbours() {
            return None;
        }
        let mut braces = line.match_indices('{').map(|(at, _)| at).take_while(|at| *at <= PREFIX_BYTES_MAX);
        let mut start = braces.find(|at| self.begins_map(&line[*at..]))?;
        let mut maps = Vec::new();
        while start < line.len() {
            let rest = Some(&line[start..]).filter(|rest| self.begins_map(rest))?;
            let Reach::Whole(length) = (self.notation.map)(rest) else { return None };
            maps.push(start..start + length);
            start = after(start + length);
        }
        Some(maps)
    }
}

fn line_length(text: &str) -> usize {
    text.bytes().position(|byte| matches!(byte, b'\n' | b'\r')).unwrap_or(text.len())
}

/// The length of a damaged map that begins in `column`: up to its closing brace, or to a line that cannot belong to it.
fn damaged_length(text: &str, column: usize, is_in_list: bool) -> usize {
    let mut depth = 0_usize;
    let mut is_quoted = false;
    let mut is_escaped = false;
    let mut is_first_line = true;
    let mut blank_until = 0;
    for (at, byte) in text.bytes().enumerate() {
        match byte {
            _ if at < blank_until => {}
            b'\n' | b'\r' => {
                let next = text[at..].trim_ascii_start();
                blank_until = text.len() - next.len();
                let indentation = text[at..blank_until].bytes().rev().take_while(|byte| b" \t".contains(byte)).count();
                let is_inner = !is_first_line && indentation > column;
                if depth == 0 || !(is_inner || next.starts_with(['"', ':', '}', ']'])) {
                    return at;
                }
                (is_quoted, is_escaped, is_first_line) = (false, false, false);
            }
            _ if is_escaped => is_escaped = false,
            b'\\' => is_escaped = true,
            b'"' => is_quoted = !is_quoted,
            b'{' if !is_quoted => depth += 1,
            b'}' if !is_quoted && depth == 1 && is_in_list => return at + 1,
            b'}' if !is_quoted => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    text.len()
}
