//! What does an expansion look for, and what has it counted and found?
//!
//! Each thread has a [`Tally`] of its own, so it counts without a lock. If one thread expands 256 states and another
//! 100, their tallies are added after the round, and the sum has 356 states and the findings of both.

use quorate_system::system::{Batch, Change, PropertySet, StepKind, Successors, Word};
use serde::{Deserialize, Serialize};

/// The properties that have no finding yet.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(in crate::engine) struct Open {
    /// Those of every kind. A step is *visible* if it may give one of them a finding.
    pub(in crate::engine) all: PropertySet,
    /// Those that are evaluated in terminal states.
    pub(in crate::engine) deadlocks: PropertySet,
    /// Those that are evaluated on a state together with its successor.
    pub(in crate::engine) steps: PropertySet,
}

/// The properties that have a finding in a state, and that state.
pub(in crate::engine) type Found = (PropertySet, Box<[Word]>);

/// The counts of an expansion.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(in crate::engine) struct Counts {
    /// The states that were expanded.
    pub(in crate::engine) states: u64,
    /// Indexed by [`StepKind`]: the transitions out of these states, also those to known states.
    pub(in crate::engine) steps: [u64; StepKind::COUNT],
    /// Indexed like [`StepKind::BASIC`]: the steps that break an assumption or pass a bound.
    pub(in crate::engine) ruled_out: [u64; StepKind::BASIC.len()],
}

impl Counts {
    /// Adds the counts of another thread, process or round.
    pub(in crate::engine) fn add(&mut self, other: &Self) {
        self.states += other.states;
        add_each(&mut self.steps, &other.steps);
        add_each(&mut self.ruled_out, &other.ruled_out);
    }

    /// Counts one state with its `successors`.
    #[inline]
    pub(super) fn add_state(&mut self, successors: &Successors) {
        self.states += 1;
        for kind in successors.kinds() {
            self.steps[kind as usize] += 1;
        }
        if let Some(ruled_out) = successors.all_ruled_out() {
            add_each(&mut self.ruled_out, ruled_out);
        }
    }

    /// Counts the states and steps of a batch that the system has expanded at once.
    #[inline]
    pub(super) fn add_batch(&mut self, batch: &Batch) {
        self.states += batch.state_count as u64;
        add_each(&mut self.ruled_out, &batch.ruled_out);

        // Such a batch may have steps that change nothing. They are no transitions.
        for step in &batch.steps {
            self.steps[step.kind as usize] += u64::from(step.change != Change::Nothing);
        }
    }
}

/// Adds each count to the sum at the same index.
#[inline]
fn add_each<const N: usize>(sums: &mut [u64; N], counts: &[impl Copy + Into<u64>; N]) {
    for (sum, count) in sums.iter_mut().zip(counts) {
        *sum += (*count).into();
    }
}

/// The counts and findings of an expansion, and the states that need further work.
#[derive(Debug, Default)]
pub(in crate::engine) struct Tally {
    pub(in crate::engine) counts: Counts,
    /// Terminal states that violate a deadlock property.
    pub(in crate::engine) stuck: Vec<Found>,
    /// States with an outgoing step that violates a step property.
    pub(in crate::engine) stepped: Vec<Found>,
    /// The [held](super::held) successors, one after the other, in the words of this process.
    pub(in crate::engine) held: Vec<Word>,
    /// The [notable](super::notable) states of a distributed search, one after the other, in shared words.
    pub(in crate::engine) notable: Vec<Word>,
}

impl Tally {
    /// Adds the tally of another thread or round.
    pub(in crate::engine) fn add(&mut self, other: Self) {
        self.counts.add(&other.counts);
        self.stuck.extend(other.stuck);
        self.stepped.extend(other.stepped);
        self.held.extend(other.held);
        self.notable.extend(other.notable);
    }
}
