//! Checks any stateright [`Model`](stateright::Model).
//!
//! | a model | through `.quorate()` | on the command line |
//! |---|---|---|
//! | of actors | `actors`, which caches the steps of each actor | `clustered`, which has all searches |
//! | of any other kind | `design`, by the rules of stateright | `design` |
//!
//! For `.quorate()`, a [`Route`] chooses the state space, and `check` searches it with stateright's options. Such a space is
//! made for speed, and describes nothing. So `replay` repeats each run with the model's own `next_state`, and a `presenter`
//! turns its states and steps into data.
//!
//! `design` holds each state in a `stage`, which hides its type. It numbers these `states`, and knows them by `Hash` and `==`,
//! or by a `fingerprint`. Actions are shown by their `Debug` text, as choices of the one node `model`.

mod actors;
mod cards;
mod check;
mod clustered;
mod design;
mod fingerprint;
mod presenter;
mod replay;
mod route;
mod stage;
mod states;
mod timers;

pub use self::actors::{SharedActor, SharedHistory};
pub use self::check::{CheckFailure, CheckOptions, Checkable, Conclusion, Doubt, Help, Helper, ModelRun, Monitor};
pub use self::clustered::{ActorEntry, Boundary, ClusteredModel, DeclaredReads};
pub use self::design::{Design, DesignEntry, DesignModel, Fair, Truth};
pub use self::fingerprint::{Encoder, Encoding, Fingerprint, Room, Width};
pub use self::replay::Replay;
pub use self::route::Route;
