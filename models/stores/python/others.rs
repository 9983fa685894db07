//! etcd, the queue and the object store in Python.

use std::collections::BTreeMap;

use quorate::dynamic::Term;
use quorate::model::Refusal;

use super::hosted::{Caveat, Hosted, Outcome, dict, item, load_deadlines, or_default, save_deadlines};
use crate::objects::{self, Ask, Bucket, Condition, ETag};
use crate::plain::{Plain, plain, tagged, tuple};
use crate::server::etcd::{self, Etcd, Relation, Target};
use crate::server::queue::{self, Queue};
use crate::server::{Session, Word};

impl Hosted for Etcd {
    fn load(stored: &Term, live: &Term, _: &Term) -> Option<Self> {
        let (watches, future_watches) = or_default(live)?;
        Some(Self {
            keys: or_default(item(stored, "keys"))?,
            revision: Option::read(item(stored, "revision"))?.unwrap_or(Self::default().revision),
            leases: or_default(item(stored, "leases"))?,
            granted: or_default(item(stored, "granted"))?,
            history: Plain::read(item(stored, "history"))?,
            watches,
            future_watches,
        })
    }

    fn save(&self) -> (Term, Term) {
        let parts = [
            ("keys", self.keys.term()),
            ("revision", self.revision.term()),
            ("leases", self.leases.term()),
            ("granted", self.granted.term()),
        ];
        let history = self.history.as_ref().map(|history| ("history", history.term()));
        (dict(parts.into_iter().chain(history)), (self.watches.term(), self.future_watches.term()).term())
    }

    fn request(command: &Term) -> Option<etcd::Request> {
        Some(match tagged(command)? {
            ("Txn", [compare, success, failure]) => {
                let compare: Vec<(Word, Relation, Target)> = Plain::read(compare)?;
                if compare.iter().any(|it| matches!(it, (_, Relation::Less | Relation::Greater, Target::Value(_)))) {
                    Refusal::new("etcd orders values as bytes, which they are not in Python; use `==` or `!=`").raise();
                }
                etcd::Request::Txn { compare, success: Plain::read(success)?, failure: Plain::read(failure)? }
            }
            ("Grant", [ms]) => etcd::Request::Grant(Plain::read(ms)?),
            ("KeepAlive", [lease]) => etcd::Request::KeepAlive(Plain::read(lease)?),
            ("Revoke", [lease]) => etcd::Request::Revoke(Plain::read(lease)?),
            ("Watch", [range]) => etcd::Request::Watch(Plain::read(range)?),
            ("WatchFrom", [range, first]) => etcd::Request::WatchFrom(Plain::read(range)?, Plain::read(first)?),
            ("ListAndWatch", [range]) => etcd::Request::ListAndWatch(Plain::read(range)?),
            _ => return None,
        })
    }

    fn outcome(reply: etcd::Reply) -> Outcome {
        Ok(match reply {
            etcd::Reply::Txn { revision, succeeded, found } => (succeeded, revision, found).term(),
            etcd::Reply::Granted(lease) => lease.term(),
            etcd::Reply::Done => Term::Null,
            etcd::Reply::LeaseNotFound => return Err(("LeaseNotFound", reply.to_string())),
            etcd::Reply::DuplicateKey => Refusal::new("etcd rejects a transaction that writes a key twice").raise(),
            etcd::Reply::Put(found) => found.term(),
            etcd::Reply::Deleted(key, revision) => {
                tuple([key.term(), Term::Null, Term::Int(0), revision.term(), Term::Int(0), Term::Null])
            }
        })
    }

    fn caveats(&self, request: Option<&etcd::Request>, _: &[(Session, etcd::Reply)]) -> Vec<Caveat> {
        let is_past = matches!(request, Some(etcd::Request::WatchFrom(_, first)) if (1..self.revision).contains(first));
        Caveat::those([(is_past, Caveat::NotExplored("a watch of etcd that fails because its revision is compacted"))])
    }
}

impl Hosted for Queue {
    fn load(stored: &Term, live: &Term, _: &Term) -> Option<Self> {
        let (hidden, receivers) = or_default(live)?;
        let messages = or_default(item(stored, "messages"))?;
        let count = or_default(item(stored, "count"))?;
        Some(Self { messages, count, hidden, deadlines: load_deadlines(stored)?, receivers })
    }

    fn save(&self) -> (Term, Term) {
        let parts = [("messages", self.messages.term()), ("count", self.count.term())];
        let stored = dict(parts.into_iter().chain(save_deadlines(&self.deadlines)));
        (stored, (self.hidden.term(), self.receivers.term()).term())
    }

    fn request(command: &Term) -> Option<queue::Request> {
        Plain::read(command)
    }

    fn outcome(reply: queue::Reply) -> Outcome {
        Ok(match reply {
            queue::Reply::Queued(number) => number.term(),
            queue::Reply::Message(number, body) => (number, body).term(),
            queue::Reply::Empty => Term::Null,
            queue::Reply::Done(flag) => flag.term(),
        })
    }
}

plain! {
    enum ETag<Word> { Digest(content), Write(number) }
    enum Condition<Word> { Always, IfNoneMatch, IfMatch(tag) }
}

impl Hosted for Bucket<Word> {
    fn load(stored: &Term, _: &Term, _: &Term) -> Option<Self> {
        let objects: BTreeMap<String, Word> = or_default(stored)?;
        Some(objects.into_iter().fold(Self::default(), |bucket, (key, content)| bucket.with(key, content)))
    }

    fn save(&self) -> (Term, Term) {
        (Term::map(self.under("").map(|(key, content)| (key.into(), content.term())).collect()), Term::Null)
    }

    fn request(command: &Term) -> Option<Ask<Word>> {
        Some(match tagged(command)? {
            ("Get", [key]) => Ask::Get(Plain::read(key)?),
            ("List", [prefix]) => Ask::List(Plain::read(prefix)?),
            ("Put", [key, content, when]) => Ask::put(String::read(key)?, Plain::read(content)?, Plain::read(when)?),
            ("Delete", [key, tag]) => Ask::Delete { key: Plain::read(key)?, if_match: Plain::read(tag)? },
            _ => return None,
        })
    }

    fn outcome(reply: objects::Reply<Word>) -> Outcome {
        Ok(match reply {
            objects::Reply::Object { content, tag } => (content, tag).term(),
            objects::Reply::Listed(found) => tuple(found.iter().map(|(key, _)| key.term())),
            objects::Reply::Stored(tag) => tag.term(),
            objects::Reply::Head(meta) => meta.tag.term(),
            objects::Reply::Deleted => Term::Bool(true),
            objects::Reply::NotFound => Term::Null,
            objects::Reply::PreconditionFailed => return Err(("PreconditionFailed", reply.to_string())),
            objects::Reply::Conflict | objects::Reply::InternalError => unreachable!("Python injects no such faults"),
        })
    }

    fn caveats(&self, request: Option<&Ask<Word>>, _: &[(Session, Self::Reply)]) -> Vec<Caveat> {
        let is_conditional = match request {
            Some(Ask::Put { condition, .. }) => *condition != Condition::Always,
            other => matches!(other, Some(Ask::Delete { if_match: Some(_), .. })),
        };
        Caveat::those([(
            is_conditional,
            Caveat::NotExplored("a conditional write that S3 fails with the status 409 or 500"),
        )])
    }
}
