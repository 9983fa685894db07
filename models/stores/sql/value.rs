//! Values and rows.

use std::collections::BTreeMap;

use quorate::Id;
use quorate::model::{Rename, Renaming};
use serde::Serialize;

use crate::plain::plain;

/// The value of a column.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize)]
#[serde(untagged)]
#[non_exhaustive]
pub enum Value {
    /// `NULL`.
    Null,
    /// An integer.
    Number(i32),
    /// A text.
    Text(&'static str),
    /// The name of a node, such as the owner of a lock.
    Node(Id),
    /// Any other value of a model in Python. Each is interned, so that values stay `Copy`.
    #[cfg(feature = "python")]
    #[doc(hidden)]
    Other(&'static quorate::dynamic::Term),
}

impl Value {
    /// A row in Python keeps the columns that are `None`, so there are two forms of `NULL`.
    pub(crate) fn is_null(self) -> bool {
        match self {
            #[cfg(feature = "python")]
            Self::Other(quorate::dynamic::Term::Null) => true,
            other => other == Self::Null,
        }
    }
}

impl From<i32> for Value {
    fn from(number: i32) -> Self {
        Self::Number(number)
    }
}

impl From<u8> for Value {
    fn from(number: u8) -> Self {
        Self::Number(number.into())
    }
}

impl From<&'static str> for Value {
    fn from(text: &'static str) -> Self {
        Self::Text(text)
    }
}

impl Rename for Value {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        match *self {
            Self::Node(node) => Self::Node(names.id(node)),
            #[cfg(feature = "python")]
            Self::Other(term) => crate::plain::Plain::read(&term.rename(names)).expect("every term is a value"),
            Self::Null | Self::Number(_) | Self::Text(_) => *self,
        }
    }
}

impl From<Id> for Value {
    fn from(node: Id) -> Self {
        Self::Node(node)
    }
}

/// A row: its primary key and its other columns. A column that was never set is `NULL`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, quorate::Rename)]
pub struct Row {
    id: Value,
    /// Invariant: no value is `NULL`.
    columns: BTreeMap<&'static str, Value>,
}

impl Row {
    /// A row with this primary key.
    pub fn new(id: u8) -> Self {
        Self::with_key(id.into())
    }

    pub(crate) fn with_key(id: Value) -> Self {
        Self { id, columns: BTreeMap::new() }
    }

    /// The row with another value in a column.
    #[must_use]
    pub fn with(mut self, column: &'static str, value: impl Into<Value>) -> Self {
        match value.into() {
            Value::Null => self.columns.remove(column),
            value => self.columns.insert(column, value),
        };
        self
    }

    /// The primary key.
    pub fn id(&self) -> u8 {
        let id = if let Value::Number(id) = self.id { id.try_into().ok() } else { None };
        id.expect("a row in Rust has a key from `Row::new`")
    }

    /// The primary key. In Python it may be any value.
    pub(crate) fn key(&self) -> Value {
        self.id
    }

    /// The value of a column. `id` is the primary key.
    pub fn get(&self, column: &str) -> Value {
        self.columns.get(column).copied().unwrap_or(if column == "id" { self.id } else { Value::Null })
    }

    /// The integer in a column.
    ///
    /// # Panics
    /// If the column has none. A search reports that as a failed handler, with the run that leads to it.
    pub fn number(&self, column: &str) -> i32 {
        match self.get(column) {
            Value::Number(number) => number,
            other => panic!("column `{column}` is {other:?}, not a number, in {self:?}"),
        }
    }

    /// The columns that are not `NULL`, by name.
    pub fn columns(&self) -> impl Iterator<Item = (&'static str, Value)> {
        self.columns.iter().map(|(column, value)| (*column, *value))
    }
}

plain! {
    struct Row { id, columns }
}

#[cfg(feature = "python")]
mod terms {
    use std::collections::BTreeSet;
    use std::sync::Mutex;

    use quorate::Id;
    use quorate::dynamic::Term;

    use super::Value;
    use crate::plain::{Plain, interned};

    impl Plain for Value {
        fn term(&self) -> Term {
            match self {
                Self::Null => Term::Null,
                Self::Number(number) => number.term(),
                Self::Text(text) => text.term(),
                Self::Node(node) => node.term(),
                Self::Other(term) => (*term).clone(),
            }
        }

        fn read(term: &Term) -> Option<Self> {
            static OTHERS: Mutex<BTreeSet<&Term>> = Mutex::new(BTreeSet::new());
            let simple = i32::read(term).map(Self::Number).or_else(|| Plain::read(term).map(Self::Text));
            simple.or_else(|| Id::read(term).map(Self::Node)).or_else(|| Some(Self::Other(interned(&OTHERS, term))))
        }
    }
}
