//! A server: it keeps the value with the highest tag.

use super::{Cx, Deviation, Msg, Role, Server, Stored};

impl Role for Server {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(Stored::Server(tagged)) = cx.saved() {
            *self = *tagged;
        }
    }

    /// Section 3: a server reports its value, and replaces it by a newer one.
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Query { number } => cx.reply(Msg::Report { number, has: *self }),
            Msg::Store { number, tagged } => {
                if tagged.tag > self.tag || cx.has(Deviation::TakeOlder) {
                    *self = tagged;
                    // A value that a majority has stored must survive crashes.
                    if !cx.has(Deviation::Forget) {
                        cx.save(Stored::Server(*self));
                    }
                }
                cx.reply(Msg::Stored { number });
            }
            Msg::Report { .. } | Msg::Stored { .. } => {}
        }
    }
}
