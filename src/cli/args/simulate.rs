//! The arguments of `simulate`.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueEnum};
use quorate_core::simulate::{Precision, WalkSettings, WalkStrategy, Weights};
use quorate_core::system::StepKind;

use super::check::{SelectionArgs, UndecidedArg};
use super::levels::LevelArgs;
use super::model::InstanceArgs;
use super::share::WalkShareArgs;
use super::values::expected;
use crate::project::{Error, Purpose, Selection};
use crate::run::PCT_DEPTH;
use crate::spec::{self, Profile};

#[derive(Args, Debug, Default)]
pub(crate) struct SimulateArgs {
    /// Specs, folders of specs, or one protocol [default: all specs of the project]
    pub(crate) targets: Vec<String>,
    #[command(flatten)]
    pub(crate) selection: SelectionArgs,
    #[command(flatten)]
    pub(crate) instance: InstanceArgs,
    #[command(flatten)]
    pub(crate) walk: WalkArgs,
    #[command(flatten)]
    pub(crate) estimate: EstimateArgs,
    #[command(flatten)]
    pub(crate) share: WalkShareArgs,
    /// Evaluate only this property [repeatable]
    #[arg(long = "property", value_delimiter = ',', value_name = "NAME", help_heading = "Random walks", conflicts_with_all = ["workers", "partition"])]
    pub(crate) properties: Vec<String>,
    /// Write a report, as text or json, to standard output or to a file: `json=report.json` [repeatable]
    #[arg(long, value_name = "FORMAT[=FILE]", help_heading = "Report")]
    pub(crate) output: Vec<String>,
    /// Write a trace for each counterexample to this folder
    #[arg(long, value_name = "FOLDER", help_heading = "Report")]
    pub(crate) trace_dir: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) levels: LevelArgs,
}

impl SimulateArgs {
    pub(crate) fn selection(&self) -> Selection {
        let WalkArgs { threads, max_states, time, time_in_all, undecided, memory: memory_bytes, .. } = self.walk;
        let threads = threads.map(usize::from);
        let undecided_allowed = undecided.map(UndecidedArg::is_allowed);
        let overrides =
            Profile { threads, max_states, time, time_in_all, memory_bytes, undecided_allowed, ..Profile::default() };
        self.selection
            .with(&self.targets, &self.instance, overrides)
            .properties(self.properties.clone())
            .levels(self.levels.levels())
            .purpose(Purpose::Walks)
    }

    pub(crate) fn settings(&self, profile: &Profile) -> Result<WalkSettings, Error> {
        let WalkArgs { seed, walks, max_steps, all, .. } = &self.walk;
        let is_divided = self.share.own.share.is_some() || self.share.workers.is_some();
        if is_divided && self.walk.strategy == Some(StrategyArg::Coverage) {
            let message = "--strategy coverage learns from all earlier walks, so only --threads can divide them";
            return Err(Error::Usage(message.to_owned()));
        }
        let usual = WalkSettings::default();
        let estimating = !self.estimate.estimate.is_empty();
        Ok(WalkSettings {
            seed: seed.unwrap_or(usual.seed),
            threads: profile.threads.unwrap_or(usual.threads),
            strategy: strategy(&self.walk, estimating)?,
            steps_max: max_steps.unwrap_or(usual.steps_max),
            walks_max: walks.unwrap_or(usual.walks_max),
            stop_at_violation: !(estimating || *all || self.instance.keep_going),
            walk_on: estimating,
            precision: self.estimate.precision.as_deref().map(precision).transpose()?,
            ..usual
        })
    }
}

#[derive(Args, Debug, Default)]
#[command(next_help_heading = "Random walks")]
pub(crate) struct WalkArgs {
    /// Seed of the random numbers [default: 0]
    #[arg(long, value_name = "N")]
    pub(crate) seed: Option<u64>,
    /// Number of walks for each check [default: 10000]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) walks: Option<u64>,
    /// End a walk after this many steps [default: 1000]
    #[arg(long, value_name = "N", visible_alias = "max-depth", value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) max_steps: Option<u32>,
    /// Stop after this many distinct states; the check is then undecided
    #[arg(long, value_name = "N")]
    pub(crate) max_states: Option<u64>,
    /// Time for each check: `60s`, `5m`; reaching it is not a failure
    #[arg(long = "max-time", value_name = "DURATION", value_parser = expected(spec::duration))]
    pub(crate) time: Option<Duration>,
    /// Time limit for the whole run; checks that have not started are undecided
    #[arg(long = "total-time", value_name = "DURATION", value_parser = expected(spec::duration))]
    pub(crate) time_in_all: Option<Duration>,
    /// Memory limit for each check: `512M`, `2G`; walks that cannot continue within it are undecided [default: three
    /// quarters of the free memory]
    ///
    /// At the limit, the walks continue with empty tables. They cannot with `--estimate`, `--max-states` or the
    /// strategy `coverage`, or if the memory holds fewer than 64 walks.
    #[arg(long, value_name = "SIZE", value_parser = expected(spec::size))]
    pub(crate) memory: Option<u64>,
    /// Undecided checks end the run with exit code 3 (refused), or are ignored (allowed) [default: refused]
    #[arg(long, value_name = "WORD")]
    pub(crate) undecided: Option<UndecidedArg>,
    /// How to choose steps [default: mixed; weighted with --estimate or --weights, pct with --pct-depth]
    #[arg(long, value_name = "STRATEGY")]
    pub(crate) strategy: Option<StrategyArg>,
    /// Weights of the kinds of step, for `weighted`: `crash=0.1,deliver=20`
    ///
    /// Defaults: deliver and choose 10; timeout, restart, resume, heal and tick 2; each fault 1. A kind is chosen in
    /// proportion to its weight, among those that are possible. If only faults are possible, the run may also end: this
    /// weighs a tenth of a delivery, or as much as the faults if they weigh more.
    #[arg(long, value_delimiter = ',', value_name = "KIND=WEIGHT")]
    pub(crate) weights: Vec<String>,
    /// Depth of `pct`: how many ordering constraints a bug may need [default: 5]
    #[arg(long, value_name = "D", value_parser = clap::value_parser!(u32).range(1..=64))]
    pub(crate) pct_depth: Option<u32>,
    /// Continue after the first violation, and report every different counterexample
    #[arg(long)]
    pub(crate) all: bool,
    /// Do not minimise counterexamples
    #[arg(long = "no-minimise")]
    pub(crate) no_minimise: bool,
    /// Number of threads; the report does not depend on it [default: one for each core]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub(crate) threads: Option<u16>,
}

