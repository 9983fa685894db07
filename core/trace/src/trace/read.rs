//! Parses trace files.

use serde_json::Value as Json;
use thiserror::Error;

use super::{FORMAT, Trace, VERSION};

/// Why a trace file cannot be read.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum TraceError {
    /// The file ends prematurely.
    #[error("{file}:{line}:{column}: the trace ends too early: the file is truncated")]
    Truncated {
        /// The file.
        file: String,
        /// Line, from 1.
        line: usize,
        /// Column, from 1; 0 before the first.
        column: usize,
    },
    /// The text is not JSON.
    #[error("{file}:{line}:{column}: not JSON: {why}; a trace is one JSON object")]
    NotJson {
        /// The file.
        file: String,
        /// Line, from 1.
        line: usize,
        /// Column, from 1; 0 before the first.
        column: usize,
        /// The parser's message.
        why: String,
    },
    /// The file is JSON but has no trace header.
    #[error("{file}: not a trace: {found}; expected a JSON object with \"format\": \"{FORMAT}\" and a \"version\"")]
    NotATrace {
        /// The file.
        file: String,
        /// What there is instead.
        found: String,
    },
    /// The format version is not supported.
    #[error(
        "{file}: version {found} of the trace format; quorate {} reads version {VERSION}",
        env!("CARGO_PKG_VERSION")
    )]
    OtherVersion {
        /// The file.
        file: String,
        /// The version in the file.
        found: String,
    },
    /// A field is missing or invalid.
    #[error("{file}:{line}:{column}: not a trace of version {VERSION}: {why}")]
    Malformed {
        /// The file.
        file: String,
        /// Line, from 1. For a missing field, this is the end of its object.
        line: usize,
        /// Column, from 1; 0 before the first.
        column: usize,
        /// What is wrong, and what was expected.
        why: String,
    },
}

impl Trace {
    /// Parses a trace file. `file` is its name in error messages.
    ///
    /// # Errors
    /// See [`TraceError`].
    #[inline] // Optimising the derived parser is slow, so that is left to callers that want it.
    pub fn parse(text: &str, file: &str) -> Result<Self, TraceError> {
        let json: Json = serde_json::from_str(text).map_err(|error| syntax_error(&error, file))?;
        check_heading(&json, file)?;
        let parsed = serde_json::from_str(text).map(Self::without_former_tasks);
        parsed.map_err(|error| TraceError::Malformed {
            file: file.to_owned(),
            line: error.line(),
            column: error.column(),
            why: match what(&error) {
                // The syntax is valid, so this message means that serde expected an enum's name.
                why if why == "expected value" => "expected a string".to_owned(),
                why => why,
            },
        })
    }

    /// Older traces of a model in Python have the position of `run` in the field `_run`. States no longer show it.
    fn without_former_tasks(mut self) -> Self {
        if std::path::Path::new(&self.instance.protocol).extension().is_some_and(|extension| extension == "py") {
            for node in &mut self.start.nodes {
                if let Some(quorate_system::system::Value::Record { fields, .. }) = &mut node.state {
                    fields.retain(|(name, _)| name != "_run");
                }
            }
            self.steps.iter_mut().for_each(|step| step.changes.retain(|change| !change.path.starts_with("_run")));
        }
        self
    }
}

fn syntax_error(error: &serde_json::Error, file: &str) -> TraceError {
    let file = file.to_owned();
    let line = error.line();
    let column = error.column();
    if error.is_eof() {
        TraceError::Truncated { file, line, column }
    } else {
        TraceError::NotJson { file, line, column, why: what(error) }
    }
}

/// Checks the format and version, before the rest is parsed.
fn check_heading(json: &Json, file: &str) -> Result<(), TraceError> {
    let not_a_trace = |found: String| Err(TraceError::NotATrace { file: file.to_owned(), found });
    match (json.get("format"), json.get("version")) {
        _ if !json.is_object() => not_a_trace(format!("it is {}", sort(json))),
        (None, _) => not_a_trace("it has no \"format\"".to_owned()),
        (Some(format), _) if format != FORMAT => not_a_trace(format!("its \"format\" is {format}")),
        (Some(_), None) => not_a_trace("it has no \"version\"".to_owned()),
        (Some(_), Some(version)) if version != VERSION => {
            Err(TraceError::OtherVersion { file: file.to_owned(), found: version.to_string() })
        }
        (Some(_), Some(_)) => Ok(()),
    }
}

