//! What does a round of the symmetric search merge?
//!
//! For three clients of one server, the first round guesses the exchanges `[1, 2]` and `[2, 3]`, and that no call needs its name.

use quorate_system::system::{Explain, Instantiated, Pruned, Pruning};

/// What the next round merges.
pub(super) struct Guesses {
    /// The exchanges, in ascending order.
    pub(super) pairs: Vec<[usize; 2]>,
    pub(super) pruning: Option<Pruning>,
}

impl Guesses {
    /// All with which a quotient of `system` can be built. Of a role with too many members, they move only the first.
    pub(super) fn first(system: &dyn Explain) -> Self {
        let mut guesses = Self { pairs: Vec::new(), pruning: None };
        for pair in system.internals().views.nodes().map(|nodes| nodes.exchanges()).unwrap_or_default() {
            guesses.pairs.push(pair);
            if guesses.quotient(system).is_none() {
                guesses.pairs.pop();
            }
        }

        let can_prune = system.instantiated().is_some_and(Instantiated::can_prune);
        Self { pruning: can_prune.then(|| Pruning::first(None)), ..guesses }
    }

    pub(super) fn quotient(&self, system: &dyn Explain) -> Option<Box<dyn Explain>> {
        system.instantiated()?.quotient(&self.pairs, self.pruning.as_ref())
    }
}

/// What the steps of a quotient have pruned so far.
pub(super) fn pruning_outcome(quotient: &dyn Explain) -> Pruned {
    quotient.instantiated().map(Instantiated::pruning_outcome).unwrap_or_default()
}
