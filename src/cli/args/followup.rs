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
    /// behaves differently. A model in a file can have a revision as its base. A protocol in Rust needs an earlier build of
    /// this program; name the revision of that build too, to get the line. For a fork, `library` is the protocol that it
    /// was copied from, and `library:NAME` gives its name.
    ///
    /// BASE is a file if one has that name, and otherwise a revision. An unknown revision is an error. A revision is
    /// copied to a temporary folder; if it has more than 3,000 files or 32 MiB, only the model's folder is copied. An
    /// executable may be from any release: it runs its own `check`, and its `explore` on the loopback interface. For
    /// `library`, a fork in Rust needs `quorate` on the PATH.
    ///
    /// If several places have changed in Python, each is undone in memory until the check has the result of the base,
    /// in up to 24 trials and 40 seconds. A trial that fails to load or raises does not count. If a single place has
    /// changed and undoing it does not help, no line is named, since a data file may have changed. With several places
    /// in Rust, or if none suffices alone, the line is a guess: it has the most words in common with the difference. A
    /// file that is gone counts as renamed if a new one has half of its lines.
    ///
    /// The base has the limits of the check. Without `--max-time` it gets a minute, or ten times the time of the new
    /// version. The search for a run that only one version allows gets 10 seconds for each change and 100,000 states
    /// for each check. `--total-time` covers all of this.
    #[arg(long, value_name = "BASE")]
    pub(crate) against: Vec<String>,
    /// With --against: the time for searching beside the checks, if an edit makes none fail [default: 30s]
    ///
    /// A neighbour of a check in which nothing is violated has a parameter changed by -1, +1 or +2, another option, or
    /// one more fault. Each is searched in the new version: exhaustively and by random walks, with growing limits.
    /// Where that finds a violation, the base gets this time again. The first neighbour in which the base holds is
    /// reported as a warning, with the check to add to the spec. `0` searches none.
    #[arg(long, value_name = "DURATION", requires = "against", value_parser = expected(duration_or_zero))]
    pub(crate) neighbour_time: Option<Duration>,
    /// Report up to this many counterexamples of each violated property, each with another cause [default: 1]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=20))]
    pub(crate) counterexamples: Option<u8>,
}

fn duration_or_zero(text: &str) -> Result<Duration, String> {
    if matches!(text, "0" | "0s") { Ok(Duration::ZERO) } else { spec::duration(text) }
}
