//! Which fields, members and name does a value of the model have?
//!
//! A log need not know how the model's types are nested. `Vote(Ballot { term: 2 })` has the name `Vote`, and the field
//! `term`, just as `Vote { term: 2 }` has. It also has one member, the ballot.

use quorate_system::system::{Payload, Value};

/// The named fields of a struct or variant. A variant around one value has the fields of that value.
pub(in crate::logs) fn fields(value: &Value) -> &[(String, Value)] {
    match value {
        Value::Record { fields, .. } | Value::Variant { payload: Payload::Fields(fields), .. } => fields,
        _ => wrapped(value).map_or(&[], fields),
    }
}

/// The value inside a variant that has exactly one, without a name.
pub(super) fn wrapped(value: &Value) -> Option<&Value> {
    match value {
        Value::Variant { payload: Payload::Values(values), .. } if values.len() == 1 => values.first(),
        _ => None,
    }
}

/// The parts that a list, a tuple or a variant has by position.
pub(super) fn members(value: &Value) -> Option<&[Value]> {
    match value {
        Value::Seq(members) | Value::Tuple(members) | Value::Variant { payload: Payload::Values(members), .. } => {
            Some(members)
        }
        _ => None,
    }
}

/// The name of a message or a timer.
pub(in crate::logs) fn name_of(value: &Value) -> Option<&str> {
    match value {
        Value::Variant { name, .. } | Value::Record { name, .. } | Value::Text(name) => Some(name),
        _ => None,
    }
}
