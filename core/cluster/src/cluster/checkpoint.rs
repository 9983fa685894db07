//! The tables of a cluster as numbers: version 2 of the checkpoint format.

use quorate_system::system::{LaneKind, RestoreError};

use super::nodes::Reader;
use super::steps::Steps;
use super::words::Words;
use crate::behaviour::Declaring;
use crate::model::{Countdown, InFlightAcrossSides, InFlightAtCrash};

/// The version of the transition rules, saved with the number of nodes. It is 0 in checkpoints that predate it.
const RULES: u32 = 9;
/// Up to this version, the representative of an orbit was chosen by number. A resumed search keeps doing so.
const RULES_BY_NUMBER: u32 = 2;
const RULES_SHIFT: u32 = 24;
const SHORTCUTS_SHIFT: u32 = 20;

/// All tables. The first number has the version of the rules, the shortcuts that were taken, and the number of nodes.
pub(super) fn save(steps: &Steps) -> Vec<u32> {
    let words = steps.words();
    let rules =
        if steps.judge().orbits().is_some_and(|orbits| orbits.orders_by_number()) { RULES_BY_NUMBER } else { RULES };
    let mut out =
        vec![words.rules().node_count() as u32 | steps.shortcuts().bits() << SHORTCUTS_SHIFT | rules << RULES_SHIFT];
    words.save(&mut out);
    out
}

/// Fills the tables of a new cluster.
pub(super) fn restore(steps: &Steps, saved: &[u32]) -> Result<(), RestoreError> {
    let words = steps.words();
    // This creates the first values of each table, as it did in the saved run.
    words.initial();
    let mut reader = Reader(saved);
    let head = reader.one()?;
    if let Some(orbits) = steps.judge().orbits().filter(|_| head >> RULES_SHIFT <= RULES_BY_NUMBER) {
        orbits.order_by_number();
    }
    steps.shortcuts().add_bits((head & ((1 << RULES_SHIFT) - 1)) >> SHORTCUTS_SHIFT);
    if (head & ((1 << SHORTCUTS_SHIFT) - 1)) as usize != words.rules().node_count() {
        return Err(RestoreError::ProtocolChanged);
    }
    words.restore(reader)
}

/// Whether the saved states are still valid under the current rules. Version 0 handled time differently and did not
/// save which messages were stale. Before version 2 a crash lost at most one save. Version 4 corrected timeouts, calls
/// between tasks, and the deadlocks that assumptions made. Version 5 gave databases a clock, and let calls fail to any
/// server that is down. It also changed the sessions of ZooKeeper, which alone has ordered connections. Version 6 counts
/// the deadlines of stores down. Version 7 corrected those after a pause, the end of sessions, and the assumption about resends.
/// Since version 8 a request postpones the notice of a session across a partition. Version 9 changed the defaults of the
/// stores in Python.
pub(super) fn follows_rules_of(words: &Words, saved: &[u32]) -> bool {
    let rules = words.rules();
    let outline = words.graphs().behaviour().outline();
    let version = saved.first().map_or(RULES, |first| first >> RULES_SHIFT);
    let as_before_1 = rules.environment().timing().is_none() && !rules.drops_stale();
    let as_before_2 = rules.targets().loose_saves.iter().all(|most| *most <= 1);
    let as_before_4 = !rules.has_timeouts() && outline.marks.is_empty() && outline.assumptions.is_empty();
    let lanes = words.graphs().behaviour().declaring().map(Declaring::lanes).unwrap_or_default();
    let as_before_5 = outline.servers.iter().all(|(server, _)| !rules.targets().crashing[*server]);
    let as_before_6 = !rules.targets().counting_down.contains(&true);
    let environment = rules.environment();
    let has_sessions = outline.countdowns.iter().any(|(_, countdown)| *countdown == Countdown::ForSessions);
    let assumes_resends = environment.assume.iter().any(|name| outline.retry_bound == Some(name));
    let loses_at_once = environment.crashes.in_flight == InFlightAtCrash::Lost
        || environment.partitions.in_flight == InFlightAcrossSides::Lost;
    let has_other_times = !as_before_6 && (has_sessions || environment.pauses.total.allows_any());
    let as_before_7 = !(has_other_times || assumes_resends && loses_at_once);
    let as_before_8 = as_before_6 || !(has_sessions && environment.partitions.total.allows_any());
    let as_before_9 = lanes.iter().all(|lane| lane.kind != LaneKind::Store);
    (version >= 1 || as_before_1)
        && (version >= 2 || as_before_2)
        && (version >= 4 || as_before_4)
        && (version >= 5 || as_before_5 && outline.ordered.is_empty())
        && (version >= 6 || as_before_6)
        && (version >= 7 || as_before_7)
        && (version >= 8 || as_before_8)
        && (version >= 9 || as_before_9)
}
