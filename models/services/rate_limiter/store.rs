//! The store: what it has counted, and what it lets through.

use super::{Algorithm, Cx, Deviation, Msg, RateLimiter, Role, Store, Timer};

impl Store {
    fn after(ticks: usize, timer: Timer, cx: &mut Cx) {
        cx.set_timer_ms(timer, ticks as u64..=ticks as u64);
    }

    fn await_token(cx: &mut Cx) {
        Self::after(cx.params.window / cx.params.limit, Timer::Token, cx);
    }

    /// Whether one more may be let through.
    pub(super) fn has_room(&self, limiter: &RateLimiter) -> bool {
        match limiter.params.algorithm {
            Algorithm::FixedWindow => self.counter < limiter.params.limit,
            Algorithm::SlidingLog => {
                let window = limiter.params.window - usize::from(limiter.has(Deviation::ShortLog));
                self.log.iter().filter(|ago| **ago < window).count() < limiter.params.limit
            }
            Algorithm::TokenBucket => self.tokens > 0,
        }
    }

    /// Counts an admitted request. The first one sets the expiry of the counter.
    fn let_through(&mut self, cx: &mut Cx) {
        self.log.insert(0, 0);
        match cx.params.algorithm {
            Algorithm::FixedWindow => {
                self.counter += 1;
                if self.counter == 1 && !cx.has(Deviation::ExpireApart) {
                    Self::after(cx.params.window, Timer::Window, cx);
                }
            }
            Algorithm::SlidingLog => {}
            Algorithm::TokenBucket => self.tokens = self.tokens.saturating_sub(1),
        }
        cx.reply(Msg::Taken { is_first: self.counter == 1 });
    }
}

impl Role for Store {
    fn on_start(&mut self, cx: &mut Cx) {
        if cx.params.algorithm == Algorithm::TokenBucket {
            self.tokens = cx.params.limit;
            Self::await_token(cx);
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Take if self.has_room(cx) => self.let_through(cx),
            Msg::Take => cx.reply(Msg::Taken { is_first: false }),
            Msg::Look => cx.reply(Msg::Seen { has_room: self.has_room(cx) }),
            Msg::Count => self.let_through(cx),
            Msg::Expire => Self::after(cx.params.window, Timer::Window, cx),
            Msg::Taken { .. } | Msg::Seen { .. } => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            Timer::Window => self.counter = 0,
            Timer::Token => {
                let more = if cx.has(Deviation::FillUp) { cx.params.limit } else { 1 };
                self.tokens = (self.tokens + more).min(cx.params.limit);
                Self::await_token(cx);
            }
            Timer::Request => {}
        }
    }

    /// The admitted requests grow older, and leave the window.
    fn on_tick(&mut self, limiter: &RateLimiter) {
        self.log.iter_mut().for_each(|ago| *ago += 1);
        self.log.retain(|ago| *ago < limiter.params.window);
    }
}
