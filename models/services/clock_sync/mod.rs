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
use quorate::model::{Deviations, Property, Protocol, ProtocolInfo, Roster};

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

quorate::params! {
    /// The parameters.
    pub struct Params {
        /// How many ticks the server's clock is ahead of the client's, plus 4.
        pub ahead_plus_4: usize = 4, in 0..=8;
        /// How many ticks the server takes at most to answer.
        pub hold: usize = 2, in 0..=4;
        /// How the offset is computed.
        pub formula: Formula = Formula::Ntp;
        /// How often the client asks at most.
        pub polls: usize = 1, in 1..=3;
        /// After how many ticks it asks again.
        pub patience: usize = 9, in 1..=20;
        /// Whether the client's clock survives a crash. Otherwise it restarts at 0, and timestamps repeat.
        pub persistent_clock: bool = false;
    }
}

quorate::deviations! {
    /// Mistakes of the client.
    pub enum Deviation {
        /// The client uses the difference between the server's timestamp and its own as the offset.
        OneWay = "one-way" breaks "within-bound";
        /// The return trip is counted with the wrong sign.
        WrongSign = "wrong-sign" breaks "within-bound";
        /// The server's processing time is added to the delay instead of subtracted.
        HoldAdded = "hold-added" breaks "delay";
        /// A formula from published tutorials, with its undefined parameters set to 0.
        ArticleFormula = "article-formula" breaks "translation-invariant";
        /// A reply to an earlier request is accepted for the latest one.
        TakeLate = "take-late" breaks "within-bound";
        /// A clock that is ahead is set back.
        StepBack = "step-back" breaks "monotone";
    }
}

/// A client and a server with these parameters and deviations.
#[derive(Clone, Debug)]
pub struct ClockSync {
    params: Params,
    deviations: Deviations<Deviation>,
}

impl ClockSync {
    /// How many ticks the server's clock is ahead of the client's.
    fn ahead(&self) -> i32 {
        self.params.ahead_plus_4 as i32 - 4
    }
}

impl Protocol for ClockSync {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "clock-sync",
        title: "Clock synchronisation (Cristian, NTP)",
        source: "Cristian, Probabilistic Clock Synchronization (1989); RFC 5905, section 8, \
                 https://www.rfc-editor.org/rfc/rfc5905",
        modelled: "the four timestamps of an exchange in timed mode, offset and delay, Cristian's and NTP's formula, polls \
                   that are lost or late, a clock that is slowed and not set back",
        left_out: "several servers and the choice among them; the estimate of the drift; readings beyond any exchange",
    };

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Member;
    type History = ();

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        Ok(Self { params, deviations })
    }

    fn roster(&self) -> Roster<Member> {
        let client = Member::Client { params: self.params.clone(), deviations: self.deviations };
        let server = Member::Server { ahead: self.ahead(), hold: self.params.hold };
        Roster::new().role("client", [client]).role("server", [server])
    }

    fn history(&self) {}

    fn tick_clock(&self, _: Id, state: &mut State) {
        state.tick();
    }

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    quorate::labels! {
        message {
            Msg::Request { asked } => "request, t1 = {asked}",
            Msg::Answer { asked, received, answered } => "reply, t1 = {asked}, t2 = {received}, t3 = {answered}",
        }
        timer {
            Timer::AskAgain => "asks again",
            Timer::Answer(asked) => "answers the request with t1 = {asked}",
        }
    }
}
