//! Runs and judges checks. The command line, [`assert_spec!`](crate::assert_spec) and the explorer all use this module.
//!
//! ```no_run
//! # const CATALOGUE: &[&dyn quorate::cluster::Entry] = &[];
//! use quorate::project::{Selection, Workspace};
//! use quorate::run::{Job, Runner};
//!
//! let selected = Selection::default().load(Workspace::new(CATALOGUE, ".".as_ref()), &mut |note| eprintln!("{note}"))?;
//! for checked in Runner::of(&selected).run(&Job::all(&selected), &mut |_, _| {}) {
//!     print!("{}", quorate::report::failures(&checked));
//! }
//! # Ok::<(), quorate::project::Error>(())
//! ```
//!
//! | file | contains |
//! |---|---|
//! | `runner`, `board`, `interrupt`, `memory` | many checks at once; their progress; ending them; their default memory limit |
//! | `search`, `walks`, `checked` | one check by exhaustive search or by random walks; its result |
//! | `judge`, `warning`, `untested`, `restrictions` | comparing results with expectations; what a check has not tested |
//! | `census` | why a check is large, and what its model may have overlooked |
//! | `variants`, `audit` | whether deviations break what they should; how much a green spec proves |
//! | `share`, `worker`, `remote` | dividing a run among runners; checks and results as data for another process |
//! | `checkpoints`, `locks` | what a run writes besides its reports |

pub mod audit;
mod board;
mod census;
mod checked;
pub(crate) mod checkpoints;
mod interrupt;
mod judge;
pub(crate) mod locks;
mod memory;
mod remote;
mod restrictions;
mod runner;
mod search;
pub mod share;
mod untested;
pub mod variants;
mod walks;
mod warning;
pub(crate) mod worker;

pub(crate) use board::Live;
pub use board::{Board, Job};
pub use checked::{Checked, Conclusion, Outcome};
pub(crate) use interrupt::Hurry;
pub use judge::{Failure, counts, judge};
pub use restrictions::restrictions;
pub use runner::{Listener, Runner, Update};
pub(crate) use search::{Hardware, Policy, search_with};
pub use search::{RunOptions, left_behind, search};
pub(crate) use walks::{PCT_DEPTH, take_walks};
pub use walks::{ReportOptions, Simulated, WalkFinding, Walked, run_walks};
pub use warning::Warning;
