//! Lines of the user's code.

use std::backtrace::Backtrace;
use std::fmt;
use std::panic::Location;
use std::path::{Path, absolute};

use quorate::model::Refusal;

/// A call in the source, as `#[track_caller]` gives it.
pub(crate) type Site = &'static Location<'static>;

/// Parts of the paths of the standard library and of dependencies.
const FOREIGN: [&str; 4] = ["/rustc/", "/rustlib/", "/registry/src/", "/git/checkouts/"];

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Place {
    file: String,
    line: u32,
}

impl Place {
    /// The innermost line of the user's code in the running task. `None` without debug information.
    pub(super) fn on_stack() -> Option<Self> {
        Self::in_backtrace(&Backtrace::force_capture().to_string())
    }

    /// The standard library offers the frames only as text.
    fn in_backtrace(text: &str) -> Option<Self> {
        let is_scheduler = |line: &str| line.contains("tokio::runtime::task::") || line.contains("/src/runtime/task/");
        let own = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
        text.lines().take_while(|line| !is_scheduler(line)).find_map(|line| {
            let (rest, _column) = line.trim_start().strip_prefix("at ")?.rsplit_once(':')?;
            let (file, line) = rest.rsplit_once(':')?;
            let path = absolute(file).ok()?;
            let whole = path.to_string_lossy().replace('\\', "/");
            let is_users = !path.starts_with(&own) && !FOREIGN.iter().any(|part| whole.contains(part));
            is_users.then_some(Self { file: file.trim_start_matches("./").to_owned(), line: line.parse().ok()? })
        })
    }

    pub(crate) fn locate(self, refusal: Refusal) -> Refusal {
        refusal.at(self.file, self.line)
    }
}

impl From<Site> for Place {
    fn from(site: Site) -> Self {
        Self { file: site.file().to_owned(), line: site.line() }
    }
}

/// The file of a dependency starts with the name of its crate.
impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let in_registry = self.file.split_once("/registry/src/").and_then(|(_, rest)| rest.split_once('/'));
        write!(f, "{}:{}", in_registry.map_or(&*self.file, |(_, file)| file), self.line)
    }
}

/// Whether a site is in this crate.
pub(crate) fn is_own(site: Site) -> bool {
    const FOLDER: &str = file!().split_at(file!().len() - "task/place.rs".len()).0;
    site.file().starts_with(FOLDER)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_frame_of_the_user_within_the_task_is_found() {
        let frames =
            |files: &[&str]| files.iter().map(|file| format!("  7: f\n     at {file}:12:5\n")).collect::<String>();
        let own = concat!(env!("CARGO_MANIFEST_DIR"), "/src/task/stop.rs");
        let library = "/c/registry/src/i/redis-1/src/a.rs";
        let scheduler = "/c/registry/src/i/tokio-1/src/runtime/task/a.rs";
        let found = Place::in_backtrace(&frames(&["/rustc/1/a.rs", own, library, "./app/a.rs", "./app/b.rs"]));
        assert_eq!(found.map(|place| place.to_string()).as_deref(), Some("app/a.rs:12"));
        assert_eq!(Place::in_backtrace(&frames(&[library, scheduler, "./app/main.rs"])), None);
    }
}
