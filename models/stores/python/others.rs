//! etcd in Python.

use quorate::dynamic::Term;
use quorate::model::Refusal;

use super::hosted::{Hosted, Outcome, dict, item, or_default};
use crate::plain::{Plain, tagged, tuple};
use crate::server::Word;
use crate::server::etcd::{self, Etcd, Relation, Target};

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
}
