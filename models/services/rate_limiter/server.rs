//! A server: it handles one request at a time, and queries the store.

use super::{Cx, Deviation, Msg, Role, Server, Timer};

impl Role for Server {
    fn on_start(&mut self, cx: &mut Cx) {
        self.await_request(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            _ if *self == Server::Idle => {}
            Msg::Seen { has_room: true } => cx.send(cx.store, Msg::Count),
            Msg::Seen { has_room: false } => self.await_request(cx),
            Msg::Taken { is_first } => {
                if is_first && cx.has(Deviation::ExpireApart) {
                    cx.send(cx.store, Msg::Expire);
                }
                self.await_request(cx);
            }
            Msg::Take | Msg::Look | Msg::Count | Msg::Expire => {}
        }
    }

    fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
        if *self == Server::Idle {
            cx.send(cx.store, if cx.has(Deviation::LookThenCount) { Msg::Look } else { Msg::Take });
            *self = Server::Asking;
        }
    }
}

impl Server {
    fn await_request(&mut self, cx: &mut Cx) {
        *self = Self::Idle;
        cx.set_timer(Timer::Request);
    }
}
