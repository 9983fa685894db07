//! For the tests and benches of the repository, which run checks without the command line.

use quorate_core::cluster::Entry;
use quorate_core::engine::Progress;

#[cfg(feature = "commands")]
pub use crate::cli::session::Session;
#[cfg(feature = "explorer")]
pub use crate::explorer::{Explorer, Offered};
#[cfg(feature = "python")]
pub use crate::external::loader::{Loader, Model};
pub use crate::project::{CheckPlan, Selection, Workspace};
pub use crate::report::json::traces_in;
pub use crate::report::pages::protocol_page;
pub use crate::report::schema::SCHEMAS;
pub use crate::report::viewer::{ASSETS, Diagram, Options, RunView, import_map, options, sha256_base64, svg};
pub use crate::report::{Detail, counterexample, mistakes};
use crate::report::{Layout, failure_report};
use crate::run::{Check, Search};
pub use crate::run::{CheckResult, Failure, Job, ReportOptions, RunOptions, Runner, WalkFinding, walk_check};
pub use crate::spec::{
    CheckRequest, Expected, Incident, Lock, ParsedSpec, Size, Source, parse, parse_project, read_mapping,
};

/// Runs a check without the passes that explain its result, by the full search unless the check names another.
pub fn run_check(check: &CheckRequest, entry: &dyn Entry, options: RunOptions, progress: &dyn Progress) -> CheckResult {
    Check::plain(Search::new(check, entry, options, progress)).run()
}

/// What the terminal says about the failures of a check, in full.
pub fn failures(result: &CheckResult) -> String {
    failure_report(result, Layout::of(Detail::Full))
}
