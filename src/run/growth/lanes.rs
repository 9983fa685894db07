//! How do several probes run at once, and give the result of one thread?
//!
//! Say that the probes A, B and C are chosen, and that C ends first. Its result waits until those of A and B are taken, and
//! further probes are chosen only after each result. So every choice sees the same results, however many threads there are.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::time::Duration;

use parking_lot::Mutex;

use super::candidate::ALLOWANCE_MIN;
use super::chart::{Growth, Guide, Reaction};
use super::probe::{Means, Probe, ProbeResult};

/// The most probes that are chosen and not yet taken. It must not depend on the machine.
const PENDING_MAX: usize = 8;
/// No neighbour gets more than the work of the growth divided by this.
const ALLOWANCE_DIVISOR: u64 = 3;
const TICK: Duration = Duration::from_millis(100);

/// A probe, and where its result goes.
type Order<'a> = (Probe<'a>, Sender<ProbeResult>);

/// Searches the queued candidates and their neighbours, until none is left, the means are spent or the guide stops.
pub(crate) fn grow(growth: &mut Growth<'_>, means: &Means<'_>, guide: &mut dyn Guide) {
    let (orders, inbox) = channel();
    let inbox = Mutex::new(inbox);
    let is_over = AtomicBool::new(false);

    std::thread::scope(|scope| {
        for _ in 0..means.threads.clamp(1, PENDING_MAX) {
            scope.spawn(|| serve(&inbox, means, &is_over));
        }
        direct(growth, means, guide, &orders);
        is_over.store(true, Ordering::Relaxed);
        drop(orders);
    });
    growth.conclude();
}

/// Chooses probes, and takes their results in the same order.
fn direct<'a>(growth: &mut Growth<'a>, means: &Means<'_>, guide: &mut dyn Guide, orders: &Sender<Order<'a>>) {
    let work_max = growth.work.saturating_add(means.work);
    let allowance_max = means.work / ALLOWANCE_DIVISOR;
    let mut running = Vec::new();
    let mut results = VecDeque::new();
    // The allowances of the running probes.
    let mut reserved = 0;

    while !means.is_cut() {
        while running.len() < PENDING_MAX
            && let free = work_max.saturating_sub(growth.work).saturating_sub(reserved)
            && (free >= ALLOWANCE_MIN.min(allowance_max).max(1) || free > 0 && running.is_empty())
            && let Some((ix, probe)) = growth.next_probe(&running, allowance_max, guide)
        {
            let allowance = probe.allowance.min(free);
            let (sender, receiver) = channel();
            orders.send((Probe { allowance, ..probe }, sender)).expect("the inbox outlives the growth");
            reserved += allowance;
            running.push(ix);
            results.push_back((receiver, allowance));
        }

        let Some((due, allowance)) = results.pop_front() else { return };
        reserved -= allowance;
        let ix = running.remove(0);
        let result = loop {
            guide.waiting(growth, &growth.candidates[ix]);
            match due.recv_timeout(TICK) {
                Ok(result) => break result,
                Err(RecvTimeoutError::Timeout) => {}
                // The thread has panicked, and so will its scope.
                Err(RecvTimeoutError::Disconnected) => return,
            }
        };
        if growth.take_result(ix, &result, guide) == Reaction::Stop {
            return;
        }
    }
}

/// Runs probes until no more can come.
fn serve(inbox: &Mutex<Receiver<Order<'_>>>, means: &Means<'_>, is_over: &AtomicBool) {
    loop {
        let Ok((probe, sender)) = inbox.lock().recv() else { return };
        let result = probe.run(means, &|| is_over.load(Ordering::Relaxed) || means.interrupt.interrupted());
        // The growth may have ended meanwhile.
        let _ = sender.send(result);
    }
}
