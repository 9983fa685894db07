//! A circuit breaker: the caller stops calling a failing service, and later probes it with a single call.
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
//! | `message` | messages, timers, the health of the service |
//! | `breaker` | the breaker and the calls in progress |
//! | `service` | the service |
//! | `member` | caller and service as one actor |
//! | `properties` | the properties |

mod breaker;
mod member;
mod message;
mod properties;
mod service;

use quorate::Id;
use quorate::model::{Deviations, Property, Protocol, ProtocolInfo, Roster};

pub use breaker::{Breaker, Call, Caller, CallerState};
pub use member::{Member, State};
pub use message::{Commands, Health, Msg, Timer};
pub use service::{Service, ServiceState};

quorate::params! {
    /// The number of concurrent calls, and the threshold of the breaker.
    pub struct Params {
        /// Number of calls that may be in progress at a time.
        pub calls: usize = 2, in 1..=4;
        /// How many consecutive failures open the breaker.
        pub threshold: usize = 2, in 1..=4;
        /// Number of outages of the service.
        pub outages: usize = 1, in 0..=3;
    }
}

quorate::deviations! {
    /// Mistakes of the breaker.
    pub enum Deviation {
        /// Failures do not open it.
        NeverOpens = "never-opens" breaks "opens";
        /// It lets calls through while it is open.
        CallWhileOpen = "call-while-open" breaks "no-call-while-open";
        /// It allows a second probe while the first is in progress.
        TwoProbes = "two-probes" breaks "one-probe";
        /// The success of a call from before the opening closes it.
        LateCloses = "late-closes" breaks "only-a-probe-closes";
        /// Once open, it never allows a probe.
        NeverHalfOpen = "never-half-open" breaks "recovers";
        /// It stays half-open after the probe has failed.
        ForgetProbe = "forget-probe" breaks "recovers";
    }
}

/// A circuit breaker with these parameters and deviations.
#[derive(Clone, Debug)]
pub struct CircuitBreaker {
    params: Params,
    deviations: Deviations<Deviation>,
}

impl Protocol for CircuitBreaker {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "circuit-breaker",
        title: "A circuit breaker",
        source: "Nygard, Release It! (2007), section 5.2, second edition at \
                 https://pragprog.com/titles/mnee2/release-it-second-edition/",
        modelled: "concurrent calls, outages and recovery of the service, consecutive failures that open the breaker, \
                   a probe that closes it, late replies",
        left_out: "unanswered calls, which a timeout turns into failures; failure rates over a window",
    };

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Member;
    type History = ();

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        Ok(Self { params, deviations })
    }

    fn roster(&self) -> Roster<Member> {
        let service = Id::from(1);
        let caller = Caller { service, params: self.params.clone(), deviations: self.deviations };
        Roster::new()
            .role("caller", [Member::Caller(caller)])
            .role("service", [Member::Service(Service { outages: self.params.outages })])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    quorate::labels! {
        message {
            Msg::Call(number) => "call {number}",
            Msg::Answer { number, is_well: true } => "call {number} succeeded",
            Msg::Answer { number, is_well: false } => "call {number} failed",
        }
        timer {
            Timer::Call(number) => "wants to make call {number}",
            Timer::HalfOpen => "the open period ends",
        }
        choice {
            Health::Well => "calls succeed from now on",
            Health::Sick => "calls fail from now on",
        }
    }
}
