//! A bucket of Amazon S3, with the requests that take more than one step.
//!
//! [`Bucket`] executes a request at once. Here a write and a list *begin* when they arrive, and *end* in a later step, which is a
//! [choice](Service::choices). Other requests can come in between.
//!
//! # The status 409
//!
//! A conditional write may fail with 409 if it overlaps another write of its key (`If-Match` and `If-None-Match` of
//! `PutObject` in the API reference). So a client that is alone never gets 409, and each 409 has another write that succeeds,
//! unless its request is lost.
//!
//! Only a write that is about to succeed takes two steps, and a conditional write of its key that arrives between them gets
//! 409. Each other outcome of an overlap is that of another order of arrival. So a write that fails changes no state.
//!
//! # Pages
//!
//! S3 may end a page before any key (`MaxKeys` of `ListObjectsV2`), and each page shows the keys of its own moment.
//! Say that a list begins with the key `b`, and then a client puts `a` and deletes `b`. A page that ends between the two
//! keys, before the put, and a second page after the delete give an empty list.
//!
//! A step for each page would have to guess where later writes will land. So a list keeps the *results* that it can
//! still have. After a write, each of them may be cut at any key, and continue with the keys of the new moment.

use std::collections::BTreeSet;
use std::fmt::{self, Display, Formatter};

use super::{Fate, Service, Setting};
use crate::objects::overlaps::{continue_list, written_key};
use crate::objects::{Ask, Bucket, Reply};
use crate::server::{Effects, Note, Session, Store, Word};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Options {
    pub(crate) has_conflicts: bool,
    pub(crate) has_pages: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self { has_conflicts: true, has_pages: true }
    }
}

/// A write that has begun. Invariant: a key has at most one.
#[derive(Clone, Debug, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Write {
    pub(crate) session: Session,
    pub(crate) ask: Ask<Word>,
}

/// A list that has begun.
#[derive(Clone, Debug, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Listing {
    pub(crate) session: Session,
    pub(crate) prefix: String,
    /// Each is sorted.
    pub(crate) results: BTreeSet<Vec<String>>,
}

/// How a request ends.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub(crate) enum End {
    Write(Session),
    List(Session, Vec<String>),
}

impl Display for End {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Write(session) => write!(f, "the write of {:?} ends", session.client()),
            Self::List(session, _) => write!(f, "the last page of the list of {:?}", session.client()),
        }
    }
}

fn keys_under(bucket: &Bucket<Word>, prefix: &str) -> Vec<String> {
    bucket.under(prefix).map(|(key, _)| key.to_owned()).collect()
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Server {
    pub(crate) options: Options,
    pub(crate) setting: Setting,
    pub(crate) bucket: Bucket<Word>,
    /// In the order of their keys.
    pub(crate) writes: Vec<Write>,
    /// Oldest first.
    pub(crate) listings: Vec<Listing>,
}

impl Server {
    /// Executes a request in one step. The lists that have begun notice it if it writes.
    pub(crate) fn execute(&mut self, session: Session, ask: &Ask<Word>) -> Effects<Reply<Word>> {
        let reply = match ask {
            Ask::List(prefix) => Reply::Keys(keys_under(&self.bucket, prefix)),
            _ => self.bucket.apply(ask),
        };
        if matches!(reply, Reply::Stored(_) | Reply::Deleted) {
            for listing in &mut self.listings {
                continue_list(&mut listing.results, &keys_under(&self.bucket, &listing.prefix), String::as_str);
            }
        }
        vec![(session, reply)].into()
    }

    /// Whether a write of the key that this request writes has begun.
    fn overlaps(&self, ask: &Ask<Word>) -> bool {
        self.writes.iter().any(|write| written_key(&write.ask) == written_key(ask))
    }

    /// Whether a request is a write that others can overlap.
    fn takes_time(&self, ask: &Ask<Word>) -> bool {
        self.options.has_conflicts
            && self.setting.has_all_races
            && written_key(ask).is_some()
            && !self.overlaps(ask)
            && self.bucket.refusal(ask).is_none()
    }

    /// The order of different keys has no effect, so it must not distinguish states.
    fn begin_write(&mut self, session: Session, ask: &Ask<Word>) {
        let place = self.writes.partition_point(|write| written_key(&write.ask) < written_key(ask));
        self.writes.insert(place, Write { session, ask: ask.clone() });
    }

    fn remove_write(&mut self, session: Session) -> Option<Write> {
        self.writes.extract_if(.., |write| write.session == session).next()
    }
}

impl Store for Server {
    type Request = Ask<Word>;
    type Reply = Reply<Word>;

    fn serve(&mut self, session: Session, ask: &Ask<Word>) -> Effects<Reply<Word>> {
        match ask {
            Ask::List(prefix) if self.options.has_pages => {
                let results = [keys_under(&self.bucket, prefix)].into();
                self.listings.push(Listing { session, prefix: prefix.clone(), results });
            }
            _ if self.takes_time(ask) => self.begin_write(session, ask),
            _ if ask.is_conditional() && self.overlaps(ask) => {
                return vec![(session, Reply::Conflict)].into();
            }
            _ => {
                // Only a write with a condition can notice that another one takes time.
                let mut effects = self.execute(session, ask);
                let lacks_conflicts = self.options.has_conflicts && !self.setting.has_all_races;
                effects.notes.extend((lacks_conflicts && ask.is_conditional()).then_some(Note::WithholdsRaces));
                return effects;
            }
        }
        Effects::default()
    }

    fn disconnect(&mut self, session: Session) -> Effects<Reply<Word>> {
        self.remove_write(session);
        self.listings.retain(|listing| listing.session != session);
        Effects::default()
    }

    fn restart(&mut self) -> Effects<Reply<Word>> {
        self.writes.clear();
        self.listings.clear();
        Effects::default()
    }

    fn has_session(&self, session: Session) -> bool {
        self.writes.iter().any(|it| it.session == session) || self.listings.iter().any(|it| it.session == session)
    }

    fn changes_since(&self, before: &Self) -> String {
        self.bucket.changes_since(&before.bucket)
    }
}

impl Service for Server {
    type Step = End;

    fn setting(&self) -> &Setting {
        &self.setting
    }

    fn is_read(&self, ask: &Ask<Word>) -> bool {
        matches!(ask, Ask::Get(_) | Ask::Head(_)) || matches!(ask, Ask::List(_)) && !self.options.has_pages
    }

    fn fate(&self, ask: &Ask<Word>, _: bool) -> Fate {
        if written_key(ask).is_some() { Fate::Late } else { Fate::Lost }
    }

    fn only_reads(&self, session: Session) -> bool {
        self.listings.iter().any(|listing| listing.session == session)
    }

    fn choices(&self) -> Vec<Vec<End>> {
        let of_writes = self.writes.iter().map(|write| vec![End::Write(write.session)]);
        let ends =
            |listing: &Listing| listing.results.iter().map(|it| End::List(listing.session, it.clone())).collect();
        of_writes.chain(self.listings.iter().map(ends)).collect()
    }

    fn take(&mut self, end: &End) -> Option<Effects<Reply<Word>>> {
        Some(match end {
            End::Write(session) => {
                let write = self.remove_write(*session)?;
                self.execute(*session, &write.ask)
            }
            End::List(session, keys) => {
                self.listings.retain(|listing| listing.session != *session);
                vec![(*session, Reply::Keys(keys.clone()))].into()
            }
        })
    }
}
