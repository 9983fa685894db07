//! How are the actions of a state taken? One by one, or all at once for the full search.
//!
//! One by one, each successor becomes a [`Stage`]. That takes an allocation, which is wasted if the search knows the
//! successor already. So the full search *offers* the successors to its [`Candidates`], in a pipeline:
//!
//! 1. `next_state` computes a group of successors.
//! 2. Their keys are computed, and the processor starts to fetch their buckets of the index.
//! 3. One group later the buckets have arrived. They give a guess at each number, and the processor starts to fetch the
//!    record or the state that confirms it.
//! 4. Another group later, each successor is either confirmed and dropped, or kept.

use std::any::Any;
use std::fmt::Debug;
use std::hash::Hash;
use std::ops::Range;
use std::sync::Arc;

use stateright::Model;

use super::derived::Derived;
use crate::foreign::fingerprint::{Encoder, Encoding};
use crate::foreign::stage::{Stage, State};
use crate::foreign::states::{Candidates, Guess, Key, Origin};
use crate::store::cast;
use crate::system::Word;

/// Most states have no more actions than this.
pub(super) const USUAL_ACTIONS: usize = 16;
/// The limits are polled after so many actions of one state, because all its successors may be kept.
pub(super) const ACTIONS_PER_POLL: u32 = 8;
/// A state is *small* up to this size, if it has no heap memory.
const SMALL_STATE_BYTES: usize = 1 << 10;
/// So many small states take about as long to compute as a bucket takes to arrive.
const SMALL_STATES_PER_GROUP: usize = 16;

/// An action of any model.
pub(super) trait Action: Any + Debug {}

impl<A: Any + Debug> Action for A {}

/// Why [`Actions::offer`] has returned.
pub(super) enum Pause {
    /// No action is left.
    Done,
    /// It is time to poll the limits.
    Poll,
    /// The last action leads to this stage, which is not within the boundary.
    Outside(Arc<Stage>),
}

/// The actions of one state that are not taken yet. Each method that gets a state needs the one that was listed.
pub(super) trait Actions<'a> {
    /// Replaces the actions by those of a state.
    fn list(&mut self, state: &dyn State);

    /// The action that is taken next.
    fn peek(&self) -> Option<&dyn Action>;

    fn skip(&mut self, action_count: usize);

    /// How many of the listed actions are taken or skipped, including one that has panicked.
    fn taken_count(&self) -> u32;

    /// Takes the next action. Returns its result, if it has one.
    fn take(&mut self, state: &dyn State) -> Option<Arc<Stage>>;

    /// Takes actions of the state with the number `from`. Their results become candidates, in their order, but may wait
    /// until a [`flush`](Self::flush).
    fn offer(&mut self, state: &dyn State, from: Word, candidates: &mut Candidates<'a>) -> Pause;

    /// The method of the model in which [`offer`](Self::offer) has panicked. `None` if that was other code.
    fn failed_method(&mut self) -> Option<&'static str>;

    /// How many successors wait to become candidates.
    fn waiting_count(&self) -> usize;

    /// Makes them candidates.
    fn flush(&mut self, candidates: &mut Candidates<'a>);
}

/// A successor in the pipeline.
struct Waiting<'a, S> {
    state: S,
    origin: Origin,
    /// Step 2 of the pipeline sets the key, and step 3 the guess. Until then they are placeholders.
    key: Key,
    guess: Option<Guess<'a>>,
}

/// The [`Actions`] of a model.
pub(super) struct ModelActions<'a, M: Model> {
    model: &'a M,
    encoding: Option<Encoding<M::State>>,
    /// In reverse order.
    actions: Vec<M::Action>,
    listed_count: usize,
    running_method: Option<&'static str>,
    /// The groups in the first three steps of the pipeline.
    computed: Vec<Waiting<'a, M::State>>,
    keyed: Vec<Waiting<'a, M::State>>,
    guessed: Vec<Waiting<'a, M::State>>,
    encoder: Encoder,
    encodings: Vec<Range<usize>>,
}

impl<'a, M: Model<State: State + PartialEq + Hash>> ModelActions<'a, M> {
    const HAS_SMALL_STATES: bool = !std::mem::needs_drop::<M::State>() && size_of::<M::State>() <= SMALL_STATE_BYTES;
    /// A larger state is a group by itself, because computing it takes as long as fetching a bucket. The allocator can then
    /// also reuse the memory of a known state at once.
    const GROUP_STATES: usize = if Self::HAS_SMALL_STATES { SMALL_STATES_PER_GROUP } else { 1 };

