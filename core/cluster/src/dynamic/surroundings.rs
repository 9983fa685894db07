//! What a description says about the environment: time, and the links between roles.

use serde::Deserialize;

use super::Term;
use super::error::DescriptionError;
use crate::model::{Choosing, Delay, Timing};

/// Timed mode, as the default of a model.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct DefaultTiming {
    /// The tick at which the clocks that nodes read stop. 0 if they read none.
    #[serde(default)]
    pub(super) last_tick: u32,
    pub(super) tick_ms: u32,
    /// Divisors of the tick with which the clocks show further values, in descending order.
    #[serde(default)]
    pub(super) finer_ticks_ms: Vec<u32>,
    /// The longest tick with which the clocks show all their values.
    pub(super) exact_tick_ms: Option<u32>,
    /// Whether the model's author has set no tick. `finer_ticks_ms` implies that.
    #[serde(default)]
    pub(super) inferred: bool,
    /// Whether any divisor of the tick can take its place.
    #[serde(default)]
    pub(super) divisible: bool,
    /// The longest delay of a message.
    delay_ms: Option<u32>,
    #[serde(default)]
    choices: Choosing,
}

impl DefaultTiming {
    /// # Errors
    /// If the tick is 0, or too short for the delay.
    pub(super) fn timing(&self) -> Result<Timing, DescriptionError> {
        let Self { tick_ms, delay_ms, choices, .. } = *self;
        if tick_ms == 0 {
            return Err(DescriptionError::ZeroTick);
        }
        if self.finer_ticks_ms.iter().any(|finer| !tick_ms.is_multiple_of(*finer)) {
            return Err(DescriptionError::FinerTick);
        }
        let ticks = |ms: u32| {
            u8::try_from(ms.div_ceil(tick_ms)).map_err(|_| DescriptionError::LongDelay { delay_ms: ms, tick_ms })
        };
        let delay = Delay { at_least: 0, at_most: delay_ms.map(ticks).transpose()? };
        Ok(Timing { tick_ms, delay, choices, ..Timing::default() })
    }
}

/// The connections between the nodes of two roles.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Connection {
    pub(super) between: RolePair,
    pub(super) notice: Term,
    /// The role that is a server, if one is.
    pub(super) server: Option<String>,
    /// The role that only answers, if that is no `server`.
    pub(super) answering: Option<String>,
    /// Whether its messages keep their order on any network.
    #[serde(default)]
    pub(super) ordered: bool,
    /// How many requests to the server stay in flight when it closes.
    #[serde(default)]
    pub(super) strands: u8,
    /// Whether the budget of duplicates applies to its messages.
    #[serde(default)]
    pub(super) duplicates: bool,
}

/// The names of two roles, in any order.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub(super) struct RolePair(pub(super) [String; 2]);

impl RolePair {
    pub(super) fn is(&self, one: &str, other: &str) -> bool {
        self.0 == [one, other] || self.0 == [other, one]
    }
}
