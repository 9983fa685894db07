//! Symmetry for observations that are built as a [`Value`].

use quorate_system::sort::Arrange;
use quorate_system::system::{Payload, Value};
use stateright::actor::Id;

use crate::model::{Rename, Renaming};

/// Renames each [`Value::Node`]. A sorted map stays sorted. A sequence keeps its order, so write a set of ids as a map.
impl Rename for Value {
    #[inline] // Few programs need it.
    fn rename(&self, names: &Renaming<'_>) -> Self {
        match self {
            Self::Node(node) => Self::Node(names.id(Id::from(*node)).into()),
            Self::Seq(items) => Self::Seq(items.rename(names)),
            Self::Tuple(items) => Self::Tuple(items.rename(names)),
            Self::Map(entries) => {
                let mut renamed = entries.rename(names);
                if entries.is_sorted() {
                    renamed.arrange();
                }
                Self::Map(renamed)
            }
            Self::Record { name, fields } => Self::Record { name: name.clone(), fields: fields.rename(names) },
            Self::Variant { name, payload } => Self::Variant { name: name.clone(), payload: payload.rename(names) },
            Self::Unit | Self::None | Self::Bool(_) | Self::Int(_) | Self::Text(_) | Self::Name(_) => self.clone(),
        }
    }
}

crate::rename! { enum Payload { Empty, Values(values), Fields(fields) } }

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn nodes_are_renamed_and_maps_stay_sorted() {
        let seen = |[one, other]: [usize; 2]| {
            let votes = BTreeMap::from([(Id::from(one), true), (Id::from(other), false)]);
            Value::variant("Candidate").with("votes", &votes).with("asked", &vec![Id::from(one), Id::from(other)])
        };
        assert_eq!(seen([0, 1]).rename(&Renaming::new(&[1, 0])), seen([1, 0]));
    }
}
