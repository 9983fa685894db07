//! Tests against independent oracles.
//!
//! | module | what |
//! |---|---|
//! | `fair_runs` | liveness on small random systems, against trying every set of states |
//! | `hidden_state` | real nodes whose observation omits a counter or a flag |
//! | `dumps` | nodes and messages as `Debug` texts, against the values that they are made from |
//! | `generator` | the generator of real nodes, against the outcomes of three versions of `rand` |
//! | `laws` | the verdicts of one random protocol in two environments |
//! | `log_laws` | the laws of a replicated log, on a model that breaks one at a time |
//! | `naive` | a breadth-first search that is obviously right |
//! | `real_nodes` | nodes of real crates, against the actors that they imitate |
//! | `reference` | a naive reimplementation of the cluster |
//! | `actors`, `environments` | test inputs |
//! | `agreement` | one instance of the cluster against the reference |
//! | `audit` | nondeterministic handlers, and inconsistent `Eq` or `Hash` |
//! | `both_reductions` | two reductions together: a declaration that each alone would refuse |
//! | `changed_code` | resuming with changed code, against a new search |
//! | `interrupted` | crashes within a step, and crashes that lose several saves |
//! | `links_and_disks` | cut links, bounded partitions, failed saves and power failures |
//! | `connections` | connections that close, and pools |
//! | `countdowns` | times that run out in memory and on the disk |
//! | `declarations` | wrong declarations for reductions are detected |
//! | `drawn_runs` | every kind of property of random protocols, against the written definition |
//! | `missed` | small protocols whose verdicts depend on a message that arrives in vain |
//! | `looks` | deadlocks in an unfinished search, on a tree in which their place is known |
//! | `scenarios` | well-known results about time and faults |
//! | `linearizability` | the linearizability checker against stateright's tester |
//! | `forgetting` | switching off the step cache affects only memory |
//! | `rules` | the search alone, on random rules over words |
//! | `shared`, `textbook` | algorithms over shared variables, with the verdicts of the textbooks and the counts of TLC |
//! | `shortcuts` | batches and quick tests, against the successors of single states |
//! | `small` | small actors in every environment, random actors in random ones |
//! | `stateright` | stateright's examples, counted by stateright and by us |
//! | `ticks` | timed mode and Zeno runs |
//! | `timeouts` | timers that wait for an answer |
//! | `tla_examples` | more specifications of tlaplus/Examples, with the counts and the verdicts of TLC |
//! | `tla_paxos` | Paxos and Voting of tlaplus/Examples, with the counts of TLC |
//! | `torn_saves` | torn saves that break symmetry |
//! | `traps` | pitfalls of stateright that quorate avoids |
//! | `two_phase_set` | two-phase commit with the published counts of its TLA+ specification |
//! | `whole` | any stateright `Model` as a system of one word |

mod actors;
mod agreement;
mod audit;
mod both_reductions;
mod changed_code;
mod connections;
mod countdowns;
mod declarations;
mod drawn_reductions;
mod drawn_runs;
mod dumps;
mod environments;
mod fair_runs;
mod forgetting;
mod generator;
mod hidden_state;
mod interrupted;
mod laws;
mod linearizability;
mod links_and_disks;
mod log_laws;
mod looks;
mod missed;
mod naive;
mod real_nodes;
mod reference;
mod rules;
mod scenarios;
mod shared;
mod shortcuts;
mod small;
mod stateright;
mod textbook;
mod ticks;
mod timeouts;
mod tla_examples;
mod tla_paxos;
mod torn_saves;
mod traps;
mod two_phase_set;
mod unfinished;
mod whole;

use quorate_test_support::effort::{self, seeded};
use quorate_test_support::kept;

/// Like [`seeded`], with fewer cases in a quick run.
fn sampled(cases: u32) -> proptest::test_runner::Config {
    proptest::test_runner::Config { cases: effort::case_count(cases), ..seeded(cases) }
}
