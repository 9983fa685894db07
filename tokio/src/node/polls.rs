//! The hooks around each poll of a task. They record which tasks run, and change their order.
//!
//! tokio has no hook for the order. But a task whose [budget](tokio::task::coop) is used up yields at its next `await`
//! of a channel, a lock or a timer, and runs again after the other tasks. So a hook uses it up before the poll.

use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::task::{Context, Poll, Waker};

use tokio::runtime::{Handle, TaskMeta};
use tokio::sync::Notify;
use tokio::task::{Id, coop};

use super::draws::{Buckets, Draws};
use crate::task::{Site, is_own, polling};

/// A task of the program, as opposed to one of an adapter: where it was spawned, or `None` for `run`.
pub(super) type Spawn = Option<Site>;

/// What the tasks have done in one step. Polls are numbered from 1.
#[derive(Clone, Default)]
pub(super) struct Polled {
    /// The random numbers of `select!`.
    pub(super) buckets: Buckets,
    /// The tasks of the program that have run.
    pub(super) tasks: Vec<(Id, Spawn)>,
    /// Their polls at which another task was ready.
    pub(super) contested: Vec<usize>,
    /// The tasks that had to yield.
    pub(super) yielded: Vec<Spawn>,
    /// Those that have not run since. Such a task has not waited, but taken an empty budget for an empty channel, as
    /// `now_or_never` does. That is no real run.
    pub(super) misled: Vec<Id>,
}

#[derive(Default)]
struct Current {
    count: usize,
    draws: Option<Draws>,
    yields: BTreeSet<usize>,
    polled: Polled,
}

#[derive(Default)]
pub(super) struct Hooks {
    current: Mutex<Current>,
    /// The task of `run`.
    pub(super) first_task: OnceLock<Id>,
    /// Is notified before each poll.
    pub(super) polled: Notify,
}

impl Hooks {
    fn current(&self) -> MutexGuard<'_, Current> {
        self.current.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// `yields` has the polls at which the task must yield.
    pub(super) fn start_step(&self, draws: Draws, yields: BTreeSet<usize>) {
        *self.current() = Current { draws: Some(draws), yields, ..Current::default() };
    }

    pub(super) fn end_step(&self) -> Polled {
        let Current { draws, polled, .. } = std::mem::take(&mut *self.current());
        Polled { buckets: draws.map(Draws::into_drawn).unwrap_or_default(), ..polled }
    }

    /// The number of polls in this step.
    pub(super) fn count(&self) -> usize {
        self.current().count
    }

    pub(super) fn before_poll(&self, task: &TaskMeta<'_>) {
        polling(Some(task.id()));
        self.polled.notify_waiters();
        let Current { count, draws, yields, polled } = &mut *self.current();
        *count += 1;
        draws.iter_mut().for_each(|draws| draws.before_poll(*count));
        let id = task.id();
        let spawn = Some(task.spawned_at()).filter(|site| !is_own(site));
        if spawn.is_none() && self.first_task.get() != Some(&id) {
            return;
        }
        if !polled.tasks.iter().any(|(known, _)| *known == id) {
            polled.tasks.push((id, spawn));
        }
        polled.contested.extend((ready_count() > 0).then_some(*count));
        polled.misled.retain(|other| *other != id);
        if yields.contains(count) {
            polled.yielded.push(spawn);
            polled.misled.push(id);
            use_up_budget();
        }
    }

    pub(super) fn after_poll(&self) {
        polling(None);
        let Current { count, draws, .. } = &mut *self.current();
        draws.iter_mut().for_each(|draws| draws.after_poll(*count));
    }
}

/// The number of tasks that wait for their poll.
pub(super) fn ready_count() -> usize {
    let metrics = Handle::current().metrics();
    metrics.worker_local_queue_depth(0) + metrics.global_queue_depth()
}

fn use_up_budget() {
    while coop::has_budget_remaining()
        && let Poll::Ready(unit) = coop::poll_proceed(&mut Context::from_waker(Waker::noop()))
    {
        unit.made_progress();
    }
}
