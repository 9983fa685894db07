//! After a given start, can a run get stuck because a message was ignored?
//!
//! Suppose that `Commit` arrives before `Prepare`, and the node ignores it. The first search leaves that message in the
//! network, so it arrives again after `Prepare`, and all is well. In a real network it is gone, and the node waits
//! forever.
//!
//! From the initial state, the [second search](quorate_system::system::Explain::second_search) has those runs. But a question
//! may have a *start*, steps with which all its runs begin, and the second search cannot begin there. Then a further
//! search takes its place, in which each delivery consumes its message.

use quorate_search::engine::Method;

use super::inquiry::{Inquiry, is_about_progress};
use super::quota::Quota;

/// Decides deadlock freedom and liveness again where the full search has proved them after a start, and the system
/// would have needed its second search.
pub(super) fn consume(inquiry: &mut Inquiry<'_>) {
    let system = inquiry.system;
    let doubted = inquiry.proved().filter(|ix| {
        is_about_progress(system.properties()[ix].kind) && inquiry.decisions.deciding(ix).method == Method::Full
    });
    if inquiry.searcher.question.start.is_none() || doubted.is_empty() || system.second_search().is_none() {
        return;
    }

    // The environment needs no change, because `Inquiry::search` always consumes ignored messages.
    let quota = Quota::after(system, inquiry.decisions.statistics());
    if let Some(further) = inquiry.search(inquiry.searcher.environment(), doubted, Some(quota)) {
        inquiry.adopt(&further, doubted);
    }
}
