//! The lines of a history: Jepsen's EDN and text, and JSON.

use serde_json::{Value as Json, json};

use super::edn;
use super::object::text;
use crate::logs::mapping::translate::word;
use crate::logs::text::fields::{Fields, Form};
use crate::logs::text::parsed::Parsed;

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
const KEYS: [&str; 5] = ["process", "type", "f", "value", "key"];

/// The invocation or the completion of a call.
#[derive(Debug)]
pub(super) struct Event {
    pub(super) process: String,
    pub(super) phase: Phase,
    pub(super) function: String,
    pub(super) key: Option<String>,
    /// `None` if the line has no such field.
    pub(super) value: Option<Json>,
}

/// Why a line gives no event.
pub(super) enum Problem {
    /// It may have been cut off.
    Syntax(String),
    Content(String),
}

impl Event {
    /// `None` for a line of the nemesis or of another program.
    pub(super) fn parse(line: &str) -> Result<Option<Self>, Problem> {
        let Some(json) = object(line)? else { return Ok(None) };
        let field = |name: &str| json.get(name).and_then(text).map(|text| text.trim_start_matches(':').to_owned());
        if field("process").as_deref() == Some("nemesis") || ["process", "f"].map(field) == [None, None] {
            return Ok(None);
        }
        let others =
            json.as_object().into_iter().flatten().map(|(key, _)| key.as_str()).filter(|key| !KEYS.contains(key));
        let required = |name| {
            field(name).ok_or_else(|| {
                let near = crate::nearest::nearest(name, others.clone()).map(|near| format!(", not `{near}`"));
                Problem::Content(format!("expected the field `{name}`{}", near.unwrap_or_default()))
            })
        };
        Ok(Some(Self {
            process: required("process")?,
            phase: word("type", &required("type")?, &PHASES).map_err(Problem::Content)?,
            function: required("f")?,
            key: json.get("key").and_then(text),
            value: json.get("value").cloned(),
        }))
    }
}

/// The fields of a line in any format.
fn object(line: &str) -> Result<Option<Json>, Problem> {
    let Fields { members, form, prefix } = Fields::parse(line).map_err(Problem::Content)?;
    let message = prefix.message;
    let is_edn = message.starts_with("#jepsen")
        || message.strip_prefix('{').is_some_and(|rest| rest.trim_start().starts_with(':'));
    match form {
        // In an indented list, the tag of a record is apart from its map.
        _ if is_edn && message.contains('{') => {
            edn::value(message).map(|(json, _)| Some(json)).map_err(Problem::Syntax)
        }
        Form::Broken(problem) => Err(Problem::Syntax(problem)),
        Form::Json => Ok(Some(Parsed::Object(members).to_json())),
        Form::Pairs | Form::Text => match columns(line)? {
            None if form == Form::Pairs && message.ends_with('}') => Ok(Some(Parsed::Object(members).to_json())),
            json => Ok(json),
        },
    }
}

/// `INFO jepsen.util - 3 :ok :cas [1 2]`: any prefix, then process, type, function, value, and perhaps an error.
fn columns(line: &str) -> Result<Option<Json>, Problem> {
    let is_type = |rest: &str| PHASES.iter().any(|(word, _)| rest[1..].split(char::is_whitespace).next() == Some(word));
    let start =
        line.match_indices(':').find(|(at, _)| line[..*at].ends_with(char::is_whitespace) && is_type(&line[*at..]));
    let Some((start, _)) = start else { return Ok(None) };
    let process = line[..start].split_whitespace().next_back().unwrap_or_default();
    if process.parse::<u64>().is_err() {
        return Ok(None);
    }
    let (phase, rest) = edn::value(&line[start..]).map_err(Problem::Syntax)?;
    let (function, rest) = edn::value(rest).map_err(Problem::Syntax)?;
    let (value, _) = edn::value(rest).map_err(Problem::Syntax)?;
    Ok(Some(json!({ "process": process, "type": phase, "f": function, "value": value })))
}
