//! Which run does a report show for each finding? This step turns the paths of a search into traces.
//!
//! A path is a list of states, which mean something only in the system that has made them. Suppose that a check with a
//! reduction finds a violation of `agreement` after 9 steps:
//!
//! 1. The steps are replayed on the *unreduced* system, the model without the check's reductions.
//! 2. If the run ends in a *refusal*, where the model needs what the tool lacks, the check ends without verdicts.
//! 3. The path becomes a trace, which records its instance, so that a user can replay it. If that exceeds the limits of the
//!    check, the violation is reported without its run.

use std::sync::Arc;
use std::time::{Duration, Instant};

use quorate_core::cluster::Instance;
use quorate_core::engine::{Method, Path};
use quorate_core::model::{Environment, NoOpDelivery, Refusal};
use quorate_core::proof::Reduction;
use quorate_core::settle::Environments;
use quorate_core::system::{Declarations, Explain, PropertyKind};
use quorate_core::trace::{Trace, in_whole, until_stuck};

use super::setup::Search;
use crate::run::result::{CheckConclusion, CheckOutcome, Unsupported};
use crate::spec::CheckRequest;
use crate::text::visible::visible;

/// Recording a run may take this long even after a signal, or at the limit on time.
const RECORDING_TIME: Duration = Duration::from_secs(5);
/// A trace may take this fraction of the limit on memory. Reports make several copies of it.
const TRACE_MEMORY_DIVISOR: u64 = 8;
/// It may take this much under any limit.
const TRACE_BYTES_MIN: u64 = 16 << 20;

/// Why a run has no trace.
#[derive(Debug, thiserror::Error)]
pub(in crate::run) enum TooLarge {
    #[error("it needs more memory than the limit allows; raise --memory")]
    Memory,
    #[error("a signal or the limit on time has ended its recording")]
    Time,
}

/// The path to the finding of one property, if one was recorded, and the unreduced system to which it belongs.
#[derive(Clone)]
pub(in crate::run) struct ReplayedRun {
    pub(in crate::run) system: Arc<dyn Explain>,
    pub(in crate::run) path: Option<Path>,
    /// The instance of `system`. After a further search, its environment differs from that of the check.
    instance: Instance,
}

/// Adds the traces to the outcome. Returns the runs, indexed by property.
///
/// `searched` is the system of the first search, and `environments` are those of the further searches.
///
/// # Errors
/// If a violation is a limit of the tool.
pub(in crate::run) fn replay(
    search: &Search<'_>,
    searched: Box<dyn Explain>,
    environments: &Environments,
    outcome: &mut CheckOutcome,
) -> Result<Vec<ReplayedRun>, CheckConclusion> {
    let Search { check, entry, .. } = *search;
    // A replay computes further steps, so only a refusal from before it belongs to the search.
    let refusal = searched.report_internals().failures.refusal();

    let searched: Arc<dyn Explain> = searched.into();
    let rebuilt = if check.reductions.is_none() { None } else { entry.build(&check.instance).ok() };
    let unreduced = rebuilt.map_or_else(|| Arc::clone(&searched), Arc::from);
    outcome.setting = unreduced.report_internals().declarations.and_then(Declarations::setting);

    let replayer = Replayer { searched, unreduced, instance: &check.instance, environments };
    let runs: Vec<ReplayedRun> = (0..outcome.properties.len()).map(|ix| replayer.run_of(outcome, ix)).collect();

    if let Some(unsupported) = shortest_refusal(outcome, &runs, refusal.as_ref()) {
        return Err(CheckConclusion::Unsupported(Box::new(unsupported)));
    }

    let is_cut = || search.progress.interrupted() || search.deadline().is_some_and(|end| Instant::now() >= end);
    outcome.traces = Vec::from_iter(runs.iter().enumerate().map(|(property_ix, run)| {
        let name = &outcome.properties[property_ix].name;
        run.trace(check, property_ix, &is_cut).unwrap_or_else(|too_large| {
            search.progress.note(format!("the run for {} is not shown: {too_large}", visible(name)));
            None
        })
    }));
    Ok(runs)
}

/// Gives each finding of a check a path in an unreduced system.
struct Replayer<'a> {
    /// The system of the first search.
    searched: Arc<dyn Explain>,
    /// The same model without reductions. It is `searched` itself if the check has none, or if it cannot be built.
    unreduced: Arc<dyn Explain>,
    /// The instance of the check.
    instance: &'a Instance,
    environments: &'a Environments,
}

