//! A store of the library as a field of a role.

use quorate_stores::redis::{Command, RedisStore, Reply, Value};

quorate::protocol! {
    /// Clients try once to take a lock in Redis.
    pub protocol Lock;
    params { expires = false }

    enum Msg { Command(Command), Reply(Reply) }
    enum Timer { Expires }

    role redis: Redis { store: RedisStore }
    role client: [Client; 2] { holds: bool }

    always one_holder(client) { client.iter().filter(|c| c.holds).count() <= 1 }
}

impl Role for Redis {
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Msg::Command(command) = msg else { return };
        let reply = self.store.apply(cx.sender(), &command);
        if reply == Reply::Ok && cx.params.expires {
            cx.set_timer(Timer::Expires);
        }
        cx.reply(Msg::Reply(reply));
    }

    fn on_timer(&mut self, _: Timer, _: &mut Cx) {
        self.store.expire("lock");
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        let value = Value::Token { client: cx.id(), round: 1 };
        cx.send(cx.redis, Msg::Command(Command::SetNxPx { key: "lock", value }));
    }

    fn on_msg(&mut self, msg: Msg, _: &mut Cx) {
        self.holds = msg == Msg::Reply(Reply::Ok);
    }
}
