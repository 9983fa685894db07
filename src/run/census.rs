//! Why a check is large, and what its model may have overlooked.

use std::time::Duration;

use super::checked::{Checked, Outcome};
use super::warning::Warning;
use crate::cluster::Entry;
use crate::engine::{Ended, Exploration, Limits, Method, Paths, Progress, Settings, StopReason, StopWhen, explore};
use crate::spec::Check;
use crate::system::{Census, Explain};

/// The search that gives a census if the check itself has not: on workers, or without the full search.
const PROBE: Limits =
    Limits { states: Some(100_000), depth: None, time: Some(Duration::from_secs(2)), memory_bytes: None };

/// Which checks get a census. Unless it is none, all get notes on oversights.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum CensusOf {
    #[default]
    None,
    /// Those that reach a limit.
    Limited,
    All,
}

impl Checked {
    /// The values that its search has produced. [`Runner::of`](super::Runner::of) counts them if a limit is reached.
    pub fn census(&self) -> Option<Census> {
        self.check.census()
    }
}

impl Outcome {
    /// Whether a limit on states, depth, time or memory has ended the search.
    pub(crate) fn has_reached_limit(&self) -> bool {
        has_reached_limit(&self.exploration)
    }
}

fn has_reached_limit(exploration: &Exploration) -> bool {
    use StopReason::{Depth, Memory, States, Time};
    matches!(exploration.ended, Ended::Cut(States | Depth | Time | Memory))
}

impl CensusOf {
    /// Adds the census and the notes to a check whose search of `system` has ended.
    pub(super) fn add(
        self,
        check: &mut Check,
        entry: &dyn Entry,
        system: &dyn Explain,
        found: &Exploration,
        progress: &dyn Progress,
    ) {
        if self == Self::None {
            return;
        }
        let is_complete = found.has_seen_all() && found.method() == Method::Full;
        // A deviation may well leave a message without effect.
        let oversights = system.oversights(is_complete && check.instance.deviations.is_empty());
        let warnings: Vec<Warning> =
            check.warnings().into_iter().chain(oversights.into_iter().map(Warning::Oversight)).collect();
        check.set_warnings(&warnings);
        let is_read = has_reached_limit(found) && !(check.undecided_allowed && check.place.is_some());
        if self == Self::All || is_read {
            let census = system.census(is_complete.then_some(found.statistics.distinct));
            let is_probed =
                found.method() != Method::Full || found.statistics.distinct > PROBE.states.unwrap_or_default();
            if let Some(census) = census.or_else(|| is_probed.then(|| probe(check, entry, progress))?) {
                check.set_census(&census);
            }
        }
    }
}

fn probe(check: &Check, entry: &dyn Entry, progress: &dyn Progress) -> Option<Census> {
    let system = entry.build_for(&[], &check.instance, check.reductions).ok()?;
    let limits = Limits { memory_bytes: check.limits.memory_bytes, ..PROBE };
    let settings =
        Settings { threads: 1, limits, paths: Paths::None, stop_when: StopWhen::Never, ..Settings::default() };
    let found = explore(&*system, &settings, progress);
    system.census(found.has_seen_all().then_some(found.statistics.distinct))
}
