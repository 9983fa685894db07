//! Deadlocks and liveness after a given start, where an ignored message may be gone.
//!
//! From the initial state, the [second search](crate::system::Explain::second_search) has those runs. It knows no other
//! start, so a search that consumes ignored messages takes its place.

use super::further::Quota;
use super::inquiry::Inquiry;
use crate::engine::Method;
use crate::system::ShowsIn;

pub(super) fn consume(inquiry: &mut Inquiry<'_>) {
    let system = inquiry.system;
    let doubted = inquiry.proved().filter(|ix| {
        matches!(system.properties()[ix].kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph)
            && inquiry.decisions.deciding(ix).method == Method::Full
    });
    if inquiry.searcher.question.start.is_none() || doubted.is_empty() || system.second_search().is_none() {
        return;
    }
    let quota = Quota::after(system, inquiry.decisions.statistics());
    if let Some(further) = inquiry.search(inquiry.searcher.environment(), doubted, Some(quota)) {
        inquiry.adopt(&further, doubted);
    }
}
