//! Reads EDN, the notation of Clojure. Keywords and symbols become text, and tags are dropped.
//!
//! **Source.** <https://github.com/edn-format/edn>. Jepsen also prints things that are no EDN, such as `#object[…]` in
//! exceptions, so any unknown word is a symbol here.
//!
//! Valid JSON is read here too, because `serde_json` rounds large numbers.

use super::datum::Datum;
use crate::logs::text::fields::{DEPTH_MAX, TooDeep};
use crate::logs::text::notation::{Notation, Reach, json_value};

/// EDN and JSON.
pub(super) const NOTATION: Notation = Notation { key_starts: &['"', ':'], has_comment_lines: true, map, annotation };

/// Why a text is not one value in EDN or JSON.
#[derive(Debug, thiserror::Error)]
pub(super) enum SyntaxError {
    #[error("invalid JSON: {}", .0.to_string().replace(" line 1 column ", " column "))]
    Json(serde_json::Error),
    #[error("invalid EDN: a key has no value")]
    NoValue,
    #[error("invalid EDN: unexpected `{0}`")]
    Unexpected(char),
    #[error("invalid EDN: it ends too early")]
    EarlyEnd,
    #[error("invalid EDN: a string does not end")]
    OpenString,
    #[error("expected the end of the line after the first call")]
    SecondCall,
    #[error(transparent)]
    TooDeep(#[from] TooDeep),
}

/// Whether the map at the start of `text` is in JSON. One that is empty so far is in both notations.
pub(super) fn is_json(text: &str) -> bool {
    text.strip_prefix('{').is_some_and(|rest| rest.trim_ascii_start().starts_with('"'))
}

fn map(text: &str) -> Reach {
    if is_json(text) { json_value(text) } else { Parser::new(text, Mode::Skip).reach(text) }
}

/// A discarded value, or the tag of a map or of a list.
fn annotation(text: &str) -> Option<Reach> {
    if let Some(rest) = text.strip_prefix("#_") {
        return Some(Parser::new(rest, Mode::Skip).reach(text));
    }
    let mut parser = Parser::new(Some(text).filter(|text| is_tag(text))?, Mode::Skip);
    parser.word();
    let tagged = parser.rest.trim_ascii_start();
    (tagged.starts_with(['{', '[', '(']) || is_tag(tagged)).then_some(Reach::Whole(text.len() - parser.rest.len()))
}

fn is_tag(text: &str) -> bool {
    text.strip_prefix('#').is_some_and(|rest| rest.starts_with(|first: char| first.is_alphabetic() || first == ':'))
}

/// The value at the start of `text`, and what follows it.
pub(super) fn value(text: &str) -> Result<(Datum, &str), SyntaxError> {
    if !is_json(text) {
        return Parser::new(text, Mode::Edn).finish();
    }
    if let Some(Err(error)) = serde_json::Deserializer::from_str(text).into_iter::<serde::de::IgnoredAny>().next() {
        return Err(SyntaxError::Json(error));
    }
    Parser::new(text, Mode::Json).finish()
}

/// The EDN value at the start of `text`, even if it is a map whose keys are strings.
pub(super) fn edn_value(text: &str) -> Result<(Datum, &str), SyntaxError> {
    Parser::new(text, Mode::Edn).finish()
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode {
    Edn,
    /// A colon is a space.
    Json,
    /// Only the end of a value matters.
    Skip,
}

struct Parser<'t> {
    /// The text that is not read yet.
    rest: &'t str,
    mode: Mode,
}

impl<'t> Parser<'t> {
    fn new(rest: &'t str, mode: Mode) -> Self {
        Self { rest, mode }
    }

    fn finish(mut self) -> Result<(Datum, &'t str), SyntaxError> {
        Ok((self.value(0)?, self.rest))
    }

    /// The end of the next value in `text`, of which the parser has the end.
    fn reach(mut self, text: &str) -> Reach {
        let is_whole = self.value(0).is_ok();
        let offset = text.len() - self.rest.len();
        if is_whole { Reach::Whole(offset) } else { Reach::Damaged(offset) }
    }

