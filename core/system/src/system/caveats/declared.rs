//! Which caveats can a model in another process declare, and how does it send them?
//!
//! The model protocol has seven of the kinds. A model sends `{"kind": "assumes", "text": "keys never expire"}`, and the
//! report says "assumes: keys never expire". It cannot send a kind that only quorate can establish, such as `never-ran`.

use std::cmp::Ordering;

use serde::{Deserialize, Serialize};

use super::kind::Kind;
use super::record::{Caveat, Certainty, Support};

/// A kind of caveat that a model can declare. Raised caveats are reported in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DeclaredKind {
    BoundReached,
    KinderStore,
    Warning,
    Assumes,
    NotExplored,
    SetupFailed,
    FixedOrder,
}

impl DeclaredKind {
    const ALL: [Self; 7] = [
        Self::BoundReached,
        Self::KinderStore,
        Self::Warning,
        Self::Assumes,
        Self::NotExplored,
        Self::SetupFailed,
        Self::FixedOrder,
    ];

    /// The row of this kind in the table.
    pub fn kind(self) -> Kind {
        match self {
            Self::BoundReached => Kind::BoundReached,
            Self::KinderStore => Kind::KinderStore,
            Self::Warning => Kind::Suspicious,
            Self::Assumes => Kind::Assumes,
            Self::NotExplored => Kind::NotExplored,
            Self::SetupFailed => Kind::SetupFailed,
            Self::FixedOrder => Kind::FixedOrder,
        }
    }

    /// The name of a kind in the model protocol. `None` if a model cannot declare the kind.
    fn of(kind: Kind) -> Option<Self> {
        Self::ALL.into_iter().find(|declared| declared.kind() == kind)
    }
}

/// A caveat about the whole check, in the JSON of the model protocol.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DeclaredCaveat {
    kind: DeclaredKind,
    text: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    run: Vec<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_unconfirmed: bool,
}

impl From<DeclaredCaveat> for Caveat {
    fn from(DeclaredCaveat { kind, text, run, is_unconfirmed }: DeclaredCaveat) -> Self {
        let certainty = if is_unconfirmed { Certainty::Unconfirmed } else { Certainty::Certain };
        Self { support: Support { run, certainty, command: None }, ..Self::new(kind.kind(), text) }
    }
}

/// Handlers raise caveats in an order that depends on threads, so these are sorted: by [`DeclaredKind`], and then by text.
/// The other fields only make the order total.
impl Ord for Caveat {
    fn cmp(&self, other: &Self) -> Ordering {
        sort_key(self).cmp(&sort_key(other))
    }
}

impl PartialOrd for Caveat {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

fn sort_key(Caveat { kind, subject, text, support, excuse }: &Caveat) -> impl Ord {
    (DeclaredKind::of(*kind), kind, text, support, subject, excuse)
}
