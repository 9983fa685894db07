//! The arguments of `quorate conform`, the division of its runs into batches, and its report.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;
use std::time::Instant;

use clap::builder::RangedU64ValueParser;
use clap::{CommandFactory, FromArgMatches, Parser, ValueEnum};
use quorate::__private::binary::{Invocation, Subcommand, visible};
use quorate::exit::Exit;

use super::random::Random;
use super::scenario::{Difference, Outcome, Scenario};
use super::{bucket, etcd, postgres, queue, redis, trace, zookeeper};

/// The subcommand `conform`.
pub const COMMAND: Subcommand = Subcommand::new(Args::command, run);

/// The largest batch. A run has two connections, so two such batches fit the usual limit of 1,024 open files.
const BATCH_RUNS_MAX: usize = 200;

/// Compare the model of a store with a real server
///
/// Starts the installed server on the loopback interface, in a temporary folder, and sends the same random commands to
/// it and to the model. Between the commands time passes, servers restart and leaders change.
///
/// The exit code is 0 if all runs agree, 1 if a reply differs, and 3 if runs remain inconclusive.
#[derive(Parser)]
#[command(name = "conform")]
struct Args {
    /// The store to compare
    store: StoreName,
    /// The number of runs, divided among the scenarios
    #[arg(long, value_name = "N", default_value_t = 200, value_parser = count(1_000_000))]
    runs: usize,
    /// Run only this scenario
    #[arg(long, value_name = "NAME")]
    scenario: Option<String>,
    /// The seed of the random runs
    #[arg(long, value_name = "N", default_value_t = 0)]
    seed: u64,
    /// How many sets of servers run at the same time
    #[arg(long, value_name = "N", default_value_t = 2, value_parser = count(64))]
    jobs: usize,
    /// Where to write the trace of a difference [default: conform-STORE.json]
    #[arg(long, value_name = "FILE")]
    trace: Option<PathBuf>,
    /// Replay a trace instead of random runs
    #[arg(long, value_name = "FILE", conflicts_with_all = ["runs", "scenario", "seed", "jobs", "trace"])]
    replay: Option<PathBuf>,
}

fn count(max: u64) -> RangedU64ValueParser<usize> {
    RangedU64ValueParser::new().range(1..=max)
}

#[derive(Clone, Copy, ValueEnum)]
enum StoreName {
    Redis,
    Zookeeper,
    Etcd,
    Postgres,
    Queue,
    Bucket,
}

impl StoreName {
    fn name(self) -> &'static str {
        match self {
            Self::Redis => "redis",
            Self::Zookeeper => "zookeeper",
            Self::Etcd => "etcd",
            Self::Postgres => "postgres",
            Self::Queue => "queue",
            Self::Bucket => "bucket",
        }
    }

    fn scenarios(self) -> &'static [&'static dyn Scenario] {
        match self {
            Self::Redis => redis::SCENARIOS,
            Self::Zookeeper => zookeeper::SCENARIOS,
            Self::Etcd => etcd::SCENARIOS,
            Self::Postgres => postgres::SCENARIOS,
            Self::Queue => queue::SCENARIOS,
            Self::Bucket => bucket::SCENARIOS,
        }
    }

    fn scenario(self, name: &str) -> Result<&'static dyn Scenario, String> {
        self.scenarios().iter().copied().find(|scenario| scenario.name() == name).ok_or_else(|| {
            let names: Vec<_> = self.scenarios().iter().map(|scenario| scenario.name()).collect();
            format!("{} has no scenario `{}`; expected one of: {}", self.name(), visible(name), names.join(", "))
        })
    }
}

/// The results of one scenario.
struct Row {
    scenario: &'static dyn Scenario,
    runs: usize,
    outcome: Outcome,
}

fn run(invocation: &mut Invocation<'_>) -> io::Result<Exit> {
    let args = Args::from_arg_matches(invocation.args).map_err(io::Error::other)?;
    let start = Instant::now();
    let rows = match &args.replay {
        Some(file) => vec![replay(args.store, file, invocation)?],
        None => sample(&args, invocation)?,
    };
    print_table(args.store, &rows, invocation.out)?;
    let runs: usize = rows.iter().map(|row| row.runs).sum();
    let agreed: usize = rows.iter().map(|row| row.outcome.agreed).sum();
    let difference = rows.iter().find_map(|row| Some((row.scenario.name(), row.outcome.difference.as_ref()?)));
    let exit = if let Some((scenario, difference)) = difference {
        report_difference(&args, scenario, difference, invocation)?;
        Exit::Differs
    } else if agreed < runs {
        writeln!(invocation.out, "inconclusive: {agreed} of {runs} runs agree, and the others have no verdict")?;
        Exit::Undecided
    } else {
        writeln!(invocation.out, "{agreed} of {runs} runs agree in {:.1} s", start.elapsed().as_secs_f64())?;
        Exit::Expected
    };
    Ok(if invocation.interrupted.load(Ordering::Relaxed) { Exit::Interrupted } else { exit })
}

