//! The values that the fields of a condition have had, from which its model makes up states.

use quorate_system::store::cast;
use quorate_system::system::ValuesOf;
use rustc_hash::FxHashSet;
use stateright::actor::Envelope;

use super::history::Past;
use crate::behaviour::Kind;
use crate::behaviour::data::Data;
use crate::dynamic::description::Condition;
use crate::dynamic::memo::Memoised;
use crate::dynamic::{Term, name};

/// The most values of one field.
const VALUES_MAX: usize = 64;

/// A record with `nodes`, `history` and `in_flight`, in which each field has a list of values. `states` has the numbers
/// of the states of each node.
pub(super) fn samples(
    condition: &Condition,
    states: &[Vec<u32>],
    source: ValuesOf,
    data: &Data,
    code: &Memoised,
) -> Term {
    let all = |kind| (0..data.count(kind) as u32).map(move |number| data.get(kind, number));
    let (more_states, more_histories) = if source == ValuesOf::Instance { code.results() } else { Default::default() };

    let fields = Vec::from_iter(condition.reads.iter().flatten().map(|field| name(field)));
    let of_node = |(node, states): (usize, &Vec<u32>)| {
        let own = states.iter().map(|state| cast::<Term>(data.get(Kind::State, *state)));
        let more = more_states.iter().filter(|(other, _)| *other == node).map(|(_, state)| state);
        by_field(&Vec::from_iter(own.chain(more)), &fields)
    };
    let mut parts = vec![("nodes", Term::List(states.iter().enumerate().map(of_node).collect()))];
    if let Some(first) = code.code.description().0.history.as_ref().filter(|_| condition.reads_history) {
        let own = all(Kind::History).filter_map(|past| cast::<Past>(past).own());
        let fields = Vec::from_iter(first.fields().iter().map(|(field, _)| *field));
        parts.push(("history", by_field(&Vec::from_iter(own.chain(&more_histories).chain([first])), &fields)));
    }
    if condition.reads_in_flight {
        let messages = all(Kind::Message).map(cast::<Envelope<Term>>).map(|Envelope { src, dst, msg }| {
            let [from, to] = [src, dst].map(|id| Term::Int(usize::from(*id) as i64));
            Term::record([("from", from), ("to", to), ("message", msg.clone())])
        });
        parts.push(("in_flight", spread(Vec::from_iter(messages).iter().collect())));
    }
    Term::record(parts)
}

fn by_field(records: &[&Term], fields: &[&'static str]) -> Term {
    Term::record(fields.iter().map(|field| (*field, spread(records.iter().filter_map(|it| it.get(field)).collect()))))
}

/// The smallest value, the largest, and others at even distances. The order in which they were found depends on threads.
fn spread(values: FxHashSet<&Term>) -> Term {
    let mut values = Vec::from_iter(values);
    values.sort_unstable();
    let count = values.len().min(VALUES_MAX);
    Term::List((0..count).map(|ix| values[ix * (values.len() - 1) / (count - 1).max(1)].clone()).collect())
}
