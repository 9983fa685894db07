//! Which deadlocks does expanding a state not reveal?
//!
//! The expansion finds the states in which only faults can happen. Two other kinds need a pass over the levels:
//!
//! - A client resends a request forever, and the server refuses it each time. These steps are *idle*: they change no
//!   node. A state from which only idle steps follow is a deadlock.
//! - A server ignores a request until it is ready. The search keeps the request in flight, but it may have arrived too
//!   early, and be gone: it was *missed*. The *cautious* system has the same states, and does not rely on such a
//!   message. A deadlock that only it has is *suspected*, and a second search decides.

use std::sync::Arc;

use quorate_system::cancel;
use quorate_system::parallel;
use quorate_system::system::{
    Explain, GaveUp, PropertySet, SecondSearch, Successors, Word, deadlocked, try_deadlocked,
};

use super::super::exploration::{Finding, Paths, StopReason};
use super::super::level::{Chunk, Level};
use super::super::liveness::Watch;
use super::super::retrace::Target;
use super::Search;
use super::idle_limit::IdleLimit;
use super::paths::paths_to;
use super::standstill::is_standstill;

/// A deadlock, and the properties that it violates.
type Deadlock = (PropertySet, Box<[Word]>);

/// What the tests of some states have shown.
#[derive(Default)]
struct Tested {
    found: Vec<Deadlock>,
    /// The states of the tests that gave up.
    wasted_count: usize,
}

impl Search<'_> {
    /// Finds the nearest deadlock of each property in `open`. Returns the suspected ones among the others. `second` is
    /// `None` if missed messages play no part.
    ///
    /// A state counts as no deadlock if its idle steps lead to more states than `limit` allows.
    pub(super) fn decide_deadlocks(
        &self,
        levels: &[Arc<Level>],
        second: Option<&dyn SecondSearch>,
        limit: IdleLimit,
        mut open: PropertySet,
        findings: &mut [Option<Finding>],
    ) -> Result<PropertySet, StopReason> {
        let watch = self.watch(0);
        let mut suspected = PropertySet::EMPTY;
        let mut wasted_so_far = 0;

        for (depth, level) in levels.iter().enumerate() {
            if open.is_empty() {
                break;
            }

            let idle_max = limit.after_wasting(wasted_so_far);
            // Every deadlock is one in the cautious system too, so one pass serves both.
            let Tested { mut found, wasted_count } = match second {
                Some(second) => {
                    deadlocks(second.cautious(), level, open, idle_max, &watch, &|state| !second.surely_goes_on(state))?
                }
                None => deadlocks(self.system, level, open, idle_max, &watch, &|state| {
                    self.system.internals().idling.may_idle(state)
                })?,
            };
            wasted_so_far += wasted_count;

            if let Some(second) = second {
                suspected = suspected.union(self.keep_real(&mut found, second, idle_max, &watch)?);
            }

            found.retain(|(properties, state)| !properties.is_empty() && is_standstill(self.system, state));

            let violated = found.iter().fold(PropertySet::EMPTY, |all, (properties, _)| all.union(*properties));
            for property_ix in violated.iter() {
                findings[property_ix] = Some(self.deadlock_finding(&found, depth, property_ix));
            }
            open = open.without(violated);
            watch.check()?;
        }
        Ok(suspected.intersection(open))
    }

    /// Reduces each deadlock of the cautious system to the properties that it violates in the searched one. Returns the
    /// properties of the states in which a missed message may explain a difference.
    fn keep_real(
        &self,
        found: &mut [Deadlock],
        second: &dyn SecondSearch,
        idle_max: usize,
        watch: &Watch<'_>,
    ) -> Result<PropertySet, StopReason> {
        let mut suspected = PropertySet::EMPTY;
        for (properties, state) in found {
            watch.check_time()?;
            let real = deadlocked(self.system, state, *properties, idle_max, &mut Successors::default());

            // `suspect` also makes the second search track the messages that may be missed in this state.
            if real != *properties && second.suspect(state) {
                suspected = suspected.union(*properties);
            }
            *properties = real;
        }
        Ok(suspected)
    }

    /// The violation of a property by some of the deadlocks at `depth`, with the smallest path to any of them.
    fn deadlock_finding(&self, found: &[Deadlock], depth: usize, property_ix: usize) -> Finding {
        let violating = found.iter().filter(|(properties, _)| properties.contains(property_ix));
        let target = Target { depth, states: violating.map(|(_, state)| state.clone()).collect() };

        let retraced = (self.settings.paths != Paths::None).then_some(&target);
        Finding { depth: depth as u32, path: paths_to(self, &[retraced]).remove(0) }
    }
}

/// The deadlocks of a level that violate an `open` property. `candidate` is a quick test, which spares most states the
/// search along their idle steps.
fn deadlocks(
    system: &dyn Explain,
    level: &Level,
    open: PropertySet,
    idle_max: usize,
    watch: &Watch<'_>,
    candidate: &(dyn Fn(&[Word]) -> bool + Sync),
) -> Result<Tested, StopReason> {
    let by_chunk = parallel::map(level.chunks(), |chunk: Chunk<'_>| {
        watch.check_time()?;
        // The last level of an unfinished search has steps that the tables lack.
        if watch.memory.is_exhausted() {
            return Err(StopReason::Memory);
        }

        let mut tested = Tested::default();
        let mut successors = Successors::default();
        chunk.for_each(false, &mut |state| {
            if !candidate(state) {
                return;
            }
            match try_deadlocked(system, state, open, idle_max, &mut successors) {
                Ok(properties) if properties.is_empty() => {}
                Ok(properties) => tested.found.push((properties, state.into())),
                Err(GaveUp { state_count }) => {
                    tested.wasted_count += state_count;
                    // A chunk full of such tests would outlast a limit on time.
                    cancel::point();
                }
            }
        });
        Ok(tested)
    });

    let mut all = Tested::default();
    for tested in by_chunk {
        let tested = tested?;
        all.found.extend(tested.found);
        all.wasted_count += tested.wasted_count;
    }
    Ok(all)
}
