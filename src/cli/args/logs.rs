//! The arguments of `trace check`, `trace template` and `trace compare`.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueEnum};

use super::values::expected;
use crate::spec::{self};

#[derive(Args, Debug)]
pub(crate) struct CheckArgs {
    /// The log: JSON, logfmt or text, perhaps compressed; `-` for standard input. Several files are merged by time
    #[arg(required = true, value_name = "LOG")]
    pub(crate) logs: Vec<PathBuf>,
    /// Name of the protocol; `quorate list` shows all
    #[arg(long, value_name = "NAME")]
    pub(crate) protocol: String,
    /// Order lines by time, and let lines of different nodes swap if they are at most this far apart: `5ms` [default:
    /// the order of the file]
    #[arg(long, value_name = "DURATION", value_parser = skew)]
    pub(crate) skew: Option<Duration>,
    /// The log begins in the middle of a run: a node may take any steps before its first line
    #[arg(long)]
    pub(crate) midway: bool,
    #[command(flatten)]
    pub(crate) shared: SharedArgs,
}

#[derive(Args, Debug)]
pub(crate) struct TemplateArgs {
    /// Name of the protocol; `quorate list` shows all
    pub(crate) protocol: String,
}

#[derive(Args, Debug)]
pub(crate) struct CompareArgs {
    /// The protocol whose runs are explored
    pub(crate) implementation: String,
    /// The protocol that must follow them
    pub(crate) model: String,
    /// Set a parameter of the model [default: as `--param`, if the model has that parameter] [repeatable]
    #[arg(long, value_name = "NAME=VALUE")]
    pub(crate) model_param: Vec<String>,
    /// Network of the model [default: as `--network`]
    #[arg(long, value_name = "KIND")]
    pub(crate) model_network: Option<String>,
    #[command(flatten)]
    pub(crate) shared: SharedArgs,
}

#[derive(Args, Debug)]
pub(crate) struct SharedArgs {
    /// A TOML file that translates lines to the model's names; `quorate trace template` prints one
    #[arg(long, value_name = "FILE")]
    pub(crate) mapping: Option<PathBuf>,
    /// Turn warnings into errors: a rule that matches no line, a field that no line has, a damaged line
    #[arg(long)]
    pub(crate) strict: bool,
    #[command(flatten)]
    pub(crate) limits: LimitArgs,
    /// Output format
    #[arg(long, value_name = "FORMAT", default_value = "text")]
    pub(crate) output: Output,
    /// Open the run in the explorer: all of it, or up to the first difference
    #[arg(long, conflicts_with = "output")]
    pub(crate) explore: bool,
}

#[derive(Args, Debug, Default)]
pub(crate) struct LimitArgs {
    /// Stop after this many states; the result is then undecided [default: 2000000]
    #[arg(long, value_name = "N")]
    max_states: Option<usize>,
    /// Time limit: `60s`, `5m`
    #[arg(long = "max-time", value_name = "DURATION", value_parser = expected(spec::duration))]
    pub(crate) time: Option<Duration>,
    /// Memory limit: `512M`, `2G` [default: three quarters of the free memory]
    #[arg(long, value_name = "SIZE", value_parser = expected(spec::size))]
    pub(crate) memory: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Output {
    /// Text for people
    Text,
    /// JSON for programs
    Json,
    /// The run as a code for `quorate explore`
    Code,
}

/// Unlike a time limit, a skew may be zero or some microseconds.
fn skew(text: &str) -> Result<Duration, String> {
    match text.strip_suffix("us").map(str::parse) {
        Some(Ok(micros)) => Ok(Duration::from_micros(micros)),
        _ if matches!(text, "0" | "0ms" | "0s") => Ok(Duration::ZERO),
        _ => expected(spec::duration)(text),
    }
}

impl LimitArgs {
    pub(crate) fn states_max(&self) -> usize {
        self.max_states.unwrap_or(2_000_000)
    }
}
