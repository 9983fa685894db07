//! What is an account built from?
//!
//! A [`RunResult`] borrows all that is known when a run ends. If one check has passed and another is undecided, it has
//! both in the order of the run, and its exit is [`Exit::Undecided`].

use quorate_core::cluster::Entry;
use quorate_core::exit::Exit;

use crate::run::{CheckResult, Followup};

/// A run that has ended.
#[derive(Clone, Copy)]
pub(crate) struct RunResult<'a> {
    /// The checks, in their order.
    pub(crate) checks: &'a [CheckResult],
    /// How many checks were skipped, because they are larger than the default size.
    pub(crate) larger_count: usize,
    /// How the run ended.
    pub(crate) exit: Exit,
    /// The command line that was run.
    pub(crate) command: &'a str,
    /// Microseconds from start to end.
    pub(crate) elapsed_us: u64,
    /// The protocols, for replaying traces.
    pub(crate) catalogue: &'a [&'a dyn Entry],
    /// The changes against a base, and further counterexamples.
    pub(crate) followup: &'a Followup,
}

impl<'a> RunResult<'a> {
    /// A run of which only the checks are known. Its exit combines theirs, and without a catalogue it replays no trace.
    #[cfg(any(test, not(feature = "commands")))]
    pub(crate) fn of_checks(checks: &'a [CheckResult]) -> Self {
        let exit = checks.iter().map(CheckResult::exit).fold(Exit::Expected, Exit::and);
        Self {
            checks,
            larger_count: 0,
            exit,
            command: "",
            elapsed_us: 0,
            catalogue: &[],
            followup: const { &Followup::NONE },
        }
    }
}
