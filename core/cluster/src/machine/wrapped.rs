//! Messages and disks of foreign types, without a codec.

use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::sync::Arc;

use serde::{Serialize, Serializer};

use super::Dump;
use crate::debug_text::hides_fields;
use crate::model::{Rename, Renaming};

/// A value of any type as a message or a disk. It is compared, hashed and shown by its [`Dump`], and dereferences to
/// the value.
///
/// The dump must show everything. Of two values with the same dump the search keeps one, and no test notices that.
///
/// Symmetry does not rename nodes inside the value.
///
/// ```
/// # use quorate::machine::Wrapped;
/// #[derive(Debug)]
/// struct Ping {
///     load: f32,
/// }
/// let message = Wrapped::new(Ping { load: 0.5 });
/// assert!(message == Wrapped::new(Ping { load: 0.5 }) && message.load == 0.5);
/// ```
pub struct Wrapped<T>(Arc<(T, Dump)>);

impl<T> Wrapped<T> {
    /// A value that is compared by its `Debug` text.
    ///
    /// # Panics
    /// If that text has `..` in place of some fields.
    pub fn new(value: T) -> Self
    where
        T: fmt::Debug,
    {
        let dump = Dump::of(&value);
        assert!(!hides_fields(dump.text()), "`Debug` omits fields of {dump:?}; use `Wrapped::serialized` or `Packet`");
        Self(Arc::new((value, dump)))
    }

    /// A value that is compared by what `Serialize` writes.
    ///
    /// # Panics
    /// If serialisation fails.
    pub fn serialized(value: T) -> Self
    where
        T: Serialize,
    {
        let dump = Dump::serialized(&value);
        Self(Arc::new((value, dump)))
    }
}

impl<T> Deref for Wrapped<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0.0
    }
}

// `derive` would require the same traits of `T`.

impl<T> Clone for Wrapped<T> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<T> Rename for Wrapped<T> {
    fn rename(&self, _: &Renaming<'_>) -> Self {
        self.clone()
    }
}

impl<T> PartialEq for Wrapped<T> {
    fn eq(&self, other: &Self) -> bool {
        self.0.1 == other.0.1
    }
}

impl<T> Eq for Wrapped<T> {}

impl<T> PartialOrd for Wrapped<T> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<T> Ord for Wrapped<T> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.0.1.cmp(&other.0.1)
    }
}

impl<T> Hash for Wrapped<T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.0.1.hash(hasher);
    }
}

impl<T> fmt::Debug for Wrapped<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.1.fmt(f)
    }
}

impl<T> Serialize for Wrapped<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.1.serialize(serializer)
    }
}
