//! A rate limiter: it admits only a limited number of requests in any window of time.
//!
//! **Source.** The documentation of Redis, command [`INCR`](https://redis.io/docs/latest/commands/incr/), pattern *rate
//! limiter 2*: a counter that starts with the first request, and what happens if the caller fails between `INCR` and
//! `EXPIRE`; Jonathan Turner, *New Directions in Communications* (1986), on the leaky bucket, the dual of the token
//! bucket.
//!
//! **Modelled.** Servers that receive requests at any moment and ask a store for permission; a store with an expiring
//! counter, a sliding log or a token bucket; timed mode, in ticks of the store's clock; servers that crash between two
//! commands.
//!
//! **Guarantee.** A log admits `limit` requests in any window. A counter or a bucket admits up to twice as many,
//! because an observed window may span two of the counter's windows, or begin with a full bucket.
//!
//! **Not modelled.** Limits for each client or resource: there is one limit. The latency of replies: requests count
//! when the store admits them. Crashes of the store: it would lose its count and admit the limit again.
//!
//! | file | what |
//! |---|---|
//! | `message` | messages and timers |
//! | `server` | a server |
//! | `store` | the store: what it has counted, and what it lets through |
//! | `member` | servers and store as one actor |
//! | `properties` | the properties |

mod member;
mod message;
mod properties;
mod server;
mod store;

use quorate::Id;
use quorate::model::{Deviations, Property, Protocol, ProtocolInfo, Roster};

pub use member::{Member, State};
pub use message::{Commands, Msg, Timer};
pub use server::{Server, ServerState};
pub use store::{Store, StoreState};

quorate::choice_param! {
    /// How the store counts admitted requests.
    pub enum Algorithm {
        /// A counter that begins with the first request and expires after a window.
        FixedWindow = "fixed-window",
        /// The time of each admitted request in the last window.
        SlidingLog = "sliding-log",
        /// A token bucket: each admitted request takes a token, and tokens are added at a fixed rate.
        TokenBucket = "token-bucket",
    }
}

quorate::params! {
    /// The limit, and the number of servers.
    pub struct Params {
        /// Number of requests admitted in a window.
        pub limit: usize = 2, in 1..=3;
        /// The length of a window, in ticks.
        pub window: usize = 4, in 1..=12;
        /// Number of servers that ask.
        pub servers: usize = 1, in 1..=3;
        /// How the store counts admitted requests.
        pub algorithm: Algorithm = Algorithm::SlidingLog;
    }
}

quorate::deviations! {
    /// Mistakes of a server or the store.
    pub enum Deviation {
        /// A server checks the limit and counts the request in two separate commands.
        LookThenCount = "look-then-count" breaks "at-most-limit";
        /// The log goes back for less than a window.
        ShortLog = "short-log" breaks "at-most-limit";
        /// The bucket is refilled completely whenever one token is due.
        FillUp = "fill-up" breaks "at-most-twice";
        /// A server sets the expiry of the counter in a separate command.
        ExpireApart = "expire-apart" breaks "opens-again";
    }
}

/// A rate limiter with these parameters and deviations.
#[derive(Clone, Debug)]
pub struct RateLimiter {
    params: Params,
    deviations: Deviations<Deviation>,
}

impl Protocol for RateLimiter {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "rate-limiter",
        title: "A rate limiter",
        source: "documentation of Redis, INCR, patterns, https://redis.io/docs/latest/commands/incr/; Turner, New \
                 Directions in Communications (1986)",
        modelled: "an expiring counter, a sliding log and a token bucket in a store; servers that query it at any \
                   moment and crash; timed mode",
        left_out: "limits for each client or resource; the latency of replies; crashes of the store",
    };

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Member;
    type History = ();

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        if params.algorithm == Algorithm::TokenBucket && !params.window.is_multiple_of(params.limit) {
            return Err(format!("{} tokens cannot be spread evenly over {} ticks", params.limit, params.window));
        }
        Ok(Self { params, deviations })
    }

    fn roster(&self) -> Roster<Member> {
        let deviations = self.deviations;
        let store = Id::from(self.params.servers);
        Roster::new()
            .role("server", vec![Member::Server(Server { store, deviations }); self.params.servers])
            .role("store", [Member::Store(Store { params: self.params.clone(), deviations })])
    }

    fn history(&self) {}

    /// The store tracks the age of admitted requests.
    fn tick_clock(&self, _: Id, state: &mut State) {
        if let State::Store(me) = state {
            me.grow_older(self.params.window);
        }
    }

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    quorate::labels! {
        message {
            Msg::Take => "EVAL: INCR if there is room",
            Msg::Look => "GET counter",
            Msg::Count => "INCR counter",
            Msg::Expire => "EXPIRE counter",
            Msg::Taken { is_first: true } => "ok, the first of its window",
            Msg::Taken { is_first: false } => "ok",
            Msg::Seen { has_room: true } => "there is room",
            Msg::Seen { has_room: false } => "the limit is reached",
        }
        timer {
            Timer::Request => "a request arrives",
            Timer::Window => "the counter expires",
            Timer::Token => "the bucket gains a token",
        }
    }
}
