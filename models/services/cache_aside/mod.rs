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

quorate::protocol! {
    /// Cache-aside: a cache in front of a database.
    pub protocol CacheAside;
    source "Nishtala et al., Scaling Memcache at Facebook (NSDI 2013), sections 2, 3.2.1 and 4.1, \
            https://www.usenix.org/conference/nsdi13/technical-sessions/presentation/nishtala";
    modelled "readers that fill the cache after a miss, writers that delete before, after or twice, or set; fills with \
              and without tokens or versions; expiry; lost messages, writers that crash";
    left_out "other keys; tokens for one reader at a time, which spare the database; lagging database replicas";

    /// The readers and writers, and their strategies.
    params {
        /// Number of readers.
        readers = 2 in 1..=3,
        /// How often each reads.
        reads = 1 in 1..=3,
        /// Number of writers, each of which writes once.
        writers = 1 in 1..=2,
        /// Which fills the cache accepts.
        fill = Fill::Lease,
        /// What a writer does to the cache.
        write = Invalidation::DeleteAfter,
        /// Whether the cache's state for a key expires.
        expires = false,
        /// How many ticks the second delete waits; 0 for any moment.
        wait = 0 in 0..=10,
        /// How often a writer sends an unacknowledged request to the cache, at most.
        tries = 1 in 1..=3,
    }

    /// Mistakes of the cache or a writer.
    deviations {
        /// The cache issues tokens, but accepts a fill without one.
        IgnoreToken breaks fresh_after_write,
        /// A delete voids no tokens.
        KeepTokens breaks fresh_after_write,
        /// The cache does not remember the version of a delete.
        ForgetVersion breaks fresh_after_write,
        /// A writer returns before the cache has answered.
        GoOnFirst breaks fresh_after_write,
        /// A writer does not retry its request to the cache.
        SayOnce breaks stale_passes,
    }

    role cache: Member = Member::Cache(Cache { fill: params.fill, expires: params.expires, deviations });
    role database: Member = Member::Database;
    role reader: [Member; params.readers] = Member::Reader(Reader { cache, database, reads: params.reads });
    role writer: [Member; params.writers] =
        Member::Writer(Writer { cache, database, params: params.clone(), deviations });
    properties properties::all();

    labels {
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
