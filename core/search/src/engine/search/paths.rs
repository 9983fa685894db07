//! The paths to findings, even if a worker was lost with its share of the levels.
//!
//! Suppose that a search finds a violation at depth 20, and loses a worker at depth 23. The leader has the violating
//! states, but retracing needs the levels 0 to 19. So it computes them again alone, on disk, or else in memory.
//! They have the same states, so the path is the same.

use std::sync::Arc;

use quorate_system::system::PropertySet;

use super::super::disk::ScratchFile;
use super::super::distributed::fetching;
use super::super::exploration::{Ended, Limits, Path, Settings, StopReason, StopWhen};
use super::super::level::Level;
use super::super::retrace::{Target, retrace};
use super::super::space::SpaceResources;
use super::Search;

/// The smallest shortest path to each target. There is none if lost levels cannot be computed again.
pub(super) fn paths_to(search: &Search<'_>, targets: &[Option<&Target>]) -> Vec<Option<Path>> {
    if let Ok(paths) = fetching(|| retrace(search.system, &search.space.levels, targets)) {
        return paths;
    }

    search.progress.note("a worker's states are lost, so they are computed again to show the runs".to_owned());
    let level_count = targets.iter().flatten().map(|target| target.depth).max().unwrap_or_default();
    let disk = ScratchFile::new(&std::env::temp_dir()).ok();
    let mut levels = recompute_levels(search, level_count, disk.as_ref());
    // A full disk ends a search like a lack of memory.
    if disk.is_some() && matches!(levels, Err(Ended::Cut(StopReason::Memory))) {
        drop(disk);
        levels = recompute_levels(search, level_count, None);
    }

    let Ok(levels) = levels else {
        search.progress.note("a limit or a signal has ended that, so the findings have no runs".to_owned());
        return vec![None; targets.len()];
    };
    retrace(search.system, &levels, targets)
}

/// Computes the first levels of a search in this process. Like the confirmation of a violation, this gets the limit on
/// time afresh.
fn recompute_levels(
    search: &Search<'_>,
    level_count: usize,
    disk: Option<&Arc<ScratchFile>>,
) -> Result<Vec<Arc<Level>>, Ended> {
    let limits = Limits { states: None, depth: None, ..search.settings.limits };
    let settings = Settings { limits, stop_when: StopWhen::Never, remember_all: true, ..*search.settings };
    let room = SpaceResources { memory: search.space.resources.memory, disk, poll: &|| Ok(()) };
    room.memory.note_freed();

    let mut again = Search::new(search.system, &settings, search.progress, room);
    again.is_first = false;
    again.wanted = PropertySet::EMPTY;
    again.open = PropertySet::EMPTY;
    // The leader's own share of the old levels is still in memory.
    again.space.budget_bytes = again.space.budget_bytes.saturating_sub(search.space.effort().level_bytes);

    again.begin();
    while again.space.levels.len() < level_count {
        if let Some(ended) = again.advance() {
            return Err(ended);
        }
    }
    Ok(std::mem::take(&mut again.space.levels))
}
