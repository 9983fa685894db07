//! Can a node repeat calls forever while one of its deadlines stays set?
//!
//! Suppose that a client asks for a lock until it gets it, all within one timeout. Others may take the lock first each
//! time, and the timeout is then [free](super::answers). The states of the client alone show that risk, as a cycle:
//!
//! ```text
//! awaits an answer ---(takes a refusal, and calls again)---> awaits an answer
//! ```
//!
//! If each callee answers at once, no timer is starved without such a cycle: the last call is answered in a fair run.

use quorate_system::traversal::{Order, Traversal};
use rustc_hash::{FxHashMap, FxHashSet};

/// A state of a node in which a timer waits for an answer.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Waiting {
    pub(super) node: usize,
    pub(super) timer: u32,
    pub(super) state: u32,
}

/// Where some steps lead that leave the timer set.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Arrival {
    at: Waiting,
    /// Whether one of them has called an awaited node.
    has_called: bool,
}

/// What the steps so far show about the waiting timers. Each is named by its node and its number.
#[derive(Default)]
pub(super) struct WaitCycles {
    /// The steps that leave a timer set, by the state before them.
    steps: FxHashMap<Waiting, FxHashSet<Arrival>>,
    /// The timers that stay set on a cycle with a call.
    cyclic: FxHashSet<(usize, u32)>,
    /// The timers that need the budget in some state.
    charged: FxHashSet<(usize, u32)>,
}

impl WaitCycles {
    /// Whether a timer stays set on a cycle with a call, and is not free everywhere.
    pub(super) fn may_starve(&self) -> bool {
        !self.cyclic.is_disjoint(&self.charged)
    }

    /// Records that a timer needs the budget in some state.
    pub(super) fn charge(&mut self, node: usize, timer: u32) {
        self.charged.insert((node, timer));
    }

    /// Adds a step that leaves a timer set.
    pub(super) fn add(&mut self, from: Waiting, to: Waiting, is_call: bool) {
        let first = Arrival { at: to, has_called: is_call };
        if !self.steps.entry(from).or_default().insert(first) {
            return;
        }

        let mut traversal = Traversal::new([first], Order::DepthFirst);
        let ended = traversal.search(
            |_| true,
            |here, traversal| {
                for (index, step) in self.steps.get(&here.at).into_iter().flatten().enumerate() {
                    traversal.add(index, Arrival { at: step.at, has_called: here.has_called || step.has_called });
                }
                (here.at == from && here.has_called).then_some(())
            },
        );
        if ended.found().is_some() {
            self.cyclic.insert((from.node, from.timer));
        }
    }
}
