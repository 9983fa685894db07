//! The properties.

use quorate::Id;
use quorate::model::{Node, Operations, Property};
use quorate::system::Evidence;

use super::{Abd, Member, Phase, State, Tagged};
use crate::replication::register::{Operation, Register, Value};

/// All properties.
pub(super) fn all() -> Vec<Property<Abd>> {
    vec![
        Property::always("linearizable", "Reads and writes are linearizable").by_history(not_linearizable),
        Property::eventually_always("answered", "Every read and write is answered while a majority of servers is up")
            .by_nodes(is_done, unanswered),
        Property::sometimes("differ", "Two servers have different values").by_nodes(value, differ),
        Property::sometimes("read-while-written", "A read returns a value whose write is still open")
            .by_history(read_while_written),
        Property::sometimes("done", "All operations are answered").by_nodes(is_done, |abd, done| {
            unanswered(abd, done).is_none().then(|| Evidence::new("all reads and writes are answered"))
        }),
    ]
}

fn not_linearizable(_: &Abd, calls: &Operations<Operation, Value>) -> Option<Evidence> {
    let holds = calls.is_linearizable(Register::default());
    (!holds).then(|| Evidence::new(format!("these calls are not linearizable: {calls}")))
}

/// Whether a client has no operation left; a server has none.
fn is_done(_: &Abd, node: &Node<'_, Member>) -> bool {
    node.state.and_then(State::client).is_none_or(|client| client.phase == Phase::Done)
}

fn unanswered(_: &Abd, done: &[bool]) -> Option<Evidence> {
    let client = done.iter().position(|done| !done)?;
    Some(Evidence::new(format!("an operation of {:?} is not answered", Id::from(client))))
}

fn value(_: &Abd, node: &Node<'_, Member>) -> Option<Value> {
    match node.state? {
        State::Server(Tagged { value, .. }) => Some(*value),
        State::Client(_) => None,
    }
}

fn differ(_: &Abd, values: &[Option<Value>]) -> Option<Evidence> {
    let mut values = values.iter().flatten();
    let first = values.next()?;
    let other = values.find(|value| *value != first)?;
    Some(Evidence::new(format!("one server has {first}, another {other}")))
}

fn read_while_written(_: &Abd, calls: &Operations<Operation, Value>) -> Option<Evidence> {
    let open = calls.calls().filter(|(_, call)| call.answer.is_none());
    let mut written = open.filter_map(|(_, call)| match call.operation {
        Operation::Write(value) => Some(value),
        Operation::Read => None,
    });
    let is_read =
        |value: &Value| calls.calls().any(|(_, call)| call.operation == Operation::Read && call.answer == Some(*value));
    let value = written.find(is_read)?;
    Some(Evidence::new(format!("{value} is read while its write is open")))
}