    fn value(&mut self, depth: usize) -> Result<Datum, SyntaxError> {
        match self.peek(depth)? {
            '[' => self.items(']', depth).map(Datum::List),
            '(' => self.items(')', depth).map(Datum::List),
            '{' => {
                let mut items = self.items('}', depth)?.into_iter();
                let mut entries = Vec::with_capacity(items.len() / 2);
                while let Some(key) = items.next() {
                    entries.push((key, items.next().ok_or(SyntaxError::NoValue)?));
                }
                Ok(Datum::map(entries))
            }
            '"' => self.string(),
            '#' if self.rest.starts_with("#{") => {
                self.rest = &self.rest[1..];
                let mut items = self.items('}', depth)?;
                items.sort_unstable();
                Ok(Datum::List(items))
            }
            '#' if is_tag(self.rest) || self.rest[1..].starts_with(['"', '(', '[']) => {
                self.word();
                self.value(depth + 1)
            }
            end @ (']' | ')' | '}') => Err(SyntaxError::Unexpected(end)),
            _ => Ok(match (self.word(), self.mode) {
                (_, Mode::Skip) => Datum::Nil,
                (word, Mode::Edn | Mode::Json) => Datum::word(word),
            }),
        }
    }

    /// The next letter that is no space, and in no comment or discarded value.
    fn peek(&mut self, depth: usize) -> Result<char, SyntaxError> {
        if depth > DEPTH_MAX {
            return Err(TooDeep.into());
        }
        loop {
            self.rest = self.rest.trim_start_matches(|letter| self.is_space(letter));
            match self.rest.chars().next() {
                Some(';') => self.rest = self.rest.trim_start_matches(|letter| !matches!(letter, '\n' | '\r')),
                Some('#') if self.rest.starts_with("#_") => {
                    self.rest = &self.rest[2..];
                    self.value(depth + 1)?;
                }
                next => return next.ok_or(SyntaxError::EarlyEnd),
            }
        }
    }

    fn items(&mut self, end: char, depth: usize) -> Result<Vec<Datum>, SyntaxError> {
        self.rest = &self.rest[1..];
        let mut items = Vec::new();
        while self.peek(depth)? != end {
            let item = self.value(depth + 1)?;
            items.extend((self.mode != Mode::Skip).then_some(item));
        }
        self.rest = &self.rest[1..];
        Ok(items)
    }

    fn word(&mut self) -> &'t str {
        // A backslash quotes one letter.
        let mut letters = self.rest.char_indices().skip(if self.rest.starts_with('\\') { 2 } else { 1 });
        let ends = |letter| self.is_space(letter) || matches!(letter, '[' | ']' | '(' | ')' | '{' | '}' | '"' | ';');
        let end = letters.find(|(_, letter)| ends(*letter)).map_or(self.rest.len(), |(at, _)| at);
        let word;
        (word, self.rest) = self.rest.split_at(end);
        word
    }

    /// Strings have the escapes of JSON, and may contain line breaks.
    fn string(&mut self) -> Result<Datum, SyntaxError> {
        let mut is_escaped = true;
        let is_end = |letter| {
            let is_end = letter == '"' && !is_escaped;
            is_escaped = letter == '\\' && !is_escaped;
            is_end
        };
        let Some(end) = self.rest.find(is_end) else {
            self.rest = "";
            return Err(SyntaxError::OpenString);
        };
        let quoted;
        (quoted, self.rest) = self.rest.split_at(end + 1);
        if self.mode == Mode::Skip {
            return Ok(Datum::Nil);
        }
        let inner = &quoted[1..end];
        let unescaped =
            || serde_json::from_str(&quoted.replace('\n', "\\n").replace('\r', "\\r").replace('\t', "\\t")).ok();
        Ok(Datum::Text(inner.contains('\\').then(unescaped).flatten().unwrap_or_else(|| inner.to_owned())))
    }

    fn is_space(&self, letter: char) -> bool {
        letter.is_whitespace() || letter == ',' || letter == ':' && self.mode == Mode::Json
    }
}
