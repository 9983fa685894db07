//! The reduced search: how can a property be proved on far fewer states than the full search visits?
//!
//! The search explores a *relaxed* network, in which a message stays in flight forever and can be delivered any number
//! of times. There the set of messages only grows, and most states are made redundant by others.
//!
//! # Terms
//!
//! | term | meaning |
//! |---|---|
//! | slot | the state of one node, without its inbox |
//! | word | the number of a slot together with an inbox |
//! | history, facts | what properties remember of a run; what one step adds to that |
//! | budget | how many more faults of one kind may happen |
//! | state | a word for each node, the history, and the budgets |
//! | condition | a property or an assumption. It *sees* a step that changes what it reads |
//! | finding | a counterexample or a witness. To prove a property is to show that it has none |
//! | round | one search of the relaxed system, with fixed guesses. It *counts* once these are confirmed |
//!
//! # Example
//!
//! A leader has sent `Put` to the replicas A and B. An `empty` replica stores the value and sends `Ack`, and a `stored`
//! one ignores `Put`. The leader collects the senders of `Ack`, and is `done` when it has both. The property says that
//! both replicas are `stored` if the leader is `done`. The full search visits 9 states, because each replica has its
//! `Put` in flight, its `Ack` in flight, or neither. A round keeps 4, shown here with their inboxes:
//!
//! ```text
//!      leader                      A               B
//! 1    {}    []                    empty  [Put]    empty  [Put]
//! 2    {}    [Ack of A]            stored []       empty  [Put]
//! 3    {}    [Ack of A, Ack of B]  stored []       stored []
//! 4    done  []                    stored []       stored []
//! ```
//!
//! - State 2 also stands for the state in which B has stored first (rule 7 below).
//! - No state has a leader with one `Ack`. That step sends nothing and the property does not see it, so it is taken
//!   together with the step to `done` (rule 4).
//! - `Put` is gone from a `stored` replica, because it has no effect there or at any later slot (rule 5).
//!
//! # Why "holds" is sound
//!
//! Take a real run to a finding. Each rule below turns such a run into another one with the same finding, and a round
//! follows the last of these runs. So if a round that counts has no finding, no real run has one.
//!
//! The rules rest on one premise: *more messages and larger budgets only allow more steps, and no condition reads
//! either.* The search refuses the systems and the properties that break it (`scope`).
//!
//! 1. **Relaxing.** A real step delivers a message that was sent earlier, and the relaxed network still has that
//!    message. Loss, duplication, reordering, pauses and partitions only decide which of these deliveries happen. So
//!    the steps of the nodes in a real run are a relaxed run, with the same slots and the same history.
//! 2. **Answering.** An *answer* is a step that only sends: it keeps its slot, records nothing and costs nothing. It
//!    disables no step and no condition sees it, so every answer is taken at once (`words`).
//! 3. **Covering.** A state *covers* another one with the same slots and history if it has at least its messages and
//!    its budgets. It can take each step of the other, and the result covers the other's result. Conditions read the
//!    same in both. So only the maximal states are kept (`round::antichain`).
//! 4. **Waiting.** A step that sends nothing new and that no condition sees *waits*: it is taken just before the next
//!    step of its node that does not wait. No other node depends on it, and its own message is still in flight, so any
//!    run can be reordered like that. If no such step follows, the finding does not need it. A fault may wait too:
//!    paying later leaves the other nodes more, and the sum is the same. A step that gives a budget back would leave
//!    them less, so it never waits (`round::waiting`).
//! 5. **Merging messages.** Two messages of a channel are in one *class* at a slot if they cause the same steps there
//!    and at every later slot. An inbox keeps one message of each class, and none that has no effect any more. "Later"
//!    refers to the *graph* of the node, whose edges are the steps taken so far. So a round starts with guessed
//!    classes, and counts only if the graphs after it justify each message that it has replaced or dropped (`classes`).
//!
//!    That is not circular. Suppose that the round has followed a run up to some delivery. All earlier steps of the
//!    receiver are then edges, so its slot is later than each slot at which the message was replaced. The message in
//!    the inbox therefore causes the same step, and the round follows the run one step further. In a large graph a
//!    message is compared only at some slots. Elsewhere it is a class of its own, which assumes nothing
//!    (`classes::trials`).
//! 6. **Selecting properties.** A round proves only some of the properties. It records the facts and sees the steps
//!    that these and the assumptions read. Nodes do not read the history, so they have the same runs as in a round for
//!    all properties (`groups`). The first rounds have no property at all, and only learn the graphs.
//! 7. **Symmetry.** A state stands for its *images*, in which interchangeable nodes have changed places. If an exchange
//!    of two nodes maps steps to steps and changes the result of no condition, the image of a run to a finding is one
//!    too. No declaration is trusted: a round counts only after each step and each condition that it has used was
//!    compared with all its images (`symmetry`).
//! 8. **Pools.** A large search also has rounds in which a node is in many slots at once. That only adds runs
//!    (`pools`).
//!
//! Each [`Guard`] names one precondition of these rules. Tests switch it off, and expect a wrong proof.
//!
//! # Deadlocks and liveness
//!
//! No relaxed run ever lacks a message, so a round cannot get stuck as a real run does. But a round that counts has
//! every tuple of slots of a real run. `ends` finds those in which a run may stay forever, and has its own argument.
//!
//! # Why a finding is real
//!
//! The relaxed network has runs that the real one lacks, such as those with a duplicate. So a finding is reported only
//! as a path of the real system, which `replay` builds step by step. If no replay succeeds, the property is given up
//! without a verdict.
//!
//! # The modules
//!
//! | module | contains |
//! |---|---|
//! | `scope`, `guards` | where the search applies; the preconditions that tests switch off |
//! | `prover` | the loop over rounds, and the decision that a round counts |
//! | `groups` | the properties that share a round |
//! | `pooled` | the rounds with pools, and their turns |
//! | `ends` | the proofs of deadlock freedom and liveness, from a round that counts |
//! | `symmetry` | the guessed exchanges of nodes, and their verification |
//! | `round` | one search with fixed classes |
//! | `words` | slots with inboxes, and their steps |
//! | `pools` | sets of slots with the same storage |
//! | `walks` | random walks, which learn the graphs or look for findings |
//! | `classes` | the graph of each node, and the classes of messages that follow from it |
//! | `replay` | from a path of a round to a run of the real system |
//! | `tables`, `images` | the steps of each slot, and the messages; what an exchange makes of a slot |

mod classes;
mod ends;
mod groups;
mod guards;
mod images;
mod pooled;
mod pools;
mod prover;
mod replay;
mod round;
mod scope;
mod symmetry;
mod tables;
mod walks;
mod words;

pub use guards::Guard;
pub use scope::Reduced;
pub use scope::{Rounds, inspect, inspect_rounds};
pub use tables::Cache;
pub use walks::Bursts;