fn sort(json: &Json) -> &'static str {
    match json {
        Json::Null => "null",
        Json::Bool(_) => "true or false",
        Json::Number(_) => "a number",
        Json::String(_) => "a string",
        Json::Array(_) => "a list",
        Json::Object(_) => "an object",
    }
}

/// The parser's message without its trailing position.
pub(super) fn what(error: &serde_json::Error) -> String {
    let message = error.to_string();
    let place = format!(" at line {} column {}", error.line(), error.column());
    message.trim_suffix(&place).to_owned()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use quorate_test_support::damage::{config, damaged};
    use serde_json::json;

    use super::super::script::{deadlock, instance, lease};
    use super::super::story;
    use super::*;

    fn text() -> String {
        let system = lease();
        Trace::of(&system, &system.path(), &instance(), 0).to_json()
    }

    fn message(text: &str) -> String {
        Trace::parse(text, "a.json").unwrap_err().to_string()
    }

    fn without(member: &str) -> String {
        let mut json: Json = serde_json::from_str(&text()).unwrap();
        json.as_object_mut().unwrap().shift_remove(member).unwrap();
        json.to_string()
    }

    #[test]
    fn file_format_is_stable() {
        let system = deadlock();
        insta::assert_snapshot!(Trace::of(&system, &system.path(), &instance(), 0).to_json(), @r#"
        {
          "format": "quorate-trace",
          "version": 1,
          "quorate": "0.10.0",
          "instance": {
            "protocol": "lease",
            "params": {
              "clients": 2
            },
            "deviations": [
              "forget-holder"
            ],
            "environment": {
              "network": "unordered",
              "no_op": "wait",
              "loss": {
                "total": 1,
                "of": []
              },
              "duplicates": {
                "total": 0,
                "of": []
              },
              "crashes": {
                "total": 1,
                "at_once": "unlimited",
                "of": [],
                "restart": true,
                "in_flight": "kept"
              }
            }
          },
          "property": "somebody-wins",
          "kind": "no-deadlock",
          "verdict": "violated",
          "claim": "a game ends with a winner",
          "evidence": "player waits for a 1",
          "start": {
            "nodes": [
              {
                "name": "coin",
                "state": {
                  "side": null
                },
                "timers": [
                  "Flip"
                ],
                "choices": {}
              },
              {
                "name": "player",
                "state": [],
                "timers": [],
                "choices": {}
              }
            ],
            "network": [],
            "history": null,
            "budgets": {
              "duplicates": 1
            }
          },
          "steps": [
            {
              "action": {
                "kind": "timeout",
                "node": "coin",
                "timer": "Flip"
              },
              "changes": [
                {
                  "node": "coin",
                  "part": "timers",
                  "path": "",
                  "before": "Flip"
                },
                {
                  "node": "coin",
                  "part": "choices",
                  "path": "side",
                  "after": [
                    1,
                    2
                  ]
                }
              ],
              "sent": []
            },
            {
              "action": {
                "kind": "choose",
                "node": "coin",
                "key": "side",
                "choice": 2
              },
              "changes": [
                {
                  "node": "coin",
                  "part": "state",
                  "path": "[side]",
                  "before": null,
                  "after": 2
                },
                {
                  "node": "coin",
                  "part": "storage",
                  "path": "",
                  "after": 2
                },
                {
                  "node": "coin",
                  "part": "choices",
                  "path": "side",
                  "before": [
                    1,
                    2
                  ]
                }
              ],
              "sent": [
                {
                  "from": "coin",
                  "to": "player",
                  "message": 2
                }
              ]
            },
            {
              "action": {
                "kind": "duplicate",
                "from": "coin",
                "to": "player",
                "message": 2
              },
              "changes": [
                {
                  "node": "player",
                  "part": "state",
                  "path": "[0]",
                  "after": 2
                }
              ],
              "sent": []
            }
          ]
        }
        "#);
    }

    #[test]
    fn a_file_cut_off_anywhere_is_an_error_and_never_a_trace() {
        let text = text();
        for end in 0..text.trim_end().len() {
            match Trace::parse(&text[..end], "a.json") {
                Err(TraceError::Truncated { .. }) => {}
                other => panic!("cut at {end}: {other:?}"),
            }
        }
        insta::assert_snapshot!(
            message(&text[..60]),
            @"a.json:4:13: the trace ends too early: the file is truncated"
        );
    }

    #[test]
    fn other_files_are_rejected_with_a_reason() {
        insta::assert_snapshot!(
            message("protocol = \"paxos\""),
            @"a.json:1:1: not JSON: expected value; a trace is one JSON object"
        );
        insta::assert_snapshot!(
            message("[1, 2]"),
            @r#"a.json: not a trace: it is a list; expected a JSON object with "format": "quorate-trace" and a "version""#
        );
        insta::assert_snapshot!(
            message("{}"),
            @r#"a.json: not a trace: it has no "format"; expected a JSON object with "format": "quorate-trace" and a "version""#
        );
        insta::assert_snapshot!(
            message("{\"format\": \"itf\", \"version\": 1}"),
            @r#"a.json: not a trace: its "format" is "itf"; expected a JSON object with "format": "quorate-trace" and a "version""#
        );
        insta::assert_snapshot!(
            message(&without("format")),
            @r#"a.json: not a trace: it has no "format"; expected a JSON object with "format": "quorate-trace" and a "version""#
        );
        insta::assert_snapshot!(
            message(&without("version")),
            @r#"a.json: not a trace: it has no "version"; expected a JSON object with "format": "quorate-trace" and a "version""#
        );
    }

    #[test]
    fn version_error_names_both_versions() {
        insta::assert_snapshot!(
            message("{\"format\": \"quorate-trace\", \"version\": 2}"),
            @"a.json: version 2 of the trace format; quorate 0.10.0 reads version 1"
        );
        insta::assert_snapshot!(
            message("{\"format\": \"quorate-trace\", \"version\": \"x\"}"),
            @r#"a.json: version "x" of the trace format; quorate 0.10.0 reads version 1"#
        );
    }

    #[test]
    fn a_member_that_is_missing_or_wrong_is_named_with_its_place() {
        insta::assert_snapshot!(
            message(&without("steps")),
            @"a.json:1:992: not a trace of version 1: missing field `steps`"
        );
        let text = text();
        insta::assert_snapshot!(
            message(&text.replacen("\"deliver\"", "\"devour\"", 1)),
            @"a.json:95:24: not a trace of version 1: unknown variant `devour`, expected one of `deliver`, `timeout`, `choose`, `restart`, `resume`, `heal`, `tick`, `drop`, `duplicate`, `corrupt`, `crash`, `lose-save`, `lose-saves`, `crash-within`, `tear-save`, `pause`, `partition`, `drift`"
        );
        insta::assert_snapshot!(
            message(&text.replacen("\"to\"", "\"two\"", 1)),
            @"a.json:75:7: not a trace of version 1: missing field `to`"
        );
        insta::assert_snapshot!(
            message(&text.replacen("\"always\"", "7", 1)),
            @"a.json:34:11: not a trace of version 1: expected a string"
        );
    }

    #[test]
    fn members_that_are_not_known_are_ignored() {
        let mut json: Json = serde_json::from_str(&text()).unwrap();
        json["colour"] = json!("red");
        assert_eq!(Trace::parse(&json.to_string(), "a.json"), Trace::parse(&text(), "a.json"));
    }

    proptest! {
        #![proptest_config(config())]

        #[test]
        fn damaged_trace_is_rejected_or_round_trips(text in damaged(text())) {
            match Trace::parse(&text, "a.json") {
                Err(error) => prop_assert!(error.to_string().starts_with("a.json:"), "{}", error),
                Ok(trace) => {
                    story(&trace);
                    let written = trace.to_json();
                    prop_assert_eq!(Trace::parse(&written, "a.json").unwrap(), trace);
                }
            }
        }

        #[test]
        fn arbitrary_strings_round_trip(words in any::<String>()) {
            let mut trace = Trace::parse(&text(), "a.json").unwrap();
            (trace.evidence, trace.claim) = (words.clone(), words.clone());
            trace.instance.deviations.push(words);
            prop_assert_eq!(Trace::parse(&trace.to_json(), "a.json").unwrap(), trace);
        }
    }
}
