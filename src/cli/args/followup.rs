//! The options of `check` that explain its results.

use std::time::Duration;

use clap::Args;

use super::values::expected;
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
    #[arg(long, value_name = "BASE")]
    pub(crate) against: Vec<String>,
    /// With --against: the time for searching beside the checks, if an edit makes none fail [default: 30s]
    ///
    /// A neighbour of a check in which nothing is violated has a parameter changed by -1, +1 or +2, another option, or
    /// one more fault. Each is searched in the new version: exhaustively and by random walks, with growing limits.
    /// Where that finds a violation, the base gets this time again. The first neighbour in which the base holds is
    /// reported as a warning, with the check to add to the spec. So is one that the base cannot run, because it has a
    /// new parameter, value, role or property. In a fork, the instances that the original is known to fail get this
    /// time too. `0` searches none.
    #[arg(long, value_name = "DURATION", requires = "against", value_parser = expected(duration_or_zero))]
    pub(crate) neighbour_time: Option<Duration>,
    /// Report up to this many counterexamples of each violated property, each with another cause [default: 1]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=20))]
    pub(crate) counterexamples: Option<u8>,
}

fn duration_or_zero(text: &str) -> Result<Duration, String> {
    if matches!(text, "0" | "0s") { Ok(Duration::ZERO) } else { spec::duration(text) }
}
