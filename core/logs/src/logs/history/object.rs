//! The objects that clients call.

use indexmap::IndexSet;
use rustc_hash::FxBuildHasher;

use super::datum::Datum;

/// What the calls of a history are made to. Each key has its own object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Object {
    /// `read` and `write`.
    Register,
    /// `read`, `write` and `cas`.
    CasRegister,
    /// `get`, `put`, `append`, `cas` and `delete`. An absent value equals the empty text.
    KeyValue,
    /// `acquire` and `release`. Any process may release it.
    Lock,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Function {
    Read,
    Write,
    Cas,
    Append,
    Delete,
    Acquire,
    Release,
}

impl Object {
    pub(super) fn functions(self) -> &'static [(&'static str, Function)] {
        use Function::{Acquire, Append, Cas, Delete, Read, Release, Write};
        const OF_VALUES: &[(&str, Function)] = &[
            ("read", Read),
            ("get", Read),
            ("write", Write),
            ("put", Write),
            ("cas", Cas),
            ("append", Append),
            ("delete", Delete),
        ];
        match self {
            Self::Register => &OF_VALUES[..4],
            Self::CasRegister => &OF_VALUES[..5],
            Self::KeyValue => OF_VALUES,
            Self::Lock => &[("acquire", Acquire), ("lock", Acquire), ("release", Release), ("unlock", Release)],
        }
    }
}

/// The number of a value in [`Values`].
pub(super) type Value = u32;

/// What a call that succeeds needs and does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Effect {
    Read(Value),
    Write(Value),
    Swap(Value, Value),
    Append(Value),
}

impl Effect {
    /// The value that the object must have.
    pub(super) fn needed(self) -> Option<Value> {
        match self {
            Self::Read(old) | Self::Swap(old, _) => Some(old),
            Self::Write(_) | Self::Append(_) => None,
        }
    }

    /// The value with which it replaces the old one.
    pub(super) fn written(self) -> Option<Value> {
        match self {
            Self::Write(new) | Self::Swap(_, new) => Some(new),
            Self::Read(_) | Self::Append(_) => None,
        }
    }
}

/// Numbers for values. A value is its text, so `1`, `1.0` and `"1"` are equal.
#[derive(Clone, Debug)]
pub(super) struct Values {
    texts: IndexSet<Option<String>, FxBuildHasher>,
    object: Object,
    bytes: usize,
}

impl Values {
    /// No value, or a lock that is free.
    pub(super) const NIL: Value = 0;

    pub(super) fn new(object: Object) -> Self {
        Self { texts: [None].into_iter().collect(), object, bytes: 0 }
    }

    pub(super) fn number(&mut self, datum: &Datum) -> Value {
        self.of_text(datum.text())
    }

    fn of_text(&mut self, text: Option<String>) -> Value {
        let bytes = text.as_ref().map_or(0, String::len);
        let (number, is_new) = self.texts.insert_full(text.filter(|_| bytes > 0 || self.object != Object::KeyValue));
        self.bytes += if is_new { bytes + 2 * size_of::<String>() } else { 0 };
        number as Value
    }

    pub(super) fn describe(&self, value: Value) -> &str {
        let nil = if self.object == Object::Lock { "free" } else { "nil" };
        self.text(value).unwrap_or(nil)
    }

    pub(super) fn text(&self, value: Value) -> Option<&str> {
        self.texts[value as usize].as_deref()
    }

    pub(super) fn count(&self) -> usize {
        self.texts.len()
    }

    /// Forgets all values but the first `count`. [`bytes`](Self::bytes) still counts them.
    pub(super) fn truncate(&mut self, count: usize) {
        self.texts.truncate(count);
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    /// The value after a call; `None` if the call cannot succeed.
    pub(super) fn apply(&mut self, effect: Effect, value: Value) -> Option<Value> {
        match effect {
            Effect::Read(read) => (read == value).then_some(value),
            Effect::Write(new) => Some(new),
            Effect::Swap(old, new) => (old == value).then_some(new),
            Effect::Append(end) => {
                let parts = [value, end].map(|part| self.text(part).unwrap_or_default());
                Some(self.of_text(Some(parts.concat())))
            }
        }
    }
}
