//! What a partition cuts, as plain data.

use std::fmt;

/// What a partition cuts. Nodes have their roster names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cut {
    /// The nodes of each side. There are none if the network is whole.
    Sides(Vec<Vec<String>>),
    /// The sender and the receiver of each direction that a one-way or partial partition cuts.
    Links(Vec<(String, String)>),
}

impl fmt::Display for Cut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let links = match self {
            Self::Sides(sides) => {
                return f.write_str(&sides.iter().map(|side| side.join(", ")).collect::<Vec<_>>().join(" | "));
            }
            Self::Links(links) => links,
        };
        let (mutual, one_way): (Vec<_>, Vec<_>) =
            links.iter().partition(|(from, to)| links.iter().any(|back| back.0 == *to && back.1 == *from));
        let pairs = mutual.iter().filter(|(from, to)| from <= to);
        let mut phrases: Vec<_> = pairs.map(|(from, to)| format!("{from} and {to} cannot reach each other")).collect();
        for links in one_way.chunk_by(|one, other| one.0 == other.0) {
            let receivers: Vec<_> = links.iter().map(|(_, to)| to.as_str()).collect();
            phrases.push(format!("{} cannot reach {}", links[0].0, receivers.join(", ")));
        }
        f.write_str(&phrases.join("; "))
    }
}
