//! What a deadlock is.

use rustc_hash::FxHashSet;

use super::{PropertySet, Successors, TransitionSystem, Word};

/// The state limit of [`is_deadlock`].
const STATES_MAX: usize = 100_000;
/// Its limit on the growth of the tables. Where idle steps multiply messages, each state is larger than the last.
const BYTES_MAX: usize = 256 << 20;

/// The state limit of a quick test in a graph that may be infinite.
pub(crate) const IDLE_STATES_MAX: usize = 256;

/// Whether `state` is a deadlock that violates the property: without a fault, only [idle](TransitionSystem::is_idle)
/// steps can follow, and the property finds something in every state that they lead to.
///
/// It returns `false` if they lead to more than 100,000 states, or to states of more than 256 MiB.
pub fn is_deadlock(system: &dyn TransitionSystem, state: &[Word], property_ix: usize) -> bool {
    let open = PropertySet::EMPTY.with(property_ix);
    !deadlocked(system, state, open, STATES_MAX, &mut Successors::default()).is_empty()
}

/// The properties in `open` for which `state` [is a deadlock](is_deadlock).
pub(crate) fn deadlocked(
    system: &dyn TransitionSystem,
    state: &[Word],
    open: PropertySet,
    states_max: usize,
    successors: &mut Successors,
) -> PropertySet {
    let (mut found, mut seen) = (open, FxHashSet::<Box<[Word]>>::default());
    let (mut ahead, mut next): (Vec<Box<[Word]>>, _) = (vec![state.into()], state.to_vec());
    let mut bytes = None;
    for count in 1_usize.. {
        let Some(here) = ahead.pop() else { break };
        if states_max < usize::MAX && count.is_multiple_of(1024) {
            let now = system.table_bytes();
            if now > *bytes.get_or_insert(now) + BYTES_MAX {
                return PropertySet::EMPTY;
            }
        }
        found = system.findings(&here, found);
        if found.is_empty() || seen.len() > states_max {
            return PropertySet::EMPTY;
        }
        system.successors(&here, successors);
        // This search would reach its limit too, and would look as far ahead again in each state on the way.
        if successors.escapes() || successors.ahead_count() > states_max {
            return PropertySet::EMPTY;
        }
        for successor in successors.iter().filter(|successor| successor.is_onward()) {
            next.copy_from_slice(&here);
            successor.apply(&mut next);
            if !system.is_idle(&here, &next) {
                return PropertySet::EMPTY;
            }
            if seen.insert(next[..].into()) {
                ahead.push(next[..].into());
            }
        }
    }
    found
}
