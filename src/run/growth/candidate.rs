//! What is known of one instance, and how is it searched next?
//!
//! A *candidate* is an instance with the properties of one [`Track`]. Say that the reduced search has proved its parent with
//! 2 units of work. The candidate then begins with that search, and with four times that work.
//!
//! | if the search | the next one is |
//! |---|---|
//! | finds a violation | the same, for the other properties |
//! | runs out of work | the same, with four times as much. The candidate first waits for all cheaper ones |
//! | does not apply, or gives up | `auto` |
//!
//! Walks find many violations long before a proof would end. So they come first in the neighbours of an expensive origin, and
//! follow a reduction that has run out of work.

use indexmap::IndexMap;
use quorate_core::cluster::HANDLERS_BEHAVE;
use quorate_core::engine::{Method, StopReason, Verdict};
use quorate_core::model::NetworkKind;
use quorate_core::system::caveats::{Caveat, Kind};
use quorate_core::trace::Trace;

use super::configuration::Configuration;
use super::neighbours::Change;
use super::origin::{Origin, Track};
use super::probe::ProbeResult;
use crate::run::result::{CheckConclusion, CheckOutcome, CheckResult};
use crate::run::trial::WORK_UNIT;
use crate::spec::{CheckRequest, InstanceRequest, Resolved};

/// The least allowance of a search. Few instances with enough work each show more than many with too little.
pub(super) const ALLOWANCE_MIN: u64 = 4 * WORK_UNIT;
/// An allowance is this many times the estimate.
const ALLOWANCE_FACTOR: u64 = 4;
/// The least allowance of walks, and of the first search on a network that may make the model endless.
const SHORT_SEARCH_WORK: u64 = WORK_UNIT / 5;
/// Walks get the work of the searches before them divided by this.
const WALKS_DIVISOR: u64 = 8;
/// The limits that more work does not overcome.
const USER_LIMITS: [StopReason; 3] = [StopReason::Memory, StopReason::States, StopReason::Depth];

/// What is known of one property in one instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Knowledge {
    Open,
    /// The candidate with the index `source` has the proof.
    Holds {
        source: usize,
        method: Method,
    },
    /// The candidate with the index `source` has the run.
    Violated {
        source: usize,
        method: Method,
    },
    /// A smaller instance is violated, or the guide has no use for a verdict.
    Skipped,
}

pub(crate) struct Candidate {
    pub(crate) origin_ix: usize,
    pub(crate) track: Track,
    pub(super) request: InstanceRequest,
    /// `None` until the model was asked about these parameters, which for a model in a file starts a process. A candidate
    /// without an instance has no verdict.
    pub(crate) instance: Option<Resolved>,
    /// It is a guess until there is an instance.
    pub(super) config: Configuration,
    /// Identifies the part of its environment that no step changes, such as the model of time. A verdict passes only
    /// between candidates with the same one. `None` without a valid instance.
    pub(super) fixed_part_ix: Option<usize>,
    /// The steps from the origin.
    pub(crate) changes: Vec<Change>,
    /// The sum of their distances.
    pub(super) distance: i32,
    /// By property: those that hold in one of its parents.
    pub(crate) claims: IndexMap<String, Knowledge>,
    /// Its next search. `None` if no search would decide more.
    pub(super) method: Option<Method>,
    /// Whether some random walks precede that search.
    pub(super) walks_first: bool,
    /// The work that it probably needs at least.
    pub(super) estimate: u64,
    pub(crate) record: SearchRecord,
}

/// What the searches of a candidate have shown, besides verdicts.
#[derive(Default)]
pub(crate) struct SearchRecord {
    pub(crate) work: u64,
    /// The last search that has run out of work, and that work.
    pub(super) unfinished: Option<(Method, u64)>,
    /// The user's limit that has ended its last search.
    pub(crate) limit: Option<StopReason>,
    pub(crate) traces: Vec<Trace>,
    /// What limits its proofs.
    pub(crate) caveats: Vec<Caveat>,
    /// Whether the fault of its last step never happens.
    pub(crate) is_fault_unused: bool,
    /// Why it cannot be checked.
    pub(crate) obstacle: Option<CheckConclusion>,
}

impl Candidate {
    pub(crate) fn knowledge(&self, property: &str) -> Knowledge {
        self.claims.get(property).copied().unwrap_or(Knowledge::Skipped)
    }

    pub(crate) fn holds(&self, property: &str) -> bool {
        matches!(self.knowledge(property), Knowledge::Holds { .. })
    }

    pub(crate) fn violates(&self, property: &str) -> bool {
        matches!(self.knowledge(property), Knowledge::Violated { .. })
    }

    pub(crate) fn open(&self) -> Vec<String> {
        self.claims.iter().filter(|(_, known)| **known == Knowledge::Open).map(|(name, _)| name.clone()).collect()
    }

    /// A check of its instance, if it has one.
    pub(crate) fn check(&self, origin: &Origin<'_>) -> Option<CheckRequest> {
        Some(self.track.check_of(origin, self.instance.as_ref()?))
    }

    /// Its budgets in words.
    pub(crate) fn faults(&self) -> Vec<String> {
        self.config.faults()
    }

    /// Whether the protocol has no such instance.
    pub(crate) fn is_invalid(&self) -> bool {
        matches!(self.record.obstacle, Some(CheckConclusion::Rejected(_)))
    }

