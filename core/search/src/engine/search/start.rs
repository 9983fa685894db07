//! How does a full search start? Each public function here passes its resources to [`search`].
//!
//! Suppose that a check resumes from the folder `a`, and writes its checkpoints to `b`. The [`Keeper`] reads `a`,
//! restores the system's tables, and returns the saved levels and counts: the *kernel*. The search continues after the
//! kernel's last level. Without a kernel it begins at the initial states.

use std::cell::OnceCell;
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use quorate_system::cancel;
use quorate_system::memory::Meter;
use quorate_system::parallel;
use quorate_system::system::{Explain, PropertySet};

use super::super::checkpoint::{CheckpointError, Checkpoints, Keeper};
use super::super::decisions::{Decisions, SearchRun};
use super::super::disk::{ScratchFile, reading};
use super::super::distributed::Link;
use super::super::exploration::{Ended, Settings, Statistics, StopReason, StopWhen};
use super::super::method::Method;
use super::super::progress::Progress;
use super::super::space::SpaceResources;
use super::Search;
use super::error::SearchError;
use super::looks::Looks;
use super::others::OtherSearches;

/// What a search may use besides the memory and the threads of this process.
#[derive(Clone, Copy, Default)]
pub struct Resources<'a> {
    /// A folder for the states that do not fit in memory.
    pub disk: Option<&'a Path>,
    pub workers: Option<Workers<'a>>,
}

/// Other processes, which [serve](crate::engine::serve) one search at a time.
#[derive(Clone, Copy)]
pub struct Workers<'a> {
    pub link: &'a Arc<dyn Link>,
    /// Describes the system to them.
    pub job: &'a str,
}

/// The optional parts of a search. By default it runs alone, in memory.
#[derive(Clone, Copy, Default)]
struct Extras<'a> {
    checkpoints: Option<&'a Checkpoints>,
    disk: Option<&'a Arc<ScratchFile>>,
    workers: Option<Workers<'a>>,
    others: Option<&'a dyn OtherSearches>,
}

/// Visits every reachable state of `system`, breadth first. The result is no verdict until it is settled.
///
/// # Panics
/// If the threads cannot be started.
pub fn decide(system: &dyn Explain, settings: &Settings, progress: &dyn Progress) -> Decisions {
    search(system, settings, progress, Extras::default()).expect("only checkpoints fail")
}

/// Like [`decide`], for a caller that needs only the counts, or what the system has recorded.
///
/// # Panics
/// If the threads cannot be started.
pub fn visit(system: &dyn Explain, settings: &Settings, progress: &dyn Progress) -> SearchRun {
    search(system, settings, progress, Extras::default()).expect("only checkpoints fail").first().clone()
}

/// Runs the full search beside other searches. It stops when each property is decided by one of them.
pub fn decide_beside(
    system: &dyn Explain,
    settings: &Settings,
    progress: &dyn Progress,
    others: &dyn OtherSearches,
) -> Decisions {
    search(system, settings, progress, Extras { others: Some(others), ..Extras::default() })
        .expect("only checkpoints fail")
}

/// Runs the full search with any of checkpoints, a disk, workers and other searches. The system must be unused, because
/// restoring a checkpoint gives its words their numbers.
///
/// # Errors
/// If the checkpoint is unreadable or belongs to another search, or if the disk cannot be used.
pub fn decide_with(
    system: &dyn Explain,
    settings: &Settings,
    progress: &dyn Progress,
    checkpoints: Option<&Checkpoints>,
    resources: Resources<'_>,
    others: Option<&dyn OtherSearches>,
) -> Result<Decisions, SearchError> {
    let disk = resources.disk.map(ScratchFile::new).transpose().map_err(SearchError::Unwritable)?;
    let extras = Extras { checkpoints, disk: disk.as_ref(), workers: resources.workers, others };

    // A failed read of the disk unwinds out of the search, and `reading` turns that into an error.
    let searched = reading(|| search(system, settings, progress, extras))?;
    Ok(searched?)
}

/// Begins or resumes a search, and runs it to its result.
///
/// # Errors
/// If the checkpoint is unreadable, or the system reaches other states than it has.
fn search(
    system: &dyn Explain,
    settings: &Settings,
    progress: &dyn Progress,
    Extras { checkpoints, disk, workers, others }: Extras<'_>,
) -> Result<Decisions, CheckpointError> {
    // Searches that run side by side have one limit on memory.
    let own_meter = OnceCell::new();
    let shared_meter = others.and_then(OtherSearches::memory);
    let memory = shared_meter.unwrap_or_else(|| own_meter.get_or_init(|| Meter::start(settings.limits.memory_bytes)));

    // The levels of several processes need not fit into the memory of this one. They can be beside its checkpoints.
    let level_file = disk.cloned().or_else(|| ScratchFile::new(&workers.and(checkpoints)?.folder).ok());

    // Restoring repeats calls of the model. The limit on time begins afterwards, so that each run makes progress.
    let restored = cancel::within(None, || {
        checkpoints.map(|checkpoints| Keeper::new(checkpoints, system, level_file.as_ref())).transpose()
    });
    let (mut keeper, kernel) = match restored {
        Ok(restored) => restored?.unzip(),
        Err(cancelled) => return Ok(undecided(system, cancelled.into())),
    };
    let kernel = kernel.flatten();

    if let Some(Checkpoints { folder, resume: Some(resumed), .. }) = checkpoints.filter(|_| kernel.is_none()) {
        let note =
            "the checkpoint was written by a version with different rules for states, so the search starts again";
        progress.note(note.to_owned());
        // The version that wrote it can still continue it.
        if folder == resumed {
            keeper = None;
            progress.note("it stays as it is; to save this search, name another folder with --checkpoint".to_owned());
        }
    }

    let started = Instant::now();
    let poll = &|| check_time(settings, progress, started);
    parallel::with_threads(settings.threads, || {
        let mut search = Search::new(system, settings, progress, SpaceResources { memory, disk, poll });
        search.keeper = keeper;
        search.workers = workers;
        search.others = others;
        search.level_file = level_file;
        search.looks = may_stop_early(settings.stop_when, others.is_some()).then(Looks::of_first_search);

        match kernel.zip(checkpoints.and_then(|checkpoints| checkpoints.resume.as_deref())) {
            Some((kernel, path)) => search.resume(kernel).map_err(|reason| CheckpointError::changed(path, reason))?,
            None => search.begin(),
        }
        Ok(search.conclude())
    })
}

/// The result of a search that has ended before its first state.
fn undecided(system: &dyn Explain, reason: StopReason) -> Decisions {
    let run = SearchRun::new(Method::Full, Ended::Cut(reason), PropertySet::ALL, Statistics::default());
    Decisions::new(run, vec![None; system.properties().len()])
}

/// Fails after a signal, or when the limit on time has passed since `started`.
fn check_time(settings: &Settings, progress: &dyn Progress, started: Instant) -> Result<(), StopReason> {
    match settings.limits.time {
        _ if progress.interrupted() => Err(StopReason::Interrupted),
        Some(limit) if started.elapsed() > limit => Err(StopReason::Time),
        Some(_) | None => Ok(()),
    }
}

/// Whether a deadlock or a fair run in the unfinished graph may end the search. In the other cases a spec may have
/// locked the counts of the complete search.
fn may_stop_early(stop_when: StopWhen, has_others: bool) -> bool {
    stop_when == StopWhen::Violated || (has_others && stop_when != StopWhen::Never)
}
