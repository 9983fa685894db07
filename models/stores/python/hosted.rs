//! What a store needs to serve a model in Python.

use quorate::dynamic::Term;

use crate::plain::Plain;
use crate::server::Store;

/// A value, or the name of an exception and its message.
pub(super) type Outcome = Result<Term, (&'static str, String)>;

/// The terms of a store. `None` stands for a term of another form.
pub(super) trait Hosted: Store {
    /// `stored` is `null` at the first start, and `live` after each start.
    fn load(stored: &Term, live: &Term, request: &Term) -> Option<Self>;

    /// `stored` and `live`.
    fn save(&self) -> (Term, Term);

    fn request(command: &Term) -> Option<Self::Request>;

    fn outcome(reply: Self::Reply) -> Outcome;

    /// The first function and row whose result was missing.
    fn needs(&self) -> Option<Term> {
        None
    }
}

/// A term that is `null` at first.
pub(super) fn or_default<T: Plain + Default>(term: &Term) -> Option<T> {
    Option::read(term).map(Option::unwrap_or_default)
}

/// A dict of Python.
pub(super) fn dict<const N: usize>(entries: [(&str, Term); N]) -> Term {
    Term::map(entries.into_iter().map(|(key, value)| (key.into(), value)).collect())
}

/// An item of a [`dict`], or `null`.
pub(super) fn item<'a>(dict: &'a Term, key: &str) -> &'a Term {
    let entries = if let Term::Map { entries, .. } = dict { &entries[..] } else { &[] };
    entries.iter().find(|(other, _)| *other == key.into()).map_or(&Term::Null, |(_, value)| value)
}
