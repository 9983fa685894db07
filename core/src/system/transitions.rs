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
//! - Every other method has a default, which is right for a system that merges no states, caches nothing and has no time.
//! - The groups of methods are one trait, because released programs override methods of several groups in one `impl`.
//! - Some methods had other names in a release. A default that begins with `defer!` returns the result of the method with
//!   the former name, so a system that overrides that one still works.
//! - What only the systems of this crate can do belongs in [`SearchInternals`], and not in this trait.

use super::{
    Census, FairInstance, FairInstances, Label, Observation, Oversight, PropertyCard, PropertySet, SearchInternals,
    Successors, Vacuity, Word,
};
#[cfg(doc)]
use super::{PropertyKind, ShowsIn};

/// States and transitions over vectors of [`Word`]s. Every search works through this trait.
///
/// Two states are the same exactly when their vectors are equal. All methods may be called from several threads at
/// once. Equal values have equal numbers within one instance, and the numbers are meaningless outside it.
///
/// A parameter `open` is the set of properties that the caller asks about.
///
/// A system needs only the five required methods. The methods are grouped by their users:
///
/// | used by | from | to |
/// |---|---|---|
/// | every search | [`word_count`](Self::word_count) | [`end_level`](Self::end_level) |
/// | deadlocks and liveness | [`asks`](Self::asks) | [`is_urgent`](Self::is_urgent) |
/// | random walks | [`labelled`](Self::labelled) |  |
/// | searches of a system that merges states | [`is_quotient`](Self::is_quotient) | [`observation`](Self::observation) |
/// | checkpoints and distributed searches | [`save_tables`](Self::save_tables) | [`represents_by_content`](Self::represents_by_content) |
/// | reports and audits, after a search | [`calls`](Self::calls) | [`audit`](Self::audit) |
#[allow(unused_variables, reason = "the defaults ignore their arguments")]
pub trait TransitionSystem: Send + Sync {
    // ---- Every search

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
    fn step_findings(&self, before: &[Word], after: &[Word], open: PropertySet) -> PropertySet {
        PropertySet::EMPTY
    }

    /// A lower bound on the size of the interning tables, in bytes.
    fn table_bytes(&self) -> usize {
        0
    }

    /// Called between search levels with the number of states so far. It may affect caching, but never results.
    fn end_level(&self, distinct: u64) {}

    // ---- Deadlocks and liveness

    /// The [`PropertyKind::LeadsTo`] properties in `open` whose trigger holds in `state`. By default the trigger holds
    /// wherever the goal does not.
    fn asks(&self, state: &[Word], open: PropertySet) -> PropertySet {
        self.findings(state, open)
    }

    /// Whether the goal of a [`PropertyKind::AlwaysPossible`] property need not be reachable from `state`.
    fn is_exempt(&self, state: &[Word], property_ix: usize) -> bool {
        false
    }

    /// Whether a property's code panics in `state`. [`findings`](Self::findings) reports a panic as a finding.
    fn panics(&self, state: &[Word], property_ix: usize) -> bool {
        false
    }

    /// Writes the fairness instances enabled in `state` to `out`. An instance is a set of steps that a fair run must not
    /// put off forever, such as the deliveries of one message. By default all steps of one kind form one instance.
    fn fair_instances(&self, state: &[Word], out: &mut FairInstances) {
        let mut successors = Successors::default();
        self.successors(state, &mut successors);

        out.ruled_out.clear();
        out.taken_by.clear();
        out.taken_by.extend(successors.iter().map(|step| FairInstance { kind: step.kind, node: 0, number: 0 }));
    }

    /// Whether two states have the same nodes, storage and history. A step between such states is *idle*: it only
    /// moves messages, timers, choices, clocks or tasks. Idle steps are no way out of a [deadlock](super::is_deadlock).
    fn is_idle(&self, before: &[Word], after: &[Word]) -> bool {
        false
    }

    /// A quick test: `false` only if no step out of `state` is [idle](Self::is_idle), or some step is neither idle nor a
    /// fault nor optional. A system with idle steps must implement it.
    fn may_idle(&self, state: &[Word]) -> bool {
        false
    }

    /// Whether an infinite sequence of instantaneous steps can keep time from passing.
    fn can_stall(&self) -> bool {
        false
    }

    /// Whether something must happen in `state` before time passes.
    fn is_urgent(&self, state: &[Word]) -> bool {
        false
    }

    // ---- Random walks

