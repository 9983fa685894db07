//! Could a property fail in this instance at all?
//!
//! "No payment is made twice" holds, and its history has never changed. That is right for a correct protocol, and it is also
//! what an instance without any payment shows. So the instance is searched again with each *deviation*, a deliberate bug,
//! that is declared to break the property. If one does break it, this instance tests the property.

use quorate_core::cluster::Entry;
use quorate_core::engine::Method;

use crate::run::result::CheckConclusion;
use crate::run::trial::{Finding, Purpose, RunLimits, Trial};
use crate::spec::CheckRequest;

/// Whether a property holds in this instance with each deviation that is declared to break it, and that the check does not
/// have already. That is also true if there is no such deviation.
pub(crate) fn no_deviation_breaks(
    purpose: Purpose,
    check: &CheckRequest,
    entry: &dyn Entry,
    property: &str,
    run: RunLimits<'_>,
) -> bool {
    for deviation in entry.deviations() {
        let is_aimed = deviation.breaks == Some(property);
        let is_new = check.instance.deviations.iter().all(|name| name != deviation.name);
        if !is_aimed || !is_new {
            continue;
        }

        let deviant = check.instance.edit(entry, |request| request.deviations.push(deviation.name.to_owned()));
        if may_break(Trial::new(purpose, &check.with_instance(deviant), entry, run), property) {
            return false;
        }
    }
    true
}

/// Whether a trial fails to prove a property, by a counterexample or at a limit.
fn may_break(trial: Trial<'_>, property: &str) -> bool {
    let tried = trial.about([property.to_owned()]).by(Method::Auto).until_found().decide();

    // A deviation may need a parameter that this instance does not have. It breaks nothing then.
    let is_impossible = matches!(tried.checked.conclusion, CheckConclusion::Rejected(_));
    !is_impossible && tried.finding(property) != Finding::Absent
}
