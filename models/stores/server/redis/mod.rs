//! A Redis server: strings, hashes, lists, sets and sorted sets, expiry, transactions, and publish and subscribe.
//!
//! Source: the command pages of redis.io. `quorate conform redis` compares the model with the server. A command that
//! the model lacks is a [`Refusal`].
//!
//! | group | commands |
//! |---|---|
//! | keys | `DEL`, `DELEX`, `UNLINK`, `EXISTS`, `EXPIRE`, `PEXPIRE`, `PERSIST`, `TTL`, `PTTL` |
//! | strings | `GET`, `MGET`, `GETDEL`, `SET`, `GETSET`, `SETNX`, `SETEX`, `PSETEX`, `MSET`, `INCR`, `DECR`, `INCRBY`, `DECRBY` |
//! | hashes | `HGET`, `HEXISTS`, `HLEN`, `HGETALL`, `HSET`, `HSETNX`, `HINCRBY`, `HDEL` |
//! | lists | `LPUSH`, `RPUSH`, `LPOP`, `RPOP`, `LMOVE`, `LREM`, `LLEN`, `LRANGE`, `BLPOP`, `BRPOP`, `BLMOVE` |
//! | sets | `SADD`, `SREM`, `SISMEMBER`, `SCARD` |
//! | sorted sets | `ZADD`, `ZINCRBY`, `ZREM`, `ZSCORE`, `ZCARD`, `ZCOUNT`, `ZRANK`, `ZREVRANK`, `ZRANGE`, `ZREVRANGE`, `ZRANGEBYSCORE`, `ZREMRANGEBYRANK`, `ZREMRANGEBYSCORE`, `ZPOPMIN`, `ZPOPMAX` |
//! | sessions | `PING`, `WATCH`, `UNWATCH`, `PUBLISH`, `SUBSCRIBE` |
//!
//! A score of a sorted set must be a whole number.
//!
//! `DELEX` and `SET` with `IFEQ` or `IFNE` are those of Redis 8.4. They also stand for the scripts that
//! [release](Request::compare_and_delete) and [renew](Request::compare_and_expire) a lock on an older server.
//! `conform` does not send them.
//!
//! `EXPIRE` and `PEXPIRE` take `NX`, `XX`, `GT` and `LT`. The last two, `TTL` and `PTTL` read the time that a key has left.
//! That needs a clock, which a timed check gives by [`CountDown`]. Without one they are refused for a key that expires.

mod blocking;
mod executed;
mod keys;
mod sorted;
mod wire;

use std::collections::{BTreeMap, BTreeSet};

use quorate::__private::stores::{FOREVER_MS, is_node_paused};
use quorate::model::{CountDown, Refusal, Rename, Renaming};

use self::blocking::{Blocked, Pop, Waiter};
#[doc(hidden)]
pub use self::executed::{Executed, Problem};
pub(crate) use self::keys::{Data, Keys};
pub(crate) use self::sorted::in_order;
pub use self::wire::{Reply, Request};
use super::{Effects, Expiry, Session, Store, Word};
use crate::deadlines::Deadlines;
use crate::plain::plain;

/// The channel that gets the name of each key that is written or expires, as `__redis__:invalidate` does after
/// `CLIENT TRACKING ON BCAST`.
pub const WRITES: &str = "__keyspace__";

/// The state of a server. `S` names a connection.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Redis<S = Session> {
    pub(crate) keys: Keys,
    pub(crate) watches: BTreeMap<S, Watch>,
    pub(crate) subscriptions: BTreeSet<(S, Word)>,
    pub(crate) blocked: Blocked<S>,
    /// The channels and payloads that the running request has published.
    published: Vec<(Word, Word)>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, quorate::Rename)]
pub(crate) struct Watch {
    keys: BTreeSet<Word>,
    /// Whether one of them has been written.
    is_dirty: bool,
}

plain! {
    struct Watch { keys, is_dirty }
}

impl<S> Default for Redis<S> {
    fn default() -> Self {
        Self {
            keys: Keys::default(),
            watches: BTreeMap::new(),
            subscriptions: BTreeSet::new(),
            blocked: Blocked::default(),
            published: Vec::new(),
        }
    }
}

impl Rename for Redis {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        Self {
            keys: self.keys.rename(names),
            watches: self.watches.rename(names),
            subscriptions: self.subscriptions.rename(names),
            blocked: self.blocked.rename(names),
            published: self.published.rename(names),
        }
    }
}

