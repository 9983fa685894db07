//! Can a message that a reduction prunes keep time from passing in a fair run?
//!
//! A client gives up a read, whose answer must arrive within a tick. While that answer is overdue, no tick is possible, and
//! fairness asks for none. A pruned state lacks the answer. So a tick is possible there, and a proof of liveness could rely on it.
//!
//! If deliveries are fair, each such answer arrives. And if a message may take a tick, no new one is overdue before time has
//! passed. So a tick becomes possible in the real run too.

use quorate_system::system::{Explain, Fairness, Level};

/// Where time may stand still in a fair run of the system, although it cannot after pruning.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum HiddenStalls {
    Nowhere,
    /// Messages take no time, so a loop without a tick may always have one overdue.
    OnLoops,
    /// An overdue message need not arrive.
    Anywhere,
}

impl HiddenStalls {
    pub(super) fn of(system: &dyn Explain, fairness: Fairness) -> Self {
        let timing = system.instantiated().and_then(|it| it.environment().timing());

        match timing.and_then(|timing| timing.delay.at_most) {
            Some(_) if fairness.deliveries < Level::Weak => Self::Anywhere,
            Some(0) => Self::OnLoops,
            Some(_) | None => Self::Nowhere,
        }
    }
}
