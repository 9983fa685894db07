//! Two clients take a lock in Redis or in etcd, and ask again after a lost connection. Each store is in a role.

use quorate_stores::server::{Expiry, Store, etcd, redis};
use quorate_stores::words;

quorate::protocol! {
    /// A lock that expires.
    pub protocol Locks;

    params {
        /// Whether the lock is in etcd.
        in_etcd = false,
    }

    enum Msg {
        ToRedis(redis::Request),
        FromRedis(redis::Reply),
        ToEtcd(etcd::Request),
        FromEtcd(etcd::Reply),
        Closed,
    }
    enum Timer { Store(Expiry) }

    role server: Server { saved redis: redis::Redis, saved etcd: etcd::Etcd }
    role client: [Client; 2] { holds: bool, is_refused: bool }
    connect client, server => Msg::Closed;

    /// An expiry gives the lock a second holder.
    always one_holder(client) { client.iter().filter(|c| c.holds).count() <= 1 }
    /// A client that has lost its answer is refused by its own lock.
    always one_succeeds(client) { !client.iter().all(|c| c.is_refused) }
}

impl Role for Server {
    fn on_start(&mut self, cx: &mut Cx) {
        self.redis.restart().apply(cx, Msg::FromRedis, Timer::Store);
        self.etcd.restart().apply(cx, Msg::FromEtcd, Timer::Store);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let session = cx.sender().into();
        match msg {
            Msg::ToRedis(request) => self.redis.serve(session, &request).apply(cx, Msg::FromRedis, Timer::Store),
            Msg::ToEtcd(request) => self.etcd.serve(session, &request).apply(cx, Msg::FromEtcd, Timer::Store),
            _ => {
                self.redis.disconnect(session).apply(cx, Msg::FromRedis, Timer::Store);
                self.etcd.disconnect(session).apply(cx, Msg::FromEtcd, Timer::Store);
            }
        }
    }

    fn on_timer(&mut self, Timer::Store(expiry): Timer, cx: &mut Cx) {
        match expiry {
            Expiry::Lease(_) => self.etcd.expire(&expiry).apply(cx, Msg::FromEtcd, Timer::Store),
            _ => self.redis.expire(&expiry).apply(cx, Msg::FromRedis, Timer::Store),
        }
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        ask(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::FromRedis(reply) => self.decide(reply == redis::Reply::ok()),
            Msg::FromEtcd(etcd::Reply::Granted(lease)) => {
                let compare = vec![("lock".into(), etcd::Relation::Equal, etcd::Target::Created(0))];
                let success = vec![etcd::Operation::Put("lock".into(), cx.id().into(), Some(lease))];
                cx.reply(Msg::ToEtcd(etcd::Request::Txn { compare, success, failure: Vec::new() }));
            }
            Msg::FromEtcd(etcd::Reply::Txn { succeeded, .. }) => self.decide(succeeded),
            Msg::Closed if !self.holds && !self.is_refused => ask(cx),
            _ => {}
        }
    }
}

impl Client {
    fn decide(&mut self, holds: bool) {
        self.holds = holds;
        self.is_refused = !holds;
    }
}

fn ask(cx: &mut Cx) {
    let msg = if cx.params.in_etcd {
        Msg::ToEtcd(etcd::Request::Grant(Some(30_000)))
    } else {
        Msg::ToRedis(redis::Request::command(words!["SET", "lock", cx.id(), "NX", "PX", 30_000]))
    };
    cx.send(cx.server, msg);
}
