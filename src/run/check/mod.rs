//! How does a check get from its request to its result?
//!
//! Suppose that a check expects `agreement` to hold, and that a run of 7 steps violates it:
//!
//! | step | what it does | here |
//! |---|---|---|
//! | `build`, `explore` | runs the [search](super::search) | `agreement` is violated, the others are undecided |
//! | `continue_briefly` | searches a little beyond a violation | `validity` is violated too |
//! | `survey` | collects the caveats | none |
//! | `replay` | turns the paths into traces, which the user may see at once | two traces |
//! | `simplify` | looks for shorter runs, and for runs with fewer faults | the same traces |
//! | `judge` | compares the verdicts with the expectations | two failures |
//! | `accept_former_lock` | accepts the lock of an earlier version | there is no lock |
//! | `analyse` | confirms caveats, and analyses failures | where each run goes wrong |
//!
//! `search::repeat` takes these steps again if the model needs a shorter tick, or a reduction more memory. Then the
//! `passes` that the run has chosen add their warnings and their advice.

mod judge;
#[cfg(feature = "explorer")]
pub(crate) mod page;
mod passes;
mod steps;
mod survey;

pub(crate) use self::passes::Passes;
pub(crate) use self::steps::{Check, abandoned};
