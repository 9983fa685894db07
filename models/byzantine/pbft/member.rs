//! Correct replicas and liars as one role.

use serde::Serialize;

use super::{Choice, Client, Cx, Msg, Replica, Role, State, Timer};

/// A member of the group of replicas.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(untagged)]
#[allow(clippy::large_enum_variant, reason = "most are correct")]
pub enum Participant {
    /// It follows the protocol.
    Correct(Replica),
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

impl State {
    /// The state of a correct replica.
    pub fn correct(&self) -> Option<&Replica> {
        match self {
            Self::Participant(Participant::Correct(me)) => Some(me),
            Self::Participant(Participant::Liar) | Self::Client(_) => None,
        }
    }

    /// The state of a client.
    pub fn client(&self) -> Option<&Client> {
        match self {
            Self::Client(me) => Some(me),
            Self::Participant(_) => None,
        }
    }
}
