//! Timeouts that need no budget, and that the quick rule of the first search has missed.

use super::inquiry::{Inquiry, bound};
use crate::engine::{Decisions, Method, StopReason, Verdict};
use crate::model::LookAhead;
use crate::system::{PropertyKind, PropertySet};

const FAR: &str = "too many states follow a call to tell whether its answer can come (`--timeouts unlimited`)";
const STARVED: &str = "a deadline must fire, and the budget of timeouts is spent (`--timeouts unlimited`)";

pub(super) fn free(inquiry: &mut Inquiry<'_>) {
    let mut starved = starved_in(inquiry.decisions);
    if inquiry.decisions.searches().iter().any(|search| search.has_presumed_answer) {
        starved = starved.union(search_with(inquiry, LookAhead::Whole, resting_on_answers(inquiry)));
    }
    let doubted = starved.intersection(inquiry.proved());
    // What remains needs endless faults, or has less than weak fairness.
    let open = search_with(inquiry, LookAhead::Loops, doubted).intersection(doubted).intersection(inquiry.proved());
    if !open.is_empty() {
        inquiry.cut(bound(STARVED), open);
    }
}

/// The properties whose verdicts a further free timeout can change.
fn resting_on_answers(inquiry: &Inquiry<'_>) -> PropertySet {
    // The decoupled search frees a timeout whenever it is in doubt.
    let proved = inquiry.proved().filter(|ix| inquiry.decisions.deciding(ix).method != Method::Decoupled);
    // It can also be the way out of a deadlock or a trap.
    let cards = inquiry.system.properties();
    let stuck = inquiry.with_verdict(|verdict| verdict == Verdict::Violated);
    let stuck = stuck.filter(|ix| matches!(cards[ix].kind, PropertyKind::NoDeadlock | PropertyKind::AlwaysPossible));
    if stuck.is_empty() {
        return proved;
    }
    proved.union(stuck).union(inquiry.with_verdict(|verdict| verdict == Verdict::Undecided(StopReason::Stopped)))
}

/// Decides the `doubted` properties again. Returns those that have a starved run there.
fn search_with(inquiry: &mut Inquiry<'_>, look_ahead: LookAhead, doubted: PropertySet) -> PropertySet {
    if doubted.is_empty() {
        return doubted;
    }
    let environment = inquiry.searcher.environment();
    let further = inquiry.search(environment.with_fault_options(|it| it.look_ahead = look_ahead), doubted, None);
    if let Some(further) = &further {
        inquiry.adopt(further, doubted);
    }
    if further.as_ref().is_none_or(|further| further.decisions.first().has_presumed_answer) {
        inquiry.cut(bound(FAR), doubted.intersection(inquiry.proved()));
    }
    further.map_or(PropertySet::EMPTY, |further| starved_in(&further.decisions))
}

fn starved_in(decisions: &Decisions) -> PropertySet {
    decisions.searches().iter().fold(PropertySet::EMPTY, |all, search| all.union(search.starved))
}
