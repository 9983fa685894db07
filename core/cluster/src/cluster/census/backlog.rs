//! Do messages pile up because their receiver is down?
//!
//! A leader sends a heartbeat in each tick, which must arrive within one tick. A follower that is up never has more
//! than two. One that is down gets a third, a fourth and so on, and the search has no end.
//!
//! After a restart the follower is up and has them all too. But that takes one more step, so the longest inbox appears
//! first, by at least one level, at a node that is down. If messages pile up without a crash, the crash is the extra
//! step, and the longest inbox appears first at a node that is up.

use quorate_system::system::Word;

use super::levels::Levels;
use crate::cluster::words::Words;
use crate::model::InFlightAtCrash;

/// One record can be a matter of timing. So many in a row are a pile.
const RECORDS_MIN: usize = 2;

/// The first node whose inbox keeps growing, and only while it is down.
pub(super) fn crashed_receiver(words: &Words, levels: &Levels) -> Option<usize> {
    let crashes = &words.rules().environment().crashes;
    if !crashes.total.allows_any() || crashes.in_flight == InFlightAtCrash::Lost {
        return None;
    }

    (0..words.rules().node_count()).find(|node| grows_while_down(words, levels, *node))
}

/// Whether the last records for the length of a node's inbox were set while it was down, up to the later levels.
fn grows_while_down(words: &Words, levels: &Levels, node: usize) -> bool {
    let levels = levels.all();
    let mut longest = 0;
    let mut first_word = 0;
    // The levels of the records since the last one that the node has reached while it was up.
    let mut records = Vec::new();

    for (level, sizes) in levels.iter().enumerate() {
        let end = sizes.nodes[node].words as Word;
        let inboxes = (first_word..end).map(|word| (words.inbox(node, word).len(), !words.state(node, word).is_down()));
        first_word = end;

        // Among equal lengths, a node that is up counts.
        let Some((length, is_up)) = inboxes.max().filter(|(length, _)| *length > longest) else { continue };
        longest = length;
        if is_up {
            records.clear();
        } else {
            records.push(level);
        }
    }

    records.len() >= RECORDS_MIN && records.last().is_some_and(|level| 2 * level >= levels.len())
}
