//! The states in the requests and answers of batches. Each value of a field is written once.
//!
//! The states `{"a": 7, "b": [1]}` and `{"a": 8, "b": [1]}` have this form. An index is `null` where a state lacks the field.
//!
//! ```json
//! {"count": 2, "fields": {"a": {"values": [7, 8], "indices": [0, 1]}, "b": {"values": [[1]], "indices": [0, 0]}}}
//! ```

use indexmap::{IndexMap, IndexSet};
use rustc_hash::FxBuildHasher;

use super::lists::{item_at, items, list};
use crate::dynamic::Term;

/// One field of all states.
struct Column<'a> {
    values: IndexSet<&'a Term, FxBuildHasher>,
    /// By state.
    indices: Vec<Term>,
}

pub(super) fn columns_of<'a>(states: impl ExactSizeIterator<Item = &'a Term>) -> Term {
    let count = states.len();
    let mut columns = IndexMap::<&'static str, Column<'a>, FxBuildHasher>::default();
    for (row, state) in states.enumerate() {
        for (name, value) in state.fields() {
            let empty = || Column { values: IndexSet::default(), indices: vec![Term::Null; count] };
            let column = columns.entry(name).or_insert_with(empty);
            column.indices[row] = Term::Int(column.values.insert_full(value).0 as i64);
        }
    }

    let fields = columns.into_iter().map(|(name, Column { values, indices })| {
        (name, Term::record([("values", list(values.into_iter().cloned())), ("indices", list(indices))]))
    });
    Term::record([("count", Term::Int(count as i64)), ("fields", Term::record(fields))])
}

/// The states share their values. Returns `None` if the columns are invalid.
pub(super) fn states_in(columns: &Term) -> Option<Vec<Term>> {
    let Term::Int(count) = columns["count"] else { return None };
    let mut fields = Vec::new();
    for (name, column) in columns["fields"].fields() {
        fields.push((*name, items(&column["values"])?, items(&column["indices"])?));
    }

    let mut states = Vec::new();
    let mut record = Vec::new();
    for row in 0..usize::try_from(count).ok()? {
        for (name, values, indices) in &fields {
            match indices.get(row)? {
                Term::Null => {}
                index => record.push((*name, item_at(values, index)?.clone())),
            }
        }
        // The columns are in the order of their names.
        states.push(Term::Record { fields: record.drain(..).collect() });
    }
    Some(states)
}
