//! Redis as a ready-made role. Reports show its commands and keys without any labels.

quorate::protocol! {
    /// Clients try once to take a lock that expires.
    pub protocol Shared;

    role server: stores::Redis;
    role client: [Client; 2] { holds: bool }

    always one_holder(client) { client.iter().filter(|c| c.holds).count() <= 1 }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.call(cx.server, words!["SET", "lock", cx.id(), "NX", "PX", 30]);
    }

    fn on_msg(&mut self, msg: Msg, _: &mut Cx) {
        self.holds = msg == Msg::Redis(0, Ok(stores::redis::Reply::ok()));
    }
}
