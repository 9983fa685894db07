//! Checks that renaming is a group action, and closes the tables under it.
//!
//! A `Rename` that resets or sorts a field breaks this, possibly without affecting any handler. Checking every
//! permutation on every value would take 5,040 renamings each for seven members. But the *exchanges* of two neighbours in
//! a group generate all permutations. So it is enough that they satisfy the relations of the symmetric group on the values
//! of the search and all their images, and that each renaming which the search has used equals its exchanges in turn.

use std::hash::Hash;

use rustc_hash::{FxHashMap, FxHashSet};

use super::{GoOn, first};
use crate::behaviour::Kind;
use crate::cluster::nodes::{Logged, NodeGraphs, Renamed};
use crate::cluster::rules::{Group, IDENTITY};
use crate::parallel;
use crate::store::memo::PairMemo;

/// A state or a message of a node, or a history, by its number.
type Value = (Renamed, u32);

/// Visits `start` and everything that `next` leads to, each once, until `next` fails or `should_continue` returns `false`.
pub(super) fn visit_all<T: Copy + Eq + Hash + Send + Sync>(
    start: impl Iterator<Item = T>,
    should_continue: GoOn<'_>,
    next: &(dyn Fn(T) -> Result<Vec<T>, String> + Sync),
) -> Result<(), String> {
    let mut seen = FxHashSet::default();
    let mut open: Vec<T> = start.filter(|item| seen.insert(*item)).collect();
    while !open.is_empty() {
        let visit = |items: &[T]| {
            items.iter().take_while(|_| should_continue()).map(|item| next(*item)).collect::<Result<Vec<_>, _>>()
        };
        let reached: Vec<Vec<Vec<T>>> = parallel::map(open.chunks(64), visit).into_iter().collect::<Result<_, _>>()?;
        open = reached.into_iter().flatten().flatten().filter(|item| seen.insert(*item)).collect();
    }
    Ok(())
}

struct Images<'a> {
    graphs: &'a NodeGraphs,
    group: &'a Group,
    /// (history, permutation) -> history.
    histories: PairMemo,
}

impl Images<'_> {
    fn of(&self, (what, number): Value, permutation: usize) -> Value {
        let (graphs, group, image) = (self.graphs, self.group, |node| self.group.image_of_node(node, permutation));
        match what {
            Renamed::State(node) => {
                (Renamed::State(image(node)), graphs.image_of_state(group, node, number, permutation))
            }
            Renamed::Message(node) => {
                (Renamed::Message(image(node)), graphs.image_of_message(group, node, number, permutation))
            }
            Renamed::History => {
                let rename = || graphs.image_of_history(group, number, permutation);
                (what, self.histories.get_or_compute(number, permutation as u32, rename))
            }
        }
    }

    fn after(&self, value: Value, permutations: impl Iterator<Item = usize>) -> Value {
        permutations.fold(value, |value, permutation| self.of(value, permutation))
    }

    fn mistake(&self, (what, number): Value) -> String {
        let text = match what {
            Renamed::State(node) => self.graphs.described(self.graphs.state(node, number)),
            Renamed::Message(node) => {
                self.graphs.behaviour().text(Kind::Message, self.graphs.message(node, number).message)
            }
            Renamed::History => self.graphs.behaviour().text(Kind::History, self.graphs.history(number)),
        };
        format!("renaming {text} by two permutations in turn differs from renaming it by their composition")
    }
}

/// The permutation that does one and then the other.
fn composed(group: &Group, first: &[u8], then: usize) -> Box<[u8]> {
    first.iter().map(|node| group.images(then)[usize::from(*node)]).collect()
}

/// By permutation: exchanges that make it up, in turn.
fn decompositions(group: &Group) -> Vec<Vec<usize>> {
    let numbers: FxHashMap<&[u8], usize> = (0..group.order()).map(|ix| (group.images(ix), ix)).collect();
    let (mut words, mut reached, mut at) = (vec![Vec::new(); group.order()], vec![IDENTITY], 0);
    while let Some(&shorter) = reached.get(at) {
        for &exchange in group.exchanges() {
            let longer = numbers[&*composed(group, group.images(shorter), exchange)];
            if longer != IDENTITY && words[longer].is_empty() {
                words[longer] = [&words[shorter][..], &[exchange]].concat();
                reached.push(longer);
            }
        }
        at += 1;
    }
    words
}

/// Sequences of exchanges that change nothing, and from which all others follow: each pair, repeated up to three times.
fn relations(group: &Group) -> Vec<Vec<usize>> {
    let exchanges = group.exchanges();
    let pairs =
        exchanges.iter().enumerate().flat_map(|(ix, one)| exchanges[ix..].iter().map(move |other| [*one, *other]));
    let is_identity = |word: &Vec<usize>| {
        *word.iter().fold(Box::from(group.images(IDENTITY)), |images, then| composed(group, &images, *then))
            == *group.images(IDENTITY)
    };
    pairs.filter_map(|pair| (1..=3).map(|times| pair.repeat(times)).find(is_identity)).collect()
}

/// Adds all images of states, messages and histories to the tables. Describes a value for which two renamings in turn
/// differ from their composition.
pub(super) fn misnamed(
    graphs: &NodeGraphs,
    group: &Group,
    log: &[Logged<'_>],
    should_continue: GoOn<'_>,
) -> Option<String> {
    let (images, relations) = (Images { graphs, group, histories: PairMemo::default() }, relations(group));
    let of_node =
        |node| [(Renamed::State(node), graphs.state_count(node)), (Renamed::Message(node), graphs.message_count(node))];
    let counts: Vec<_> = (0..graphs.rules().node_count())
        .flat_map(of_node)
        .chain([(Renamed::History, graphs.history_count())])
        .collect();
    let values = counts.into_iter().flat_map(|(what, count)| (0..count as u32).map(move |number| (what, number)));
    let closed = visit_all(values, should_continue, &|value| match relations
        .iter()
        .all(|word| images.after(value, word.iter().copied()) == value)
    {
        true => Ok(group.exchanges().iter().map(|exchange| images.of(value, *exchange)).collect()),
        false => Err(images.mistake(value)),
    });
    let words = decompositions(group);
    let differs = |ix: usize| {
        let Logged::Renamed { what, number, permutation, image } = log[ix] else { return None };
        (images.after((what, number), words[permutation].iter().copied()).1 != image)
            .then(|| images.mistake((what, number)))
    };
    closed.err().or_else(|| first(log.len(), should_continue, &differs))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_permutation_is_its_exchanges_in_turn() {
        let group = Group::new(7, vec![vec![0, 2, 3, 6], vec![4, 5]]).unwrap();
        for (permutation, word) in decompositions(&group).iter().enumerate() {
            let start = Box::from(group.images(IDENTITY));
            assert_eq!(
                *word.iter().fold(start, |images, then| composed(&group, &images, *then)),
                *group.images(permutation)
            );
        }
        // Each of the four exchanges undoes itself, two pairs are neighbours, and four commute.
        let mut lengths: Vec<usize> = relations(&group).iter().map(Vec::len).collect();
        lengths.sort_unstable();
        assert_eq!(lengths, [2, 2, 2, 2, 4, 4, 4, 4, 6, 6]);
    }
}
