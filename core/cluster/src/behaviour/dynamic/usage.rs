//! What the steps of one search have used of a dynamic protocol.
//!
//! It belongs to the search and not to the protocol's processes, which also serve other checks.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use quorate_system::running::caught;
use quorate_system::store::table::Table;
use quorate_system::system::{Caveat, Oversight, Value};

use crate::dynamic::memo::Memoised;
use crate::dynamic::{Effect, Outcome, Term};

#[derive(Default)]
pub(super) struct Usage {
    /// By probe. Most calls reach only known probes, and take no lock.
    is_reached: Table<()>,
    seen: Mutex<Seen>,
}

#[derive(Default)]
struct Seen {
    reached: BTreeSet<u32>,
    /// By role and range: the smallest node and timer.
    durations: BTreeMap<(&'static str, Duration, Duration), (usize, Term)>,
    caveats: BTreeSet<Caveat>,
    withholds_races: bool,
}

impl Usage {
    fn seen(&self) -> MutexGuard<'_, Seen> {
        self.seen.lock()
    }

    pub(super) fn add(&self, role: &'static str, node: usize, outcome: &Outcome) {
        for probe in &outcome.reached {
            self.is_reached.get_or_set(*probe as usize, || _ = self.seen().reached.insert(*probe));
        }
        for caveat in outcome.caveats() {
            self.seen().caveats.insert(caveat.clone());
        }
        for effect in &outcome.effects {
            if matches!(effect, Effect::WithholdsRaces) {
                self.seen().withholds_races = true;
            }
            if let Effect::SetTimer(timer, range) = effect
                && !range.end.is_zero()
            {
                let mut seen = self.seen();
                let new = (node, timer.clone());
                let known = seen.durations.entry((role, range.start, range.end)).or_insert_with(|| new.clone());
                *known = new.min(known.clone());
            }
        }
    }

    pub(super) fn caveats(&self) -> Vec<Caveat> {
        self.seen().caveats.iter().cloned().collect()
    }

    pub(super) fn withholds_races(&self) -> bool {
        self.seen().withholds_races
    }

    /// The code that no step has reached, and without `is_timed` the durations of timers.
    pub(super) fn unused(&self, code: &Memoised, is_timed: bool) -> Vec<Oversight> {
        let seen = self.seen();
        let reached: Vec<u32> = seen.reached.iter().copied().collect();
        let never_ran = caught(|| code.code.unreached(&reached)).unwrap_or_default();
        let ignored = seen.durations.iter().filter(|_| !is_timed).map(|((role, low, high), (node, timer))| {
            let timer = code.label(Some(*node), timer).unwrap_or_else(|| Value::of(timer).to_string());
            let [min_ms, max_ms] = [low, high].map(|time| time.as_millis() as u64);
            Oversight::IgnoredDuration { role: (*role).to_owned(), timer, min_ms, max_ms }
        });
        never_ran.into_iter().map(Oversight::NeverRan).chain(ignored).collect()
    }
}
