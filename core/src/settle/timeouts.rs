//! Has the budget of timeouts kept a timer from firing that would fire in any real system?
//!
//! A timer that waits for an answer fires for *free* if that answer cannot come. Otherwise it fires early, which is a
//! fault and needs budget. Suppose that the budget is 0, and that a client calls a server which never replies. The
//! timeout is free, and the client's fallback must be searched. The quick rule of the first search can miss that in two
//! ways:
//!
//! - It looks only 256 states ahead. If the server has more states than that, the rule *presumes an answer*. A further
//!   search then looks at all states ahead.
//! - The answer stays possible, but the server loops forever without sending it. That run is *starved*: it misses its
//!   goal while the spent budget keeps the timer from firing. A further search then also frees the timers on such
//!   loops.
//!
//! A proved property that is still in doubt after these searches becomes undecided.

use super::inquiry::{Inquiry, bound};
use crate::engine::{Decisions, Method, StopReason, Verdict};
use crate::model::LookAhead;
use crate::system::{PropertyKind, PropertySet};

const FAR: &str = "too many states follow a call to tell whether its answer can come (`--timeouts unlimited`)";
const STARVED: &str = "a deadline must fire, and the budget of timeouts is spent (`--timeouts unlimited`)";

/// Decides the properties again that a presumed answer or a starved run puts in doubt, with more free timeouts.
pub(super) fn free(inquiry: &mut Inquiry<'_>) {
    let mut starved = with_starved_run(inquiry.decisions);
    if inquiry.decisions.searches().iter().any(|search| search.has_presumed_answer) {
        let doubted = resting_on_presumed_answers(inquiry);
        let starved_further = decide_again(inquiry, LookAhead::Whole, doubted);
        starved = starved.union(starved_further);
    }

    let doubted = starved.intersection(inquiry.proved());
    let still_starved = decide_again(inquiry, LookAhead::Loops, doubted);

    // A run that is still starved needs endless faults, or has less than weak fairness.
    let open = still_starved.intersection(doubted).intersection(inquiry.proved());
    if !open.is_empty() {
        inquiry.cut(bound(STARVED), open);
    }
}

/// The properties whose verdicts a further free timeout can change.
///
/// The timeout adds runs, so it can refute a proof. It can also be the way out of a deadlock or a trap, and so refute
/// such a violation. The properties that the search has left open when it stopped there then need a verdict too.
fn resting_on_presumed_answers(inquiry: &Inquiry<'_>) -> PropertySet {
    // The decoupled search frees a timeout whenever it is in doubt, so its proofs have those runs already.
    let proved = inquiry.proved().filter(|ix| inquiry.decisions.deciding(ix).method != Method::Decoupled);

    let cards = inquiry.system.properties();
    let violated = inquiry.with_verdict(|verdict| verdict == Verdict::Violated);
    let stuck = violated.filter(|ix| matches!(cards[ix].kind, PropertyKind::NoDeadlock | PropertyKind::AlwaysPossible));
    if stuck.is_empty() {
        return proved;
    }

    let left_open = inquiry.with_verdict(|verdict| verdict == Verdict::Undecided(StopReason::Stopped));
    proved.union(stuck).union(left_open)
}

/// Searches with another rule for free timeouts, and takes the verdicts of the `doubted` properties from there. If that
/// search is impossible, or presumes an answer too, their proofs do not count and they become undecided.
///
/// Returns the properties that have a starved run in that search.
fn decide_again(inquiry: &mut Inquiry<'_>, look_ahead: LookAhead, doubted: PropertySet) -> PropertySet {
    if doubted.is_empty() {
        return doubted;
    }

    let mut environment = inquiry.searcher.environment();
    environment.interpretation.look_ahead = look_ahead;
    let further = inquiry.search(environment, doubted, None);
    if let Some(further) = &further {
        inquiry.adopt(further, doubted);
    }

    if further.as_ref().is_none_or(|further| further.decisions.first().has_presumed_answer) {
        inquiry.cut(bound(FAR), doubted.intersection(inquiry.proved()));
    }
    further.map_or(PropertySet::EMPTY, |further| with_starved_run(&further.decisions))
}

/// The properties for which one of the searches has found a starved run.
fn with_starved_run(decisions: &Decisions) -> PropertySet {
    decisions.searches().iter().fold(PropertySet::EMPTY, |all, search| all.union(search.starved))
}
