//! The reduced search: it proves safety properties on far fewer states than the full search.
//!
//! It explores a *relaxed* network, in which a message stays in flight forever. That network has every run of the real
//! one, whatever is lost, duplicated, reordered or cut off, so "holds" carries over. A finding counts only after it was
//! replayed on the real network.
//!
//! A node's state without its inbox is a *slot* here.
//!
//! # Why it is sound
//!
//! More messages and larger budgets of faults only allow more steps, and no condition reads either.
//!
//! 1. A step that only sends is an *answer*, and is taken at once.
//! 2. A state *covers* another one with the same slots and history if it has at least its messages and its budgets. It
//!    can follow each step of the other, and still covers it afterwards. So only maximal states are kept.
//! 3. A step that sends nothing new and that no condition sees *waits* for the node's next step that does. No other node
//!    depends on it, so any run can be reordered like that. This includes faults: paying later leaves the other nodes
//!    more, and the sum is the same. A step that gives a budget back would leave them less, so it does not wait.
//! 4. Messages that have the same effects from now on are one message, and those without any effect are dropped. That needs the
//!    graph of each node, which is known only afterwards. So the search guesses the graphs from walks, and runs in
//!    *rounds* until one confirms the classes of messages that it has used.
//! 5. A round proves some of the properties. It records and sees all that these and the assumptions read. Nodes do not
//!    read the history, so it has the same runs as a round for all. The early rounds have no property at all.
//! 6. A state stands for its images, in which interchangeable nodes have changed places. A round counts only after each
//!    step and each condition that it has used was compared with all its images.
//! 7. In large graphs, a message is tried only where it looks stale. Elsewhere nothing is assumed about it (`trials`).
//! 8. A large search also has rounds in which a node is in many volatile states at once. They only add runs (`pools`).
//!
//! | file | contains |
//! |---|---|
//! | `tables` | the steps of each slot, and the messages |
//! | `bursts`, `learning` | random walks on these tables; those before the first round |
//! | `novelty` | rounds that only scout the graphs |
//! | `growth` | handlers that count duplicates, with which the search would never end |
//! | `classes` | the graph of each node, and the classes of messages that follow from it |
//! | `trials` | the slots at which a message is tried |
//! | `pools`, `pooled` | sets of slots with the same storage; the rounds with them, and their turns |
//! | `words` | slots with inboxes, and their steps |
//! | `antichain` | the maximal states, and the order in which they are expanded |
//! | `symmetry`, `images`, `orbits` | the exchanges of nodes; their effect on values; the image that stands for a state |
//! | `round`, `groups` | one search with fixed classes; the properties that share one |
//! | `replay` | from a path of a round to a run of the real system |
//! | `prover` | the loop over rounds, and the result |
//! | `guards` | the conditions that tests switch off |

mod antichain;
mod bursts;
mod classes;
mod groups;
mod growth;
mod guards;
mod images;
mod learning;
mod novelty;
mod orbits;
mod pooled;
mod pools;
mod prover;
mod replay;
mod round;
mod scope;
mod symmetry;
mod tables;
mod trials;
mod words;

pub(crate) use bursts::Bursts;
pub use guards::Guard;
pub(crate) use scope::Reduced;
pub use scope::{Rounds, inspect, inspect_rounds};
pub(crate) use tables::Cache;
