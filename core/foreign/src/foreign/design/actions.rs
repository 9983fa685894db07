//! How are the actions of a state taken? One by one, or all at once for the full search.
//!
//! One by one, each successor becomes a [`Stage`]. That takes an allocation, which is wasted if the search knows the
//! successor already. So the full search *offers* the successors to its [`Candidates`], in a pipeline:
//!
//! 1. `next_state` computes a successor.
//! 2. Its key is computed, and the processor starts to fetch its bucket of the index.
//! 3. Some successors later the bucket has arrived. It gives a guess at the number, and the processor starts to fetch the
//!    record or the state that confirms it.
//! 4. As many successors later again, it is either confirmed and dropped, or kept.

use std::any::Any;
use std::collections::VecDeque;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

use quorate_system::store::cast;
use quorate_system::system::Word;
use stateright::Model;

use super::derived::Derived;
use crate::foreign::fingerprint::{Encoder, Encoding};
use crate::foreign::stage::{Stage, State};
use crate::foreign::states::{Candidates, Guess, Key, Origin};

/// Most states have no more actions than this.
pub(super) const USUAL_ACTIONS: usize = 16;
/// The limits are polled after so many actions of one state, because all its successors may be kept.
pub(super) const ACTIONS_PER_POLL: u32 = 8;
/// A state is *small* up to this size, if it has no heap memory.
const SMALL_STATE_BYTES: usize = 1 << 10;
/// So many small states take about as long to compute as a bucket takes to arrive.
const SMALL_STATES_PER_FETCH: usize = 12;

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
    key: Key,
    /// Step 3 of the pipeline sets it.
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
    /// The pipeline, oldest first. The last [`LAG`](Self::LAG) have no guess yet.
    waiting: VecDeque<Waiting<'a, M::State>>,
    encoder: Encoder,
}

impl<'a, M: Model<State: State + PartialEq + Hash>> ModelActions<'a, M> {
    const HAS_SMALL_STATES: bool = !std::mem::needs_drop::<M::State>() && size_of::<M::State>() <= SMALL_STATE_BYTES;
    /// So many successors are computed while the processor fetches something. One larger state takes long enough. The
    /// allocator can then also reuse the memory of a known state soon.
    const LAG: usize = if Self::HAS_SMALL_STATES { SMALL_STATES_PER_FETCH } else { 1 };

    pub(super) fn new(model: &'a M, encoding: Option<Encoding<M::State>>) -> Self {
        Self {
            model,
            encoding,
            actions: Vec::with_capacity(USUAL_ACTIONS),
            listed_count: 0,
            running_method: None,
            waiting: VecDeque::new(),
            encoder: Encoder::default(),
        }
    }

    /// Moves the pipeline one step along, and adds a successor to it.
    #[inline(always)]
    fn add_successor(&mut self, state: M::State, origin: Origin, candidates: &mut Candidates<'a>) {
        self.encoder.clear();
        let encoded = self.encoding.map(|Encoding { encode, .. }| self.encoder.append(&state, encode));

        if self.waiting.len() == 2 * Self::LAG {
            self.pass_on_oldest(candidates);
        }
        if let Some(ix) = self.waiting.len().checked_sub(Self::LAG) {
            let waiting = &mut self.waiting[ix];
            waiting.guess = candidates.guess(waiting.key);
        }

        // Only now, because hashing bytes that were just written stalls the processor.
        let key = match encoded {
            Some(bytes) => Key::of_fingerprint(self.encoder.fingerprint_at(bytes)),
            None => Key::of_hash(Stage::long_hash_at(&state)),
        };
        candidates.prefetch(key);
        self.waiting.push_back(Waiting { state, origin, key, guess: None });
    }

    #[inline(always)]
    fn pass_on_oldest(&mut self, candidates: &mut Candidates<'a>) {
        if let Some(Waiting { state, origin, key, guess }) = self.waiting.pop_front() {
            candidates.push_state(origin, key, guess, state);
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

                self.add_successor(next, Origin { from, step: Derived::Step(action_ix).encode() }, candidates);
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
        self.waiting.len()
    }

    fn flush(&mut self, candidates: &mut Candidates<'a>) {
        let guessed_count = self.waiting.len().saturating_sub(Self::LAG);
        for waiting in self.waiting.range_mut(guessed_count..) {
            waiting.guess = candidates.guess(waiting.key);
        }
        while !self.waiting.is_empty() {
            self.pass_on_oldest(candidates);
        }
    }
}
