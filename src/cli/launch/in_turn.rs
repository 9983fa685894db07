//! Runs the programs of one command in turn, and writes one report of each format for all of them.
//!
//! With `--output junit=j.xml`, each program gets `--output junit=SCRATCH/junit`, and writes its test
//! cases there as data. When all have ended, `j.xml` is [rendered](ReportFormat::joined) from these parts.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use quorate_core::exit::Exit;

use super::child::Handover;
use super::words::Words;
use crate::account::Overall;
use crate::cli::args::{CheckArgs, Command};
use crate::cli::models::Named;
use crate::cli::output::artifacts::INDEX;
use crate::cli::output::unstarted::fail_in_parts;
use crate::cli::output::{Destination, Outputs};
use crate::cli::{Error, Session, Streams};
use crate::project::PropertyNames;
use crate::report::{INDEX_FORMAT, ReportFormat};
use crate::text::style::{STRONG, paint};

/// The options that each program gets with other values than the user's.
const REPLACED: [&str; 6] = ["--output", "--artifacts", "--trace-dir", "--checkpoint", "--resume", "--total-time"];
const TEXT: &str = "text";
/// The file in the scratch folder in which a program says what `--property` has selected.
const PROPERTY_NAMES: &str = "properties";

/// Runs a command that only prints text, and returns the worst of the results.
pub(super) fn run(session: &Session<'_>, handovers: &[Handover], streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let mut exits = Vec::new();
    for handover in handovers.iter().take_while(|_| !session.is_interrupted()) {
        write!(streams.out, "{}", heading(handover))?;
        streams.out.flush()?;
        exits.push(handover.run(session).unwrap_or_else(|error| streams.error(&error)));
    }
    write!(streams.out, "{}", total(&exits))?;
    Ok(worst(session, &exits))
}

/// Runs a `check`, and returns the worst of the results.
pub(super) fn check(
    session: &Session<'_>,
    args: &CheckArgs,
    named: &Named,
    handovers: &[Handover],
    streams: &mut Streams<'_>,
) -> Result<Exit, Error> {
    let mut joint = JointReport::open(session, args, named)?;
    let mut exits = Vec::new();
    for handover in handovers.iter().take_while(|_| !session.is_interrupted()) {
        joint.outputs.text(streams, &heading(handover));
        exits.push(joint.run(handover, streams));
    }

    joint.outputs.text(streams, &total(&exits));
    let mut exit = worst(session, &exits);

    // A program that could not run its checks may have had the missing property.
    let have_all_run = matches!(exit, Exit::Expected | Exit::Differs | Exit::Undecided | Exit::NothingSelected);
    if let Some(Err(error)) =
        joint.property_names.as_ref().filter(|_| have_all_run).map(|it| it.require(&args.properties))
    {
        exit = exit.and(streams.error(&error));
    }
    Ok(joint.finish(&args.command, exit, streams))
}

fn heading(handover: &Handover) -> String {
    format!("\n{}\n", paint(STRONG, format!("$ {}", handover.words.command())))
}

/// The programs that have run some check. A filter such as `--name` needs a match in only one of them.
fn with_checks(exits: &[Exit]) -> Vec<Exit> {
    exits.iter().copied().filter(|exit| *exit != Exit::NothingSelected).collect()
}

fn total(exits: &[Exit]) -> String {
    let exits = with_checks(exits);
    let passed_count = exits.iter().filter(|exit| **exit == Exit::Expected).count();
    if exits.len() > 1 {
        format!("\n{passed_count} of these {} commands have passed\n", exits.len())
    } else {
        String::new()
    }
}

fn worst(session: &Session<'_>, exits: &[Exit]) -> Exit {
    let all = with_checks(exits).into_iter().chain(session.is_interrupted().then_some(Exit::Interrupted));
    all.reduce(Exit::and).unwrap_or(Exit::NothingSelected)
}

/// The reports that the user has asked for, and what the programs have written for them so far.
struct JointReport<'a> {
    session: &'a Session<'a>,
    outputs: Outputs,
    artifacts: Option<PathBuf>,
    /// The other options that name a folder for the files of checks, with their values.
    folders: Vec<(&'static str, PathBuf)>,
    /// `None` until a program has looked for the names of `--property`.
    property_names: Option<PropertyNames>,
    total_time: Option<Duration>,
    started: Instant,
    scratch: tempfile::TempDir,
    /// By the name of each format of the outputs: the part of each program.
    parts: BTreeMap<&'static str, Vec<String>>,
    /// Those of the first page of the artifacts.
    index_parts: Vec<String>,
}

impl<'a> JointReport<'a> {
    fn open(session: &'a Session<'a>, args: &CheckArgs, named: &Named) -> Result<Self, Error> {
        let (profile, mut inputs) =
            args.selection().variables(session.variables.clone()).settings(session.workspace())?;
        inputs.extend(named.files().cloned());
        let outputs = Outputs::open(session, profile.outputs.as_deref().unwrap_or_default(), &[], &inputs)?;

        let parts = outputs.formats.iter().map(|(format, _)| (format.name, Vec::new())).collect();

        // That of an earlier run must not stay if no program writes its part.
        let artifacts = profile.artifacts.map(PathBuf::from);
        if let Some(folder) = &artifacts {
            let _ = std::fs::remove_file(session.folder.join(folder).join(INDEX));
        }

        let folders = [
            ("--trace-dir", &args.report.trace_dir),
            ("--checkpoint", &args.search.checkpoint),
            ("--resume", &args.search.resume),
        ];
        Ok(Self {
            session,
            outputs,
            artifacts,
            folders: folders.into_iter().filter_map(|(option, folder)| Some((option, folder.clone()?))).collect(),
            property_names: None,
            total_time: profile.time_in_all,
            started: Instant::now(),
            scratch: super::child::scratch()?,
            parts,
            index_parts: Vec::new(),
        })
    }

