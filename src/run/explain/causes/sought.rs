//! The input of both searches.

use quorate_core::cluster::Entry;
use quorate_core::trace::Trace;

use crate::run::trial::{Purpose, RunLimits, Trial, WorkPool};
use crate::spec::CheckRequest;

/// The search for the other counterexamples of one property.
#[derive(Clone, Copy)]
pub(super) struct Sought<'a> {
    pub(super) check: &'a CheckRequest,
    pub(super) entry: &'a dyn Entry,
    pub(super) first: &'a Trace,
    /// How many others.
    pub(super) count: usize,
    pub(super) run: RunLimits<'a>,
    pub(super) pool: &'a WorkPool,
}

impl<'a> Sought<'a> {
    /// A trial of the property in a check. A limit on states or depth that the user has set replaces that of the purpose.
    pub(super) fn trial(self, check: &CheckRequest) -> Trial<'a> {
        let states = check.limits.states.unwrap_or(Purpose::OtherCauses.states(self.entry));
        let trial = Trial::new(Purpose::OtherCauses, check, self.entry, self.run).about([self.first.property.clone()]);
        trial.states_max(Some(states)).depth_max(check.limits.depth).with_any_work().paid_from(self.pool)
    }
}
