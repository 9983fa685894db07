//! The timer with which a server ends the [session](crate::cluster#sessions) of a silent client.
//!
//! Take a session of 9 s, whose client pings every 3 s, and gives up after 6 s without an answer. Both ends count from
//! the last ping. The server ends the session 9 s after it, so the client knows at least 3 s earlier. That is its *lead*.
//!
//! In kazoo each request counts as a ping, whether or not it arrives. So a client that sends one into the silence may
//! wait for another 6 s. That is its *patience*.
//!
//! A third of a timeout is seldom a whole number of ticks, and it is rounded up. Work of 3 ticks ends within a lead of
//! 3.3 ticks, and work of 4 does not. A lead of 4 gives the same two answers, because events at one tick have any order.

use std::ops::Range;
use std::time::Duration;

use super::state::{SessionEnd, SetTimer};
use crate::cluster::rules::{EditionRules, Span};
use crate::model::Timing;

impl SetTimer {
    /// This timer, which was just set with `range`, as the end of a session of `client`. The range ends at the timeout.
    pub(super) fn ending_session(
        self,
        client: usize,
        range: &Range<Duration>,
        timing: &Timing,
        edition: EditionRules,
    ) -> Self {
        // The whole timeout is a duration like any other, and is rounded outwards.
        let timeout = Span::of(Some(timing), &(range.end..range.end));
        if !edition.counts_sessions_from_last_ping {
            return Self { span: timeout, ..self };
        }
        let earliest = ticks_rounded_up(range.start, timing).min(timeout.earliest);

        // The answer to the last ping may have been slow, and the client counts from its arrival.
        let delay_ticks = timing.delay.at_most.map_or(u32::MAX, u32::from);
        let third = range.end / 3;
        let lead_ticks = ticks_rounded_up(third, timing).saturating_sub(delay_ticks);
        let session = SessionEnd { client, lead_ticks, patience_ticks: ticks_rounded_up(third * 2, timing) };

        Self { span: Span { earliest, ..timeout }, session: Some(session), ..self }
    }

    /// The patience of `client`, if this timer ends one of its sessions.
    pub(crate) fn patience_of(&self, client: usize) -> Option<u32> {
        Some(self.session.filter(|session| session.client == client)?.patience_ticks)
    }

    /// The lead of `client`, if this timer ends one of its sessions.
    pub(crate) fn lead_of(&self, client: usize) -> Option<u32> {
        Some(self.session.filter(|session| session.client == client)?.lead_ticks)
    }

    /// Lets `client` keep its whole lead after the next tick, if this timer ends one of its sessions.
    pub(super) fn keep_lead_of(&mut self, client: usize) {
        if let Some(lead_ticks) = self.lead_of(client).filter(|lead_ticks| self.span.latest > Some(*lead_ticks)) {
            self.span.earliest = self.span.earliest.max(lead_ticks + 1);
        }
    }
}

fn ticks_rounded_up(duration: Duration, timing: &Timing) -> u32 {
    Span::of(Some(timing), &(duration..duration)).latest.unwrap_or(0)
}
