//! Makes sure that no verdict rests on a run that the rules have discarded.
//!
//! All searches share those rules, so this follows any of them. Where a further search can recover the runs, it decides.
//! What remains is recorded as a [cut](crate::engine::Cuts).
//!
//! | file | the runs |
//! |---|---|
//! | `assumptions` | that an assumption blocks |
//! | `timeouts` | in which a timeout is free that the search has charged to the budget |
//! | `ticks` | in which a clock is read between two ticks |
//! | `bounds` | beyond a bound of the model |

mod assumptions;
mod bounds;
mod inquiry;
mod ticks;
mod timeouts;

use self::inquiry::Inquiry;
pub(super) use self::inquiry::Settled;
use super::build::Built;
use super::context::Context;
use crate::auto::Decided;
use crate::engine::{Ending, Finding, Path};
use crate::system::{PropertyKind, is_wrong_start};

pub(super) fn settle(context: &Context<'_>, built: &mut Built<'_>, decided: &mut Decided) -> Settled {
    let lifted = assumptions::lift(context, built, decided).unwrap_or_default();
    let raised = decided.omissions(&*built.system).raised;
    let mut inquiry = Inquiry::new(context, built, decided.decisions_mut(), raised);
    inquiry.lifted = lifted;
    judge_start(&mut inquiry);
    timeouts::free(&mut inquiry);
    ticks::refine(&mut inquiry);
    bounds::judge(&mut inquiry);
    inquiry.settled.warnings.extend(assumptions::note(inquiry.system, inquiry.lifted));
    inquiry.settled
}

/// A step property may claim something of the initial state. The searches see that only in a step which it judges.
fn judge_start(inquiry: &mut Inquiry<'_>) {
    let searched = inquiry.system;
    for property_ix in inquiry.cleared().iter().filter(|ix| searched.properties()[*ix].kind == PropertyKind::AlwaysStep)
    {
        let system = inquiry.decisions.deciding(property_ix).system.as_deref().unwrap_or(searched);
        if let Some(start) = system.initial().into_iter().find(|start| is_wrong_start(system, start, property_ix)) {
            let path = Path { states: vec![start], steps: Vec::new(), ending: Ending::Found };
            inquiry.decisions.findings_mut()[property_ix] = Some(Finding { depth: 0, path: Some(path) });
        }
    }
}
