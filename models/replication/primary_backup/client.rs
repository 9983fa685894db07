//! A client: it writes, and then reads.

use super::{Client, Cx, Deviation, Msg, Reading, Role, Stored, Timer, Writes};

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(Stored::Client(saved)) = cx.saved() {
            self.clone_from(saved);
        }
        self.ask(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Reply { number, answer } if number == self.open => self.answered(&answer, cx),
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        if timer == Timer::Again {
            self.send(cx);
        }
    }
}

impl Client {
    /// The request is saved before it is sent, so that it keeps its name.
    fn ask(&self, cx: &mut Cx) {
        cx.save(Stored::Client(self.clone()));
        self.send(cx);
    }

    /// Begins the next request, with what this answer shows.
    fn answered(&mut self, answer: &Writes, cx: &mut Cx) {
        if cx.params.reading == Reading::AtLeast {
            self.seen.extend(answer.iter());
        }
        self.open += 1;
        self.ask(cx);
    }

    /// Asks all servers, repeatedly: only the primary answers, and there may be none yet.
    fn send(&self, cx: &mut Cx) {
        let Self { open: number, seen } = self;
        match cx.reads(cx.id(), *number) {
            Some(reads) => {
                cx.broadcast(cx.server, Msg::Request { number: *number, reads, seen: seen.clone() });
                if !cx.has(Deviation::SendOnce) {
                    cx.set_timer(Timer::Again);
                }
            }
            None => cx.cancel_timer(Timer::Again),
        }
    }
}
