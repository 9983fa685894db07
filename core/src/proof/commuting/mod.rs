//! The commuting search: it decides safety, deadlocks and weakly fair liveness on the real network, in few states.
//!
//! It follows the rules of `no_op = "consume"`, drops dead messages, and where one step commutes with all that can come
//! before it, explores only the order in which that step comes first. It needs no declaration: it learns the graph of
//! each node, and asks that graph. A node's state without its inbox is a *slot* here.
//!
//! A finding counts only after it was replayed in the real system. So the argument below is needed only for "holds", and
//! the search may have runs that the system lacks. Each [`Guard`] names a condition that the argument uses. The test
//! `commuting` compares the search with the full one on random protocols, and fails without any one guard.
//!
//! # Why "holds" is sound
//!
//! Call a run *complete* if it takes or drops each message that is owed to a node which stays up, and takes or disables
//! each timer, choice and restart. Each weakly fair run becomes complete if its ignored messages are consumed, which
//! changes no node once the run has used its last duplicate; so those need a bound, and so do crashes.
//! Strong fairness and retransmission only remove runs. A step that is no step of the system, because it
//! changes nothing, is a loop here. Assume for now that the graphs have every step of every run.
//!
//! **Dead messages** (`futures`, `network`). A message is dead if it changes no slot that can follow, records no fact
//! that is read, and is at most answered with dead messages. It stays dead. Erase it and its answers from a run: the rest
//! is a run, with the same slots and history, and no larger faults. On a duplicating network a message that has arrived
//! allows the same steps as one that is owed, and fairness demands less. So an ignored message counts as arrived, and a
//! further copy that only makes messages owed again is skipped.
//!
//! **Reduced states** (`choice`, `diamonds`). A state may be expanded by a set `T` of steps of one node. One of them,
//! the *key*, is no fault. `T` has this property: if `w` is a run without a step of `T`, then each `t` in `T` that is
//! enabled after `w` can come before `w` instead, with the same result or fewer owed messages, and the key stays enabled.
//! There are two kinds.
//!
//! - *Isolated.* `T` is all steps of a node, and no message that would add a step can be sent to it while it stands still.
//!   Steps of different nodes commute, since channels are separate and budgets only shrink.
//! - *Commuting.* `T` is all steps that use one event. The node cannot crash, and at each slot that other events lead to,
//!   both orders of the event and any other give the same slot, messages and facts.
//!
//! No step of `T` records a fact or changes what a step property reads. Each cycle has a state that is fully expanded
//! (`round`). Now take any run from a stored state. If it has a step of `T`, move the first one to the front; if not,
//! put the key in front; in a fully expanded state take its first step. The rest of the run never grows, and it shrinks
//! in each fully expanded state. So the search follows each finite run to its end, but for the added keys.
//!
//! - *Invariants and witnesses* (`harmless`). A key never turns a state with a finding into one without, whatever the
//!   other nodes and the history show. That the code of a liveness property does not panic is such an invariant.
//!   *Step properties* do not see `T`.
//! - *Deadlocks and traps* (`ends`). The states from which only faults lead to a change, or to the goal, are closed under
//!   keys. So the search reaches them, and has a component among them that only faults leave.
//! - *Liveness* (`ends`). A complete run has a step of `T`, so no key is added, and the search follows a permutation of
//!   it. A diamond never removes the only moment at which a timer or choice is disabled, or the only change of a goal's
//!   reading, and never moves one later in the rest of the run. So the permutation is complete too, and if its readings
//!   settle, those of the run settle on the same values. If the goal holds and its readings are constant in each fair
//!   component, the property holds. Otherwise the search starts again and *watches* the property: no step of `T` may
//!   change its readings, so both runs show the same sequence of them.
//!
//! **Assumptions** (`round`, `choice`, `ends`). An assumption blocks each step into a state that breaks it. No step of `T`
//! changes what an assumption reads. So none is ever blocked, and moving one changes for no other step whether it is: on
//! both sides of a diamond, the other event changes the same readings and records the same facts. Fairness asks only for
//! steps that are not blocked, and the permutation keeps each moment at which one is. The graphs learn blocked steps too,
//! since a diamond must compare an event that only one of its orders blocks.
//!
//! **Pauses and partitions** are left out (see `delays`).
//!
//! **Learning** (`prover`). The graphs grow during the search, and a round counts only if all its answers are those of
//! the final graphs. Suppose that some run from a state of that round has a step that the graphs lack, and take a
//! shortest one. All its other steps are known, so the answers cover them, and the search follows it as above. It cannot
//! reach the last step, because it learns each step that is enabled. It cannot erase or reorder that step either, because
//! it learns the answers to dead messages and the skipped side of each diamond. So there is no such run.
//!
//! **Symmetry** (`images`, `orbits`). An exchange of two members is used only if it maps each call of a run, and each
//! result of a condition, to an equal one. That includes the calls which record facts, so the history is renamed like a
//! node. Each answer then holds for the images of its state. A state is replaced by an image, its edge keeps the
//! exchanges, and fairness follows each instance through them. A property that names a member refutes only the exchanges
//! of that member.
//!
//! # Files
//!
//! | file | contains |
//! |---|---|
//! | `guards`, `scope` | the conditions of the argument, which tests switch off; where the search applies |
//! | `graphs` | slots, events, and the steps that are known |
//! | `conditions` | the results of properties and assumptions, by what they read |
//! | `futures`, `harmless`, `diamonds` | questions to the graphs, and their confirmation |
//! | `images` | exchanges of members, and the images of steps |
//! | `words`, `network` | slots with inboxes; their steps, and dead messages |
//! | `orbits` | the image that stands for a state |
//! | `choice` | the steps by which a state is expanded |
//! | `stored`, `round` | the graph of one round, and its search |
//! | `ends` | deadlocks, traps and fair runs in that graph |
//! | `timers` | the timers that need not fire, which leave those to the full search |
//! | `replay` | from a path of a round to a run of the real system |
//! | `walks`, `prover` | learning from random runs; the loop over rounds, and the result |

mod choice;
mod conditions;
mod diamonds;
mod ends;
mod futures;
mod graphs;
mod guards;
mod harmless;
mod images;
mod network;
mod orbits;
mod prover;
mod replay;
mod round;
mod scope;
mod stored;
mod timers;
mod walks;
mod words;

pub use guards::{Guard, Tuning};
pub use prover::{Inspection, inspect};
pub(super) use scope::Commuting;
