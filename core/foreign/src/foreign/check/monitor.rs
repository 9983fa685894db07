//! The options of a check, and what its threads share with the caller.

use std::io::Write as _;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use quorate_search::engine::{Progress, Statistics, StopReason};
use quorate_system::refusal::Refusal;
use quorate_system::system::Word;
use stateright::HasDiscoveries;

/// With this many unequal values of one hash, a check warns. Adjacent `HashableHashSet`s give some, because they hash
/// no length.
const COLLISIONS_NOTED: usize = 64;
/// With this many it ends: each lookup compares them all.
const COLLISIONS_MAX: usize = 2_048;

/// Stateright's options.
#[derive(Clone, Debug)]
pub struct CheckOptions {
    /// At least 1.
    pub threads: usize,
    /// The discoveries that end the search.
    pub finish_when: HasDiscoveries,
    /// The limit on [`Monitor::state_count`].
    pub state_count: Option<usize>,
    /// The limit on [`Monitor::max_depth`].
    pub max_depth: Option<usize>,
    /// The limit on time.
    pub timeout: Option<Duration>,
}

impl Default for CheckOptions {
    fn default() -> Self {
        Self { threads: 1, finish_when: HasDiscoveries::All, state_count: None, max_depth: None, timeout: None }
    }
}

/// Counts as stateright does, and enforces the limits.
#[derive(Debug, Default)]
pub struct Monitor {
    options: CheckOptions,
    deadline: Option<Instant>,
    state_count: AtomicUsize,
    unique_state_count: AtomicUsize,
    max_depth: AtomicUsize,
    is_cancelled: AtomicBool,
    awaits_witnesses: AtomicBool,
    has_left_boundary: AtomicBool,
    has_hidden_fields: AtomicBool,
    /// The most unequal values that had one hash.
    collisions: AtomicUsize,
    /// The state in which the model has panicked.
    panicked: Mutex<Option<Box<[Word]>>>,
}

impl Monitor {
    /// Starts the clock.
    pub fn new(options: CheckOptions) -> Self {
        let deadline = options.timeout.and_then(|timeout| Instant::now().checked_add(timeout));
        Self { options, deadline, ..Self::default() }
    }

    /// The options.
    pub fn options(&self) -> &CheckOptions {
        &self.options
    }

    /// The initial states and the steps within the boundary, including those that change nothing.
    pub fn state_count(&self) -> usize {
        self.state_count.load(Relaxed)
    }

    /// The distinct states.
    pub fn unique_state_count(&self) -> usize {
        self.unique_state_count.load(Relaxed)
    }

    /// The number of complete levels.
    pub fn max_depth(&self) -> usize {
        self.max_depth.load(Relaxed)
    }

    /// Whether some step has left the model's boundary.
    pub(in crate::foreign) fn has_left_boundary(&self) -> bool {
        self.has_left_boundary.load(Relaxed)
    }

    /// Whether there are unequal states that stateright may take for one.
    pub fn has_collisions(&self) -> bool {
        self.collisions.load(Relaxed) > 1
    }

    /// Ends the search soon.
    pub fn cancel(&self) {
        self.is_cancelled.store(true, Relaxed);
    }

    /// Lets a search that still runs build the paths of its witnesses, which spares a second one.
    pub fn ask_for_witnesses(&self) {
        self.awaits_witnesses.store(true, Relaxed);
    }

    /// The monitor of a search that repeats the levels of this finished one, for the paths of its witnesses.
    pub(in crate::foreign) fn for_witnesses(&self) -> Self {
        let max_depth = Some(self.max_depth() + 1);
        let again = Self::new(CheckOptions { threads: self.options.threads, max_depth, ..CheckOptions::default() });
        again.ask_for_witnesses();

        // The user has had that warning.
        again.collisions.store(self.collisions.load(Relaxed), Relaxed);
        again
    }

    pub(super) fn begin_search(&self, initial_count: usize) {
        self.state_count.store(initial_count, Relaxed);
        self.take_panicked();
    }

    pub(super) fn reach_level(&self, statistics: &Statistics) {
        self.unique_state_count.store(statistics.distinct as usize, Relaxed);
        self.max_depth.store(statistics.depth as usize + 1, Relaxed);
    }

    pub(in crate::foreign) fn count_steps(&self, count: usize) {
        self.state_count.fetch_add(count, Relaxed);
    }

    pub(in crate::foreign) fn note_boundary(&self) {
        if !self.has_left_boundary() {
            self.has_left_boundary.store(true, Relaxed);
        }
    }

    /// Notes that this many unequal values of a type have one hash. Raises a refusal if they are too many.
    #[cold]
    pub(in crate::foreign) fn note_collisions(&self, type_name: &str, count: usize) {
        let sentence = || {
            format!(
                "{count} unequal values of `{type_name}` have the same hash, so its `Hash` ignores something that `==` \
                 reads. Stateright takes them for one state, and quorate does not. Make both read the same fields"
            )
        };
        if self.collisions.fetch_max(count, Relaxed) < COLLISIONS_NOTED && count >= COLLISIONS_NOTED {
            // The test harness would hold back `eprintln!` until the search, which is now slow, has ended.
            let _ = writeln!(std::io::stderr(), "warning: {}", sentence());
        }
        if count >= COLLISIONS_MAX {
            Refusal::new(sentence()).raise();
        }
    }

    /// Ends a search that shares parts of states, because equal values of this type differ.
    #[cold]
    pub(in crate::foreign) fn raise_hidden_fields(&self, type_name: &str) -> ! {
        self.has_hidden_fields.store(true, Relaxed);
        Refusal::new(format!("equal values of `{type_name}` have different `Debug` texts")).raise()
    }

    pub(in crate::foreign) fn has_hidden_fields(&self) -> bool {
        self.has_hidden_fields.load(Relaxed)
    }

    /// Runs code of the model on a state, and remembers the state if it panics.
    #[inline]
    pub(in crate::foreign) fn at<T>(&self, state: &[Word], code: impl FnOnce() -> T) -> T {
        catch_unwind(AssertUnwindSafe(code)).unwrap_or_else(|panic| {
            self.panicked.lock().get_or_insert_with(|| state.into());
            resume_unwind(panic)
        })
    }

    pub(super) fn take_panicked(&self) -> Option<Box<[Word]>> {
        self.panicked.lock().take()
    }
}

impl Progress for Monitor {
    fn tick(&self, _: &Statistics, _: u64) {}

    fn interrupted(&self) -> bool {
        self.is_cancelled.load(Relaxed)
    }

    fn awaits_witnesses(&self) -> bool {
        self.awaits_witnesses.load(Relaxed)
    }

    fn reached_limit(&self) -> Option<StopReason> {
        let limits = [
            (StopReason::Interrupted, self.interrupted()),
            (StopReason::Depth, self.options.max_depth.is_some_and(|limit| self.max_depth() >= limit)),
            (StopReason::States, self.options.state_count.is_some_and(|limit| self.state_count() >= limit)),
            (StopReason::Time, self.deadline.is_some_and(|deadline| Instant::now() >= deadline)),
        ];
        limits.into_iter().find_map(|(reason, is_reached)| is_reached.then_some(reason))
    }
}
