//! Reads EDN, the notation of Clojure, as JSON. Keywords and symbols become strings, and tags are dropped.
//!
//! **Source.** <https://github.com/edn-format/edn>. Jepsen also prints things that are no EDN, such as `#object[…]` in
//! exceptions, so any unknown word is a symbol here.

use serde_json::Value as Json;

use crate::logs::text::fields::{DEPTH_MAX, too_deep};

/// The value at the start of `text`, and what follows it.
pub(super) fn value(text: &str) -> Result<(Json, &str), String> {
    let mut parser = Parser(text);
    Ok((parser.value(0)?, parser.0))
}

/// The text that is not read yet.
struct Parser<'t>(&'t str);

impl<'t> Parser<'t> {
    fn value(&mut self, depth: usize) -> Result<Json, String> {
        if depth > DEPTH_MAX {
            return Err(too_deep());
        }
        match self.peek()? {
            '[' => self.items(']', depth).map(Json::Array),
            '(' => self.items(')', depth).map(Json::Array),
            '{' => {
                let items = self.items('}', depth)?;
                let (pairs, []) = items.as_chunks() else { return Err("invalid EDN: a key has no value".to_owned()) };
                let key = |key: &Json| key.as_str().map_or_else(|| key.to_string(), str::to_owned);
                Ok(pairs.iter().map(|[name, value]| (key(name), value.clone())).collect())
            }
            '"' => self.string(),
            '#' if self.0.starts_with("#{") => {
                self.0 = &self.0[1..];
                let mut items = self.items('}', depth)?;
                items.sort_by_cached_key(Json::to_string);
                Ok(Json::Array(items))
            }
            '#' if !self.0.starts_with("##") => {
                self.word();
                self.value(depth + 1)
            }
            end @ (']' | ')' | '}') => Err(format!("invalid EDN: unexpected `{end}`")),
            _ => Ok(match self.word() {
                "nil" => Json::Null,
                word => {
                    word.trim_end_matches(['N', 'M']).parse().unwrap_or_else(|_| word.trim_start_matches(':').into())
                }
            }),
        }
    }

    /// The next letter that is no space and in no comment.
    fn peek(&mut self) -> Result<char, String> {
        loop {
            self.0 = self.0.trim_start_matches(is_space);
            match self.0.chars().next() {
                Some(';') => self.0 = self.0.split_once('\n').unwrap_or_default().1,
                next => return next.ok_or_else(|| "invalid EDN: it ends too early".to_owned()),
            }
        }
    }

    fn items(&mut self, end: char, depth: usize) -> Result<Vec<Json>, String> {
        self.0 = &self.0[1..];
        let mut items = Vec::new();
        while self.peek()? != end {
            items.push(self.value(depth + 1)?);
        }
        self.0 = &self.0[1..];
        Ok(items)
    }

    fn word(&mut self) -> &'t str {
        // A backslash quotes one letter.
        let mut letters = self.0.char_indices().skip(if self.0.starts_with('\\') { 2 } else { 1 });
        let end = letters.find(|(_, letter)| is_space(*letter) || "[](){}\";".contains(*letter));
        let word;
        (word, self.0) = self.0.split_at(end.map_or(self.0.len(), |(at, _)| at));
        word
    }

    /// Strings have the escapes of JSON, and may contain line breaks.
    fn string(&mut self) -> Result<Json, String> {
        let mut is_escaped = true;
        let is_end = |letter| {
            let is_end = letter == '"' && !is_escaped;
            is_escaped = letter == '\\' && !is_escaped;
            is_end
        };
        let end = self.0.find(is_end).ok_or("invalid EDN: a string does not end")?;
        let quoted;
        (quoted, self.0) = self.0.split_at(end + 1);
        Ok(quoted.parse().unwrap_or_else(|_| quoted[1..end].into()))
    }
}

fn is_space(letter: char) -> bool {
    letter.is_whitespace() || letter == ','
}
