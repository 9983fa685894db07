//! The general model of Redis in a role. Reports show its commands and keys without any labels.

use quorate_stores::server::redis::{Redis, Reply, Request};
use quorate_stores::server::{Effects, Expiry, Store, Word};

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
        apply(self.redis.serve(cx.sender().into(), &request), cx);
    }

    fn on_timer(&mut self, Timer::Store(expiry): Timer, cx: &mut Cx) {
        apply(self.redis.expire(&expiry), cx);
    }
}

fn apply(effects: Effects<Reply>, cx: &mut Cx) {
    for (session, reply) in effects.replies {
        cx.send(session.client(), Msg::Reply(reply));
    }
    for (expiry, ms) in effects.timers {
        match ms {
            Some(ms) => cx.set_timer_ms(Timer::Store(expiry), ms),
            None => cx.cancel_timer(Timer::Store(expiry)),
        }
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        let words = ["SET".into(), "lock".into(), Word::from(cx.id()), "NX".into(), "PX".into(), 30.into()];
        cx.send(cx.server, Msg::Request(Request::command(words)));
    }

    fn on_msg(&mut self, msg: Msg, _: &mut Cx) {
        self.holds = msg == Msg::Reply(Reply::ok());
    }
}
