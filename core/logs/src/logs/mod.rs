//! Checks whether a protocol allows what a running system did.
//!
//! A line of a log says something about one step or one state of a node. The log is
//! *accepted* if some run of the protocol has all these steps and states, in the order of the lines. It is *rejected*
//! only after a complete search found no such run, or if it violates a property. `docs/logs.md` describes the formats.
//!
//! ```no_run
//! use quorate_logs::logs::{Log, LogError, Mapping, Model, Verdict, check};
//! use quorate_trace::trace::Bounds;
//!
//! # fn test(entry: &dyn quorate_cluster::cluster::Entry, instance: &quorate_cluster::cluster::Instance) -> Result<(), LogError> {
//! let model = Model::new(entry, instance, Mapping::default())?;
//! let log = Log::parse(&model, r#"{"node": "server0", "timer": "Election"}"#)?;
//! assert_eq!(check(&model, &log, 100_000, &Bounds::NONE).verdict, Verdict::Accepted);
//! # Ok(())
//! # }
//! ```
//!
//! To translate a log in Rust instead of with a [`Mapping`], pass the translated lines to [`Log::from_json`].
//!
//! The search fills a gap with steps that bring the nodes nearer to the next logged state, or lead to a new state of a
//! node or a new message. A long log gets up to three attempts. The first loses a message after 512 lines, and forgets
//! old states. The second loses it after 8,192 lines, and searches old states completely if there are few. The third
//! loses nothing, and forgets states only after a complete search. An attempt follows if the one before it found no run
//! and may have lost one.
//!
//! | file | contains |
//! |---|---|
//! | `search` | the search for a run that explains a log |
//! | `scenario` | the search for a violation among the runs that fit a few lines |
//! | `breach` | logged states that violate a property by themselves |
//! | `mismatch`, `misspelling`, `unseen`, `advice` | why a line is not explained; its unknown names and values; parameters that explain it |
//! | `compare`, `coverage` | the search for a run of an implementation that a model cannot follow; what it leaves out |
//! | `template`, `vocabulary`, `contents` | a mapping to begin with; the names that a protocol uses; its fields with nodes |
//! | `history` | the linearizability of recorded calls |
//! | `log`, `reader`, `lines`, `place` | a log and its order; reading it; storing its lines; where they are |
//! | `model` | the steps that explain a line, and those that need no line |
//! | `mapping`, `line` | from the fields of a line to what it says; the rules that are unused or misspelt |
//! | `spelling` | whether one name is a misspelling of another |
//! | `pattern` | partial descriptions of values |
//! | `text`, `error` | from bytes to fields; why a log cannot be checked |

mod advice;
mod breach;
mod compare;
mod contents;
mod coverage;
mod error;
pub mod history;
mod line;
mod lines;
mod log;
pub mod mapping;
mod mismatch;
mod misspelling;
mod model;
mod pattern;
mod place;
mod reader;
mod scenario;
mod search;
mod spelling;
mod template;
mod text;
mod unseen;
mod vocabulary;

pub use advice::advice;
pub use breach::Breach;
pub use compare::{Comparison, PairedStep, compare};
pub use error::LogError;
pub use line::Event;
pub use log::Log;
#[doc(inline)]
pub use mapping::Mapping;
pub use mismatch::{Candidate, Mismatch};
pub use model::Model;
pub use pattern::{Difference, FieldPath};
pub use place::Place;
pub use reader::Skipped;
pub use scenario::Scenario;
pub use scenario::{Misfit, ScenarioError, search_along};
pub use search::{Outcome, Stall, Verdict, check, check_watched};
pub use template::template;
pub use unseen::Unseen;
