//! A shortest run that only one of two versions allows.
//!
//! A run is a sequence of actions: which message is delivered, which timer fires, which fault occurs. The search is
//! breadth first over the sets of states that a run leads to in each version, so the states need not look alike.

use std::collections::BTreeMap;

use indexmap::IndexMap;
use quorate_core::system::Action;

use super::error::VersionError;
use super::walker::{START, Walker, matching, targets};
use crate::run::explain::causes::essence;
use crate::run::trial::Meter;

/// The pair before a pair with the action from there, and the number of steps from the start.
type Origin = (Option<(usize, usize)>, usize);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Side {
    New,
    Base,
}

/// Steps are in words, once a version has labelled them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Runs<Step = String> {
    /// Both versions allow all steps but the last.
    Only(Side, Vec<Step>),
    /// Both allow the same runs.
    Same,
    /// Both allow the same runs of up to this many steps.
    SameUpTo(usize),
    /// A version could not be followed, for this reason.
    Unknown(String),
}

/// `walkers` are the new version and the base.
pub(super) fn only_in_one(
    walkers: &mut [&mut dyn Walker; 2],
    pairs_max: u64,
    meter: &Meter<'_>,
) -> Result<Runs<Action>, VersionError> {
    let mut pairs: IndexMap<[Vec<usize>; 2], Origin> = IndexMap::new();
    pairs.insert([vec![START], vec![START]], (None, 0));
    // An action for each essence, and the place of each action's essence.
    let (mut known, mut numbers): (IndexMap<String, Action>, IndexMap<Action, usize>) = Default::default();
    let mut next = 0;
    let mut counted_work = 0;
    while let Some((pair, &(_, depth))) = pairs.get_index(next) {
        let work = walkers[0].work() + walkers[1].work();
        if next as u64 >= pairs_max || !meter.allows(work - std::mem::replace(&mut counted_work, work)) {
            return Ok(Runs::SameUpTo(depth));
        }
        let mut transitions: BTreeMap<usize, [Vec<(usize, usize)>; 2]> = BTreeMap::new();
        for (side, states) in pair.iter().enumerate() {
            for &state in states {
                for (index, action) in walkers[side].actions(state)?.into_iter().enumerate() {
                    let number = *numbers.entry(action).or_insert_with_key(|action| {
                        let entry = known.entry(essence(action, &[]));
                        let number = entry.index();
                        entry.or_insert_with(|| action.clone());
                        number
                    });
                    transitions.entry(number).or_default()[side].push((state, index));
                }
            }
        }
        // A delivery says more than the loss of the same message.
        let unshared = transitions.iter().filter(|(_, sides)| sides.iter().any(Vec::is_empty));
        let rank = |(number, [new, _]): &(&usize, &[Vec<_>; 2])| (known[**number].kind().is_fault(), new.is_empty());
        if let Some((&last, [new, _])) = unshared.min_by_key(rank) {
            let steps = std::iter::successors(Some((next, last)), |(pair, _)| pairs[*pair].0);
            let mut run: Vec<Action> = steps.map(|(_, number)| known[number].clone()).collect();
            run.reverse();
            return Ok(Runs::Only(if new.is_empty() { Side::Base } else { Side::New }, run));
        }
        for (number, [new, base]) in transitions {
            let pair = [targets(walkers[0], &new)?, targets(walkers[1], &base)?];
            pairs.entry(pair).or_insert((Some((next, number)), depth + 1));
        }
        next += 1;
    }
    Ok(Runs::Same)
}

/// A run in the words of a version. `None` if that does not allow its first step.
pub(super) fn worded(walker: &mut dyn Walker, run: &[Action]) -> Result<Option<Vec<String>>, VersionError> {
    let mut states = vec![START];
    let mut taken = Vec::new();
    let mut last = None;
    for action in run {
        let transitions = matching(walker, &states, action)?;
        let Some(&(state, index)) = transitions.first() else { break };
        taken.push(walker.actions(state)?.swap_remove(index));
        (states, last) = (targets(walker, &transitions)?, Some((state, index)));
    }

    let Some((state, index)) = last else { return Ok(None) };
    taken.extend_from_slice(&run[taken.len()..]);
    walker.texts(state, index, &taken).map(Some)
}
