//! Checks an unmodified stateright model: write `.quorate()` in the place of `.checker()`.
//!
//! ```
//! use quorate::checker::*;
//! use stateright::{Checker, Model, Property};
//!
//! /// Counts to ten, in steps of one or two.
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
//!         vec![Property::eventually("ten", |_, state| *state == 10)]
//!     }
//! }
//!
//! let checker = Counter.quorate().spawn_bfs().join();
//! checker.assert_properties();
//! assert_eq!(checker.unique_state_count(), 11);
//! ```
//!
//! [`QuorateBuilder`] has the options, and [`QuorateChecker`] lists where a result can differ from stateright's.
//! A large `ActorModel` needs [`reads_actors`](QuorateBuilder::reads_actors). [`actor_entry`] gives it the command line.
//! [`model_entry`] does that for any other model.

mod builder;
mod design;
mod messages;
mod reductions;
#[cfg(feature = "explorer")]
mod serve;
mod shown;
mod spawned;

pub use builder::{Quorate, QuorateBuilder, SpawnModel, actor_entry};
pub use design::{BuildDesign, model_entry};
pub use quorate_core::foreign::{Design, Fair, Fingerprint, Truth};
/// The argument of [`QuorateBuilder::fairness`].
pub use quorate_core::system::Level as FairnessLevel;
#[doc(inline)]
pub use quorate_macros::Fingerprint;
pub use spawned::QuorateChecker;
