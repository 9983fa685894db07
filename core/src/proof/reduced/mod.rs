//! The reduced search: it proves safety properties on far fewer states than the full search.
//!
//! It explores a *relaxed* network, in which a message stays in flight forever. That network has every run of the real
//! one, whatever is lost, duplicated, reordered or cut off, so "holds" carries over. A finding counts only after it was
//! replayed on the real network. More messages only allow more steps, which permits four reductions:
//!
//! 1. A step that only sends is an *answer*, and is taken at once.
//! 2. Of the states with the same nodes, history and budgets, only those with maximal inboxes are kept.
//! 3. A step that sends nothing new and that no property sees waits for the node's next step that does.
//! 4. Messages that have the same effects from now on are one message, and those without any effect are dropped.
//!
//! The fourth needs the graph of each node, which is known only afterwards. So the search guesses the graphs from
//! walks, and runs in rounds until one confirms the classes of messages that it has used. The early rounds evaluate no
//! property, so that all steps which send nothing new can wait.
//!
//! A node's state without its inbox is a *slot* here, and a message that was really sent is a *message*.
//!
//! | file | contains |
//! |---|---|
//! | `tables` | the steps of each slot, and the messages |
//! | `bursts` | random walks on these tables |
//! | `growth` | handlers that count duplicates, with which the search would never end |
//! | `classes` | the graph of each node, and the classes of messages that follow from it |
//! | `words` | slots with inboxes, and their steps |
//! | `antichain` | the maximal states, and the order in which they are expanded |
//! | `round` | one search with fixed classes |
//! | `replay` | from a path of a round to a run of the real system |
//! | `prover` | learning, the loop over rounds, and the result |

mod antichain;
mod bursts;
mod classes;
mod growth;
mod prover;
mod replay;
mod round;
mod scope;
mod tables;
mod words;

pub(crate) use bursts::Bursts;
pub(crate) use scope::Reduced;
pub(crate) use tables::Cache;
