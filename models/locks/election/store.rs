//! The store: one durable record with compare-and-set.

use super::{Cx, Deviation, Msg, Record, Reply, Request, Role, Store, Stored};

impl Role for Store {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(Stored::Record(record)) = cx.saved() {
            *self = *record;
        }
    }

    /// Rule 2: a write compares the version and changes it.
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Msg::Request(connection, request) = msg else { return };
        let reply = match request {
            Request::Get => Reply::Found(*self),
            Request::Update(new) if new.version == self.version || cx.has(Deviation::BlindWrite) => {
                *self = Record { version: self.version + 1, ..new };
                cx.save(Stored::Record(*self));
                Reply::Updated(*self)
            }
            Request::Update(_) => Reply::Conflict,
        };
        cx.reply(Msg::Reply(connection, reply));
    }
}
