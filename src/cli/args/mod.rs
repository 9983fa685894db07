//! The command line, as clap parses it.

mod check;
#[cfg(feature = "cli")]
pub(crate) mod extras;
mod followup;
mod groups;
mod help;
mod levels;
pub(crate) mod logs;
mod model;
mod share;
mod simulate;
mod trace;
mod values;

pub(crate) use self::check::{AuditArgs, CheckArgs, HardwareArgs, UndecidedArg, VariantsArgs};
pub(crate) use self::groups::with_groups;
pub(crate) use self::help::{with_option_table, with_short_help};
pub(crate) use self::model::{InstanceArgs, WithInstance};
pub(crate) use self::share::{MergeArgs, ReportCommand, ShareArg, ShareArgs};
pub(crate) use self::simulate::SimulateArgs;
pub(crate) use self::trace::TraceCommand;
pub(crate) use self::values::FormatArg;
use self::values::expected;
use crate::spec;

use std::path::PathBuf;

use clap::{Args, Parser, Subcommand};

const EXIT_CODES: &str = "\
Exit codes:
  0    every verdict is as expected; for a single protocol: no property is violated;
       for `replay`: the trace is confirmed
  1    a verdict or a count differs; for a single protocol: a property is violated;
       for `replay`: the trace no longer applies
  2    invalid command line, spec, trace or parameter; a file cannot be read or written;
       or the model cannot be checked
  3    undecided: a limit ended the search, a `sometimes` property was not reached,
       or what you asked for is not tested
  4    no check was selected
  101  internal error
  130  interrupted, or a worker was lost; the results so far are reported";

/// Model checker for distributed protocols. Checks your properties for every order of messages, under the faults that
/// you allow.
///
/// Without a command, it checks all specs of the project: the nearest `specs` folder, here or in a parent folder.
/// Outside a project it prints a short introduction, or in CI checks all built-in specs.
#[derive(Debug, Parser)]
#[command(name = "quorate", version, after_help = EXIT_CODES, max_term_width = 100)]
pub(crate) struct Cli {
    #[command(subcommand)]
    pub(crate) command: Option<Command>,
    /// Load the model that a trace or a worker needs: a file in Python or Rust, a crate, an executable, or `library:NAME` [repeatable]
    #[arg(long, global = true, value_name = "FILE", help_heading = "Models in files", hide_short_help = true)]
    pub(crate) load: Vec<String>,
}

impl Cli {
    /// Whether the command starts a debugger.
    pub(crate) fn is_debugged(&self) -> bool {
        match &self.command {
            #[cfg(feature = "cli")]
            Some(Command::Replay(args)) => args.debug,
            _ => false,
        }
    }

    /// Makes `check` the command if there is none, and gives it the whole command line, for its reports.
    pub(crate) fn with_command_line(mut self, line: &str) -> Self {
        if let Command::Check(args) = self.command.get_or_insert_with(|| Command::Check(Box::default())) {
            line.clone_into(&mut args.command);
        }
        self
    }
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Check a model or its specs: prove each property, or find a counterexample
    ///
    /// The target is a spec (a TOML file), a folder of specs, `incidents/NAME`, the name of a protocol, or a model in
    /// a file (`model.py`, `model.rs`). For a protocol or a model, the options under "Model" choose its parameters,
    /// deviations and faults. A spec sets these itself.
    Check(Box<CheckArgs>),
    /// Run random walks, to find bugs in models that are too large for `check`
    ///
    /// A violation that it finds is real: its counterexample is minimised and can be replayed. Finding none does not show
    /// that a property holds. The same seed and version give the same report with any number of threads, unless a limit on
    /// time or memory ends the run.
    Simulate(Box<SimulateArgs>),
    /// Open a run in the browser, step through it, and try other schedules
    ///
    /// The page shows a space-time diagram, the state after each step, and every possible next step.
    ///
    /// Name a protocol to search it, a trace to see its steps, or a spec or a folder to choose among its checks. The
    /// server listens on this machine only, and the page needs no network.
    Explore(Box<ExploreArgs>),
    /// Replay a trace, and report whether it still violates its property
    Replay(ReplayArgs),
    /// Show, compare, minimise or convert traces, or check a log against a protocol
    #[command(subcommand)]
    Trace(TraceCommand),
    /// Merge the reports of several runners
    #[command(subcommand)]
    Report(ReportCommand),
    /// List the protocols, or search them and their questions by words
    List(FindArgs),
    /// List the real bugs that specs reproduce, with links to their reports
    ///
    /// `quorate check incidents/NAME` shows the bug as a counterexample, and checks the fix in the same environment.
    Incidents(ListArgs),
    /// Describe a protocol: source, model, parameters, deviations, properties, checks
    Show(ShowArgs),
    /// Run a protocol with each of its deviations, and show which verdicts change
    ///
    /// Parameters and faults are those of the smallest check of that deviation in the project's specs. The options under
    /// "Model" replace them. The exit code is 1 if a deviation does not violate the property that it is meant to break.
    ///
    /// A deviation is "caught" only if the protocol holds without it in a complete search. If a limit ends that search,
    /// the report gives the depth that it reached.
    Variants(Box<VariantsArgs>),
    /// Find properties that cannot fail, and safeguards that nothing tests
    ///
    /// Runs each check without deviations again with every deviation, in the same instance, and shows for each property that
    /// holds which deviation breaks it. The exit code is 1 if nothing breaks a property: it may hold vacuously.
    ///
    /// `audit model.py` needs neither deviations nor a spec. It removes one condition, save or send at a time, and shows by
    /// line which properties catch that. `--max-time` is then the limit for the whole model. Without it, the audit
    /// does a fixed amount of work, about a minute of one core.
    ///
    /// A condition of `if`, `while`, `until` or `action`, or one part of an `and` or `or`, is still evaluated, but
    /// becomes always or never true. The audit also removes a condition of a store (`nx`, `xx`, `for_update`,
    /// `if_modified`, `if_match`, `if_none_match`), a save, a sync, a send, and a call whose result is not used. This
    /// covers the roles and the code that they use, in all files of the model, but not properties, the history, or
    /// tests of parameters and deviations.
    ///
    /// A removal is "caught" if a property that held is violated, a `sometimes` property is no longer reached, or the
    /// code raises an error. If the model itself is undecided, it must have no violation within as many steps. A
    /// removal is "untested" if every search was complete and no verdict has changed. It is "undecided" if a limit has
    /// ended a search, or if the model itself violates a property and no spec expects that. It may also be impossible
    /// to check. Searches are repeated with more work until all have ended, or the limit is reached.
    ///
    /// The model runs with the settings of its checks in the project's specs. Without a spec it runs with its defaults,
    /// with one crash, with one lost message and with one duplicate. Options such as `--crashes 1` give one setting
    /// instead. A setting that is too large for the full search gets the commuting search. The exit code is 1 if no
    /// removal, deviation or setting breaks some property, or if no property holds, and 3 if that is undecided.
    Audit(Box<AuditArgs>),
    /// Write a commented spec for a protocol
    Init(InitArgs),
    /// Print the JSON Schema of specs, reports or traces
    Schema {
        /// Name of the schema [default: list all schemas]
        name: Option<String>,
    },
    #[cfg(feature = "cli")]
    #[command(flatten)]
    Extra(extras::Extra),
}

