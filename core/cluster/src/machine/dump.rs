//! Observations that need no code: the whole node as text.

use std::fmt;
use std::sync::Arc;

use quorate_system::system::Value;
use serde::{Serialize, Serializer};

use crate::debug_text::{canonical, debug_value};
use crate::model::Datum;

/// A value as text: everything that its `Debug` or `Serialize` shows. The order of maps and sets does not count.
///
/// As an observation it makes all fields part of the state, private ones too. Reports show its structure.
///
/// ```
/// # use std::collections::HashSet;
/// # use quorate::machine::Dump;
/// #[derive(Debug)]
/// struct Node {
///     votes: HashSet<u8>,
///     bytes_sent: u64,
/// }
/// let seen = Dump::of(&Node { votes: [2, 0, 1].into(), bytes_sent: 80 }).without(&["bytes_sent"]);
/// assert_eq!(format!("{seen:?}"), "Node { votes: {0, 1, 2} }");
/// ```
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Dump(Arc<str>);

impl Dump {
    /// What `Debug` shows.
    pub fn of(value: &(impl fmt::Debug + ?Sized)) -> Self {
        Self(canonical(&format!("{value:?}"), &[]).into())
    }

    /// What `Serialize` shows. Serde writes a set as a list, so the order of a `HashSet` counts here.
    ///
    /// # Panics
    /// If serialisation fails.
    pub fn serialized(value: &(impl Serialize + ?Sized)) -> Self {
        let value = Value::try_of(value).unwrap_or_else(|error| panic!("the value cannot be serialised: {error}"));
        Self(canonical(&value.to_string(), &[]).into())
    }

    /// Omits the fields with these names, in structs at any depth. Omit statistics, which make the states infinite.
    #[must_use]
    pub fn without(self, fields: &[&str]) -> Self {
        if fields.is_empty() { self } else { Self(canonical(&self.0, fields).into()) }
    }

    pub(super) fn text(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Dump {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Serialize for Dump {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        debug_value(&self.0).serialize(serializer)
    }
}

/// A [`Dump`] that [observes](Observe) a node by its `Serialize`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct SerdeDump(Dump);

/// An observation of a node of type `N`.
///
/// [`Dump`] and [`SerdeDump`] observe any node with `Debug` or `Serialize`. A pair observes with both of its parts.
pub trait Observe<N>: Datum {
    /// Whether this observation has a dump of the node, so that [fewer twins are compared](super::Machine::IS_DUMPED).
    const IS_DUMP: bool = false;

    /// Observes the node. `omitted` names the fields that a dump leaves out.
    fn observe(node: &N, omitted: &[&str]) -> Self;
}

impl<N: fmt::Debug> Observe<N> for Dump {
    const IS_DUMP: bool = true;

    fn observe(node: &N, omitted: &[&str]) -> Self {
        Self(canonical(&format!("{node:?}"), omitted).into())
    }
}

impl<N: Serialize> Observe<N> for SerdeDump {
    const IS_DUMP: bool = true;

    fn observe(node: &N, omitted: &[&str]) -> Self {
        Self(Dump::serialized(node).without(omitted))
    }
}

impl<N, A: Observe<N>, B: Observe<N>> Observe<N> for (A, B) {
    const IS_DUMP: bool = A::IS_DUMP || B::IS_DUMP;

    fn observe(node: &N, omitted: &[&str]) -> Self {
        (A::observe(node, omitted), B::observe(node, omitted))
    }
}
