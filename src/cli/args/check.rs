//! The arguments of the commands that search: `check`, `worker`, `variants` and `audit`.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Args, ValueEnum};
use quorate_core::engine::{Method, PROCESSES_MAX};

use super::followup::FollowupArgs;
use super::levels::LevelArgs;
use super::model::InstanceArgs;
use super::share::{CheckShareArgs, ShareArgs};
use super::values::{FormatArg, expected};
use crate::project::{Purpose, Selection};
use crate::spec::{self, Profile, Size};

#[derive(Args, Debug, Default)]
pub(crate) struct CheckArgs {
    /// The complete command line, for the report.
    #[arg(skip)]
    pub(crate) command: String,
    /// Specs, folders of specs, or one protocol [default: all specs of the project]
    pub(crate) targets: Vec<String>,
    #[command(flatten)]
    pub(crate) selection: SelectionArgs,
    #[command(flatten)]
    pub(crate) instance: InstanceArgs,
    #[command(flatten)]
    pub(crate) search: SearchArgs,
    #[command(flatten)]
    pub(crate) hardware: HardwareArgs,
    #[command(flatten)]
    pub(crate) report: ReportArgs,
    #[command(flatten)]
    pub(crate) levels: LevelArgs,
    #[command(flatten)]
    pub(crate) followup: FollowupArgs,
    #[command(flatten)]
    pub(crate) share: CheckShareArgs,
    /// Write the number of states and the depth of each check into its spec, as `lock`
    #[arg(long, help_heading = "Selecting checks", conflicts_with_all = ["max_depth", "method", "partition"])]
    pub(crate) update_lock: bool,
    /// Check again whenever a model in a file or a spec is saved
    #[arg(long, help_heading = "Search", conflicts_with_all = ["update_lock", "hosts"])]
    pub(crate) watch: bool,
    /// Check only this property [repeatable]
    #[arg(
        long = "property",
        value_delimiter = ',',
        value_name = "NAME",
        help_heading = "Search",
        conflicts_with = "update_lock"
    )]
    pub(crate) properties: Vec<String>,
    /// Look for a violation only on the runs that fit these lines of a log; proves nothing
    ///
    /// The file has a few events and states in their order, such as `{"node": "server0", "event": "crash"}`. Any steps may
    /// come before, between and after them. See docs/logs.md#scenarios.
    #[arg(
        long, value_name = "FILE", help_heading = "Search",
        conflicts_with_all = [
            "method", "reduce", "max_depth", "grow", "counterexamples", "update_lock", "checkpoint", "resume", "disk",
            "hosts", "workers", "audit",
        ]
    )]
    pub(crate) scenario: Option<PathBuf>,
    /// List every check, property and note, and show counterexamples with every change of state
    #[arg(long, help_heading = "Report")]
    pub(crate) verbose: bool,
}

impl CheckArgs {
    /// Whether the check continues after its first violation, and prints only its main one. A comparison and further
    /// counterexamples are about each violation that it has.
    pub(crate) fn continues(&self, plan: &crate::project::CheckPlan<'_>) -> bool {
        let has_followup = !self.followup.against.is_empty() || self.followup.counterexamples.is_some();
        !has_followup && plan.model.as_ref().is_some_and(|model| !model.keeps_going())
    }

    pub(crate) fn selection(&self) -> Selection {
        let SearchArgs { threads, max_states, max_depth, time, time_in_all, undecided, memory, method, .. } =
            self.search;
        let overrides = Profile {
            threads: threads.map(usize::from),
            max_states,
            time,
            time_in_all,
            memory_bytes: memory,
            undecided_allowed: undecided.map(UndecidedArg::is_allowed),
            outputs: unless_empty(self.report.output.clone()),
            artifacts: self.report.artifacts.as_ref().map(|folder| folder.display().to_string()),
            ..Profile::default()
        };
        let selection = self.selection.with(&self.targets, &self.instance, overrides);
        let purpose = if self.update_lock { Purpose::Locks } else { Purpose::Search };
        selection
            .properties(self.properties.clone())
            .max_depth(max_depth)
            .method(method.map(Method::from))
            .scenario(self.scenario.clone())
            .levels(self.levels.levels())
            .purpose(purpose)
    }
}

