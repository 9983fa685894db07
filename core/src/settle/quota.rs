//! How large may a further search become that the user has not asked for?
//!
//! Such a search has more runs than the first search of a question, and may be endless. So it gets a *quota*: 16 times
//! the size of the first search, and at least enough for some seconds. After a first search with 500,000 states and
//! depth 40, the quota is 8,000,000 states and depth 2,000. No part of a quota is a time, so the result is the same on
//! every machine.

use quorate_search::engine::{Limits, Phase, Progress, Statistics, StopReason};
use quorate_system::system::Explain;

const GROWTH_MAX: u64 = 16;
const STATES_MIN: u64 = 2_000_000;
const BRIEF_STATES_MIN: u64 = 200_000;
const DEPTH_MIN: u64 = 2_000;
const CODE_WORK_MIN: u64 = 60_000_000;

/// The limits of a further search, besides those of the question.
#[derive(Clone, Copy)]
pub(super) struct Quota {
    pub(super) states: u64,
    depth: u64,
    /// The work of the model's own code, as its system counts it. Few states can still need many calls of handlers.
    code_work: u64,
}

impl Quota {
    /// The quota that follows a `first` search of `system`.
    pub(super) fn after(system: &dyn Explain, first: &Statistics) -> Self {
        Self {
            states: STATES_MIN.max(first.distinct * GROWTH_MAX),
            depth: DEPTH_MIN.max(u64::from(first.depth) * GROWTH_MAX),
            code_work: CODE_WORK_MIN.max(system.internals().work.code_work() * GROWTH_MAX),
        }
    }

    /// Like [`after`](Self::after), with fewer states after a small search. It is for one of a series of searches that
    /// often has no end.
    pub(super) fn brief(system: &dyn Explain, first: &Statistics) -> Self {
        Self { states: BRIEF_STATES_MIN.max(first.distinct * GROWTH_MAX), ..Self::after(system, first) }
    }

    /// The same quota with `factor` times the work for the model's code.
    pub(super) fn with_more_work(self, factor: u64) -> Self {
        Self { code_work: self.code_work * factor, ..self }
    }

    /// Whether the code of `system` has done more work than this quota allows.
    pub(super) fn is_code_work_spent(self, system: &dyn Explain) -> bool {
        system.internals().work.code_work() > self.code_work
    }
}

/// The limits of a further search: the lower limit on states, the depth of the quota, and the question's time and
/// memory. The question's depth does not apply, because the same run may take more steps in another environment.
pub(super) fn limits_with(quota: Option<Quota>, of_question: Limits) -> Limits {
    Limits {
        states: of_question.states.into_iter().chain(quota.map(|quota| quota.states)).min(),
        depth: quota.and_then(|quota| quota.depth.try_into().ok()),
        ..of_question
    }
}

/// Passes on the progress of a search of `system`, and ends that search once its code has spent the quota.
pub(super) struct WithinQuota<'a> {
    pub(super) progress: &'a dyn Progress,
    pub(super) system: &'a dyn Explain,
    pub(super) quota: Option<Quota>,
}

impl Progress for WithinQuota<'_> {
    fn tick(&self, statistics: &Statistics, queued: u64) {
        self.progress.tick(statistics, queued);
    }

    fn phase(&self, phase: Phase) {
        self.progress.phase(phase);
    }

    fn worked(&self, work: u64) {
        self.progress.worked(work);
    }

    fn interrupted(&self) -> bool {
        self.progress.interrupted()
    }

    /// Reports spent work as the limit on states, since both mean that the search is too large.
    fn reached_limit(&self) -> Option<StopReason> {
        if self.quota.is_some_and(|quota| quota.is_code_work_spent(self.system)) {
            return Some(StopReason::States);
        }
        self.progress.reached_limit()
    }
}
