//! The options of `check` that explain its results.

use clap::Args;

#[derive(Args, Debug, Default)]
#[command(next_help_heading = "Explaining")]
pub(crate) struct FollowupArgs {
    /// Compare with an earlier version: a git revision, an older model or executable, or `library`
    ///
    /// Prints which verdicts have changed, the changed line, and the first step of a new counterexample at which the base
    /// behaves differently. A model in a file can have a revision as its base. A protocol in Rust needs an earlier build of
    /// this program; name the revision of that build too, to get the line. For a fork, `library` is the protocol that it
    /// was copied from, and `library:NAME` gives its name.
    #[arg(long, value_name = "BASE")]
    pub(crate) against: Vec<String>,
    /// Report up to this many counterexamples of each violated property, each with another cause [default: 1]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=20))]
    pub(crate) counterexamples: Option<u8>,
}
