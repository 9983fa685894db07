//! What are the largest instances in which a property holds, and the smallest in which it does not?
//!
//! Say that it holds with a loss, with 2 losses, with 3 clients, and with 3 clients and a loss. The largest are "2 losses" and
//! "3 clients and a loss". A reader also wants to know how far each setting goes alone, which is "2 losses" and "3 clients".

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Range;

use super::candidate::{Candidate, Knowledge};
use super::neighbours::Change;
use super::origin::Track;
use super::scheduler::Growth;

/// How far one property holds.
pub(crate) struct Extent<'g> {
    /// The largest instances in which it holds, and is tested.
    pub(crate) largest: Vec<&'g Candidate>,
    /// The largest of those that differ from the first origin in at most one setting.
    pub(crate) farthest: Vec<&'g Candidate>,
    /// The smallest instances in which it is violated.
    pub(crate) violated: Vec<&'g Candidate>,
    /// The smallest instances that were reached and not decided.
    pub(crate) undecided: Vec<&'g Candidate>,
}

impl<'g> Extent<'g> {
    /// The extent around some origins, which differ only in their configurations.
    pub(crate) fn of(growth: &'g Growth<'_>, origin_ixs: Range<usize>, property: &str) -> Self {
        let mut all = Vec::from_iter(growth.candidates.iter().filter(|it| origin_ixs.contains(&it.origin_ix)));
        let invalid = BTreeSet::from_iter(
            all.iter().filter(|it| it.is_invalid() && it.track != Track::Relaxed).map(|it| &it.config),
        );
        // A report says nothing about an instance that the model may not have.
        all.retain(|it| it.instance.is_some() && !invalid.contains(&it.config));

        let holding = all.iter().copied().filter(|it| is_tested(growth, it, property));
        let alone = holding.clone().filter(|it| growth.differences(it, origin_ixs.start).len() <= 1);
        let open = all.iter().copied().filter(|it| it.is_requested() && it.knowledge(property) == Knowledge::Open);
        let open = Vec::from_iter(open.filter(|it| !is_covered(it, &all, property)));
        let open = open.iter().copied();

        let mut extent = Self {
            largest: extremes(holding, &|one, other| exceeds(one, other, property)),
            farthest: extremes(alone, &|one, other| exceeds(one, other, property)),
            violated: extremes(all.iter().copied().filter(|it| it.violates(property)), &is_at_most),
            undecided: extremes(open.clone().filter(|it| !is_subsumed_crash(it, open.clone())), &is_at_most),
        };

        // A report has room for a few, and leads with the first: the most steps that hold, and the mildest that do not.
        extent
            .largest
            .sort_by_key(|it| (Reverse(it.changes.len()), it.changes.iter().map(Change::distance).sum::<i32>()));
        extent.violated.sort_by_key(|it| (it.track == Track::Relaxed, it.changes.len()));
        extent
    }

    /// The largest instances that differ from the first origin in at most one setting, and in which all these properties hold.
    pub(crate) fn farthest_of_all(growth: &'g Growth<'_>, properties: &[&str]) -> Vec<&'g Candidate> {
        let valid = growth.by_instance().into_iter().flatten().filter(|it| it.instance.is_some());
        let alone = valid.filter(|it| growth.differences(it, 0).len() <= 1);

        // An instance has a candidate for safety and one for progress, and a larger one may have the proof.
        let proving = Vec::from_iter(growth.candidates.iter().filter(|it| it.instance.is_some()));
        let holding = alone.filter(|it| {
            properties.iter().any(|name| is_tested(growth, it, name))
                && properties.iter().all(|name| proving.iter().any(|other| other.proves(name, &it.config)))
        });
        extremes(holding, &|one, other| one.config.is_at_least(&other.config))
    }
}

/// Whether a property holds in a candidate, and the proof is not vacuous.
pub(super) fn is_tested(growth: &Growth<'_>, candidate: &Candidate, property: &str) -> bool {
    let Knowledge::Holds { source, .. } = candidate.knowledge(property) else { return false };
    !candidate.record.is_fault_unused && !growth.candidates[source].is_vacuous(property)
}

/// Whether a candidate only adds duplicates to a duplicating network on which one of the `others` has a proof.
fn is_covered(candidate: &Candidate, others: &[&Candidate], property: &str) -> bool {
    let simpler = candidate.config.without_redundant_duplicates();
    simpler != candidate.config && others.iter().any(|other| other.proves(property, &simpler))
}

/// Whether a candidate has the crash of one role, was never searched, and one of the `others` has that of any role instead.
fn is_subsumed_crash<'g>(candidate: &Candidate, mut others: impl Iterator<Item = &'g Candidate>) -> bool {
    candidate.record.work == 0
        && matches!(candidate.changes.last(), Some(Change::Fault { role: Some(_), .. }))
        && others.any(|it| {
            it.changes.len() == candidate.changes.len()
                && it.config != candidate.config
                && it.config.has_runs_of(&candidate.config)
        })
}

/// Whether a proof in `one` says at least as much as a proof in `other`.
fn exceeds(one: &Candidate, other: &Candidate, property: &str) -> bool {
    one.proves(property, &other.config) || one.config.is_at_least(&other.config) && !other.proves(property, &one.config)
}

fn is_at_most(one: &Candidate, other: &Candidate) -> bool {
    other.config.is_at_least(&one.config)
}

/// The candidates that no other one dominates. Of two that dominate each other, the first stays.
fn extremes<'g>(
    all: impl Iterator<Item = &'g Candidate>,
    dominates: &dyn Fn(&Candidate, &Candidate) -> bool,
) -> Vec<&'g Candidate> {
    let mut kept: Vec<&Candidate> = Vec::new();
    for candidate in all {
        if !kept.iter().any(|other| dominates(other, candidate)) {
            kept.retain(|other| !dominates(candidate, other));
            kept.push(candidate);
        }
    }
    kept
}
