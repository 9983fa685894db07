//! The values of a protocol's own types, by kind and number.

use std::any::Any;
use std::fmt::Debug;
use std::hash::Hasher;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use quorate_system::store::{AnyValue, Interner, Values};
use quorate_system::system::Value;

use crate::model::Datum;

/// The type of an interned value. Each kind is numbered separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Kind {
    /// The state of an actor.
    State,
    /// What a node has saved.
    Storage,
    /// A message with its sender and receiver.
    Message,
    /// A timer.
    Timer,
    /// The options of an open choice, in their order.
    Options,
    /// What the observer saw in one step.
    Facts,
    /// What the observer remembers.
    History,
}

impl Kind {
    pub(crate) const ALL: [Self; 7] =
        [Self::State, Self::Storage, Self::Message, Self::Timer, Self::Options, Self::Facts, Self::History];
}

/// A [`Datum`] of any type.
pub(super) trait AnyDatum: Debug {
    fn plain(&self) -> Value;
    fn feed(&self, hasher: &mut dyn Hasher);
}

impl<T: Datum> AnyDatum for T {
    fn plain(&self) -> Value {
        Value::of(self)
    }

    fn feed(&self, mut hasher: &mut dyn Hasher) {
        self.hash(&mut hasher);
    }
}

/// Casts a value of a kind. Of a message it returns the payload.
pub(super) type Cast = fn(Kind, &dyn Any) -> &dyn AnyDatum;

/// One table for each kind.
pub struct Data {
    tables: [Box<Values>; Kind::ALL.len()],
    /// The keys of choices.
    keys: Interner<String>,
    cast: Cast,
    /// Whether to inspect each value that is dropped as a duplicate.
    is_audited: AtomicBool,
    confused: Mutex<Vec<[String; 2]>>,
}

impl Data {
    pub(super) fn new(cast: Cast) -> Self {
        let tables = Kind::ALL.map(|_| Values::new());
        Self { tables, keys: Interner::default(), cast, is_audited: AtomicBool::new(false), confused: Mutex::default() }
    }

    pub(super) fn number(&self, kind: Kind, value: &dyn AnyValue) -> u32 {
        let number = self.tables[kind as usize].intern(value);
        if self.is_audited.load(Ordering::Relaxed) {
            self.audit([self.datum(kind, number), (self.cast)(kind, value)]);
        }
        number
    }

    #[cold]
    fn audit(&self, equal: [&dyn AnyDatum; 2]) {
        let texts = equal.map(|value| format!("{value:?}"));
        if texts[0] != texts[1] {
            self.confused.lock().push(texts);
        }
    }

    pub(super) fn get(&self, kind: Kind, number: u32) -> &dyn Any {
        self.tables[kind as usize].get(number)
    }

    pub(super) fn datum(&self, kind: Kind, number: u32) -> &dyn AnyDatum {
        (self.cast)(kind, self.get(kind, number))
    }

    pub(super) fn number_key(&self, key: &str) -> u32 {
        // Most protocols have one key.
        if self.keys.first().is_some_and(|first| first == key) { 0 } else { self.keys.intern_like(key) }
    }

    /// The number here of a value of another instance of the same protocol.
    pub(crate) fn import(&self, other: &Self, kind: Kind, number: u32) -> u32 {
        self.number(kind, other.tables[kind as usize].get(number))
    }

    /// The number here of the key of a choice in another instance of the same protocol.
    pub(crate) fn import_key(&self, other: &Self, key: u32) -> u32 {
        self.number_key(other.key(key))
    }

    /// The key of a choice.
    pub(crate) fn key(&self, number: u32) -> &str {
        self.keys.get(number)
    }

    /// Number of distinct values of a kind.
    pub fn count(&self, kind: Kind) -> usize {
        self.tables[kind as usize].len()
    }

    /// Size of all values in bytes, excluding heap memory that they own.
    pub(crate) fn bytes(&self) -> usize {
        self.tables.iter().map(|table| table.bytes()).sum::<usize>() + self.keys.bytes()
    }

    /// Calls `run`. Returns the pairs of values interned meanwhile that are equal by `Eq` but have different `Debug`
    /// texts.
    pub(crate) fn confused(&self, run: &mut dyn FnMut()) -> Vec<[String; 2]> {
        self.is_audited.store(true, Ordering::Relaxed);
        run();
        self.is_audited.store(false, Ordering::Relaxed);
        std::mem::take(&mut *self.confused.lock())
    }
}
