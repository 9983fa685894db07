//! Redis with its persistence, a budget of expiries, and notices that come late.
//!
//! # The budget
//!
//! Take a lock that a client sets with `EX 30`. In an untimed check its timer could fire at any moment, again and again.
//! With a budget the key has no timer while that client is connected, and expires only by a detour that spends the budget.
//! When the connection closes the key gets its timer, so the lock of a dead client is still freed.
//!
//! # Late notices
//!
//! After 30 s no command finds that key. But Redis looks for expired keys by sampling, and only then notifies the channel
//! `__keyspace__`. So an expiry has two steps here: the key goes, and its notice follows. An untimed check needs none of
//! this, because an event of a stream can arrive at any later moment.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Display, Formatter};

use quorate::Id;
use quorate::model::{CountDown, Refusal};

use super::{Saving, Service, Setting};
use crate::server::redis::{Redis, Reply, Request, WRITES};
use crate::server::{Effects, Expiry, Session, Store, Word};

const READS: [&str; 20] = [
    "EXISTS",
    "GET",
    "HEXISTS",
    "HGET",
    "HGETALL",
    "HLEN",
    "LLEN",
    "LRANGE",
    "MGET",
    "PING",
    "SCARD",
    "SISMEMBER",
    "ZCARD",
    "ZCOUNT",
    "ZRANGE",
    "ZRANGEBYSCORE",
    "ZRANK",
    "ZREVRANGE",
    "ZREVRANK",
    "ZSCORE",
];

const UNSTATED_DELAY: &str = "Redis notifies of an expiry only when it finds the key, which takes longer the more keys it \
    has; state the longest delay, as in `Redis.one(notice_delay=1)` or `stores::Redis.notice_delay_ms(1000)`, or assume none \
    with a delay of 0";

/// What Redis has after a restart.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
pub enum Durability {
    /// The keys as they were at any earlier moment. A server without a configuration takes such snapshots, and with
    /// `appendfsync everysec` it loses as much in a power failure.
    #[default]
    Snapshots,
    /// Its first contents.
    None,
    /// All keys.
    Always,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Options {
    pub(crate) durability: Durability,
    /// How many keys may expire early. With `None`, each key of an untimed check may expire at any moment.
    pub(crate) expiries: Option<u32>,
    /// The longest time between the deadline of a key and its notice.
    pub(crate) notice_delay_ms: Option<u32>,
}

/// The detour in which this key spends the budget.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, quorate::Rename)]
pub(crate) struct ExpireEarly(pub(crate) Word);

impl Display for ExpireEarly {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{} expires early", self.0)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Server {
    pub(crate) options: Options,
    pub(crate) setting: Setting,
    pub(crate) redis: Redis,
    /// The early expiries since the last start.
    pub(crate) expired_count: u32,
    /// The keys that the budget applies to. In an untimed check, each has the client that has last set its time.
    pub(crate) kept_keys: BTreeMap<Word, Option<Id>>,
    /// The expired keys whose notices are to come.
    pub(crate) unnotified: BTreeSet<Word>,
}

/// The first word of a plain command, in capitals.
pub(crate) fn name_of(request: &Request) -> Option<String> {
    if let Request::Command(words) = request { words.first().map(Word::upper) } else { None }
}

impl Server {
    /// Applies the budget to the timers of keys. `client` has sent the command that has changed them.
    pub(crate) fn within_budget(&mut self, client: Option<Id>, mut effects: Effects<Reply>) -> Effects<Reply> {
        if self.options.expiries.is_none() {
            return effects;
        }

        for (expiry, time) in &mut effects.timers {
            let Expiry::Key(key) = expiry else { continue };
            self.kept_keys.remove(key);
            if time.is_some() && self.setting.is_timed {
                // The timer runs as usual, so it does not matter whose key this is.
                self.kept_keys.insert(key.clone(), None);
            } else if let Some(client) = client.filter(|it| time.is_some() && self.setting.clients.contains(*it)) {
                self.kept_keys.insert(key.clone(), Some(client));
                *time = None;
            }
        }
        effects
    }

