//! Client and server, and their clocks.

use std::borrow::Cow;
use std::ops::Range;
use std::time::Duration;

use quorate::model::Deviations;
use quorate::{Actor, Id, Out};
use serde::Serialize;

use super::estimate::{Estimate, Timestamps};
use super::{Deviation, Params};

/// The last reading of a clock. It stops there and later messages are ignored, so no estimate uses a stopped clock.
const LAST_READING: i32 = 60;

/// How much later each restart sets the client's clock. It exceeds [`LAST_READING`], so timestamps never repeat.
const EPOCH: i32 = 100;

/// Whether a clock has reached the last reading of its epoch.
pub(super) fn has_stopped(clock: i32) -> bool {
    clock % EPOCH == LAST_READING
}

fn advance(clock: &mut i32) {
    if !has_stopped(*clock) {
        *clock += 1;
    }
}

/// A member of the cluster.
#[derive(Clone, Debug)]
pub enum Member {
    /// It sets its clock.
    Client {
        /// The parameters.
        params: Params,
        /// The active deviations.
        deviations: Deviations<Deviation>,
    },
    /// It reports its time.
    Server {
        /// What its clock is when the client's is 0.
        ahead: i32,
        /// How many ticks it takes at most.
        hold: usize,
    },
}

/// A member's state.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum State {
    /// The state of the client.
    Client(ClientState),
    /// The state of the server.
    Server {
        /// Its clock.
        clock: i32,
        /// The requests that it has not answered: the client's timestamp, and its own.
        open: Vec<(i32, i32)>,
    },
}

/// The client's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum ClientState {
    /// It waits for an answer.
    Asking {
        /// Its clock.
        clock: i32,
        /// When it asked.
        asked: i32,
        /// How often it has asked.
        polls: usize,
    },
    /// It has an estimate.
    Synchronized {
        /// The exchange.
        at: Timestamps,
        /// What it concludes.
        estimate: Estimate,
        /// What its clock shows, in eighths of a tick.
        shows_eighths: i32,
        /// What its clock should show, in eighths of a tick.
        target_eighths: i32,
        /// Its uncorrected clock, if it has restarted. The properties compute the true offset from it.
        #[serde(skip_serializing_if = "Option::is_none")]
        restarted_clock: Option<i32>,
    },
}

/// A message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Msg {
    /// To the server: what time is it?
    Request {
        /// T1.
        asked: i32,
    },
    /// To the client.
    Answer {
        /// T1, as in the request.
        asked: i32,
        /// T2.
        received: i32,
        /// T3.
        answered: i32,
    },
}

/// The timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Timer {
    /// The client's request has timed out.
    AskAgain,
    /// The server answers the request with this timestamp.
    Answer(i32),
}

fn ticks(range: Range<usize>) -> Range<Duration> {
    Duration::from_millis(range.start as u64)..Duration::from_millis(range.end as u64)
}

impl State {
    /// The reading of a clock that is still needed.
    fn clock(&self) -> Option<i32> {
        match self {
            Self::Server { clock, .. } | Self::Client(ClientState::Asking { clock, .. }) => Some(*clock),
            Self::Client(ClientState::Synchronized { .. }) => None,
        }
    }

    /// A tick of the member's clock.
    pub(super) fn tick(&mut self) {
        match self {
            Self::Server { clock, .. } | Self::Client(ClientState::Asking { clock, .. }) => advance(clock),
            // A clock that is ahead stops until the true time catches up.
            Self::Client(ClientState::Synchronized { shows_eighths, target_eighths, restarted_clock, .. }) => {
                if let Some(clock) = restarted_clock {
                    advance(clock);
                }
                if shows_eighths != target_eighths {
                    *target_eighths += 8;
                    *shows_eighths = (*shows_eighths).max(*target_eighths);
                }
            }
        }
    }
}

