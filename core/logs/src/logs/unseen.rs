//! What a line has, and no value that the search has computed.
//!
//! That proves nothing, since a longer search may find it. But it is the usual reason why a search does not end.

use std::collections::BTreeSet;
use std::fmt;

use quorate_cluster::behaviour::Kind;
use quorate_system::system::Value;

use super::line::{Event, Line};
use super::model::Model;
use super::pattern::{Pattern, Requirement, name_of};

/// The most values that a sentence lists.
const LISTED_MAX: usize = 12;

/// A part of a line that the protocol has not shown so far.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unseen {
    /// Such as `a state with term = 7`.
    what: String,
    /// What the protocol has shown in the place of the last field of `what`.
    shown: BTreeSet<Value>,
}

impl Unseen {
    pub(super) fn of(model: &Model, line: &Line) -> Option<Self> {
        let (input, kinds): (_, &[Kind]) = match line.event {
            Event::Receive | Event::Send | Event::Message => ("a message", &[Kind::Message]),
            Event::Timeout => ("a timer", &[Kind::Timer]),
            Event::Choose => ("a choice", &[Kind::Options]),
            Event::Crash | Event::Restart | Event::Step | Event::State => {
                ("a message, timer or choice", &[Kind::Message, Kind::Timer, Kind::Options])
            }
        };
        let saved: Pattern = line.rest.requirements().filter(|one| one.path.keys()[0] == "saved").cloned().collect();
        Self::among(model, input, &line.input, &mut kinds.iter().flat_map(|kind| values(model, *kind)))
            .or_else(|| Self::between_nodes(model, line))
            .or_else(|| Self::among(model, "a state", &line.before, &mut values(model, Kind::State)))
            .or_else(|| Self::among(model, "a state", &line.state, &mut values(model, Kind::State)))
            .or_else(|| Self::among(model, "a node", &saved, &mut values(model, Kind::Storage)))
    }

    /// The line's message, if only other nodes have sent or received one like it.
    fn between_nodes(model: &Model, line: &Line) -> Option<Self> {
        let from = line.from.or(line.node.filter(|_| line.event == Event::Send));
        let to = line.to.or(line.node.filter(|_| line.event == Event::Receive));
        from.or(to)?;
        let has_ends = |message| {
            let (sender, receiver) = model.ends(message);
            from.is_none_or(|node| node == sender) && to.is_none_or(|node| node == receiver)
        };
        let numbered = (0..).zip(values(model, Kind::Message));
        let mut messages = numbered.filter_map(|(message, value)| has_ends(message).then_some(value));
        let name = |node: Option<usize>| node.map_or("any node", |node| &model.names.nodes[node]);
        Self::among(model, &format!("a message from {} to {}", name(from), name(to)), &line.input, &mut messages)
    }

    /// The shortest start of the pattern that none of the values matches.
    fn among(model: &Model, noun: &str, pattern: &Pattern, values: &mut dyn Iterator<Item = Value>) -> Option<Self> {
        let names = &model.names;
        // The name comes first, because the fields depend on it.
        let (mut requirements, fields): (Vec<_>, Vec<_>) =
            pattern.requirements().partition(|one| one.path.keys().is_empty());
        requirements.extend(fields);
        let mut unmet_ix = 0;
        let mut shown = BTreeSet::new();
        for value in values {
            let ix = requirements.iter().position(|one| !one.is_met(&value, names))?;
            if ix > unmet_ix {
                unmet_ix = ix;
                shown.clear();
            }
            if ix == unmet_ix
                && let Ok(part) = names.find(&value, requirements[ix].path.keys())
            {
                shown.insert(name_of(&part).map_or_else(|| names.named(&part), |name| Value::Name(name.to_owned())));
            }
        }
        let parts: Vec<String> = requirements.get(..=unmet_ix)?.iter().copied().map(described).collect();
        Some(Self { what: format!("{noun} with {}", parts.join(" and ")), shown })
    }
}

impl fmt::Display for Unseen {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the protocol has never shown {}", self.what)?;
        let listed: Vec<String> = self.shown.iter().take(LISTED_MAX).map(Value::to_string).collect();
        match self.shown.len() - listed.len() {
            _ if listed.is_empty() => Ok(()),
            0 => write!(f, " (only {})", listed.join(", ")),
            more => write!(f, " (only {} and {more} more)", listed.join(", ")),
        }
    }
}

fn described(requirement: &Requirement) -> String {
    match requirement.path.keys() {
        [] => format!("the name {}", requirement.expected),
        _ => format!("{} = {}", requirement.path, requirement.expected),
    }
}

/// All values of a kind that were computed, as a line describes them.
fn values(model: &Model, kind: Kind) -> impl Iterator<Item = Value> {
    let behaviour = model.cluster.behaviour();
    (0..behaviour.data().count(kind)).flat_map(move |number| match (kind, behaviour.value(kind, number as u32)) {
        (Kind::Options, Value::Seq(options)) => options,
        (Kind::Storage, saved) => {
            vec![Value::Record { name: String::new(), fields: vec![("saved".to_owned(), saved)] }]
        }
        (_, value) => vec![value],
    })
}
