//! A client: it sends requests, and retries them after a timeout.

use quorate::Id;

use super::{Client, Cx, Deviation, Msg, RequestId, Role, Stored, Timer};

impl Client {
    /// Begins the request with this number.
    fn begin(&mut self, number: usize, cx: &mut Cx) {
        *self = Self { number, sent: 0 };
        cx.save(Stored::Client(number));
        cx.cancel_timer(Timer);
        self.balance(cx);
    }

    /// The balancer picks any server, also for a retry. There is no choice once all requests are answered.
    fn balance(&self, cx: &mut Cx) {
        let servers = if self.number <= cx.params.requests { cx.server } else { &[] };
        cx.choose_for("server", servers.iter().copied());
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        let open = if let Some(Stored::Client(number)) = cx.saved() { *number } else { self.number };
        self.begin(open, cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if msg == (Msg::Reply { number: self.number }) {
            self.begin(self.number + 1, cx);
        }
    }

    /// No answer has arrived: the request may be lost, or the answer, or both are slow.
    fn on_timer(&mut self, Timer: Timer, cx: &mut Cx) {
        self.balance(cx);
    }

    /// Sends the open request. A retry keeps the same id.
    fn on_choice(&mut self, server: Id, cx: &mut Cx) {
        let attempt = if cx.has(Deviation::NewName) { self.sent } else { 0 };
        self.sent += 1;
        cx.send(server, Msg::Request(RequestId { number: self.number, attempt }));
        if self.sent < cx.params.tries && !cx.has(Deviation::AskOnce) {
            cx.set_timer(Timer);
        }
    }
}
