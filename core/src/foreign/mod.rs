//! Checks any stateright [`Model`](stateright::Model).
//!
//! To move the tests of a model, use `quorate::checker`, which is faster. This module gives direct access to the engine.
//!
//! An [`AnyCluster`](crate::cluster::AnyCluster) uses the structure of its states to save time and memory. [`StaterightModel`]
//! treats states as opaque: the state vector is the number of a state. The rest of the engine still
//! applies: exact states (compared by `==`, never by hash), equal counts for any number of threads, shortest
//! counterexamples, liveness, undecided verdicts at limits, and checkpoints.
//!
//! ```
//! use quorate_core::engine::{Settings, Silent, decide};
//! use quorate_core::foreign::StaterightModel;
//! use stateright::{Model, Property};
//!
//! /// A counter that must never reach seven.
//! struct Counter;
//!
//! impl Model for Counter {
//!     type State = u8;
//!     type Action = u8;
//!
//!     fn init_states(&self) -> Vec<u8> {
//!         vec![0]
//!     }
//!
//!     fn actions(&self, state: &u8, actions: &mut Vec<u8>) {
//!         actions.extend([1, 2].into_iter().filter(|step| state + step <= 10));
//!     }
//!
//!     fn next_state(&self, state: &u8, step: u8) -> Option<u8> {
//!         Some(state + step)
//!     }
//!
//!     fn properties(&self) -> Vec<Property<Self>> {
//!         vec![Property::always("never seven", |_, state| *state != 7)]
//!     }
//! }
//!
//! let system = StaterightModel::new(Counter);
//! let found = decide(&system, &Settings::default(), &Silent);
//! assert_eq!(found.statistics().distinct, 11);
//! let violation = found.findings()[0].as_ref().expect("seven is reached");
//! assert_eq!(violation.depth, 4);
//! ```
//!
//! # Semantics
//!
//! | stateright | quorate |
//! |---|---|
//! | an action for which `next_state` is `None`, or that changes nothing | no step |
//! | a state outside `within_boundary` | no state; a run that leaves the boundary violates no `eventually`, and a check then calls that undecided |
//! | `always`, `sometimes` | the same |
//! | `eventually` | on every run that does not stop while a step is possible; cycles count, as do states with no step left |
//! | a model without properties | every state is visited |
//! | a model without an initial state | nothing is decided |
//!
//! These methods add what stateright cannot express: [`StaterightModel::always_step`], [`StaterightModel::leads_to`],
//! [`StaterightModel::fair`].
//!
//! Actions are shown by their `Debug` text, as choices of the one node `model`. `Hash` must agree with `==`, and the
//! model must give the same actions for the same state each time.
//!
//! A state is dropped once it is expanded, and rebuilt if a cycle or a path needs it. Properties of steps and of runs
//! keep all states in memory.

// A `Route` searches a model with `check`, in the state space of `actors` or of `plain`. These are made for speed, and
// describe nothing. `replay` then repeats each run with the model's own `next_state`, as an `opaque` system, whose
// states and steps a `presenter` turns into data. `clustered` gives an `ActorModel` the other searches.
// `design` gives any model the command line. It and `opaque` number their `states` in any order.
mod actors;
pub mod adapted;
mod cards;
mod check;
mod clustered;
mod design;
mod opaque;
mod plain;
mod presenter;
mod replay;
mod route;
mod states;
mod timers;

pub use self::actors::{SharedActor, SharedHistory};
pub use self::check::{CheckFailure, CheckOptions, Checkable, Conclusion, Doubt, Help, Helper, ModelRun, Monitor};
pub use self::clustered::{ActorEntry, Boundary, ClusteredModel, DeclaredReads};
pub use self::design::{Design, DesignEntry, DesignModel, Fair, Truth};
pub use self::opaque::StaterightModel;
pub use self::replay::Replay;
pub use self::route::Route;
