//! What the reductions see of a system: its features, the steps of single nodes, and clients around servers.

mod conditions;
mod diagram;
mod feature;
mod nodes;
mod star;
mod symmetry;

pub use conditions::{ConditionVerifier, Verification};
pub use diagram::{Diagram, Vertex};
pub use feature::Feature;
pub use nodes::{Cause, Delivery, EventSystem, Faults, Handling, NodeLife, NodeStep, NodeSystem, Receipt};
pub use star::{Budgets, Centre, Echo, Forgetting, FreeTimeouts, Owed, Part, StarMove, StarRow, StarSystem};
pub use symmetry::{Irregular, Preserved, SymmetryVerifier, Unverified, VerifierPoll};
