//! `Acceptor`.

use super::{Acceptor, Cx, Exception, Method, Msg, Object, Role};

impl Role for Acceptor {
    /// Runs a method.
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Msg::Call(call, method) = msg else { return };
        let outcome = match method {
            Method::Promise(number, value) => Ok(Object::Int(self.promise(number, value))),
            Method::Accept(number, value) => self.accept(number, value),
        };
        cx.reply(Msg::Return(call, outcome));
    }
}

impl Acceptor {
    /// `promise`.
    fn promise(&mut self, propose_number: i8, propose_value: Object) -> i8 {
        if propose_number > self.highest_promise_number {
            self.highest_promise_number = propose_number;
            self.highest_accepted_value = propose_value;
        }
        self.highest_promise_number
    }

    /// `accept`.
    fn accept(&mut self, accept_number: i8, accept_value: Object) -> Result<Object, Exception> {
        if self.highest_accepted_value.is_less_than_number(accept_number)? {
            self.highest_accepted_value = accept_value;
        }
        Ok(self.highest_accepted_value)
    }
}
