//! Is a state a deadlock?
//!
//! A step is *onward* if it is neither a fault nor optional, so that a run can rely on it. A step is
//! [*idle*](super::IdleSteps::is_idle) if it only moves messages, timers, choices, clocks or tasks. A state is a
//! *deadlock* if all onward steps that can follow it, however many, are idle. The deadlock violates a `no-deadlock` property that has
//! a finding ("work remains") in each of the states that these steps lead to.
//!
//! # Example
//!
//! A client resends a request forever. The server refuses it each time, and neither changes its state:
//!
//! ```text
//! A --the timer fires--> B --the request arrives--> C --the refusal arrives--> A
//! ```
//!
//! Each state has a successor, but all three steps are idle. So `A` is a deadlock, and violates "the client gets the
//! lock". A crash of the server does not change that, because it is a fault. If the server counted its refusals, the
//! step from `B` to `C` would not be idle, and `A` would be no deadlock.
//!
//! # Limits
//!
//! If the client's timer may fire at any moment, its copies pile up, and idle steps lead to infinitely many states. The
//! test then lets each message that was sent arrive at any time, and any number of times. That only adds steps, so if
//! all of these are idle, so are the real ones. Otherwise the answer at a limit is "no deadlock". So a deadlock that is
//! reported is always real.

use rustc_hash::FxHashSet;

use super::{PropertyKind, PropertySet, Successors, TransitionSystem, Word};
use crate::cancel;
use crate::store::Numbered;

/// The state limit of [`is_deadlock`].
const STATES_MAX: usize = 100_000;

/// The state limit of a quick test in a graph that may be infinite.
pub const IDLE_STATES_MAX: usize = 256;

/// How many copies of one message idle steps may add during a test that has a state limit. Such a pile rarely has an end,
/// and its memory is never freed. To shorten one trace takes thousands of tests.
const ADDED_COPIES_MAX: usize = 256;

/// How much the system's tables may grow during one test that has a state limit. The number of states alone does not
/// limit memory: where idle steps multiply messages, each state is larger than the last.
const GROWTH_BYTES_MAX: usize = 256 << 20;

/// The tables are measured once in so many states.
const STATES_PER_MEASUREMENT: usize = 1024;

/// Whether `state` is a deadlock that violates the property: without a fault, only [idle](super::IdleSteps::is_idle)
/// steps can follow, and the property finds something in every state that they lead to.
///
/// It returns `false` if they lead to more than 100,000 states or 256 MiB, or add more than 256 copies of a message.
pub fn is_deadlock(system: &dyn TransitionSystem, state: &[Word], property_ix: usize) -> bool {
    let open = PropertySet::EMPTY.with(property_ix);
    !deadlocked(system, state, open, STATES_MAX, &mut Successors::default()).is_empty()
}

/// Like [`try_deadlocked`], but a limit means that `state` is no deadlock.
pub fn deadlocked(
    system: &dyn TransitionSystem,
    state: &[Word],
    open: PropertySet,
    states_max: usize,
    successors: &mut Successors,
) -> PropertySet {
    try_deadlocked(system, state, open, states_max, successors).unwrap_or(PropertySet::EMPTY)
}

/// A test for a deadlock has reached one of its limits.
pub struct GaveUp {
    /// How many states the idle steps had led to.
    pub state_count: usize,
}

/// The properties in `open` for which `state` [is a deadlock](is_deadlock).
///
/// It visits all states that onward steps lead to, and keeps the properties that have a finding in each. The result is
/// empty as soon as one such step is not idle. With `usize::MAX` as `states_max` there is no limit, also on memory.
/// `successors` is only a buffer.
pub fn try_deadlocked(
    system: &dyn TransitionSystem,
    state: &[Word],
    open: PropertySet,
    states_max: usize,
    successors: &mut Successors,
) -> Result<PropertySet, GaveUp> {
    let mut violated = open;
    let mut seen = FxHashSet::<Box<[Word]>>::default();
    let mut unvisited: Vec<Box<[Word]>> = vec![state.into()];
    let mut next = state.to_vec();
    let mut growth = TableGrowth::default();
    let mut has_multiplied = false;

    while let Some(here) = unvisited.pop() {
        if !seen.is_empty() {
            cancel::point_at(seen.len());
        }
        if states_max < usize::MAX {
            growth.count_state(system);
        }
        let gave_up = GaveUp { state_count: seen.len() };
        if growth.is_over_limit || seen.len() > states_max {
            return Err(gave_up);
        }

        violated = system.findings(&here, violated);
        if violated.is_empty() {
            return Ok(PropertySet::EMPTY);
        }

        if !has_multiplied && !seen.is_empty() && has_more_copies(system, &here, state) {
            has_multiplied = true;
            if violated.iter().all(|ix| is_stuck_with_any_copies(system, state, ix)) {
                return Ok(violated);
            }
        }

        if has_multiplied && states_max < usize::MAX && added_copies(system, &here, state) > ADDED_COPIES_MAX {
            return Err(gave_up);
        }

        system.successors(&here, successors);
        // A step beyond a bound of the model may be progress.
        if successors.escapes() {
            return Ok(PropertySet::EMPTY);
        }
        // Computing the steps has already met more states than the limit allows. This search would reach the limit too,
        // and would look as far ahead again in each state on the way.
        if successors.ahead_count() > states_max {
            return Err(gave_up);
        }

        for successor in successors.iter().filter(|successor| successor.is_onward()) {
            next.copy_from_slice(&here);
            successor.apply(&mut next);
            if !system.internals().idling.is_idle(&here, &next) {
                return Ok(PropertySet::EMPTY);
            }
            if seen.insert(next[..].into()) {
                unvisited.push(next[..].into());
            }
        }
    }
    Ok(violated)
}

