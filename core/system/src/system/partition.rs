//! Which nodes does a partition separate, and how does a report say so?
//!
//! A *link* is one direction between two nodes.
//!
//! | cut | text |
//! |---|---|
//! | the sides `[a, b]` and `[c]` | `a, b \| c` |
//! | the links `(a, b)` and `(b, a)` | `a and b cannot reach each other` |
//! | the links `(a, b)` and `(a, c)` | `a cannot reach b, c` |

use std::fmt;

use serde::{Deserialize, Serialize};

/// A cut link is stored as the side `[sender, ARROW, receiver]`.
const ARROW: &str = "->";

/// What a partition cuts. Nodes have their roster names.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(from = "Sides", into = "Sides")]
pub enum Cut {
    /// The nodes of each side. There are none if the network is whole.
    Sides(Vec<Vec<String>>),
    /// The sender and the receiver of each direction that a one-way or partial partition cuts.
    Links(Vec<(String, String)>),
}

impl Default for Cut {
    /// The whole network.
    fn default() -> Self {
        Self::Sides(Vec::new())
    }
}

impl Cut {
    /// Whether nothing is cut.
    pub fn is_empty(&self) -> bool {
        match self {
            Self::Sides(sides) => sides.is_empty(),
            Self::Links(links) => links.is_empty(),
        }
    }
}

impl fmt::Display for Cut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Sides(sides) => f.write_str(&describe_sides(sides)),
            Self::Links(links) => f.write_str(&describe_links(links)),
        }
    }
}

/// The nodes of each side, with a bar between two sides.
fn describe_sides(sides: &[Vec<String>]) -> String {
    let sides: Vec<String> = sides.iter().map(|side| side.join(", ")).collect();
    sides.join(" | ")
}

/// A phrase for each pair of nodes that is cut in both directions, and then phrases for the other links.
fn describe_links(links: &[(String, String)]) -> String {
    let (mutual, one_way): (Vec<_>, Vec<_>) = links.iter().partition(|(from, to)| has_link(links, to, from));
    let mut phrases = Vec::new();

    // Each such pair is listed in both directions, and needs one phrase.
    for (from, to) in mutual.iter().filter(|(from, to)| from <= to) {
        phrases.push(format!("{from} and {to} cannot reach each other"));
    }

    // Consecutive links from one sender share a phrase.
    for of_sender in one_way.chunk_by(|one, other| one.0 == other.0) {
        let (sender, _) = of_sender[0];
        let receivers: Vec<&str> = of_sender.iter().map(|(_, to)| to.as_str()).collect();
        phrases.push(format!("{sender} cannot reach {}", receivers.join(", ")));
    }

    phrases.join("; ")
}

fn has_link(links: &[(String, String)], sender: &str, receiver: &str) -> bool {
    links.iter().any(|(from, to)| from == sender && to == receiver)
}

/// The stored form of a cut. It is empty if the network is whole.
#[derive(Serialize, Deserialize)]
#[serde(transparent)]
struct Sides(Vec<Vec<String>>);

impl From<Cut> for Sides {
    fn from(cut: Cut) -> Self {
        match cut {
            Cut::Sides(sides) => Self(sides),
            Cut::Links(links) => Self(links.into_iter().map(|(from, to)| vec![from, ARROW.to_owned(), to]).collect()),
        }
    }
}

impl From<Sides> for Cut {
    /// The sides are links if there is at least one, and each has the form of a link.
    fn from(Sides(sides): Sides) -> Self {
        let links: Option<Vec<_>> = sides.iter().map(|side| decode_link(side)).collect();
        match links {
            Some(links) if !links.is_empty() => Self::Links(links),
            _ => Self::Sides(sides),
        }
    }
}

/// The sender and the receiver of the link that `side` encodes. `None` if it is an ordinary list of nodes.
fn decode_link(side: &[String]) -> Option<(String, String)> {
    match side {
        [from, arrow, to] if arrow == ARROW => Some((from.clone(), to.clone())),
        _ => None,
    }
}
