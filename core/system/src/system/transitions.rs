//! What does a search need of a model?
//!
//! It needs the initial states, the transitions out of a state, and the properties that have a *finding* in a state: a
//! violation, or a witness of a `sometimes` property. For a counter of one word that must stay below 2:
//!
//! ```text
//! initial()                  [0]
//! successors([1])            one transition, which sets position 0 to 2
//! findings([1], {below-2})   {}
//! findings([2], {below-2})   {below-2}
//! ```
//!
//! Everything else is a job in [`SearchInternals`]. No method has a default, so a wrapper cannot forget one.

use super::{FairInstance, FairInstances, Label, PropertyCard, PropertySet, SearchInternals, Successors, Word};
#[cfg(doc)]
use super::{PropertyKind, ShowsIn};

/// States and transitions over vectors of [`Word`]s. Every search works through this trait.
///
/// Two states are the same exactly when their vectors are equal. All methods may be called from several threads at
/// once. Equal values have equal numbers within one instance, and the numbers are meaningless outside it.
///
/// A parameter `open` is the set of properties that the caller asks about.
pub trait TransitionSystem: Send + Sync {
    /// The length of every state vector.
    fn word_count(&self) -> usize;

    /// The states in which the system may start.
    fn initial(&self) -> Vec<Box<[Word]>>;

    /// Puts every transition out of `state` into `out`, which is cleared first.
    ///
    /// Self-loops are omitted. The order depends on the content of the state, not on how its parts were numbered, so
    /// the index of a transition is the same for any number of threads.
    fn successors(&self, state: &[Word], out: &mut Successors);

    /// The properties. A [`PropertySet`] holds indices into this list.
    fn properties(&self) -> &[PropertyCard];

    /// The properties in `open` that have a finding in `state`. A [`PropertyKind::NoDeadlock`] property is
    /// evaluated as if `state` were terminal.
    ///
    /// For a [liveness property](ShowsIn::Graph), a finding means that its goal does not hold in `state`. [Step
    /// properties](ShowsIn::Step) have no findings in a state.
    fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet;

    /// The [step properties](ShowsIn::Step) in `open` that have a finding in the step from `before` to `after`. A
    /// property ignores steps that change nothing it reads.
    fn step_findings(&self, before: &[Word], after: &[Word], open: PropertySet) -> PropertySet;

    /// The further jobs that this system does for searches.
    fn internals(&self) -> SearchInternals<'_>;
}

/// Writes the [fairness instances](super::StepFairness::fair_instances) enabled in `state` to `out`.
pub fn fair_instances(system: &dyn TransitionSystem, state: &[Word], out: &mut FairInstances) {
    if let Some(fairness) = system.internals().fairness {
        return fairness.fair_instances(state, out);
    }

    let mut successors = Successors::default();
    system.successors(state, &mut successors);

    out.ruled_out.clear();
    out.taken_by.clear();
    out.taken_by.extend(successors.iter().map(|step| FairInstance { kind: step.kind, node: 0, number: 0 }));
}

/// Like [`TransitionSystem::successors`], with a [`Label`] for each transition.
pub fn labelled(system: &dyn TransitionSystem, state: &[Word], out: &mut Successors, labels: &mut Vec<Label>) {
    if let Some(own) = system.internals().labels {
        return own.labelled(state, out, labels);
    }

    system.successors(state, out);

    labels.clear();
    labels.extend(out.iter().map(|successor| label_by_first_edit(state, successor.edits)));
}

/// The default label of the step that makes these edits to `state`.
///
/// Its thread is the first position that it edits, and its local transition is the change of that word. So the step from
/// `[4, 7]` to `[4, 8]` has the thread 1 and the local transition `[1, 7, 8]`. There is always an edit, because self-loops
/// are no transitions.
fn label_by_first_edit(state: &[Word], edits: &[(u32, Word)]) -> Label {
    let &(position, word) = edits.first().expect("a step edits something");
    Label { thread: position, local: [position, state[position as usize], word], weight: 1.0 }
}
