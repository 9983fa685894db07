//! A reader: it reads once, and has nothing to do with the saga.

use super::{Cx, Msg, Reader, Role};

impl Role for Reader {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.send(cx.service[0], Msg::Read);
    }

    fn on_msg(&mut self, msg: Msg, _: &mut Cx) {
        if let Msg::Value(value) = msg {
            self.read.get_or_insert(value);
        }
    }
}
