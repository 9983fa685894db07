//! One runtime with a paused clock, which runs until it is idle after each input.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::runtime::{Runtime, UnhandledPanic};
use tokio::sync::Notify;
use tokio::time::{Instant, advance, timeout};

use super::cx::{Cx, Setup};
use super::draws::{Buckets, Draws, seeded};
use super::panics::caught;
use super::shared::{Choice, InputOf, OutcomeOf};
use crate::message::{Input, Timer};
use crate::program::Program;

/// A longer sleep never ends. tokio's timers reach two years.
const HORIZON: Duration = Duration::from_secs(365 * 24 * 3600);
/// The most polls of tasks in one step.
const POLLS_MAX: usize = 10_000;

/// Everything but the input that decides a step.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Plan {
    /// The time that passes before the input.
    pub(super) delay: Duration,
    /// The random numbers of `select!`. The others are arbitrary, and the same in each replay.
    pub(super) buckets: Buckets,
    /// The results of `choose`. Further ones are 0.
    pub(super) choices: Vec<u32>,
}

/// The decisions that a step has needed.
#[derive(Clone, Default)]
pub(super) struct Decisions {
    pub(super) buckets: Buckets,
    pub(super) choices: Vec<Choice>,
}

impl Decisions {
    pub(super) fn is_empty(&self) -> bool {
        self.buckets.is_empty() && self.choices.is_empty()
    }
}

/// The outcome of a step, or the message of its panic.
pub(super) type Stepped<P> = Result<OutcomeOf<P>, String>;

/// What the hooks of the runtime record during a step.
#[derive(Default)]
struct Polls {
    count: usize,
    draws: Option<Draws>,
}

#[derive(Default)]
struct Hooks {
    polls: Mutex<Polls>,
    polled: Notify,
}

impl Hooks {
    fn polls(&self) -> MutexGuard<'_, Polls> {
        self.polls.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn before_poll(&self) {
        self.polled.notify_waiters();
        let Polls { count, draws } = &mut *self.polls();
        *count += 1;
        draws.iter_mut().for_each(|draws| draws.before_poll(*count));
    }

    fn after_poll(&self) {
        let Polls { count, draws } = &mut *self.polls();
        draws.iter_mut().for_each(|draws| draws.after_poll(*count));
    }
}

pub(super) struct Process<P: Program> {
    runtime: Runtime,
    hooks: Arc<Hooks>,
    cx: Cx<P>,
    step_count: usize,
}

impl<P: Program> Process<P> {
    /// A process whose first step must have the input `boot`.
    pub(super) fn new(setup: &Arc<Setup<P>>, boot: &InputOf<P>) -> Self {
        let Input::Boot { saved, is_restart } = boot else { unreachable!("the first input is the boot") };
        let cx = Cx::new(setup, saved.clone(), *is_restart);
        let hooks = Arc::new(Hooks::default());
        let (before, after) = (Arc::clone(&hooks), Arc::clone(&hooks));
        let runtime = seeded()
            .unhandled_panic(UnhandledPanic::ShutdownRuntime)
            .on_before_task_poll(move |_| before.before_poll())
            .on_after_task_poll(move |_| after.after_poll())
            .build()
            .expect("a runtime without I/O");
        let program = cx.clone();
        runtime.spawn(async move { P::run(program).await });
        Self { runtime, hooks, cx, step_count: 0 }
    }

    /// Handles an input. After a panic the process must not be used again.
    pub(super) fn step(&mut self, input: &InputOf<P>, plan: &Plan) -> (Stepped<P>, Decisions) {
        *self.hooks.polls() = Polls { count: 0, draws: Some(Draws::new(self.step_count, plan.buckets.clone())) };
        self.step_count += 1;
        // `Draws` relies on exactly one `block_on` for each step.
        let ran = caught(|| self.runtime.block_on(self.handle(input, plan)));
        let buckets = self.hooks.polls().draws.take().map(Draws::into_drawn).unwrap_or_default();
        let (outcome, choices) = self.cx.shared().end_step(self.runtime.metrics().num_alive_tasks() == 0);
        (ran.and_then(|handled| handled).map(|()| outcome), Decisions { buckets, choices })
    }

    /// The time until a timer wakes a task. tokio does not reveal it, so the time passes, which uses up the process.
    pub(super) fn next_deadline(self) -> Option<Duration> {
        if !P::TIME_PASSES || self.runtime.metrics().num_alive_tasks() == 0 {
            return None;
        }
        let now = || {
            let _inside = self.runtime.enter();
            Instant::now()
        };
        let start = now();
        // A task that panics has woken too.
        let has_woken = caught(|| self.runtime.block_on(self.pass_time())).unwrap_or(true);
        has_woken.then(|| now() - start)
    }

    async fn handle(&self, input: &InputOf<P>, plan: &Plan) -> Result<(), String> {
        if !plan.delay.is_zero() {
            advance(plan.delay).await;
        }
        self.cx.shared().start_step(input, &plan.choices);
        if matches!(input, Input::Timer(Timer::Time)) {
            self.pass_time().await;
        }
        self.settle().await?;
        if self.hooks.polls().count == 0 {
            return Ok(());
        }
        let idlers = std::mem::take(&mut self.cx.shared().idlers);
        if idlers.into_iter().filter_map(|idler| idler.send(()).ok()).count() > 0 {
            self.settle().await?;
        }
        Ok(())
    }

    /// Lets the idle runtime move its clock until a task runs. Returns whether one did.
    async fn pass_time(&self) -> bool {
        timeout(HORIZON, self.hooks.polled.notified()).await.is_ok()
    }

    /// Runs the tasks until all of them wait. A runtime that yields is never idle, so its clock stands still.
    async fn settle(&self) -> Result<(), String> {
        let metrics = self.runtime.metrics();
        loop {
            let before = self.hooks.polls().count;
            tokio::task::yield_now().await;
            let count = self.hooks.polls().count;
            if metrics.num_blocking_threads() > 0 {
                return Err("the node uses `spawn_blocking` or `tokio::fs`, which run on another thread: \
                            call the function directly, and use `Cx::save` for files"
                    .to_owned());
            }
            if count > POLLS_MAX {
                return Err(format!("a task never waits: the node is still busy after {POLLS_MAX} polls"));
            }
            // A timer that is due wakes its task only after the others have run.
            if count == before && metrics.worker_local_queue_depth(0) + metrics.global_queue_depth() == 0 {
                return Ok(());
            }
        }
    }
}