impl<S> CountDown for Redis<S> {
    fn count_down(&mut self, ms: u32) {
        if !self.keys.deadlines.has_clock() {
            // The clock comes right after the handler that has made the store, so its keys still have their whole time.
            self.keys.deadlines = Deadlines(Some(self.keys.ttls_ms.clone()));
        }

        // Only a pause keeps the timer of a key from firing at its deadline.
        if ms > 0 && is_node_paused() {
            self.keys.deadlines.mark_overdue();
        }
        self.keys.deadlines.count_down(ms);

        // A renewal is no progress, even if it gives the key another time to live.
        if ms == FOREVER_MS {
            self.keys.ttls_ms.values_mut().for_each(|ttl_ms| *ttl_ms = 0);
        }
    }
}

impl<S: Clone + Ord> Redis<S> {
    /// The same server with one more string, for an initial state.
    #[must_use]
    pub fn with(mut self, key: impl Into<Word>, value: impl Into<Word>) -> Self {
        self.keys.data.insert(key.into(), Data::Text(value.into()));
        self
    }

    /// The string under a key.
    pub fn get(&self, key: impl Into<Word>) -> Option<&Word> {
        if let Data::Text(value) = self.visible(&key.into())? { Some(value) } else { None }
    }

    /// Whether a key has a value of any type.
    pub fn exists(&self, key: impl Into<Word>) -> bool {
        self.visible(&key.into()).is_some()
    }

    /// The value of a key, unless its deadline has passed.
    fn visible(&self, key: &Word) -> Option<&Data> {
        self.keys.data.get(key).filter(|_| !self.keys.deadlines.is_overdue(key))
    }

    /// Expires the keys whose deadlines have passed in a pause. Redis tests a deadline at each access.
    pub(crate) fn expire_overdue(&mut self) -> Effects<Reply, S> {
        let overdue = Vec::from_iter(self.expiring().filter(|key| self.keys.deadlines.is_overdue(key)).cloned());
        for key in &overdue {
            self.keys.remove(key);
        }
        self.announce(Effects::default())
    }

    /// The keys that have a time to live.
    pub fn expiring(&self) -> impl Iterator<Item = &Word> {
        self.keys.ttls_ms.keys()
    }

    /// Runs a script: several commands in one step, each of which may depend on the replies so far. Its result is the
    /// reply to `session`.
    pub fn script(
        &mut self,
        session: S,
        script: impl FnOnce(&mut dyn FnMut(&[Word]) -> Reply) -> Reply,
    ) -> Effects<Reply, S> {
        let expiries = self.expire_overdue();
        let reply = script(&mut |command| Problem::into_reply(self.call_without_waiting(command)));
        expiries.followed_by(self.finish(Some((session, reply))))
    }

    /// Executes a command that needs no connection. [`Self::finish`] must follow the last one of a step.
    #[doc(hidden)]
    pub fn call(&mut self, command: &[Word]) -> Executed {
        match command {
            [name, channel, payload] if name.upper() == "PUBLISH" => {
                if channel.text() == Some(WRITES) {
                    return Err(Problem::Lacks(format!("`PUBLISH` to the channel `{WRITES}`")));
                }
                self.published.push((channel.clone(), payload.clone()));
                Ok(Reply::Number(self.subscribers(channel).count() as i64))
            }
            _ => self.keys.execute(command).inspect(|_| self.blocked.note_ready(&self.keys)),
        }
    }

    /// Like [`Self::call`]. A blocking pop replies at once, as it does in a transaction or a script.
    pub(crate) fn call_without_waiting(&mut self, command: &[Word]) -> Executed {
        let Some(parsed) = Pop::parse(command) else { return self.call(command) };
        parsed?.0.attempt(&mut self.keys).inspect(|_| self.blocked.note_ready(&self.keys))
    }

