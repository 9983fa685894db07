//! The symmetric search: can the full search visit one state for all that differ only in the names of nodes?
//!
//! Three clients that are each idle, waiting or done have 27 states. If the clients are interchangeable, only the numbers
//! of idle, waiting and done clients matter, and those have 10 combinations. This search is the [full one](quorate_search::engine)
//! on those *orbits*. Unlike `--reduce symmetry`, it needs no declaration, and a symmetry that fails is no error.
//!
//! An *exchange* swaps two neighbours of a role, and the *image* of a state is what the swap makes of it. The search
//! guesses that each exchange is a symmetry. A *round* searches the *quotient*, the cluster that merges the images of a
//! state. If a round refutes an exchange, the next one starts without it:
//!
//! ```text
//! round  exchanges               ends with
//! 1      0 and 1, 1 and 2        only client 0 retries, so a call differs from its image
//! 2      1 and 2                 nothing differs: its verdicts count
//! ```
//!
//! Calls have names too. In a model with tagged calls, the steps of the quotient also *prune* those that no node awaits. That
//! needs no exchange, and is guessed and verified in the same rounds. It ends if it merges too few states.
//!
//! # Why "holds" is sound
//!
//! 1. *The images of a run are runs.* A round counts only if the quotient [confirms](quorate_system::system::Confirmation) its
//!    symmetry: each call of the model that the round has made, and each image of such a call, gives the renamed result.
//!    Faults target whole roles, and a cluster refuses exchanges that change its connections or its cut links. By induction
//!    over the steps, each reachable state is an image of a visited one.
//! 2. *An image has the same findings.* The quotient evaluates each property and each assumption in the images too.
//! 3. *Only reachability is needed.* Invariants, step properties, witnesses, deadlocks and `always_possible` ask which
//!    states can be reached. Fairness is owed to a node by its name, so the other liveness properties need a round without
//!    exchanges. The search runs that only if it prunes, and only for weak fairness that [hides no stall](super::stalls).
//! 4. *No discarded run is open.* The rules of a cluster discard some runs, and further searches recover
//!    them. Those read what the plain system has recorded, have no symmetry, and get a quota by the size of the plain search.
//!    So this search gives up each property that would need one, and the plain search decides it as if this one had not run.
//! 5. *Pruning keeps every run,* up to the names of calls: `cluster::pruning` has the argument. No property of such a
//!    round reads the messages in flight.
//!
//! A finding counts only after the same confirmation, and only if the plain system has its path, state by state. If that
//! fails after pruning, the next round prunes nothing.
//!
//! The harness of the reductions compares the search with the plain one on random protocols, some of which are symmetric
//! except in one place. `python/tests/test_symmetric.py` does so with stores, time and faults.
//!
//! | file | answers |
//! |---|---|
//! | `guesses` | what a round merges |
//! | `round` | how the full search runs on a quotient, and when it must end |
//! | `prover`, `scope` | how rounds lead to verdicts; where the search applies |

mod guesses;
mod prover;
mod round;
mod scope;

pub(super) use self::scope::Symmetric;
