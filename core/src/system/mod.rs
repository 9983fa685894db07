//! The interface between models and searches. Models use Rust types, and searches use integers.
//!
//! A state is a vector of [`Word`]s. Only the system that produced a word knows its meaning: the
//! [`cluster`](crate::cluster) uses words for interned node states, inboxes and histories. Searches use
//! [`TransitionSystem`]. Reports use [`Explain`], which turns the integers back into plain data: [`Action`]s,
//! [`Snapshot`]s and [`Evidence`].
//!
//! This module does not depend on any protocol, network or search.

mod batch;
mod census;
mod deadlock;
mod evidence;
mod fairness;
mod handler;
mod label;
mod labeller;
mod linearization;
mod nodes;
mod observable;
mod observation;
mod omissions;
mod property;
mod snapshot;
mod steps;
mod successors;
mod vacuity;
mod value;

use std::sync::Arc;

use crate::refusal::Refusal;

pub use batch::Batch;
pub(crate) use batch::{BATCH_STATES, BatchStep, Change, Column, Edit};
#[doc(hidden)]
pub use census::Lines;
pub use census::{Census, Oversight, Variety};
pub use deadlock::is_deadlock;
pub(crate) use deadlock::{IDLE_STATES_MAX, deadlocked};
pub use evidence::Evidence;
pub use fairness::{FairClass, FairInstance, FairInstances, Fairness, FairnessOverride, Level};
#[doc(hidden)]
pub use handler::{Compiled, Excerpt, Handler};
pub use label::Label;
pub use labeller::{Labelled, Labeller};
pub use linearization::Linearization;
#[doc(hidden)]
pub use nodes::{Cause, Delivery, EventSystem, Faults, Handling, NodeLife, NodeStep, NodeSystem, Receipt};
pub use observable::{ObservableCard, ObservableKind};
pub use observation::Observation;
#[doc(hidden)]
pub use omissions::Omissions;
pub(crate) use property::KnownFindings;
pub use property::{PropertyCard, PropertyKind, PropertySet, ShowsIn};
pub use snapshot::{InFlight, NodeSnapshot, Snapshot};
pub use steps::{Action, ActionKind};
#[doc(hidden)]
pub use steps::{Cut, StepKind};
pub use successors::{Successor, Successors};
pub use vacuity::Vacuity;
pub(crate) use value::present;
#[doc(hidden)]
pub use value::words;
pub(crate) use value::{Difference, difference};
pub use value::{Payload, Value};

pub use crate::compat::steps::CutLinks;
pub use crate::compat::system::*;
#[doc(hidden)]
pub use crate::refusal::Breakdown;
pub use crate::store::{Interner, PairInterner, memo, table};

/// One integer of a state vector.
pub type Word = u32;

/// States and transitions over vectors of [`Word`]s. Every search works through this trait.
///
/// Two states are the same exactly when their vectors are equal. All methods may be called from several threads at
/// once. Equal values have equal numbers within one instance, and the numbers are meaningless outside it.
#[allow(unused_variables, reason = "the defaults ignore their arguments")]
pub trait TransitionSystem: Send + Sync {
    crate::compat::former_methods!(trait TransitionSystem);

    /// Length of every state vector.
    fn word_count(&self) -> usize;

    /// The states in which the system may start.
    fn initial(&self) -> Vec<Box<[Word]>>;

    /// Puts every transition out of `state` into `out`, which is cleared first.
    ///
    /// Self-loops are omitted. The order depends on the content of the state, not on how its parts were numbered, so
    /// the index of a transition is the same for any number of threads.
    fn successors(&self, state: &[Word], out: &mut Successors);

    /// Adds the transitions of all states of a batch, none of which leaves the explored state space. Returns `false`,
    /// and adds nothing, if the states must be expanded one by one.
    #[doc(hidden)]
    fn expand_batch(&self, batch: &mut Batch) -> bool {
        false
    }

