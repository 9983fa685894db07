//! The object store in Python.

use std::collections::BTreeMap;

use quorate::dynamic::Term;

use super::hosted::{Hosted, Outcome, or_default, stated_or};
use crate::objects::{Ask, Bucket, Condition, ETag, Reply};
use crate::plain::{Plain, plain, tagged, tuple};
use crate::server::{Effects, Session, Word};
use crate::service::Setting;
use crate::service::bucket::{End, Listing, Options, Server, Write};
use crate::service::clients::Client;
use crate::service::clients::python::BOTO3;

plain! {
    enum ETag<Word> { Digest(content), Write(number) }
    enum Condition<Word> { Always, IfNoneMatch, IfMatch(tag) }
    struct Write { session, ask }
    struct Listing { session, prefix, results }
    enum End { Write(session), List(session, keys) }
}

impl Plain for Ask<Word> {
    fn term(&self) -> Term {
        match self {
            Self::Get(key) => ("Get", key.clone()).term(),
            Self::Head(key) => ("Head", key.clone()).term(),
            Self::List(prefix) => ("List", prefix.clone()).term(),
            Self::Put { key, content, condition } => {
                tuple(["Put".into(), key.term(), content.term(), condition.term()])
            }
            Self::Delete { key, if_match } => tuple(["Delete".into(), key.term(), if_match.term()]),
        }
    }

    fn read(term: &Term) -> Option<Self> {
        Some(match tagged(term)? {
            ("Get", [key]) => Self::Get(Plain::read(key)?),
            ("Head", [key]) => Self::Head(Plain::read(key)?),
            ("List", [prefix]) => Self::List(Plain::read(prefix)?),
            ("Put", [key, content, when]) => Self::put(String::read(key)?, Plain::read(content)?, Plain::read(when)?),
            ("Delete", [key, tag]) => Self::Delete { key: Plain::read(key)?, if_match: Plain::read(tag)? },
            _ => return None,
        })
    }
}

impl Hosted for Server {
    const CLIENT: Client = BOTO3;

    type Options = Options;

    fn options(stated: &Term) -> Option<Options> {
        let usual = Options::default();
        let has_conflicts = stated_or(&stated["conflicts"], usual.has_conflicts)?;
        Some(Options { has_conflicts, has_pages: stated_or(&stated["pages"], usual.has_pages)? })
    }

    /// The library refuses a condition that the source does not show, and states no conflicts for a model without any.
    fn load(request: &Term, live: &Term, options: Options, setting: Setting) -> Option<Self> {
        let objects: BTreeMap<String, Word> = or_default(&request["stored"])?;
        let bucket = objects.into_iter().fold(Bucket::default(), |bucket, (key, content)| bucket.with(key, content));
        let (writes, listings) = or_default(live)?;
        Some(Self { options, setting: Setting { has_all_races: true, ..setting }, bucket, writes, listings })
    }

    fn save(&self) -> (Term, Term) {
        let objects = self.bucket.under("").map(|(key, content)| (key.into(), content.term()));
        let is_idle = self.writes.is_empty() && self.listings.is_empty();
        let live = if is_idle { Term::Null } else { tuple([self.writes.term(), self.listings.term()]) };
        (Term::map(objects.collect()), live)
    }

    fn request(command: &Term) -> Option<Ask<Word>> {
        Plain::read(command)
    }

    fn outcome(reply: Reply<Word>) -> Outcome {
        Ok(match reply {
            Reply::Object { content, tag } => (content, tag).term(),
            Reply::Listed(found) => tuple(found.iter().map(|(key, _)| key.term())),
            Reply::Keys(keys) => keys.term(),
            Reply::Stored(tag) => tag.term(),
            Reply::Head(meta) => meta.tag.term(),
            Reply::Deleted => Term::Bool(true),
            Reply::NotFound => Term::Null,
            Reply::Conflict => return Err(("ConditionalRequestConflict", reply.to_string().term())),
            Reply::PreconditionFailed => return Err(("PreconditionFailed", reply.to_string().term())),
            Reply::InternalError => unreachable!("in Python the status 500 is a lost request or answer"),
        })
    }

    fn serve_in_script(&mut self, session: Session, ask: &Ask<Word>) -> Effects<Reply<Word>> {
        self.execute(session, ask)
    }
}
