//! A client sets its clock by a server's.
//!
//! **Source.** Flaviu Cristian, *Probabilistic Clock Synchronization* (1989): the error is at most half the round trip;
//! David Mills et al., [*Network Time Protocol Version 4*] (RFC 5905), section 8, for the four timestamps; its rejected
//! erratum 5020 and the sign in the delay of RFC 2030, section 5, for two mistakes.
//!
//! **Common mistakes.** Published tutorials compare only two timestamps (the deviation `one-way`), or give a formula
//! with undefined parameters (`article-formula`).
//!
//! **Modelled.** Time in ticks: the environment says how long messages take. The client asks with the time of its clock
//! (T1), the server reads its clock when the request comes (T2) and when it answers (T3), the client when the answer
//! comes (T4), and asks again when none does. A clock that is ahead is slowed down until true time catches up, and is
//! not set back.
//!
//! **Not modelled.** Several servers, and the choice among them (RFC 5905, section 11). Drift estimation: environments
//! with drifting clocks show its effect. Clocks are followed for 60 ticks: an exchange that takes longer, such as one
//! with a long pause or partition, is not completed, and `synchronized` is violated. A server's clock that survives a
//! crash: the model resets it.
//!
//! **Restarts.** With `persistent_clock`, a restarted client's clock is later than any timestamp that it has sent, and
//! has a new offset. So an answer to a request from before the crash matches no new request.
//!
//! | file | what |
//! |---|---|
//! | `estimate` | the formulas |
//! | `member` | client and server |
//! | `properties` | the properties |
//!
//! [*Network Time Protocol Version 4*]: https://www.rfc-editor.org/rfc/rfc5905

mod estimate;
mod member;
mod properties;

use quorate::Id;
use quorate::model::{Environment, Hints};

pub use estimate::{Estimate, Timestamps};
pub use member::{ClientState, Member, Msg, State, Timer};

quorate::choice_param! {
    /// How the offset is computed.
    pub enum Formula {
        /// From all four timestamps: the time that the server took does not count.
        Ntp = "ntp",
        /// From three timestamps: the server's is assumed to be the middle of the round trip.
        Cristian = "cristian",
    }
}

quorate::protocol! {
    /// Clock synchronisation (Cristian, NTP).
    pub protocol ClockSync;
    source "Cristian, Probabilistic Clock Synchronization (1989); RFC 5905, section 8, \
            https://www.rfc-editor.org/rfc/rfc5905";
    modelled "the four timestamps of an exchange in timed mode, offset and delay, Cristian's and NTP's formula, polls \
              that are lost or late, a clock that is slowed and not set back";
    left_out "several servers and the choice among them; the estimate of the drift; readings beyond any exchange";

    params {
        /// How many ticks the server's clock is ahead of the client's, plus 4.
        ahead_plus_4 = 4 in 0..=8,
        /// How many ticks the server takes at most to answer.
        hold = 2 in 0..=4,
        /// How the offset is computed.
        formula = Formula::Ntp,
        /// How often the client asks at most.
        polls = 1 in 1..=3,
        /// After how many ticks it asks again.
        patience = 9 in 1..=20,
        /// Whether the client's clock survives a crash. Otherwise it restarts at 0, and timestamps repeat.
        persistent_clock = false,
    }

    /// Mistakes of the client.
    deviations {
        /// The client uses the difference between the server's timestamp and its own as the offset.
        OneWay breaks within_bound,
        /// The return trip is counted with the wrong sign.
        WrongSign breaks within_bound,
        /// The server's processing time is added to the delay instead of subtracted.
        HoldAdded breaks delay,
        /// A formula from published tutorials, with its undefined parameters set to 0.
        ArticleFormula breaks translation_invariant,
        /// A reply to an earlier request is accepted for the latest one.
        TakeLate breaks within_bound,
        /// A clock that is ahead is set back.
        StepBack breaks monotone,
    }

    role client: Member = Member::Client { params: params.clone(), deviations };
    role server: Member = Member::Server { ahead: protocol.ahead(), hold: params.hold };
    properties properties::all();

    labels {
        message {
            Msg::Request { asked } => "request, t1 = {asked}",
            Msg::Answer { asked, received, answered } => "reply, t1 = {asked}, t2 = {received}, t3 = {answered}",
        }
        timer {
            Timer::AskAgain => "asks again",
            Timer::Answer(asked) => "answers the request with t1 = {asked}",
        }
        action { Timer::AskAgain | Timer::Answer(_) }
    }

    impl {
        fn tick_clock(&self, _: Id, state: &mut State) {
            state.tick();
        }

        fn hints(_: &Self::Params, environment: &Environment) -> Hints {
            Hints::default().off_unless(
                environment.timing().is_some(),
                &["asymmetric", "slowed"],
                "--timing '{mode=\"timed\",delay=5}'",
            )
        }
    }
}

impl ClockSync {
    /// How many ticks the server's clock is ahead of the client's.
    fn ahead(&self) -> i32 {
        self.params.ahead_plus_4 as i32 - 4
    }
}
