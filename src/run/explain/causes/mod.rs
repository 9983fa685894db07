//! Further counterexamples of a violated property, each with another cause.
//!
//! A search reports one shortest counterexample. The next ones in its order differ only in the schedule or in the
//! names of nodes, and would say nothing new.
//!
//! | file | contains |
//! |---|---|
//! | `essence` | when two steps are the same |
//! | `signature` | what the cause of a run is, and when two differ |
//! | `states` | the search for properties that a finite run violates |
//! | `faults` | the search for liveness properties |

mod essence;
mod faults;
mod signature;
mod sought;
mod states;

use quorate_core::cluster::Entry;
use quorate_core::system::ShowsIn;
use quorate_core::trace::{Labels, Outcome, Trace};

pub(in crate::run) use self::essence::essence;
pub(crate) use self::signature::Novelty;
use self::sought::Sought;
use crate::run::result::CheckResult;
use crate::run::trial::{Purpose, RunLimits, WorkPool, supervised};
use crate::spec::CheckRequest;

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

/// Looks for `count` counterexamples in all of each property that the check with this index has found violated.
pub(crate) fn search(
    (check_ix, checked): (usize, &CheckResult),
    entry: &dyn Entry,
    count: usize,
    run: RunLimits<'_>,
) -> Vec<Causes> {
    // These searches would leave the scenario.
    let Some(outcome) = checked.outcome().filter(|_| count > 1 && checked.check.scenario.is_none()) else {
        return Vec::new();
    };

    let mut all = Vec::new();
    for first in outcome.traces.iter().flatten().filter(|trace| trace.verdict == Outcome::Violated) {
        let labels = Labels::of(first, &[entry]);
        // It only follows from the failure of a handler.
        if labels.has_failed_node() && labels.breakdown().is_none() {
            continue;
        }

        let (run, pool) = limits_of_property(&checked.check, entry, run);
        let sought = Sought { check: &checked.check, entry, first, count: count - 1, run, pool: &pool };
        let mut others = Vec::new();
        let is_complete = supervised(Purpose::Analysis, entry, run, |_| match first.kind.shows_in() {
            ShowsIn::Graph => faults::search(sought, &mut others),
            ShowsIn::State | ShowsIn::Step | ShowsIn::Deadlock => states::search(sought, &mut others),
        });
        all.push(Causes { check_ix, property: first.property.clone(), others, is_cut: is_complete != Ok(true) });
    }
    all
}

/// What all searches for one property may use. The time of the check, if it has one, takes the place of their work.
fn limits_of_property<'a>(check: &CheckRequest, entry: &dyn Entry, run: RunLimits<'a>) -> (RunLimits<'a>, WorkPool) {
    match check.limits.time {
        Some(time) => (run.for_at_most(time), WorkPool::new(u64::MAX)),
        None => (run, WorkPool::of(Purpose::OtherCauses, entry)),
    }
}
