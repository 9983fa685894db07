//! A reader: it reads once, and has nothing to do with the saga.

use super::{Cx, Msg, Reader, Role};

impl Role for Reader {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.send(cx.service[0], Msg::Read);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Value(value) => self.read = self.read.or(Some(value)),
            Msg::Restarted if self.read.is_none() => self.on_start(cx),
            _ => {}
        }
    }
}