#[derive(Args, Debug, Default)]
pub(crate) struct ExploreArgs {
    /// A protocol, a spec, a folder of specs, a trace, a report with one trace, or a code (`q1:…`) [default: all specs of
    /// the project]
    #[arg(value_name = "SPEC|PROTOCOL|TRACE|CODE")]
    pub(crate) target: Option<String>,
    #[command(flatten)]
    pub(crate) instance: InstanceArgs,
    /// Port on the loopback interface; 0 chooses a free one
    #[arg(long, value_name = "PORT", default_value_t = 0)]
    pub(crate) port: u16,
    /// Memory limit for searches and for showing a run: `512M`, `2G` [default: three quarters of the free memory]
    #[arg(long, value_name = "SIZE", value_parser = expected(spec::size))]
    pub(crate) memory: Option<u64>,
    /// A failure that the run leads up to, for the heading of the page.
    #[arg(skip)]
    pub(crate) failure: Option<String>,
}

#[derive(Args, Debug)]
pub(crate) struct ReplayArgs {
    /// Traces, JSON reports, HTML pages, codes (`q1:…`), or addresses of the explorer
    #[arg(required = true, value_name = "FILE|CODE")]
    pub(crate) files: Vec<String>,
    /// If a step is no longer possible, take the most similar one
    #[arg(long)]
    pub(crate) lenient: bool,
    /// For a model in Python: run each step once, and then the property, and stop at `breakpoint()`
    ///
    /// `continue` goes on to the next breakpoint, and `quit` runs the rest without stopping. PYTHONBREAKPOINT chooses
    /// another debugger. All other commands ignore `breakpoint()`.
    #[cfg(feature = "cli")]
    #[arg(long, conflicts_with = "lenient")]
    pub(crate) debug: bool,
}

#[derive(Args, Debug)]
pub(crate) struct ListArgs {
    /// Output format
    #[arg(long, value_name = "FORMAT", default_value = "text")]
    pub(crate) output: FormatArg,
}

#[derive(Args, Debug)]
pub(crate) struct FindArgs {
    /// Search the protocols, questions, deviations, parameters, properties and checks for these words
    #[arg(value_name = "WORD")]
    pub(crate) words: Vec<String>,
    #[command(flatten)]
    pub(crate) list: ListArgs,
}

#[derive(Args, Debug)]
pub(crate) struct ShowArgs {
    /// Name of the protocol; `quorate list` shows all
    pub(crate) protocol: String,
    /// Describe every parameter, deviation, property and check, also if the lists are long
    #[arg(long)]
    pub(crate) verbose: bool,
    /// Output format
    #[arg(long, value_name = "FORMAT", default_value = "text")]
    pub(crate) output: FormatArg,
}

#[derive(Args, Debug)]
pub(crate) struct InitArgs {
    /// Name of the protocol; `quorate list` shows all
    pub(crate) protocol: String,
    /// The file to write; `-` for standard output [default: specs/PROTOCOL.toml]
    pub(crate) file: Option<PathBuf>,
}
