//! The decoupled search, for clients around servers. It follows Gnad and Hoffmann, "Star-topology decoupled state
//! space search" (Artificial Intelligence, 2018).
//!
//! The nodes are a *centre* and *leaves*. No leaf sends to another one, and no timer waits for one. A leaf with the
//! messages to it and from it is a *part*. A step is *local* if it changes only one part: a client's own steps, and each
//! request that leaves the server as it is, such as a read or a failed swap. A decoupled state has one centre, and for
//! each leaf the set of all parts that local steps reach. The search branches only on the other steps. So its states
//! grow with the orders of the writes, and not with the product of the clients.
//!
//! Every node is a leaf at first. A step that contradicts this moves a role into the centre, and a new round begins.
//!
//! # Why it is sound
//!
//! Each part in a set has a cost, the faults that lead to it. A *combination* has one member of each set, and the
//! budgets must afford their sum. The claim is that each reachable state is a combination of an expanded state, with
//! at least its budgets left. More budget only allows more faults, and fairness requires none.
//!
//! 1. Whether a step is enabled, and what it does, depends only on the centre and on one part. What it does to another
//!    leaf, its *echo*, depends only on that leaf's part. A tick needs and changes the centre and each part separately.
//! 2. A local step leads to a combination of the same state, because sets are closed under such steps.
//! 3. Any other step belongs to a *branch*. Its successor has the parts that the branch leads to, and the echoes of all
//!    members of the other leaves. So it has the combination after the step.
//! 4. A state is not expanded if another one has all its combinations with at least the same budgets.
//! 5. Leaves are exchanged only if every call and every condition that the search has used agrees with its images. The
//!    history is renamed with the centre. A property that names a leaf refutes only the exchanges of that leaf.
//! 6. One rule is not local: a [timeout](crate::cluster#timeouts) is free if no answer can come. A round first assumes
//!    that it can, and verifies this at its end. Otherwise the next round frees each timeout whose answer needs another
//!    leaf, which can only add states.
//! 7. A model may let a part forget the calls that its leaf has abandoned. That keeps every run, up to the names of
//!    calls. If a finding then does not replay, or a leaf passes its bound on such calls, the next round
//!    keeps the calls.
//! 8. The centre has all that the assumptions read: the history, its own nodes, and their reading of each leaf. So 1 holds
//!    for blocked steps too, and a step that changes such a reading is a branch. A blocked step is not owed.
//! 9. Partitions are left out (see `delays`).
//!
//! A fair run ends in a *tail*: states that it visits forever. By the claim, these lie in a strongly connected component
//! of the decoupled graph, and the parts of each leaf in one of a finer graph. A goal is proved if no such component can
//! be fair and miss it. Only instances that are enabled whatever the other leaves are count as owed, and only weakly.
//!
//! Apart from 6 and 7, each combination is reachable. A finding still counts only after it was replayed on the real system.
//!
//! | file | contains |
//! |---|---|
//! | `tables`, `sets` | the steps of each part, and the work; sets of parts with costs |
//! | `space`, `stored`, `orbits` | states and their successors; their graph; interchangeable leaves |
//! | `readings`, `combinations` | what a property reads of parts and centres; the combinations that it can tell apart |
//! | `evaluator`, `diagrams` | what it says of them; how a few of them stand for all |
//! | `threads`, `tails` | where one leaf can stay forever, and where a run can |
//! | `replay` | from a combination to a run of the real system |
//! | `round`, `ends`, `prover` | one search; what needs its whole graph; the loop over rounds, and the result |
//! | `guards` | the conditions that tests switch off |

mod combinations;
mod diagrams;
mod ends;
mod evaluator;
mod guards;
mod orbits;
mod prover;
mod readings;
mod replay;
mod round;
mod scope;
mod sets;
mod space;
mod stored;
mod tables;
mod tails;
mod threads;

pub use guards::Guard;
pub use prover::{Inspection, inspect};
pub(super) use scope::Decoupled;
