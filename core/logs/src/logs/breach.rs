//! Logged states that violate a property by themselves, so that no search is needed.

use quorate_cluster::model::LogInvariant;
use rustc_hash::FxHashMap;

use super::log::Log;
use super::model::Model;
use super::pattern::Pattern;
use super::place::Place;
use super::spelling::is_same;

/// Two lines that cannot both be true in a run in which a property holds.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Breach {
    /// The name of the property.
    pub property: String,
    /// What the two lines say.
    pub evidence: String,
    /// The earlier line and the later one.
    pub places: [Place; 2],
}

/// The index of an invariant, and the key and the chooser of a [`Claim`]. A long log has many.
type Group = (u32, Box<str>, Option<u32>);

impl Breach {
    /// The breach whose later line comes first.
    pub(super) fn first(model: &Model, log: &Log) -> Option<Self> {
        // The node that the first line of each group names, and that line.
        let mut seen: FxHashMap<Group, (u32, usize)> = FxHashMap::default();
        let with_state = |line_ix: &usize| !model.invariants.is_empty() && log.lines.heads[*line_ix].has_state;
        (0..log.lines.len()).filter(with_state).find_map(|line_ix| {
            let line = log.lines.get(line_ix);
            let mut all = (0..).zip(model.invariants).flat_map(|one| [(one, &line.before), (one, &line.state)]);
            all.find_map(|((invariant_ix, invariant), state)| {
                let Claim { key, chooser, node } = Claim::of(model, invariant, line.node?, state)?;
                let group = (invariant_ix, key.as_str().into(), chooser.map(|chooser| chooser as u32));
                let (first, number) = *seen.entry(group).or_insert((node as u32, line.number));
                (first as usize != node).then(|| {
                    let nodes = &model.names.nodes;
                    let field = invariant.field;
                    let subject = match chooser {
                        Some(chooser) => format!("{field} of {}", nodes[chooser]),
                        None => invariant.variant.unwrap_or(field).to_owned(),
                    };
                    let first = &nodes[first as usize];
                    let second = &nodes[node];
                    let evidence = format!("{subject} with {} {key}: {first}, and {second}", invariant.key);
                    let places = [number, line.number].map(|number| log.place(number));
                    Self { property: invariant.property.to_owned(), evidence, places }
                })
            })
        })
    }
}

/// What a logged state says: `node` is the only one for this key, in the whole cluster or for one chooser.
struct Claim {
    key: String,
    chooser: Option<usize>,
    node: usize,
}

impl Claim {
    fn of(model: &Model, invariant: &LogInvariant, own: usize, state: &Pattern) -> Option<Self> {
        let names = &model.names;
        let value = state.value_at(invariant.field)?;
        let (chooser, node) = match invariant.variant {
            Some(variant) => is_same(&names.text(value)?, variant).then_some((None, own))?,
            // Another spelling of the same value must not count, so only nodes do.
            None => (Some(own), names.node(value)?),
        };
        Some(Self { key: names.text(state.value_at(invariant.key)?)?, chooser, node })
    }
}
