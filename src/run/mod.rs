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
//! | `runner`, `board`, `claims`, `interrupt`, `memory` | many checks at once; their progress and their proofs so far; ending them; their default memory limit |
//! | `search`, `walks`, `checked`, `unsupported` | one check by exhaustive search or by random walks; its result; a limit of the tool |
//! | `judge`, `confirm`, `hints`, `untested`, `restrictions` | comparing results with expectations; what a check has not tested |
//! | `rank` | which finding is the worst |
//! | `faults` | a run or another check that shows a fault, if the counterexamples do not |
//! | `census`, `remedies` | why a check is large, and what its model may have overlooked; the settings that may help |
//! | `growth` | how far properties hold beyond an instance, for `--grow`, long checks, `audit` and `against` |
//! | `variants`, `audit`, `breakage` | whether deviations break what they should; how much a green spec proves; the rule of both |
//! | `against`, `causes`, `source` | what has changed since a base; further counterexamples; a model with edited source |
//! | `share`, `worker`, `remote` | dividing a run among runners; checks and results as data for another process |
//! | `checkpoints`, `locks` | what a run writes besides its reports |

pub(crate) mod against;
pub mod audit;
mod board;
mod breakage;
pub(crate) mod causes;
mod census;
mod checked;
pub(crate) mod checkpoints;
mod claims;
mod confirm;
#[cfg(feature = "explorer")]
pub(crate) mod faults;
pub(crate) mod growth;
mod hints;
mod interrupt;
mod judge;
pub(crate) mod locks;
mod memory;
mod rank;
pub(crate) mod remedies;
mod remote;
mod restrictions;
mod runner;
mod search;
pub mod share;
pub(crate) mod source;
mod unsupported;
mod untested;
pub mod variants;
mod walks;
pub(crate) mod worker;

pub(crate) use against::Followup;
pub(crate) use board::Live;
pub use board::{Board, Job};
pub(crate) use checked::{CheckConclusion, CheckOutcome, CheckResult, Denial, is_proved};
pub(crate) use claims::Claims;
pub(crate) use hints::{commands_for_untested, note_on_size, note_on_time};
pub(crate) use interrupt::Hurry;
pub use judge::Failure;
pub(crate) use judge::{failures_of, lockable_counts};
pub(crate) use rank::{Rank, by_importance};
pub(crate) use restrictions::restrictions_of;
pub use runner::Runner;
pub(crate) use runner::{EventListener, RunEvent};
pub use search::RunOptions;
pub(crate) use search::{Hardware, Policy, abandoned, search_with};
pub(crate) use unsupported::Unsupported;
pub(crate) use walks::{NotWalked, PCT_DEPTH, WalkResult, take_walks, walk_check};
pub use walks::{ReportOptions, WalkFinding, Walked};

pub use crate::compat::results::{Checked, Conclusion, Outcome, Simulated};
pub use crate::compat::run::*;
pub use crate::compat::warning::Warning;
