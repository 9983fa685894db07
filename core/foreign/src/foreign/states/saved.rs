//! The states of a model in a checkpoint: the origin of each, and 32 bits by which it is recognised.
//!
//! The index of an action does not identify a state, because another process may list the actions in another order. The
//! 32 bits are those of its hash. If the hash may be that of another state too, they are a hash of its `Debug` text.

use quorate_cluster::debug_text::text_of;
use quorate_system::cancel;
use quorate_system::store::long_hash_of;
use quorate_system::system::{RestoreError, Word};

use super::{INITIAL, Keep, NewStage, Origin, States};
use crate::foreign::fingerprint::Encoder;
use crate::foreign::stage::Stage;

/// Starts the numbers. Earlier checkpoints have only origins, and no origin looks like this.
const WITH_HASHES: [u32; 2] = [INITIAL, u32::MAX];
/// In the step of an origin: the state has waited to be expanded.
const WAITS: u32 = 1 << 31;

/// What a checkpoint has of one state.
struct SavedState {
    origin: Origin,
    waits: bool,
    low_hash: Option<u32>,
}

pub(in crate::foreign) fn save(states: &States) -> Vec<u32> {
    let has_alike = states.alike_count_max() > 1;
    let record = |number| {
        let Origin { from, step } = states.origin(number);
        match states.window.keep_of(number) {
            Some(Keep::Always) if has_alike => [from, step, hash_of_text(&states.get(number))],
            Some(Keep::UntilExpanded) => [from, step | WAITS, states.hash(number) as u32],
            _ => [from, step, states.hash(number) as u32],
        }
    };
    WITH_HASHES.into_iter().chain((0..states.len() as Word).flat_map(record)).collect()
}

fn hash_of_text(state: &Stage) -> u32 {
    (long_hash_of(&text_of(&state)) >> u32::BITS) as u32
}

/// Rebuilds each state once, under its old number, and shows it to `visit`. Returns whether their hashes identified them.
///
/// A state is dropped once its children are rebuilt. Only those stay that the search expands next: the ones that have
/// waited, and their parents, because it repeats an unfinished level.
pub(in crate::foreign) fn restore(
    states: &States,
    saved: &[u32],
    visit: impl Fn(&[NewStage]),
) -> Result<bool, RestoreError> {
    let mut child_counts = child_counts(saved).ok_or(RestoreError::ModelChanged)?;

    for (number, SavedState { origin, waits, low_hash }) in (0..).zip(read(saved)) {
        cancel::point_at(number as usize);

        // The model may have got its fingerprints after the checkpoint.
        let has_hash = |state: &Stage| {
            let is_low_half = |hash: u64| low_hash.is_none_or(|low| low == hash as u32);
            is_low_half(states.derivation.key(state, &mut Encoder::default()).hash) || is_low_half(state.long_hash())
        };
        let fits = |state: &Stage| has_hash(state) || low_hash == Some(hash_of_text(state));
        let before = (origin.from != INITIAL).then(|| states.get(origin.from));
        let state = states.derivation.derive(before.as_ref(), origin.step, &fits).ok_or(RestoreError::ModelChanged)?;

        let keep = if origin.from == INITIAL || !has_hash(&state) {
            Keep::Always
        } else if waits || child_counts[number as usize] > 0 {
            Keep::UntilExpanded
        } else {
            Keep::Cached
        };
        let numbered = states.number_all(origin.from, vec![(origin.step, state)], keep);
        if numbered.numbers != [number] {
            return Err(RestoreError::ModelChanged);
        }
        visit(&numbered.new);

        if let Some(children_left) = child_counts.get_mut(origin.from as usize).filter(|_| !waits) {
            *children_left -= 1;
            if *children_left == 0 {
                states.release(&[origin.from]);
            }
        }
    }
    Ok(saved.starts_with(&WITH_HASHES) && states.alike_count_max() == 1)
}

fn read(saved: &[u32]) -> impl ExactSizeIterator<Item = SavedState> {
    let (records, width) = saved.strip_prefix(&WITH_HASHES).map_or((saved, 2), |rest| (rest, 3));
    records.chunks_exact(width).map(|record| SavedState {
        origin: Origin { from: record[0], step: record[1] & !WAITS },
        waits: record[1] & WAITS != 0,
        low_hash: record.get(2).copied(),
    })
}

/// Indexed by number: how many states come from that state. `None` if one comes from a later state.
fn child_counts(saved: &[u32]) -> Option<Vec<u32>> {
    let mut counts = vec![0; read(saved).len()];
    for (number, state) in read(saved).enumerate().filter(|(_, state)| state.origin.from != INITIAL) {
        *counts[..number].get_mut(state.origin.from as usize)? += 1;
    }
    Some(counts)
}