    /// Executes a request. `other` executes the commands that need no connection.
    #[doc(hidden)]
    pub fn run(
        &mut self,
        session: &S,
        request: &Request,
        other: &mut dyn FnMut(&mut Self, &[Word]) -> Executed,
    ) -> Reply {
        let name = |command: &[Word]| command.first().map(Word::upper).unwrap_or_default();
        match request {
            Request::Command(command) => match (name(command).as_str(), command.get(1..).unwrap_or_default()) {
                ("WATCH", keys @ [_, ..]) => {
                    self.watches.entry(session.clone()).or_default().keys.extend(keys.iter().cloned());
                    Reply::ok()
                }
                ("UNWATCH", []) => {
                    self.unwatch(session);
                    Reply::ok()
                }
                _ => Problem::into_reply(other(self, command)),
            },
            Request::Transaction(_) if self.unwatch(session) => Reply::Nil,
            Request::Transaction(all) => {
                let execute = |command: &Vec<Word>| match name(command).as_str() {
                    "UNWATCH" => Reply::ok(),
                    _ => Problem::into_reply(other(self, command)),
                };
                Reply::Array(all.iter().map(execute).collect())
            }
        }
    }

    /// Returns whether a watched key was written.
    #[doc(hidden)]
    pub fn unwatch(&mut self, session: &S) -> bool {
        self.watches.remove(session).is_some_and(|watch| watch.is_dirty)
    }

    /// Expires a key.
    #[doc(hidden)]
    pub fn expire_key(&mut self, key: &Word) -> Effects<Reply, S> {
        self.keys.remove(key);
        self.finish(None)
    }

    /// Sends the subscribers of [`WRITES`] a notice of an expiry that has happened earlier.
    pub(crate) fn notify_of(&mut self, key: Word) -> Effects<Reply, S> {
        self.published.push((WRITES.into(), key));
        self.announce(Effects::default())
    }

    /// The keys that a session watches, or waits for in a pop.
    #[cfg(feature = "python")]
    pub(crate) fn awaited_keys(&self) -> impl Iterator<Item = &Word> {
        self.watches.values().flat_map(|watch| &watch.keys).chain(self.blocked.keys())
    }

    /// Ends a step: serves the clients that wait, informs watchers and subscribers, and updates the timers.
    #[doc(hidden)]
    pub fn finish(&mut self, reply: Option<(S, Reply)>) -> Effects<Reply, S> {
        let mut effects = Effects::from(Vec::from_iter(reply));
        while let Some((waiter, reply)) = self.blocked.serve_next(&mut self.keys) {
            effects.replies.push((waiter.session, Problem::into_reply(reply)));
            effects.timers.extend(waiter.timer.map(|timer| (timer, None)));
        }
        self.announce(effects)
    }

    /// Adds what follows from the writes and the messages so far.
    pub(crate) fn announce(&mut self, mut effects: Effects<Reply, S>) -> Effects<Reply, S> {
        let written = std::mem::take(&mut self.keys.written);
        self.watches.values_mut().for_each(|watch| watch.is_dirty |= !watch.keys.is_disjoint(&written));
        let invalidations = written.into_iter().map(|key| (WRITES.into(), key));
        for (channel, payload) in std::mem::take(&mut self.published).into_iter().chain(invalidations) {
            let message = Reply::Array(["message".into(), channel.clone(), payload].map(Reply::Text).into());
            effects.replies.extend(self.subscribers(&channel).map(|session| (session.clone(), message.clone())));
        }
        for key in std::mem::take(&mut self.keys.retimed) {
            match self.keys.ttls_ms.get(&key) {
                Some(ms) => effects.set_timer(Expiry::Key(key), ms.unsigned_abs()),
                None => effects.cancel_timer(Expiry::Key(key)),
            }
        }
        effects
    }

    fn subscribers(&self, channel: &Word) -> impl Iterator<Item = &S> {
        self.subscriptions.iter().filter(move |(_, other)| other == channel).map(|(session, _)| session)
    }

    fn channel_count(&self, session: &S) -> usize {
        self.subscriptions.iter().filter(|(other, _)| other == session).count()
    }
}

impl Problem {
    /// The reply of Redis. What the model lacks ends the handler, with a refusal.
    pub fn into_reply(executed: Executed) -> Reply {
        match executed {
            Ok(reply) => reply,
            Err(Self::Error(message)) => Reply::error(&message),
            Err(Self::Lacks(what)) => {
                Refusal::new(format!("the model of Redis lacks {what}; use what docs/stores.md lists")).raise()
            }
        }
    }
}

