//! The calls of clients, if the history contains [`Operations`](crate::model::Operations).
//!
//! They are recognised by shape: a map from nodes to lists of records with `operation`, `after` and `answer`.

use serde::Serialize;

use super::diagram::Event;
use crate::system::Value;

/// One call of one client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Call {
    /// The client's name.
    pub client: String,
    /// Which of the client's calls it is, from 0.
    pub turn: usize,
    /// The operation.
    pub operation: Value,
    /// The response; `None` while the call is pending.
    pub answer: Option<Value>,
    /// The row in which it was invoked.
    pub invoked: usize,
    /// The row in which it returned.
    pub returned: Option<usize>,
}

/// Adds what the history in a row has to the calls of a run, which are sorted by client.
pub(super) fn add_calls(calls: &mut Vec<Call>, row: usize, history: &Value) {
    for seen in in_history(history) {
        match calls.binary_search_by(|call| (&call.client, call.turn).cmp(&(&seen.client, seen.turn))) {
            Err(at) => calls.insert(at, Call { invoked: row, returned: seen.answer.as_ref().map(|_| row), ..seen }),
            Ok(at) if calls[at].answer.is_none() && seen.answer.is_some() => {
                calls[at].answer = seen.answer;
                calls[at].returned = Some(row);
            }
            Ok(_) => {}
        }
    }
}

/// In a recorded history each step is a call or a return. It is replayed with timers, which readers need not see.
pub(super) fn show_as_history(calls: &[Call], events: &mut [Event], sentences: Vec<&mut String>) {
    let kind = |row: usize| {
        let is_invoked = calls.iter().any(|call| call.invoked == row);
        let returns = calls.iter().any(|call| call.returned == Some(row));
        (is_invoked != returns).then_some(if returns { "return" } else { "invoke" })
    };
    let client = |row| calls.iter().find(|call| call.invoked == row || call.returned == Some(row));
    if events.iter().zip(1..).any(|(event, row)| event.kind != "local" || !event.is_local || kind(row).is_none()) {
        return;
    }
    for ((event, sentence), row) in events.iter_mut().zip(sentences).zip(1..) {
        let (Some(kind), Some(call)) = (kind(row), client(row)) else { continue };
        event.kind = kind;
        *sentence = format!("{}: {}", call.client, event.label);
    }
}

fn in_history(value: &Value) -> Vec<Call> {
    match value {
        Value::Map(entries) if entries.iter().any(|(_, of_key)| has_calls(of_key)) => {
            entries.iter().flat_map(|(client, of_client)| of_one(&client.to_string(), of_client)).collect()
        }
        Value::Record { fields, .. } => fields.iter().flat_map(|(_, field)| in_history(field)).collect(),
        Value::Unit
        | Value::None
        | Value::Bool(_)
        | Value::Int(_)
        | Value::Text(_)
        | Value::Node(_)
        | Value::Name(_)
        | Value::Seq(_)
        | Value::Tuple(_)
        | Value::Map(_)
        | Value::Variant { .. } => Vec::new(),
    }
}

fn has_calls(value: &Value) -> bool {
    matches!(value, Value::Seq(members) if members.iter().any(|member| call_parts(member).is_some()))
}

fn of_one(client: &str, value: &Value) -> Vec<Call> {
    let Value::Seq(members) = value else { return Vec::new() };
    let call = |(turn, member): (usize, &Value)| {
        let (operation, answer) = call_parts(member)?;
        Some(Call { client: client.to_owned(), turn, operation, answer, invoked: 0, returned: None })
    };
    members.iter().enumerate().filter_map(call).collect()
}

fn call_parts(value: &Value) -> Option<(Value, Option<Value>)> {
    let Value::Record { fields, .. } = value else { return None };
    let field = |name: &str| fields.iter().find(|(field, _)| field == name).map(|(_, value)| value.clone());
    field("after")?;
    let has_returned = field("returned") == Some(Value::Bool(true));
    Some((field("operation")?, field("answer").filter(|answer| has_returned || *answer != Value::None)))
}
