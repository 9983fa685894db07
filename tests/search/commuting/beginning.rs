//! The history and the parameters of random protocols.

use quorate::model::{History, Rename, Renaming};
use quorate::system::Evidence;
use serde::Serialize;

/// The first two facts, in their order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Beginning(pub Vec<u8>);

impl Rename for Beginning {
    fn rename(&self, _: &Renaming<'_>) -> Self {
        self.clone()
    }
}

impl History for Beginning {
    type Fact = u8;

    fn record(&mut self, fact: &u8) {
        self.0.extend((self.0.len() < 2).then_some(*fact));
    }
}

quorate::params! {
    /// Nothing to set.
    pub struct NoParams {}
}

pub fn found(is_found: bool) -> Option<Evidence> {
    is_found.then(|| Evidence::new("it is so"))
}
