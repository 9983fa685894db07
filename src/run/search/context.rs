//! What the steps of a check are given.

use std::time::Instant;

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
    pub(crate) disk: Option<&'a std::path::Path>,
    /// Workers, which serve one check at a time.
    pub(crate) link: Option<&'a dyn Link>,
}

/// The defaults of a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Policy {
    /// The search of a check that names none.
    pub(crate) method: Method,
    pub(crate) census: CensusOf,
    /// Whether to ask if the invariants that hold could fail.
    pub(crate) falsifies: bool,
    /// Whether `auto` runs the reductions before the full search.
    pub(crate) reduces_first: bool,
    /// Whether a check that stops at a violation [continues](super::continuing) for a little.
    pub(crate) continues: bool,
    /// Whether liveness that holds says what it rests on.
    pub(crate) names_premises: bool,
}

impl Policy {
    pub(crate) const PLAIN: Self = Self {
        method: Method::Full,
        census: CensusOf::None,
        falsifies: false,
        reduces_first: false,
        continues: false,
        names_premises: false,
    };
}

/// A check that has started.
pub(super) struct Context<'a> {
    pub(super) check: &'a CheckRequest,
    pub(super) entry: &'a dyn Entry,
    pub(super) options: RunOptions,
    pub(super) policy: Policy,
    pub(super) checkpoints: Option<Checkpoints>,
    pub(super) hardware: Hardware<'a>,
    pub(super) progress: &'a dyn Progress,
    /// The time and the memory at its start. Its limits count from there, for all steps together.
    pub(super) started: Instant,
    pub(super) resident: Resident,
}

impl Context<'_> {
    pub(super) fn deadline(&self) -> Option<Instant> {
        cancel::deadline(self.started, self.check.limits.time)
    }
}
