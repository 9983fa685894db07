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
//! Every verdict comes from a search of an instance that has the runs in question. Work is counted in steps and calls, and
//! results are taken in the order in which their searches were chosen. So a growth is the same on every machine, and with
//! any number of threads.
//!
//! A [`Guide`] says which steps its user wants, and what follows from a violation.
//!
//! | file | question |
//! |---|---|
//! | `neighbours` | Which instances are one step away? |
//! | `point` | Which instance is larger, and which has all runs of another? |
//! | `candidate` | What is known of one instance, and how is it searched next? |
//! | `chart` | What follows from the results so far, and which instance is next? |
//! | `probe`, `lanes` | How does one search keep to its work? How do several run at once? |
//! | `extent` | What are the largest instances that hold, and the smallest that do not? |
//! | `outward`, `partial` | The guides of `check --grow`, and of a long check |

mod candidate;
mod chart;
mod extent;
mod lanes;
pub(super) mod neighbours;
mod outward;
pub(super) mod partial;
mod point;
mod probe;

pub(crate) use self::candidate::{Candidate, Knowledge, Origin, Start, Track};
pub(crate) use self::chart::{Growth, Guide, Reaction, Step};
pub(crate) use self::extent::Extent;
pub(crate) use self::lanes::grow;
pub(crate) use self::outward::{STEPS_DEFAULT, grow_outward};
pub(crate) use self::probe::{Means, WORK_DEFAULT, WORK_UNIT};
