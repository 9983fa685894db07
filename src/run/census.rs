//! Why a check is large, and what its model may have overlooked.

use std::time::{Duration, Instant};

use super::checked::CheckOutcome;
use crate::cluster::{AnyCluster, Entry};
use crate::engine::{Decisions, Ended, Limits, Method, Paths, Progress, Settings, Silent, StopReason, StopWhen, visit};
use crate::model::Reductions;
use crate::spec::CheckRequest;
use crate::system::{Caveat, Census, Explain};

/// The states of the search that gives a census if the check itself has not: on workers, or without the full search.
const PROBE_STATES: u64 = 100_000;
/// The time for that search. Compiled code needs a fraction of a second, so its report does not depend on the machine.
const PROBE_TIME: Duration = Duration::from_secs(20);
/// The [`PROBE_TIME`] of a model in another process, and of a check that must end now.
const PROBE_TIME_BRIEF: Duration = Duration::from_millis(500);

/// The time for the walks that separate growing fields from bounded ones. Compiled code needs a fraction of a second, so
/// its report does not depend on the machine.
const GROWTH_TIME: Duration = Duration::from_secs(20);
/// The [`GROWTH_TIME`] of a model in another process, whose steps are much slower.
const GROWTH_TIME_OF_FILES: Duration = Duration::from_secs(1);
/// A search that is interrupted after fewer steps has only just begun.
const STALLED_STEPS: u64 = 10_000;

/// Which checks get a census. Unless it is none, all get notes on oversights.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum CensusOf {
    #[default]
    None,
    /// Those that stall.
    Limited,
    All,
}

impl CheckOutcome {
    /// Whether a limit on states, depth, time or memory has ended the search, or a signal a large one.
    pub(crate) fn has_stalled(&self) -> bool {
        has_stalled(&self.decisions)
    }
}

fn has_stalled(decisions: &Decisions) -> bool {
    use StopReason::{Depth, Interrupted, Memory, States, Time};
    match decisions.first().ended {
        // It is not meant to see all states.
        _ if decisions.first().method == Method::Scenario => false,
        Ended::Cut(Interrupted) => decisions.statistics().generated >= STALLED_STEPS,
        ended => matches!(ended, Ended::Cut(States | Depth | Time | Memory)),
    }
}

impl CensusOf {
    /// The notes on oversights, after a search of `system`.
    pub(super) fn notes(self, check: &CheckRequest, system: &dyn Explain, found: &Decisions) -> Vec<Caveat> {
        if self == Self::None {
            return Vec::new();
        }
        // A deviation may well leave a message without effect.
        let oversights = system.oversights(found.has_seen_all() && check.instance.deviations.is_empty());
        oversights.into_iter().map(Caveat::from).collect()
    }

    /// The census after a search of `system`, if the check gets one.
    pub(super) fn take(
        self,
        check: &CheckRequest,
        entry: &dyn Entry,
        system: &dyn Explain,
        found: &Decisions,
        progress: &dyn Progress,
    ) -> Option<Census> {
        let is_read = has_stalled(found) && !(check.undecided_allowed && check.place.is_some());
        if self == Self::None || self == Self::Limited && !is_read {
            return None;
        }
        let distinct = found.statistics().distinct;
        let is_probed = found.first().method != Method::Full || distinct > PROBE_STATES;
        let census = system.census(found.has_seen_all().then_some(distinct));
        let progress = if progress.interrupted() { &Silent } else { progress };
        let mut census = census.or_else(|| is_probed.then(|| probe(check, entry, found, progress))?)?;
        // A step of programs may start processes. The walks need a new system, whose numbers do not depend on threads.
        if !census.growing.is_empty()
            && check.programs.is_none()
            && let Ok(unused) = entry.build_for(&[], &check.instance, Reductions::NONE)
        {
            let time = if entry.file().is_some() { GROWTH_TIME_OF_FILES } else { GROWTH_TIME };
            let started = Instant::now();
            AnyCluster::drop_bounded(&*unused, &mut census, &|| started.elapsed() < time);
        }
        Some(census)
    }
}

/// Takes a census in a small full search of its own, after a check has `found` its results in another way.
fn probe(check: &CheckRequest, entry: &dyn Entry, found: &Decisions, progress: &dyn Progress) -> Option<Census> {
    let must_end = matches!(found.first().ended, Ended::Cut(StopReason::Time | StopReason::Interrupted));
    let time = if must_end || entry.file().is_some() { PROBE_TIME_BRIEF } else { PROBE_TIME };

    let system = entry.build_reduced(&check.instance, check.reductions).ok()?;
    let limits = Limits { states: Some(PROBE_STATES), depth: None, time: Some(time), ..check.limits };
    let settings =
        Settings { threads: 1, limits, paths: Paths::None, stop_when: StopWhen::Never, ..Settings::default() };
    let search = visit(&*system, &settings, progress);
    system.census((search.ended == Ended::Complete).then_some(search.statistics.distinct))
}
