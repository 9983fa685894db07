//! Does a walk still do anything new, or only repeat a round?
//!
//! A client resends its request to a server that is down. Each copy makes a new state, so the walk never returns to an
//! earlier one. But each further round takes the same local transitions, finds nothing, and fills the tables with longer
//! inboxes. So after some steps that are not *new*, the walk takes a new one if there is any. If none comes, it ends.
//!
//! A step is new if the walk has not taken its local transition before. Time and the history are no part of that. So a
//! tick, or a step that a property sees, is also new if it leads to a state to which no such step has led.
//!
//! This depends only on the walk itself, so a walk is still determined by its seed and its number.

use hashbrown::HashSet;
use quorate_system::rng::WalkRng;
use quorate_system::system::{Label, StepKind, Successor, Word};
use rustc_hash::FxBuildHasher;

use super::coverage::Coverage;

/// After so many steps in a row that are not new, a walk prefers a new one.
const PATIENT_STEPS: usize = 4;
/// After so many it ends. That leaves it time to close a fair loop.
const REPEATED_STEPS_MAX: usize = 32;

/// How long ago one walk has done something new.
#[derive(Default)]
pub(super) struct Novelty {
    /// The steps since the last new one.
    repeated_count: usize,
    /// The states after its ticks, and after the steps that a property sees.
    noticed: HashSet<Box<[Word]>, FxBuildHasher>,
}

impl Novelty {
    /// Notes a step that has led to `state`. `is_first` is whether the walk has not taken its local transition before.
    pub(super) fn note(&mut self, step: &Successor<'_>, is_first: bool, state: &[Word]) {
        let is_noticed = step.visible || step.kind == StepKind::Tick;
        let has_new_state = is_noticed && self.noticed.insert(state.into());
        self.repeated_count = if is_first || has_new_state { 0 } else { self.repeated_count + 1 };
    }

    /// Whether the walk should end.
    pub(super) fn is_exhausted(&self) -> bool {
        self.repeated_count >= REPEATED_STEPS_MAX
    }

    /// If the walk has repeated itself for long enough: the index of a random step whose local transition is not in `own`.
    pub(super) fn way_out(&self, labels: &[Label], own: &Coverage, rng: &mut WalkRng) -> Option<usize> {
        if self.repeated_count < PATIENT_STEPS {
            return None;
        }

        let is_new = |ix: &usize| labels[*ix].weight > 0.0 && own.times_taken(labels[*ix].local) == 0;
        let new = Vec::from_iter((0..labels.len()).filter(is_new));
        (!new.is_empty()).then(|| new[rng.below(new.len())])
    }
}
