//! The same environment in shorter ticks.

use super::{Clocks, Environment, Time};

impl Environment {
    /// Returns an environment with the same durations in shorter ticks: a delay of 2 ticks of 1,000 ms becomes 8 ticks of
    /// 250 ms. `tick_ms` must divide the present tick.
    ///
    /// Returns `None` if time is asynchronous, or a delay or the skew would exceed 255 ticks.
    pub fn with_tick(&self, tick_ms: u32) -> Option<Self> {
        let mut timing = self.timing()?.clone();
        let factor = timing.tick_ms / tick_ms;

        timing.tick_ms = tick_ms;
        timing.delay.at_least = scaled(timing.delay.at_least, factor)?;
        if let Some(ticks) = &mut timing.delay.at_most {
            *ticks = scaled(*ticks, factor)?;
        }
        if let Clocks::Skewed { ticks } = &mut timing.clocks {
            *ticks = scaled(*ticks, factor)?;
        }

        let mut finer = Self { time: Time::Timed(timing), ..self.clone() };
        finer.pauses.longest = finer.pauses.longest.map(|ticks| ticks.saturating_mul(factor));
        finer.partitions.longest = finer.partitions.longest.map(|ticks| ticks.saturating_mul(factor));
        Some(finer)
    }
}

/// Multiplies a number of ticks. Returns `None` if the product does not fit.
fn scaled(ticks: u8, factor: u32) -> Option<u8> {
    u8::try_from(u32::from(ticks).checked_mul(factor)?).ok()
}