#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Selecting checks")]
pub(crate) struct SelectionArgs {
    /// Run checks of these sizes: small, standard, stress or all [default: small]
    #[arg(long, value_delimiter = ',', value_name = "SIZE", ignore_case = true)]
    pub(crate) size: Vec<SizeArg>,
    /// Run only checks with one of these tags
    #[arg(long, value_delimiter = ',', value_name = "TAG")]
    pub(crate) tag: Vec<String>,
    /// Skip checks with one of these tags
    #[arg(long, value_delimiter = ',', value_name = "TAG")]
    pub(crate) skip_tag: Vec<String>,
    /// Use this profile of `quorate.toml` [env: QUORATE_PROFILE=]
    #[arg(long, value_name = "NAME")]
    pub(crate) profile: Option<String>,
    /// Run only checks whose name contains this text, also those of a protocol; `*` and `?` are wildcards [repeatable]
    #[arg(long, value_name = "PATTERN")]
    pub(crate) name: Vec<String>,
}

impl SelectionArgs {
    /// The selection of these options. `overrides` has the settings of the command's other flags.
    pub(super) fn with(&self, targets: &[String], instance: &InstanceArgs, overrides: Profile) -> Selection {
        let Self { size, tag, skip_tag, profile, name } = self.clone();
        let sizes = size.into_iter().flat_map(|size| match size {
            SizeArg::Small => &[Size::Small][..],
            SizeArg::Standard => &[Size::Standard],
            SizeArg::Stress => &[Size::Stress],
            SizeArg::All => &[Size::Small, Size::Standard, Size::Stress],
        });
        let sizes = unless_empty(sizes.copied().collect());
        let overrides = Profile { sizes, tags: unless_empty(tag), skip_tags: unless_empty(skip_tag), ..overrides };
        Selection::default().targets(targets.to_vec()).names(name).model(instance.options()).profile(profile, overrides)
    }
}

