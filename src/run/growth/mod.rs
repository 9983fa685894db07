//! How far does a property hold? A *growth* searches ever larger instances, until its work is spent.
//!
//! Take a lock with two clients and no faults. That instance is the *origin*. Each instance in which `exclusion` holds
//! has *neighbours*, which are one *step* away:
//!
//! | instance | result | because |
//! |---|---|---|
//! | the origin | holds | a search, which the decoupled reduction wins |
//! | 3 clients | holds | a search by that reduction |
//! | a crash | violated | a search |
//! | a loss | holds | a search |
//! | a loss and a crash | violated | it has the run that was found with a crash |
//! | 3 clients and a crash | skipped | it could not be a smallest violation |
//! | 4 clients | undecided | its search has run out of work. It gets more when the cheaper instances are done |
//! | 2 losses | violated | a search |
//!
//! The [`Extent`] of `exclusion` is then: it holds with 3 clients and with a loss, it is violated with a crash and with 2
//! losses, and it is undecided with 4 clients.
//!
//! A step changes the *request* of an instance, and never the instance itself. So with 3 clients the faults and the time are
//! those that the model declares for 3 clients, as in the command `-p clients=3`.
//!
//! Every verdict comes from a search of an instance that has the runs in question. Work is counted in steps and calls, and
//! results are taken in the order in which their searches were chosen. So a growth is the same on every machine, and with
//! any number of threads.
//!
//! A [`Guide`] says which steps its user wants, and what follows from a violation.
//!
//! | file | question |
//! |---|---|
//! | `neighbours` | Which instances are one step away? |
//! | `configuration` | Which parameters, faults and network does an instance have? Which instance is larger? |
//! | `origin` | Where does a growth start, and how does an instance differ from that? |
//! | `candidate` | What is known of one instance, and how is it searched next? |
//! | `scheduler` | What follows from the results so far, and which instance is next? Which share searches it? |
//! | `probe`, `workers` | How does one search stay within its allowance of work? How do several run at once? |
//! | `extent` | What are the largest instances that hold, and the smallest that do not? |
//! | `smaller` | Where does a growth start again, if its origin is too large? |
//! | `outward`, `partial` | The guides of `check --grow`, and of a long check |

mod candidate;
mod configuration;
mod extent;
pub(crate) mod neighbours;
mod origin;
mod outward;
pub(super) mod partial;
mod probe;
mod scheduler;
mod smaller;
mod workers;

pub(crate) use self::candidate::{Candidate, Knowledge};
pub(crate) use self::extent::Extent;
pub(crate) use self::origin::{Origin, Start, Track};
pub(crate) use self::outward::{STEPS_DEFAULT, grow_outward};
pub(crate) use self::scheduler::{Growth, Guide, Reaction, Split, Step};
pub(crate) use self::workers::grow;
