//! Where is a run of a plain model? In one of its states, after a step that has failed, or just outside the boundary.
//!
//! A stage hides the type of its state. So the code that stores, searches and explains stages is compiled once, with the
//! engine, and not again after each edit of a model.

use std::any::Any;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use quorate_system::refusal::Breakdown;
use quorate_system::store::{cast, long_hash_from, long_hash_of};
use quorate_system::system::Evidence;
use rustc_hash::FxHasher;

/// A state of any model. All states that meet in one call have the same type.
pub(super) trait State: Any + Debug + Send + Sync {
    fn equals(&self, other: &dyn State) -> bool;

    fn hash_into(&self, hasher: &mut FxHasher);

    /// A stage with a clone of this state.
    fn to_stage(&self, exception: Option<Exception>) -> Arc<Stage>;
}

impl<S: Any + Clone + Debug + PartialEq + Hash + Send + Sync> State for S {
    fn equals(&self, other: &dyn State) -> bool {
        self == cast::<S>(other)
    }

    fn hash_into(&self, hasher: &mut FxHasher) {
        self.hash(hasher);
    }

    fn to_stage(&self, exception: Option<Exception>) -> Arc<Stage> {
        Arc::new(Stage { exception: exception.map(Box::new), state: self.clone() })
    }
}

/// Where a run is. A failed step leaves the state as it was.
pub(super) struct Stage<S: ?Sized = dyn State> {
    /// Nearly all stages have none.
    exception: Option<Box<Exception>>,
    state: S,
}

/// Why a run cannot continue from a stage.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Exception {
    Failed(Failure),
    /// The state is outside the boundary, and is kept because it shows a violation. All its steps are cut.
    Outside,
}

/// A step that has not returned.
#[derive(Clone, Debug, PartialEq, Hash)]
pub(super) struct Failure {
    /// The method of the model.
    pub(super) method: &'static str,
    pub(super) breakdown: Breakdown,
}

/// The hash of a stage begins with one of these. Trace codes and checkpoints depend on their values.
const ORDINARY: isize = 0;
const FAILED: isize = 1;
const OUTSIDE: isize = 2;

impl Stage {
    /// The ordinary stage of a state.
    #[inline]
    pub(super) fn at<S: State>(state: S) -> Arc<Self> {
        Arc::new(Stage { exception: None, state })
    }

    #[cold]
    pub(super) fn failed(before: &dyn State, method: &'static str, breakdown: Breakdown) -> Arc<Self> {
        before.to_stage(Some(Exception::Failed(Failure { method, breakdown })))
    }

    #[inline]
    pub(super) fn state(&self) -> &dyn State {
        &self.state
    }

    #[inline]
    pub(super) fn exception(&self) -> Option<&Exception> {
        self.exception.as_deref()
    }

    #[inline]
    pub(super) fn is_outside(&self) -> bool {
        matches!(self.exception(), Some(Exception::Outside))
    }

    #[inline]
    pub(super) fn failure(&self) -> Option<&Failure> {
        if let Some(Exception::Failed(failure)) = self.exception() { Some(failure) } else { None }
    }

    /// Whether this is the ordinary stage of a state.
    #[inline]
    pub(super) fn is_at<S: State + PartialEq>(&self, state: &S) -> bool {
        self.exception.is_none() && cast::<S>(&self.state) == state
    }

    /// A hash from the state's `Hash`, which is the same in every process.
    pub(super) fn long_hash(&self) -> u64 {
        let mut hasher = FxHasher::default();
        hasher.write_isize(match self.exception() {
            None => ORDINARY,
            Some(Exception::Failed(_)) => FAILED,
            Some(Exception::Outside) => OUTSIDE,
        });
        self.state.hash_into(&mut hasher);
        if let Some(failure) = self.failure() {
            failure.hash(&mut hasher);
        }
        long_hash_from(&hasher)
    }

    /// The [hash](Self::long_hash) of the ordinary stage of a state, without making that stage.
    #[inline]
    pub(super) fn long_hash_at(state: &impl Hash) -> u64 {
        long_hash_of(&(ORDINARY, state))
    }

    /// Starts to bring the beginning of the stage into the processor's cache.
    #[inline]
    pub(super) fn prefetch(self: &Arc<Self>) {
        prefetch_index::prefetch_index(std::slice::from_ref(&self.exception), 0);
    }
}

impl PartialEq for Stage {
    fn eq(&self, other: &Self) -> bool {
        self.exception == other.exception && self.state.equals(&other.state)
    }
}

/// Checkpoints tell stages with one hash apart by this text.
impl Debug for Stage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = &self.state;
        match self.exception() {
            None => write!(f, "At({state:?})"),
            Some(Exception::Outside) => write!(f, "Outside({state:?})"),
            Some(Exception::Failed(Failure { method, breakdown })) => {
                write!(f, "Failed(Failure {{ before: {state:?}, method: {method:?}, breakdown: {breakdown:?} }})")
            }
        }
    }
}

impl Failure {
    pub(super) fn evidence(&self) -> Evidence {
        Evidence::new(format!("`{}` {}", self.method, self.breakdown.predicate()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Stored trace codes and checkpoints have the hashes and the texts of these types.
    mod stored {
        #[derive(Debug, Hash)]
        pub(super) enum Stage<S> {
            At(S),
            Failed(Box<Failure<S>>),
            Outside(S),
        }

        #[derive(Debug, Hash)]
        pub(super) struct Failure<S> {
            pub(super) before: S,
            pub(super) method: &'static str,
            pub(super) breakdown: super::Breakdown,
        }
    }

    #[test]
    fn hashes_and_texts_are_those_of_stored_files() {
        let state = || (7_u8, vec!["a"]);
        let breakdown = || Breakdown::Panic("full".to_owned());
        let failure = stored::Failure { before: state(), method: "next_state", breakdown: breakdown() };

        for (stage, stored) in [
            (Stage::at(state()), stored::Stage::At(state())),
            (Stage::failed(&state(), "next_state", breakdown()), stored::Stage::Failed(Box::new(failure))),
            (state().to_stage(Some(Exception::Outside)), stored::Stage::Outside(state())),
        ] {
            assert_eq!((stage.long_hash(), format!("{stage:?}")), (long_hash_of(&stored), format!("{stored:?}")));
        }
        assert_eq!(Stage::long_hash_at(&state()), Stage::at(state()).long_hash());
    }
}
