//! Further counterexamples of a violated property, each with another cause.
//!
//! A search reports one shortest counterexample. The next ones in its order differ only in the schedule or in the
//! names of nodes, and would say nothing new.
//!
//! | file | contains |
//! |---|---|
//! | `signature` | what the cause of a run is, and when two differ |
//! | `states` | the search for properties that a finite run violates |
//! | `faults` | the search for liveness properties |

mod faults;
mod signature;
mod sought;
mod states;

use std::time::Duration;

pub(crate) use self::signature::Novelty;
use self::sought::Sought;
use super::board::Job;
use super::checked::CheckResult;
use super::runner::Runner;
use crate::engine::Limits;
use crate::running;
use crate::system::ShowsIn;
use crate::trace::{Labels, Outcome, Trace};

/// The limits for each property, unless its check has its own.
const LIMITS: Limits =
    Limits { states: Some(1_000_000), depth: None, time: Some(Duration::from_secs(10)), memory_bytes: None };

/// The counterexamples of one property besides the first.
#[derive(Clone, Debug)]
pub(crate) struct Causes {
    pub(crate) check_ix: usize,
    pub(crate) property: String,
    /// Each with what sets it apart from those before it.
    pub(crate) others: Vec<(Trace, Vec<Novelty>)>,
    /// Whether a limit has ended the search before it had the wanted number.
    pub(crate) is_cut: bool,
}

/// Looks for `count` counterexamples in all of each violated property. `results` are those of `jobs`.
pub(crate) fn search(jobs: &[Job<'_>], results: &[CheckResult], count: usize, runner: Runner<'_>) -> Vec<Causes> {
    let mut all = Vec::new();
    for (check_ix, (job, checked)) in jobs.iter().zip(results).enumerate().filter(|_| count > 1) {
        // These searches would leave the scenario.
        if job.check.scenario.is_some() {
            continue;
        }

        let traces = checked.outcome().into_iter().flat_map(|outcome| outcome.traces.iter().flatten());
        for first in traces.filter(|trace| trace.verdict == Outcome::Violated) {
            let labels = Labels::of(first, &[job.entry]);
            // It only follows from the failure of a handler.
            if labels.has_failed_node() && labels.breakdown().is_none() {
                continue;
            }
            let own = job.check.limits;
            let limits =
                runner.limits(Limits { states: own.states.or(LIMITS.states), time: own.time.or(LIMITS.time), ..own });
            let sought = Sought { job, first, count: count - 1, limits, runner };
            let mut others = Vec::new();
            let is_complete = running::attempt(|| match first.kind.shows_in() {
                ShowsIn::Graph => faults::search(sought, &mut others),
                ShowsIn::State | ShowsIn::Step | ShowsIn::Deadlock => states::search(sought, &mut others),
            });
            all.push(Causes {
                check_ix,
                property: first.property.clone(),
                others,
                is_cut: !matches!(is_complete, Ok(true)),
            });
        }
    }
    all
}
