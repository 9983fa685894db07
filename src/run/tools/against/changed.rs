//! How the result of one check differs from that of the base.

use quorate_core::engine::{StopReason, Verdict};
use serde::Serialize;

use super::version::{Answer, Answers};
use crate::run::result::{CheckOutcome, Failure};
use crate::spec::Lock;

/// A verdict that has changed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Flip {
    pub(crate) property: String,
    /// `None` if the base has no such property.
    pub(crate) before: Option<Answer>,
    /// `None` if the new version has none.
    pub(crate) after: Option<Answer>,
    /// The length of the new counterexample.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) steps: Option<u32>,
}

/// A check whose verdicts or counts have changed.
#[derive(Clone, Debug)]
pub(crate) struct Changed {
    pub(crate) check_ix: usize,
    pub(crate) flips: Vec<Flip>,
    /// Those of the base and the new ones, if they differ.
    pub(crate) counts: Option<[Lock; 2]>,
    /// Whether the change accounts for every failure of the check.
    pub(crate) is_explained: bool,
}

impl Changed {
    /// `None` if nothing is known to have changed.
    pub(super) fn of(check_ix: usize, outcome: &CheckOutcome, base: &Answers, new: &Answers) -> Option<Self> {
        let fails = |ix| {
            outcome.failures.iter().any(|it| matches!(it, Failure::Violated { .. }) && it.property_ix() == Some(ix))
        };
        let flip = |(ix, (property, after)): (usize, &(String, Answer))| {
            let before = base.verdict(property);
            let is_flip = match (before, *after) {
                // A search that has stopped at another violation has not failed to prove it.
                (Some(Answer::Holds), Answer::Undecided) => {
                    outcome.verdict(ix) != Verdict::Undecided(StopReason::Stopped)
                }
                (_, Answer::Undecided) => false,
                (Some(Answer::Undecided), _) => fails(ix),
                (before, after) => before != Some(after),
            };
            let steps = outcome.steps(ix).filter(|_| *after == Answer::Violated);
            is_flip.then(|| Flip { property: property.clone(), before, after: Some(*after), steps })
        };
        let gone = base.verdicts.iter().filter(|(property, _)| new.verdict(property).is_none());
        let gone = gone.map(|(name, it)| Flip { property: name.clone(), before: Some(*it), after: None, steps: None });
        let flips: Vec<Flip> = new.verdicts.iter().enumerate().filter_map(flip).chain(gone).collect();
        let counts = base.comparable_counts(new).filter(|[before, after]| before != after);
        let is_flipped = |ix: usize| {
            flips.iter().any(|it| {
                it.property == outcome.properties[ix].name && ![it.before, it.after].contains(&Some(Answer::Undecided))
            })
        };
        let is_explained = outcome.failures.iter().all(|failure| match failure {
            Failure::CountMoved { .. } | Failure::Undecided { cut: StopReason::Stopped, .. } => true,
            other => other.property_ix().is_some_and(is_flipped),
        });
        (!flips.is_empty() || counts.is_some()).then_some(Self { check_ix, flips, counts, is_explained })
    }
}
