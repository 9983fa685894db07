//! A real `ActorModelState`, for properties and the boundary.
//!
//! Building one costs more than all cached steps out of it. So each thread keeps one, and replaces only the parts that
//! differ from the previous state.

use std::sync::Arc;

use quorate_system::system::Word;
use rustc_hash::FxHashMap;
use stateright::actor::{ActorModelState, Network};

use super::inboxes::Letter;
use super::parts::{Parts, SharedActor, SharedHistory};
use super::words::{HISTORY, LAST_DELIVERY, inbox_at, local_at};

/// Limits the memory of a thread where most states have a history of their own.
const SPARE_HISTORIES_MAX: usize = 1 << 11;

#[repr(align(128))] // Each thread writes to its own cache lines.
pub(super) struct View<A: SharedActor, H> {
    state: ActorModelState<A, H>,
    words: Box<[Word]>,
    /// Copies by number. A state owns its history, and a consistency tester is slow to clone.
    spare_histories: FxHashMap<Word, H>,
}

impl<A: SharedActor, H: SharedHistory> View<A, H> {
    pub(super) fn new(state: ActorModelState<A, H>, words: Box<[Word]>) -> Self {
        Self { state, words, spare_histories: FxHashMap::default() }
    }

    pub(super) fn show(&mut self, parts: &Parts<'_, A, H>, words: &[Word]) -> &ActorModelState<A, H> {
        for actor in 0..parts.locals.len() {
            if self.words[local_at(actor)] != words[local_at(actor)] {
                self.set_local(parts, actor, words[local_at(actor)]);
            }
        }
        for receiver in 0..=parts.locals.len() {
            let old = self.words[inbox_at(receiver)];
            let new = words[inbox_at(receiver)];
            if old != new {
                parts.inboxes.compare(receiver, old, new, &mut |sample, lane| self.set_lane(parts, sample, lane));
            }
        }
        if self.words[HISTORY] != words[HISTORY] {
            self.set_history(parts, words[HISTORY]);
        }
        if self.words[LAST_DELIVERY] != words[LAST_DELIVERY]
            && let Network::UnorderedDuplicating(_, last) = &mut self.state.network
        {
            *last = words[LAST_DELIVERY].checked_sub(1).map(|number| parts.envelopes.get(number).clone());
        }
        self.words.copy_from_slice(words);
        &self.state
    }

    fn set_local(&mut self, parts: &Parts<'_, A, H>, actor: usize, local: Word) {
        let (_, old_runtime) = parts.locals[actor].get(self.words[local_at(actor)]);
        let (state, runtime) = parts.locals[actor].get(local);
        self.state.actor_states[actor] = Arc::clone(parts.states[actor].get(state));
        if runtime != old_runtime {
            let runtime = parts.runtimes.get(runtime);
            self.state.timers_set[actor].clone_from(&runtime.timers);
            self.state.random_choices[actor].clone_from(&runtime.choices);
            self.state.actor_storages[actor].clone_from(&runtime.storage);
            self.state.crashed[actor] = runtime.is_crashed;
        }
    }

    /// Replaces the lane that `sample` belongs to.
    fn set_lane(&mut self, parts: &Parts<'_, A, H>, sample: Letter, lane: &[Letter]) {
        let envelope = parts.envelopes.get(sample.envelope);
        match (&mut self.state.network, lane.len()) {
            (Network::UnorderedDuplicating(set, _), 0) => _ = set.remove(envelope),
            (Network::UnorderedDuplicating(set, _), _) => _ = set.insert(envelope.clone()),
            (Network::UnorderedNonDuplicating(counts), 0) => _ = counts.remove(envelope),
            (Network::UnorderedNonDuplicating(counts), count) => _ = counts.insert(envelope.clone(), count),
            (Network::Ordered(links), 0) => _ = links.remove(&(envelope.src, envelope.dst)),
            (Network::Ordered(links), _) => {
                let queue = links.entry((envelope.src, envelope.dst)).or_default();
                queue.clear();
                queue.extend(lane.iter().map(|letter| parts.envelopes.get(letter.envelope).msg.clone()));
            }
        }
    }

    fn set_history(&mut self, parts: &Parts<'_, A, H>, number: Word) {
        let new = self.spare_histories.remove(&number).unwrap_or_else(|| parts.histories.get(number).clone());
        if self.spare_histories.len() >= SPARE_HISTORIES_MAX {
            self.spare_histories.clear();
        }
        self.spare_histories.insert(self.words[HISTORY], std::mem::replace(&mut self.state.history, new));
    }
}