    /// Runs one program, and keeps its parts.
    fn run(&mut self, handover: &Handover, streams: &mut Streams<'_>) -> Exit {
        let parts = self.scratch.path().to_owned();
        let handover = handover.among_others(self.words_for(handover), self.file_of(PROPERTY_NAMES), parts);

        // The reports must not look complete if a program has written none.
        let exit = match handover.run(self.session) {
            Ok(exit @ (Exit::NothingSelected | Exit::Interrupted)) => exit,
            Ok(exit) if self.has_all_parts() => exit,
            Ok(exit) => exit.and(self.fail(&handover, &handover.without_reports(exit), streams)),
            Err(error) => self.fail(&handover, &error, streams),
        };

        if let Some(names) = take(&self.file_of(PROPERTY_NAMES)).and_then(|text| serde_json::from_str(&text).ok()) {
            self.property_names.get_or_insert_default().add(names);
        }
        if let Some(text) = take(&self.file_of(TEXT)) {
            self.outputs.text(streams, &text);
        }
        for (format, parts) in &mut self.parts {
            parts.extend(take(&self.scratch.path().join(format)));
        }
        self.index_parts.extend(take(&self.file_of(INDEX_FORMAT.name)));
        exit
    }

    /// Whether the program that has just run has written its part of each report, and of the index of the artifacts.
    fn has_all_parts(&self) -> bool {
        let has_index = self.artifacts.is_none() || self.file_of(INDEX_FORMAT.name).exists();
        has_index && self.parts.keys().all(|format| self.file_of(format).exists())
    }

    fn file_of(&self, format: &str) -> PathBuf {
        self.scratch.path().join(format)
    }

    /// The command of one program. It writes its parts into the scratch folder, and gets the time that is left.
    fn words_for(&self, handover: &Handover) -> Words {
        let into_file = |format: &str| format!("{format}={}", self.file_of(format).display());
        let text = match &self.outputs.texts[..] {
            [Destination::Out] => TEXT.to_owned(),
            [Destination::Err] => format!("{TEXT}=/dev/stderr"),
            _ => into_file(TEXT),
        };

        let mut words = handover.words.without_options(&REPLACED);
        for output in [text].into_iter().chain(self.parts.keys().map(|format| into_file(format))) {
            words = words.with("--output", output.as_ref());
        }
        let artifacts = self.artifacts.iter().map(|folder| ("--artifacts", folder));
        for (option, folder) in artifacts.chain(self.folders.iter().map(|(option, folder)| (*option, folder))) {
            words = words.with(option, Path::new(".").join(folder_of(handover, folder)).as_os_str());
        }
        if let Some(time) = self.total_time {
            let left_ms = time.saturating_sub(self.started.elapsed()).as_millis().max(1);
            words = words.with("--total-time", OsStr::new(&format!("{left_ms}ms")));
        }
        words
    }

    /// Prints an error, and writes the parts that the program should have written.
    fn fail(&self, handover: &Handover, error: &Error, streams: &mut Streams<'_>) -> Exit {
        let Some(cli) = handover.words.parsed() else { return streams.error(error) };
        match &cli.command {
            Some(Command::Check(args)) => {
                let named = Named::by(self.session, &cli);
                fail_in_parts(self.session, args, &named, error, Some(self.scratch.path()), streams)
            }
            _ => streams.error(error),
        }
    }

    fn finish(mut self, command: &str, exit: Exit, streams: &mut Streams<'_>) -> Exit {
        let overall =
            Overall { command, exit, elapsed_us: self.started.elapsed().as_micros() as u64, warning_count: 0 };

        let Outputs { formats, errors, .. } = &mut self.outputs;
        for (format, destination) in formats.iter_mut().filter(|(format, _)| !self.parts[format.name].is_empty()) {
            let report = joined(format, &self.parts[format.name], overall);
            let write =
                |streams: &mut Streams<'_>| errors.record(report.and_then(|it| destination.write(streams, &it)));
            if format.name == "github" { streams.with_commands(write) } else { write(streams) }
        }
        if let Some(folder) = self.artifacts.filter(|_| !self.index_parts.is_empty()) {
            let index = joined(INDEX_FORMAT, &self.index_parts, overall);
            errors.record(index.and_then(|page| self.session.workspace().write(&folder.join(INDEX), page)));
        }
        errors.report(exit, streams)
    }
}

fn joined(format: &ReportFormat, parts: &[String], overall: Overall<'_>) -> Result<String, Error> {
    format.joined(parts, overall).map_err(|_| {
        let advice = "build all crates of the project with one release of quorate";
        Error::Usage(format!("cannot join the {} reports; {advice}", format.name))
    })
}

/// Where one program keeps its files, within a folder that the user has named.
fn folder_of(handover: &Handover, shared: &Path) -> PathBuf {
    handover.subfolder.as_ref().map_or_else(|| shared.to_owned(), |own| shared.join(own))
}

/// Reads a file, and removes it.
fn take(file: &Path) -> Option<String> {
    let text = std::fs::read_to_string(file).ok()?;
    std::fs::remove_file(file).ok().map(|()| text)
}
