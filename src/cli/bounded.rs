//! The limits of a command that reads a log, a history or a trace, and searches around it.

use std::cell::Cell;
use std::io;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use quorate_core::exit::Exit;
use quorate_core::logs::Verdict;
use quorate_core::memory::{Meter, Resident};
use quorate_core::trace::Bounds;

use super::args::logs::LimitArgs;
use super::{Error, Session};

const OUT_OF_MEMORY: &str = "the limit on memory was reached";

/// The time limit applies to the input and the first search together, and to each later search. The memory limit applies
/// to all of them.
pub(super) struct Bounded<'a> {
    args: &'a LimitArgs,
    start: Resident,
    memory_bytes: Option<u64>,
    reading: Rc<Reading>,
    has_searched: Cell<bool>,
}

/// The limits while input is read.
pub(super) struct Reading {
    limits: Limits,
    started: Instant,
    stop: Cell<Option<Stop>>,
}

struct Limits {
    interrupted: Arc<AtomicBool>,
    time: Option<Duration>,
    meter: Meter,
    is_out_of_memory: AtomicBool,
}

#[derive(Clone, Copy)]
enum Stop {
    Interrupted,
    Time,
    Memory,
}

impl Limits {
    /// Why work that has started at this time must end.
    fn stop(&self, started: Instant) -> Option<Stop> {
        if self.interrupted.load(Ordering::Relaxed) {
            return Some(Stop::Interrupted);
        }
        if self.time.is_some_and(|time| started.elapsed() >= time) {
            return Some(Stop::Time);
        }
        self.is_out_of_memory.fetch_or(self.meter.is_exhausted(), Ordering::Relaxed);
        self.is_out_of_memory.load(Ordering::Relaxed).then_some(Stop::Memory)
    }
}

impl Reading {
    /// Fails once a limit is reached.
    pub(super) fn check(&self) -> io::Result<()> {
        self.stop.set(self.stop.get().or_else(|| self.limits.stop(self.started)));
        self.stop.get().map_or(Ok(()), |_| Err(io::Error::other("a limit was reached")))
    }
}

impl<'a> Bounded<'a> {
    pub(super) fn new(session: &Session<'_>, args: &'a LimitArgs) -> Self {
        let start = Resident::now();
        let memory_bytes = session.runner().memory(args.memory).allowance().memory_bytes;
        let limits = Limits {
            interrupted: Arc::clone(&session.interrupted),
            time: args.time,
            meter: Meter::since(start, memory_bytes),
            is_out_of_memory: AtomicBool::new(false),
        };
        let reading = Rc::new(Reading { limits, started: Instant::now(), stop: Cell::new(None) });
        Self { args, start, memory_bytes, reading, has_searched: Cell::new(false) }
    }

    pub(super) fn reading(&self) -> &Rc<Reading> {
        &self.reading
    }

    /// How a command ends if its input could not be read. A limit may be the cause of `error`.
    pub(super) fn unreadable(&self, error: Error) -> Result<Exit, Error> {
        let undecided = |cause, flag| Error::Undecided(format!("{cause} before the end of the input; raise {flag}"));
        match self.reading.stop.get() {
            Some(Stop::Interrupted) => Ok(Exit::Interrupted),
            Some(Stop::Time) => Err(undecided("the time ran out", "--max-time")),
            Some(Stop::Memory) => Err(undecided(OUT_OF_MEMORY, "--memory")),
            None => Err(error),
        }
    }

    /// Runs a search. Ctrl-C ends it too.
    pub(super) fn search<T>(&self, search: impl FnOnce(&Bounds<'_>) -> T) -> T {
        let started = if self.has_searched.replace(true) { Instant::now() } else { self.reading.started };
        let limits = &self.reading.limits;
        search(&Bounds::new(&|| limits.stop(started).is_none(), self.memory_bytes))
    }

    /// Names the memory limit if it has ended a search, which knows only that it was stopped.
    pub(super) fn explain(&self, verdict: &mut Verdict) {
        let is_out_of_memory = self.reading.limits.is_out_of_memory.load(Ordering::Relaxed);
        if let (Verdict::Undecided(reason), true) = (verdict, is_out_of_memory) {
            OUT_OF_MEMORY.clone_into(reason);
        }
    }

    /// What is left of `--memory`, for the explorer.
    pub(super) fn into_rest(self) -> Option<u64> {
        Some(self.args.memory?.saturating_sub(self.start.grown_bytes()))
    }
}
