//! A state that is cheap to clone, so that no lock is held while the model's code reads it.

use std::ops::Deref;
use std::sync::Arc;

#[derive(Clone)]
pub(in crate::foreign) enum Handle<S> {
    /// A state that owns no heap memory.
    Flat(S),
    Shared(Arc<S>),
}

impl<S> Deref for Handle<S> {
    type Target = S;

    #[inline]
    fn deref(&self) -> &S {
        match self {
            Self::Flat(state) => state,
            Self::Shared(state) => state,
        }
    }
}
