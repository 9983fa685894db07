//! The limits of a command that reads a log, a history or a trace, and searches around it.

use std::io::{self, BufRead, Read};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use super::args::logs::LimitArgs;
use super::{Error, Session};
use crate::logs::Verdict;
use crate::memory::{Meter, Resident};
use crate::trace::Bounds;

const OUT_OF_MEMORY: &str = "the limit on memory was reached";

/// The time limit applies to each search. The memory limit applies to all of them and to their input.
pub(super) struct Bounded<'a> {
    session: &'a Session<'a>,
    args: &'a LimitArgs,
    start: Resident,
    memory_bytes: Option<u64>,
    meter: Meter,
    is_out_of_memory: AtomicBool,
}

impl<'a> Bounded<'a> {
    pub(super) fn new(session: &'a Session<'a>, args: &'a LimitArgs) -> Self {
        let (start, memory_bytes) = (Resident::now(), session.runner().memory(args.memory).allowance().memory_bytes);
        let meter = Meter::since(start, memory_bytes);
        Self { session, args, start, memory_bytes, meter, is_out_of_memory: AtomicBool::new(false) }
    }

    fn has_memory(&self) -> bool {
        self.is_out_of_memory.fetch_or(self.meter.is_exhausted(), Ordering::Relaxed);
        !self.is_out_of_memory.load(Ordering::Relaxed)
    }

    /// An input that fails at the memory limit.
    pub(super) fn input(&self, text: impl BufRead) -> impl BufRead {
        io::BufReader::new(Metered { text, bounded: self })
    }

    /// The error for an input that could not be read.
    pub(super) fn unreadable(&self, error: Error) -> Error {
        if !self.is_out_of_memory.load(Ordering::Relaxed) {
            return error;
        }
        Error::Undecided(format!("{OUT_OF_MEMORY} before the end of the input; raise --memory"))
    }

    /// Runs a search. Ctrl-C ends it too.
    pub(super) fn search<T>(&self, search: impl FnOnce(&Bounds<'_>) -> T) -> T {
        let start = Instant::now();
        let has_time = || self.args.time.is_none_or(|time| start.elapsed() < time);
        let should_continue = || !self.session.is_interrupted() && has_time() && self.has_memory();
        search(&Bounds::new(&should_continue, self.memory_bytes))
    }

    /// Names the memory limit if it has ended a search, which knows only that it was stopped.
    pub(super) fn explain(&self, verdict: &mut Verdict) {
        if let (Verdict::Undecided(reason), true) = (verdict, self.is_out_of_memory.load(Ordering::Relaxed)) {
            OUT_OF_MEMORY.clone_into(reason);
        }
    }

    /// What is left of `--memory`, for the explorer.
    pub(super) fn into_rest(self) -> Option<u64> {
        Some(self.args.memory?.saturating_sub(self.start.grown_bytes()))
    }
}

struct Metered<'b, R> {
    text: R,
    bounded: &'b Bounded<'b>,
}

impl<R: Read> Read for Metered<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.bounded.has_memory() { self.text.read(buffer) } else { Err(io::Error::other(OUT_OF_MEMORY)) }
    }
}
