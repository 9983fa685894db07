//! The background task that renews a hold.

use serde::Serialize;

use super::{Cx, Msg, Request, Timer};
use crate::locks::clock::ticks;

/// The state of the task. It runs independently of the caller.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub enum Watchdog {
    /// No task is registered.
    #[default]
    Off,
    /// The task renews a hold in every tick.
    Running {
        /// The round of the hold.
        round: usize,
        /// The number of renewals without a reply.
        unanswered: usize,
    },
    /// The task has ended, but is still registered. Only with `stale-watchdog`.
    Failed,
}

impl Watchdog {
    /// Starts the task unless one is registered: nested holds share it.
    pub(super) fn start(&mut self, round: usize, cx: &mut Cx) {
        if *self == Self::Off {
            *self = Self::Running { round, unanswered: 0 };
            cx.set_timer_ms(Timer::Renew, ticks(1));
        }
    }

    pub(super) fn stop(&mut self, cx: &mut Cx) {
        *self = Self::Off;
        cx.cancel_timer(Timer::Renew);
    }

    pub(super) fn renews(self, wanted: usize) -> bool {
        matches!(self, Self::Running { round, .. } if round == wanted)
    }

    /// Sends a renewal. The limit on unanswered ones keeps the number of messages in flight finite.
    pub(super) fn renew(&mut self, cx: &mut Cx) {
        let Self::Running { round, unanswered } = self else { return };
        if *unanswered < cx.params.ttl {
            *unanswered += 1;
            cx.send(cx.server, Msg::Request(*round, Request::Renew));
        }
        cx.set_timer_ms(Timer::Renew, ticks(1));
    }

    pub(super) fn on_renewed(&mut self) {
        if let Self::Running { unanswered, .. } = self {
            *unanswered = unanswered.saturating_sub(1);
        }
    }
}
