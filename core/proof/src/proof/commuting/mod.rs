//! The commuting search: can a property be decided without trying every order of the steps?
//!
//! Where one step has the same effect before and after all that can precede it, the search explores only the order in
//! which that step comes first. This is a partial-order reduction. It decides safety, deadlocks and weakly fair
//! liveness on the real network, by the rules of `no_op = "consume"`. It needs no declaration: it learns a graph of
//! each node, and asks that graph.
//!
//! # An example
//!
//! A coordinator has sent `Prepare` to the participants A and B. Each replies with its vote, and the coordinator adds
//! the votes to a set. The property says that there is no deadlock before the set is complete. Each participant has its
//! `Prepare` in flight, or its vote, or has been counted. So the full search has 3 × 3 = 9 states.
//!
//! Random walks first learn the graphs:
//!
//! ```text
//! A              idle --Prepare / sends Vote(A)--> voted            and likewise B
//! coordinator    {} --Vote(A)--> {A} --Vote(B)--> {A, B}
//!                {} --Vote(B)--> {B} --Vote(A)--> {A, B}
//! ```
//!
//! Leaving symmetry aside, the search then follows one path:
//!
//! | in flight | it takes only | because |
//! |---|---|---|
//! | `Prepare` to A and B | `Prepare` at A | A is *isolated*: no graph can send it anything more |
//! | `Vote(A)`, `Prepare` to B | `Prepare` at B | B is isolated. The coordinator is not: `Vote(B)` may come |
//! | `Vote(A)`, `Vote(B)` | `Vote(A)` | it *commutes* with `Vote(B)`: both orders end in `{A, B}` |
//! | `Vote(B)` | `Vote(B)` | the coordinator is isolated |
//! | nothing | | this is the only state without a step, and the set is complete |
//!
//! It passes 5 states, and stores the first and the last. The run "B votes, B is counted, A votes, A is counted" is not
//! among them. But A's step can be moved to the front of that run, and A's vote can be counted before B's, and the run
//! still ends in the same state. Finally the search asks its questions again, because the graphs could have grown. The
//! answers stand, so the property holds.
//!
//! If the coordinator kept a list, the orders would end in `[A, B]` and `[B, A]`, and the third state would take both
//! votes.
//!
//! # Terms
//!
//! | term | meaning |
//! |---|---|
//! | slot | the state of a node without its inbox |
//! | event, step | a message, timer, option, crash or restart at one node, and its result in one slot |
//! | graph | the slots of one node, with the steps that some run may take |
//! | fault | a crash, the loss of a message, or a further copy of one |
//! | owed | said of a message that has not arrived since it was last sent |
//! | reading, fact | what one property reads of one node, and what a step adds to the history |
//! | finding | a counterexample or a witness |
//! | round | one pass of the search, with the answers that the graphs give at that time |
//! | diamond | the two orders of two events at one node |
//!
//! # Why "holds" is sound
//!
//! A finding counts only after it was replayed in the real system. So the search may have runs that the system lacks,
//! and only "holds" needs an argument: for each run of the system with a finding, the search has one too. Each
//! [`Guard`] names a condition that the argument uses. The test `commuting` compares the search with the full one on
//! random protocols, and fails without any one guard.
//!
//! Parts 1 to 6 assume that the graphs have every step of every run. Part 7 shows that they do.
//!
//! ## 1. Fair runs are complete
//!
//! Call a run *complete* if it takes or drops each message that is owed to a node which stays up, and takes or disables
//! each timer, choice and restart. Each weakly fair run becomes complete if its ignored messages are consumed. That
//! changes no node once the run has used its last duplicate. So duplicates need a bound, and so do crashes (`scope`). A
//! timer that a fair run need not fire leaves deadlocks and liveness to the full search (`timers`).
//!
//! Strong fairness and retransmission only remove runs. An event that is no step of the system, because it changes
//! nothing, is a loop here. Pauses and partitions only delay steps, and are left out (`proof::delays`).
//!
//! ## 2. Dead messages can be dropped (`futures`, `network::dead`)
//!
//! A message is *dead* if it changes no slot that can follow, records no fact that is read, and causes only replies
//! that are dead. It stays dead. Erase it and its replies from a run: the rest is a run with the same slots and
//! history, and with no more faults.
//!
//! On a duplicating network, a message that has arrived allows the same steps as one that is owed, and fairness demands
//! less. So an ignored message counts as arrived, and a further copy that only makes messages owed again is skipped.
//!
//! ## 3. Some steps can stand for all (`choice`)
//!
//! A *reduced* state is expanded by only a set `T` of steps of one node. One of them, the *key*, is no fault. `T` has
//! this property: if `w` is a run without a step of `T`, then each `t` in `T` that is enabled after `w` can come before
//! `w` instead, with the same result or fewer owed messages. And the key is still enabled after `w`. There are two
//! kinds:
//!
//! - *Isolated.* `T` is all steps of a node, and no message that would add a step can be sent to it while it stands
//!   still. So `w` has only steps of other nodes. Steps of different nodes commute, because channels are separate and
//!   budgets only shrink.
//! - *Commuting.* `T` is all steps that use one event. The node cannot crash, and in each slot that other events lead
//!   to, both orders of the event and any other give the same slot, messages and facts. So `t` moves past the steps of
//!   its own node in `w` one diamond at a time.
//!
//! No step of `T` records a fact, or changes what a step property reads (`needs`).
//!
//! ## 4. The search follows every run (`round`)
//!
//! Take any run from a stored state. There are three cases:
//!
//! - The state is reduced, and the run has a step of `T`. Move the first such step to the front, and take it.
//! - The state is reduced, and the run has none. Put the key in front of the run, and take it.
//! - The state is fully expanded. Take the first step of the run.
//!
//! The rest of the run never grows, and it shrinks in each fully expanded state. Each cycle has such a state, so keys
//! cannot be added forever. So the search follows each finite run to its end, in another order and with added keys.
//!
//! ## 5. That preserves each kind of finding
//!
//! - *Invariants and witnesses* (`choice::harmless`). The other order ends in the same state. An added key never turns
//!   a state with a finding into one without, whatever the other nodes and the history show. That the code of a
//!   liveness property does not panic is such an invariant.
//! - *Step properties* do not see the steps of `T`. All steps that they see keep their order and their readings.
//! - *Deadlocks and traps* (`ends::traps`). The states from which only faults lead to a change, or to the goal, are
//!   closed under keys. So the search reaches them, and has a component among them that only faults leave.
//! - *Liveness* (`ends::fairness`). An option does not commute if a run can take other options of its choice forever
//!   (`choice::siblings`). So a complete run has a step of `T`, no key is added, and the search follows a
//!   permutation of the run. A diamond never removes the only moment at which a timer or choice is disabled, or the
//!   only change of a goal's reading, and never moves one later in the rest of the run (`choice::orders`). So the
//!   permutation is complete too, and if its readings settle, those of the run settle on the same values. If the goal
//!   holds and its readings are constant in each fair component, the property holds. Otherwise the search starts again
//!   and *watches* the property: no step of `T` may change its readings, so both runs show the same sequence of them.
//!
//! ## 6. Assumptions block the same steps in both orders (`needs`, `knowledge`)
//!
//! An assumption blocks each step into a state that breaks it. No step of `T` changes what an assumption reads. So no
//! such step is ever blocked, and moving it does not change whether another step is: on both sides of a diamond, the
//! other event changes the same readings and records the same facts. Fairness asks only for steps that are not blocked,
//! and the permutation keeps each moment at which one is. The graphs learn blocked steps too, because a diamond must
//! compare an event that only one of its orders blocks.
//!
//! ## 7. The final graphs have every step (`prover`)
//!
//! The graphs grow during the search, and a round counts only if all its answers are those of the final graphs. Suppose
//! that some run from a state of that round has a step that the graphs lack, and take a shortest such run. All its
//! other steps are known, so the answers cover them, and the search follows the run as in part 4. One of three things
//! then happens to the last step:
//!
//! - The search reaches it. But the search learns each step that a state enables.
//! - It is erased with a dead message. But the search learns the steps that reply to dead messages.
//! - It is reordered by a diamond. But the search learns the skipped side of each diamond.
//!
//! In each case the step is known. So there is no such run.
//!
//! ## 8. One state can stand for its images (`images`, `orbits`, `prover::symmetry`)
//!
//! An *exchange* swaps two members of a role, and the *image* of a state is what the swap makes of it. An exchange is
//! used only if it maps each call of a run, and each result of a condition, to an equal one. That includes the calls
//! which record facts, so the history is renamed like a node. Each answer then holds for the images of its state. A
//! state is replaced by an image, its edge keeps the exchanges, and fairness follows each message, timer and choice
//! through them. A property that names a member refutes only the exchanges of that member.
//!
//! # Files
//!
//! Each uses only those above it, and those in its own row.
//!
//! | file | answers |
//! |---|---|
//! | `guards`, `credit` | which conditions tests can switch off; how many calls speculation may make |
//! | `graphs` | what each node can do |
//! | `conditions`, `needs` | what properties and assumptions say; which steps they see |
//! | `futures` | what a node can still send, and whether a message can still change it |
//! | `words`, `moves`, `network` | what a whole state is, what can happen in it, and which messages are dead |
//! | `images`, `orbits` | what an exchange of members does; which image stands for a state |
//! | `choice` | by which steps a state is expanded |
//! | `knowledge`, `walks` | whether a step is allowed and has a finding; what a random run finds |
//! | `stored`, `round` | which states one pass reaches |
//! | `ends`, `timers` | which deadlocks, traps and fair runs those have; whether a timer need not fire |
//! | `replay` | which run of the real system belongs to a path |
//! | `prover`, `scope` | how rounds lead to verdicts; where the search applies |

mod choice;
mod conditions;
mod credit;
mod ends;
mod futures;
mod graphs;
mod guards;
mod images;
mod knowledge;
mod moves;
mod needs;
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
