//! Which caveats do the handlers raise in the runs behind a proof?
//!
//! Suppose that a client reads rows in a fixed order only if its clock shows 1 s. The first search has ticks of 2 s, and never
//! takes that step. A further search with ticks of 1 s does, and its proof rests on that order.
//!
//! A search also calls handlers in states that no run has, so a *raised* caveat counts only if a real run has it. The
//! caller of a check seeks that run from the initial state of its own environment. This file seeks the runs that the
//! caller would miss: those of further searches, and those after a start. Raised bounds are the subject of `bounds`.

use std::collections::BTreeSet;

use quorate_cluster::model::Environment;
use quorate_search::engine::{Ending, Path, Verdict};
use quorate_system::system::caveats::{Caveat, Certainty, Kind, Reach};

use super::further::{Searcher, needs_run};
use super::inquiry::Inquiry;

/// The search for the runs behind caveats ends at this many states.
const STATES_MAX: usize = 500_000;

/// Returns the caveats of those runs. One that the caller can confirm by itself stays raised.
pub(super) fn confirm(inquiry: &Inquiry<'_>) -> Vec<Caveat> {
    // A counterexample is real whatever else the search has left out.
    if inquiry.with_verdict(|verdict| matches!(verdict, Verdict::Holds | Verdict::Unreachable)).is_empty() {
        return Vec::new();
    }

    let searcher = inquiry.searcher;
    let further = searcher.take_raised();
    let is_onward = searcher.question.start.is_some();
    let mut open = BTreeSet::from_iter(further.iter().flat_map(|(_, raised)| raised.iter().cloned()));
    if is_onward {
        open.extend(inquiry.system.report_internals().notes.omissions(false).into_iter().filter(needs_run));
    }

    // The first environment is the smallest, and has most of the runs.
    let mut standing = Vec::new();
    let mut unknown = BTreeSet::new();
    let environments =
        [searcher.environment()].into_iter().chain(further.into_iter().map(|(environment, _)| environment));
    for (search_ix, environment) in environments.enumerate() {
        for (raised, sought) in with_runs(searcher, &environment, Vec::from_iter(open.iter().cloned())) {
            if sought.is_unconfirmed() {
                unknown.insert(raised);
            } else {
                open.remove(&raised);
                let is_left_to_caller = search_ix == 0 && !is_onward;
                standing.push(if is_left_to_caller { raised } else { as_reported(sought) });
            }
        }
    }

    let unconfirmed = open.intersection(&unknown).map(|raised| raised.clone().with_certainty(Certainty::Unconfirmed));
    standing.extend(unconfirmed.map(as_reported));
    standing
}

/// Those of the `raised` caveats that a run of the question may have in an environment. Each comes with what the search
/// for that run has made of it.
fn with_runs(searcher: &Searcher<'_>, environment: &Environment, raised: Vec<Caveat>) -> Vec<(Caveat, Caveat)> {
    if raised.is_empty() {
        return Vec::new();
    }

    let system = searcher.build(environment);
    let system = system.as_deref().unwrap_or(searcher.question.system);
    let Some(declarations) = system.report_internals().declarations else {
        return raised.into_iter().map(|it| (it.clone(), it.with_certainty(Certainty::Certain))).collect();
    };

    let start = searcher.question.start.and_then(|start| start.path_in(system));
    let first_states = start.as_ref().map_or(&[][..], |path| &path.states);
    let reaches = declarations.reach(&raised, first_states, &searcher.within(STATES_MAX));

    let mut standing = Vec::new();
    for (caveat, reach) in raised.into_iter().zip(reaches) {
        let Some(mut sought) = caveat.clone().after_reach(&reach) else { continue };
        // A suspected mistake needs its run to be understood.
        if let (Kind::Suspicious, Reach::Run(states, steps), None) = (caveat.kind, reach, &start) {
            let path = Path { states, steps, ending: Ending::Found };
            sought.support.run = searcher.run_lines(system, &path, environment).unwrap_or_default();
        }
        standing.push((caveat, sought));
    }
    standing
}

/// What a handler calls not explored is a behaviour of the checked code.
fn as_reported(caveat: Caveat) -> Caveat {
    if caveat.kind == Kind::NotExplored { Caveat::unexplored(caveat.text) } else { caveat }
}
