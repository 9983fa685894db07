//! The general model of Redis in a role. Reports show its commands and keys without any labels.

use quorate_stores::server::redis::{Redis, Reply, Request};
use quorate_stores::server::{Expiry, Store};
use quorate_stores::words;

quorate::protocol! {
    /// Clients try once to take a lock that expires.
    pub protocol Shared;

    enum Msg { Request(Request), Reply(Reply) }
    enum Timer { Store(Expiry) }

    role server: Server { redis: Redis }
    role client: [Client; 2] { holds: bool }

    always one_holder(client) { client.iter().filter(|c| c.holds).count() <= 1 }
}

impl Role for Server {
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Msg::Request(request) = msg else { return };
        self.redis.serve(cx.sender().into(), &request).apply(cx, Msg::Reply, Timer::Store);
    }

    fn on_timer(&mut self, Timer::Store(expiry): Timer, cx: &mut Cx) {
        self.redis.expire(&expiry).apply(cx, Msg::Reply, Timer::Store);
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        let words = words!["SET", "lock", cx.id(), "NX", "PX", 30];
        cx.send(cx.server, Msg::Request(Request::command(words)));
    }

    fn on_msg(&mut self, msg: Msg, _: &mut Cx) {
        self.holds = msg == Msg::Reply(Reply::ok());
    }
}
