//! Is there a shorter run than the one that a walk has found?
//!
//! Minimising a run only removes its steps. Suppose that a walk finds two leaders in term 5, and that 26 of its steps are
//! needed for that. The same bug may take 8 steps in term 1, and the full search was at depth 7 when the walk ended the
//! check. So it runs again for that property, with about the work that the check has done.
//!
//! Other runs stay as they are. If a reduction has found the violation, or the check has continued after it, the full search
//! has had its share. Searching again would mostly double the time of the check, for the same run.
//!
//! Work is counted in steps and calls, so the run is the same on every machine. No verdict changes.

use std::sync::Arc;

use super::context::Context;
use super::continuing::WithinWork;
use super::metering::step_work;
use crate::auto::Searches;
use crate::engine::{Decisions, Limits, Method, Path, Paths, Settings, Statistics, StopReason, StopWhen, Verdict};
use crate::model::Reductions;
use crate::run::checked::CheckOutcome;
use crate::run::rank::by_importance;
use crate::running::attempt;
use crate::settle::answer;
use crate::system::{Explain, PropertySet, ShowsIn};
use crate::trace::breakdown;

/// The least work of the search, in plain steps. It takes a second or two.
const WORK_MIN: u64 = 1 << 24;

/// Whether a walk has ended the check with a violation at the end of a finite run, before the full search could find it.
pub(super) fn may_be_long(outcome: &CheckOutcome, property_ix: usize) -> bool {
    outcome.decisions.first().method == Method::Full
        && outcome.decisions.shared_work() > 0
        && outcome.decisions.deciding(property_ix).method == Method::Walks
        && outcome.properties[property_ix].kind.shows_in() != ShowsIn::Graph
        && has_stopped_at_violation(outcome)
}

/// Whether a check has left some property undecided because it has found a violation.
fn has_stopped_at_violation(outcome: &CheckOutcome) -> bool {
    (0..outcome.properties.len()).any(|ix| outcome.verdict(ix) == Verdict::Undecided(StopReason::Stopped))
}

/// Searches a new, unreduced system for violations of the `wanted` properties in at most `steps_max` steps. Returns that
/// system, and a shortest path for each property that it has found. It ends at the most important one, or at its limit
/// on work.
pub(super) fn shortest_paths(
    context: &Context<'_>,
    first: &Decisions,
    wanted: PropertySet,
    steps_max: u32,
) -> Option<ShortestPaths> {
    let Context { check, entry, options, progress, .. } = *context;
    let system: Arc<dyn Explain> = entry.build_reduced(&check.instance, Reductions::NONE).ok()?.into();
    let main_ix = by_importance(check, Some(entry), system.properties()).into_iter().find(|ix| wanted.contains(*ix))?;

    let settings = Settings {
        threads: options.threads,
        limits: Limits {
            states: Some(affordable_states(first, &*system)),
            depth: Some(steps_max),
            // The other half is for explaining the violation.
            time: context.time_left().map(|time| time / 2),
            ..check.limits
        },
        stop_when: StopWhen::AllFound(PropertySet::EMPTY.with(main_ix)),
        paths: Paths::Violations,
        fairness: check.fairness,
        remember_all: false,
    };
    let progress = WithinWork { progress, system: &*system, work_max: 2 * first.shared_work() };
    let question = check.question(Searches::new(entry, &check.instance).by(Method::Full), &*system, &settings);
    // Beyond the states of the check, the model's code may fail in any way. That must not cost the violation.
    let (verdicts, _) = attempt(|| answer(&question, &progress)).ok()?.ok()?.into_parts();

    let paths = wanted.iter().filter_map(|ix| {
        let path = verdicts.findings()[ix].as_ref()?.path.clone()?;
        let is_plain = verdicts.deciding(ix).system.is_none() && breakdown(&*system, &path, ix).is_none();
        is_plain.then_some((ix, path))
    });
    Some(ShortestPaths { paths: paths.collect(), system })
}

/// Paths of one system, each after the index of its property.
pub(super) struct ShortestPaths {
    pub(super) system: Arc<dyn Explain>,
    pub(super) paths: Vec<(usize, Path)>,
}

/// The states that the full search has visited, and those that it could have visited with the work of the others.
fn affordable_states(first: &Decisions, system: &dyn Explain) -> u64 {
    let Statistics { distinct, generated, .. } = *first.statistics();
    let state_work = (generated / distinct.max(1)).max(1) * step_work(system);
    (distinct + first.shared_work() / state_work).max(WORK_MIN / state_work)
}
