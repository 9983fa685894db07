//! Redis in Python. A hash is a dict, a list is a list, and a set is a set.

use quorate::dynamic::Term;
use quorate::model::Refusal;

use super::hosted::{Hosted, Outcome, dict, item, or_default};
use crate::plain::{Plain, tagged};
use crate::server::Word;
use crate::server::redis::{Data, Redis, Reply, Request};

impl Plain for Data {
    fn term(&self) -> Term {
        match self {
            Self::Text(text) => text.term(),
            Self::Hash(fields) => Term::map(fields.iter().map(|(name, value)| (name.term(), value.term())).collect()),
            Self::List(items) => Term::List(items.iter().map(Word::term).collect()),
            Self::Set(members) => members.term(),
        }
    }

    fn read(term: &Term) -> Option<Self> {
        match term {
            Term::Map { entries, .. } => {
                let fields = entries.iter().map(|(name, value)| Word::read(name).zip(Word::read(value)));
                fields.collect::<Option<_>>().map(Self::Hash)
            }
            Term::List(_) => Plain::read(term).map(Self::List),
            Term::Set { is_frozen: false, .. } => Plain::read(term).map(Self::Set),
            _ => Word::read(term).map(Self::Text),
        }
    }
}

fn words(command: &Term) -> Option<Vec<Word>> {
    let is_string = |word: &Term| *word != Term::Null && matches!(Data::read(word), Some(Data::Text(_)));
    if !crate::plain::items(command)?.iter().all(is_string) {
        Refusal::new("a key or a value of Redis cannot be None, a list, a dict or a set; use a tuple").raise();
    }
    Plain::read(command)
}

fn value(reply: Reply) -> Outcome {
    Ok(match reply {
        Reply::Nil => Term::Null,
        Reply::Status(status) => status.term(),
        Reply::Error(message) => return Err(("ResponseError", message)),
        Reply::Number(number) => number.term(),
        Reply::Text(text) => text.term(),
        // Like redis-py, a transaction raises its first error, although the other commands have run.
        Reply::Array(items) => Term::Tuple(items.into_iter().map(value).collect::<Result<_, _>>()?),
    })
}

impl Hosted for Redis {
    fn load(stored: &Term, live: &Term, _: &Term) -> Option<Self> {
        let mut redis = Self::default();
        (redis.keys.data, redis.keys.ttls_ms) = (or_default(item(stored, "data"))?, or_default(item(stored, "ttl"))?);
        (redis.watches, redis.subscriptions) = or_default(live)?;
        Some(redis)
    }

    fn save(&self) -> (Term, Term) {
        let stored = dict([("data", self.keys.data.term()), ("ttl", self.keys.ttls_ms.term())]);
        (stored, (self.watches.term(), self.subscriptions.term()).term())
    }

    fn request(command: &Term) -> Option<Request> {
        match tagged(command)? {
            ("MULTI", all) => all.iter().map(words).collect::<Option<_>>().map(Request::Transaction),
            _ => words(command).map(Request::Command),
        }
    }

    fn outcome(reply: Reply) -> Outcome {
        value(reply)
    }
}
