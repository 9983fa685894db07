//! Simplifies a part by [forgetting](crate::dynamic::Handlers::forget) the calls that its leaf has abandoned.
//!
//! The model decides for each message. So this works where [pruning](super::pruning) does not: with connections, retry
//! loops, and servers that hold a call.

use smallvec::SmallVec;

use super::value::{PartValue, canonical};
use crate::behaviour::Kind;
use crate::cluster::rules::{left_of, message_of, with_message};
use crate::cluster::words::Words;
use crate::model::NetworkKind;

/// Whether a message can arrive at once, and nothing else can happen to it. Even the loss of a useless answer frees a
/// timeout.
pub(super) fn may_forget(words: &Words) -> bool {
    let environment = words.rules().environment();
    let faults = [&environment.loss.total, &environment.duplicates.total, &environment.corruptions.total];
    environment.network != NetworkKind::Duplicating
        && !faults.iter().any(|total| total.allows_any())
        && environment.timing().is_none_or(|timing| timing.delay.at_least == 0)
}

/// Whether the leaf has sent a request beyond the bound on abandoned calls.
pub(super) fn is_at_bound(words: &Words, hubs: &[usize], part: &PartValue) -> bool {
    hubs.iter().zip(&part.sent).any(|(hub, inbox)| {
        words.numbered_inbox(*hub, *inbox).iter().any(|flight| words.graphs().is_excess(*hub, message_of(*flight)))
    })
}

/// The part after one of its messages was forgotten. `None` if none can be.
pub(super) fn simpler(words: &Words, node: usize, hubs: &[usize], part: &PartValue) -> Option<PartValue> {
    let graphs = words.graphs();
    let (state, inbox) = words.parts(node, part.word);
    // The order of a notice and an answer decides whether a further notice comes.
    if words.numbered_inbox(node, inbox).iter().any(|flight| graphs.is_notice(node, message_of(*flight))) {
        return None;
    }
    let inboxes = [(node, inbox)].into_iter().chain(hubs.iter().copied().zip(part.sent.iter().copied()));
    inboxes.enumerate().find_map(|(at, (receiver, number))| {
        let flights = words.numbered_inbox(receiver, number);
        let value = |place: &usize| graphs.message(receiver, message_of(flights[*place])).message;
        // The numbers of messages depend on the order of discovery, which differs between the leaves.
        let mut places: SmallVec<[usize; 8]> = (0..flights.len()).collect();
        places.sort_by(|one, other| graphs.behaviour().compare(Kind::Message, value(one), value(other)));
        let forget = |place: usize| Some((place, graphs.forget(node, state, receiver, message_of(flights[place]))?));
        let (place, (state, rest)) = places.into_iter().find_map(forget)?;
        let rest = rest.map(|message| with_message(message, left_of(flights[place])));
        let flights = [&flights[..place], rest.as_slice(), &flights[place + 1..]].concat();
        let number = canonical(words, receiver, flights);
        let mut simpler = part.clone();
        at.checked_sub(1).into_iter().for_each(|hub| simpler.sent[hub] = number);
        Some(PartValue { word: words.word(node, state, if at == 0 { number } else { inbox }), ..simpler })
    })
}
