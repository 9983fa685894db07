//! Does the graph of a search have a fair run that misses a goal?
//!
//! # Example
//!
//! A client sends a request, and tries again if the server is busy. The goal is that it is served:
//!
//! ```text
//! start --> asking --"granted" arrives--> served
//!            ^  |
//!      timer |  | "busy" arrives
//!            |  v
//!           waiting
//! ```
//!
//! The *region* that misses the goal has three states. Its one strongly connected *component* is `asking` and
//! `waiting`. "Granted" cannot arrive in `waiting`, so weak fairness lets a run stay in the component forever. The
//! counterexample is a *lasso*: a *stem* of one step, and a loop of two.
//!
//! Under strong fairness, "granted" must arrive if a run visits `asking` infinitely often. Without that state no loop
//! is left, so the property holds.
//!
//! # Runs
//!
//! A run starts in an initial state. It is infinite, or stops in a state where [`Fairness`](quorate_system::system::Fairness)
//! requires no step. Fairness applies to each message, timer, choice and node separately, and only fair runs count. A
//! property's *goal* holds in the states where its condition finds nothing missing.
//!
//! | kind | violated by | counterexample |
//! |---|---|---|
//! | `eventually` | a fair run that never reaches the goal | a lasso or a stop |
//! | `leads-to` | a fair run on which the trigger holds and the goal never follows | a lasso or a stop |
//! | `eventually-always` | a fair run that misses the goal infinitely often | a lasso or a stop |
//! | `always-possible` | a state that is not exempt and cannot reach the goal without faults, under any fairness | a path to this trap |
//!
//! # Algorithm
//!
//! The region that misses the goal is trimmed until each state has a successor in it ([`region`]). The rest is split
//! into strongly connected components ([`components`]), and each is checked for a fair run ([`fair`]). If there is one,
//! and it is reachable as the property's kind requires, the shortest lasso is built ([`lasso`], [`stem`]). Nothing here
//! recurses on the graph.
//!
//! "Holds" needs every state. The graph of an incomplete search has only the violations that end inside it.
//!
//! # Assumptions and bounds
//!
//! A step that an assumption blocks is disabled. One that a bound cuts is enabled but has no transition, so a run that
//! fairness forces to take it is no counterexample. `system::cuts` says what that leaves undecided.
//!
//! | file | what |
//! |---|---|
//! | `watch` | time and memory limits |
//! | `graph` | states by number, and their edges |
//! | `index` | the number of a state, by its key |
//! | `region` | the trimmed region that misses the goal |
//! | `components` | strongly connected components |
//! | `fair` | the components that contain a fair run |
//! | `lasso` | the shortest loop that fairness allows |
//! | `stem` | the path to it |
//! | `trap` | states from which a goal is out of reach |
//! | `ways` | lexicographically smallest shortest paths |

mod components;
mod fair;
mod graph;
mod index;
mod lasso;
mod region;
mod stem;
mod trap;
mod watch;
mod ways;

pub(super) use graph::Graph;
use graph::StateIx;
use lasso::Basin;
use quorate_system::system::{Action, Fairness, PropertyKind, Successors, Word};
use region::{Marks, Region};
use stem::{Basins, Ends};
pub(super) use watch::Watch;

use super::exploration::{Ending, Finding, StopReason};

/// Detects a Zeno trap: from some state on, only instantaneous steps and faults are enabled. The graph then lacks all
/// later behaviour, so no property can be decided.
pub(super) fn standstill(graph: &Graph<'_>, watch: &Watch<'_>) -> Result<Option<String>, StopReason> {
    if !graph.system.internals().urgency.can_stall() {
        return Ok(None);
    }

    // This is `always-possible`, with the goal that nothing keeps time from passing.
    let marks = Marks::of_urgent(graph, watch)?;
    let trapped = trap::trapped(graph, &marks, watch)?;
    if trapped.is_empty() {
        return Ok(None);
    }

    let Finding { depth, path } = stem::way_to(graph, &marks, &trapped, Ending::Trap);
    let last = path.and_then(|path| path.states.into_iter().next_back());
    let next = last.and_then(|state| first_action(graph, &state));
    let next = next.map_or_else(String::new, |action| format!(", first {action}"));
    Ok(Some(format!(
        "time stands still after step {depth}: steps that take no time follow one another without end{next}\n  Let messages take time (`delay`), or choices stay open"
    )))
}

