//! Do the conditions of an `ActorModel` ignore the network?
//!
//! They get the whole state, and nothing shows what they read of it. The search evaluates them with an empty network,
//! where "at most ten messages are in flight" is always true. So each bare state is also tried with made-up networks.
//! A property that one of them changes is left to the other searches. That is a test and no proof, as the report says.

use quorate_search::engine::StopReason;
use quorate_system::rng::WalkRng;
use quorate_system::system::{PropertySet, Receipt};

use super::tables::Tables;

/// About so many states get the thorough test.
const THOROUGH_STATES: usize = 64;
/// The messages of the largest made-up network.
const FLOOD_MESSAGES: usize = 1 << 12;
/// The work of one evaluation beside its messages, in steps of the full search.
const EVALUATION_WORK: usize = 16;

/// Returns the properties that a made-up network changes in one of the first `state_count` bare states.
///
/// # Errors
/// At a limit.
pub(super) fn network_readers(tables: &mut Tables<'_, '_>, state_count: usize) -> Result<PropertySet, StopReason> {
    let messages: Vec<Receipt> = tables.messages.iter().copied().collect();
    let mut rng = WalkRng::of(0, 0);
    let mut readers = PropertySet::EMPTY;

    for bare in 0..state_count {
        let mut networks = vec![messages.repeat(2), drawn(&messages, &mut rng), drawn(&messages, &mut rng)];
        if bare.is_multiple_of(state_count.div_ceil(THOROUGH_STATES)) {
            networks.extend(messages.iter().map(|message| vec![*message]));
            networks.push(messages.iter().copied().cycle().take(FLOOD_MESSAGES).collect());
        }

        for network in networks {
            readers = readers.union(tables.view.changed_by(&tables.states[bare], &network));
            tables.spend(EVALUATION_WORK + network.len(), 0)?;
        }
    }
    Ok(readers)
}

/// Some of the messages, in any order and perhaps with copies.
fn drawn(messages: &[Receipt], rng: &mut WalkRng) -> Vec<Receipt> {
    (0..rng.below(messages.len() + 1)).map(|_| messages[rng.below(messages.len())]).collect()
}
