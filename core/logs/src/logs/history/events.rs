//! The records of a history: Jepsen's EDN and text, and JSON.

use quorate_system::nearest::nearest;

use super::datum::Datum;
use super::edn;
use crate::logs::mapping::translate::word;
use crate::logs::spelling::{is_near, is_same};
use crate::logs::text::fields::Prefix;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    Invoke,
    Ok,
    /// The call had no effect.
    Fail,
    /// The call may take effect at any later time, or never.
    Info,
}

const PHASES: [(&str, Phase); 4] =
    [("invoke", Phase::Invoke), ("ok", Phase::Ok), ("fail", Phase::Fail), ("info", Phase::Info)];
const LEVELS: [&str; 4] = ["DEBUG", "INFO", "WARN", "ERROR"];
/// The name of a logger is among so many words at the start of its line.
const PREFIX_WORDS_MAX: usize = 16;

/// The invocation or the completion of a call.
#[derive(Debug)]
pub(super) struct Event {
    pub(super) process: String,
    pub(super) phase: Phase,
    pub(super) function: String,
    pub(super) key: Option<String>,
    /// A field with a name like `key`, and its value, if the record has no `key`.
    pub(super) key_lookalike: Option<Box<(String, Datum)>>,
    /// `None` if the record has no such field.
    pub(super) value: Option<Datum>,
}

/// Why a record gives no event.
pub(super) enum Problem {
    /// It may have been cut off.
    Syntax(String),
    Content(String),
}

impl Event {
    /// `None` for a record of the nemesis or of another program.
    pub(super) fn parse(record: &str) -> Result<Option<Self>, Problem> {
        Self::of(map(record)?)
    }

    /// Like [`parse`](Self::parse), only for Jepsen's text.
    pub(super) fn of_columns(record: &str) -> Result<Option<Self>, Problem> {
        Self::of(columns(record)?)
    }

    fn of(map: Option<Datum>) -> Result<Option<Self>, Problem> {
        let Some(Datum::Map(entries)) = map else { return Ok(None) };
        let [mut process, mut phase, mut function, mut key, mut value] = [const { None }; 5];
        let mut others = Vec::new();
        for (name, datum) in entries {
            let Datum::Text(name) = name else { continue };
            match name.trim_start_matches(':') {
                "process" => process = Some(datum),
                "type" => phase = Some(datum),
                "f" => function = Some(datum),
                "key" => key = Some(datum),
                "value" => value = Some(datum),
                _ => others.push((name, datum)),
            }
        }
        let name = |datum: Option<Datum>| Some(datum?.text()?.trim_start_matches(':').to_owned());
        let [process, phase, function] = [process, phase, function].map(name);
        let is_nemesis = process.as_ref().is_some_and(|name| name.to_lowercase().contains("nemesis"));
        let is_typed = || phase.as_ref().is_some_and(|phase| phase == "invoke");
        if is_nemesis || process.is_none() && function.is_none() && !is_typed() {
            return Ok(None);
        }
        let required = |name, field: Option<String>| {
            field.ok_or_else(|| {
                let near =
                    nearest(name, others.iter().map(|(name, _)| name.as_str())).map(|near| format!(", not `{near}`"));
                Problem::Content(format!("expected the field `{name}`{}", near.unwrap_or_default()))
            })
        };
        Ok(Some(Self {
            process: required("process", process)?,
            phase: word("type", &required("type", phase)?, &PHASES)
                .map_err(|unknown| Problem::Content(unknown.to_string()))?,
            function: required("f", function)?,
            key_lookalike: others.into_iter().find(|(name, _)| key.is_none() && is_like_key(name)).map(Box::new),
            key: key.and_then(|key| key.text()),
            value,
        }))
    }
}

fn is_like_key(name: &str) -> bool {
    ["k", "ky", "ke", "key", "keys", "key-name", "key-id"].iter().any(|like| is_same(like, name))
        || is_near("key", name)
}

/// Whether one of Jepsen's loggers wrote this line: `INFO [2024-03-05 10:00:01,123] main - jepsen.core …`.
pub(super) fn is_of_jepsen_logger(record: &str) -> bool {
    let words = record.split_whitespace().take(PREFIX_WORDS_MAX).take_while(|word| !word.starts_with(['{', ':', '"']));
    words.skip_while(|word| !LEVELS.contains(word)).any(|word| word.starts_with("jepsen."))
}

/// The fields of a record in any format.
fn map(record: &str) -> Result<Option<Datum>, Problem> {
    let message = Prefix::of(record).message;
    if message.starts_with('{') {
        return only_map(message).map(Some).map_err(|error| Problem::Syntax(error.to_string()));
    }
    if let Some(columns) = columns(record)? {
        return Ok(Some(columns));
    }
    match first_map(record).map(|at| only_map(&record[at..])) {
        Some(Ok(map)) => Ok(Some(map)),
        Some(Err(problem)) if mentions_call(record) => Err(Problem::Syntax(problem.to_string())),
        None if mentions_call(record) => Err(Problem::Syntax("expected a call to begin with `{`".to_owned())),
        Some(Err(_)) | None => Ok(None),
    }
}

fn first_map(record: &str) -> Option<usize> {
    let begins_map = |at: &usize| record[at + 1..].trim_ascii_start().starts_with(edn::NOTATION.key_starts);
    record.match_indices('{').map(|(at, _)| at).find(begins_map)
}

fn only_map(text: &str) -> Result<Datum, edn::SyntaxError> {
    let (map, rest) = edn::value(text)?;
    if mentions_call(rest) { Err(edn::SyntaxError::SecondCall) } else { Ok(map) }
}

/// Whether a text has the fields of a call. Skipping it could change the verdict.
fn mentions_call(text: &str) -> bool {
    [[":process ", ":type :"], ["\"process\"", "\"type\""]].iter().any(|all| all.iter().all(|one| text.contains(one)))
}

/// `INFO jepsen.util - 3 :ok :cas [1 2]`: any prefix, then process, type, function, value, and perhaps an error.
fn columns(line: &str) -> Result<Option<Datum>, Problem> {
    let is_type = |at: usize| {
        let ends_word = |rest: &str| rest.is_empty() || rest.starts_with(char::is_whitespace);
        PHASES.iter().any(|(word, _)| line[at + 1..].strip_prefix(word).is_some_and(ends_word))
    };
    let mut colons = line[..first_map(line).unwrap_or(line.len())].match_indices(':').map(|(at, _)| at);
    let Some(start) = colons.find(|at| line[..*at].ends_with(char::is_whitespace) && is_type(*at)) else {
        return Ok(None);
    };
    let process = line[..start].split_whitespace().next_back().unwrap_or_default();
    if process.parse::<u64>().is_err() {
        return Ok(None);
    }
    let mut entries = vec![(Datum::word("process"), Datum::word(process))];
    let mut rest = &line[start..];
    for name in ["type", "f", "value"] {
        let datum;
        (datum, rest) = edn::edn_value(rest).map_err(|error| Problem::Syntax(error.to_string()))?;
        entries.push((Datum::word(name), datum));
    }
    Ok(Some(Datum::map(entries)))
}