    pub(super) fn new(model: &'a M, encoding: Option<Encoding<M::State>>) -> Self {
        Self {
            model,
            encoding,
            actions: Vec::with_capacity(USUAL_ACTIONS),
            listed_count: 0,
            running_method: None,
            computed: Vec::new(),
            keyed: Vec::new(),
            guessed: Vec::new(),
            encoder: Encoder::default(),
            encodings: Vec::new(),
        }
    }

    /// Moves each group one step along the pipeline.
    #[inline(never)]
    fn advance(&mut self, candidates: &mut Candidates<'a>) {
        for Waiting { state, origin, key, guess } in self.guessed.drain(..) {
            candidates.push_state(origin, key, guess, state);
        }
        for waiting in &mut self.keyed {
            waiting.guess = candidates.guess(waiting.key);
        }
        self.compute_keys(candidates);

        std::mem::swap(&mut self.guessed, &mut self.keyed);
        std::mem::swap(&mut self.keyed, &mut self.computed);
    }

    #[inline(always)]
    fn compute_keys(&mut self, candidates: &Candidates<'a>) {
        let Some(Encoding { encode, .. }) = self.encoding else {
            for waiting in &mut self.computed {
                waiting.key = Key::of_hash(Stage::long_hash_at(&waiting.state));
                candidates.prefetch(waiting.key);
            }
            return;
        };

        // All are encoded before the first is hashed. Reading bytes that were just written stalls the processor.
        self.encoder.clear();
        self.encodings.extend(self.computed.iter().map(|waiting| self.encoder.append(&waiting.state, encode)));
        for (waiting, encoding) in self.computed.iter_mut().zip(self.encodings.drain(..)) {
            waiting.key = Key::of_fingerprint(self.encoder.fingerprint_at(encoding));
            candidates.prefetch(waiting.key);
        }
    }
}

impl<'a, M: Model<State: State + PartialEq + Hash, Action: Action>> Actions<'a> for ModelActions<'a, M> {
    fn list(&mut self, state: &dyn State) {
        self.actions.clear();
        self.model.actions(cast(state), &mut self.actions);
        self.actions.reverse();
        self.listed_count = self.actions.len();
    }

    fn peek(&self) -> Option<&dyn Action> {
        Some(self.actions.last()?)
    }

    fn skip(&mut self, action_count: usize) {
        self.actions.truncate(self.actions.len().saturating_sub(action_count));
    }

    #[inline]
    fn taken_count(&self) -> u32 {
        (self.listed_count - self.actions.len()) as u32
    }

    fn take(&mut self, state: &dyn State) -> Option<Arc<Stage>> {
        self.model.next_state(cast(state), self.actions.pop()?).map(Stage::at)
    }

    fn offer(&mut self, state: &dyn State, from: Word, candidates: &mut Candidates<'a>) -> Pause {
        let state = cast::<M::State>(state);
        while let Some(action) = self.actions.pop() {
            let action_ix = self.taken_count() - 1;

            self.running_method = Some("next_state");
            if let Some(next) = self.model.next_state(state, action) {
                self.running_method = Some("within_boundary");
                let is_within = self.model.within_boundary(&next);
                self.running_method = None;
                if !is_within {
                    return Pause::Outside(Stage::at(next));
                }

                let origin = Origin { from, step: Derived::Step(action_ix).encode() };
                self.computed.push(Waiting { state: next, origin, key: Key::of_hash(0), guess: None });
                if self.computed.len() == Self::GROUP_STATES {
                    self.advance(candidates);
                }
            }
            self.running_method = None;

            if !Self::HAS_SMALL_STATES && action_ix % ACTIONS_PER_POLL == ACTIONS_PER_POLL - 1 {
                return Pause::Poll;
            }
        }
        Pause::Done
    }

    fn failed_method(&mut self) -> Option<&'static str> {
        self.running_method.take()
    }

    fn waiting_count(&self) -> usize {
        self.computed.len() + self.keyed.len() + self.guessed.len()
    }

    fn flush(&mut self, candidates: &mut Candidates<'a>) {
        while self.waiting_count() > 0 {
            self.advance(candidates);
        }
    }
}