    /// Like [`successors`](Self::successors), with a [`Label`] for each transition.
    ///
    /// By default each position of the vector is a thread, and all steps are equally likely.
    fn labelled(&self, state: &[Word], out: &mut Successors, labels: &mut Vec<Label>) {
        self.successors(state, out);

        labels.clear();
        labels.extend(out.iter().map(|successor| label_by_first_edit(state, successor.edits)));
    }

    // ---- Searches of a system that merges states

    /// Whether each state stands for a class of equivalent states, such as those that differ only in the names of nodes.
    fn is_quotient(&self) -> bool {
        false
    }

    /// Replaces `state` with the representative of its equivalence class. Equivalent states have the same transitions
    /// up to renaming. [`successors`](Self::successors) does not apply this mapping.
    fn represent(&self, state: &mut [Word]) {}

    /// Whether this system's reductions preserve the verdict of a property.
    fn preserves(&self, property_ix: usize) -> bool {
        true
    }

    /// Verifies after a search that the reductions were sound. Returns `false` if `should_continue` cancelled the
    /// check. Once `should_continue` returns `false`, it must keep doing so.
    ///
    /// # Errors
    /// If a reduction was unsound. The search result is then invalid.
    fn confirm(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> Result<bool, String> {
        Ok(true)
    }

    /// Replays a path without merging any states, before it is reported. `states` is one longer than `steps`.
    ///
    /// # Errors
    /// If a step behaves differently. The search result is then invalid.
    fn confirm_path(&self, states: &[Box<[Word]>], steps: &[usize]) -> Result<(), String> {
        Ok(())
    }

    /// If states are compared by an observation and not as a whole: what [`confirm`](Self::confirm) has shown about it.
    fn observation(&self) -> Option<Observation> {
        None
    }

    // ---- Checkpoints and distributed searches

    /// Serialises the interning tables, so that a later system of the same kind, possibly in another process, can
    /// resume. `None` if the system does not support checkpoints.
    fn save_tables(&self) -> Option<Vec<u32>> {
        None
    }

    /// Restores the output of [`save_tables`](Self::save_tables) into a new system, so that words keep their meaning.
    ///
    /// # Errors
    /// If the data does not match this system. The system is then unusable.
    fn restore_tables(&self, saved: &[u32]) -> Result<(), String> {
        Err("this model does not support checkpoints".to_owned())
    }

    /// Whether tables saved by another build can be restored. If not, the search starts over.
    fn can_restore_tables(&self, saved: &[u32]) -> bool {
        true
    }

    /// A number that changes whenever the system records something that [`confirm`](Self::confirm) or
    /// [`second_search`](super::Explain::second_search) will read. In a distributed search the leader repeats whatever
    /// changed it, so that its own system has the whole record. By default any call of the model's code counts.
    fn learned(&self) -> u64 {
        self.calls()
    }

    /// Whether [`represent`](Self::represent) chooses by content, so that all processes choose alike. A choice by
    /// the numbers of words would differ between them. By default only a system that merges nothing promises this.
    fn represents_by_content(&self) -> bool {
        !self.is_quotient()
    }

    // ---- Reports and audits, after a search

    /// The number of calls into the model's code so far, excluding cache hits.
    fn calls(&self) -> u64 {
        0
    }

    /// A hash of everything that the model's code has produced so far, if available. Two systems behaved identically if
    /// their fingerprints and counts agree after complete searches.
    fn fingerprint(&self) -> Option<u64> {
        None
    }

    /// After a complete search in which a property holds: why it had nothing to judge, if that is certain.
    fn vacuity(&self, property_ix: usize) -> Option<Vacuity> {
        None
    }

    /// After a search: which values it has produced. `complete` is the number of states if it has seen all. `None` if the
    /// system counts nothing, or [`end_level`](Self::end_level) was never called.
    fn census(&self, complete: Option<u64>) -> Option<Census> {
        None
    }

    /// After a search: what is probably a mistake in the model. What never happened is listed only if it is complete.
    fn oversights(&self, is_complete: bool) -> Vec<Oversight> {
        Vec::new()
    }

    /// Audits the model's code after a search by running it again, and returns a message for each problem. A system
    /// that caches nothing has nothing to compare.
    fn audit(&self) -> Vec<String> {
        Vec::new()
    }

    // ---- Not for users

    /// What the systems of this crate do for searches, beyond the methods above.
    #[doc(hidden)]
    fn internals(&self) -> SearchInternals<'_> {
        SearchInternals::NONE
    }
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
