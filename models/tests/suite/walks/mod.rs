//! What random walks find in the shipped protocols. Millions of steps: these tests are for an optimised build, and
//! ignored in any other.
//!
//! | module | what |
//! |---|---|
//! | `deviations` | every deviation is found, and its counterexample is minimised |
//! | `estimates` | a property that no walk evaluates has no probability |
//! | `long_runs` | the same violations for every number of threads |
//! | `priority` | probabilistic concurrency testing finds deep bugs earlier |
//! | `threads` | no report depends on the number of threads |

mod deviations;
mod estimates;
mod long_runs;
mod priority;
mod threads;

use quorate_core::simulate::{Covered, Progress};

/// Ignores progress, and never interrupts.
struct Deaf;

impl Progress for Deaf {
    fn tick(&self, _: u64, _: u64, _: Covered) {}

    fn interrupted(&self) -> bool {
        false
    }
}