    /// Removes a key, and sets the timer of its notice.
    fn expire_silently(&mut self, key: &Word, delay_ms: u32) -> Effects<Reply> {
        // If the key has been written again since an earlier expiry, Redis has found that expiry then at the latest.
        let is_new = self.unnotified.insert(key.clone());
        let mut effects = if is_new { Effects::default() } else { self.redis.notify_of(key.clone()) };

        effects.timers.extend(self.redis.expire_key(key).timers);
        effects.timers.push((Expiry::Notice(key.clone()), Some(0..=delay_ms.into())));
        effects
    }

    /// The delay grows with the number of keys on the server, so no default would be right.
    fn require_notice_delay(&self, request: &Request) {
        let Request::Command(words) = request else { return };
        let hears_expiries = || name_of(request).as_deref() == Some("SUBSCRIBE") && words.contains(&WRITES.into());
        if self.setting.is_timed && self.options.notice_delay_ms.is_none() && hears_expiries() {
            Refusal::new(UNSTATED_DELAY).raise();
        }
    }
}

impl CountDown for Server {
    fn count_down(&mut self, ms: u32) {
        self.redis.count_down(ms);
    }
}

impl Store for Server {
    type Request = Request;
    type Reply = Reply;

    fn serve(&mut self, session: Session, request: &Request) -> Effects<Reply> {
        self.require_notice_delay(request);
        let effects = self.redis.serve(session, request);
        self.within_budget(Some(session.client()), effects)
    }

    fn disconnect(&mut self, session: Session) -> Effects<Reply> {
        self.redis.disconnect(session)
    }

    fn expire(&mut self, expiry: &Expiry) -> Effects<Reply> {
        let effects = match (expiry, self.options.notice_delay_ms) {
            (Expiry::Key(key), Some(delay_ms @ 1..)) if self.setting.is_timed => self.expire_silently(key, delay_ms),
            (Expiry::Notice(key), _) => {
                self.unnotified.remove(key);
                self.redis.notify_of(key.clone())
            }
            _ => self.redis.expire(expiry),
        };
        self.within_budget(None, effects)
    }

    fn restart(&mut self) -> Effects<Reply> {
        *self = Self { options: self.options, setting: self.setting, redis: self.redis.clone(), ..Self::default() };
        let effects = self.redis.restart();
        self.within_budget(None, effects)
    }

    fn has_session(&self, session: Session) -> bool {
        self.redis.has_session(session)
    }

    fn changes_since(&self, before: &Self) -> String {
        self.redis.changes_since(&before.redis)
    }
}

impl Service for Server {
    type Step = ExpireEarly;

    fn setting(&self) -> &Setting {
        &self.setting
    }

    fn is_read(&self, request: &Request) -> bool {
        name_of(request).is_some_and(|name| READS.contains(&name.as_str()))
    }

    /// `PUBLISH` counts a subscriber until the server has closed its connection.
    fn lingers(&self, session: Session) -> bool {
        self.redis.subscriptions.iter().any(|(subscriber, _)| *subscriber == session)
    }

    fn lose(&mut self, client: Id) -> Effects<Reply> {
        let released = self.kept_keys.extract_if(.., |_, keeper| *keeper == Some(client));
        Effects { timers: released.map(|(key, _)| (Expiry::Key(key), Some(0..=0))).collect(), ..Effects::default() }
    }

    /// Only a restart reads the disk, so without crashes the moment of a save makes no difference.
    fn saving(&self) -> Saving {
        match self.options.durability {
            Durability::Always => Saving::AtOnce,
            Durability::Snapshots if self.setting.may_crash => Saving::Later,
            Durability::Snapshots | Durability::None => Saving::Never,
        }
    }

    fn detours(&self) -> Vec<ExpireEarly> {
        let has_budget = self.options.expiries.is_some_and(|most| self.expired_count < most);
        self.kept_keys.keys().filter(|_| has_budget).cloned().map(ExpireEarly).collect()
    }

    fn take(&mut self, ExpireEarly(key): &ExpireEarly) -> Option<Effects<Reply>> {
        self.expired_count += 1;
        Some(self.expire(&Expiry::Key(key.clone())))
    }
}
