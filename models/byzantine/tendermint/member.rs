//! Correct validators and liars as one role.

use serde::Serialize;

use super::{Choice, Cx, Msg, Role, Timer, Validator};

/// A member of the validator set.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(untagged)]
#[allow(clippy::large_enum_variant, reason = "most are correct")]
pub enum Participant {
    /// It follows the protocol.
    Correct(Validator),
    /// It lies. It takes no steps: its messages are choices of their receivers.
    Liar,
}

impl Role for Participant {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Self::Correct(me) = self {
            me.on_start(cx);
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if let Self::Correct(me) = self {
            me.on_msg(msg, cx);
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        if let Self::Correct(me) = self {
            me.on_timer(timer, cx);
        }
    }

    fn on_choice(&mut self, lie: Choice, cx: &mut Cx) {
        if let Self::Correct(me) = self {
            me.on_choice(lie, cx);
        }
    }
}
