//! The processes of all models between two calls, and how many there may be.
//!
//! Loading a model takes as long as thousands of calls, so a process stays for later checks and reports. But together
//! they get only half of the memory. Suppose that the limit is 128 MiB, and that an interpreter takes 45. A second thread
//! then waits for the interpreter of the first, and another instance ends that interpreter before it starts its own.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};
use quorate_core::{cancel, memory};

use super::launch::Launcher;
use super::process::Process;

/// Processes may take this fraction of the limit on memory. The rest is for states.
const MEMORY_DIVISOR: u64 = 2;
/// Each process takes two file descriptors, of which some systems allow only 256.
const IDLE_MAX: usize = 64;
/// A process that has answered within this time probably serves a running search.
const ACTIVE_FOR: Duration = Duration::from_secs(1);
/// After this many evictions an active instance keeps its process. Two that take turns would otherwise load for each call.
const EVICTIONS_MAX: usize = 8;
/// How often a waiting thread looks whether it is cancelled, or the process that it waits for has ended.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The one that was used last comes last.
static IDLE: Mutex<Vec<Idle>> = Mutex::new(Vec::new());
/// The memory of all [`Permit`]s.
static PERMITTED_BYTES: AtomicU64 = AtomicU64::new(0);

/// The processes of one instance. Dropping it ends them.
pub(super) struct Processes(Arc<Owner>);

struct Owner {
    launcher: Arc<Launcher>,
    /// Its processes that are loading, busy or idle.
    process_count: AtomicUsize,
    eviction_count: AtomicUsize,
    became_idle: Condvar,
}

/// The room for one process.
pub(super) struct Permit {
    owner: Arc<Owner>,
    bytes: u64,
}

struct Idle {
    process: Process,
    permit: Permit,
    since: Instant,
}

impl Processes {
    pub(super) fn new(launcher: &Arc<Launcher>) -> Self {
        memory::on_shortage(end_spare);
        Self(Arc::new(Owner {
            launcher: Arc::clone(launcher),
            process_count: AtomicUsize::new(0),
            eviction_count: AtomicUsize::new(0),
            became_idle: Condvar::new(),
        }))
    }

    /// Waits for an idle process, or for the room to start one. An instance without a process always gets that.
    pub(super) fn take(&self) -> (Permit, Option<Process>) {
        let owner = &self.0;
        let mut idle = IDLE.lock();
        loop {
            if let Some(ix) = idle.iter().rposition(|it| Arc::ptr_eq(&it.permit.owner, owner)) {
                let Idle { process, permit, .. } = idle.remove(ix);
                return (permit, Some(process));
            }

            if owner.process_count.load(Ordering::Relaxed) == 0 {
                idle.iter_mut().for_each(|it| it.permit.resize(it.process.bytes()));
                owner.make_room(&mut idle, Idle::is_spare);
                return (Permit::new(owner), None);
            }
            if owner.launcher.is_replaceable() && owner.make_room(&mut idle, Idle::is_unused) {
                return (Permit::new(owner), None);
            }

            owner.became_idle.wait_for(&mut idle, POLL_INTERVAL);
            cancel::point();
        }
    }

    /// Keeps a process for the next call.
    pub(super) fn put(&self, mut permit: Permit, process: Process) {
        permit.resize(permit.bytes.max(self.0.launcher.loaded_bytes()));
        IDLE.lock().push(Idle { process, permit, since: Instant::now() });
        self.0.became_idle.notify_one();
    }
}

impl Drop for Processes {
    fn drop(&mut self) {
        // A server may be slow to end, so the lock is released first.
        let own: Vec<Idle> = IDLE.lock().extract_if(.., |it| Arc::ptr_eq(&it.permit.owner, &self.0)).collect();
        drop(own);
    }
}

impl Owner {
    /// Ends the processes that `may_end`, oldest first, until a new one fits. Returns whether it does.
    fn make_room(&self, idle: &mut Vec<Idle>, may_end: fn(&Idle) -> bool) -> bool {
        let limit_bytes = memory::Ceiling::total_bytes().or(self.launcher.memory_bytes()).unwrap_or(u64::MAX);
        loop {
            let fits =
                PERMITTED_BYTES.load(Ordering::Relaxed) + self.launcher.loaded_bytes() <= limit_bytes / MEMORY_DIVISOR;
            if fits && idle.len() < IDLE_MAX {
                return true;
            }
            let Some(ix) = idle.iter().position(if fits { Idle::is_unused } else { may_end }) else { return fits };
            idle.remove(ix).evict();
        }
    }
}

impl Idle {
    /// Whether it may end so that another instance can answer several threads at once.
    fn is_unused(&self) -> bool {
        self.permit.owner.launcher.is_replaceable() && self.since.elapsed() > ACTIVE_FOR
    }

    /// Whether it may end so that another instance, or a search, can continue at all.
    fn is_spare(&self) -> bool {
        let Owner { launcher, eviction_count, .. } = &*self.permit.owner;
        self.is_unused() || launcher.is_replaceable() && eviction_count.load(Ordering::Relaxed) < EVICTIONS_MAX
    }

    fn evict(self) {
        self.permit.owner.eviction_count.fetch_add(1, Ordering::Relaxed);
    }
}

/// Ends the spare processes of all instances but the one that was used last. Returns whether there were any.
fn end_spare() -> bool {
    let mut idle = IDLE.lock();
    let Some(current) = idle.last().map(|it| Arc::clone(&it.permit.owner)) else { return false };

    let count_before = idle.len();
    idle.extract_if(.., |it| it.is_spare() && !Arc::ptr_eq(&it.permit.owner, &current)).for_each(Idle::evict);
    idle.len() < count_before
}

impl Permit {
    fn new(owner: &Arc<Owner>) -> Self {
        owner.process_count.fetch_add(1, Ordering::Relaxed);
        let mut permit = Self { owner: Arc::clone(owner), bytes: 0 };
        permit.resize(owner.launcher.loaded_bytes());
        permit
    }

    fn resize(&mut self, bytes: u64) {
        // The addition wraps, so it also subtracts.
        PERMITTED_BYTES.fetch_add(bytes.wrapping_sub(self.bytes), Ordering::Relaxed);
        self.bytes = bytes;
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        self.resize(0);
        self.owner.process_count.fetch_sub(1, Ordering::Relaxed);
    }
}
