//! A rate limiter: it admits only a limited number of requests in any window of time.
//!
//! Several servers share a limit of two requests in four ticks. How many requests can really get through?
//!
//! With a counter that expires, one request starts it at tick 0, and a second comes at tick 3. The counter expires at
//! tick 4, and two more are admitted: three within two ticks. A log of the times of the requests prevents that.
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
//! | `server` | a server |
//! | `store` | the store: what it has counted, and what it lets through |
//! | `properties` | the properties |

mod properties;
mod server;
mod store;

use quorate::model::{Environment, Hints};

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

quorate::protocol! {
    /// A rate limiter.
    pub protocol RateLimiter;
    source "documentation of Redis, INCR, patterns, https://redis.io/docs/latest/commands/incr/; Turner, New \
            Directions in Communications (1986)";
    modelled "an expiring counter, a sliding log and a token bucket in a store; servers that query it at any moment \
              and crash; timed mode";
    left_out "limits for each client or resource; the latency of replies; crashes of the store";

    /// The limit, and the number of servers.
    params {
        /// Number of requests admitted in a window.
        limit = 2 in 1..=3,
        /// The length of a window, in ticks.
        window = 4 in 1..=12,
        /// Number of servers that ask.
        servers = 1 in 1..=3,
        /// How the store counts admitted requests.
        algorithm = Algorithm::SlidingLog,
    }

    /// Mistakes of a server or the store.
    deviations {
        /// A server checks the limit and counts the request in two separate commands.
        LookThenCount breaks at_most_limit,
        /// The log goes back for less than a window.
        ShortLog breaks at_most_limit,
        /// The bucket is refilled completely whenever one token is due.
        FillUp breaks at_most_twice,
        /// A server sets the expiry of the counter in a separate command.
        ExpireApart breaks opens_again,
    }

    /// A message.
    #[derive(Copy)]
    enum Msg {
        /// Server to store, one script: admit a request if there is room, and count it.
        Take,
        /// Server to store: is there room?
        Look,
        /// Server to store: count an admitted request.
        Count,
        /// Server to store: the counter is to expire.
        Expire,
        /// To the server: it is done.
        Taken {
            /// Whether the counter is now 1.
            is_first: bool,
        },
        /// To the server.
        Seen {
            /// Whether there is room.
            has_room: bool,
        },
    }

    /// The timers.
    enum Timer {
        /// A request arrives at a server.
        Request,
        /// The counter expires.
        Window,
        /// A token comes into the bucket.
        Token,
    }

    /// A server, which handles one request at a time.
    enum Server {
        /// It can be asked.
        Idle,
        /// It has asked the store.
        Asking,
    }

    require params.algorithm != Algorithm::TokenBucket || params.window.is_multiple_of(params.limit),
        "{} tokens cannot be spread evenly over {} ticks", params.limit, params.window;

    role server: [Server; params.servers] from Server::Idle;
    /// The store, which counts.
    role store: Store {
        /// The age of each admitted request in the last window, in ticks, newest first. This is the sliding log, and
        /// the properties read it.
        log: Vec<usize>,
        /// The counter of this window, capped where larger values make no difference.
        counter: usize,
        /// The tokens in the bucket.
        tokens: usize,
    }
    tagged;
    asymmetric;
    properties properties::all();

    labels {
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
        action { Timer::Request | Timer::Token }
    }

    impl {
        fn hints(_: &Self::Params, _: &Environment) -> Hints {
            Hints::default().violated_by_default(
                "the check is untimed, so the limiter's clock never advances",
                Some("--timing '{mode=\"timed\",delay=0}'"),
            )
        }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<RateLimiter>;