fn replay(store: StoreName, file: &Path, invocation: &mut Invocation<'_>) -> io::Result<Row> {
    let invalid = |error: String| io::Error::other(visible(&format!("{}: {error}", file.display())).into_owned());
    let text = (invocation.read)(file)?;
    let scenario = trace::scenario(&text, store.name()).and_then(|name| store.scenario(&name)).map_err(invalid)?;
    let outcome = scenario.replay(&text, invocation.interrupted).map_err(|error| match error.kind() {
        io::ErrorKind::InvalidInput => invalid(error.to_string()),
        _ => error,
    })?;
    print_progress(store, scenario, 1, &outcome, invocation.err);
    Ok(Row { scenario, runs: 1, outcome })
}

fn sample(args: &Args, invocation: &mut Invocation<'_>) -> io::Result<Vec<Row>> {
    let scenarios = match &args.scenario {
        Some(name) => vec![args.store.scenario(name).map_err(io::Error::other)?],
        None => args.store.scenarios().to_vec(),
    };
    let batches = args.runs.div_ceil(BATCH_RUNS_MAX).next_multiple_of(scenarios.len()).min(args.runs);
    let size = |batch: usize| args.runs / batches + usize::from(batch < args.runs % batches);
    let mut rows: Vec<_> =
        scenarios.iter().map(|&scenario| Row { scenario, runs: 0, outcome: Outcome::default() }).collect();
    (0..batches).for_each(|batch| rows[batch % scenarios.len()].runs += size(batch));

    let next = AtomicUsize::new(0);
    let interrupted = invocation.interrupted;
    let run_next = || {
        let batch = next.fetch_add(1, Ordering::Relaxed);
        if batch >= batches {
            return None;
        }
        let scenario = scenarios[batch % scenarios.len()];
        let outcome = scenario.sample(size(batch), Random::new(args.seed, batch), interrupted);
        // After a difference, an error or an interrupt, no other batch starts.
        if !outcome.as_ref().is_ok_and(|outcome| outcome.agreed == size(batch)) {
            next.store(batches, Ordering::Relaxed);
        }
        Some((batch, outcome))
    };
    std::thread::scope(|scope| {
        let (sender, results) = mpsc::channel();
        for sender in vec![sender; args.jobs] {
            scope.spawn(move || std::iter::from_fn(run_next).all(|result| sender.send(result).is_ok()));
        }
        for (batch, outcome) in results {
            let row = &mut rows[batch % scenarios.len()];
            let outcome = outcome?;
            print_progress(args.store, row.scenario, size(batch), &outcome, invocation.err);
            row.outcome.merge(outcome);
        }
        Ok(rows)
    })
}

fn print_progress(store: StoreName, scenario: &dyn Scenario, runs: usize, outcome: &Outcome, err: &mut dyn io::Write) {
    let attempts = outcome.reasons.iter().zip(1..).map(|(reason, attempt)| format!("attempt {attempt}: {reason}"));
    for line in attempts.chain([format!("{} of {runs} runs agree", outcome.agreed)]) {
        // The comparison continues if the progress cannot be written.
        let _ = writeln!(err, "[{} {}] {}", store.name(), scenario.name(), visible(&line));
    }
}

fn print_table(store: StoreName, rows: &[Row], out: &mut dyn io::Write) -> io::Result<()> {
    let version = rows.iter().find_map(|row| row.outcome.version.as_deref()).unwrap_or_default();
    let title = format!("{} {}", store.name(), visible(version));
    writeln!(out, "{title:<26}    runs    agree    replies  repeated")?;
    for Row { scenario, runs, outcome: Outcome { agreed, replies, repeated, .. } } in rows {
        writeln!(out, "  {:<24}{runs:>8}{agreed:>9}{replies:>11}{repeated:>10}", scenario.name())?;
    }
    writeln!(out)
}

fn report_difference(
    args: &Args,
    scenario: &str,
    Difference { steps, replies }: &Difference,
    invocation: &mut Invocation<'_>,
) -> io::Result<()> {
    let store = args.store.name();
    let out = &mut invocation.out;
    writeln!(out, "The model and the server differ at step {} of this run ({scenario}):", steps.len())?;
    for (step, number) in steps.iter().zip(1..) {
        writeln!(out, "{number:>4}  {step}")?;
    }
    writeln!(out, "      model:  {}\n      server: {}", replies.model, visible(&replies.server))?;
    if args.replay.is_none() {
        let file = args.trace.clone().unwrap_or_else(|| format!("conform-{store}.json").into());
        let name = file.to_string_lossy();
        std::fs::write(invocation.folder.join(&file), trace::write(store, scenario, steps))
            .map_err(|error| io::Error::other(format!("cannot write {}: {error}", visible(&name))))?;
        let command =
            quorate::__private::binary::command_line(["quorate", "conform", store, "--replay", &name].into_iter());
        writeln!(out, "\nTo replay it: {command}")?;
    }
    Ok(())
}
