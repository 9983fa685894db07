//! The fields of a record: JSON, logfmt or plain text, behind the prefixes that collectors add.

use std::borrow::Cow;

use serde::Deserialize;

use super::parsed::Parsed;
use super::time;

/// The deepest nesting of a value, and the most parts of a dotted key. It is the limit of `serde_json`.
pub(in crate::logs) const DEPTH_MAX: usize = 128;
/// How many opening braces of a line are tried as the start of its JSON.
const BRACES_MAX: usize = 4;
/// How far into plain text a time is looked for.
const TIME_OFFSET_MAX: usize = 40;

/// How a record is written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::logs) enum Form {
    /// One JSON object.
    Json,
    /// Only `key=value` pairs, or an object after unknown text. It may be a line of another program.
    Pairs,
    /// Words, perhaps with some pairs.
    Text,
    /// It begins like JSON, and has this error.
    Broken(String),
}

#[derive(Debug)]
pub(in crate::logs) struct Fields<'t> {
    pub(in crate::logs) members: Vec<(Cow<'t, str>, Parsed<'t>)>,
    pub(in crate::logs) form: Form,
    pub(in crate::logs) prefix: Prefix<'t>,
}

/// What a collector or a logger wrote before the message.
#[derive(Debug, Default, PartialEq, Eq)]
pub(in crate::logs) struct Prefix<'t> {
    /// The host, container or pod.
    pub(in crate::logs) source: Option<&'t str>,
    pub(in crate::logs) time: Option<&'t str>,
    /// What follows the prefix.
    pub(in crate::logs) message: &'t str,
}

/// A record without colours, and without the envelope of Docker's `json-file` driver, whose time becomes a prefix.
pub(in crate::logs) fn unwrapped(text: &str) -> Cow<'_, str> {
    #[derive(Deserialize)]
    struct Envelope {
        log: String,
        stream: String,
        time: String,
    }
    let envelope = text.starts_with(r#"{"log":""#).then(|| serde_json::from_str::<Envelope>(text).ok()).flatten();
    let text =
        envelope.map_or(Cow::Borrowed(text), |one| format!("{} {} F {}", one.time, one.stream, one.log.trim()).into());
    let Some((first, rest)) = text.split_once("\u{1b}[") else { return text };
    let without_code =
        |part: &str| part.split_once(|letter: char| letter.is_ascii_alphabetic()).unwrap_or_default().1.to_owned();
    Cow::Owned(std::iter::once(first.to_owned()).chain(rest.split("\u{1b}[").map(without_code)).collect())
}

impl<'t> Fields<'t> {
    /// # Errors
    /// If the record is nested too deeply.
    pub(in crate::logs) fn parse(text: &'t str) -> Result<Self, TooDeep> {
        let mut prefix = Prefix::of(text);
        let message = prefix.message;
        for (start, _) in message.match_indices('{').take(BRACES_MAX) {
            match serde_json::from_str(&message[start..]) {
                Ok(Parsed::Object(members)) => {
                    prefix.find_time(&message[..start]);
                    return Ok(Self { members, form: if start == 0 { Form::Json } else { Form::Pairs }, prefix });
                }
                Err(error) if error.to_string().starts_with("recursion limit") => return Err(TooDeep),
                Err(error) if start == 0 => {
                    let problem = format!("invalid JSON: {}", error.to_string().replace(" line 1 column ", " column "));
                    return Ok(Self { members: Vec::new(), form: Form::Broken(problem), prefix });
                }
                Ok(_) | Err(_) => {}
            }
        }
        prefix.find_time(message);
        let mut members = Vec::new();
        let mut form = Form::Pairs;
        let mut rest = message;
        while !rest.is_empty() {
            let word = rest.split(char::is_whitespace).next().unwrap_or(rest);
            match word.split_once('=').filter(|(key, _)| is_key(key)) {
                Some((key, _)) => {
                    let value;
                    (value, rest) = pair_value(&rest[key.len() + 1..]);
                    members.push((Cow::Borrowed(key), Parsed::String(value)));
                }
                None => (form, rest) = (Form::Text, &rest[word.len()..]),
            }
            rest = rest.trim_start();
        }
        Ok(Self { members, form, prefix })
    }
}

/// A record is nested so deeply that reading it could overflow the stack.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a value or a dotted key is nested deeper than the limit of {DEPTH_MAX} levels")]
pub struct TooDeep;

fn is_key(word: &str) -> bool {
    !word.is_empty() && word.chars().all(|letter| letter.is_alphanumeric() || "_-.@".contains(letter))
}

/// The value at the start of `text`, and what follows it.
fn pair_value(text: &str) -> (Cow<'_, str>, &str) {
    let Some(quoted) = text.strip_prefix('"') else {
        let (value, rest) = text.split_at(text.find(char::is_whitespace).unwrap_or(text.len()));
        return (Cow::Borrowed(value), rest);
    };
    let mut is_escaped = false;
    let is_end = |letter| {
        let is_end = letter == '"' && !is_escaped;
        is_escaped = letter == '\\' && !is_escaped;
        is_end
    };
    let Some(end) = quoted.find(is_end) else { return (Cow::Borrowed(quoted), "") };
    let value = serde_json::from_str::<String>(&text[..end + 2]).map_or(Cow::Borrowed(&quoted[..end]), Cow::Owned);
    (value, &quoted[end + 1..])
}

