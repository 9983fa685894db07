//! What a store needs to serve a model in Python.

use quorate::dynamic::Term;

use crate::deadlines::Deadlines;
use crate::plain::Plain;
use crate::server::{Effects, Note, Session};
use crate::service::clients::Client;
use crate::service::{Service, Setting};

/// A value, or the name of an exception and its argument.
pub(super) type Outcome = Result<Term, (&'static str, Term)>;

/// The terms of a store. `None` stands for a term of another form.
#[allow(unused_variables, reason = "the defaults ignore their arguments")]
pub(super) trait Hosted: Service<Step: Plain> {
    const CLIENT: Client;

    type Options: Default;

    /// Reads a record with the options that the model has stated.
    fn options(stated: &Term) -> Option<Self::Options>;

    /// The `stored` of the request is `null` at the first start, and `live` after each start.
    fn load(request: &Term, live: &Term, options: Self::Options, setting: Setting) -> Option<Self>;

    /// `stored` and `live`.
    fn save(&self) -> (Term, Term);

    fn request(command: &Term) -> Option<Self::Request>;

    fn outcome(reply: Self::Reply) -> Outcome;

    /// Executes a command of a user's method. [`Self::end_script`] follows the last one.
    fn serve_in_script(&mut self, session: Session, request: &Self::Request) -> Effects<Self::Reply> {
        self.serve(session, request)
    }

    fn end_script(&mut self) -> Effects<Self::Reply> {
        Effects::default()
    }

    /// What `stored` would be after each part of a request that may change one key several times.
    fn stages(&self, session: Session, request: &Self::Request) -> Vec<Term> {
        Vec::new()
    }

    /// Handles the deadlines that have passed in a pause, if the server does that before a command.
    fn catch_up(&mut self) -> Effects<Self::Reply> {
        Effects::default()
    }

    /// The functions and rows whose results were missing. Only the first is certainly needed.
    fn needs(&self) -> Vec<Term> {
        Vec::new()
    }

    /// Refuses a request whose values would be other ones on a real server.
    fn check(&self, request: &Self::Request) {}

    /// Where the reply to a request has depended on the order of unique tokens. `self` is the store after it.
    fn fixed_order(&self, request: &Self::Request) -> Option<Note> {
        None
    }
}

/// An option that the model may have stated.
pub(super) fn stated_or<T: Plain>(term: &Term, default: T) -> Option<T> {
    Option::read(term).map(|stated| stated.unwrap_or(default))
}

/// An item of a [`dict`] that is left out while it is 0.
pub(super) fn unless_zero(name: &'static str, count: u32) -> Option<(&'static str, Term)> {
    (count > 0).then(|| (name, count.term()))
}

/// A term that is `null` at first.
pub(super) fn or_default<T: Plain + Default>(term: &Term) -> Option<T> {
    Option::read(term).map(Option::unwrap_or_default)
}

/// A dict of Python.
pub(super) fn dict(entries: impl IntoIterator<Item = (&'static str, Term)>) -> Term {
    Term::map(entries.into_iter().map(|(key, value)| (key.into(), value)).collect())
}

/// An item of a [`dict`], or `null`.
pub(super) fn item<'a>(dict: &'a Term, key: &str) -> &'a Term {
    let entries = if let Term::Map { entries, .. } = dict { &entries[..] } else { &[] };
    entries
        .iter()
        .find(|(other, _)| matches!(other, Term::Text(text) if **text == *key))
        .map_or(&Term::Null, |(_, value)| value)
}

/// The item of `stored` with the [`Deadlines`]. A store without a clock lacks it.
const DEADLINES: &str = "left_ms";

pub(super) fn load_deadlines<K: Plain + Ord>(stored: &Term) -> Option<Deadlines<K>> {
    Plain::read(item(stored, DEADLINES)).map(Deadlines)
}

pub(super) fn save_deadlines<K: Plain + Ord>(deadlines: &Deadlines<K>) -> Option<(&'static str, Term)> {
    deadlines.0.as_ref().map(|times| (DEADLINES, times.term()))
}
