//! The scheduler of a growth: which instance is searched next, and what follows from its result?
//!
//! It is a best-first search over instances. Say that a lock with two clients is the origin:
//!
//! 1. `queue` takes the origin, which is the only candidate. A search proves `exclusion` there.
//! 2. `expansion` queues its neighbours, among them "a crash" and "3 clients".
//! 3. `queue` takes "a crash", which is nearer. A search finds a violation.
//! 4. `queue` takes "3 clients". `instances` gets its faults from the model's answer for 3 clients. The property holds.
//! 5. `expansion` queues "3 clients and a crash". `inference` skips it, because a smaller instance is violated.
//!
//! `sharing` divides the candidates among several machines.

mod expansion;
mod inference;
mod instances;
mod queue;
mod sharing;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use quorate_core::engine::Method;
use quorate_core::model::{Environment, NetworkKind, ParamValue};
use quorate_core::trace::Trace;

pub(crate) use self::sharing::Split;
use crate::run::growth::candidate::{ALLOWANCE_MIN, Candidate, Knowledge};
use crate::run::growth::configuration::{Configuration, RequestKey};
use crate::run::growth::neighbours::Change;
use crate::run::growth::origin::{Origin, Reference, Track};
use crate::run::growth::probe::Probe;
use crate::run::result::CheckResult;
use crate::run::trial::{Division, RunLimits};
use crate::spec::Described;

/// The policy of a growth: which steps it takes, and what it does after a violation.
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
    pub(in crate::run::growth) to: &'a Configuration,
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
    origin_states: Vec<OriginState<'a>>,
    pub(crate) candidates: Vec<Candidate>,
    /// The work of all probes so far.
    pub(crate) work: u64,
    /// The index of each candidate, by its origin, track and request.
    indices: BTreeMap<(usize, Track, RequestKey), usize>,
    /// The roles and default faults that the models have described so far.
    described: BTreeMap<ModelKey, Described>,
    /// The distinct [fixed parts](instances::fixed_part) of the environments.
    fixed_parts: Vec<Environment>,
    /// The candidates that were searched, by their parameters and an index of `fixed_parts`.
    searched: BTreeMap<(ModelKey, Option<usize>), BTreeSet<usize>>,
    /// What the last probes have loaded, latest first.
    loaded: VecDeque<(ModelKey, Option<NetworkKind>)>,
    /// The candidates whose instances the guide has skipped.
    skipped: BTreeSet<usize>,
    /// By fault: how often allowing it was useless, because the search ran out of work or the fault never happened.
    penalties: BTreeMap<&'static str, i32>,
    /// The rank and the index of each waiting candidate. A rank may have risen since the candidate was queued.
    queue: BTreeSet<(i32, usize)>,
    pub(crate) division: Division<'a>,
    split: Split,
    /// The results of shares that a merge has used: the index of a candidate, and a position among the results for it.
    used_results: BTreeSet<(usize, usize)>,
}

/// A model with values for all its parameters. Candidates with the same key have the same roles and default faults.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct ModelKey {
    /// That of [`OriginState`].
    group_ix: usize,
    /// Indexed by parameter.
    values: Vec<ParamValue>,
}

/// What the candidates of one origin share.
struct OriginState<'a> {
    reference: Reference<'a>,
    /// The digest of its check, which names the origin in a ledger.
    digest: String,
    /// The index of the first origin that differs from this one only in its configuration. Verdicts pass only within
    /// such a group.
    group_ix: usize,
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
    pub(crate) fn settings(&self, candidate: &Candidate, origin_ix: usize) -> Vec<super::configuration::Difference> {
        self.origin_states[origin_ix].reference.differences(&candidate.config, candidate.instance.as_ref())
    }

    /// Repeats the search of a relaxed candidate on the network of its origin. Returns how that instance differs from the origin,
    /// and the result. The reduced search has the same states there, and keeps the runs that need no duplicate.
    pub(crate) fn on_given_network(&self, candidate: &Candidate, run: RunLimits<'_>) -> (Vec<String>, CheckResult) {
        let reference = &self.origin_states[candidate.origin_ix].reference;
        let mut request = candidate.request.clone();
        request.network = reference.request.network;

        let probe = Probe {
            origin: self.origins[candidate.origin_ix].clone(),
            track: Track::Safety,
            request,
            described: self.described.get(&self.model_key(candidate)).cloned(),
            properties: candidate.claims.keys().filter(|name| candidate.violates(name)).cloned().collect(),
            method: Method::Reduced,
            allowance: ALLOWANCE_MIN.max(2 * candidate.record.work),
            load_work: 0,
        };
        let checked = probe.run(run).checked;

        let instance = &checked.check.instance;
        let differences = reference.differences(&Configuration::of(instance, &reference.parameters), Some(instance));
        (differences.into_iter().map(|difference| difference.words).collect(), checked)
    }

    fn model_key(&self, candidate: &Candidate) -> ModelKey {
        ModelKey { group_ix: self.origin_states[candidate.origin_ix].group_ix, values: candidate.config.values.clone() }
    }

    /// The candidates of each distinct instance that the guide has asked for, in the order of their discovery.
    pub(crate) fn by_instance(&self) -> Vec<Vec<&Candidate>> {
        let mut positions = BTreeMap::new();
        let mut groups: Vec<Vec<&Candidate>> = Vec::new();
        for candidate in self.candidates.iter().filter(|candidate| candidate.track != Track::Relaxed) {
            let key = (self.origin_states[candidate.origin_ix].group_ix, &candidate.config, candidate.fixed_part_ix);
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
