//! The history of random protocols.

use quorate_core::model::{History, Rename, Renaming};
use quorate_core::system::Evidence;
use serde::Serialize;
use stateright::actor::Id;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Fact {
    Value(u8),
    Node(Id),
    /// No condition reads it.
    Noise,
}

quorate_core::rename! {
    enum Fact { Value(value), Node(id), Noise }
}

impl Fact {
    /// The conditions that read nodes from the history have `named` in their names.
    pub fn is_read_by(&self, condition: &str) -> bool {
        match self {
            Self::Value(_) => !condition.contains("named"),
            Self::Node(_) => condition.contains("named"),
            Self::Noise => false,
        }
    }
}

/// The first two facts of each kind, in their order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Beginning {
    pub values: Vec<u8>,
    pub nodes: Vec<Id>,
    pub has_noise: bool,
    /// The number of a node that is never recorded as the second. It is not renamed, so it breaks the symmetry.
    pub never_second: Option<usize>,
}

impl Rename for Beginning {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        Self { nodes: self.nodes.rename(names), ..self.clone() }
    }
}

impl History for Beginning {
    type Fact = Fact;

    fn record(&mut self, fact: &Fact) {
        match *fact {
            Fact::Value(value) => self.values.extend((self.values.len() < 2).then_some(value)),
            Fact::Node(id) => {
                let room = if self.never_second == Some(id.into()) { 1 } else { 2 };
                self.nodes.extend((self.nodes.len() < room).then_some(id));
            }
            Fact::Noise => self.has_noise = true,
        }
    }
}

pub fn found(is_found: bool) -> Option<Evidence> {
    is_found.then(|| Evidence::new("it is so"))
}
