//! What does the explorer say about a search? The page composes no verdict, and shows this.

use quorate_core::cluster::Entry;
use quorate_core::system::caveats::{Kind, Level};
use serde::Serialize;

use super::caveat::ReportedCaveat;
use super::gather::caveats;
use super::headline::Headline;
use super::next::command_of;
use super::objections::add_objections;
use super::ruling::objections;
use crate::run::{CheckOutcome, CheckResult, Failure};

/// The account of one search.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct SearchAccount {
    pub(crate) caveats: Vec<ReportedCaveat>,
    /// The result line of a report.
    pub(crate) headline: Option<Headline>,
    /// The command that prints that line. A search from a step has none.
    pub(crate) command: Option<String>,
}

impl SearchAccount {
    pub(crate) fn of(checked: &CheckResult, entry: &dyn Entry) -> Self {
        let mut account = Self::with(checked, entry, caveats(checked));
        account.caveats.splice(0..0, checked.outcome().into_iter().flat_map(missed_witnesses));
        Self { command: Some(command_of(&checked.check, entry)), ..account }
    }

    /// That of a search from a step of a run. A fault that it lacks may have happened before that step. The `earlier`
    /// warnings are those of a search from the start, which alone can tell that code never runs.
    pub(crate) fn onward(checked: &CheckResult, entry: &dyn Entry, mut earlier: Vec<ReportedCaveat>) -> Self {
        let mut caveats = caveats(checked);
        caveats.retain(|caveat| !matches!(caveat.kind, Kind::UnusedFault | Kind::UnseenFault));

        earlier.retain(|warning| caveats.iter().all(|own| own.sentence != warning.sentence));
        caveats.splice(0..0, earlier);
        Self::with(checked, entry, caveats)
    }

    fn with(checked: &CheckResult, entry: &dyn Entry, caveats: Vec<ReportedCaveat>) -> Self {
        let mut ruled = checked.clone();
        let errors = caveats.iter().filter(|caveat| caveat.level == Level::Error);
        add_objections(std::slice::from_mut(&mut ruled), vec![objections(errors)]);

        let warning_count = caveats.iter().filter(|caveat| caveat.level == Level::Warning).count();
        Self { headline: Headline::of_search(&ruled, Some(entry), &caveats, warning_count), caveats, command: None }
    }
}

/// The witnesses that a check has missed, as warnings. Reports list them as failures, which the explorer does not have.
fn missed_witnesses(outcome: &CheckOutcome) -> impl Iterator<Item = ReportedCaveat> {
    outcome.failures.iter().filter_map(|failure| {
        let Failure::WitnessMissing { property_ix } = failure else { return None };
        let name = &outcome.properties[*property_ix].name;
        let sentence = format!("{name} is unreachable: other properties may hold vacuously");
        Some(ReportedCaveat::new(Kind::WitnessMissing, sentence))
    })
}
