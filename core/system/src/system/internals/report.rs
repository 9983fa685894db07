//! What can a system add to a report, beyond its states and steps as plain data?
//!
//! Each trait is one job, and [`ReportInternals`] holds a system's implementation of each. For example, if a handler
//! panics, a cluster returns that panic from `failures.breakdown(..)`, and the report shows it. A system without
//! internals returns `None`, and the report has only the evidence of the property.
//!
//! A state is a vector of [`Word`]s. The last part of the file defines [`ReportInternals::NONE`].

use crate::refusal::{Breakdown, Refusal};
#[cfg(doc)]
use crate::system::ShowsIn;
use crate::system::{
    Action, Caveat, Census, Declarations, Evidence, Labeller, Linearization, ObservableCard, Oversight, Snapshot, Word,
};

/// A system's implementation of each job that reports need.
#[derive(Clone, Copy)]
pub struct ReportInternals<'a> {
    pub steps: &'a dyn StepEvidence,
    pub survey: &'a dyn Survey,
    pub history: &'a dyn ClientHistory,
    pub measures: &'a dyn Observables,
    pub failures: &'a dyn CodeFailures,
    pub notes: &'a dyn ModelNotes,
    pub former: &'a dyn FormerTraces,
    /// What the model declares for reports. Only a cluster, or a wrapper of one, has declarations.
    pub declarations: Option<&'a dyn Declarations>,
}

/// Explains the findings in steps.
pub trait StepEvidence {
    /// Describes the finding of a [step property](ShowsIn::Step) in the step from `before` to `after`.
    fn step_evidence(&self, before: &[Word], after: &[Word], property: usize) -> Option<Evidence>;
}

/// Looks back on a search, for what it shows about the model's code.
pub trait Survey {
    /// A hash of everything that the model's code has produced so far, if available. Two systems behaved identically if
    /// their fingerprints and counts agree after complete searches.
    fn fingerprint(&self) -> Option<u64>;

    /// After a search: which values it has produced. `complete` is the number of states if it has seen all. `None` if the
    /// system counts nothing, or [`end_level`](super::StepCache::end_level) was never called.
    fn census(&self, complete: Option<u64>) -> Option<Census>;

    /// Removes the fields that have a bound from those that `census` calls growing. It walks while it has time.
    fn drop_bounded(&self, census: &mut Census, has_time: &dyn Fn() -> bool);

    /// After a search: what is probably a mistake in the model. What never happened is listed only if it is complete.
    fn oversights(&self, is_complete: bool) -> Vec<Oversight>;

    /// Audits the model's code after a search by running it again, and returns a message for each problem. A system
    /// that caches nothing has nothing to compare.
    fn audit(&self) -> Vec<String>;
}

/// Orders the calls of clients.
pub trait ClientHistory {
    /// A linearization of the client calls up to `state`. `None` if the model has no client calls.
    fn linearization(&self, state: &[Word]) -> Option<Linearization>;
}

/// Measures runs, for the estimates of a simulation.
pub trait Observables {
    /// The quantities that can be measured on a run. [`measured`](Self::measured) takes an index into this list.
    fn observables(&self) -> &[ObservableCard];

    /// The observable's increment for transition `index` of `state`. 0 if it is measured at the end of a run.
    fn measured(&self, state: &[Word], index: usize, observable: usize) -> f64;

    /// The observable's value in the last state of a run. 0 if it sums over steps.
    fn measured_at_end(&self, state: &[Word], observable: usize) -> f64;
}

/// Reports where the model's own code has failed: it has panicked, or has refused to be checked.
pub trait CodeFailures {
    /// The failure that is the property's finding in `state`, or in the step to it from `before`.
    fn breakdown(&self, before: Option<&[Word]>, state: &[Word], property: usize) -> Option<Breakdown>;

    /// Whether the handler of some node has failed on the way to `state`.
    fn has_failed_node(&self, state: &[Word]) -> bool;

    /// The smallest of the refusals that the model's code has raised so far. The first would depend on the threads.
    fn refusal(&self) -> Option<Refusal>;
}

/// What the model says about the steps that the system has computed so far.
pub trait ModelNotes {
    /// After a search: what it has left out of the model's code. `is_complete` is whether it has taken every step.
    fn omissions(&self, is_complete: bool) -> Vec<Caveat>;

    /// The model's own labels for the values and steps so far, if it has any. Not for a system that was searched: the
    /// cost grows with the number of its values.
    fn labeller(&self) -> Option<Box<dyn Labeller + '_>>;
}

/// Describes steps and states as an earlier release wrote them into traces. Replay accepts both forms.
pub trait FormerTraces {
    /// The former description of the transition `index` of `state`, if it was different.
    fn former_action(&self, state: &[Word], index: usize) -> Option<Action>;

    /// The former description of `state`, if it was different.
    fn former_snapshot(&self, state: &[Word]) -> Option<Snapshot>;
}

impl ReportInternals<'_> {
    /// The internals of a system that has none. It adds nothing to a report.
    pub const NONE: Self = Self {
        steps: &NothingToAdd,
        survey: &NothingToAdd,
        history: &NothingToAdd,
        measures: &NothingToAdd,
        failures: &NothingToAdd,
        notes: &NothingToAdd,
        former: &NothingToAdd,
        declarations: None,
    };
}

/// Does each job for a system that does not.
struct NothingToAdd;

impl StepEvidence for NothingToAdd {
    fn step_evidence(&self, _: &[Word], _: &[Word], _: usize) -> Option<Evidence> {
        None
    }
}

impl Survey for NothingToAdd {
    fn fingerprint(&self) -> Option<u64> {
        None
    }

    fn census(&self, _: Option<u64>) -> Option<Census> {
        None
    }

    fn drop_bounded(&self, _: &mut Census, _: &dyn Fn() -> bool) {}

    fn oversights(&self, _: bool) -> Vec<Oversight> {
        Vec::new()
    }

    fn audit(&self) -> Vec<String> {
        Vec::new()
    }
}

impl ClientHistory for NothingToAdd {
    fn linearization(&self, _: &[Word]) -> Option<Linearization> {
        None
    }
}

impl Observables for NothingToAdd {
    fn observables(&self) -> &[ObservableCard] {
        &[]
    }

    fn measured(&self, _: &[Word], _: usize, _: usize) -> f64 {
        0.0
    }

    fn measured_at_end(&self, _: &[Word], _: usize) -> f64 {
        0.0
    }
}

impl CodeFailures for NothingToAdd {
    fn breakdown(&self, _: Option<&[Word]>, _: &[Word], _: usize) -> Option<Breakdown> {
        None
    }

    fn has_failed_node(&self, _: &[Word]) -> bool {
        false
    }

    fn refusal(&self) -> Option<Refusal> {
        None
    }
}

impl ModelNotes for NothingToAdd {
    fn omissions(&self, _: bool) -> Vec<Caveat> {
        Vec::new()
    }

    fn labeller(&self) -> Option<Box<dyn Labeller + '_>> {
        None
    }
}

impl FormerTraces for NothingToAdd {
    fn former_action(&self, _: &[Word], _: usize) -> Option<Action> {
        None
    }

    fn former_snapshot(&self, _: &[Word]) -> Option<Snapshot> {
        None
    }
}
