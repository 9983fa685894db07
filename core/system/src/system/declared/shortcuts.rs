//! Which rules of a system may have left out runs?
//!
//! A check with ticks of 1,000 ms never shows a node the time 1,500 ms. If a node reads its clock, the system lists
//! shorter ticks in `finer_ticks_ms`, and `settle` searches again with them. So a shortcut can change a
//! verdict, while a [`Caveat`] only explains one.

use crate::system::PropertySet;
use crate::system::caveats::{Caveat, Kind};

/// How the rules of a system may have left out runs, in the steps that it has computed so far.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Shortcuts {
    /// A look-ahead has ended at its limit, so a timeout may have been free.
    pub has_presumed_answer: bool,
    /// A timeout could not happen, because the budget was spent.
    pub has_barred_timeout: bool,
    /// A timer may stay set on a fair loop, where its timeout is free. If the system frees it there, one does.
    pub has_looping_wait: bool,
    /// An assumption blocks a step that must happen before time passes.
    pub has_stopped_time: bool,
    /// The properties that could notice a step which the system lacks.
    pub withheld: Withheld,
    /// A node has ignored a message, which stays in flight. These properties, or an assumption, have read the messages.
    pub seeing_ignored: PropertySet,
    /// The same for all conditions that get the messages, whether they have read them in this process or not.
    pub may_see_ignored: PropertySet,
    /// Shorter ticks, in descending order, with which the clocks of the nodes show further values.
    pub finer_ticks_ms: Vec<u32>,
    /// If nodes compare times: a search has all their results only if its tick divides this one.
    pub exact_tick_ms: Option<u32>,
    /// Whether the model leaves the length of a tick to quorate.
    pub is_tick_inferred: bool,
    /// The bound on abandoned calls, if the model sets none and a search may raise it.
    pub default_late: Option<u32>,
    /// The assumptions that are not declared as guards.
    pub plain_assumptions: Vec<&'static str>,
    /// The name of the assumption that retries suffice, if the model has one.
    pub retry_bound: Option<&'static str>,
}

/// The properties that could notice the steps of a greater [breadth](crate::system::environment::Breadth), in the calls of
/// handlers so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Withheld {
    /// Those for which a crash before a late save or fact can matter.
    pub late_effects: PropertySet,
    /// Those for which a message that is lost in a crash, late or out of order can matter.
    pub all: PropertySet,
    /// Those for which it can matter only if they read the messages, which they have not done in this process.
    pub all_if_reading: PropertySet,
}

impl Withheld {
    /// What either search has noted.
    #[must_use]
    pub fn union(self, other: Self) -> Self {
        Self {
            late_effects: self.late_effects.union(other.late_effects),
            all: self.all.union(other.all),
            all_if_reading: self.all_if_reading.union(other.all_if_reading),
        }
    }

    /// The same with other indices of the properties.
    #[must_use]
    pub fn map(self, other: impl Fn(PropertySet) -> PropertySet) -> Self {
        Self {
            late_effects: other(self.late_effects),
            all: other(self.all),
            all_if_reading: other(self.all_if_reading),
        }
    }
}

impl Shortcuts {
    /// The caveat that an assumption has stopped time, if one has. It counts as a bound, because the runs end there.
    pub fn stopped_time(&self) -> Option<Caveat> {
        let phrase = "an assumption blocks a step that is due, so time stops (`--assume`)";
        self.has_stopped_time.then(|| Caveat::new(Kind::BoundReached, phrase))
    }
}
