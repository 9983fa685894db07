//! The commands that need the feature `cli`.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand, ValueEnum};

use super::logs::LimitArgs;
use super::values::{FormatArg, expected};
use crate::spec;

#[derive(Debug, Subcommand)]
pub(crate) enum Extra {
    /// Decide whether a recorded history of calls is linearizable
    #[command(subcommand)]
    History(HistoryCommand),
    /// Lend this machine to one run of `check --hosts`
    ///
    /// All machines need the same executable, and the same secret in QUORATE_SECRET. The worker ends with the run.
    Worker(WorkerArgs),
    /// Write a small model in Rust or Python, with a spec and a workflow for CI
    New(NewArgs),
    /// Print a completion script for a shell
    Completions {
        /// Name of the shell
        shell: clap_complete::Shell,
    },
    /// Write man pages
    Man {
        /// Write a page for each command to this folder [default: print the page of `quorate`]
        folder: Option<PathBuf>,
    },
    /// Write a website with a page for each protocol
    ///
    /// Each page has the source and the model of a protocol, its parameters, deviations and properties, the verdict of each
    /// check, and the shortest counterexamples. These come from the small checks of the project's specs, which are run.
    /// A protocol of the library has a page only if a spec checks it. Outside a project, all have one.
    ///
    /// The pages are plain HTML without scripts.
    Docs(DocsArgs),
}

#[derive(Debug, Subcommand)]
pub(crate) enum HistoryCommand {
    /// Decide whether a history is linearizable, and name the first call that no order explains
    ///
    /// The exit code is 0 if it is linearizable, 1 if it is not, and 3 if a limit ends the search.
    ///
    /// The keys take turns, with four times as many states in each round, so a hard key does not hide the failure of an
    /// easy one. The first round with a failure is the last, and its earliest failure is reported. A harder key may
    /// fail earlier. `--max-states` applies to each key.
    Check(HistoryArgs),
}

#[derive(Args, Debug)]
pub(crate) struct HistoryArgs {
    /// The history: Jepsen's EDN or text, or JSON lines, perhaps compressed; `-` for standard input
    pub(crate) file: PathBuf,
    /// The kind of object that the clients call
    #[arg(long, value_name = "OBJECT")]
    pub(crate) model: HistoryModel,
    /// The value of every key before the first call
    #[arg(long, value_name = "VALUE", default_value = "nil", allow_negative_numbers = true)]
    pub(crate) initial: String,
    /// Turn warnings into errors: no answer is checked, or calls have no key
    #[arg(long)]
    pub(crate) strict: bool,
    #[command(flatten)]
    pub(crate) limits: LimitArgs,
    /// Output format
    #[arg(long, value_name = "FORMAT", default_value = "text")]
    pub(crate) output: FormatArg,
    /// Open the first unexplained call in the explorer, with the calls before it
    #[arg(long, conflicts_with = "output")]
    pub(crate) explore: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum HistoryModel {
    /// read and write
    Register,
    /// read, write and cas
    CasRegister,
    /// get, put, append, cas and delete
    Kv,
    /// acquire and release
    Lock,
}

#[derive(Args, Debug)]
pub(crate) struct WorkerArgs {
    /// Listen on this address; `0.0.0.0` accepts other machines
    #[arg(long, value_name = "HOST[:PORT]", default_value = "127.0.0.1:7411")]
    pub(crate) listen: String,
    /// Number of threads [default: one for each core]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub(crate) threads: Option<u16>,
    /// Memory limit: `512M`, `2G` [default: three quarters of the free memory]
    #[arg(long, value_name = "SIZE", value_parser = expected(spec::size))]
    pub(crate) memory: Option<u64>,
    /// Keep states in this folder, so that a search continues past the memory limit
    #[arg(long, value_name = "FOLDER")]
    pub(crate) disk: Option<PathBuf>,
    /// Give up if the run does not begin within this time
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = expected(spec::duration))]
    pub(crate) wait: Duration,
}

#[derive(Args, Debug)]
pub(crate) struct NewArgs {
    /// The folder to write, and the name of the crate and of its protocol
    pub(crate) name: PathBuf,
    /// Write a model in Python instead, which needs no compiler
    #[arg(long)]
    pub(crate) python: bool,
    /// Write the Python library instead, for editors, type checkers and pytest
    ///
    /// NAME is a virtual environment, or another folder in which they look for packages, such as `.`. Checks never use
    /// this copy. Run the command again after an upgrade.
    #[arg(long, conflicts_with_all = ["python", "quorate"])]
    pub(crate) library: bool,
    /// Where the crate or its workflow gets quorate: a folder, or a git URL with an optional `#REVISION` [default: the source of this program]
    #[arg(long, value_name = "FOLDER|URL")]
    pub(crate) quorate: Option<String>,
}

#[derive(Args, Debug)]
pub(crate) struct DocsArgs {
    /// The folder to write to; `index.html` is the first page
    pub(crate) folder: PathBuf,
    /// Number of threads [default: one for each core]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub(crate) threads: Option<u16>,
}
