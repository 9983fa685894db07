//! The calls of clients, if the history contains [`Operations`](crate::model::Operations).

use quorate_core::model;
use quorate_core::system::Value;
use quorate_core::trace::shown_calls;
use serde::Serialize;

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

fn in_history(history: &Value) -> Vec<Call> {
    let call = |(client, turn, model::Call { operation, answer, .. }): (&Value, _, _)| Call {
        client: client.to_string(),
        turn,
        operation,
        answer,
        invoked: 0,
        returned: None,
    };
    shown_calls(history).into_iter().map(call).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use quorate_core::model::{CallFact, History, Operations};
    use quorate_core::system::words::for_display;

    use super::*;
    use crate::Id;

    #[test]
    fn a_record_with_the_name_and_the_fields_of_a_call_is_no_call() {
        #[derive(Serialize)]
        struct Call {
            operation: u8,
            after: u8,
            answer: u8,
            returned: bool,
        }
        let own = BTreeMap::from([(Id::from(0), vec![Call { operation: 1, after: 0, answer: 2, returned: true }])]);
        assert_eq!(in_history(&for_display(|| Value::of(&own))), []);
        let mut real = Operations::<u8, Option<u8>>::default();
        real.record(&CallFact::Invoked(Id::from(0), 1));
        real.record(&CallFact::Returned(Id::from(0), None));
        let calls = in_history(&for_display(|| Value::of(&real)));
        assert_eq!(Vec::from_iter(calls.into_iter().map(|call| call.answer)), [Some(Value::None)]);
    }
}
