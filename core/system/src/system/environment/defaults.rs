//! What a protocol asks of its environment, unless a check says otherwise.

use super::{Budget, Environment, Time};

/// The settings of a protocol that options and specs override, besides its network.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Defaults {
    /// The model of time.
    pub time: Time,
    /// The budget of early timeouts in asynchronous time.
    pub timeouts: Budget,
    /// The assumptions that a check makes if it names none.
    pub given: Vec<String>,
    /// Whether its FIFO network keeps the order only on connections.
    pub orders_only_connections: bool,
}

impl Defaults {
    /// Those of a Rust protocol. One early timeout is enough for a request that takes effect after its sender has given
    /// up.
    pub fn of_protocol(time: Time, awaits_answers: bool, given: &[&str]) -> Self {
        Self {
            time,
            timeouts: Budget::AtMost(awaits_answers.into()),
            given: given.iter().map(|name| (*name).to_owned()).collect(),
            orders_only_connections: false,
        }
    }

    /// The default budget of early timeouts in this model of time. Timed mode has none.
    pub fn timeouts_in(&self, time: &Time) -> Budget {
        if *time == Time::Asynchronous { self.timeouts } else { Budget::NEVER }
    }

    /// An environment with these settings.
    pub fn applied_to(self, mut environment: Environment) -> Environment {
        environment.timeouts.total = self.timeouts_in(&self.time);
        environment.orders_only_connections = self.orders_only_connections;
        Environment { time: self.time, assume: self.given, ..environment }
    }
}