#[derive(Args, Debug, Default)]
#[command(next_help_heading = "Estimates")]
pub(crate) struct EstimateArgs {
    /// Estimate an observable, a property, a kind of step, or `steps`, the length of a run [repeatable]
    #[arg(long, value_name = "NAME", conflicts_with = "partition")]
    pub(crate) estimate: Vec<String>,
    /// Stop when each confidence interval is at most this wide on either side: `0.01`, or `5%` of the mean
    #[arg(long, value_name = "WIDTH", requires = "estimate")]
    pub(crate) precision: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum StrategyArg {
    /// Each possible step is equally likely
    Uniform,
    /// First a kind of step by weight, then a step of that kind by the probabilities of the protocol
    Weighted,
    /// Probabilistic concurrency testing: random priorities, which change at a few steps
    Pct,
    /// Prefer transitions that occurred rarely so far
    Coverage,
    /// One step of one node, then the messages that it causes among some of the nodes
    Bursts,
    /// Each walk draws one of bursts, uniform, weighted and pct
    Mixed,
}

/// Estimates are about the distribution that weights describe. All other runs look for violations, and each strategy
/// finds some that the others miss.
fn strategy(args: &WalkArgs, estimating: bool) -> Result<WalkStrategy, Error> {
    let usual = match args.pct_depth {
        _ if estimating || !args.weights.is_empty() => StrategyArg::Weighted,
        Some(_) => StrategyArg::Pct,
        None => StrategyArg::Mixed,
    };
    let strategy = args.strategy.unwrap_or(usual);
    let usage = |sentence: &str| Err(Error::Usage(sentence.to_owned()));
    if !args.weights.is_empty() && strategy != StrategyArg::Weighted {
        return usage("--weights requires --strategy weighted");
    }
    if args.pct_depth.is_some() && strategy != StrategyArg::Pct {
        return usage("--pct-depth requires --strategy pct");
    }
    Ok(match strategy {
        StrategyArg::Uniform => WalkStrategy::Uniform,
        StrategyArg::Weighted => WalkStrategy::Weighted(weights(&args.weights)?),
        StrategyArg::Pct => WalkStrategy::Pct { depth: args.pct_depth.unwrap_or(PCT_DEPTH) },
        StrategyArg::Coverage => WalkStrategy::Coverage,
        StrategyArg::Bursts => WalkStrategy::Bursts,
        StrategyArg::Mixed => WalkStrategy::Mixed,
    })
}

fn weights(given: &[String]) -> Result<Weights, Error> {
    let mut weights = Weights::default();
    for one in given {
        let kind = |word: &str| StepKind::BASIC.into_iter().find(|kind| kind.word() == word.trim());
        let number = |text: &str| text.trim().parse().ok().filter(|weight: &f64| weight.is_finite() && *weight >= 0.0);
        let read = one.split_once('=').and_then(|(word, weight)| Some((kind(word)?, number(weight)?)));
        let Some((kind, weight)) = read else {
            let kinds: Vec<&str> = StepKind::BASIC.into_iter().map(StepKind::word).collect();
            return Err(Error::Usage(format!(
                "`--weights {one}`: expected KIND=WEIGHT with a weight of at least 0; kinds: {}",
                kinds.join(", ")
            )));
        };
        weights.0[kind.basic_ix()] = weight;
    }
    Ok(weights)
}

fn precision(text: &str) -> Result<Precision, Error> {
    let number = |text: &str| text.trim().parse().ok().filter(|width: &f64| width.is_finite() && *width > 0.0);
    let read = match text.strip_suffix('%') {
        Some(percent) => number(percent).map(|percent| Precision::Relative(percent / 100.0)),
        None => number(text).map(Precision::Absolute),
    };
    read.ok_or_else(|| Error::Usage(format!("`--precision {text}`: expected a width such as `0.01` or `5%`")))
}