    /// Like [`successors`](Self::successors), with a [`Label`] for each transition.
    ///
    /// By default each position of the vector is a thread, and all steps are equally likely.
    fn labelled(&self, state: &[Word], out: &mut Successors, labels: &mut Vec<Label>) {
        self.successors(state, out);
        labels.clear();
        labels.extend(out.iter().map(|successor| {
            let &(position, word) = successor.edits.first().expect("a step edits something");
            Label { thread: position, local: [position, state[position as usize], word], weight: 1.0 }
        }));
    }

    /// The system without its network.
    ///
    /// # Errors
    /// Says why there is none.
    #[doc(hidden)]
    fn nodes(&self) -> Result<Box<dyn NodeSystem + '_>, String> {
        Err("the model is not made of actors".to_owned())
    }

    /// The properties. A [`PropertySet`] holds indices into this list.
    fn properties(&self) -> &[PropertyCard];

    /// The properties in `open` that have a finding in `state`. Those of kind [`PropertyKind::NoDeadlock`] are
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

    /// Writes the fairness instances enabled in `state` to `out`. By default all steps of one kind form one instance.
    fn fair_instances(&self, state: &[Word], out: &mut FairInstances) {
        let mut successors = Successors::default();
        self.successors(state, &mut successors);
        out.ruled_out.clear();
        out.taken_by.clear();
        let instance = |kind| FairInstance { kind, node: 0, number: 0 };
        out.taken_by.extend(successors.iter().map(|successor| instance(successor.kind)));
    }

    /// Whether two states have the same nodes, storage and history. A step between such states is *idle*: it only
    /// moves messages, timers, choices or clocks. Idle steps are no way out of a [deadlock](is_deadlock).
    fn is_idle(&self, before: &[Word], after: &[Word]) -> bool {
        false
    }

    /// A quick test: `false` only if no step out of `state` is [idle](Self::is_idle), or some step is neither idle nor a
    /// fault nor optional. A system with idle steps must implement it.
    fn may_idle(&self, state: &[Word]) -> bool {
        false
    }

    /// Whether this system's reductions preserve the verdict of a property.
    fn preserves(&self, property_ix: usize) -> bool {
        true
    }

    /// Whether an infinite sequence of instantaneous steps can keep time from passing.
    fn can_stall(&self) -> bool {
        false
    }

    /// Whether something must happen in `state` before time passes.
    fn is_urgent(&self, state: &[Word]) -> bool {
        false
    }

    /// Whether states represent equivalence classes.
    fn is_quotient(&self) -> bool {
        false
    }

    /// Replaces `state` with the representative of its equivalence class. Equivalent states have the same transitions
    /// up to renaming. [`successors`](Self::successors) does not apply this mapping.
    fn represent(&self, state: &mut [Word]) {}

    /// Called between search levels with the number of states so far. It may affect caching, but never results.
    fn end_level(&self, distinct: u64) {
        crate::compat::defer!(self.end_level(distinct));
    }

    /// Verifies after a search that the reductions were sound. Returns `false` if `should_continue` cancelled the check. Once
    /// `should_continue` returns `false`, it must keep doing so.
    ///
    /// # Errors
    /// If a reduction was unsound. The search result is then invalid.
    fn confirm(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> Result<bool, String> {
        Ok(true)
    }

    /// A part of [`confirm`](Self::confirm), between two levels of a search. If it returns `false`, `confirm` will fail.
    #[doc(hidden)]
    fn confirm_so_far(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> bool {
        true
    }

    /// Replays a path without merging any states, before it is reported. `states` is one longer than `steps`.
    ///
    /// # Errors
    /// If a step behaves differently. The search result is then invalid.
    fn confirm_path(&self, states: &[Box<[Word]>], steps: &[usize]) -> Result<(), String> {
        Ok(())
    }

    /// After [`confirm`](Self::confirm) has failed or was cancelled: whether the paths that
    /// [`confirm_path`](Self::confirm_path) accepts are runs of the model nevertheless.
    #[doc(hidden)]
    fn has_sound_paths(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> bool {
        false
    }

    /// If states are compared by an observation and not as a whole: what [`confirm`](Self::confirm) has shown about it.
    fn observation(&self) -> Option<Observation> {
        None
    }

    /// Number of calls into the model's code so far, excluding cache hits.
    fn calls(&self) -> u64 {
        0
    }

    /// A number that changes whenever the system records something that [`confirm`](Self::confirm) or
    /// [`second_search`](Explain::second_search) will read. In a distributed search the leader repeats whatever changed it.
    fn learned(&self) -> u64 {
        self.calls()
    }

    /// Whether [`represent`](Self::represent) chooses by content, so that all processes choose alike.
    fn represents_by_content(&self) -> bool {
        !self.is_quotient()
    }

    /// A hash of everything that the model's code has produced so far, if available. Two systems behaved identically if
    /// their fingerprints and counts agree after complete searches.
    fn fingerprint(&self) -> Option<u64> {
        None
    }

    /// For each cached call of the model's code: a hash of its input, and one of its result. They depend only on content.
    #[doc(hidden)]
    fn hashed_calls(&self) -> Vec<(u64, u64)> {
        Vec::new()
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

    /// After a search that has computed every step: the code that has not run, and the durations that were ignored.
    #[doc(hidden)]
    fn unused(&self) -> Vec<Oversight> {
        Vec::new()
    }

    /// Audits the model's code after a search by running it again, and returns a message for each problem. A system
    /// that caches nothing has nothing to compare.
    fn audit(&self) -> Vec<String> {
        crate::compat::defer!(self.audit());
        Vec::new()
    }

    /// Serialises the interning tables, so that a later system of the same kind, possibly in another process, can
    /// resume. `None` if the system does not support checkpoints.
    fn save_tables(&self) -> Option<Vec<u32>> {
        crate::compat::defer!(self.save_tables());
        None
    }

    /// Restores the output of [`save_tables`](Self::save_tables) into a new system, so that words keep their meaning.
    ///
    /// # Errors
    /// If the data does not match this system. The system is then unusable.
    fn restore_tables(&self, saved: &[u32]) -> Result<(), String> {
        crate::compat::defer!(self.restore_tables(saved));
        Err("this model does not support checkpoints".to_owned())
    }

    /// Whether tables saved by another build can be restored. If not, the search starts over.
    fn can_restore_tables(&self, saved: &[u32]) -> bool {
        crate::compat::defer!(self.can_restore_tables(saved));
        true
    }

    /// Whether [`restore_tables`](Self::restore_tables) has certainly given each word the meaning that it had in the same build.
    /// If not, the saved levels are searched again and compared.
    #[doc(hidden)]
    fn is_restored_exactly(&self) -> bool {
        true
    }

    /// A lower bound on the size of the interning tables, in bytes.
    fn table_bytes(&self) -> usize {
        0
    }
}

/// Delegates deadlock and liveness checking to other systems. See [`Explain::second_search`].
#[allow(unused_variables, reason = "the defaults ignore their arguments")]
pub trait SecondSearch: Sync {
    /// The same states and steps, without fairness for steps whose cause may have been missed. A property with no
    /// finding here has none in any run.
    fn cautious(&self) -> &dyn Explain;

    /// The view for properties that assume this fairness, if it is another one. What it [suspects](Self::suspect) counts
    /// for this one too.
    fn under(&self, fairness: Fairness) -> Option<Box<dyn SecondSearch + '_>> {
        None
    }

    /// A quick test: `true` only if `state` is no deadlock of the cautious system.
    fn surely_goes_on(&self, state: &[Word]) -> bool {
        false
    }

    /// Reports a state in which a violation of the cautious system ends, so that the events which may be missed in it
    /// are tracked. Returns `false` if there are none.
    fn suspect(&self, state: &[Word]) -> bool;

    /// Called after the last [`suspect`](Self::suspect). It tracks whatever else an exact search needs, and returns
    /// whether there was anything.
    fn suspect_all(&self) -> bool {
        false
    }

    crate::compat::former_methods!(trait SecondSearch);

    /// Those of these deadlock properties that may be violated, by a test that is cheaper than a search of
    /// [`systems`](Self::systems). It must end soon after `has_room`, given its bytes, returns `false`.
    fn may_deadlock(&self, properties: PropertySet, has_room: &dyn Fn(usize) -> bool) -> PropertySet {
        properties
    }

    /// A system with some of the runs of [`systems`](Self::systems) and far fewer states, if there is one.
    fn sample(&self) -> Option<Arc<dyn Explain>> {
        None
    }

    /// The systems that confirm or refute the findings of these properties.
    fn systems(&self, properties: PropertySet) -> SecondSystems;
}

/// The systems that decide deadlocks and liveness.
pub struct SecondSystems {
    /// The system to search.
    pub searched: Arc<dyn Explain>,
    /// The system used for traces. It has every run of `searched`.
    pub shown: Arc<dyn Explain>,
}

/// A [`TransitionSystem`] that can decode its states and steps into plain data.
#[allow(unused_variables, reason = "the defaults ignore their arguments")]
pub trait Explain: TransitionSystem {
    crate::compat::former_methods!(trait Explain);

    /// The transition with the given index in the order of [`TransitionSystem::successors`].
    ///
    /// # Panics
    /// If `state` has no such transition.
    fn action(&self, state: &[Word], index: usize) -> Action;

    /// The whole state, as plain data.
    fn snapshot(&self, state: &[Word]) -> Snapshot;

    /// Describes the property's finding in `state`, if it has one.
    fn evidence(&self, state: &[Word], property: usize) -> Option<Evidence>;

    /// Describes the finding of a [step property](ShowsIn::Step) in the step from `before` to `after`.
    fn step_evidence(&self, before: &[Word], after: &[Word], property: usize) -> Option<Evidence> {
        None
    }

    /// The failure of the model's code that is the property's finding in `state`, or in the step to it from `before`.
    #[doc(hidden)]
    fn breakdown(&self, before: Option<&[Word]>, state: &[Word], property: usize) -> Option<Breakdown> {
        None
    }

    /// Whether the handler of some node has failed on the way to `state`.
    #[doc(hidden)]
    fn has_failed_node(&self, state: &[Word]) -> bool {
        false
    }

    /// The least of the refusals that the model's code has raised so far.
    #[doc(hidden)]
    fn refusal(&self) -> Option<Refusal> {
        None
    }

    /// How to decide deadlocks and [liveness properties](ShowsIn::Graph) if this system omits runs that could violate
    /// them. Violations found in this system are still real, but their absence proves nothing. Called after a complete
    /// search.
    fn second_search(&self) -> Option<Box<dyn SecondSearch + '_>> {
        crate::compat::defer!(self.second_search());
        None
    }

    /// After a search: what it has left out of the model's code. `is_complete` is whether it has taken every step.
    #[doc(hidden)]
    fn omissions(&self, is_complete: bool) -> Omissions {
        Omissions::default()
    }

    /// A linearization of the client calls up to `state`. `None` if the model has no client calls.
    fn linearization(&self, state: &[Word]) -> Option<Linearization> {
        None
    }

    /// The model's own words for what this system has produced so far, if it has any. Not for a system that was searched:
    /// the cost grows with the number of its values.
    #[doc(hidden)]
    fn labeller(&self) -> Option<Box<dyn Labeller + '_>> {
        None
    }

    /// The quantities that can be measured on a run. [`measured`](Self::measured) takes an index into this list.
    fn observables(&self) -> &[ObservableCard] {
        &[]
    }

    /// The observable's increment for transition `index` of `state`. 0 if it is measured at the end of a run.
    fn measured(&self, state: &[Word], index: usize, observable: usize) -> f64 {
        0.0
    }

    /// The observable's value in the last state of a run. 0 if it sums over steps.
    fn measured_at_end(&self, state: &[Word], observable: usize) -> f64 {
        0.0
    }
}
