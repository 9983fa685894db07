//! A server: it passes requests on to the database, and remembers nothing.

use super::{Cx, Deviation, Msg, Role, Server};

impl Role for Server {
    /// Forwards a request to the database, and the database's reply to the client.
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Request(id) => {
                cx.send(cx.database, Msg::Execute { client: cx.sender(), id });
                if cx.has(Deviation::AnswerFirst) {
                    cx.reply(Msg::Reply { number: id.number });
                }
            }
            Msg::Executed { client, number } => cx.send(client, Msg::Reply { number }),
            Msg::Reply { .. } | Msg::Execute { .. } | Msg::Write { .. } => {}
        }
    }
}
