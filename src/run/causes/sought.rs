//! The input of both searches.

use crate::engine::Limits;
use crate::run::board::Job;
use crate::run::runner::Runner;
use crate::trace::Trace;

/// The search for the other counterexamples of one property.
#[derive(Clone, Copy)]
pub(super) struct Sought<'a> {
    pub(super) job: &'a Job<'a>,
    pub(super) first: &'a Trace,
    /// How many others.
    pub(super) count: usize,
    pub(super) limits: Limits,
    pub(super) runner: Runner<'a>,
}
