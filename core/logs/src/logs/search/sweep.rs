//! Removes old messages from the network, because each step takes time in proportion to the messages in flight.
//!
//! A lost message stays in the model's network: no line says that it will never arrive. A run without it is still a run
//! of the model, in which the message is delayed beyond the end. So sweeping can make a search fail, but not succeed.

use rustc_hash::FxHashMap;

use crate::logs::model::{Model, State};

/// The most copies of a recent message that stay. An idle node sends the same heartbeat again and again.
const COPIES_MAX: usize = 16;

pub(super) struct Sweeper {
    /// The age in lines at which a message is removed.
    horizon: Option<usize>,
    /// By message: the index of the latest line at which some point had just sent it.
    sent: FxHashMap<u32, usize>,
    next_sweep: usize,
    has_swept: bool,
}

impl Sweeper {
    pub(super) fn new(model: &Model, horizon: Option<usize>) -> Self {
        let is_sound = model.messages_may_stay();
        Self { horizon: horizon.filter(|_| is_sound), sent: FxHashMap::default(), next_sweep: 0, has_swept: false }
    }

    /// Notes what was just sent in `state`. If it is the first state at its line, a sweep may be due.
    pub(super) fn pass(&mut self, model: &Model, state: &mut State, line_ix: usize, is_first: bool) {
        let Some(horizon) = self.horizon else { return };
        for message in &state.unmatched {
            self.sent.entry(*message).and_modify(|last| *last = line_ix.max(*last)).or_insert(line_ix);
        }
        if is_first && line_ix >= self.next_sweep.max(horizon) {
            self.next_sweep = line_ix + horizon / 2;
            self.sent.retain(|_, last| *last + horizon > line_ix);
            let copies = |message| if self.sent.contains_key(&message) { COPIES_MAX } else { 0 };
            let swept = model.cluster.stepper().with_fewer_messages(&state.words, &copies);
            self.has_swept |= swept != state.words;
            state.words = swept;
        }
    }

    /// Gives the messages their numbers in another cluster.
    pub(super) fn renumber(&mut self, mut number: impl FnMut(u32) -> u32) {
        self.sent = self.sent.iter().map(|(message, line_ix)| (number(*message), *line_ix)).collect();
    }

    /// Whether the search may have missed a run.
    pub(super) fn has_swept(&self) -> bool {
        self.has_swept
    }
}