impl<'t> Prefix<'t> {
    pub(in crate::logs) fn of(text: &'t str) -> Self {
        let mut prefix = Self { message: text, ..Self::default() };
        while !prefix.message.starts_with('{') && (prefix.strip_source() || prefix.strip_time()) {
            prefix.message = prefix.message.trim_start();
        }
        prefix
    }

    /// `db-1  | ` of Docker Compose, or `[pod/db-1/etcd] ` of kubectl.
    fn strip_source(&mut self) -> bool {
        let Some((word, rest)) = self.message.split_once(' ').filter(|_| self.source.is_none()) else { return false };
        let pod = || Some((word.strip_prefix("[pod/")?.split_once('/')?.0, rest));
        let container =
            || Some((word, rest.trim_start().strip_prefix("| ").filter(|_| is_key(word) && self.time.is_none())?));
        let Some((source, message)) = pod().or_else(container) else { return false };
        (self.source, self.message) = (Some(source), message);
        true
    }

    /// A time, with the header of syslog or of a container runtime that follows it.
    fn strip_time(&mut self) -> bool {
        let priority = self.message.strip_prefix('<').and_then(|rest| rest.split_once('>'));
        let text = priority.filter(|(number, _)| number.parse::<u8>().is_ok()).map_or(self.message, |(_, rest)| rest);
        let versioned = text.strip_prefix("1 ").filter(|_| text.len() < self.message.len());
        let text = versioned.unwrap_or(text).trim_start_matches('[');
        let Some(length) = time::length(text) else { return false };
        // Jepsen's pattern for logback leaves the name of the zone behind the time.
        let rest = text[length..].trim_start_matches("{GMT}").trim_start_matches(']').trim_start();
        (self.time, self.message) = (Some(&text[..length]), rest);
        let words: Vec<&str> = rest.splitn(if versioned.is_some() { 6 } else { 3 }, ' ').collect();
        match words[..] {
            ["stdout" | "stderr", "F", message] => self.message = message,
            // RFC 5424 without structured data, and RFC 3164.
            [host, _, _, _, "-", message] => (self.source, self.message) = (Some(host), message),
            [host, tag, message] if tag.ends_with(':') && is_host(host) && self.source.is_none() => {
                (self.source, self.message) = (Some(host), message);
            }
            _ => {}
        }
        true
    }

    /// Takes a time from the start of `text` if the prefix has none.
    fn find_time(&mut self, text: &'t str) {
        let bytes = text.as_bytes();
        let is_start = |at: &usize| bytes[*at].is_ascii_digit() && (*at == 0 || !bytes[at - 1].is_ascii_digit());
        let mut starts = (0..bytes.len().min(TIME_OFFSET_MAX)).filter(is_start);
        self.time = self.time.or_else(|| starts.find_map(|at| Some(&text[at..at + time::length(&text[at..])?])));
    }
}

/// A level such as `INFO` is no host.
fn is_host(word: &str) -> bool {
    let is_level =
        ["trace", "debug", "info", "warn", "warning", "error"].iter().any(|level| word.eq_ignore_ascii_case(level));
    is_key(word) && !is_level
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use quorate_test_support::damage::{config, damaged};
    use serde_json::json;

    use super::*;

    /// With the source that each one names.
    const PREFIXES: [(&str, Option<&str>); 9] = [
        ("", None),
        ("db-1  | ", Some("db-1")),
        ("\u{1b}[36mdb-1  | \u{1b}[0m2024-03-05T10:00:01.000000000Z ", Some("db-1")),
        ("[pod/db-1/server] ", Some("db-1")),
        ("2024-03-05T10:00:01.5+01:00 stderr F ", None),
        ("Mar  5 10:00:01 db-1 server[71]: ", Some("db-1")),
        ("2024-03-05T10:00:01.5+01:00 db-1 server: ", Some("db-1")),
        ("<34>1 2024-03-05T10:00:01Z db-1 server 71 - - ", Some("db-1")),
        ("[2024-03-05 10:00:01,123] ", None),
    ];

    proptest! {
        #![proptest_config(config())]

        #[test]
        fn json_and_logfmt_keep_their_fields_behind_any_prefix(value in r#"[a é{}="\\|:]{0,8}"#, prefix in 0..PREFIXES.len()) {
            let (prefix, source) = PREFIXES[prefix];
            let expected = json!({ "a.b": "1", "msg": value });
            for (message, form) in [(expected.to_string(), Form::Json), (format!("a.b=1 msg={}", json!(value)), Form::Pairs)] {
                let text = format!("{prefix}{message}");
                let text = unwrapped(&text);
                let fields = Fields::parse(&text).unwrap();
                prop_assert_eq!((&fields.form, fields.prefix.source), (&form, source));
                prop_assert_eq!(fields.prefix.time.is_some(), prefix.contains("10:00"));
                prop_assert_eq!(&Parsed::Object(fields.members).to_json(), &expected);
            }
        }

        #[test]
        fn damaged_lines_do_not_panic(text in damaged(PREFIXES.map(|(prefix, _)| prefix).concat() + r#"a="b" {"c": 1}"#)) {
            prop_assert!(Fields::parse(&unwrapped(&text)).is_ok());
        }
    }
}
