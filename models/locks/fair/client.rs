//! A caller and its client library: lock, wait, unlock.

use serde::Serialize;

use super::{Cx, Deviation, FairLock, Msg, Reply, Request, Role, Timer, Watchdog};
use crate::locks::clock::ticks;

/// The phase of a client.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub enum Phase {
    /// Is not in a round.
    #[default]
    Idle,
    /// Waits for the reply to an attempt.
    Locking {
        /// Whether a notification has arrived since it sent the attempt.
        notified: bool,
    },
    /// Waits for its subscription.
    Subscribing,
    /// Waits for a notification or its next poll.
    Sleeping,
    /// Works under the lock.
    Working,
    /// Waits for the reply to an unlock.
    Unlocking,
    /// Has given up waiting, and leaves the queue.
    Leaving,
}

/// The state of a client.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Client {
    /// The current phase.
    pub phase: Phase,
    /// The number of rounds begun.
    pub round: usize,
    /// How many holds the caller believes that it has.
    pub holds: usize,
    /// Whether it has subscribed in this round.
    pub subscribed: bool,
    /// The ticks spent in the current `try_lock`. Only `bounded-wait` reads them.
    pub waited: Option<usize>,
    /// The task that renews the hold.
    pub watchdog: Watchdog,
}

impl Client {
    /// Whether the caller is blocked in `lock` or `try_lock`.
    pub(super) fn is_waiting(&self) -> bool {
        matches!(self.phase, Phase::Locking { .. } | Phase::Subscribing | Phase::Sleeping)
    }

    fn stop_waiting(&mut self, cx: &mut Cx) {
        self.waited = None;
        for timer in [Timer::Poll, Timer::WaitOver, Timer::Interrupt, Timer::NoReply] {
            cx.cancel_timer(timer);
        }
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        self.round = cx.saved().copied().unwrap_or(0);
        self.end_round(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Msg::Reply(round, reply) = msg else { return };
        match (self.phase, reply) {
            (_, Reply::Renewed) if self.watchdog.renews(round) => self.watchdog.on_renewed(),
            (_, Reply::NotHeld) if self.watchdog.renews(round) => self.on_renewal_failed(cx),
            _ if round != self.round => {}
            (Phase::Locking { .. }, Reply::Granted) => self.on_granted(cx),
            (_, Reply::Granted) if cx.has(Deviation::LateWatchdog) => self.watchdog.start(round, cx),
            (Phase::Locking { notified }, Reply::Queued) => self.on_queued(notified, cx),
            (Phase::Locking { .. }, Reply::Available) => self.phase = Phase::Locking { notified: true },
            (Phase::Subscribing, Reply::Subscribed) => self.on_subscribed(cx),
            (Phase::Sleeping, Reply::Available) => self.attempt(cx),
            (Phase::Unlocking, Reply::Unlocked) if self.holds > 0 => self.work(Timer::Unlock, cx),
            (Phase::Unlocking | Phase::Leaving, Reply::Unlocked) => {
                self.watchdog.stop(cx);
                self.end_round(cx);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            Timer::Lock if self.phase == Phase::Idle => self.begin_round(cx),
            Timer::Lock | Timer::Poll => self.attempt(cx),
            Timer::Unlock => {
                self.holds -= 1;
                self.call(Request::Unlock, Phase::Unlocking, cx);
            }
            Timer::WaitOver | Timer::Interrupt => {
                self.stop_waiting(cx);
                self.call(Request::Unlock, Phase::Leaving, cx);
            }
            Timer::NoReply => self.on_no_reply(cx),
            Timer::Renew => self.watchdog.renew(cx),
            Timer::HoldExpires(_) | Timer::PlaceExpires(_) => {}
        }
    }

    fn on_tick(&mut self, lock: &FairLock) {
        if let Some(waited) = &mut self.waited {
            *waited = (*waited + 1).min(lock.params.wait + 1);
        }
    }
}

impl Client {
    fn call(&mut self, request: Request, phase: Phase, cx: &mut Cx) {
        self.phase = phase;
        cx.send(cx.server, Msg::Request(self.round, request));
        cx.set_timer_ms(Timer::NoReply, ticks(cx.params.timeout));
    }

    /// The caller calls `lock` or `try_lock`.
    fn begin_round(&mut self, cx: &mut Cx) {
        self.round += 1;
        cx.save(self.round);
        if cx.params.wait > 0 {
            self.waited = Some(0);
            cx.set_timer_ms(Timer::WaitOver, ticks(cx.params.wait));
        }
        if cx.params.interrupts {
            cx.set_timer(Timer::Interrupt);
        }
        self.attempt(cx);
    }

    fn attempt(&mut self, cx: &mut Cx) {
        cx.cancel_timer(Timer::Poll);
        self.call(Request::Lock, Phase::Locking { notified: false }, cx);
    }

    /// Rules 4 and 5: it counts the hold, and starts the watchdog.
    fn on_granted(&mut self, cx: &mut Cx) {
        self.stop_waiting(cx);
        self.holds += 1;
        self.watchdog.start(self.round, cx);
        self.work(if self.holds < cx.params.nesting { Timer::Lock } else { Timer::Unlock }, cx);
    }

    /// Rule 2: a refused client subscribes. After that it sleeps, unless a notification has overtaken the refusal.
    fn on_queued(&mut self, notified: bool, cx: &mut Cx) {
        if self.waited.is_some() && cx.has(Deviation::WaitRestarts) {
            cx.set_timer_ms(Timer::WaitOver, ticks(cx.params.wait));
        }
        if !self.subscribed {
            self.call(Request::Subscribe, Phase::Subscribing, cx);
        } else if notified && !cx.has(Deviation::DropEarlyNotification) {
            self.attempt(cx);
        } else {
            self.sleep(cx);
        }
    }

    /// Tries again, because a release before the subscription sent no notification.
    fn on_subscribed(&mut self, cx: &mut Cx) {
        self.subscribed = true;
        if cx.has(Deviation::NoRecheck) { self.sleep(cx) } else { self.attempt(cx) }
    }

    fn sleep(&mut self, cx: &mut Cx) {
        self.phase = Phase::Sleeping;
        cx.cancel_timer(Timer::NoReply);
        if cx.params.poll > 0 {
            cx.set_timer_ms(Timer::Poll, ticks(cx.params.poll));
        }
    }

    fn work(&mut self, next: Timer, cx: &mut Cx) {
        self.phase = Phase::Working;
        cx.cancel_timer(Timer::NoReply);
        cx.set_timer(next);
    }

    /// The hold is gone, so the caller stops working.
    fn on_renewal_failed(&mut self, cx: &mut Cx) {
        self.watchdog.stop(cx);
        if self.holds > 0 {
            self.end_round(cx);
            if cx.has(Deviation::StaleWatchdog) {
                self.watchdog = Watchdog::Failed;
            }
        }
    }

    /// A call has failed. Without the watchdog, any hold that it left on the server expires.
    fn on_no_reply(&mut self, cx: &mut Cx) {
        if !(self.phase == Phase::Unlocking && cx.has(Deviation::RenewAfterFailedUnlock)) {
            self.watchdog.stop(cx);
        }
        self.end_round(cx);
    }

    fn end_round(&mut self, cx: &mut Cx) {
        self.stop_waiting(cx);
        *self = Client { round: self.round, watchdog: self.watchdog, ..Client::default() };
        cx.cancel_timer(Timer::Unlock);
        if self.round < cx.params.rounds {
            cx.set_timer(Timer::Lock);
        } else {
            cx.cancel_timer(Timer::Lock);
        }
    }
}