impl Replayer<'_> {
    /// The run for the finding of a property. It has no path if there is no finding, none was recorded, or the replay
    /// fails.
    fn run_of(&self, outcome: &CheckOutcome, property_ix: usize) -> ReplayedRun {
        let path = outcome.decisions.findings()[property_ix].as_ref().and_then(|finding| finding.path.clone());

        // A search with a system of its own has left its path in that system, which needs no replay.
        let search = outcome.decisions.deciding(property_ix);
        if let Some(own) = &search.system {
            let instance = instance_of(search.method, self.instance, self.environments.environment_of(property_ix));
            return ReplayedRun { system: Arc::clone(own), path, instance };
        }

        let path = path.and_then(|path| self.in_unreduced(path, outcome.properties[property_ix].kind));
        ReplayedRun { system: Arc::clone(&self.unreduced), path, instance: self.instance.clone() }
    }

    /// Replays a path of the first search on the unreduced system. Returns `None` if that system lacks a step, or the
    /// path has a loop, which need not close there.
    fn in_unreduced(&self, path: Path, kind: PropertyKind) -> Option<Path> {
        if Arc::ptr_eq(&self.searched, &self.unreduced) {
            return Some(path);
        }

        let replayed = in_whole(&*self.searched, &path, &*self.unreduced)?;
        // The unreduced system may still have steps that the reduction ignores. A deadlock shows only after them.
        Some(if kind == PropertyKind::NoDeadlock { until_stuck(&*self.unreduced, replayed) } else { replayed })
    }
}

/// Of the violations that are actually refusals, the one with the shortest trace. One without a trace comes last.
fn shortest_refusal(outcome: &CheckOutcome, runs: &[ReplayedRun], of_search: Option<&Refusal>) -> Option<Unsupported> {
    let refused = outcome.violated().filter_map(|ix| runs[ix].unsupported(ix, of_search));
    refused.min_by_key(|unsupported| unsupported.trace.as_ref().map_or(usize::MAX, |trace| trace.steps.len()))
}

impl ReplayedRun {
    /// 0 without a path.
    pub(in crate::run) fn step_count(&self) -> u32 {
        self.path.as_ref().map_or(0, |path| path.steps.len() as u32)
    }

    /// Whether both have the same path in the same system.
    pub(in crate::run) fn is_same_as(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.system, &other.system) && self.path == other.path
    }

    /// The trace of the path, if there is one. `is_cut` is whether a signal or the limit on time has ended the run.
    ///
    /// # Errors
    /// If it exceeds the limits. A check that expects a shape of the trace cannot do without it, and has none.
    pub(in crate::run) fn trace(
        &self,
        check: &CheckRequest,
        property_ix: usize,
        is_cut: &dyn Fn() -> bool,
    ) -> Result<Option<Trace>, TooLarge> {
        let Some(path) = &self.path else { return Ok(None) };
        let is_needed = check.shapes.contains_key(&self.system.properties()[property_ix].name);

        let started = Instant::now();
        let is_late = || started.elapsed() > RECORDING_TIME && is_cut();
        let bytes_max =
            check.limits.memory_bytes.map_or(u64::MAX, |limit| TRACE_BYTES_MIN.max(limit / TRACE_MEMORY_DIVISOR));
        let may_continue = |bytes: usize| is_needed || bytes as u64 <= bytes_max && !is_late();

        match Trace::within(&*self.system, path, &self.instance, property_ix, &may_continue) {
            Some(trace) => Ok(Some(trace)),
            None => Err(if is_late() { TooLarge::Time } else { TooLarge::Memory }),
        }
    }

    /// The refusal that is behind the violation of a property, if there is one. `of_search` is that of the first
    /// search.
    fn unsupported(&self, property_ix: usize, of_search: Option<&Refusal>) -> Option<Unsupported> {
        if let Some(path) = &self.path {
            return Unsupported::at_end(&*self.system, path, &self.instance, property_ix);
        }

        // Without a path, any refusal may be the finding.
        let refusal = of_search.cloned().or_else(|| self.system.report_internals().failures.refusal())?;
        Some(Unsupported { refusal, trace: None })
    }
}

/// The instance of a search that has built its own system: that of the check, in the environment of the `further`
/// search if there was one.
///
/// Its deliveries consume ignored messages if those of the search did, or the trace would not replay. That is so for
/// some reductions, for a scenario, and for each full search with a system of its own.
fn instance_of(method: Method, of_check: &Instance, further: Option<&Environment>) -> Instance {
    let environment = further.unwrap_or(&of_check.environment);

    let consumes = matches!(method, Method::Full | Method::Scenario)
        || <dyn Reduction>::named(method).is_some_and(|reduction| reduction.card().consumes_no_ops);
    let no_op = if consumes { NoOpDelivery::Consume } else { environment.no_op };

    Instance { environment: Environment { no_op, ..environment.clone() }, ..of_check.clone() }
}
