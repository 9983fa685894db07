//! The symmetry of a cluster that was built with its declared group, as the full search uses it.
//!
//! Beyond the calls, conditions must give the same result for a state and its images. States are compared during the
//! search, and histories and the readings of nodes here. The search also renames by any permutation at once, which must
//! equal its exchanges in turn.

use quorate_system::system::{Preserved, SymmetryVerifier, Unverified};
use rustc_hash::FxHashMap;

use super::Verifier;
use super::names::{Named, Names};
use crate::cluster::judge::Judge;
use crate::cluster::nodes::{Logged, Renamed};
use crate::cluster::rules::{Group, IDENTITY};
use crate::cluster::verify::ShouldContinue;

/// Describes what is not symmetric. If there is nothing, the tables have all images of their values afterwards.
pub(in crate::cluster::verify) fn not_symmetric(
    judge: &Judge,
    group: &Group,
    log: &[Logged<'_>],
    should_continue: ShouldContinue<'_>,
) -> Option<String> {
    let pairs: Vec<_> = group.groups.iter().flat_map(|it| it.array_windows::<2>()).copied().collect();
    let mut verifier = Verifier::new(judge.words(), Preserved::Steps);
    let wrong = match verifier.verify(&pairs, &mut |_, _| should_continue()) {
        Ok(()) => misnamed(&mut verifier.names, group, log),
        Err(Unverified::Refuted { sentence, .. }) => Some(sentence),
        Err(Unverified::Stopped) => None,
    };
    // Report readings before verdicts, because they explain why a verdict differs.
    let wrong = wrong.or_else(|| judge.asymmetric_reading(group, should_continue));
    let wrong = wrong.or_else(|| judge.asymmetric_history(group, should_continue));
    Some(described(&wrong.or_else(|| judge.graphs().asymmetry().cloned())?))
}

pub(in crate::cluster::verify) fn described(asymmetry: &str) -> String {
    format!("the protocol is not symmetric as declared: {asymmetry}")
}

/// Describes a renaming of the search that differs from its exchanges in turn.
fn misnamed(names: &mut Names<'_>, group: &Group, log: &[Logged<'_>]) -> Option<String> {
    let words = decompositions(group);
    log.iter().find_map(|entry| {
        let Logged::Renamed { what, number, permutation, image } = *entry else { return None };
        let name = names.name(match what {
            Renamed::State(node) => Named::State(node as u8, number),
            Renamed::Message(node) => Named::Message(node as u8, number),
            Renamed::History => Named::History(number),
        });
        let end = words[permutation].iter().fold(name, |name, exchange| names.image_in_group(name, *exchange));
        (names.value(end).number() != image).then(|| names.mistake(name))
    })
}

/// The permutation that does one and then the other.
fn composed(group: &Group, first: &[u8], then: usize) -> Box<[u8]> {
    first.iter().map(|node| group.images(then)[usize::from(*node)]).collect()
}

/// By permutation: exchanges that make it up, in turn.
fn decompositions(group: &Group) -> Vec<Vec<usize>> {
    let numbers: FxHashMap<&[u8], usize> = (0..group.order()).map(|ix| (group.images(ix), ix)).collect();
    let mut words = vec![Vec::new(); group.order()];
    let mut reached = vec![IDENTITY];
    let mut at = 0;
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
    }
}
