//! Is the page about the code that is on the disk?
//!
//! A server has one *revision* of the models. When a file is saved it ends, and the next one takes over its port. The page
//! always has a request waiting, so it learns of that before the new code has loaded.
//!
//! A program in Rust that was started directly has no successor. It only notices that it is older than its sources.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant, SystemTime};

use serde::Serialize;

use crate::program::Launch;

/// How long a request waits for a change. A browser has few connections for all its tabs.
const WAIT_MAX: Duration = Duration::from_secs(1);
const WAIT_INTERVAL: Duration = Duration::from_millis(20);

/// The code of the protocols that a server has loaded.
pub(super) struct Revision<'c> {
    pub(super) id: String,
    /// Why the models could not be loaded.
    pub(super) error: Option<&'c str>,
    pub(super) is_current: &'c (dyn Fn() -> bool + Sync),
}

/// A revision as the page receives it.
#[derive(Serialize)]
pub(super) struct RevisionReply<'r> {
    id: &'r str,
    error: Option<&'r str>,
    /// Whether a file has changed, so that another revision will follow.
    is_superseded: bool,
    /// A source file that is newer than this program, if none will follow.
    outdated: Option<String>,
}

impl Revision<'_> {
    /// Why the API cannot answer for the protocols as they are now, if it cannot.
    pub(super) fn objection(&self) -> Option<&str> {
        if (self.is_current)() { self.error } else { Some("the model has just changed; try again") }
    }

    /// The reply to a page that has the revision `known`. If that is this one, it waits a while for the server to end.
    pub(super) fn reply(&self, known: &str, stopping: &AtomicBool) -> RevisionReply<'_> {
        let deadline = Instant::now() + WAIT_MAX;
        while known == self.id && !stopping.load(Ordering::Relaxed) && Instant::now() < deadline {
            std::thread::park_timeout(WAIT_INTERVAL);
        }

        let outdated = BUILD.as_ref().and_then(Build::newer_source).map(|file| file.display().to_string());
        RevisionReply { id: &self.id, error: self.error, is_superseded: !(self.is_current)(), outdated }
    }
}

/// It is read once, because a new build replaces the files of this one.
static BUILD: LazyLock<Option<Build>> = LazyLock::new(Build::of_this_program);

/// When cargo has built this program, and from what.
struct Build {
    time: SystemTime,
    sources: Vec<PathBuf>,
}

impl Build {
    /// Cargo lists the sources beside the program, as a rule for `make`. `None` if the command follows them itself.
    fn of_this_program() -> Option<Self> {
        if Launch::received().is_some_and(|launch| launch.exploring.is_some()) {
            return None;
        }

        let program = std::env::current_exe().ok()?;
        let rules = std::fs::read_to_string(program.with_extension("d")).ok()?;
        let (_, sources) = rules.lines().next()?.split_once(": ")?;
        let sources = shlex::split(sources)?.into_iter().map(PathBuf::from);
        let sources = sources.filter(|file| file.extension().is_some_and(|extension| extension == "rs")).collect();
        Some(Self { time: modified(&program)?, sources })
    }

    fn newer_source(&self) -> Option<&PathBuf> {
        self.sources.iter().find(|file| modified(file).is_some_and(|time| time > self.time))
    }
}

fn modified(file: &Path) -> Option<SystemTime> {
    file.metadata().ok()?.modified().ok()
}
