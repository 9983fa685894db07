//! The states of an opaque model in a checkpoint: the origin of each, and a part of its hash.
//!
//! The index of an action does not identify a state, because another process may list the actions in another order.

use std::hash::Hash;

use stateright::Model;

use super::states::{INITIAL, States};
use crate::store::long_hash_of;
use crate::system::Word;

/// Starts the numbers. Earlier checkpoints have only origins, and no origin looks like this.
const WITH_HASHES: [u32; 2] = [INITIAL, u32::MAX];

const CHANGED: &str = "the model has changed since this checkpoint was written";

pub(super) fn save<M: Model<State: PartialEq + Hash>>(states: &States<M>) -> Vec<u32> {
    let record = |number| {
        let [from, ix] = states.origin(number);
        [from, ix, states.low_hash(number)]
    };
    WITH_HASHES.into_iter().chain((0..states.len() as Word).flat_map(record)).collect()
}

/// Rebuilds all states. Returns whether their hashes identified them.
pub(super) fn restore<M: Model<State: PartialEq + Hash>>(states: &States<M>, saved: &[u32]) -> Result<bool, String> {
    let with_hashes = saved.strip_prefix(&WITH_HASHES);
    let records = with_hashes.map_or_else(|| saved.chunks_exact(2), |rest| rest.chunks_exact(3));
    let mut hashes = Vec::with_capacity(records.len());
    for (number, record) in (0..).zip(records) {
        let from = record[0];
        let ix = record[1];
        let fits = |hash: u64| record.get(2).is_none_or(|low| *low == hash as u32);
        let state = match from {
            INITIAL => states.successor(None, ix, fits),
            _ if from < number => states.with(from, |before| states.successor(Some(before), ix, fits)),
            _ => None,
        };
        let state = state.ok_or(CHANGED)?;
        hashes.push(long_hash_of(&state));
        if states.number_kept(state, [from, ix]) != number {
            return Err(CHANGED.to_owned());
        }
    }
    hashes.sort_unstable();
    Ok(with_hashes.is_some() && hashes.windows(2).all(|pair| pair[0] != pair[1]))
}
