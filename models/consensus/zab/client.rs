//! A client. It has one request open at a time.

use super::{Client, Cx, Msg, Operation, Role, Stored, Timer};

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(Stored::Client { request }) = cx.saved() {
            self.request = *request;
        }
        self.ask(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if matches!(msg, Msg::Reply { request, .. } if request == self.request) {
            self.request += 1;
            self.ask(cx);
        }
    }

    fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
        self.send(cx);
    }
}

impl Client {
    /// Starts the next request.
    fn ask(&self, cx: &mut Cx) {
        cx.save(Stored::Client { request: self.request });
        self.send(cx);
    }

    /// Sends the open request to all servers. Those that cannot handle it ignore it.
    fn send(&self, cx: &mut Cx) {
        let reads = cx.operation(cx.id()) == Operation::Read;
        let is_open = self.request <= cx.params.operations;
        if is_open {
            cx.broadcast(cx.server, Msg::Request { request: self.request, reads });
        }
        match is_open && cx.params.resends {
            true => cx.set_timer(Timer::Resend),
            false => cx.cancel_timer(Timer::Resend),
        }
    }
}
