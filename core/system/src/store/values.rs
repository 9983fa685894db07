//! A type-erased interner for the protocol's values.
//!
//! An [`Interner`](super::Interner) is compiled for each type of value. A protocol has a dozen types and a catalogue
//! has many protocols, so their values are boxed and the table and its index are compiled once. What is left for each
//! type is its hash, its equality and its copy.

use std::any::Any;
use std::hash::Hash;

use super::index::Index;
use super::intern::hash_of;
use super::table::Table;

/// A value that can be interned.
pub trait AnyValue: Any + Send + Sync {
    fn short_hash(&self) -> u32;
    fn equals(&self, other: &dyn Any) -> bool;
    fn boxed(&self) -> Box<dyn AnyValue>;
}

impl<T: Clone + Eq + Hash + Send + Sync + 'static> AnyValue for T {
    fn short_hash(&self) -> u32 {
        hash_of(self)
    }

    fn equals(&self, other: &dyn Any) -> bool {
        self == cast::<T>(other)
    }

    fn boxed(&self) -> Box<dyn AnyValue> {
        Box::new(self.clone())
    }
}

/// A value of a table, in the type of that table.
#[inline]
pub fn cast<T: 'static>(value: &dyn Any) -> &T {
    value.downcast_ref().expect("a table has values of one type")
}

/// Assigns dense numbers from 0 to distinct values of one type. Lookup by number is lock-free.
pub struct Values {
    values: Table<Box<dyn AnyValue>>,
    index: Index,
}

impl Values {
    #[inline(never)]
    pub fn new() -> Box<Self> {
        Box::new(Self { values: Table::default(), index: Index::default() })
    }

    /// The number of `value`, a new one if no equal value was seen before. The table keeps a copy, which has no spare
    /// capacity.
    pub fn intern(&self, value: &dyn AnyValue) -> u32 {
        let put = |number, value: &dyn AnyValue| self.values.set(number as usize, value.boxed());
        self.index.intern(value.short_hash(), value, |number, value| value.equals(self.get(number)), put).0
    }

    /// The value with the given number.
    ///
    /// # Panics
    /// If this table never gave out `number`.
    #[inline]
    pub fn get(&self, number: u32) -> &dyn AnyValue {
        &**self.values.get(number as usize).expect("numbers come from this table")
    }

    /// Number of distinct values.
    #[expect(clippy::len_without_is_empty, reason = "no caller asks that")]
    pub fn len(&self) -> usize {
        self.index.len()
    }

    /// Size of the table, its index and the values in bytes, excluding heap memory owned by the values.
    pub fn bytes(&self) -> usize {
        let value_bytes = self.values.get(0).map_or(0, |value| size_of_val(&**value));
        self.values.bytes() + self.index.bytes() + self.len() * value_bytes
    }
}
