//! Time and faults, as far as a spec, a command line or a model has given them.
//!
//! `time = { mode = "timed", tick_ms = 500 }` says nothing about the delay, so that stays the model's. A fault is given
//! as a whole: `crashes = 2` replaces the model's `crashes = { total = 1, restart = false }`, and its nodes restart.

use quorate_core::model::{Choosing, Clocks, Delay, Environment, FAULTS, Fault, FaultSetting, Time, Timing};

/// The value of the key `time`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum GivenTime {
    Asynchronous,
    /// The keyword `timed`, which takes every bound from the model.
    Timed,
    Table(TimeTable),
}

/// The keys of a table with `mode = "timed"`. Its clocks are perfect unless it says otherwise.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct TimeTable {
    pub(crate) tick_ms: Option<u32>,
    pub(crate) delay: Option<Delay>,
    pub(crate) clocks: Clocks,
    pub(crate) choices: Option<Choosing>,
}

/// The given tick is too short for the delay that the model declares.
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error("the model's delay of {delay_ms} ms is more than {} ticks", u8::MAX)]
pub(super) struct TickTooShort {
    delay_ms: u64,
}

impl GivenTime {
    /// The time of a check in a model whose own time is `usual`.
    pub(super) fn over(self, usual: &Time) -> Result<Time, TickTooShort> {
        let usual = if let Time::Timed(timing) = usual { timing.clone() } else { Timing::default() };
        Ok(match self {
            Self::Asynchronous => Time::Asynchronous,
            Self::Timed => Time::Timed(usual),
            Self::Table(table) => Time::Timed(table.over(&usual)?),
        })
    }

    /// The least that must be given to get the `wanted` time in the place of the `usual` one.
    pub(super) fn shortest(wanted: &Time, usual: &Time) -> Self {
        let Time::Timed(Timing { tick_ms, delay, clocks, choices }) = *wanted else { return Self::Asynchronous };
        let whole = TimeTable { tick_ms: Some(tick_ms), delay: Some(delay), clocks, choices: Some(choices) };

        let shorter = [
            Self::Timed,
            Self::Table(TimeTable { clocks, ..TimeTable::default() }),
            Self::Table(TimeTable { delay: None, ..whole }),
            Self::Table(TimeTable { tick_ms: None, ..whole }),
        ];
        let sufficient = shorter.into_iter().find(|given| given.over(usual).is_ok_and(|time| time == *wanted));
        sufficient.unwrap_or(Self::Table(whole))
    }
}

impl TimeTable {
    fn over(self, usual: &Timing) -> Result<Timing, TickTooShort> {
        let tick_ms = self.tick_ms.unwrap_or(usual.tick_ms);
        let delay = match self.delay {
            Some(delay) => delay,
            None => delay_in_ticks(usual, tick_ms)?,
        };
        Ok(Timing { tick_ms, delay, clocks: self.clocks, choices: self.choices.unwrap_or(usual.choices) })
    }
}

/// The delay of the `usual` timing, with its upper bound rounded up to ticks of another length.
fn delay_in_ticks(usual: &Timing, tick_ms: u32) -> Result<Delay, TickTooShort> {
    let Some(ticks) = usual.delay.at_most else { return Ok(usual.delay) };
    let delay_ms = u64::from(ticks) * u64::from(usual.tick_ms);

    let at_most = delay_ms.div_ceil(tick_ms.into()).try_into().map_err(|_| TickTooShort { delay_ms })?;
    Ok(Delay { at_most: Some(at_most), ..usual.delay })
}

/// The table `faults`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct GivenFaults {
    /// Indexed like [`FAULTS`].
    is_given: [bool; FAULTS.len()],
    /// Only the settings of the given faults mean anything.
    settings: Environment,
}

impl GivenFaults {
    /// The faults that `is_given` selects, with the settings that they have in an environment.
    pub(super) fn of(settings: Environment, is_given: impl Fn(Fault) -> bool) -> Self {
        Self { is_given: FAULTS.map(is_given), settings }
    }

    /// The faults whose settings in `wanted` differ from the `usual` ones.
    pub(super) fn differences(wanted: &Environment, usual: &Environment) -> Self {
        Self::of(wanted.clone(), |fault| with_fault(usual.clone(), fault, wanted) != *usual)
    }

    pub(super) fn has(&self, fault: Fault) -> bool {
        self.iter().any(|given| given.key == fault.key)
    }

    /// Adds the faults of a `later` table, which replace those of this one.
    pub(super) fn extend(&mut self, later: &Self) {
        self.settings = later.over(std::mem::take(&mut self.settings));
        for (is_given, is_later) in self.is_given.iter_mut().zip(later.is_given) {
            *is_given |= is_later;
        }
    }

    /// Replaces each given fault in an environment, with all its options.
    pub(super) fn over(&self, environment: Environment) -> Environment {
        self.iter().fold(environment, |environment, fault| with_fault(environment, fault, &self.settings))
    }

    /// The roles that the given faults are limited to.
    pub(super) fn roles(&self) -> impl Iterator<Item = String> {
        self.iter().flat_map(|fault| {
            fault.read(&self.settings, |setting| match setting {
                FaultSetting::Messages(it) | FaultSetting::Saves(it) | FaultSetting::Timers(it) => it.of_roles.clone(),
                FaultSetting::Crashes(it) => it.of_roles.clone(),
                FaultSetting::Pauses(it) => it.of_roles.clone(),
                FaultSetting::Partitions(it) => it.of_roles.clone(),
            })
        })
    }

    fn iter(&self) -> impl Iterator<Item = Fault> {
        FAULTS.into_iter().zip(self.is_given).filter_map(|(fault, is_given)| is_given.then_some(fault))
    }
}

/// An environment with all settings that one fault has in `source`.
fn with_fault(mut environment: Environment, fault: Fault, source: &Environment) -> Environment {
    fault.change(&mut environment, |setting| match setting {
        FaultSetting::Messages(own) | FaultSetting::Saves(own) | FaultSetting::Timers(own) => {
            fault.read(source, |given| {
                if let FaultSetting::Messages(given) | FaultSetting::Saves(given) | FaultSetting::Timers(given) = given
                {
                    own.clone_from(given);
                }
            });
        }
        FaultSetting::Pauses(own) => own.clone_from(&source.pauses),
        FaultSetting::Crashes(own) => own.clone_from(&source.crashes),
        FaultSetting::Partitions(own) => own.clone_from(&source.partitions),
    });
    environment
}