/// The first step from `state` that is no fault.
fn first_action(graph: &Graph<'_>, state: &[Word]) -> Option<Action> {
    let mut successors = Successors::default();
    graph.system.successors(state, &mut successors);
    let index = successors.iter().position(|successor| !successor.kind.is_fault())?;
    Some(graph.system.action(state, index))
}

/// Checks a liveness property. Returns `None` if it holds.
pub(super) fn decide(
    graph: &Graph<'_>,
    property_ix: usize,
    fairness: Fairness,
    watch: &Watch<'_>,
) -> Result<Option<Finding>, StopReason> {
    violation(graph, property_ix, fairness, watch, &mut |_| true)
}

/// Whether there is a state in which a violation could end. If not, the property holds. This is cheaper than finding a
/// stem, which may not exist: each path there may pass the goal.
pub(super) fn may_be_violated(
    graph: &Graph<'_>,
    property_ix: usize,
    fairness: Fairness,
    watch: &Watch<'_>,
) -> Result<bool, StopReason> {
    let mut has_end = false;
    let found = violation(graph, property_ix, fairness, watch, &mut |_| {
        has_end = true;
        false
    })?;

    // A panic of the property is a violation without an end.
    Ok(has_end || found.is_some())
}

/// If the property is violated, calls `look` with every state in which a violation may end: where it stops, loops or
/// is trapped. Returns whether any call returned `true`.
pub(super) fn any_end(
    graph: &Graph<'_>,
    property_ix: usize,
    fairness: Fairness,
    watch: &Watch<'_>,
    look: &dyn Fn(&[Word]) -> bool,
) -> Result<bool, StopReason> {
    let mut ends = Vec::new();
    let found = violation(graph, property_ix, fairness, watch, &mut |state| {
        ends.push(state);
        true
    })?;
    if found.is_none() {
        return Ok(false);
    }

    // `look` records what it sees, so it gets all ends, also after the first `true`.
    let mut has_any = false;
    for state in ends {
        watch.check_time()?;
        has_any |= look(&graph.words(state));
    }
    Ok(has_any)
}

/// A shortest counterexample. `end` gets the states in which any counterexample may end, and returns whether one is
/// still wanted.
fn violation(
    graph: &Graph<'_>,
    property_ix: usize,
    fairness: Fairness,
    watch: &Watch<'_>,
    end: &mut dyn FnMut(StateIx) -> bool,
) -> Result<Option<Finding>, StopReason> {
    let kind = graph.system.properties()[property_ix].kind;
    watch.report_pass(graph.system, u64::from(graph.state_count()));
    let mut marks = Marks::new(graph, property_ix, watch)?;

    // Code that panics in a reachable state violates its property, whatever follows.
    let panicking = marks.panicking();
    if !panicking.is_empty() {
        return Ok(Some(stem::way_to(graph, &marks, &panicking, Ending::Found)));
    }

    // Whether a violating loop may pass through states in which the goal holds.
    let everywhere = match kind {
        // These are no liveness properties, and the search decides them.
        PropertyKind::Always | PropertyKind::Sometimes | PropertyKind::NoDeadlock | PropertyKind::AlwaysStep => {
            return Ok(None);
        }
        PropertyKind::AlwaysPossible => {
            let mut trapped = trap::trapped(graph, &marks, watch)?;

            // A trap is no violation where the property exempts it.
            trapped.retain(|state| marks.is_asked(*state));
            let is_wanted = !trapped.is_empty() && trapped.iter().copied().all(end);
            return Ok(is_wanted.then(|| stem::way_to(graph, &marks, &trapped, Ending::Trap)));
        }
        PropertyKind::Eventually | PropertyKind::LeadsTo => false,
        PropertyKind::EventuallyAlways => true,
    };

    // A fair run that misses the goal ends in a fair component, or stops.
    let region = Region::new(graph, &mut marks, everywhere, fairness, watch)?;
    let fair = fair::fair_components(graph, &region, &marks, fairness, watch)?;
    let mut ends = fair.iter().flat_map(|component| &component.members).chain(&region.stops).copied().peekable();
    if ends.peek().is_none() || !ends.all(end) {
        return Ok(None);
    }

    let basins = Basins::new(fair.into_iter().map(|component| Basin::new(graph, &marks, component)).collect());
    let stops = region.stops.iter().copied().collect();
    Ends { graph, marks: &marks, kind, fairness, basins, stops }.shortest(watch)
}
