//! What do searches and reports need of a system, beyond its states, steps and findings?
//!
//! Each such job is a small trait without default methods. A system returns one implementation for each job, in
//! [`SearchInternals`] and [`ReportInternals`]. For example, a stateright model knows which of its timers are set again,
//! but cannot be divided into nodes:
//!
//! ```text
//! fn internals(&self) -> SearchInternals<'_> {
//!     SearchInternals { timers: self, ..SearchInternals::NONE }
//! }
//! ```
//!
//! `internals().timers.timer_claims(state)` then asks the model, and `internals().views.nodes()` returns `None`.
//!
//! - A system does a job completely or not at all. The compiler rejects an implementation that lacks a method.
//! - `NONE` defines what a system does for a job that it does not implement.
//! - A wrapper starts from the internals of the wrapped system, and replaces the jobs that it changes. So it also passes
//!   on a job that is added later.
//! - The accessor is a dynamic call. A loop over all states gets the job once, before the loop.

mod error;
mod liveness;
mod merging;
mod none;
mod report;
mod search;
mod tables;

pub use error::{RestoreError, Unsound};
pub use liveness::{ActionClasses, IdleSteps, PropertyConditions, StepFairness, TimerFairness, Urgency};
pub use merging::{Confirmation, Merging, PathConfirmation};
pub use report::{
    ClientHistory, CodeFailures, FormerTraces, ModelNotes, Observables, ReportInternals, StepEvidence, Survey,
};
pub use search::{
    BatchExpansion, Expanded, OwnExpansion, RecordedSteps, ReductionViews, SearchInternals, SearchLog, StepLabels,
    Verifiers, WorkMeter,
};
pub use tables::{ResourceUsage, SavedTables, StepCache};