fn unless_empty<T>(list: Vec<T>) -> Option<Vec<T>> {
    (!list.is_empty()).then_some(list)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum SizeArg {
    /// Checks that take less than ten seconds
    Small,
    /// Checks that take minutes
    Standard,
    /// Checks that may take hours
    Stress,
    /// Checks of every size
    All,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum UndecidedArg {
    /// Undecided properties end the run with exit code 3
    Refused,
    /// Undecided properties do not affect the exit code
    Allowed,
}

impl UndecidedArg {
    pub(crate) fn is_allowed(self) -> bool {
        self == Self::Allowed
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum MethodArg {
    /// Start with the full search; the others join it within about a second
    Auto,
    /// Every reachable state: all kinds of property, exact counts, shortest counterexamples
    Full,
    /// Far fewer states, for safety properties
    Reduced,
    /// One order of the steps that commute: far fewer states, also for deadlocks and liveness
    Commuting,
    /// A set of states for each client: far fewer states for many clients around a store
    Decoupled,
    /// Does not count the copies of a message: for timers that resend without a bound
    Resend,
    /// One state for all that differ only in the names of nodes; no liveness under fairness
    Symmetric,
    /// Random walks, which find deep bugs and prove nothing
    Walks,
}

impl From<MethodArg> for Method {
    fn from(method: MethodArg) -> Self {
        match method {
            MethodArg::Auto => Self::Auto,
            MethodArg::Full => Self::Full,
            MethodArg::Reduced => Self::Reduced,
            MethodArg::Commuting => Self::Commuting,
            MethodArg::Decoupled => Self::Decoupled,
            MethodArg::Resend => Self::Resend,
            MethodArg::Symmetric => Self::Symmetric,
            MethodArg::Walks => Self::Walks,
        }
    }
}

#[derive(Args, Debug, Default)]
#[command(next_help_heading = "Search")]
pub(crate) struct SearchArgs {
    /// How to search [default: auto]
    #[arg(long = "search", value_name = "KIND")]
    pub(crate) method: Option<MethodArg>,
    /// Number of threads; the result does not depend on it [default: one for each core]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub(crate) threads: Option<u16>,
    /// Stop after this many distinct states
    #[arg(long, value_name = "N")]
    pub(crate) max_states: Option<u64>,
    /// Explore at most this many steps from the initial state
    #[arg(long, value_name = "N")]
    pub(crate) max_depth: Option<u32>,
    /// Time limit for each check: `60s`, `5m`, `1h30m`
    #[arg(long = "max-time", value_name = "DURATION", value_parser = expected(spec::duration))]
    pub(crate) time: Option<Duration>,
    /// Time limit for the whole run; the remaining checks are undecided
    #[arg(long = "total-time", value_name = "DURATION", value_parser = expected(spec::duration))]
    pub(crate) time_in_all: Option<Duration>,
    /// Undecided properties end the run with exit code 3 (refused), or are ignored (allowed) [default: refused]
    #[arg(long, value_name = "WORD")]
    pub(crate) undecided: Option<UndecidedArg>,
    /// Memory limit for the run, with all its checks: `512M`, `2G` [default: three quarters of the free memory]
    #[arg(long, value_name = "SIZE", value_parser = expected(spec::size))]
    pub(crate) memory: Option<u64>,
    /// After the search, run the protocol's code again, and report handlers that are not deterministic and types whose
    /// `Eq`, `Hash` and `Debug` disagree
    #[arg(long = "rerun-handlers")]
    pub(crate) audit: bool,
    /// Write checkpoints to this folder: regularly, and when a limit, Ctrl-C or SIGTERM ends the search
    #[arg(long, value_name = "FOLDER")]
    pub(crate) checkpoint: Option<PathBuf>,
    /// Time between checkpoints: `30s`, `5m` [default: 5m]
    #[arg(long, value_name = "DURATION", value_parser = expected(spec::duration))]
    pub(crate) every: Option<Duration>,
    /// Resume from the checkpoints in this folder, and write new ones there
    #[arg(long, value_name = "FOLDER")]
    pub(crate) resume: Option<PathBuf>,
}

#[derive(Args, Debug, Default)]
#[command(next_help_heading = "Large searches")]
pub(crate) struct HardwareArgs {
    /// Keep states in this folder, so that a search continues past its memory limit
    #[arg(long, value_name = "FOLDER")]
    pub(crate) disk: Option<PathBuf>,
    /// Divide each search among this machine and the workers in this file, one HOST[:PORT] on each line
    ///
    /// With `auto`, the first task of `srun` leads, and the others are its workers.
    #[arg(long, value_name = "FILE", conflicts_with = "workers")]
    pub(crate) hosts: Option<PathBuf>,
    /// Divide each search among this many processes on this machine
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=PROCESSES_MAX as i64))]
    pub(crate) workers: Option<u8>,
}

impl HardwareArgs {
    /// Whether the tasks of `srun` are the hosts. A file of that name in the working directory is a list like any other.
    pub(crate) fn has_auto_hosts(&self, folder: &Path) -> bool {
        self.hosts.as_deref().is_some_and(|file| file.as_os_str() == "auto" && !folder.join(file).is_file())
    }
}

#[derive(Args, Debug, Default)]
#[command(next_help_heading = "Report")]
pub(crate) struct ReportArgs {
    /// Write a report to standard output or to a file: `junit=report.xml` [repeatable]
    ///
    /// Formats: text, json, jsonl, junit, sarif, markdown, github, and html, one page that shows every violation. A file is
    /// replaced when its report is complete. With a report on standard output, the text report goes to standard error.
    #[arg(long, value_name = "FORMAT[=FILE]")]
    pub(crate) output: Vec<String>,
    /// Write statistics of each search, as text or json: `json=stats.json` [repeatable]
    #[arg(long, value_name = "FORMAT[=FILE]")]
    pub(crate) stats: Vec<String>,
    /// Write index.html with each finding to this folder, and the trace of each violation
    #[arg(long, value_name = "FOLDER")]
    pub(crate) artifacts: Option<PathBuf>,
    /// Write a trace for each violation and each reached `sometimes` property to this folder
    #[arg(long, value_name = "FOLDER")]
    pub(crate) trace_dir: Option<PathBuf>,
}

#[derive(Args, Debug)]
pub(crate) struct VariantsArgs {
    /// Name of the protocol; `quorate list` shows all
    pub(crate) protocol: String,
    #[command(flatten)]
    pub(crate) instance: InstanceArgs,
    /// Use only the full search, and stop each run after this many distinct states
    #[arg(long, value_name = "N")]
    pub(crate) max_states: Option<u64>,
    /// Explore at most this many steps from the initial state
    #[arg(long, value_name = "N")]
    pub(crate) max_depth: Option<u32>,
    /// Time limit for each search: `60s`, `5m` [default: the work of about 20 seconds]
    #[arg(long = "max-time", value_name = "DURATION", value_parser = expected(spec::duration))]
    pub(crate) time: Option<Duration>,
    /// Time limit for all runs together; the remaining deviations are undecided
    #[arg(long = "total-time", value_name = "DURATION", value_parser = expected(spec::duration))]
    pub(crate) time_in_all: Option<Duration>,
    /// Memory limit for all runs together: `512M`, `2G` [default: three quarters of the free memory]
    #[arg(long, value_name = "SIZE", value_parser = expected(spec::size))]
    pub(crate) memory: Option<u64>,
    /// Undecided deviations end the run with exit code 3 (refused), or are ignored (allowed) [default: refused]
    #[arg(long, value_name = "WORD")]
    pub(crate) undecided: Option<UndecidedArg>,
    /// Number of threads [default: one for each core]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub(crate) threads: Option<u16>,
    /// Output format
    #[arg(long, value_name = "FORMAT", default_value = "text")]
    pub(crate) output: FormatArg,
    #[command(flatten, next_help_heading = "Several runners")]
    pub(crate) share: ShareArgs,
}

#[derive(Args, Debug)]
pub(crate) struct AuditArgs {
    /// Specs, folders of specs, protocols, or models in Python [default: all specs of the project]
    pub(crate) targets: Vec<String>,
    /// Audit checks of these sizes: small, standard or stress [default: small]
    #[arg(long = "size", value_delimiter = ',', value_name = "SIZE", value_parser = size)]
    pub(crate) sizes: Vec<Size>,
    /// Stop each run after this many distinct states [default: 300000; no limit for a model in Python with --max-time]
    #[arg(long, value_name = "N")]
    pub(crate) max_states: Option<u64>,
    /// Time limit for each run: `10s`, `5m`; for a model in Python, for all runs together
    #[arg(long = "max-time", value_name = "DURATION", value_parser = expected(spec::duration))]
    pub(crate) time: Option<Duration>,
    /// Memory limit for all runs together: `512M`, `2G` [default: three quarters of the free memory]
    #[arg(long, value_name = "SIZE", value_parser = expected(spec::size))]
    pub(crate) memory: Option<u64>,
    /// Number of threads [default: one for each core]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub(crate) threads: Option<u16>,
    /// Audit only checks whose name contains this text; `*` and `?` are wildcards [repeatable]
    #[arg(long = "name", value_name = "PATTERN")]
    pub(crate) names: Vec<String>,
    /// Look for violations just beyond the bounds instead: raise each parameter, and allow each fault
    ///
    /// Starts from the first check of each protocol, or from those that `--name` selects. A protocol without a spec
    /// starts from its defaults. Options such as `-p clients=3` give another start.
    ///
    /// Each number is raised by one and by two, and each fault is allowed once. Lost saves, torn saves and power
    /// failures come with a crash, and power failures are tried only if the protocol declares the parts of its storage.
    /// Each instance is searched up to the limits, and then gets random walks. The exit code is 1 if there is a
    /// violation that no check expects.
    ///
    /// It also tries each number lowered by one, each other option, and one more of a fault that the check has. These may
    /// well break a correct design, so their violations are listed and do not change the exit code.
    #[arg(long)]
    pub(crate) beyond: bool,
    /// With `--beyond`: random walks through each larger instance that the search cannot finish
    #[arg(long, value_name = "N", default_value_t = 1_000, requires = "beyond")]
    pub(crate) walks: u64,
    /// Name the checks in which no deviation breaks a property; with `--beyond`, list expected violations too
    #[arg(long)]
    pub(crate) verbose: bool,
    /// Output format
    #[arg(long, value_name = "FORMAT", default_value = "text")]
    pub(crate) output: FormatArg,
    #[command(flatten)]
    pub(crate) instance: InstanceArgs,
    #[command(flatten, next_help_heading = "Several runners")]
    pub(crate) share: ShareArgs,
}

fn size(word: &str) -> Result<Size, String> {
    let known = Size::WORDS.into_iter().find(|(other, _)| other.eq_ignore_ascii_case(word));
    known.map(|(_, size)| size).ok_or_else(|| "expected small, standard or stress".to_owned())
}
