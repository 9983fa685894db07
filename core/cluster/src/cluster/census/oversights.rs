//! Unknown receivers, ignored messages and idle timers.

use std::collections::{BTreeMap, BTreeSet};

use quorate_system::system::Oversight;
use rustc_hash::FxHashSet;

use super::levels::{Levels, Sizes};
use super::tally::kind_of;
use crate::behaviour::Kind;
use crate::cluster::nodes::{Logged, NodeEvent, NodeGraphs, entries};
use crate::cluster::words::Words;

/// The probable mistakes in a model that a search has revealed. What never happened counts only if it `is_complete`.
pub(crate) fn oversights(words: &Words, levels: &Levels, is_complete: bool) -> Vec<Oversight> {
    let graphs = words.graphs();
    let now = Sizes::now(words, 0);
    let is_whole = is_complete && now.are_small();
    let Some(sizes) = is_whole.then_some(now).or_else(|| Some(levels.last_and_earlier()?.0)) else { return Vec::new() };
    let mut found = unknown_receivers(graphs, sizes.messages);
    if is_whole && (0..sizes.nodes.len()).all(|node| graphs.is_logged(node)) {
        found.extend(without_effect(graphs, &sizes));
    }
    found
}

fn unknown_receivers(graphs: &NodeGraphs, message_count: usize) -> Vec<Oversight> {
    let behaviour = graphs.behaviour();
    let unknown = (0..message_count as u32).filter(|message| graphs.received(*message).is_none()).map(|message| {
        let (from, id) = behaviour.ends(message);
        (behaviour.outline().members[from].role, kind_of(&behaviour.value(Kind::Message, message)), id)
    });
    // A role and a kind of message get one note, with the smallest id.
    let mut smallest: BTreeMap<(&str, String), usize> = BTreeMap::new();
    for (role, message, id) in unknown {
        smallest.entry((role, message)).and_modify(|other| *other = id.min(*other)).or_insert(id);
    }
    let oversight =
        |((role, message), id): ((&str, _), _)| Oversight::UnknownReceiver { role: role.to_owned(), message, id };
    smallest.into_iter().map(oversight).collect()
}

fn without_effect(graphs: &NodeGraphs, sizes: &Sizes) -> impl Iterator<Item = Oversight> {
    // By their numbers in the behaviour.
    let [mut sent, mut handled, mut set, mut fired]: [FxHashSet<u32>; 4] = Default::default();
    for (node, of_node) in sizes.nodes.iter().enumerate() {
        // What a library sends and sets is no oversight of the model's author.
        let is_own = |kind, number: &u32| {
            let name = || kind_of(&graphs.behaviour().value(kind, *number));
            graphs.behaviour().declaring().is_none_or(|it| it.name_for_readers(node, &name()).is_none())
        };
        // Notices of closed connections have numbers even if none is sent.
        let messages = (0..of_node.messages as u32).filter(|message| !graphs.is_notice(node, *message));
        sent.extend(
            messages.map(|message| graphs.message(node, message).message).filter(|it| is_own(Kind::Message, it)),
        );
        let timers = (0..of_node.states as u32).flat_map(|state| graphs.lists().timers(graphs.state(node, state)));
        let timers: FxHashSet<u32> = timers.map(|set| set.timer).collect();
        set.extend(timers.into_iter().filter(|timer| is_own(Kind::Timer, timer)));
    }
    for logged in entries(&graphs.journal().numbers()) {
        match logged {
            Logged::Handled { state, after, facts: None, sent: [], .. } if state == after => {}
            Logged::Handled { node, event: NodeEvent::Deliver(message), .. } => {
                handled.insert(graphs.message(node, message).message);
            }
            Logged::Handled { node, state, event: NodeEvent::Timeout(place), .. } => {
                fired.insert(graphs.lists().timers(graphs.state(node, state))[place as usize].timer);
            }
            // A receiver is meant to reject what is corrupt.
            Logged::Corrupted { node, payloads, .. } => {
                handled.extend(payloads.iter().map(|message| graphs.message(node, *message).message));
            }
            _ => {}
        }
    }
    let unused = |kind: Kind, all: &FxHashSet<u32>, used: &FxHashSet<u32>| {
        let kinds = |numbers: &mut dyn Iterator<Item = &u32>| -> BTreeSet<String> {
            numbers.map(|number| kind_of(&graphs.behaviour().value(kind, *number))).collect()
        };
        let suspects = kinds(&mut all.difference(used));
        if suspects.is_empty() { suspects } else { &suspects - &kinds(&mut used.iter()) }
    };
    let messages =
        unused(Kind::Message, &sent, &handled).into_iter().map(|message| Oversight::IgnoredMessage { message });
    messages.chain(unused(Kind::Timer, &set, &fired).into_iter().map(|timer| Oversight::IdleTimer { timer }))
}
