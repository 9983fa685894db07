//! Released items of [`report::pages`](crate::report::pages).

use super::check::{Check, requests};
use crate::cluster::Entry;
use crate::report::pages::{
    FaultGrid, ProtocolChecks, counterexample_page, fault_table, overview_page, property_to_show, protocol_page,
};
use crate::spec::CheckRequest;
use crate::system::PropertyCard;
use crate::trace::Trace;

/// A protocol and its checks.
pub type Documented<'a> = (&'a dyn Entry, Vec<Check>);

fn working<'a>(documented: &[Documented<'a>]) -> Vec<ProtocolChecks<'a>> {
    documented.iter().map(|(entry, checks)| (*entry, requests(checks))).collect()
}

/// Everything about one protocol: source, model, properties, parameters, deviations, and the verdict of each check.
pub fn protocol(entry: &dyn Entry, checks: &[Check]) -> String {
    protocol_page(entry, &requests(checks))
}

/// The property whose counterexample the pages show for this check: the one that its deviation breaks, or else the first
/// that is violated. `None` for a check that finds no violation, is not small, or belongs to a sweep.
pub fn shown_property(entry: &dyn Entry, check: &Check) -> Option<PropertyCard> {
    property_to_show(entry, &check.into())
}

/// The shortest counterexample of each check, with the trace of the property that [`shown_property`] names.
pub fn counterexamples(entry: &dyn Entry, found: &[(&Check, &Trace)]) -> String {
    let found: Vec<_> = found.iter().map(|(check, trace)| (CheckRequest::from(*check), *trace)).collect();
    counterexample_page(entry, &found.iter().map(|(check, trace)| (check, *trace)).collect::<Vec<_>>())
}

/// A table with a row for each protocol: how many checks hold, what is violated, how many deviations are caught.
pub fn overview(documented: &[Documented<'_>]) -> String {
    overview_page(&working(documented))
}

/// Schemes against faults, from the checks that have the tag of the family, one `scheme/NAME` and one `fault/NAME` or
/// more. Of several checks in a cell the worst counts.
pub fn faults(grid: FaultGrid<'_>, documented: &[Documented<'_>]) -> String {
    fault_table(grid, &working(documented))
}

/// The former name of [`shown_property`].
#[deprecated(note = "use `shown_property`")]
pub fn told(entry: &dyn Entry, check: &Check) -> Option<PropertyCard> {
    shown_property(entry, check)
}
