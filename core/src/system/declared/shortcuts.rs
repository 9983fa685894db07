//! The rules of a system that may have left out runs.

use super::caveat::{Caveat, CaveatKind};

/// How the rules of a system may have left out runs, in the steps that it has computed so far.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Shortcuts {
    /// A [look-ahead](crate::cluster#timeouts) has ended at its limit, so a timeout may have been free.
    pub has_presumed_answer: bool,
    /// An assumption blocks a step that must happen before time passes.
    pub has_stopped_time: bool,
    /// Shorter ticks, in descending order, with which the clocks of the nodes show further values.
    pub finer_ticks_ms: Vec<u32>,
    /// The assumptions that are not declared as [guards](crate::model::Protocol::GUARDS).
    pub plain_assumptions: Vec<&'static str>,
    /// See [`RETRY_BOUND`](crate::model::Protocol::RETRY_BOUND).
    pub retry_bound: Option<&'static str>,
}

impl Shortcuts {
    /// The bound that says so, if an assumption has stopped time.
    pub fn stopped_time(&self) -> Option<Caveat> {
        let phrase = "an assumption blocks a step that is due, so time stops (`--assume`)";
        self.has_stopped_time.then(|| Caveat::new(CaveatKind::BoundReached, phrase))
    }
}
