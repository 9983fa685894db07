//! How do several probes run at once, and give the result of one thread?
//!
//! Say that the probes A, B and C are chosen, and that C ends first. Its result waits until those of A and B are taken, and
//! further probes are chosen only after each result. So every choice sees the same results, however many threads there are.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::time::Duration;

use parking_lot::Mutex;
use quorate_core::engine::{Progress, Statistics};

use super::candidate::ALLOWANCE_MIN;
use super::probe::{Probe, ProbeResult};
use super::scheduler::{Growth, Guide, Reaction};
use crate::run::trial::RunLimits;

/// The most probes that are chosen and not yet taken. It must not depend on the machine.
const PENDING_MAX: usize = 8;
/// No neighbour gets more than the work of the growth divided by this.
const ALLOWANCE_DIVISOR: u64 = 3;
const TICK: Duration = Duration::from_millis(100);

/// A probe, and where its result goes.
type Job<'a> = (Probe<'a>, Sender<ProbeResult>);

/// Searches the queued candidates and their neighbours, until none is left, the work is spent, the run is cut or the guide
/// stops. A probe may exceed its allowance, but only until its next report of progress.
pub(crate) fn grow(growth: &mut Growth<'_>, work: u64, run: RunLimits<'_>, guide: &mut dyn Guide) {
    if growth.division.merged_count().is_some() {
        merge(growth, run, guide);
        return growth.conclude();
    }

    let (jobs, inbox) = channel();
    let inbox = Mutex::new(inbox);
    let cancellation = Cancellation { run: run.progress, is_over: AtomicBool::new(false) };

    std::thread::scope(|scope| {
        for _ in 0..run.threads.clamp(1, PENDING_MAX) {
            scope.spawn(|| run_jobs(&inbox, RunLimits { progress: &cancellation, ..run }));
        }
        dispatch(growth, work, run, guide, &jobs);
        cancellation.is_over.store(true, Ordering::Relaxed);
        drop(jobs);
    });
    growth.conclude();
}

/// Takes the results of the shares in the place of probes, until they have no more for any candidate.
fn merge(growth: &mut Growth<'_>, run: RunLimits<'_>, guide: &mut dyn Guide) {
    // The shares have spent the work, so it must not keep a candidate from its result.
    const ANY_ALLOWANCE: u64 = u64::MAX / 2;

    loop {
        let mut unanswered = Vec::new();
        let mut has_advanced = false;
        while !run.is_cut()
            && let Some((ix, probe)) = growth.next_probe(&[], ANY_ALLOWANCE, guide)
        {
            let Some(result) = growth.kept_result(ix, probe, run) else {
                unanswered.push(ix);
                continue;
            };
            has_advanced = true;
            if growth.take_result(ix, &result, guide) == Reaction::Stop {
                return;
            }
        }

        if !has_advanced {
            return;
        }
        unanswered.into_iter().for_each(|ix| growth.queue_again(ix));
    }
}

/// Chooses probes, and takes their results in the same order. Once the run is cut, it still takes those that were chosen,
/// because some may have ended with a proof.
fn dispatch<'a>(growth: &mut Growth<'a>, work: u64, run: RunLimits<'_>, guide: &mut dyn Guide, jobs: &Sender<Job<'a>>) {
    let work_max = growth.work.saturating_add(work);
    let allowance_max = work / ALLOWANCE_DIVISOR;
    let free_min = ALLOWANCE_MIN.min(allowance_max).max(1) * growth.division.divisor();
    let mut running = Vec::new();
    let mut results = VecDeque::new();
    // The allowances of the running probes, each times its multiplier.
    let mut reserved = 0;

    loop {
        while running.len() < PENDING_MAX
            && !run.is_cut()
            && let free = work_max.saturating_sub(growth.work).saturating_sub(reserved)
            && (free >= free_min || free > 0 && running.is_empty())
            && let Some((ix, probe)) = growth.next_probe(&running, allowance_max, guide)
        {
            let multiplier = growth.work_multiplier(ix);
            let allowance = probe.allowance.min(free / multiplier);
            let (sender, receiver) = channel();
            jobs.send((Probe { allowance, ..probe }, sender)).expect("the inbox outlives the growth");
            reserved += allowance * multiplier;
            running.push(ix);
            results.push_back((receiver, allowance * multiplier));
        }

        let Some((due, reservation)) = results.pop_front() else { return };
        reserved -= reservation;
        let ix = running.remove(0);

        // Without a result the thread has panicked, and so will its scope.
        let Some(result) = wait_for(&due, &mut || guide.waiting(growth, &growth.candidates[ix])) else { return };
        if growth.take_result(ix, &result, guide) == Reaction::Stop {
            return;
        }
    }
}

/// Waits for a result, and calls `on_tick` several times a second.
fn wait_for(due: &Receiver<ProbeResult>, on_tick: &mut dyn FnMut()) -> Option<ProbeResult> {
    loop {
        on_tick();
        match due.recv_timeout(TICK) {
            Ok(result) => return Some(result),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return None,
        }
    }
}

/// Runs probes until no more can come.
fn run_jobs(inbox: &Mutex<Receiver<Job<'_>>>, run: RunLimits<'_>) {
    loop {
        let Ok((probe, sender)) = inbox.lock().recv() else { return };
        // The growth may have ended meanwhile.
        let _ = sender.send(probe.run(run));
    }
}

/// Interrupts the probes when the run is interrupted or the growth is over. It does not report the counts of single probes.
struct Cancellation<'a> {
    run: &'a dyn Progress,
    is_over: AtomicBool,
}

impl Progress for Cancellation<'_> {
    fn tick(&self, _: &Statistics, _: u64) {}

    fn interrupted(&self) -> bool {
        self.is_over.load(Ordering::Relaxed) || self.run.interrupted()
    }
}
