//! The messages in flight, as a condition gets them.
//!
//! Most conditions on a [`World`](super::World) never look at the messages, so it does not matter to them whether an
//! ignored one is still there. This list notes each look, and only those conditions need a further search.

use std::fmt;
use std::ops::Deref;
use std::sync::atomic::{AtomicBool, Ordering};

use stateright::actor::Envelope;

/// The messages in flight. Use it like a `Vec`.
pub struct Messages<'a, M> {
    list: Vec<&'a Envelope<M>>,
    was_read: AtomicBool,
}

impl<M> Messages<'_, M> {
    pub(crate) fn was_read(&self) -> bool {
        self.was_read.load(Ordering::Relaxed)
    }
}

impl<'a, M> From<Vec<&'a Envelope<M>>> for Messages<'a, M> {
    fn from(list: Vec<&'a Envelope<M>>) -> Self {
        Self { list, was_read: AtomicBool::new(false) }
    }
}

impl<'a, M> Deref for Messages<'a, M> {
    type Target = Vec<&'a Envelope<M>>;

    fn deref(&self) -> &Self::Target {
        self.was_read.store(true, Ordering::Relaxed);
        &self.list
    }
}

impl<'a, 'b, M> IntoIterator for &'b Messages<'a, M> {
    type Item = &'b &'a Envelope<M>;
    type IntoIter = std::slice::Iter<'b, &'a Envelope<M>>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl<M: fmt::Debug> fmt::Debug for Messages<'_, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}
