//! A circuit breaker: the caller stops calling a failing service, and later probes it with a single call.
//!
//! How can a caller spare a service that is down, and still notice when it has recovered?
//!
//! Two calls in a row fail, so the breaker opens, and further calls fail at once. After a while it is half-open, and
//! lets one call through as a probe. If the probe succeeds the breaker closes, and otherwise it opens again.
//!
//! **Source.** Michael Nygard, *Release It!* (2007), section 5.2: closed, open, half-open.
//!
//! **Modelled.** A caller with concurrent calls; a service that has outages, during which it replies with errors; a
//! breaker that opens after a number of consecutive failures, later allows one probe, and closes if the probe succeeds.
//! Replies to calls from before the opening may arrive late.
//!
//! **Not modelled.** Calls that are never answered: a timeout in the caller makes them failures, and it ignores what
//! comes after that. So with `loss = 1` a call stays open, and `recovers` is violated. Rates of failure over a window,
//! in place of failures in succession: another way to open, the same afterwards.
//!
//! | file | what |
//! |---|---|
//! | `breaker` | the breaker and the calls in progress |
//! | `service` | the service |
//! | `properties` | the properties |

mod breaker;
mod properties;
mod service;

pub use breaker::{Breaker, Call};

quorate::protocol! {
    /// A circuit breaker.
    pub protocol CircuitBreaker;
    source "Nygard, Release It! (2007), section 5.2, second edition at \
            https://pragprog.com/titles/mnee2/release-it-second-edition/";
    modelled "concurrent calls, outages and recovery of the service, consecutive failures that open the breaker, a \
              probe that closes it, late replies";
    left_out "unanswered calls, which a timeout turns into failures; failure rates over a window";

    /// The number of concurrent calls, and the threshold of the breaker.
    params {
        /// Number of calls that may be in progress at a time.
        calls = 2 in 1..=4,
        /// How many consecutive failures open the breaker.
        threshold = 2 in 1..=4,
        /// Number of outages of the service.
        outages = 1 in 0..=3,
    }

    /// Mistakes of the breaker.
    deviations {
        /// Failures do not open it.
        NeverOpens breaks opens,
        /// It lets calls through while it is open.
        CallWhileOpen breaks no_call_while_open,
        /// It allows a second probe while the first is in progress.
        TwoProbes breaks one_probe,
        /// The success of a call from before the opening closes it.
        LateCloses breaks only_a_probe_closes,
        /// Once open, it never allows a probe.
        NeverHalfOpen breaks recovers,
        /// It stays half-open after the probe has failed.
        ForgetProbe breaks recovers,
    }

    /// A message.
    #[derive(Copy)]
    enum Msg {
        /// A call, by its number.
        Call(usize),
        /// Its answer.
        Answer {
            /// The number of the call.
            number: usize,
            /// Whether it has succeeded.
            is_well: bool,
        },
    }

    /// The timers of the caller.
    #[derive(Copy)]
    enum Timer {
        /// It wants to make a call with this number.
        Call(usize),
        /// The breaker has been open for a while.
        HalfOpen,
    }

    /// The health of a service.
    enum Health {
        /// Calls succeed.
        Well,
        /// Calls fail.
        Sick,
    }

    /// The next health of the service.
    type Choice = Health;

    /// The caller, with its breaker.
    role caller: Caller {
        /// The breaker.
        breaker: Breaker = Breaker::Closed { failures: 0 },
        /// The calls in progress, by number. A number is used again once its call is answered.
        calls: BTreeMap<usize, Call>,
    }
    /// The service that it calls.
    role service: Service {
        /// Its health.
        health: Health = Health::Well,
        /// The number of outages left.
        outages: usize = params.outages,
    }
    tagged;
    properties properties::all();

    labels {
        message {
            Msg::Call(number) => "call {number}",
            Msg::Answer { number, is_well: true } => "call {number} succeeded",
            Msg::Answer { number, is_well: false } => "call {number} failed",
        }
        timer {
            Timer::Call(number) => "wants to make call {number}",
            Timer::HalfOpen => "the open period ends",
        }
        action { Timer::Call(_) }
        choice {
            Health::Well => "calls succeed from now on",
            Health::Sick => "calls fail from now on",
        }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<CircuitBreaker>;
