//! The resend search: how can a property be decided if a timer sends a message any number of times?
//!
//! Each further copy in flight makes a new state, so the full search has no end. This search does not count the copies
//! of a *repeated* message. That gives a finite graph which has a path for every real run. It then shows that no path
//! which violates a property can be a real, fair run.
//!
//! # Example
//!
//! A client sends `Put` until it gets `Ack`, and the server answers each copy. The goal is that the client is done.
//!
//! ```text
//!      client    server    may be in flight    steps that stay              step that leaves
//! 1    waits     empty     Put                 the timer                    Put arrives
//! 2    waits     stored    Put, Ack            the timer; Put arrives       Ack arrives
//! 3    done      stored    Put, Ack            Put arrives; Ack arrives
//! ```
//!
//! Can a fair run stay in 2? `Ack` never arrives there, so such a run does not keep sending it. Then `Put` does not keep
//! arriving, so it is not sent either, and the timer never fires. That is unfair. The same holds for 1, so the goal is
//! reached. If the server ignored further copies and `Ack` could be lost, the loop in 2 would remain.
//!
//! # Why "holds" is sound
//!
//! 1. A step depends only on the *bare* state, which is all but the network, and on the one message that it takes.
//!    Conditions read only the bare state. `scope` declines what breaks that. For an `ActorModel` without a declaration
//!    it can only be tested, and the report says so (`unread`).
//! 2. A *vertex* is a bare state with a description of the network. Each message that can really arrive next is
//!    *offered* by it, and each that it calls *certain* is really in flight. Every step preserves that (`queues`,
//!    `loose`). So each real run is a path with the same bare states, which settles safety.
//! 3. A real run ends in one strongly connected part of the graph. There it keeps the rules of fairness, and takes no
//!    more copies than it sends. If no part that misses the goal allows that, the property holds (`loops`).
//!
//! None of this depends on which messages count as repeated. That choice, and the `Precision`, decide only whether
//! the graph is finite, and how many paths it has that no run has. Each [`Guard`] names one precondition of the rules.
//!
//! # Calls that time out
//!
//! A loop repeats a call until it is answered. Its attempts differ in their tags, and whether a timeout is free depends on
//! the network, so point 1 fails. The search then takes a second view. Its bare state *holds* the request or the answer of
//! each open call. The messages of an abandoned call become *orphans*, which all have one tag, and are repeated messages
//! like any other. The graph is finite if further copies of a request change nothing more.
//!
//! Each run without a bound on abandoned calls is still a path, up to the tags:
//!
//! 4. The caller's list of abandoned calls decides only the tags of later calls, and the answer to such a call only
//!    shortens that list. A callee that answers at once only repeats the tag. The protocol promises both (`TaggedCalls`),
//!    and each delivery verifies that the callee answers at once.
//! 5. No later call gets an old answer, because the step that abandons a call renames all its messages. They stay in
//!    flight: the request may take effect, and the loss of either frees a timeout.
//! 6. A timeout is free if its peer is unreachable. Otherwise the graph has it as an early timeout, which spends budget.
//!    It also has it as a free one, unless steps of the bare state alone end the wait. The real state has those steps
//!    too, so its answer can come. A timeout is also free on a fair loop. That needs a node which repeats calls while the
//!    timer stays set, and the search gives up at such a timer unless it is free everywhere.
//! 7. Fairness demands neither of these two timeouts, and no way out of a deadlock or a trap uses them. So a run in which
//!    the spent budget keeps a timer from firing prevents a proof.
//! 8. A held message that stays in flight throughout a component is one real message, so weak fairness delivers it.
//!    Strong fairness adds nothing, because each attempt may arrive only after it was abandoned.
//!
//! # Why a finding is real
//!
//! A path of the graph is no counterexample. Findings come from a full search of the real system, which leaves out the
//! states with many copies, and so proves nothing (`bounded`).
//!
//! | module | contains |
//! |---|---|
//! | `scope`, `guards` | where the search applies; the preconditions that tests switch off |
//! | `prover` | the turns of the precisions and of the bounded search |
//! | `bounded`, `corridor` | the search for real findings; where it looks first |
//! | `unread` | the test that conditions ignore the network |
//! | `loops` | deadlocks and liveness in a complete graph |
//! | `graph` | the vertices and edges of one precision, and which messages are repeated |
//! | `loose`, `queues` | bounds on the messages in flight; messages in order, with their copies merged |
//! | `tables` | the bare states and their steps, which all graphs share |

mod bounded;
mod corridor;
mod graph;
mod guards;
mod loops;
mod loose;
mod prover;
mod queues;
mod scope;
mod tables;
mod unread;

pub use bounded::FewCopies;
pub use guards::Guard;
pub use scope::inspect;
pub use scope::{Resend, prove_retries};
