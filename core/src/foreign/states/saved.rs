//! The states of a model in a checkpoint: the origin of each, and a part of its hash.
//!
//! The index of an action does not identify a state, because another process may list the actions in another order.

use super::{Derivation, INITIAL, Keep, Origin, States};
use crate::store::long_hash_of;
use crate::system::Word;

/// Starts the numbers. Earlier checkpoints have only origins, and no origin looks like this.
const WITH_HASHES: [u32; 2] = [INITIAL, u32::MAX];

const CHANGED: &str = "the model has changed since this checkpoint was written";

/// What a checkpoint has of one state.
struct SavedState {
    origin: Origin,
    /// The low half of its hash.
    low_hash: Option<u32>,
}

pub(in crate::foreign) fn save<D: Derivation<State: Clone>>(states: &States<D>) -> Vec<u32> {
    let record = |number| {
        let Origin { from, step } = states.records.origin(number);
        [from, step, states.records.hash(number) as u32]
    };
    WITH_HASHES.into_iter().chain((0..states.len() as Word).flat_map(record)).collect()
}

/// Rebuilds each state once, under its old number. Returns whether their hashes identified them.
pub(in crate::foreign) fn restore<D: Derivation<State: Clone>>(
    states: &States<D>,
    saved: &[u32],
) -> Result<bool, String> {
    let all = read(saved);
    let mut child_counts = child_counts(&all).ok_or(CHANGED)?;
    let ambiguous = ambiguous(&all);

    for (number, &SavedState { origin, low_hash }) in (0..).zip(&all) {
        let before = (origin.from != INITIAL).then(|| states.get(origin.from));
        let fits = |hash: u64| low_hash.is_none_or(|low| low == hash as u32);
        let state = states.derivation.derive(before.as_deref(), origin.step, &fits).ok_or(CHANGED)?;

        let keep = if ambiguous.binary_search(&(origin.from, low_hash)).is_ok() {
            Keep::Always
        } else if child_counts[number as usize] > 0 {
            Keep::UntilExpanded
        } else {
            Keep::Cached
        };
        let hash = long_hash_of(&state);
        if states.number(state, hash, origin, keep).number != number {
            return Err(CHANGED.to_owned());
        }

        if let Some(children_left) = child_counts.get_mut(origin.from as usize) {
            *children_left -= 1;
            if *children_left == 0 {
                states.release(origin.from);
            }
        }
    }

    let mut hashes = Vec::from_iter((0..all.len() as Word).map(|number| states.records.hash(number)));
    hashes.sort_unstable();
    Ok(saved.starts_with(&WITH_HASHES) && hashes.windows(2).all(|pair| pair[0] != pair[1]))
}

fn read(saved: &[u32]) -> Vec<SavedState> {
    let records = saved.strip_prefix(&WITH_HASHES).map_or_else(|| saved.chunks_exact(2), |rest| rest.chunks_exact(3));
    let state = |record: &[u32]| SavedState {
        origin: Origin { from: record[0], step: record[1] },
        low_hash: record.get(2).copied(),
    };
    records.map(state).collect()
}

/// Indexed by number: how many states come from that state. `None` if one comes from a later state.
fn child_counts(all: &[SavedState]) -> Option<Vec<u32>> {
    let mut counts = vec![0; all.len()];
    for (number, state) in all.iter().enumerate().filter(|(_, state)| state.origin.from != INITIAL) {
        *counts[..number].get_mut(state.origin.from as usize)? += 1;
    }
    Some(counts)
}

/// The pairs of a predecessor and a hash that several states have, ascending. Rebuilding could confuse those states.
fn ambiguous(all: &[SavedState]) -> Vec<(Word, Option<u32>)> {
    let mut pairs = Vec::from_iter(all.iter().map(|state| (state.origin.from, state.low_hash)));
    pairs.sort_unstable();
    pairs.windows(2).filter(|pair| pair[0] == pair[1]).map(|pair| pair[0]).collect()
}
