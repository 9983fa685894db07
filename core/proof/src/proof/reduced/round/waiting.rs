//! What can one node reach by steps that nothing else notices?
//!
//! A step *waits* if it sends nothing new, no condition sees it, and it gives no budget back. It changes only the
//! budgets of faults and its node's *word*, which numbers the node's state together with its inbox. Its result is not
//! stored as a state. It becomes a *stopover*, from which the same node takes further steps.
//!
//! # Example
//!
//! A candidate has the votes of A and B in its inbox, needs both, and may crash once.
//!
//! ```text
//! stopover   word          crashes left    reached from
//! 0          no votes      1               (the expanded state)
//! 1          crashed       0               0
//! 2          has A         1               0
//! 3          has B         1               0
//! ```
//!
//! The step from stopover 2 to "leader" sends new messages, so its result is a state. The same step from stopover 3 has
//! the same result, and is skipped.

use quorate_system::store::Numbered;
use quorate_system::system::Word;
use rustc_hash::FxHashSet;

use crate::proof::reduced::tables::StepId;
use crate::proof::reduced::words::RoundState;

/// The most stopovers of one node in one state. A node that counts duplicates has no end of them. Beyond this many,
/// steps lead to ordinary states, which is always sound.
const STOPOVERS_MAX: usize = 256;

/// The index of the budgets of the expanded state.
const UNSPENT: u32 = 0;

/// What a node has reached by steps that wait.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Stopover {
    pub(super) word: Word,
    /// The index of the budgets that these steps leave.
    budgets_ix: u32,
}

/// A step from a stopover.
#[derive(Clone, Copy)]
pub(super) struct Departure {
    pub(super) stopover_ix: usize,
    pub(super) step: StepId,
}

/// The stopovers of the node that is being expanded. The lists are reused for each node and state.
#[derive(Default)]
pub(super) struct Stopovers {
    /// The first is the node's word in the expanded state.
    stopovers: Numbered<Stopover>,
    /// For each stopover but the first: the step that has first reached it, from an earlier one.
    arrivals: Vec<Departure>,
    /// States with distinct budgets. The first is the expanded state, and the others differ from it only in their
    /// budgets and in the word of the expanded node.
    budgets: Vec<RoundState>,
    /// The steps that were [noted](Self::note_step), each with the word after it and the index of the budgets before
    /// it.
    taken: FxHashSet<(StepId, Word, u32)>,
}

impl Stopovers {
    /// Begins the expansion of a node in a state.
    #[inline]
    pub(super) fn restart(&mut self, state: &[Word], node: usize) {
        self.stopovers.clear();
        self.stopovers.insert(Stopover { word: state[node], budgets_ix: UNSPENT });
        self.arrivals.clear();
        self.budgets.clear();
        self.budgets.push(RoundState::from(state));
        self.taken.clear();
    }

    #[inline]
    pub(super) fn get(&self, stopover_ix: usize) -> Option<Stopover> {
        self.stopovers.get_index(stopover_ix).copied()
    }

    /// Returns the word of each stopover.
    pub(super) fn words(&self) -> impl Iterator<Item = Word> {
        self.stopovers.iter().map(|stopover| stopover.word)
    }

    /// Returns the expanded state with the budgets of a stopover. The caller must set the word of the expanded node.
    #[inline]
    pub(super) fn state_with_budgets(&self, stopover: Stopover) -> RoundState {
        self.budgets[stopover.budgets_ix as usize].clone()
    }

    /// Notes a step from a stopover to the word `after`. Returns `false` if that step has already led to this word with
    /// the same budgets. A step determines its messages and facts, so the whole result would be the same again.
    #[inline]
    pub(super) fn note_step(&mut self, from: Stopover, step: StepId, after: Word) -> bool {
        self.taken.insert((step, after, from.budgets_ix))
    }

    /// Lets a step of `node` wait, whose result is the state `after`. Returns `false` if there is no room for another
    /// stopover, and the caller must then treat the result as a state.
    #[inline]
    pub(super) fn add(&mut self, after: &[Word], node: usize, node_count: usize, arrival: Departure) -> bool {
        debug_assert!(
            (0..node_count).all(|other| other == node || after[other] == self.budgets[0][other]),
            "a step that waits changes no other node"
        );
        // The same word without any fault allows at least as much.
        if self.stopovers.contains(&Stopover { word: after[node], budgets_ix: UNSPENT }) {
            return true;
        }

        let known_ix = self.budgets.iter().position(|state| state[node_count..].iter().eq(&after[node_count..]));
        let reached = Stopover { word: after[node], budgets_ix: known_ix.unwrap_or(self.budgets.len()) as u32 };
        if self.stopovers.len() >= STOPOVERS_MAX {
            return self.stopovers.contains(&reached);
        }

        let is_new = self.stopovers.insert(reached);
        if is_new {
            self.arrivals.push(arrival);
            if known_ix.is_none() {
                self.budgets.push(RoundState::from(after));
            }
        }
        true
    }

    /// Returns the steps that lead from the expanded state to a stopover, followed by the `last` step from there.
    pub(super) fn steps_through(&self, last: Departure) -> Vec<StepId> {
        let mut steps = vec![last.step];
        let mut stopover_ix = last.stopover_ix;
        while stopover_ix > 0 {
            let arrival = self.arrivals[stopover_ix - 1];
            steps.push(arrival.step);
            stopover_ix = arrival.stopover_ix;
        }

        steps.reverse();
        steps
    }
}
