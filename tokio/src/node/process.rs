//! One runtime with a paused clock, which runs until it is idle after each input.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::{Runtime, UnhandledPanic};
use tokio::time::{Instant, advance, timeout};

use super::draws::{Buckets, Draws, seeded};
use super::polls::{Hooks, Polled, ready_count};
use crate::message::{Input, Timer};
use crate::program::{Cx, InputOf, OutcomeOf, Program, SetupOf};
use crate::task::{Choice, Stop, Watch, keeping_refusals, mark, refuse};

/// A longer sleep never ends. tokio's timers reach two years.
const HORIZON: Duration = Duration::from_secs(365 * 24 * 3600);
/// The most polls of tasks in one step.
const POLLS_MAX: usize = 10_000;

/// Everything but the input that decides a step.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Plan {
    /// The time that passes before the input.
    pub(super) delay: Duration,
    /// Whether timers expire within the delay. Their tasks run late, together with that of the input.
    pub(super) is_overdue: bool,
    /// Whether the input, a reply, reaches its task only together with the next input.
    pub(super) waits: bool,
    /// The polls at which the task yields to the others.
    pub(super) yields: BTreeSet<usize>,
    /// The random numbers of `select!`. The others are arbitrary, and the same in each replay.
    pub(super) buckets: Buckets,
    /// The results of `choose`. Further ones are 0.
    pub(super) choices: Vec<u32>,
}

impl Plan {
    pub(super) fn waiting() -> Self {
        Self { waits: true, ..Self::default() }
    }
}

/// The decisions that a step has needed.
#[derive(Clone, Default)]
pub(super) struct Decisions {
    pub(super) polled: Polled,
    pub(super) choices: Vec<Choice>,
}

impl Decisions {
    pub(super) fn is_empty(&self) -> bool {
        self.polled.buckets.is_empty() && self.choices.is_empty()
    }
}

pub(super) type Stepped<P> = Result<OutcomeOf<P>, Stop>;

pub(super) struct Process<P: Program> {
    runtime: Runtime,
    hooks: Arc<Hooks>,
    watch: Watch,
    cx: Cx<P>,
    step_count: usize,
}

impl<P: Program> Process<P> {
    /// A process whose first step must have the input `boot`.
    pub(super) fn new(setup: &Arc<SetupOf<P>>, boot: &InputOf<P>, watch: Watch) -> Self {
        let Input::Boot { saved, is_restart } = boot else { unreachable!("the first input is the boot") };
        let cx = Cx::new(setup, saved.clone(), *is_restart);
        let hooks = Arc::new(Hooks::default());
        let before = Arc::clone(&hooks);
        let after = Arc::clone(&hooks);
        let runtime = seeded()
            .unhandled_panic(UnhandledPanic::ShutdownRuntime)
            .on_task_spawn(|task| mark(task.spawned_at()))
            .on_before_task_poll(move |task| before.before_poll(task))
            .on_after_task_poll(move |_| after.after_poll())
            .build()
            .expect("a runtime without I/O");
        let program: Cx<P> = cx.clone();
        let first = runtime.spawn(keeping_refusals(async move {
            P::run(program.clone()).await;
            program.shared().has_returned = true;
        }));
        hooks.first_task.get_or_init(|| first.id());
        Self { runtime, hooks, watch, cx, step_count: 0 }
    }

    pub(super) fn cx(&self) -> &Cx<P> {
        &self.cx
    }

    pub(super) fn watch(&self) -> &Watch {
        &self.watch
    }

    /// Handles an input. After a [`Stop`] the process must not be used again.
    pub(super) fn step(&mut self, input: &InputOf<P>, plan: &Plan) -> (Stepped<P>, Decisions) {
        self.hooks.start_step(Draws::new(self.step_count, plan.buckets.clone()), plan.yields.clone());
        self.step_count += 1;
        // `Draws` relies on exactly one `block_on` for each step.
        let ran = self.watch.run(|| self.runtime.block_on(self.handle(input, plan)));
        let polled = self.hooks.end_step();
        let (outcome, choices) = self.cx.shared().end_step(self.runtime.metrics().num_alive_tasks() == 0);
        (ran.map(|()| outcome), Decisions { polled, choices })
    }

    /// The time until a timer wakes a task. tokio does not reveal it, so the time passes, which uses up the process.
    pub(super) fn next_deadline(self) -> Option<Duration> {
        if self.runtime.metrics().num_alive_tasks() == 0 {
            return None;
        }
        let now = || {
            let _inside = self.runtime.enter();
            Instant::now()
        };
        let start = now();
        // A task that panics has woken too.
        let has_woken = self.watch.run(|| self.runtime.block_on(self.pass_time())).unwrap_or(true);
        has_woken.then(|| now() - start)
    }

    /// Whether the search lets a timer expire next.
    pub(super) fn sleeps(self) -> bool {
        P::TIME_PASSES && self.next_deadline().is_some()
    }

    async fn handle(&self, input: &InputOf<P>, plan: &Plan) {
        if plan.waits {
            return self.cx.shared().hold(input);
        }
        if !plan.delay.is_zero() {
            advance(plan.delay).await;
        }
        self.cx.shared().start_step(input, &plan.choices, plan.is_overdue);
        if matches!(input, Input::Timer(Timer::Time)) && ready_count() == 0 {
            self.pass_time().await;
        }
        self.settle().await;
        if self.hooks.count() == 0 {
            return;
        }
        let idlers = std::mem::take(&mut self.cx.shared().idlers);
        if idlers.into_iter().filter_map(|idler| idler.send(()).ok()).count() > 0 {
            self.settle().await;
        }
    }

    /// Lets the idle runtime move its clock until a task runs. Returns whether one did.
    async fn pass_time(&self) -> bool {
        timeout(HORIZON, self.hooks.polled.notified()).await.is_ok()
    }

    /// Runs the tasks until all of them wait. A runtime that yields is never idle, so its clock stands still.
    async fn settle(&self) {
        loop {
            let before = self.hooks.count();
            tokio::task::yield_now().await;
            let count = self.hooks.count();
            if self.runtime.metrics().num_blocking_threads() > 0 {
                refuse(
                    "the node uses `spawn_blocking`, `tokio::fs` or a host name, which need another thread: call the \
                     function directly, use `Cx::save` for files, and an adapter for connections",
                );
            }
            if count > POLLS_MAX {
                refuse(&format!(
                    "a task never waits: the node is still busy after {POLLS_MAX} polls. Bound its loop, and give an \
                     `interval` `MissedTickBehavior::Delay`"
                ));
            }
            // A timer that is due wakes its task only after the others have run.
            if count == before && ready_count() == 0 {
                return;
            }
        }
    }
}
