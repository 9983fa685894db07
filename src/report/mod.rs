//! Reports: results in all formats for people and machines.
//!
//! Each format is a function that renders the account of a run as text. Nothing here writes to a stream or decides a
//! verdict. Text for terminals has colours, which the output stream strips when needed.
//!
//! | file | contains |
//! |---|---|
//! | `terminal/` | the results of checks and their counterexamples, as text |
//! | `formats/` | the report formats and their registry |
//! | `verdicts`, `grid` | the verdicts of a check in a few words; the table of a sweep |
//! | `followup/` | changes against a base, and further counterexamples |
//! | `assurance`, `statistics` | the assumptions and the numbers of a search |
//! | `traces/`, `comparison` | export formats of a trace; the difference of two traces |
//! | `viewer/` | the page that shows a run |
//! | `growth`, `simulation`, `variants`, `audit`, `incidents`, `logs`, `history` | the reports of other commands |
//! | `families`, `invitation` | the protocols by family; the bug that a new user is shown |
//! | `origin` | where the checked code comes from |
//! | `schema` | JSON Schemas of inputs and outputs |
//! | `mistakes` | errors in a spec |
//! | `catalogue/` | descriptions of protocols: on a terminal, as Markdown and as a site; a spec to start from |

mod assurance;
pub(crate) mod audit;
mod catalogue;
mod comparison;
mod families;
pub(crate) mod followup;
mod formats;
mod grid;
#[cfg(feature = "commands")]
pub(crate) mod growth;
#[cfg(feature = "histories")]
pub(crate) mod history;
#[cfg(feature = "commands")]
pub(crate) mod incidents;
#[cfg(feature = "commands")]
mod invitation;
pub(crate) mod logs;
mod mistakes;
pub(crate) mod origin;
pub(crate) mod schema;
mod searches;
pub(crate) mod simulation;
pub(crate) mod statistics;
mod terminal;
pub(crate) mod traces;
pub(crate) mod variants;
mod verdicts;
pub(crate) mod viewer;

#[cfg(feature = "commands")]
pub(crate) use catalogue::starter::STARTER_STATES_MAX;
pub(crate) use catalogue::starter::{starter, starter_from};
pub(crate) use catalogue::{pages, protocols};
#[cfg(feature = "cli")]
pub(crate) use catalogue::{site, site_pages};
pub(crate) use formats::format::{ReportFormat, find_format};
pub(crate) use formats::json;
pub(crate) use grid::sweeps_within;
pub use mistakes::mistakes;
pub(crate) use terminal::caveats::shared_caveats;
#[cfg(feature = "commands")]
pub(crate) use terminal::closing::closing_line;
#[cfg(feature = "commands")]
pub(crate) use terminal::code_file::{OWN_FOLDER, make_own_folder};
pub(crate) use terminal::detail::Layout;
pub use terminal::detail::{Detail, counterexample};
pub(crate) use terminal::failures::failure_report;
#[cfg(feature = "commands")]
pub(crate) use terminal::failures::{FailureLog, failure_reports, next_line};
pub(crate) use terminal::single::{Runs, single_report};
pub(crate) use terminal::table::{Table, status_word, total_line};
#[cfg(feature = "commands")]
pub(crate) use {
    catalogue::outline,
    comparison::labelled_comparison,
    formats::format::{INDEX_FORMAT, REPORT_FORMATS},
    formats::html::trace_page,
    formats::markdown::{Artifact, labelled_page, report_with_artifacts},
    invitation::invitation,
    terminal::edits::spec_edits,
    terminal::pass::pass_report,
    terminal::questions::{named_report, needing_fault, next_checks, see_also},
    terminal::start::families,
    terminal::summary::{larger_note, summary},
};

use crate::text;
pub(crate) use crate::text::shell::command_line;
pub(crate) use crate::text::visible::{cut, padded, visible, width};
pub(crate) use crate::text::{numbers, style};

/// Strips colours.
pub(crate) fn plain(text: &str) -> String {
    // `strip_str` would be compiled with this crate, and without optimisation it copies a table for each byte.
    let mut stream = anstream::StripStream::new(Vec::with_capacity(text.len()));
    std::io::Write::write_all(&mut stream, text.as_bytes()).expect("a vector takes all bytes");
    String::from_utf8_lossy(stream.as_inner()).into_owned()
}
