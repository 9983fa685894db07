//! A value that all threads write often. It has its own cache lines, so that reading its neighbours stays cheap.

use std::ops::Deref;

#[derive(Default)]
#[repr(align(128))]
pub(super) struct Contended<T>(T);

impl<T> Deref for Contended<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}
