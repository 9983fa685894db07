//! The chart of a growth: its candidates, and all that is known about them.
//!
//! A growth repeats three steps. `choosing` takes a candidate from the queue, `concluding` enters the result of its search,
//! and `adding` queues its neighbours. `resolving` gives a candidate its instance, once the model has described it.
//! `sharing` divides the candidates among several machines.

mod adding;
mod choosing;
mod concluding;
mod resolving;
mod sharing;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use quorate_core::model::{Environment, NetworkKind, ParamValue};
use quorate_core::trace::Trace;

pub(crate) use self::sharing::Split;
use crate::run::growth::candidate::{Candidate, Knowledge};
use crate::run::growth::neighbours::Change;
use crate::run::growth::origin::{Origin, Reference, Track};
use crate::run::growth::point::{Point, RequestKey};
use crate::run::result::CheckResult;
use crate::run::trial::Division;
use crate::spec::Described;

/// Steers a growth for one of its users.
pub(crate) trait Guide {
    /// The [distance](Change::distance) of a step, or `None` if the growth must not take it.
    fn distance(&self, step: &Step<'_>) -> Option<i32>;

    /// Called when a search of a candidate has found violations.
    fn violated(&mut self, _growth: &Growth<'_>, _candidate: &Candidate, _checked: &CheckResult) -> Reaction {
        Reaction::Continue
    }

    /// Called several times a second, with the candidate whose result is due.
    fn waiting(&mut self, _growth: &Growth<'_>, _candidate: &Candidate) {}
}

/// A step that a growth could take.
pub(crate) struct Step<'a> {
    pub(crate) origin_ix: usize,
    /// The steps from the origin that precede it.
    pub(crate) earlier: &'a [Change],
    pub(crate) change: &'a Change,
    /// Where it leads. After a change of a parameter, that is a guess.
    pub(in crate::run::growth) to: &'a Point,
}

/// What follows a violation.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reaction {
    Continue,
    /// No other property matters in this instance, or in one that has all its runs.
    SkipInstance,
    Stop,
}

/// All that is known around some origins.
#[derive(Default)]
pub(crate) struct Growth<'a> {
    pub(crate) origins: Vec<Origin<'a>>,
    /// Indexed by origin.
    frames: Vec<Frame<'a>>,
    pub(crate) candidates: Vec<Candidate>,
    /// The work of all probes so far.
    pub(crate) work: u64,
    /// The index of each candidate, by its origin, track and request.
    indices: BTreeMap<(usize, Track, RequestKey), usize>,
    /// What the models have said so far.
    described: BTreeMap<Kin, Described>,
    /// The distinct environments of the instances, without their points.
    rests: Vec<Environment>,
    /// The candidates that were searched, by their parameters and the rest of their environment.
    searched: BTreeMap<(Kin, Option<usize>), BTreeSet<usize>>,
    /// What the last probes have loaded, latest first.
    loaded: VecDeque<(Kin, Option<NetworkKind>)>,
    /// The candidates whose instances the guide has skipped.
    barred: BTreeSet<usize>,
    /// By fault: how often its first one has made a search run out of work, or has never happened.
    setbacks: BTreeMap<&'static str, i32>,
    /// Ranks and indices. A rank may have risen since it was entered.
    queue: BTreeSet<(i32, usize)>,
    pub(crate) division: Division<'a>,
    split: Split,
    /// The results of shares that a merge has taken: each candidate, with a position among the results for it.
    taken: BTreeSet<(usize, usize)>,
}

/// A family of origins, and the values of all parameters.
type Kin = (usize, Vec<ParamValue>);

/// What the candidates of one origin share.
struct Frame<'a> {
    reference: Reference<'a>,
    /// That of its check, which names it in a ledger.
    digest: String,
    /// The index of the first origin that differs from this one only in its point.
    family: usize,
    /// The candidates that have a violation, and are at least as large as the origin.
    violated: BTreeSet<usize>,
    /// The candidates that have run out of work.
    unfinished: BTreeSet<usize>,
}

impl Growth<'_> {
    /// How a candidate differs from an origin of its protocol, such as `clients = 3` and `a crash`.
    pub(crate) fn differences(&self, candidate: &Candidate, origin_ix: usize) -> Vec<String> {
        self.settings(candidate, origin_ix).into_iter().map(|difference| difference.words).collect()
    }

    /// The same [differences](Self::differences), also as names and values.
    pub(crate) fn settings(&self, candidate: &Candidate, origin_ix: usize) -> Vec<super::point::Difference> {
        self.frames[origin_ix].reference.differences(&candidate.point, candidate.instance.as_ref())
    }

    fn kin(&self, candidate: &Candidate) -> Kin {
        (self.frames[candidate.origin_ix].family, candidate.point.values.clone())
    }

    /// The candidates of each distinct instance that the guide has asked for, in the order of their discovery.
    pub(crate) fn by_instance(&self) -> Vec<Vec<&Candidate>> {
        let mut positions = BTreeMap::new();
        let mut groups: Vec<Vec<&Candidate>> = Vec::new();
        for candidate in self.candidates.iter().filter(|candidate| candidate.track != Track::Relaxed) {
            let key = (self.frames[candidate.origin_ix].family, &candidate.point, candidate.rest);
            let position = *positions.entry(key).or_insert(groups.len());
            groups.resize_with(positions.len(), Vec::new);
            groups[position].push(candidate);
        }

        groups.retain(|group| !group.iter().any(|candidate| candidate.is_invalid()));
        groups
    }

    /// Why the instance of an origin cannot be checked, if it cannot.
    pub(crate) fn obstacle(&self, origin_ix: usize) -> Option<String> {
        self.roots(origin_ix)
            .iter()
            .find_map(|root| root.record.obstacle.as_ref()?.error())
            .map(|(_, sentence)| sentence)
    }

    /// The candidates that have the instance of an origin.
    pub(crate) fn roots(&self, origin_ix: usize) -> Vec<&Candidate> {
        let own = self.candidates.iter().filter(|it| it.origin_ix == origin_ix && it.track != Track::Relaxed);
        own.filter(|it| it.changes.is_empty()).collect()
    }

    /// The run that violates a property in a candidate, if a probe has found it.
    pub(crate) fn trace(&self, candidate: &Candidate, property: &str) -> Option<&Trace> {
        let Knowledge::Violated { source, .. } = candidate.knowledge(property) else { return None };
        self.candidates[source].record.traces.iter().find(|trace| trace.property == property)
    }
}
