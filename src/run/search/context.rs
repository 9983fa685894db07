//! What is each step of a check given?
//!
//! A [`Context`] joins the check, which says what to decide, with what the run adds to all its checks. For example, the
//! check has 3 nodes and a limit of 60 seconds, [`RunOptions`] has 4 threads, [`Policy`] has `auto` as the default
//! search, and [`Hardware`] has a disk. If the search takes 50 seconds, the later steps share the other 10.

use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::cancel;
use crate::cluster::Entry;
use crate::engine::{Checkpoints, Link, Method, Paths, Progress, StopWhen};
use crate::memory::Resident;
use crate::run::census::CensusOf;
use crate::spec::CheckRequest;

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

/// What checks may use besides the memory and the threads of this process.
#[derive(Clone, Copy, Default)]
pub(crate) struct Hardware<'a> {
    /// The folder in which the full search may keep states.
    pub(crate) disk: Option<&'a std::path::Path>,
    /// Workers, which serve one check at a time.
    pub(crate) link: Option<&'a Arc<dyn Link>>,
}

/// The defaults of a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Policy {
    /// The search of a check that names none.
    pub(crate) method: Method,
    /// Which checks get a census of their states after the search.
    pub(crate) census: CensusOf,
    /// Whether to ask if the invariants that hold could fail.
    pub(crate) falsifies: bool,
    /// Whether `auto` runs the reductions before the full search.
    pub(crate) reduces_first: bool,
    /// Whether a check that stops at a violation [continues](super::continuing) for a little.
    pub(crate) continues: bool,
    /// Whether liveness that holds says what it rests on.
    pub(crate) names_premises: bool,
    /// Whether a long check also searches smaller instances.
    pub(crate) tries_smaller: bool,
    /// Whether a check ends with its verdicts and traces, without the searches that confirm and explain them.
    pub(crate) is_bare: bool,
}

impl Policy {
    /// The full search, and no further work before or after it.
    pub(crate) const PLAIN: Self = Self {
        method: Method::Full,
        census: CensusOf::None,
        falsifies: false,
        reduces_first: false,
        continues: false,
        names_premises: false,
        tries_smaller: false,
        is_bare: false,
    };
}

/// A check that has started.
pub(super) struct Context<'a> {
    pub(super) check: &'a CheckRequest,
    /// The check's protocol, which builds its systems.
    pub(super) entry: &'a dyn Entry,
    pub(super) options: RunOptions,
    pub(super) policy: Policy,
    pub(super) checkpoints: Option<Checkpoints>,
    pub(super) hardware: Hardware<'a>,
    pub(super) progress: &'a dyn Progress,
    /// The time at the start of the check. Its limit counts from here, for all steps together.
    pub(super) started: Instant,
    /// The memory of the process at the start of the check. Its limit counts from here too.
    pub(super) resident: Resident,
}

impl Context<'_> {
    /// The moment at which the check's time is up, if it has a limit.
    pub(super) fn deadline(&self) -> Option<Instant> {
        cancel::deadline(self.started, self.check.limits.time)
    }

    /// What is left of the check's time, if it has a limit. It is zero once the time is up.
    pub(super) fn time_left(&self) -> Option<Duration> {
        self.check.limits.time.map(|time| time.saturating_sub(self.started.elapsed()))
    }
}
