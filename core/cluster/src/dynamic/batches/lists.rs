//! The lists in the requests and answers of batches.

use crate::dynamic::Term;

pub(super) fn list(items: impl IntoIterator<Item = Term>) -> Term {
    Term::List(items.into_iter().collect())
}

pub(super) fn items(list: &Term) -> Option<&[Term]> {
    if let Term::List(items) = list { Some(items) } else { None }
}

/// The item of a table whose index is a number in an answer.
pub(super) fn item_at<'a, T>(table: &'a [T], index: &Term) -> Option<&'a T> {
    if let Term::Int(index) = index { table.get(usize::try_from(*index).ok()?) } else { None }
}
