//! Cache-aside: readers fill a cache with values from the database, and writers invalidate it.
//!
//! **Source.** Rajesh Nishtala et al., [*Scaling Memcache at Facebook*] (NSDI 2013): section 2 (look-aside, and that a
//! write deletes and does not set), 3.2.1 (leases against stale sets), 4.1 (a delete that is lost with its writer is
//! replayed from the database log).
//!
//! **Modelled.** One key. Readers that query the cache, on a miss the database, and then fill the cache; writers that
//! write to the database and invalidate the cache before, after or both; a cache that accepts every fill, only those
//! with a token that no delete has voided, or only those that are no older than the last delete; entries that expire.
//! Each reply names its request, so duplicates and replies from before a crash are recognised.
//!
//! **Guarantee.** With tokens and a delete after the write, no entry is stale once the writer returns. The other
//! strategies are there for comparison.
//!
//! **Not modelled.** Other keys. Issuing tokens to one reader at a time: it prevents a thundering herd, and does not
//! affect staleness. Database replicas: a lagging one returns old rows, as a slow reader does. Duplicate writes: a
//! connection does not produce them. With `duplicates = 1` no delete follows the second write, and `stale-passes` is
//! violated.
//!
//! | file | what |
//! |---|---|
//! | `message` | messages, timers, what is on disk |
//! | `cache` | the cache |
//! | `reader` | a miss, and the fill after it |
//! | `writer` | a write, and what is done to the cache |
//! | `member` | all as one actor, and the database |
//! | `properties` | the properties |
//!
//! [*Scaling Memcache at Facebook*]: https://www.usenix.org/conference/nsdi13/technical-sessions/presentation/nishtala

mod cache;
mod member;
mod message;
mod properties;
mod reader;
mod writer;

use quorate::Id;
use quorate::model::{Deviations, Property, Protocol, ProtocolInfo, Roster};

pub use cache::{Cache, CacheState};
pub use member::{Member, State};
pub use message::{Call, Commands, Msg, Saved, Timer};
pub use reader::{Reader, ReaderState, Stage};
pub use writer::{Writer, WriterState};

quorate::choice_param! {
    /// Which fills a cache accepts.
    pub enum Fill {
        /// All.
        Plain = "plain",
        /// Those with a token issued since the last delete (section 3.2.1).
        Lease = "lease",
        /// Those that are at least as new as the version of the last delete.
        Versioned = "versioned",
    }
}

quorate::choice_param! {
    /// What a writer does to the cache.
    pub enum Invalidation {
        /// It deletes the entry once the database has the write.
        DeleteAfter = "delete-after",
        /// It deletes the entry, and then writes.
        DeleteBefore = "delete-before",
        /// It deletes the entry, writes, returns, and deletes again some time later.
        DeleteTwice = "delete-twice",
        /// It sets the entry once the database has the write.
        SetAfter = "set-after",
    }
}

quorate::params! {
    /// The readers and writers, and their strategies.
    pub struct Params {
        /// Number of readers.
        pub readers: usize = 2, in 1..=3;
        /// How often each reads.
        pub reads: usize = 1, in 1..=3;
        /// Number of writers, each of which writes once.
        pub writers: usize = 1, in 1..=2;
        /// Which fills the cache accepts.
        pub fill: Fill = Fill::Lease;
        /// What a writer does to the cache.
        pub write: Invalidation = Invalidation::DeleteAfter;
        /// Whether the cache's state for a key expires.
        pub expires: bool = false;
        /// How many ticks the second delete waits; 0 for any moment.
        pub wait: usize = 0, in 0..=10;
        /// How often a writer sends an unacknowledged request to the cache, at most.
        pub tries: usize = 1, in 1..=3;
    }
}

quorate::deviations! {
    /// Mistakes of the cache or a writer.
    pub enum Deviation {
        /// The cache issues tokens, but accepts a fill without one.
        IgnoreToken = "ignore-token" breaks "fresh-after-write";
        /// A delete voids no tokens.
        KeepTokens = "keep-tokens" breaks "fresh-after-write";
        /// The cache does not remember the version of a delete.
        ForgetVersion = "forget-version" breaks "fresh-after-write";
        /// A writer returns before the cache has answered.
        GoOnFirst = "go-on-first" breaks "fresh-after-write";
        /// A writer does not retry its request to the cache.
        SayOnce = "say-once" breaks "stale-passes";
    }
}

/// A cache beside a database, with these parameters and deviations.
#[derive(Clone, Debug)]
pub struct CacheAside {
    params: Params,
    deviations: Deviations<Deviation>,
}

impl Protocol for CacheAside {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "cache-aside",
        title: "Cache-aside: a cache in front of a database",
        source: "Nishtala et al., Scaling Memcache at Facebook (NSDI 2013), sections 2, 3.2.1 and 4.1, \
                 https://www.usenix.org/conference/nsdi13/technical-sessions/presentation/nishtala",
        modelled: "readers that fill the cache after a miss, writers that delete before, after or twice, or set; fills \
                   with and without tokens or versions; expiry; lost messages, writers that crash",
        left_out: "other keys; tokens for one reader at a time, which spare the database; lagging database replicas",
    };

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Member;
    type History = ();

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        Ok(Self { params, deviations })
    }

    fn roster(&self) -> Roster<Member> {
        let (params, deviations) = (&self.params, self.deviations);
        let (cache, database) = (Id::from(0), Id::from(1));
        let reader = Reader { cache, database, reads: params.reads };
        let writer = Writer { cache, database, params: params.clone(), deviations };
        Roster::new()
            .role("cache", [Member::Cache(Cache { fill: params.fill, expires: params.expires, deviations })])
            .role("database", [Member::Database])
            .role("reader", vec![Member::Reader(reader); params.readers])
            .role("writer", vec![Member::Writer(writer); params.writers])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    quorate::labels! {
        message {
            Msg::Get(_) => "get",
            Msg::Hit { version, .. } => "hit: version {version}",
            Msg::Miss { token: 0, .. } => "miss",
            Msg::Miss { token, .. } => "miss, lease {token}",
            Msg::Fill { version, token: 0 } => "fill with version {version}",
            Msg::Fill { version, token } => "fill with version {version}, lease {token}",
            Msg::Delete { version, .. } => "delete, after version {version}",
            Msg::Set { version, .. } => "set version {version}",
            Msg::Seen(_) => "ok",
            Msg::Query(_) => "SELECT",
            Msg::Row { version, .. } => "row: version {version}",
            Msg::Write(_) => "UPDATE",
            Msg::Written { version, .. } => "updated to version {version}",
        }
        timer {
            Timer::Expire => "the key expires",
            Timer::Again => "retries",
            Timer::Later => "the second delete is due",
        }
        note {
            (State::Cache(before), State::Cache(after)) if before.entry != after.entry =>
                Some(after.entry.map_or("evicts the key".to_owned(), |version| format!("caches version {version}"))),
            (State::Database(_), State::Database(_)) | (State::Reader(_), State::Reader(_)) => Some(String::new()),
        }
    }
}
