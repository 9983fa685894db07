//! Verifies the messages that are declared stale.
//!
//! Wherever a message was stale for a node that could take it, its delivery must change nothing; and no step may make
//! it useful again. By induction, it would never have changed anything.

use super::symmetry::handled_differently;
use super::{GoOn, first};
use crate::behaviour::Kind;
use crate::cluster::nodes::{Logged, NodeEvent, NodeGraphs};
use crate::parallel;
use crate::system::Word;

pub(super) fn not_stale(graphs: &NodeGraphs, log: &[Logged<'_>], go_on: GoOn<'_>) -> Option<String> {
    let sets: Vec<Vec<Vec<u64>>> = (0..graphs.rules().node_count()).map(|node| stale_sets(graphs, node)).collect();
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
        first(sets[node].len(), go_on, &changes)
    };
    first(log.len(), go_on, &awakes).or_else(|| (0..graphs.rules().node_count()).find_map(changes))
}

/// By state of `node`: which messages are stale, as bits.
pub(super) fn stale_sets(graphs: &NodeGraphs, node: usize) -> Vec<Vec<u64>> {
    let count = graphs.message_count(node) as u32;
    let set = |state: usize| {
        let mut bits = vec![0; (count as usize).div_ceil(64)];
        for message in (0..count).filter(|message| graphs.is_stale(node, state as u32, *message)) {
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
    let is_stale = |message: &u32| stale[*message as usize / 64] >> (message % 64) & 1 == 1;
    (0..graphs.message_count(node) as u32).filter(is_stale).find_map(|message| {
        let call = graphs.call(node, here, NodeEvent::Deliver(message));
        let outcome = graphs.run(&call);
        let mut sent = outcome.sent.iter().filter(|message| graphs.received(**message).is_some());
        let change = if let Some(sent) = sent.next() {
            format!("makes it send {}", graphs.behaviour().text(Kind::Message, *sent))
        } else if outcome.after != *here {
            format!("changes it to {}", graphs.described(&outcome.after))
        } else if outcome.facts.is_some() {
            format!("is observed: {}", graphs.described_facts(outcome.facts))
        } else {
            // No handler was called for it in the search, so this is the only place where its images are compared.
            return handled_differently(graphs, graphs.rules().group()?, call);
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