/// The client asks, with the time of its clock.
fn ask(clock: i32, polls: usize, params: &Params, server: Id, out: &mut Out<Member>) -> ClientState {
    out.send(server, Msg::Request { asked: clock });
    if polls < params.polls {
        out.set_timer(Timer::AskAgain, ticks(params.patience..params.patience));
    }
    ClientState::Asking { clock, asked: clock, polls }
}

/// The client knows all four timestamps.
fn conclude(at: Timestamps, params: &Params, deviations: Deviations<Deviation>) -> ClientState {
    let estimate = Estimate::new(at, params.formula, deviations);
    let clock_eighths = 8 * at.returned;
    let target_eighths = clock_eighths + estimate.offset_eighths;
    let is_ahead = target_eighths < clock_eighths && !deviations.has(Deviation::StepBack);
    let shows_eighths = if is_ahead { clock_eighths } else { target_eighths };
    let restarted_clock = (at.returned >= EPOCH).then_some(at.returned);
    ClientState::Synchronized { at, estimate, shows_eighths, target_eighths, restarted_clock }
}

/// The server answers a request, with the time of its clock.
fn answer(client: Id, (asked, received): (i32, i32), clock: i32, out: &mut Out<Member>) {
    out.send(client, Msg::Answer { asked, received, answered: clock });
}

impl Actor for Member {
    type Msg = Msg;
    type Timer = Timer;
    type State = State;
    /// The client's clock at its last start.
    type Storage = i32;
    type Random = ();

    fn on_start(&self, id: Id, started: &Option<i32>, out: &mut Out<Self>) -> State {
        match self {
            Self::Client { params, .. } => {
                let clock = started.map_or(0, |started| started + EPOCH);
                if params.persistent_clock {
                    out.save(clock);
                }
                State::Client(ask(clock, 1, params, Id::from(usize::from(id) + 1), out))
            }
            Self::Server { ahead, .. } => State::Server { clock: *ahead, open: Vec::new() },
        }
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, State>, src: Id, msg: Msg, out: &mut Out<Self>) {
        if state.clock().is_some_and(has_stopped) {
            return;
        }
        match (self, state.to_mut(), msg) {
            (Self::Server { hold: 0, .. }, State::Server { clock, .. }, Msg::Request { asked }) => {
                answer(src, (asked, *clock), *clock, out);
            }
            (Self::Server { hold, .. }, State::Server { clock, open }, Msg::Request { asked }) => {
                open.push((asked, *clock));
                out.set_timer(Timer::Answer(asked), ticks(0..*hold));
            }
            (Self::Client { params, deviations }, State::Client(me), Msg::Answer { asked, received, answered }) => {
                let ClientState::Asking { clock, asked: last, .. } = *me else { return };
                // RFC 5905, section 8: the answer must be to the last request.
                if asked != last && !deviations.has(Deviation::TakeLate) {
                    return;
                }
                out.cancel_timer(Timer::AskAgain);
                let at = Timestamps { asked: last, received, answered, returned: clock };
                *me = conclude(at, params, *deviations);
            }
            (Self::Client { .. } | Self::Server { .. }, ..) => {}
        }
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<'_, State>, timer: &Timer, out: &mut Out<Self>) {
        if state.clock().is_some_and(has_stopped) {
            return;
        }
        match (self, state.to_mut(), timer) {
            (Self::Client { params, .. }, State::Client(me), Timer::AskAgain) => {
                if let ClientState::Asking { clock, polls, .. } = *me {
                    *me = ask(clock, polls + 1, params, Id::from(usize::from(id) + 1), out);
                }
            }
            (Self::Server { hold, .. }, State::Server { clock, open }, Timer::Answer(asked)) => {
                if let Some(ix) = open.iter().position(|(open, _)| open == asked) {
                    answer(Id::from(usize::from(id) - 1), open.remove(ix), *clock, out);
                }
                // A request that came twice is answered twice.
                if open.iter().any(|(open, _)| open == asked) {
                    out.set_timer(Timer::Answer(*asked), ticks(0..*hold));
                }
            }
            (Self::Client { .. } | Self::Server { .. }, ..) => {}
        }
    }
}