impl Redis {
    /// Executes a request, when no key is overdue.
    fn execute(&mut self, session: Session, request: &Request) -> Effects<Reply> {
        if self.blocked.contains(&session) {
            Refusal::new("the model of Redis lacks commands behind a blocking pop; use another session").raise();
        }
        if let Request::Command(command) = request
            && let [name, channels @ ..] = &command[..]
            && name.upper() == "SUBSCRIBE"
            && !channels.is_empty()
        {
            let subscribe = |channel: &Word| {
                self.subscriptions.insert((session, channel.clone()));
                let count = Reply::Number(self.channel_count(&session) as i64);
                (session, Reply::Array(vec![Reply::Text("subscribe".into()), Reply::Text(channel.clone()), count]))
            };
            return channels.iter().map(subscribe).collect::<Vec<_>>().into();
        }
        if self.channel_count(&session) > 0 {
            Refusal::new("the model of Redis lacks commands on a session that has subscribed; use another").raise();
        }
        let reply = self.run(&session, request, &mut Self::call_without_waiting);
        if let (Reply::Nil, Request::Command(command)) = (&reply, request)
            && let Some(Ok((pop, ms))) = Pop::parse(command)
        {
            let timer = (ms > 0).then_some(Expiry::Pop(session));
            let timers = timer.iter().map(|timer| (timer.clone(), Some(ms..=ms))).collect();
            self.blocked.add(Waiter { session, pop, timer });
            return Effects { timers, ..Effects::default() };
        }
        self.finish(Some((session, reply)))
    }
}

impl Store for Redis {
    type Request = Request;
    type Reply = Reply;

    /// `SUBSCRIBE` has one reply for each channel, as in Redis.
    fn serve(&mut self, session: Session, request: &Request) -> Effects<Reply> {
        self.expire_overdue().followed_by(self.execute(session, request))
    }

    fn disconnect(&mut self, session: Session) -> Effects<Reply> {
        self.unwatch(&session);
        self.subscriptions.retain(|(other, _)| *other != session);
        let timer = self.blocked.remove(&session).and_then(|waiter| waiter.timer);
        Effects { timers: Vec::from_iter(timer.map(|timer| (timer, None))), ..Effects::default() }
    }

    fn expire(&mut self, expiry: &Expiry) -> Effects<Reply> {
        match expiry {
            Expiry::Key(key) => self.expire_key(key),
            Expiry::Pop(session) => Vec::from_iter(self.blocked.remove(session).map(|_| (*session, Reply::Nil))).into(),
            _ => Effects::default(),
        }
    }

    /// Keeps the keys and their deadlines, as the role has saved them. A key whose time has run out is gone before the
    /// first request. Without a clock the downtime is unknown, so a key may expire at any moment within its time to live.
    fn restart(&mut self) -> Effects<Reply> {
        *self = Self { keys: std::mem::take(&mut self.keys), ..Self::default() };

        let mut effects = Effects::default();
        for (key, ttl_ms) in self.keys.ttls_ms.clone() {
            match self.keys.deadlines.left_ms(&key) {
                Some(..=0) => _ = self.keys.remove(&key),
                Some(left_ms) => effects.set_timer(Expiry::Key(key), left_ms.unsigned_abs()),
                None => effects.timers.push((Expiry::Key(key), Some(0..=ttl_ms.unsigned_abs()))),
            }
        }
        self.announce(effects)
    }

    fn has_session(&self, session: Session) -> bool {
        self.watches.contains_key(&session) || self.channel_count(&session) > 0 || self.blocked.contains(&session)
    }

    fn changes_since(&self, before: &Self) -> String {
        crate::text::changes(&before.keys.data, &self.keys.data, ToString::to_string)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_owner_renews_and_releases_a_lock() {
        let mut redis = Redis::default().with("lock", "mine");
        let mut serve = |request| {
            let mut effects = redis.serve(quorate::Id::from(0).into(), &request);
            (effects.replies.remove(0).1, effects.timers)
        };
        let timer = |ms| vec![(Expiry::Key("lock".into()), ms)];
        assert_eq!(serve(Request::compare_and_expire("lock", "yours", 9)), (Reply::Nil, vec![]));
        assert_eq!(serve(Request::compare_and_expire("lock", "mine", 9)), (Reply::ok(), timer(Some(9..=9))));
        assert_eq!(serve(Request::compare_and_delete("lock", "yours")), (Reply::Number(0), vec![]));
        assert_eq!(serve(Request::compare_and_delete("lock", "mine")), (Reply::Number(1), timer(None)));
        assert_eq!(serve(Request::compare_and_expire("lock", "mine", 9)), (Reply::Nil, vec![]));
        assert_eq!(serve(Request::compare_and_delete("lock", "mine")), (Reply::Number(0), vec![]));
    }
}
