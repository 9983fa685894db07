//! Random walks on the steps of nodes: what can be learned about a system without storing its states?
//!
//! For example, one walk of Raft may elect server 1 with the vote of server 0, and then commit an entry. That shows
//! some steps of both servers to the reduced search, and would be a counterexample if it broke a property. No walk
//! proves anything.
//!
//! | file | contains |
//! |---|---|
//! | `walker` | one walk |
//! | `learning` | the walks before the first round, which learn the graphs of the nodes |
//! | `growth` | the detection of handlers that count duplicates, with which the search would never end |
//! | `bursts` | the walks that look for findings |

mod bursts;
mod growth;
mod learning;
mod walker;

pub use bursts::Bursts;
pub(super) use learning::{learn_graphs, probe_for_growth};