    /// Whether it is an instance of the protocol that the guide has asked for.
    pub(crate) fn is_requested(&self) -> bool {
        self.track != Track::Relaxed && !self.is_invalid()
    }

    /// Whether its proof of a property is vacuous: the property had nothing to check.
    pub(super) fn is_vacuous(&self, property: &str) -> bool {
        self.record.caveats.iter().any(|it| it.kind == Kind::NotTested && it.subject.property() == Some(property))
    }

    /// Whether the reduced search has proved a safety property on a duplicating network. That search accepts a model only if
    /// faults of delivery add nothing to the runs of that network.
    pub(crate) fn has_relaxed_proof(&self, property: &str) -> bool {
        self.track != Track::Progress
            && self.instance.as_ref().is_some_and(|it| it.environment.network == NetworkKind::Duplicating)
            && matches!(self.knowledge(property), Knowledge::Holds { method: Method::Reduced, .. })
    }

    /// Whether it has a proof of a property that covers all runs of `config`.
    pub(super) fn proves(&self, property: &str, config: &Configuration) -> bool {
        if self.has_relaxed_proof(property) {
            self.config.has_relaxed_runs_of(config)
        } else {
            self.holds(property) && self.config.has_runs_of(config)
        }
    }

    pub(super) fn next_method(&self) -> Option<Method> {
        if self.walks_first { Some(Method::Walks) } else { self.method }
    }

    /// The work that its next search should get.
    pub(super) fn allowance(&self) -> u64 {
        if self.walks_first {
            return SHORT_SEARCH_WORK.max(self.record.work / WALKS_DIVISOR);
        }
        let least =
            if self.track == Track::Relaxed && self.changes.is_empty() { SHORT_SEARCH_WORK } else { ALLOWANCE_MIN };
        least.max(self.estimate.saturating_mul(ALLOWANCE_FACTOR))
    }

    pub(super) fn skip_open(&mut self) {
        for known in self.claims.values_mut().filter(|known| **known == Knowledge::Open) {
            *known = Knowledge::Skipped;
        }
    }

    /// Takes the verdicts of a search of its instance. `source` is its own index.
    pub(super) fn take_verdicts(&mut self, source: usize, outcome: &CheckOutcome) {
        for (ix, card) in outcome.properties.iter().enumerate() {
            let method = outcome.decisions.deciding(ix).method;
            let known = match outcome.verdict(ix) {
                Verdict::Holds if self.knowledge(&card.name) == Knowledge::Open => Knowledge::Holds { source, method },
                Verdict::Violated => Knowledge::Violated { source, method },
                _ => continue,
            };
            self.claims.insert(card.name.clone(), known);
        }
    }

    /// Takes the result of its probe, and chooses the next search. `is_fixed` is whether it may use no other method.
    pub(super) fn take_result(&mut self, source: usize, result: &ProbeResult, is_fixed: bool) {
        let ProbeResult { checked, work, lacks_work, .. } = result;
        let method = checked.check.method.unwrap_or_default();
        let fallback = (!is_fixed && self.track != Track::Relaxed && method != Method::Auto).then_some(Method::Auto);
        self.record.work += work;
        let has_walked = std::mem::take(&mut self.walks_first);

        let Some(outcome) = checked.outcome() else {
            self.method = fallback;
            self.record.obstacle = fallback.is_none().then(|| checked.conclusion.clone());
            return;
        };
        let open_count = self.open().len();
        self.take_verdicts(source, outcome);
        // Without a new verdict, the same search would only repeat itself.
        let has_advanced = self.open().len() < open_count;
        self.record.traces.extend(checked.traces().cloned());
        if has_walked && !self.violates(HANDLERS_BEHAVE) {
            return;
        }

        self.estimate = *work;
        self.record.limit = USER_LIMITS.into_iter().find(|limit| outcome.is_cut_by(*limit));
        self.record.caveats.extend_from_slice(&outcome.caveats);
        self.record.is_fault_unused = self.has_unused_fault(checked);

        if self.violates(HANDLERS_BEHAVE) {
            // Every search would stop there again.
            self.method = None;
        } else if has_advanced && outcome.violated().next().is_some() {
            self.method = Some(method);
        } else if *lacks_work && !outcome.is_decided() {
            self.record.unfinished = Some((method, *work));
            self.walks_first = fallback.is_some();
            self.method = (self.track != Track::Relaxed).then_some(method);
        } else if !has_advanced || !outcome.is_decided() {
            self.method = fallback;
        }
    }

    fn has_unused_fault(&self, checked: &CheckResult) -> bool {
        let Some(Change::Fault { fault, .. }) = self.changes.last() else { return false };
        fault.step.is_some_and(|step| checked.unused_steps().contains(&step))
    }

    /// The first search of its neighbours: the reduction that has proved all that holds here, or else `auto`.
    pub(super) fn method_for_neighbours(&self) -> Method {
        let mut methods = self.claims.values().filter_map(|known| match known {
            Knowledge::Holds { method, .. } => Some(*method),
            _ => None,
        });
        let first = methods.next().filter(|first| *first != Method::Full);
        first.filter(|first| methods.all(|method| method == *first)).unwrap_or(Method::Auto)
    }
}
