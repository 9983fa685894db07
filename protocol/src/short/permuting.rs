//! Renames a value of any type, for a symmetry that is only guessed.
//!
//! The macro calls the method on `&&&Permuting(value)`. The compiler removes one reference after the other, and takes
//! the first trait that applies. If a clone keeps an id that should change, the searches refute the symmetry.

use quorate_cluster::model::{Permute, Rename, Renaming};

#[doc(hidden)]
pub struct Permuting<'a, T>(pub &'a T);

#[doc(hidden)]
pub trait ByRename<T> {
    fn quorate_permuted(&self, names: &Renaming<'_>) -> T;
}

impl<T: Rename> ByRename<T> for &&Permuting<'_, T> {
    fn quorate_permuted(&self, names: &Renaming<'_>) -> T {
        self.0.rename(names)
    }
}

#[doc(hidden)]
pub trait ByPermute<T> {
    fn quorate_permuted(&self, names: &Renaming<'_>) -> T;
}

impl<T: Permute> ByPermute<T> for &Permuting<'_, T> {
    fn quorate_permuted(&self, names: &Renaming<'_>) -> T {
        self.0.permute(names)
    }
}

#[doc(hidden)]
pub trait ByClone<T> {
    fn quorate_permuted(&self, names: &Renaming<'_>) -> T;
}

impl<T: Clone> ByClone<T> for Permuting<'_, T> {
    fn quorate_permuted(&self, _: &Renaming<'_>) -> T {
        self.0.clone()
    }
}
