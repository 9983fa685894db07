//! What is each step of a search given?
//!
//! A [`Search`] joins the check, which says what to decide, with what the run adds to all its checks. For example, the
//! check has 3 nodes and a limit of 60 seconds, [`RunOptions`] has 4 threads, and [`Hardware`] has a disk. If exploring
//! takes 50 seconds, the later steps share the other 10.

use std::sync::Arc;
use std::time::{Duration, Instant};

use quorate_core::cancel;
use quorate_core::cluster::Entry;
use quorate_core::engine::{Checkpoints, Link, Method, Paths, Progress, StopWhen};
use quorate_core::memory::Resident;

use crate::spec::CheckRequest;

/// Each thread has buffers of its own. So beyond two, a search gets one for each so many bytes of its memory.
const THREAD_BYTES: u64 = 64 << 20;

/// Options for running a check. They do not affect verdicts or counts.
#[derive(Clone, Copy, Debug)]
pub struct RunOptions {
    /// Number of search threads.
    pub threads: usize,
    /// Which findings get a trace.
    pub paths: Paths,
    /// Overrides when the search may stop early.
    pub stop_when: Option<StopWhen>,
    /// Whether to audit the protocol's code after the search.
    pub audit: bool,
}

impl RunOptions {
    /// The same options, with no more threads than fit into this memory.
    pub(in crate::run) fn within_memory(self, memory_bytes: Option<u64>) -> Self {
        let threads_max = memory_bytes.map_or(usize::MAX, |bytes| (bytes / THREAD_BYTES).max(2) as usize);
        Self { threads: self.threads.min(threads_max), ..self }
    }
}

/// What checks may use besides the memory and the threads of this process.
#[derive(Clone, Copy, Default)]
pub(crate) struct Hardware<'a> {
    /// The folder in which the full search may keep states.
    pub(crate) disk: Option<&'a std::path::Path>,
    /// Workers, which serve one check at a time.
    pub(crate) link: Option<&'a Arc<dyn Link>>,
}

/// How the reductions take part in a search.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Tuning {
    #[default]
    Usual,
    /// `auto` runs them before the full search.
    ReductionsFirst,
    /// `auto` runs them only if copies of a message pile up, because the run wants the counts of the full search.
    Counting,
    /// The reduced search computes a fingerprint of the protocol's behaviour.
    Compared,
}

/// A search that has started.
#[derive(Clone)]
pub(crate) struct Search<'a> {
    pub(crate) check: &'a CheckRequest,
    /// The check's protocol, which builds its systems.
    pub(crate) entry: &'a dyn Entry,
    pub(crate) options: RunOptions,
    /// The method of a check that names none.
    pub(crate) default_method: Method,
    /// The method that a trial has chosen, whatever the check names or needs.
    pub(crate) chosen_method: Option<Method>,
    pub(crate) tuning: Tuning,
    /// If it has names, the search stops once it has a finding for each of these properties.
    pub(crate) sought: &'a [String],
    /// Their identity is derived from the check.
    pub(crate) checkpoints: Option<Checkpoints>,
    pub(crate) hardware: Hardware<'a>,
    pub(crate) progress: &'a dyn Progress,
    /// The time at the start of the check. Its limit counts from here, for all steps together.
    pub(crate) started: Instant,
    /// The memory of the process at the start of the check. Its limit counts from here too.
    pub(crate) resident: Resident,
}

impl<'a> Search<'a> {
    /// A search that starts now, in this process alone. It is the full search, unless the check names another.
    pub(crate) fn new(
        check: &'a CheckRequest,
        entry: &'a dyn Entry,
        options: RunOptions,
        progress: &'a dyn Progress,
    ) -> Self {
        Self {
            check,
            entry,
            options,
            default_method: Method::Full,
            chosen_method: None,
            tuning: Tuning::Usual,
            sought: &[],
            checkpoints: None,
            hardware: Hardware::default(),
            progress,
            started: Instant::now(),
            resident: Resident::now(),
        }
    }

    /// The moment at which the check's time is up, if it has a limit.
    pub(in crate::run) fn deadline(&self) -> Option<Instant> {
        cancel::deadline(self.started, self.check.limits.time)
    }

    /// What is left of the check's time, if it has a limit. It is zero once the time is up.
    pub(in crate::run) fn time_left(&self) -> Option<Duration> {
        self.check.limits.time.map(|time| time.saturating_sub(self.started.elapsed()))
    }
}
