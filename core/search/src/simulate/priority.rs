//! Probabilistic concurrency testing (Burckhardt, Kothari, Musuvathi, Nagarakatte 2010).
//!
//! Each thread gets a random priority, and the next step is always one of the thread with the highest priority among
//! those that have one. At `d - 1` steps, drawn beforehand from `1..=k`, the thread that is about to run gets a lower
//! priority than all others. One walk then finds a bug that needs `d` ordering constraints between steps of different
//! threads with a probability of at least `1 / (n k^(d-1))`, for `n` threads and `k` steps.
//!
//! A *thread* here is a node (its timers, choices and restarts), or a channel from one node to another (its
//! deliveries), or the faults of either (see [`Label::thread`]). In the paper a thread has one next step. Here it may
//! have several (two messages that overtake one another, the options of a choice), and each of them is equally likely.
//! The bound is for bugs that do not depend on such draws; for others, multiply it by their probability. `k` is the
//! length of the longest of some uniform walks taken beforehand, since the length of the longest run is unknown.

use hashbrown::HashMap;
use quorate_system::rng::WalkRng;
use quorate_system::system::Label;
use rustc_hash::FxBuildHasher;
use serde::Serialize;

/// The probability with which one walk finds a bug.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Bound {
    /// Threads that took a step.
    pub threads: u32,
    /// Steps from which the change points are drawn.
    pub steps: u32,
    /// Ordering constraints of the bug.
    pub depth: u32,
    /// A lower bound on the probability that one walk finds it: `1 / (n k^(d-1))`.
    pub probability: f64,
}

impl Bound {
    pub(super) fn new(threads: u32, steps: u32, depth: u32) -> Self {
        let n = f64::from(threads.max(1));
        let k = f64::from(steps.max(1));
        Self { threads, steps, depth, probability: 1.0 / (n * k.powi(depth as i32 - 1)) }
    }
}

/// The priorities of one walk.
#[derive(Debug)]
pub(super) struct Priorities {
    of: HashMap<u32, u64, FxBuildHasher>,
    /// Steps, from 1, before which the thread that is about to run gets a lower priority; the n-th gives it priority n.
    changes: Vec<usize>,
    depth: u64,
}

impl Priorities {
    pub(super) fn new(depth: u32, steps: u32, rng: &mut WalkRng) -> Self {
        let changes = (1..depth).map(|_| rng.below(steps.max(1) as usize) + 1).collect();
        Self { of: HashMap::default(), changes, depth: u64::from(depth) }
    }

    /// The index of the step to take as step number `step`, from 1.
    pub(super) fn choose(&mut self, step: usize, labels: &[Label], rng: &mut WalkRng) -> usize {
        for label in labels {
            // Drawn when the thread is first seen. That is as good as before the walk, since nothing depended on it.
            let depth = self.depth;
            self.of.entry(label.thread).or_insert_with(|| rng.word().max(depth));
        }
        for change in 0..self.changes.len() {
            if self.changes[change] == step {
                let first = self.first(labels);
                self.of.insert(first, change as u64);
            }
        }
        let first = self.first(labels);
        let own: Vec<usize> = (0..labels.len()).filter(|ix| labels[*ix].thread == first).collect();
        own[rng.below(own.len())]
    }

    fn first(&self, labels: &[Label]) -> u32 {
        let threads = labels.iter().map(|label| label.thread);
        threads.max_by_key(|thread| (self.of[thread], *thread)).expect("there is a step to choose")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn labels(threads: &[u32]) -> Vec<Label> {
        threads.iter().map(|thread| Label { thread: *thread, local: [0; 3], weight: 1.0 }).collect()
    }

    #[test]
    fn a_thread_runs_until_its_priority_drops() {
        let three = labels(&[0, 1, 2]);
        for walk in 0..50 {
            let mut rng = WalkRng::of(3, walk);
            let mut priorities = Priorities::new(2, 10, &mut rng);
            let change = priorities.changes[0];
            let ran: Vec<usize> = (1..=10).map(|step| priorities.choose(step, &three, &mut rng)).collect();
            assert!(ran[..change - 1].iter().all(|ix| *ix == ran[0]));
            assert!(ran[change - 1..].iter().all(|ix| *ix == ran[change - 1]));
            assert!(change == 1 || ran[change - 1] != ran[0]);
        }
    }

    /// One order of two threads, and one change at one of k places: exactly the bound.
    #[test]
    fn the_bound_is_kept() {
        let two = labels(&[0, 1]);
        let hits = (0..4_000).filter(|walk| {
            let mut rng = WalkRng::of(9, *walk);
            let mut priorities = Priorities::new(2, 5, &mut rng);
            let ran: Vec<usize> = (1..=5).map(|step| priorities.choose(step, &two, &mut rng)).collect();
            // The bug: thread 0 takes exactly two steps before thread 1 takes its first.
            ran[..3] == [0, 0, 1]
        });
        let bound = Bound::new(2, 5, 2);
        assert!((bound.probability - 0.1).abs() < 1e-12);
        assert!(hits.count() as f64 / 4_000.0 > bound.probability * 0.85);
    }
}
