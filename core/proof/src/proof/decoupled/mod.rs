//! The decoupled search: how can a property be proved for clients around servers, without interleaving the clients?
//!
//! It follows Gnad and Hoffmann, "Star-topology decoupled state space search" (Artificial Intelligence, 2018).
//!
//! # An example
//!
//! A server has a lock, and the clients A and B each want it once. The server refuses a request while the lock is
//! taken, and the client then starts again. One client, with the messages to it and from it, moves like this:
//!
//! ```text
//! idle --> asking ==> granted --> holding --> releasing ==> done        ==> changes the server
//!   ^         |                                                         --> does not
//!   +-- refused
//! ```
//!
//! B cannot notice a step `-->` of A. So the search does not ask when such a step happens. It keeps the *set* of all
//! that A can reach by these steps, and branches only on the steps `==>`:
//!
//! | state | after | server | set of A | set of B | real states |
//! |---|---|---|---|---|---|
//! | 0 | | free | idle, asking | idle, asking | 4 |
//! | 1 | A gets the lock | taken by A | granted, holding, releasing | idle, asking, refused | 9 |
//! | 2 | A returns it | free | done | idle, asking, refused | 3 |
//! | 3 | B gets the lock | taken by B | done | granted, holding, releasing | 3 |
//! | 4 | B returns it | free | done | done | 1 |
//!
//! Three more states have B first, and symmetry removes them. So 5 states stand for 35. Mutual exclusion holds,
//! because no row has `holding` in both sets. The number of states grows with the orders of the writes, and not with
//! the product of the clients.
//!
//! # Terms
//!
//! - The nodes are a *centre* (the server) and *leaves* (A and B). No leaf sends to another one, and only a timer of the
//!   centre waits for a leaf: for a single one, whose step it is. The centre also has the history.
//! - A *part* is the state of one leaf with the messages to it and from it, such as `asking`.
//! - A step is *local* if it changes only one part: a client's own steps, and each request that leaves the server as it
//!   is, such as a read or a failed swap.
//! - Any other step belongs to a *branch*: the steps of one mover with the same effect on the centre and on the other
//!   leaves. What a branch does to another leaf, such as a notification, is its *echo*.
//! - A *member* of a set is a part with a *cost*: the faults that lead to it. If a message may be lost, the first set
//!   of A also has "waits for the answer to a lost request", at the cost of one loss.
//! - A *decoupled state* has a centre, the budgets of faults that are left, and a set for each leaf. A *combination*
//!   has one member of each set, such that the budgets afford the sum of their costs. It is a state of the real system.
//! - A *round* is one search under some guesses. The first guesses that every node is a leaf, unless the initial state
//!   shows otherwise. If a round refutes a guess, another one begins without it.
//!
//! # Why no reachable state is missed
//!
//! The claim: each reachable state is a combination of an expanded state, with at least its budgets left. More budget
//! only allows more faults, and fairness requires none, so that combination can do all that the real state can.
//!
//! The proof is by induction over a run. The initial state is a combination of state 0. For each further step:
//!
//! 1. Whether the step is enabled, and what it does, depends only on the centre and on one part. Its echo depends only
//!    on the part that it reaches. A tick needs and changes the centre and each part separately. A step that
//!    contradicts this division is a *conflict*: `cluster::star::centre` chooses again, and a new round begins.
//! 2. A local step leads to a combination of the same state, because each set is closed under local steps. If B is
//!    refused in state 1, the run stays in state 1.
//! 3. Any other step belongs to a branch. The successor has all parts that the branch leads to, and the echoes of all
//!    members of the other leaves. So it has the combination after the step. If A returns the lock, state 2 has
//!    whichever of its three parts B was in.
//! 4. That successor is expanded, unless another state *covers* it: has all its combinations, with at least the same
//!    budgets. The claim then holds with the covering state. That may be a *widened* one, which has the combinations of
//!    two states together.
//!
//! Five more rules keep the claim true where a system has more than plain steps:
//!
//! 5. Two leaves, or two nodes of the centre, are exchanged only if every call and every condition that the search has
//!    used agrees with its images. The claim then holds for an image of the state, which has the same findings. The
//!    history is renamed with the centre. A property that names a node refutes only the exchanges of that node.
//! 6. One rule is not local: a timeout is free if no answer can come. A round first assumes
//!    that one can, and verifies this at its end. Otherwise the next round frees each timeout whose answer needs
//!    another leaf, which can only add states. A proof also says whether a timer may stay set on a fair loop.
//! 7. A state lacks the calls that a node has abandoned, and the messages to a node that is down for good. That keeps
//!    every run, up to the names of calls: `cluster::pruning` has the argument. If a finding does not replay, the
//!    next round prunes nothing.
//! 8. The centre has all that the assumptions read: the history, its own nodes, and their reading of each leaf. So 1
//!    holds for blocked steps too, and a step that changes such a reading is a branch. Fairness requires no blocked
//!    step.
//! 9. Partitions only delay steps, and are left out. `proof::delays` says for which properties that is sound.
//!
//! # Why a proof follows
//!
//! A property of states is evaluated on each combination of each expanded state. A property of steps is evaluated on
//! each local step and each branch of those. By the claim, that includes all real states and steps.
//!
//! A fair run ends in a *tail*: the states that it visits forever. By the claim, these lie in one strongly connected
//! component of the decoupled graph, and the parts of each leaf lie in one component of a finer graph. A component is
//! dropped if some step is *owed* everywhere in it and never taken. Only a step that is enabled whatever the other
//! leaves are counts as owed, and only weakly, so no fair run is dropped. A goal is proved if no component remains that
//! can miss it. A deadlock is a tail of one state. A goal that need only stay possible is then decided by a search
//! backwards from it.
//!
//! In the example, B can go round `idle, asking, refused` in state 1 forever. But in each part of A there a step is
//! owed that leaves this part for good. So state 1 has no tail. Only state 4 has one, and both clients are done there.
//!
//! # Why a finding is real
//!
//! Apart from 6 and 7, each combination is reachable: the leaves can take their local steps one after the other. The
//! search does not rely on that. A finding counts only after it was replayed on the real system.
//!
//! # The files, in the order of reading
//!
//! | file | answers |
//! |---|---|
//! | `scope` | which systems and properties does the argument cover? |
//! | `prover`, `round` | which guesses does the next round make? What does one round do? |
//! | `tables` | which steps does a part have, and how much work was done? |
//! | `sets`, `space` | what is a set of members? Which successors does a state have? (rules 2 and 3) |
//! | `frontier`, `stored`, `widening` | which state is next, and which need no expansion? (rule 4) |
//! | `orbits`, `anchors` | which of the images of a state is kept? (rule 5) |
//! | `readings`, `combinations` | which combinations can a property tell apart? |
//! | `evaluator` | does some combination have a finding? |
//! | `diagrams`, `sorts` | which few combinations stand for millions? |
//! | `ends::duty`, `threads`, `tails` | what is owed? Where can one leaf stay forever, and where can a run? |
//! | `ends` | can a run end in a deadlock, or miss a goal forever? |
//! | `ends::traps` | can a goal be reached from everywhere? |
//! | `replay` | which real run leads to a combination? |
//! | `guards`, `inspection` | what do tests switch off, and what do they compare? |

mod anchors;
mod combinations;
mod diagrams;
mod ends;
mod evaluator;
mod frontier;
mod guards;
mod inspection;
mod orbits;
mod prover;
mod readings;
mod replay;
mod round;
mod scope;
mod sets;
mod sorts;
mod space;
mod stored;
mod tables;
mod widening;

pub use guards::Guard;
pub use inspection::{Inspection, inspect};
pub(super) use scope::Decoupled;
