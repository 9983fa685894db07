//! Does a property also hold with more abandoned calls than quorate allows by default?
//!
//! A client repeats a withdrawal until it is answered, and the account has 5. The first search cuts the runs in which
//! more than 2 requests are abandoned, so it finds no overdraft. The model has not asked for that bound. So further
//! searches double it, to 4 and then to 8, and the last one finds the overdraft.
//!
//! That ends in one of three ways:
//!
//! - A search has a finding for each property, or stops at a violation.
//! - No run of a complete search reaches its bound. That search has all runs, so its proofs need no bound.
//! - A search exceeds its [`Quota`]. The last bound then stays among the raised ones, and `bounds` leaves the properties
//!   undecided.

use quorate_search::engine::Ended;
use quorate_system::system::{Caveat, PropertySet};

use crate::settle::inquiry::Inquiry;
use crate::settle::quota::Quota;
use crate::settle::timeouts::{cut_starved_runs, with_every_free_timeout};

/// A loop that has only one way to go has few states with any bound, so no quota would end its searches soon.
const LATE_MAX: u32 = 64;

/// Decides the `wanted` properties again with higher bounds, if the model sets none.
pub(super) fn raise(inquiry: &mut Inquiry<'_>, wanted: PropertySet) {
    let Some(mut late) = inquiry.system.internals().log.shortcuts().default_late else { return };
    let quota = Quota::brief(inquiry.system, inquiry.decisions.statistics());

    while late < LATE_MAX && inquiry.raised_bounds.iter().any(Caveat::is_default_bound) {
        let doubted = wanted.intersection(inquiry.proved());
        if doubted.is_empty() {
            return;
        }

        late = (2 * late).max(1);
        let mut environment = with_every_free_timeout(inquiry.system, inquiry.searched_environment.clone());
        environment.interpretation.late = Some(late);
        let Some(further) = inquiry.search(environment, doubted, Some(quota)) else { return };

        let search = further.decisions.first();
        if search.ended == Ended::Stopped {
            return inquiry.adopt(&further, doubted);
        }
        if !further.decisions.has_seen_all() || search.has_presumed_answer {
            inquiry.adopt_verdicts(&further, inquiry.newly_found(&further));
            return;
        }

        // This search has all runs of the earlier ones, so only the bounds that it has raised remain.
        let has_grown = further.decisions.statistics().distinct != inquiry.searched_state_count;
        inquiry.raised_bounds.retain(|bound| !bound.is_default_bound());
        inquiry.adopt(&further, doubted);
        cut_starved_runs(inquiry, &further, doubted);

        // Another default than `late` cuts the runs.
        if !has_grown {
            return;
        }
    }
}
