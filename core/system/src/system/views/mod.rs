//! What do the reductions see of a system?
//!
//! The full search needs only whole states and their successors. A *reduction* skips states, and for that it must know
//! how a state is composed. Take two clients and a server, with a request of the first client in flight:
//!
//! | file | shows that state as | for |
//! |---|---|---|
//! | `nodes` | three nodes without inboxes. The search keeps the request itself | the reduced and the commuting search |
//! | `star` | the server as the centre, the first client with its request, and the second client | the decoupled search |
//! | `bare` | the whole state without the request, which is given to one step at a time | the resend search |
//!
//! | file | answers |
//! |---|---|
//! | `feature` | what the system has that a reduction must support |
//! | `budgets` | how many faults are left, in one integer |
//! | `pruning` | which abandoned calls a search may leave out |
//! | `diagram` | what a condition gives for all combinations of the clients |
//! | `symmetry`, `conditions` | whether the model's handlers, and its conditions, treat two nodes alike |

mod bare;
mod budgets;
mod conditions;
mod diagram;
mod feature;
mod nodes;
mod pruning;
mod star;
mod symmetry;

pub use bare::{BareStep, BareSystem, Uncovered, Wipe};
pub use budgets::Budgets;
pub use conditions::{ConditionVerifier, Verification};
pub use diagram::{Diagram, Vertex};
pub use feature::Feature;
pub use nodes::{Cause, Delivery, EventSystem, Faults, Handling, NodeLife, NodeStep, NodeSystem, Receipt};
pub use pruning::{Pruned, Pruning, PruningGuess, PruningRule};
pub use star::{Centre, Conflict, Dependence, Echo, Exchange, FreeTimeouts, Owed, Part, StarMove, StarRow, StarSystem};
pub use symmetry::{Irregular, Preserved, SymmetryVerifier, Unverified, VerifierPoll};