/// Whether a message has several copies in `later`, and more than any has in `earlier`.
pub fn has_more_copies(system: &dyn TransitionSystem, later: &[Word], earlier: &[Word]) -> bool {
    let views = system.internals().views;
    let copies = views.most_copies(later);
    copies > 1 && copies > views.most_copies(earlier)
}

/// How much higher the highest pile of copies is in `later` than in `earlier`.
fn added_copies(system: &dyn TransitionSystem, later: &[Word], earlier: &[Word]) -> usize {
    let views = system.internals().views;
    views.most_copies(later).saturating_sub(views.most_copies(earlier))
}

/// Whether `state` is a deadlock, or for `always-possible` a trap, even if no message ever leaves the network. In doubt
/// the result is `false`.
pub fn is_stuck_with_any_copies(system: &dyn TransitionSystem, state: &[Word], property_ix: usize) -> bool {
    let Some(mut view) = system.internals().views.bare().filter(|view| !view.reads_world(property_ix)) else {
        return false;
    };
    // A trap allows progress, and optional timers may lead out of it.
    let is_trap = system.properties()[property_ix].kind == PropertyKind::AlwaysPossible;

    let (first, in_flight) = view.divide(state);
    let mut states = Numbered::from_iter([first]);
    // `None` stands for the steps that need no message.
    let mut messages = Numbered::from_iter(in_flight.into_iter().map(Some).chain([None]));

    // Each pass tries the pairs of a state and a message that the last one has not.
    let mut tried = (0, 0);
    while tried != (states.len(), messages.len()) {
        let (old_states, old_messages) = std::mem::replace(&mut tried, (states.len(), messages.len()));
        for state_ix in 0..tried.0 {
            let here = states[state_ix].clone();
            if system.findings(&here, PropertySet::EMPTY.with(property_ix)).is_empty() {
                return false;
            }

            for message_ix in (if state_ix < old_states { old_messages } else { 0 })..tried.1 {
                let mut has_way_out = false;
                let visited = view.steps(&here, messages[message_ix], &mut |step, after| {
                    if !step.instance.kind.is_fault() && (is_trap || !step.is_voluntary) {
                        has_way_out |= !is_trap && !system.internals().idling.is_idle(&here, after);
                        states.insert(after.into());
                        messages.extend(step.sends.iter().copied().map(Some));
                    }
                });
                if visited.is_err() || has_way_out || states.len().max(messages.len()) > IDLE_STATES_MAX {
                    return false;
                }
            }
        }
    }
    true
}

/// Watches the size of a system's tables during one test.
#[derive(Default)]
struct TableGrowth {
    state_count: usize,
    /// The first measurement. Most tests end before it, and so pay for none.
    first_bytes: Option<usize>,
    /// Whether the last measurement was more than [`GROWTH_BYTES_MAX`] above the first.
    is_over_limit: bool,
}

impl TableGrowth {
    /// Counts one visited state, and measures the tables if that is due.
    fn count_state(&mut self, system: &dyn TransitionSystem) {
        self.state_count += 1;
        if self.state_count.is_multiple_of(STATES_PER_MEASUREMENT) {
            let bytes = system.internals().usage.table_bytes();
            let first_bytes = *self.first_bytes.get_or_insert(bytes);
            self.is_over_limit = bytes > first_bytes + GROWTH_BYTES_MAX;
        }
    }
}
