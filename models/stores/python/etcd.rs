//! etcd in Python.

use quorate::dynamic::Term;
use quorate::model::Refusal;

use super::hosted::{Hosted, Outcome, dict, item, or_default, stated_or, unless_zero};
use crate::plain::{Plain, plain, tagged, tuple};
use crate::server::Word;
use crate::server::etcd::{self, Etcd, Relation, Target};
use crate::service::Setting;
use crate::service::clients::Client;
use crate::service::clients::python::PYTHON_ETCD3;
use crate::service::etcd::{Options, Server, Step};

plain! {
    enum Step { MissRenewal(lease), Compact }
}

impl Hosted for Server {
    const CLIENT: Client = PYTHON_ETCD3;

    type Options = Options;

    fn options(stated: &Term) -> Option<Options> {
        let usual = Options::default();
        Some(Options {
            expiries: Plain::read(&stated["expiries"])?,
            min_ttl_ms: stated_or(&stated["min_ttl_ms"], usual.min_ttl_ms)?,
            revokes_within_ms: stated_or(&stated["revokes_within_ms"], usual.revokes_within_ms)?,
            compacts: stated_or(&stated["compacts"], usual.compacts)?,
        })
    }

    fn load(request: &Term, live: &Term, options: Options, setting: Setting) -> Option<Self> {
        let stored = &request["stored"];
        let (watches, future_watches) = or_default(live)?;
        let etcd = Etcd {
            keys: or_default(item(stored, "keys"))?,
            revision: stated_or(item(stored, "revision"), Etcd::default().revision)?,
            leases: or_default(item(stored, "leases"))?,
            granted: or_default(item(stored, "granted"))?,
            history: Plain::read(item(stored, "history"))?,
            watches,
            future_watches,
        };
        let [expired_count, compacted] = ["expired", "compacted"].map(|key| or_default(item(stored, key)));
        Some(Self { options, setting, etcd, expired_count: expired_count?, compacted: compacted? })
    }

    fn save(&self) -> (Term, Term) {
        let Etcd { keys, revision, leases, granted, history, watches, future_watches } = &self.etcd;
        let parts = [
            Some(("keys", keys.term())),
            Some(("revision", revision.term())),
            Some(("leases", leases.term())),
            Some(("granted", granted.term())),
            history.as_ref().map(|history| ("history", history.term())),
            unless_zero("expired", self.expired_count),
            unless_zero("compacted", self.compacted),
        ];
        (dict(parts.into_iter().flatten()), (watches.term(), future_watches.term()).term())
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
            etcd::Reply::LeaseNotFound => return Err(("LeaseNotFound", reply.to_string().term())),
            etcd::Reply::Compacted(revision) => return Err(("RevisionCompactedError", revision.term())),
            etcd::Reply::DuplicateKey => Refusal::new("etcd rejects a transaction that writes a key twice").raise(),
            etcd::Reply::Put(found) => found.term(),
            etcd::Reply::Deleted(key, revision) => {
                tuple([key.term(), Term::Null, Term::Int(0), revision.term(), Term::Int(0), Term::Null])
            }
        })
    }
}
