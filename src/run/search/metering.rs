//! How much work has the full search done? Reductions and walks report theirs, and the full search reports only counts.
//!
//! Say that a state has 10 words, and that the search has taken 1,000 steps since its last report. Each counts twice, for
//! the size of the states. If the model's code has done work for 600 steps meanwhile, the search has worked 2,600.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use quorate_core::engine::{Activity, Frontier, Phase, Progress, Statistics, StopReason};
use quorate_core::system::Explain;

/// A step counts once for each so many words of a state.
const WORDS_PER_STEP: usize = 5;
/// The work of a report itself. A counter without a bound has millions of levels with one step each.
const REPORT_WORK: u64 = 500;

/// A search that takes less needs no advice on its speed.
const SLOW_SEARCH_US: u64 = 3_000_000;
/// In the first few states, every step is new to its node.
const LARGE_NODE_STATES_MIN: u64 = 500;

/// The work of one step of a system.
pub(in crate::run) fn step_work(system: &dyn Explain) -> u64 {
    system.internals().work.step_work() * system.word_count().div_ceil(WORDS_PER_STEP).max(1) as u64
}

/// The work that the handlers and the conditions of a system have done so far.
pub(in crate::run) fn code_work(system: &dyn Explain) -> u64 {
    system.internals().work.code_work() + system.internals().work.condition_work()
}

/// Passes on all progress of the searches of a system, and adds the work of the full ones.
pub(in crate::run) struct Metered<'a> {
    progress: &'a dyn Progress,
    system: &'a dyn Explain,
    /// The counts at the last report.
    steps: AtomicU64,
    code_work: AtomicU64,
    has_noted_large_node: AtomicBool,
}

impl<'a> Metered<'a> {
    pub(in crate::run) fn new(progress: &'a dyn Progress, system: &'a dyn Explain) -> Self {
        Self {
            progress,
            system,
            steps: AtomicU64::new(0),
            code_work: AtomicU64::new(0),
            has_noted_large_node: AtomicBool::new(false),
        }
    }

    /// Says once that a slow search gains nothing from having nodes, because nearly each state is new to one of them.
    fn note_large_node(&self, statistics: &Statistics) {
        if statistics.elapsed_us < SLOW_SEARCH_US || statistics.distinct < LARGE_NODE_STATES_MIN {
            return;
        }
        let Some((name, state_count)) = self.system.internals().log.largest_node() else { return };

        let holds_most = state_count as u64 >= statistics.distinct;
        if holds_most && !self.has_noted_large_node.swap(true, Ordering::Relaxed) {
            self.progress.note(format!(
                "{name} holds nearly the whole state, so each step runs its code and keeps a copy of it\n  \
                 one state with actions is much faster as a design without nodes, in Rust: see docs/designs.md"
            ));
        }
    }
}

#[deny(clippy::missing_trait_methods)]
impl Progress for Metered<'_> {
    fn tick(&self, statistics: &Statistics, queued: u64) {
        // A further search counts from 0 again.
        let steps = statistics.generated.saturating_sub(self.steps.swap(statistics.generated, Ordering::Relaxed));
        let code_work = code_work(self.system);
        let of_code = code_work.saturating_sub(self.code_work.swap(code_work, Ordering::Relaxed));

        self.progress.worked(steps * step_work(self.system) + of_code + REPORT_WORK);
        if self.system.internals().log.largest_pile().is_some() {
            self.found_pile();
        }
        self.note_large_node(statistics);
        self.progress.tick(statistics, queued);
    }

    fn found_pile(&self) {
        self.progress.found_pile();
    }

    fn frontier(&self, frontier: Frontier) {
        self.progress.frontier(frontier);
    }

    fn phase(&self, phase: Phase) {
        self.progress.phase(phase);
    }

    fn activity(&self, activity: Activity) {
        self.progress.activity(activity);
    }

    fn worked(&self, work: u64) {
        self.progress.worked(work);
    }

    fn claims(&self, names: Vec<String>) {
        self.progress.claims(names);
    }

    fn proved(&self, names: &[String]) {
        self.progress.proved(names);
    }

    fn note(&self, sentence: String) {
        self.progress.note(sentence);
    }

    fn found_violation(&self, name: &str) {
        self.progress.found_violation(name);
    }

    fn interrupted(&self) -> bool {
        self.progress.interrupted()
    }

    fn awaits_witnesses(&self) -> bool {
        self.progress.awaits_witnesses()
    }

    fn reached_limit(&self) -> Option<StopReason> {
        self.progress.reached_limit()
    }
}
