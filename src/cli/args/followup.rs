//! The options of `check` that explain its results.

use std::time::Duration;

use clap::Args;

use super::values::expected;
use crate::run::WORK_UNIT;
use crate::spec;

#[derive(Args, Debug, Default)]
#[command(next_help_heading = "Explaining")]
pub(crate) struct FollowupArgs {
    /// Compare with an earlier version: a git revision, an older model or executable, or `library`
    ///
    /// Prints which verdicts have changed, the changed line, and the first step of a new counterexample at which the base
    /// behaves differently. `quorate` builds the base itself. A crate that cargo builds or runs needs an earlier build of
    /// its program; name the revision of that build too, to get the line. For a fork, `library` is the protocol that it
    /// was copied from, and `library:NAME` gives its name.
    ///
    /// The details and limits are in docs/cli-and-formats.md#comparing-two-versions.
    #[arg(long, value_name = "BASE", group = "growing")]
    pub(crate) against: Vec<String>,
    /// Find out how far each property holds, with up to STEPS more nodes, rounds and faults [default: 3]
    ///
    /// Starts from the given instance, or from the first selected check of a spec. A step raises one number by one, allows
    /// one more fault, or takes a harder network. Prints the largest instances that hold, and the command for each smallest
    /// violation. The exit code is 1 if there is any. The formats of `--output` are text, json, and spec, which has the
    /// result as checks.
    #[arg(
        long, value_name = "STEPS", num_args = 0..=1, require_equals = true, group = "growing",
        value_parser = clap::value_parser!(u8).range(1..=20),
        conflicts_with_all = [
            "counterexamples", "update_lock", "timings", "checkpoint", "resume", "disk", "hosts", "workers", "audit",
            "stats", "artifacts", "trace_dir",
        ]
    )]
    pub(crate) grow: Option<Option<u8>>,
    /// The work for --grow, or beside the checks of --against; 1 is about a second of one core [default: 60]
    ///
    /// Work is counted in steps, so the result is the same on every machine.
    ///
    /// With --against, the checks grow if an edit makes none fail. A neighbour of a check has a parameter changed by
    /// -1, +1 or +2, another option, or one more fault, and may then grow by another step. The first violation that is
    /// not found in the base too fails the run as `missed`, with the check to add to the spec. So does one that the
    /// base cannot run, because it has a new parameter, value, role or property. In a fork, the instances that the
    /// original is known to fail get half as much again. `0` searches none.
    #[arg(long, value_name = "N", requires = "growing")]
    pub(crate) work: Option<u32>,
    /// With --against: limit the search beside the checks by the clock, instead of the default work
    #[arg(long, value_name = "DURATION", requires = "against", value_parser = expected(duration_or_zero))]
    pub(crate) neighbour_time: Option<Duration>,
    /// Report up to this many counterexamples of each violated property, each with another cause [default: 1]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=20))]
    pub(crate) counterexamples: Option<u8>,
    /// Answer the requests on standard input of a program whose `--against` names this one.
    #[arg(long, hide = true)]
    pub(crate) as_base: bool,
}

impl FollowupArgs {
    /// `--work`, in steps.
    pub(crate) fn work(&self) -> Option<u64> {
        self.work.map(|units| u64::from(units) * WORK_UNIT)
    }
}

fn duration_or_zero(text: &str) -> Result<Duration, String> {
    if matches!(text, "0" | "0s") { Ok(Duration::ZERO) } else { spec::duration(text) }
}
