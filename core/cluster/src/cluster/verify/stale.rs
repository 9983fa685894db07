//! Verifies the messages that are declared stale.
//!
//! Wherever a message was stale for a node that could take it, its delivery must change nothing; and no step may make
//! it useful again. By induction, it would never have changed anything. Under symmetry the tables must have all images.

use quorate_system::parallel;
use quorate_system::system::Word;

use super::symmetry::{described, run};
use super::{ShouldContinue, first};
use crate::behaviour::Kind;
use crate::cluster::nodes::{Logged, NodeEvent, NodeGraphs};
use crate::cluster::rules::Group;

const ASYMMETRIC_STALENESS: &str = "`is_stale` gives a different result when members are swapped";

pub(super) fn not_stale(
    graphs: &NodeGraphs,
    log: &[Logged<'_>],
    should_continue: ShouldContinue<'_>,
) -> Option<String> {
    let sets: Vec<Vec<Vec<u64>>> =
        (0..graphs.rules().node_count()).map(|node| stale_sets(graphs, node, should_continue)).collect();
    if !should_continue() {
        return None;
    }
    let awakes = |ix: usize| {
        let Logged::Handled { node, state, after, .. } = log[ix] else { return None };
        let [before, then] = [state, after].map(|state| &sets[node][state as usize]);
        let message = first_bit(before.iter().zip(then).map(|(before, then)| before & !then))?;
        let [state, after] = [state, after].map(|state| graphs.state(node, state));
        (!after.has_failed()).then(|| {
            let [state, after] = [state, after].map(|state| graphs.described(state));
            format!("{} in {state} and no longer in {after}", described_stale(graphs, node, message))
        })
    };
    let changes = |node: usize| {
        let changes = |state: usize| changed_by_stale(graphs, node, state as u32, &sets[node][state]);
        first(sets[node].len(), should_continue, &changes)
    };
    let wrong =
        first(log.len(), should_continue, &awakes).or_else(|| (0..graphs.rules().node_count()).find_map(changes));
    wrong.or_else(|| is_asymmetric(graphs, graphs.rules().group()?, &sets).then(|| described(ASYMMETRIC_STALENESS)))
}

/// Whether a message is stale in a state, and its image is not in the image of the state.
fn is_asymmetric(graphs: &NodeGraphs, group: &Group, sets: &[Vec<Vec<u64>>]) -> bool {
    let differs = |node: usize, exchange: usize| {
        let messages = 0..graphs.message_count(node) as u32;
        let images: Vec<u32> =
            messages.map(|message| graphs.image_of_message(group, node, message, exchange)).collect();
        (0..).zip(&sets[node]).any(|(state, here)| {
            let there = &sets[group.image_of_node(node, exchange)]
                [graphs.image_of_state(group, node, state, exchange) as usize];
            (0..).zip(&images).any(|(message, image)| has_bit(here, message) != has_bit(there, *image))
        })
    };
    (0..sets.len()).any(|node| group.exchanges().iter().any(|exchange| differs(node, *exchange)))
}

fn has_bit(bits: &[u64], message: u32) -> bool {
    bits[message as usize / 64] >> (message % 64) & 1 == 1
}

/// By state of `node`: which messages are stale, as bits.
fn stale_sets(graphs: &NodeGraphs, node: usize, should_continue: ShouldContinue<'_>) -> Vec<Vec<u64>> {
    let count = graphs.message_count(node) as u32;
    let set = |state: usize| {
        let mut bits = vec![0; (count as usize).div_ceil(64)];
        for message in (0..if should_continue() { count } else { 0 })
            .filter(|message| graphs.is_declared_stale(node, state as u32, *message))
        {
            bits[message as usize / 64] |= 1 << (message % 64);
        }
        bits
    };
    parallel::map(0..graphs.state_count(node), set)
}

fn changed_by_stale(graphs: &NodeGraphs, node: usize, state: u32, stale: &[u64]) -> Option<String> {
    let here = graphs.state(node, state);
    if !here.is_going() {
        return None;
    }
    (0..graphs.message_count(node) as u32).filter(|message| has_bit(stale, *message)).find_map(|message| {
        let call = graphs.call(node, here, NodeEvent::Deliver(message));
        let outcome = run(graphs, &call);
        let mut sent = outcome.sent.iter().filter(|message| graphs.received(**message).is_some());
        let change = if let Some(sent) = sent.next() {
            format!("makes it send {}", graphs.behaviour().text(Kind::Message, *sent))
        } else if outcome.after != *here {
            format!("changes it to {}", graphs.described(&outcome.after))
        } else if outcome.facts.is_some() {
            format!("is observed: {}", graphs.described_facts(outcome.facts))
        } else {
            return None;
        };
        let stale = described_stale(graphs, node, message);
        Some(format!("{stale}, and changes something in {}: it {change}", graphs.described(here)))
    })
}

fn described_stale(graphs: &NodeGraphs, node: usize, message: u32) -> String {
    let message = graphs.message(node, message).message;
    format!("{} is declared stale for {}", graphs.behaviour().text(Kind::Message, message), graphs.name(node))
}

fn first_bit(words: impl Iterator<Item = u64>) -> Option<Word> {
    let mut words = words.enumerate().filter(|(_, word)| *word != 0);
    words.next().map(|(ix, word)| ix as Word * 64 + word.trailing_zeros())
}
