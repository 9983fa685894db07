//! `Acceptor`.

use quorate::model::Role;
use quorate::{Id, Out};
use serde::Serialize;

use super::message::{Commands, Exception, Method, Msg, Object};

/// `Acceptor`.
#[derive(Clone, Copy, Debug)]
pub struct Acceptor;

/// Its attributes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct AcceptorState {
    /// `highest_promise_number`.
    pub highest_promise_number: i8,
    /// `highest_accepted_value`: actually the value of the highest promise.
    pub highest_accepted_value: Object,
}

impl Default for AcceptorState {
    /// `__init__`.
    fn default() -> Self {
        Self { highest_promise_number: -1, highest_accepted_value: Object::None }
    }
}

impl Role for Acceptor {
    type Commands = Commands;
    type State = AcceptorState;

    fn on_start(&self, _: Id, _: Option<&()>, _: &mut Out<Commands>) -> AcceptorState {
        AcceptorState::default()
    }

    /// Runs a method.
    fn on_msg(&self, _: Id, me: &mut AcceptorState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        let Msg::Call(call, method) = msg else { return };
        let outcome = match method {
            Method::Promise(number, value) => Ok(Object::Int(self.promise(me, number, value))),
            Method::Accept(number, value) => self.accept(me, number, value),
        };
        out.send(src, Msg::Return(call, outcome));
    }
}

impl Acceptor {
    /// `promise`.
    fn promise(self, me: &mut AcceptorState, propose_number: i8, propose_value: Object) -> i8 {
        if propose_number > me.highest_promise_number {
            me.highest_promise_number = propose_number;
            me.highest_accepted_value = propose_value;
        }
        me.highest_promise_number
    }

    /// `accept`.
    fn accept(self, me: &mut AcceptorState, accept_number: i8, accept_value: Object) -> Result<Object, Exception> {
        if me.highest_accepted_value.is_less_than_number(accept_number)? {
            me.highest_accepted_value = accept_value;
        }
        Ok(me.highest_accepted_value)
    }
}
