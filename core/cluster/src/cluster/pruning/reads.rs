//! Has an abandoned read really no effect?
//!
//! A client gives up `get(key)`, and [pruning](super) drops that request. In the real system it may still arrive, in any
//! later state of the server. That is the same as long as it only makes an answer there, which the client ignores.
//!
//! The model marks a request as a read by giving it a [slot](crate::cluster#repeated-reads), and may be wrong. So each dropped
//! request runs in every state of its receiver. The search keeps only one image of each state, so the images of the request run
//! too.

use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;

use super::calls::Calls;
use crate::cluster::nodes::{NodeEvent, NodeGraphs};

/// A request that stands for all that differ from it only in their tags.
#[derive(Clone, Copy)]
struct Read {
    request: u32,
    /// It has run in the states of its receiver below this number.
    state_count: usize,
    /// Its images under so many of the exchanges are known.
    exchange_count: usize,
}

/// The reads that a search has dropped.
#[derive(Default)]
pub(super) struct DroppedReads {
    /// By the receiver and the request as an orphan.
    reads: IndexMap<(usize, u32), Read, FxBuildHasher>,
    /// The renamings that the search uses, each with the new id of every node.
    exchanges: Vec<Box<[u8]>>,
}

impl DroppedReads {
    /// `orphan` is the request without its tag.
    pub(super) fn add(&mut self, receiver: usize, orphan: u32, request: u32) {
        self.reads.entry((receiver, orphan)).or_insert(Read { request, state_count: 0, exchange_count: 0 });
    }

    pub(super) fn note_exchange(&mut self, images: &[u8]) {
        if !self.exchanges.iter().any(|known| **known == *images) {
            self.exchanges.push(images.into());
        }
    }

    /// Runs each read in the states that are new to it. Returns the caller and the callee of one that has an effect.
    pub(super) fn first_with_effect(&mut self, graphs: &NodeGraphs, calls: Calls<'_>) -> Option<[usize; 2]> {
        let mut at = 0;
        while let Some((&(callee, orphan), &read)) = self.reads.get_index(at) {
            for exchange_ix in read.exchange_count..self.exchanges.len() {
                let images = &self.exchanges[exchange_ix];
                let [orphan, request] = [orphan, read.request].map(|it| graphs.message_under(images, callee, it));
                self.add(images[callee].into(), orphan, request);
            }

            let state_count = graphs.state_count(callee);
            if (read.state_count..state_count)
                .any(|state| has_effect(graphs, calls, callee, state as u32, read.request))
            {
                return Some([graphs.sender(callee, read.request), callee]);
            }

            self.reads[at] = Read { state_count, exchange_count: self.exchanges.len(), ..read };
            at += 1;
        }
        None
    }
}

/// Whether a request does anything in a state of its receiver, except to answer.
fn has_effect(graphs: &NodeGraphs, calls: Calls<'_>, callee: usize, state: u32, request: u32) -> bool {
    if !graphs.state(callee, state).is_going() {
        return false;
    }

    let effect = graphs.effect(callee, state, NodeEvent::Deliver(request));
    let caller = graphs.sender(callee, request);
    let is_answer = |message| calls.call_of(caller, message).is_some_and(|it| it.is_answer);
    let only_answers = |&(to, bundle): &(u32, u32)| {
        to as usize == caller && matches!(graphs.bundle(caller, bundle), [message] if is_answer(*message))
    };

    effect.state != state || effect.facts.is_some() || !effect.sends.iter().all(only_answers)
}
