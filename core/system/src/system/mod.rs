//! The interface between models and searches: how can a search explore a model without knowing its types?
//!
//! A state is a vector of [`Word`]s, and only the system that produced a word knows its meaning. In a
//! `cluster`, the words are the numbers of interned node states, inboxes and histories. Take a lamp
//! with one word, its level, and the property "the level is below 2":
//!
//! ```text
//! the search asks    initial()                    [0]
//!                    successors([0])              [1]
//!                    successors([1])              [2]
//!                    findings([2], {below-2})     {below-2}
//! the report asks    action([1], 0)               the first step out of [1]: the lamp is turned up
//!                    evidence([2], below-2)       "the level is 2"
//! ```
//!
//! - Searches use [`TransitionSystem`]. They compare and store vectors, and name a step by its index among the
//!   transitions of its state.
//! - Reports use [`Explain`], which turns the integers back into plain data: [`Action`]s, [`Snapshot`]s and [`Evidence`].
//! - This module does not depend on any protocol, network or search.

mod batch;
pub mod caveats;
mod census;
mod cuts;
mod deadlock;
mod declared;
pub mod environment;
mod evidence;
mod explain;
mod fairness;
mod internals;
mod label;
mod labeller;
mod linearization;
mod obligations;
mod observable;
mod observation;
mod partition;
mod property;
mod snapshot;
mod steps;
mod successors;
mod transitions;
mod vacuity;
mod value;
mod views;

pub use batch::Batch;
pub use batch::{BATCH_STATES, BatchStep, Change, Column, Edit};
pub use caveats::{Caveat, Reach};
pub use census::{Census, Lines, Oversight, Variety, WholeReader};
pub use cuts::is_cut_before_goal;
pub use deadlock::is_deadlock;
pub use deadlock::{GaveUp, IDLE_STATES_MAX, deadlocked, has_more_copies, is_stuck_with_any_copies, try_deadlocked};
pub use declared::Mark;
pub use declared::{
    BlockedStep, Caption, Compiled, Declarations, Excerpt, Grounds, Handler, Lane, LaneKind, Meaning, Rejections,
    Shortcuts, ShownNode, ShownTable, ShownTask, ValuesOf, Withheld,
};
pub use evidence::Evidence;
pub use explain::least_by_action;
pub use explain::{Explain, Instantiated, ModelForm, SecondSearch, SecondSystems, is_wrong_start};
pub use fairness::{FairClass, FairInstance, FairInstances, Fairness, FairnessOverride, Level, TimerClaims};
pub use internals::{
    ActionClasses, BatchExpansion, ClientHistory, CodeFailures, Confirmation, Expanded, FormerTraces, IdleSteps,
    Merging, ModelNotes, Observables, OwnExpansion, PathConfirmation, PropertyConditions, RecordedSteps,
    ReductionViews, ReportInternals, ResourceUsage, RestoreError, SavedTables, SearchInternals, SearchLog, StepCache,
    StepEvidence, StepFairness, StepLabels, Survey, TimerFairness, Unsound, Urgency, Verifiers, WorkMeter,
};
pub use label::Label;
pub use labeller::{Labelled, Labeller};
pub use linearization::Linearization;
pub use obligations::{Obligation, Obligations, is_starved, may_stop};
pub use observable::{ObservableCard, ObservableKind};
pub use observation::Observation;
pub use partition::Cut;
pub use property::{KnownFindings, built_in_ix};
pub use property::{PropertyCard, PropertyKind, PropertySet, ShowsIn};
pub use snapshot::{InFlight, NodeSnapshot, Snapshot};
pub use steps::{Action, StepKind};
pub use successors::{Successor, Successors};
pub use transitions::{TransitionSystem, fair_instances, labelled};
pub use vacuity::Vacuity;
pub use value::{CALL_TAG, Difference, Segment, difference, present};
pub use value::{Payload, Value, ValueError, words};
pub use views::*;

pub use crate::refusal::Breakdown;
pub use crate::store::{Interner, PairInterner, memo, table};

/// One integer of a state vector.
pub type Word = u32;
