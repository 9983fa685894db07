//! How an [`Action`](super::Action) holds a failed save and cut links. Trace files and codes contain these forms.

use super::cut::Cut;

/// The key of a choice that is a failed save.
pub(super) const FAILED_SAVE_KEY: &str = "try_save() error";

/// A cut link is the side `[sender, ARROW, receiver]`.
const ARROW: &str = "->";

impl Cut {
    /// Reads the `sides` of an action or a snapshot.
    pub fn of(sides: &[Vec<String>]) -> Self {
        let link = |entry: &Vec<String>| match &entry[..] {
            [from, arrow, to] if arrow == ARROW => Some((from.clone(), to.clone())),
            _ => None,
        };
        let links = sides.iter().map(link).collect::<Option<Vec<_>>>().filter(|links| !links.is_empty());
        links.map_or_else(|| Self::Sides(sides.to_vec()), Self::Links)
    }

    /// The inverse of [`of`](Self::of).
    pub(crate) fn into_sides(self) -> Vec<Vec<String>> {
        match self {
            Self::Sides(sides) => sides,
            Self::Links(links) => links.into_iter().map(|(from, to)| vec![from, ARROW.to_owned(), to]).collect(),
        }
    }
}
